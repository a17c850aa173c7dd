"""Workloads: rollouts that are stuck, replicas that are missing, pods that the API server refuses to make."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.rules import owners
from bot.core.health.rules.namespaces import exceeded_quota
from bot.core.health.snapshots.cluster import Facts
from bot.core.health.snapshots.objects import condition
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.listing import counted
from bot.core.pod import Pod
from bot.core.rollouts.app_state import Health, health
from bot.core.rollouts.creation_faults import creation_fault

_HOLD: Final = timedelta(minutes=10)
_HOLD_IN_ORDER: Final = timedelta(minutes=15)  # StatefulSets and DaemonSets replace their pods one after the other
_HOLD_WHILE_DOWN: Final = timedelta(minutes=2)
_HOLD_REFUSED: Final = timedelta(minutes=2)


def stuck_rollouts(facts: Facts) -> Iterator[Problem]:
    """Yield the rollouts that have passed their deadline, and those without one that have stopped moving."""
    for item in facts.workloads:
        workload, subject = item.workload, facts.of_workload(item)
        state = health(workload)
        if state is Health.STUCK:
            progressing = workload.status.condition("Progressing")
            since, hold = (progressing.since if progressing else None), timedelta()
            why = "has passed its progress deadline"
        elif state is Health.ROLLING:
            since, hold = owners.moved(facts, item), owners.SETTLED
            why = "has stopped moving"
        else:
            continue
        yield Problem(
            rule=Rule.ROLLOUT_STUCK,
            severity=owners.severity(facts, subject),
            subject=subject,
            title="rollout is stuck",
            sentence=f"The rollout {why}; {_ready(item)}.",
            command=owners.cure(facts, subject),
            since=since,
            hold=hold,
            values=(*owners.counts(facts, subject), ("updated", str(workload.status.updated))),
            nodes=_under(facts, item),
        )


def missing_replicas(facts: Facts) -> Iterator[Problem]:
    """Yield the workloads that have fewer ready pods than they should, and are not just rolling out."""
    for item in facts.workloads:
        workload, subject = item.workload, facts.of_workload(item)
        if health(workload) not in (Health.DEGRADED, Health.DOWN):
            continue
        down = not workload.status.ready
        usual = _HOLD if workload.kind.has_replica_sets else _HOLD_IN_ORDER
        yield Problem(
            rule=Rule.UNAVAILABLE,
            severity=Severity.CRITICAL if down else Severity.WARNING,
            subject=subject,
            title="no pod is ready" if down else "pods are missing",
            sentence=f"{_ready(item)}.",
            command=f"status {subject.label}",
            since=_missing_since(facts, item),
            hold=_HOLD_WHILE_DOWN if down else usual,
            values=owners.counts(facts, subject),
            nodes=_under(facts, item),
        )


def refused_pods(facts: Facts) -> Iterator[Problem]:
    """Yield the workloads whose pods the API server refuses to make: quota, admission, a missing service account."""
    for item in facts.workloads:
        workload, subject = item.workload, facts.of_workload(item)
        made = sum(not (pod.deleting or pod.phase == "Failed") for pod in facts.pods_of(subject))
        events = facts.events_of(workload.kind.kind, workload.place.namespace, workload.name)
        fault = creation_fault(workload, f"{workload.name}-", made, events, since=workload.created)
        if fault is None:
            continue
        told = condition(workload.status.conditions, "ReplicaFailure")
        quota = exceeded_quota(fault.evidence)
        refusals = [event.first or event.last for event in events if event.reason == fault.reason]
        yield Problem(
            rule=Rule.PODS_REFUSED,
            severity=owners.severity(facts, subject),
            subject=subject,
            title=fault.title,
            sentence=fault.sentence,
            command=f"events {subject.label}",
            since=told.since if told else min(refusals, default=None),
            hold=_HOLD_REFUSED,
            values=(*owners.counts(facts, subject), ("refusal", fault.evidence)),
            shared=facts.subject("ResourceQuota", workload.place.namespace, quota) if quota else None,
        )


def _ready(item: WorkloadSnapshot) -> str:
    ready, wanted = item.workload.status.ready, item.workload.replicas
    return f"{ready} of {counted(wanted, 'pod')} {'is' if wanted == 1 else 'are'} ready"


def _missing_since(facts: Facts, item: WorkloadSnapshot) -> datetime:
    """Return since when a pod has been missing. A Deployment's own condition turns only below its minimum."""
    times = [pod.turned or pod.created for pod in _unready(facts, item)]
    available = condition(item.workload.status.conditions, "Available", "False")
    if available is not None and available.since is not None:
        times.append(available.since)
    return min(times, default=owners.moved(facts, item))


def _unready(facts: Facts, item: WorkloadSnapshot) -> Iterator[Pod]:
    for pod in facts.pods_of(facts.of_workload(item)):
        if not (pod.ready or pod.deleting or pod.phase in ("Succeeded", "Failed")):
            yield pod


def _under(facts: Facts, item: WorkloadSnapshot) -> frozenset[str]:
    """Return the nodes of the pods that are not ready."""
    return frozenset(pod.node for pod in _unready(facts, item))
