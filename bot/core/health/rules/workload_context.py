"""What the rules ask about the workload behind a problem: is it rolling out, does it still serve, what can one do."""

from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload

STUCK_AFTER: Final = timedelta(minutes=15)
"""A rollout without a deadline of its own counts as stuck when none of its pods has changed for so long."""


def is_rollout_progressing(index: ClusterIndex, subject: Subject) -> bool:
    """Return whether a rollout is making progress, in which case unready pods are not a problem yet."""
    item = index.find_workload(subject)
    return (
        item is not None
        and assess_workload(item.workload) is WorkloadHealth.ROLLING
        and index.now - find_last_activity(index, item) < STUCK_AFTER
    )


def find_last_activity(index: ClusterIndex, item: WorkloadSnapshot) -> datetime:
    """Return when a workload was last edited, or one of its pods was made, deleted, became ready or ceased to be."""
    pods = index.list_pods(index.get_workload_subject(item))
    times = (
        time for pod in pods for time in (pod.created, pod.ready_changed_at, pod.deletion_deadline) if time is not None
    )
    return max((item.edited, *times))


def rate_severity(index: ClusterIndex, subject: Subject) -> Severity:
    """Return CRITICAL for a workload that should run and has no pod that is available, WARNING for all else."""
    item = index.find_workload(subject)
    down = item is not None and item.workload.replicas > 0 and item.workload.status.available == 0
    return Severity.CRITICAL if down else Severity.WARNING


def is_half_ready(index: ClusterIndex, subject: Subject) -> bool:
    """Tell whether at least half of the pods that a workload should have are ready."""
    item = index.find_workload(subject)
    return item is None or 2 * item.workload.status.ready >= item.workload.replicas


def suggest_fix_command(index: ClusterIndex, subject: Subject) -> str:
    """Return the command for a version that does not start: back to the one before, if this one is still new."""
    item = index.find_workload(subject)
    if item is None:
        return f"show {subject.label}"
    return item.undo or f"status {subject.label}"


def build_logs_command(index: ClusterIndex, subject: Subject, pod: str) -> str:
    """Return the command for the log of a workload, or of the pod where the workload is none that `logs` knows."""
    return f"logs {subject.label}" if index.find_workload(subject) else f"logs pod/{pod}"


def describe_ready_count(index: ClusterIndex, subject: Subject) -> tuple[tuple[str, str], ...]:
    """Return how many pods are ready, as a value of a problem; nothing for other kinds than workloads."""
    item = index.find_workload(subject)
    return (("ready", f"{item.workload.status.ready} of {item.workload.replicas}"),) if item else ()
