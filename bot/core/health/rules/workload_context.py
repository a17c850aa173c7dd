"""What the rules ask about the workload behind a problem: is it rolling out, does it still serve, what can one do."""

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.network import ServiceSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.pod import Pod
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.rollouts.status import has_deadline

_STUCK_AFTER: Final = timedelta(minutes=15)


def get_stuck_after(item: WorkloadSnapshot) -> timedelta:
    """Return how long none of a rollout's pods may change until it counts as stuck. A longer deadline is respected."""
    deadline = timedelta(seconds=item.workload.progress_deadline or 0 if has_deadline(item.workload) else 0)
    return max(_STUCK_AFTER + item.min_ready, deadline if item.workload.status.ready else timedelta())


def is_rollout_progressing(index: ClusterIndex, subject: Subject) -> bool:
    """Return whether a rollout is under way and has not stopped moving."""
    item = index.find_workload(subject)
    return (
        item is not None
        and assess_workload(item.workload) is WorkloadHealth.ROLLING
        and index.now - find_last_activity(index, item) < get_stuck_after(item)
    )


def is_rolling_out(index: ClusterIndex, pod: Pod) -> bool:
    """Tell whether a rollout explains that a pod is not ready. It does not for longer than it may stand still."""
    item = index.find_workload(index.get_owner(pod))
    return (
        item is not None
        and assess_workload(item.workload) is WorkloadHealth.ROLLING
        and index.now - (pod.ready_changed_at or pod.created) < get_stuck_after(item)
    )


def find_last_activity(index: ClusterIndex, item: WorkloadSnapshot) -> datetime:
    """Return when a workload was last edited, or one of its pods was made, deleted, became ready or ceased to be."""
    pods = index.list_pods(index.get_workload_subject(item))
    times = (
        time for pod in pods for time in (pod.created, pod.ready_changed_at, pod.deletion_deadline) if time is not None
    )
    return max((item.edited, *times))


def list_unready_pods(index: ClusterIndex, subject: Subject) -> Sequence[Pod]:
    """Return the pods of a subject that should be ready and are not."""
    return [pod for pod in index.list_pods(subject) if not (pod.ready or pod.deleting or pod.has_ended or pod.is_run)]


def is_excused(index: ClusterIndex, pod: Pod) -> bool:
    """Tell whether a pod is not expected to run: it waits on purpose, or is the agent of a node that was retired."""
    node = index.find_down_node(pod.node)
    retired = node is not None and (node.cordoned or node.being_removed)
    is_agent = pod.app_kind.startswith("DaemonSet") or _is_static(pod)
    return (pod.waits_on_purpose and not _is_awaited(index, pod)) or (retired and is_agent)


def _is_awaited(index: ClusterIndex, pod: Pod) -> bool:
    """Tell whether a Service misses a waiting pod, or a rollout past its deadline does and it is no placeholder.

    A headless Service does not count: queued groups of workers have one to find each other.
    """
    if pod.is_run:
        return False
    item = index.find_workload(index.get_owner(pod))
    if item and pod.priority >= 0 and assess_workload(item.workload) is WorkloadHealth.STUCK:
        return True
    return _has_unserved_service(index, pod, (service for service in index.services if not service.headless))


def rate_severity(index: ClusterIndex, subject: Subject) -> Severity:
    """Return CRITICAL for a workload that should serve and has no pod that is available, WARNING for all else."""
    desired, ready = index.count_replicas(subject)
    if item := index.find_workload(subject):
        ready = item.workload.status.available
    down = desired > 0 and ready == 0
    if down and subject.kind == "Pod":
        down = any(_is_relied_on(index, pod) for pod in index.list_pods(subject))
    return Severity.CRITICAL if down else Severity.WARNING


def _is_relied_on(index: ClusterIndex, pod: Pod) -> bool:
    """Tell a bare pod that serves from an experiment: a Service selects it or it is static, and no peer is ready."""
    if _is_static(pod):  # the kubelet appends the name of the node
        stem = pod.name.removesuffix(pod.node)
        return not any(peer.ready and peer.name == stem + peer.node for peer in index.pods)
    return _has_unserved_service(index, pod, index.services)


def _has_unserved_service(index: ClusterIndex, pod: Pod, services: Iterable[ServiceSnapshot]) -> bool:
    """Tell whether one of these Services selects the pod, and no pod that is ready."""
    return any(
        not any(
            peer.ready and peer.namespace == pod.namespace and service.selector.items() <= peer.labels.items()
            for peer in index.pods
        )
        for service in services
        if service.namespace == pod.namespace and service.selector and service.selector.items() <= pod.labels.items()
    )


def _is_static(pod: Pod) -> bool:
    return pod.controller is not None and pod.controller.kind == "Node"


def is_half_ready(index: ClusterIndex, subject: Subject) -> bool:
    """Tell whether at least half of the pods that a workload should have are ready."""
    desired, ready = index.count_replicas(subject)
    return 2 * ready >= desired or (subject.kind == "Pod" and rate_severity(index, subject) < Severity.CRITICAL)


def suggest_fix_command(index: ClusterIndex, subject: Subject) -> str:
    """Return the command for a version that does not start: back to the one before, if this one is still new."""
    item = index.find_workload(subject)
    if item is None:
        return f"show {subject.label}" if subject.kind == "Pod" else f"pods {subject.label}"
    return item.undo or f"status {subject.label}"


def build_logs_command(index: ClusterIndex, subject: Subject, pod: str) -> str:
    """Return the command for the log of a workload, or of the pod where its owner's pods may be of many sorts."""
    return f"logs {subject.label}" if index.find_workload(subject) else f"logs pod/{pod}"


def describe_ready_count(index: ClusterIndex, subject: Subject) -> tuple[tuple[str, str], ...]:
    """Return how many pods are ready, as a value of a problem; nothing for runs and bare pods."""
    desired, ready = index.count_replicas(subject)
    counted = index.find_workload(subject) is not None or (desired > 0 and subject.kind != "Pod")
    return (("ready", f"{ready} of {desired}"),) if counted else ()
