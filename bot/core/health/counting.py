"""Count the workloads of a cluster, of every kind, and those that have all their replicas."""

from collections.abc import Callable, Iterable

from bot.core.health.problem import Problem, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex


def count_workloads(
    index: ClusterIndex, problems: Iterable[Problem], is_included: Callable[[Subject], bool]
) -> tuple[int, int]:
    """Return how many workloads there are, and how many are complete.

    Runs and CronJobs have no replicas: they are complete unless they have one of these problems.
    """
    troubled = {problem.subject for problem in problems if problem.severity > Severity.INFO}

    def is_complete(subject: Subject) -> bool:
        if item := index.find_workload(subject):
            if not item.workload.status.observed_generation and subject in troubled:
                return False  # a DaemonSet without a status seems to want no pod
            return item.workload.status.available >= item.workload.replicas
        desired, ready = index.count_replicas(subject)
        return ready >= desired if desired else subject not in troubled

    subjects = list(filter(is_included, index.list_workload_subjects()))
    return len(subjects), sum(map(is_complete, subjects))
