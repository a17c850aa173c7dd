"""A Deployment's status: its counters, and the conditions Available, Progressing and ReplicaFailure.

A re-wording of pkg/controller/deployment/progress.go and sync.go (calculateStatus); reasons and messages are theirs.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from bot.demo.controllers.conditions import (
    build_condition,
    find_condition,
    get_condition,
    set_condition,
    without_condition,
)
from bot.demo.controllers.surge import compute_max_unavailable, get_replicas, get_status_count
from bot.demo.objects import Json, get_name, parse_time

TIMED_OUT = "ProgressDeadlineExceeded"
COMPLETE = "NewReplicaSetAvailable"

_NEVER = 2**31 - 1  # MaxInt32 as a deadline means none


def has_deadline(deployment: Json) -> bool:
    return deployment["spec"].get("progressDeadlineSeconds") not in (None, _NEVER)


def compute_base_status(deployment: Json, newest: Json | None, replica_sets: Sequence[Json], now: datetime) -> Json:
    """Return the status that follows from the ReplicaSets, with the condition Available."""
    available = sum(get_status_count(replica_set, "availableReplicas") for replica_set in replica_sets)
    desired = sum(get_replicas(replica_set) for replica_set in replica_sets)
    old = deployment.get("status", {})
    status: Json = {"observedGeneration": deployment["metadata"]["generation"]}
    counters = {
        "replicas": sum(get_status_count(replica_set, "replicas") for replica_set in replica_sets),
        "updatedReplicas": get_status_count(newest, "replicas") if newest is not None else 0,
        "readyReplicas": sum(get_status_count(replica_set, "readyReplicas") for replica_set in replica_sets),
        "availableReplicas": available,
        "unavailableReplicas": max(0, desired - available),
    }
    status |= {key: value for key, value in counters.items() if value}
    status["terminatingReplicas"] = sum(
        get_status_count(replica_set, "terminatingReplicas") for replica_set in replica_sets
    )
    if "collisionCount" in old:
        status["collisionCount"] = old["collisionCount"]
    if available >= get_replicas(deployment) - compute_max_unavailable(deployment):
        availability = ("True", "MinimumReplicasAvailable", "Deployment has minimum availability.")
    else:
        availability = ("False", "MinimumReplicasUnavailable", "Deployment does not have minimum availability.")
    status["conditions"] = set_condition(old.get("conditions") or (), build_condition("Available", *availability, now))
    return status


def is_complete(deployment: Json, status: Json) -> bool:
    desired = get_replicas(deployment)
    counters = ("updatedReplicas", "replicas", "availableReplicas")
    return all(status.get(counter, 0) == desired for counter in counters) and (
        status.get("observedGeneration", 0) >= deployment["metadata"]["generation"]
    )


def compute_rollout_status(deployment: Json, newest: Json | None, replica_sets: Sequence[Json], now: datetime) -> Json:
    """Return the status with Progressing and ReplicaFailure as well: what a rollout's every step reports."""
    status = compute_base_status(deployment, newest, replica_sets, now)
    conditions: list[Json] = status["conditions"]
    before = get_condition(deployment, "Progressing")
    subject = f'ReplicaSet "{get_name(newest)}"' if newest is not None else f'Deployment "{get_name(deployment)}"'
    if not has_deadline(deployment):
        conditions = without_condition(conditions, "Progressing")
    elif not (
        status.get("replicas", 0) == status.get("updatedReplicas", 0)
        and before is not None
        and before["reason"] == COMPLETE
    ):
        if is_complete(deployment, status):
            message = f"{subject} has successfully progressed."
            conditions = set_condition(conditions, build_condition("Progressing", "True", COMPLETE, message, now))
        elif _has_progressed(deployment.get("status", {}), status):
            step = build_condition("Progressing", "True", "ReplicaSetUpdated", f"{subject} is progressing.", now)
            if before is not None and before["status"] == "True":
                step["lastTransitionTime"] = before["lastTransitionTime"]
            conditions = [
                *without_condition(conditions, "Progressing"),
                step,
            ]  # not put(): every step renews lastUpdateTime
        elif _has_timed_out(deployment, before, now):
            message = f"{subject} has timed out progressing."
            conditions = set_condition(conditions, build_condition("Progressing", "False", TIMED_OUT, message, now))
    status["conditions"] = _with_failure(conditions, newest, replica_sets)
    return status


def compute_deadline_wait(deployment: Json, now: datetime) -> float | None:
    """Return the seconds until the deadline must be looked at, or None when nothing is waited for."""
    current = get_condition(deployment, "Progressing")
    if not has_deadline(deployment) or current is None or current["reason"] == TIMED_OUT:
        return None
    if is_complete(deployment, deployment.get("status", {})):
        return None
    return max(0.0, (_compute_deadline(deployment, current) - now).total_seconds()) + 1.0


def _compute_deadline(deployment: Json, current: Json) -> datetime:
    return parse_time(current["lastUpdateTime"]) + timedelta(seconds=deployment["spec"]["progressDeadlineSeconds"])


def _has_timed_out(deployment: Json, current: Json | None, now: datetime) -> bool:
    if current is None or current["reason"] == COMPLETE:
        return False
    return bool(current["reason"] == TIMED_OUT) or _compute_deadline(deployment, current) < now


def _has_progressed(before: Json, after: Json) -> bool:
    def count_old_replicas(status: Json) -> int:
        return int(status.get("replicas", 0)) - int(status.get("updatedReplicas", 0))

    grown = any(
        after.get(counter, 0) > before.get(counter, 0)
        for counter in ("updatedReplicas", "readyReplicas", "availableReplicas")
    )
    return grown or count_old_replicas(after) < count_old_replicas(before)


def _with_failure(conditions: Sequence[Json], newest: Json | None, replica_sets: Sequence[Json]) -> list[Json]:
    first = [newest] if newest is not None else []
    for replica_set in (*first, *replica_sets):
        failure = find_condition(replica_set.get("status", {}).get("conditions") or (), "ReplicaFailure")
        if failure is not None:
            copy = {**failure, "lastUpdateTime": failure["lastTransitionTime"]}
            return set_condition(conditions, copy)
    return without_condition(conditions, "ReplicaFailure")
