"""Read and replace status conditions, preserving their last transition time."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from bot.demo.objects import Json, format_time

Conditions = Sequence[Json]


def get_condition(obj: Json, kind: str) -> Json | None:
    return find_condition(obj.get("status", {}).get("conditions") or (), kind)


def find_condition(conditions: Conditions, kind: str) -> Json | None:
    return next((item for item in conditions if item["type"] == kind), None)


def without_condition(conditions: Conditions, kind: str) -> list[Json]:
    return [item for item in conditions if item["type"] != kind]


def build_condition(kind: str, status: str, reason: str, message: str, now: datetime) -> Json:
    """Return a condition with both times, as Deployments have it."""
    return {
        "type": kind,
        "status": status,
        "lastUpdateTime": format_time(now),
        "lastTransitionTime": format_time(now),
        "reason": reason,
        "message": message,
    }


def set_condition(conditions: Conditions, new_condition: Json) -> list[Json]:
    """Set a condition as Deployments do: untouched if status and reason match; same status keeps its transition time.

    SetDeploymentCondition, pkg/controller/deployment/util/deployment_util.go. New ones go to the end.
    """
    existing = find_condition(conditions, new_condition["type"])
    if existing is not None and existing["status"] == new_condition["status"]:
        if existing.get("reason") == new_condition.get("reason"):
            return list(conditions)
        new_condition = {**new_condition, "lastTransitionTime": existing["lastTransitionTime"]}
    return [*without_condition(conditions, new_condition["type"]), new_condition]


def set_condition_in_place(
    conditions: Conditions, kind: str, status: str, now: datetime, *, reason: str = "", message: str = ""
) -> list[Json]:
    """Set a condition in its place by the kubelet's rule: the time changes only when the status does."""
    existing = find_condition(conditions, kind)
    has_same_status = existing is not None and existing["status"] == status
    new_condition: Json = {
        "type": kind,
        "status": status,
        "lastProbeTime": None,
        "lastTransitionTime": existing["lastTransitionTime"]
        if existing is not None and has_same_status
        else format_time(now),
    }
    new_condition |= {key: text for key, text in (("reason", reason), ("message", message)) if text}
    if existing is None:
        return [*conditions, new_condition]
    return [new_condition if item["type"] == kind else item for item in conditions]
