"""The objects between a pod and its top owner: ReplicaSets of other kinds than Deployments, and custom objects."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from bot.core.health.snapshots.objects import find_condition, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text, get_time
from bot.core.pod import OwnerReference, share_labels
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class OwnerSnapshot:
    """An object that owns pods, or their owners. `kind` is as `OwnerReference.unique_kind` gives it.

    Only a ReplicaSet has `replicas`, `pod_labels` and a `refusal` of its pods: what the fields of a custom object mean
    is not known. `edited` is when it was last written to.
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


def parse_owner_snapshot(kind: str, manifest: Json) -> OwnerSnapshot:
    """Return an object of this kind as a snapshot. The items of a list may not name their kind."""
    common = parse_common_fields(manifest)
    edit_times = (get_time(entry, "time") for entry in get_items(manifest, "metadata.managedFields"))
    replica_set = manifest if kind == "ReplicaSet" else {}
    pod_labels = get_mapping(replica_set, "spec.template.metadata.labels")
    return OwnerSnapshot(
        **common,
        kind=kind,
        edited=max(filter(None, edit_times), default=common["created"]),
        replicas=get_int(replica_set, "spec.replicas"),
        pod_labels=share_labels({key: get_text(text) for key, text in pod_labels.items()}),
        refusal=find_condition(parse_conditions(replica_set), "ReplicaFailure"),
    )
