"""How many pods a rollout may have: surge, unavailability, and how replicas are shared among ReplicaSets.

Pure arithmetic, a re-wording of pkg/controller/deployment/util/deployment_util.go.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from bot.demo.objects import Json, get_annotations

DESIRED = "deployment.kubernetes.io/desired-replicas"
MAX = "deployment.kubernetes.io/max-replicas"


def get_replicas(obj: Json) -> int:
    """Return the desired replicas (the API's default is one)."""
    count = obj["spec"].get("replicas")
    return 1 if count is None else int(count)


def get_status_count(obj: Json, counter: str) -> int:
    """Return a counter of the status; an absent one means zero."""
    return int(obj.get("status", {}).get(counter) or 0)


def resolve_pod_count(value: int | str | None, total: int, *, up: bool) -> int:
    """Return an IntOrString in pods: a percentage is of ``total``, rounded up or down."""
    if value is None:
        return 0
    if isinstance(value, str) and value.endswith("%"):
        exact = int(value[:-1]) * total / 100
        return math.ceil(exact) if up else math.floor(exact)
    return int(value)


def is_rolling(deployment: Json) -> bool:
    return bool((deployment["spec"].get("strategy") or {}).get("type", "RollingUpdate") == "RollingUpdate")


def _compute_rolling_bounds(deployment: Json) -> tuple[int, int]:
    """Return (max surge, max unavailable); both cannot be zero, or nothing could ever move."""
    rolling = (deployment["spec"].get("strategy") or {}).get("rollingUpdate") or {}
    desired = get_replicas(deployment)
    surge = resolve_pod_count(rolling.get("maxSurge", "25%"), desired, up=True)
    unavailable = resolve_pod_count(rolling.get("maxUnavailable", "25%"), desired, up=False)
    return (surge, unavailable) if surge or unavailable else (0, 1)


def compute_max_surge(deployment: Json) -> int:
    return _compute_rolling_bounds(deployment)[0] if is_rolling(deployment) else 0


def compute_max_unavailable(deployment: Json) -> int:
    if not is_rolling(deployment) or not get_replicas(deployment):
        return 0
    return min(_compute_rolling_bounds(deployment)[1], get_replicas(deployment))


def compute_new_replicas(deployment: Json, new: int, total: int) -> int:
    """Return the size that the new ReplicaSet may have, given its size ``new`` and the total ``total``."""
    desired = get_replicas(deployment)
    if not is_rolling(deployment):
        return desired
    headroom = desired + compute_max_surge(deployment) - total
    return new if headroom <= 0 else new + min(headroom, desired - new)


def scale_proportionally(deployment: Json, active: Sequence[Json]) -> dict[str, int]:
    """Return new sizes by ReplicaSet name when a deployment is scaled in the middle of a rollout.

    Each active ReplicaSet takes its share of the difference; what rounding leaves goes to the first.
    """
    desired = get_replicas(deployment)
    allowed = desired + compute_max_surge(deployment) if desired else 0
    missing = allowed - sum(get_replicas(replica_set) for replica_set in active)
    ordered = sorted(active, key=lambda replica_set: replica_set["metadata"]["creationTimestamp"], reverse=missing > 0)
    ordered.sort(key=get_replicas, reverse=True)
    sizes: dict[str, int] = {}
    added = 0
    for replica_set in ordered:
        share = _compute_share(deployment, replica_set, missing, added) if missing else 0
        sizes[replica_set["metadata"]["name"]] = get_replicas(replica_set) + share
        added += share
    if ordered and missing:
        first = ordered[0]["metadata"]["name"]
        sizes[first] = max(0, sizes[first] + missing - added)
    return sizes


def _compute_share(deployment: Json, replica_set: Json, missing: int, added: int) -> int:
    size, desired = get_replicas(replica_set), get_replicas(deployment)
    if size == 0 or missing == added:
        return 0
    if desired == 0:
        fraction = -size
    else:
        previous_max = (
            int(get_annotations(replica_set).get(MAX) or 0) or get_status_count(deployment, "replicas") or size
        )
        exact = size * (desired + compute_max_surge(deployment)) / previous_max
        fraction = math.floor(exact + 0.5) - size
    rest = missing - added
    return min(fraction, rest) if missing > 0 else max(fraction, rest)
