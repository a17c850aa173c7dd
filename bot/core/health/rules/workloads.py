"""Workloads: rollouts that are stuck, replicas that are missing, pods that the API server refuses to make."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.creation_faults import find_creation_fault
from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.rules import workload_context
from bot.core.health.rules.namespaces import parse_exceeded_quota
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import find_condition
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.listing import pluralize
from bot.core.pod import Pod
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload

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
            since, pending_for = workload_context.find_last_activity(index, item), workload_context.STUCK_AFTER
            reason = "has stopped moving"
        else:
            continue
        yield Problem(
            rule=Rule.ROLLOUT_STUCK,
            severity=workload_context.rate_severity(index, subject),
            subject=subject,
            title="rollout is stuck",
            sentence=f"The rollout {reason}; {_describe_readiness(item)}.",
            command=workload_context.suggest_fix_command(index, subject),
            since=since,
            pending_for=pending_for,
            values=(*workload_context.describe_ready_count(index, subject), ("updated", str(workload.status.updated))),
            nodes=_list_unready_pod_nodes(index, item),
        )


def find_missing_replicas(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the workloads that have fewer ready pods than they should, and are not just rolling out."""
    for item in index.workloads:
        workload, subject = item.workload, index.get_workload_subject(item)
        if assess_workload(workload) not in (WorkloadHealth.DEGRADED, WorkloadHealth.DOWN):
            continue
        down = not workload.status.ready
        default_pending_for = _PENDING_FOR if workload.kind.has_replica_sets else _ORDERED_PENDING_FOR
        yield Problem(
            rule=Rule.UNAVAILABLE,
            severity=Severity.CRITICAL if down else Severity.WARNING,
            subject=subject,
            title="no pod is ready" if down else "pods are missing",
            sentence=f"{_describe_readiness(item)}.",
            command=f"status {subject.label}",
            since=_estimate_missing_since(index, item),
            pending_for=_DOWN_PENDING_FOR if down else default_pending_for,
            values=workload_context.describe_ready_count(index, subject),
            nodes=_list_unready_pod_nodes(index, item),
        )


def find_refused_pods(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the workloads whose pods the API server refuses to make: quota, admission, a missing service account."""
    for item in index.workloads:
        workload, subject = item.workload, index.get_workload_subject(item)
        pod_count = sum(not (pod.deleting or pod.phase == "Failed") for pod in index.list_pods(subject))
        events = index.list_events(workload.kind.kind, workload.place.namespace, workload.name)
        fault = find_creation_fault(workload, f"{workload.name}-", pod_count, events, since=workload.created)
        if fault is None:
            continue
        failure = find_condition(workload.status.conditions, "ReplicaFailure")
        quota = parse_exceeded_quota(fault.evidence)
        refusals = [event.first or event.last for event in events if event.reason == fault.reason]
        yield Problem(
            rule=Rule.PODS_REFUSED,
            severity=workload_context.rate_severity(index, subject),
            subject=subject,
            title=fault.title,
            sentence=fault.explanation,
            command=f"events {subject.label}",
            since=failure.since if failure else min(refusals, default=None),
            pending_for=_REFUSED_PENDING_FOR,
            values=(*workload_context.describe_ready_count(index, subject), ("refusal", fault.evidence)),
            shared_cause=index.build_subject("ResourceQuota", workload.place.namespace, quota) if quota else None,
        )


def _describe_readiness(item: WorkloadSnapshot) -> str:
    ready, desired = item.workload.status.ready, item.workload.replicas
    return f"{ready} of {pluralize(desired, 'pod')} {'is' if desired == 1 else 'are'} ready"


def _estimate_missing_since(index: ClusterIndex, item: WorkloadSnapshot) -> datetime:
    """Return since when a pod has been missing. A Deployment's own condition turns only below its minimum."""
    times = [pod.ready_changed_at or pod.created for pod in _iter_unready_pods(index, item)]
    available = find_condition(item.workload.status.conditions, "Available", "False")
    if available is not None and available.since is not None:
        times.append(available.since)
    return min(times, default=workload_context.find_last_activity(index, item))


def _iter_unready_pods(index: ClusterIndex, item: WorkloadSnapshot) -> Iterator[Pod]:
    for pod in index.list_pods(index.get_workload_subject(item)):
        if not (pod.ready or pod.deleting or pod.phase in ("Succeeded", "Failed")):
            yield pod


def _list_unready_pod_nodes(index: ClusterIndex, item: WorkloadSnapshot) -> frozenset[str]:
    """Return the nodes of the pods that are not ready."""
    return frozenset(pod.node for pod in _iter_unready_pods(index, item))
