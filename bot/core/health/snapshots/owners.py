"""The objects between a pod and its top owner: ReplicaSets of other kinds than Deployments, and custom objects."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from bot.core.health.snapshots.objects import (
    Deletion,
    find_condition,
    parse_common_fields,
    parse_conditions,
    read_redacted_message,
)
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text, get_time
from bot.core.pod import OwnerReference, share_labels
from bot.core.workload import Condition

_BAD_PHASES: Final = frozenset({"degraded", "failed", "error"})
_BAD_CONDITIONS: Final = frozenset({"Degraded", "Stalled", "InvalidSpec"})
_POD_COUNTS: Final = ("status.replicas", "status.readyReplicas", "status.availableReplicas")


@dataclass(frozen=True, slots=True, kw_only=True)
class OwnerSnapshot:
    """An object that owns pods, or their owners. `kind` is as `OwnerReference.unique_kind` gives it.

    A ReplicaSet has `replicas`, `pod_labels` and a `refusal` of its pods. A custom object has the first two only if it
    is shaped like a Deployment and reports no pod. `fault` is what its status says is wrong with it. `edited` is when
    it was last written to.
    """

    kind: str
    namespace: str
    name: str
    created: datetime
    edited: datetime
    ignores: str
    labels: Mapping[str, str]
    owner: OwnerReference | None
    replicas: int
    pod_labels: Mapping[str, str]
    refusal: Condition | None
    fault: Condition | None
    deletion: Deletion | None


def parse_owner_snapshot(kind: str, manifest: Json) -> OwnerSnapshot:
    """Return an object of this kind as a snapshot. The items of a list may not name their kind."""
    common = parse_common_fields(manifest)
    edit_times = (get_time(entry, "time") for entry in get_items(manifest, "metadata.managedFields"))
    replica_set = manifest if kind == "ReplicaSet" else {}
    pod_labels = get_mapping(replica_set, "spec.template.metadata.labels")
    replicas = get_int(replica_set, "spec.replicas")
    if not replica_set and not any(get_int(manifest, path) for path in _POD_COUNTS):
        pod_labels = get_mapping(manifest, "spec.selector.matchLabels")
        replicas = get_int(manifest, "spec.replicas") if pod_labels else 0
    return OwnerSnapshot(
        **common,
        kind=kind,
        edited=max(filter(None, edit_times), default=common["created"]),
        replicas=replicas,
        fault=None if replica_set else _find_fault(manifest),
        pod_labels=share_labels({key: get_text(text) for key, text in pod_labels.items()}),
        refusal=find_condition(parse_conditions(replica_set), "ReplicaFailure"),
    )


def _find_fault(manifest: Json) -> Condition | None:
    """Return a condition or a phase that by common convention means that the object's controller cannot go on."""
    for condition in parse_conditions(manifest):
        if condition.type in _BAD_CONDITIONS and condition.status == "True":
            return condition
    phase = get_text(manifest, "status.phase")
    if phase.lower() not in _BAD_PHASES:
        return None
    return Condition(phase, "True", "", read_redacted_message(manifest, "status.message"), None)
