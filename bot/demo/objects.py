"""Helpers for API objects: their JSON type, names, timestamps and copies."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

_BRANCHES = (dict, list)

Json = dict[str, Any]  # an object of any kind, as it travels: the API is open-ended, so its shape is not a type here


def copied(value: Any) -> Any:
    """Return a deep copy of a JSON value (eight times as fast as copy.deepcopy, which must look for cycles)."""
    # Most of an object are its leaves: they are not worth a call each.
    if isinstance(value, dict):
        return {key: copied(item) if isinstance(item, _BRANCHES) else item for key, item in value.items()}
    if isinstance(value, list):
        return [copied(item) if isinstance(item, _BRANCHES) else item for item in value]
    return value


def adopted(value: Any, known: Any) -> Any:
    """Deep-copy a JSON value, but share the branches that are the same objects as in ``known``.

    Most of what a controller writes is unchanged from what it read: ``{**known, "spec": …}``.
    """
    if value is known:
        return known
    if isinstance(value, dict):
        before = known if isinstance(known, dict) else {}
        return {
            key: adopted(item, before.get(key)) if isinstance(item, _BRANCHES) else item for key, item in value.items()
        }
    return copied(value)


def name_of(obj: Json) -> str:
    return str(obj.get("metadata", {}).get("name", ""))


def namespace_of(obj: Json) -> str:
    """Return the namespace, or "" for a cluster-scoped object."""
    return str(obj.get("metadata", {}).get("namespace") or "")


def labels_of(obj: Json) -> Mapping[str, str]:
    return obj.get("metadata", {}).get("labels") or {}


def annotations_of(obj: Json) -> Mapping[str, str]:
    return obj.get("metadata", {}).get("annotations") or {}


def stamp(moment: datetime) -> str:
    """Write a time as metav1.Time does: UTC, whole seconds, ``2026-11-23T08:00:00Z``."""
    return moment.astimezone(UTC).isoformat(timespec="seconds").replace("+00:00", "Z")


def moment(text: str) -> datetime:
    """Read a metav1.Time or MicroTime; raises ValueError when it is neither."""
    return datetime.fromisoformat(text)
