"""What the rules ask about the workload behind a problem: is it rolling out, does it still serve, what can one do."""

from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Severity, Subject
from bot.core.health.snapshots.cluster import Facts
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.rollouts.app_state import Health, health

SETTLED: Final = timedelta(minutes=15)
"""A rollout without a deadline of its own counts as stuck when none of its pods has changed for so long."""


def moves(facts: Facts, subject: Subject) -> bool:
    """Return whether a rollout is making progress, in which case unready pods are not a problem yet."""
    item = facts.workload(subject)
    return item is not None and health(item.workload) is Health.ROLLING and facts.now - moved(facts, item) < SETTLED


def moved(facts: Facts, item: WorkloadSnapshot) -> datetime:
    """Return when a workload was last edited, or one of its pods was made, deleted, became ready or ceased to be."""
    pods = facts.pods_of(facts.of_workload(item))
    times = (time for pod in pods for time in (pod.created, pod.turned, pod.gone_by) if time is not None)
    return max((item.edited, *times))


def severity(facts: Facts, subject: Subject) -> Severity:
    """Return CRITICAL for a workload that should run and has no pod that is available, WARNING for all else."""
    item = facts.workload(subject)
    down = item is not None and item.workload.replicas > 0 and item.workload.status.available == 0
    return Severity.CRITICAL if down else Severity.WARNING


def half_ready(facts: Facts, subject: Subject) -> bool:
    """Tell whether at least half of the pods that a workload should have are ready."""
    item = facts.workload(subject)
    return item is None or 2 * item.workload.status.ready >= item.workload.replicas


def cure(facts: Facts, subject: Subject) -> str:
    """Return the command for a version that does not start: back to the one before, if this one is still new."""
    item = facts.workload(subject)
    if item is None:
        return f"show {subject.label}"
    return item.undo or f"status {subject.label}"


def logs(facts: Facts, subject: Subject, pod: str) -> str:
    """Return the command for the log of a workload, or of the pod where the workload is none that `logs` knows."""
    return f"logs {subject.label}" if facts.workload(subject) else f"logs pod/{pod}"


def counts(facts: Facts, subject: Subject) -> tuple[tuple[str, str], ...]:
    """Return how many pods are ready, as a value of a problem; nothing for other kinds than workloads."""
    item = facts.workload(subject)
    return (("ready", f"{item.workload.status.ready} of {item.workload.replicas}"),) if item else ()
