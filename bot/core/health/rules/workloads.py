"""Workloads: rollouts that are stuck, replicas that are missing, pods that the API server refuses to make."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.creation_faults import diagnose_refusal, find_creation_fault
from bot.core.diagnosis.faults import Fault
from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.rules import workload_context
from bot.core.health.rules.namespaces import parse_exceeded_quota
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import find_condition
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.listing import pluralize
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.workload import WorkloadKind

_PENDING_FOR: Final = timedelta(minutes=10)
_ORDERED_PENDING_FOR: Final = timedelta(
    minutes=15
)  # StatefulSets and DaemonSets replace their pods one after the other
_DOWN_PENDING_FOR: Final = timedelta(minutes=2)
_REFUSED_PENDING_FOR: Final = timedelta(minutes=2)


def find_stuck_rollouts(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the rollouts that have passed their deadline, and those without one that have stopped moving."""
    for item in index.workloads:
        workload, subject = item.workload, index.get_workload_subject(item)
        state = assess_workload(workload)
        if state is WorkloadHealth.STUCK:
            progressing = workload.status.find_condition("Progressing")
            since, pending_for = (progressing.since if progressing else None), timedelta()
            reason = "has passed its progress deadline"
        elif state is WorkloadHealth.ROLLING:
            since, pending_for = (
                workload_context.find_last_activity(index, item),
                workload_context.get_stuck_after(item),
            )
            is_observed = workload.status.observed_generation >= workload.generation
            reason = "has stopped moving" if is_observed else "has not begun: its controller has not seen the last edit"
        else:
            continue
        yield Problem(
            rule=Rule.ROLLOUT_STUCK,
            severity=workload_context.rate_severity(index, subject),
            subject=subject,
            title="rollout is stuck",
            sentence=f"The rollout {reason}; {_describe_readiness(index, subject)}.",
            command=workload_context.suggest_fix_command(index, subject),
            since=since,
            pending_for=pending_for,
            values=(*workload_context.describe_ready_count(index, subject), ("updated", str(workload.status.updated))),
            nodes=_list_unready_pod_nodes(index, subject),
        )


def find_degraded_owners(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the custom objects that report a fault of their own: a remark as long as all their pods are ready."""
    for owner in index.owners:
        subject = index.get_subject(owner)
        if owner.fault is None or index.find_top_owner(subject) != subject:
            continue
        desired, ready = index.count_replicas(subject)
        if not desired:
            continue
        missing_since = _estimate_missing_since(index, subject) if ready < desired else None
        message = owner.fault.message.rstrip(".")
        yield Problem(
            rule=Rule.ROLLOUT_STUCK,
            severity=Severity.INFO if ready >= desired else workload_context.rate_severity(index, subject),
            subject=subject,
            title=f"reports {owner.fault.type}",
            sentence=f"{subject.label} reports {owner.fault.type}{f': {message}' if message else ''}.",
            command=f"show {subject.label}",
            since=max(filter(None, (owner.fault.since, missing_since)), default=owner.edited),
            pending_for=_ORDERED_PENDING_FOR if 0 < ready < desired else _DOWN_PENDING_FOR,
            values=workload_context.describe_ready_count(index, subject),
            nodes=_list_unready_pod_nodes(index, subject),
        )


def find_missing_replicas(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the workloads of any kind that have fewer ready pods than they should, and are not just rolling out."""
    for subject in index.list_workload_subjects():
        desired, ready = index.count_replicas(subject)
        item = index.find_workload(subject)
        if ready >= desired or (item and not _is_settled(item)):
            continue
        severity = Severity.WARNING if ready else workload_context.rate_severity(index, subject)
        if subject.kind == "Pod" and workload_context.list_unready_pods(index, subject):
            continue  # the rules for pods say all there is to say
        default_pending_for = _PENDING_FOR if item and item.workload.kind.has_replica_sets else _ORDERED_PENDING_FOR
        yield Problem(
            rule=Rule.UNAVAILABLE,
            severity=Severity.CRITICAL if item and not ready else severity,
            subject=subject,
            title="pods are missing" if ready else "no pod is ready",
            sentence=f"{_describe_readiness(index, subject)}.{_describe_last_failure(index, subject)}",
            command=f"status {subject.label}" if item else workload_context.suggest_fix_command(index, subject),
            since=_estimate_missing_since(index, subject),
            pending_for=default_pending_for if ready else _DOWN_PENDING_FOR,
            values=workload_context.describe_ready_count(index, subject),
            nodes=_list_unready_pod_nodes(index, subject),
        )


def find_refused_pods(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the workloads whose pods the API server refuses to make: quota, admission, a missing service account."""
    for item in index.workloads:
        workload, subject = item.workload, index.get_workload_subject(item)
        pod_count = sum(not (pod.deleting or pod.phase == "Failed") for pod in index.list_pods(subject))
        events = index.list_events(workload.kind.kind, workload.place.namespace, workload.name)
        if workload.kind is WorkloadKind.DAEMON_SET and not workload.status.observed_generation:
            # Older controllers write no status while a pod is refused, so it seems to want none.
            workload = replace(workload, replicas=pod_count + 1)
        if fault := find_creation_fault(workload, f"{workload.name}-", pod_count, events, since=workload.created):
            failure = find_condition(workload.status.conditions, "ReplicaFailure")
            refusals = [event.first or event.last for event in events if event.reason == fault.reason]
            since = failure.since if failure else min(refusals, default=None)
            yield _build_refusal(index, subject, fault, since, f"events {subject.label}")
    for subject in index.list_workload_subjects():
        for owner in index.list_owner_objects(subject):
            if owner.replicas and owner.refusal:
                fault = diagnose_refusal(owner.refusal.message)
                yield _build_refusal(index, subject, fault, owner.refusal.since, f"show replicaset/{owner.name}")
                break


def _build_refusal(
    index: ClusterIndex, subject: Subject, fault: Fault, since: datetime | None, command: str
) -> Problem:
    quota = parse_exceeded_quota(fault.evidence)
    ready_count = workload_context.describe_ready_count(index, subject) if index.count_replicas(subject)[0] else ()
    return Problem(
        rule=Rule.PODS_REFUSED,
        severity=workload_context.rate_severity(index, subject),
        subject=subject,
        title=fault.title,
        sentence=fault.explanation,
        command=command,
        since=since,
        pending_for=_REFUSED_PENDING_FOR,
        values=(*ready_count, ("refusal", fault.evidence)),
        shared_cause=index.build_subject("ResourceQuota", subject.place.namespace, quota) if quota else None,
    )


def _is_settled(item: WorkloadSnapshot) -> bool:
    """Tell whether no rollout is under way that explains missing pods. A paused one does if it has made none yet."""
    if item.workload.paused:
        return item.workload.status.replicas > 0
    return assess_workload(item.workload) not in (WorkloadHealth.ROLLING, WorkloadHealth.STUCK)


def _describe_readiness(index: ClusterIndex, subject: Subject) -> str:
    desired, ready = index.count_replicas(subject)
    return f"{ready} of {pluralize(desired, 'pod')} {'is' if desired == 1 else 'are'} ready"


def _describe_last_failure(index: ClusterIndex, subject: Subject) -> str:
    """Return why the newest pod ended, if its node ended or rejected it and no other took its place."""
    newest = max(index.list_pods(subject), key=lambda pod: pod.created, default=None)
    if newest is None or newest.phase != "Failed" or not newest.reason:
        return ""
    return f" Pod {newest.name} ended ({': '.join(filter(None, (newest.reason, newest.message.rstrip('.'))))})."


def _estimate_missing_since(index: ClusterIndex, subject: Subject) -> datetime | None:
    """Return since when a pod has been missing. A Deployment's own condition turns only below its minimum."""
    times = [pod.ready_changed_at or pod.created for pod in workload_context.list_unready_pods(index, subject)]
    if item := index.find_workload(subject):
        available = find_condition(item.workload.status.conditions, "Available", "False")
        if available is not None and available.since is not None:
            times.append(available.since)
        return min(times, default=workload_context.find_last_activity(index, item))
    changes = (
        *(owner.edited for owner in index.list_owner_objects(subject) if owner.replicas),
        *(pod.ready_changed_at or pod.created for pod in index.list_pods(subject)),
    )
    return min(times, default=max(changes, default=None))


def _list_unready_pod_nodes(index: ClusterIndex, subject: Subject) -> frozenset[str]:
    """Return the nodes of the pods that are not ready."""
    return frozenset(pod.node for pod in workload_context.list_unready_pods(index, subject))
