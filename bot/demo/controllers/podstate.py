"""What a pod's state means to its controllers: active, ready, available, and which one to delete first.

The rules are those of k8s.io/kubernetes/pkg/api/v1/pod and pkg/controller/controller_utils.go.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from bot.demo.controllers.conditions import get_condition
from bot.demo.objects import Json, get_annotations, parse_time

_PHASES = {"Pending": 0, "Unknown": 1, "Running": 2}


def get_phase(pod: Json) -> str:
    return str(pod.get("status", {}).get("phase", "Pending"))


def is_terminating(pod: Json) -> bool:
    return bool(pod["metadata"].get("deletionTimestamp"))


def is_active(pod: Json) -> bool:
    return get_phase(pod) not in {"Succeeded", "Failed"} and not is_terminating(pod)


def is_ready(pod: Json) -> bool:
    ready_condition = get_condition(pod, "Ready")
    return ready_condition is not None and ready_condition["status"] == "True"


def is_running_and_ready(pod: Json) -> bool:
    return get_phase(pod) == "Running" and is_ready(pod)


def compute_availability_wait(pod: Json, min_ready_seconds: int, now: datetime) -> float | None:
    """Return the seconds until a pod that stays ready is available (0: it is now), or None when it is not ready."""
    ready_condition = get_condition(pod, "Ready")
    if ready_condition is None or ready_condition["status"] != "True":
        return None
    at = parse_time(ready_condition["lastTransitionTime"]) + timedelta(seconds=min_ready_seconds)
    return max(0.0, (at - now).total_seconds()) if min_ready_seconds else 0.0


def is_available(pod: Json, min_ready_seconds: int, now: datetime) -> bool:
    return compute_availability_wait(pod, min_ready_seconds, now) == 0.0


def find_next_available(pods: Sequence[Json], min_ready_seconds: int, now: datetime) -> float | None:
    """Return the seconds until the next ready pod becomes available, or None when none will by itself."""
    waits = [wait for pod in pods if (wait := compute_availability_wait(pod, min_ready_seconds, now))]
    return min(waits, default=None)


def sort_for_deletion(pods: Sequence[Json], neighbours: Mapping[str, int]) -> list[Json]:
    """Return the pods in the order in which a ReplicaSet gives them up (ActivePodsWithRanks).

    ``neighbours`` counts the same owner's pods per node. Pods that share a node are deleted first.
    """

    def rank_pod(pod: Json) -> tuple[object, ...]:
        node = pod["spec"].get("nodeName", "")
        ready = get_condition(pod, "Ready") if is_ready(pod) else None
        restarts = max(
            (c.get("restartCount", 0) for c in pod.get("status", {}).get("containerStatuses") or ()), default=0
        )
        return (
            bool(node),
            _PHASES.get(get_phase(pod), 0),
            ready is not None,
            int(get_annotations(pod).get("controller.kubernetes.io/pod-deletion-cost", "0")),
            -neighbours.get(node, 0),
            -parse_time(ready["lastTransitionTime"]).timestamp() if ready is not None else 0.0,
            -restarts,
            -parse_time(pod["metadata"]["creationTimestamp"]).timestamp(),
        )

    return sorted(pods, key=rank_pod)
