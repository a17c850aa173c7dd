"""Nodes as the rules see them."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from fractions import Fraction
from typing import ClassVar, Final

from bot.core.health.snapshots.objects import ObjectSnapshot, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_items, get_mapping, get_path, get_text
from bot.core.objects.managed_fields import list_edits
from bot.core.objects.quantity import parse_quantity
from bot.core.workload import Condition

_REMOVAL_TAINTS: Final = frozenset(
    {
        "ToBeDeletedByClusterAutoscaler",
        "DeletionCandidateOfClusterAutoscaler",
        "karpenter.sh/disrupted",
        "cloud.google.com/impending-node-termination",
        "aws-node-termination-handler/spot-itn",
    }
)
"""Taints of a node that an autoscaler or its cloud takes away (kubernetes-mixin, KubeNodeUnreachable)."""
_CONTROL_PLANE_TAINTS: Final = frozenset({"node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"})
_AUTOSCALER_PREFIXES: Final = ("karpenter.sh/", "cluster-autoscaler.kubernetes.io/", "eks.amazonaws.com/compute-type")


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeSnapshot(ObjectSnapshot):
    """A node.

    `being_removed`: it is taken away on purpose. `cordoned_since` is None where managedFields do not tell it.
    `control_plane`: it is kept free of ordinary pods. `autoscaled`: it bears a mark of a node autoscaler.
    """

    kind: ClassVar[str] = "Node"

    cordoned: bool
    cordoned_since: datetime | None
    being_removed: bool
    control_plane: bool
    autoscaled: bool
    version: str
    allocatable: Mapping[str, Fraction]
    conditions: tuple[Condition, ...]


def parse_node_snapshot(manifest: Json) -> NodeSnapshot:
    """Return a node of the API as a snapshot."""
    cordoned = get_path(manifest, "spec.unschedulable") is True
    cordon_times = (edit.at for edit in list_edits(manifest) if "spec.unschedulable" in edit.fields) if cordoned else ()
    taints = {get_text(taint, "key") for taint in get_items(manifest, "spec.taints")}
    marks = (*get_mapping(manifest, "metadata.labels"), *get_mapping(manifest, "metadata.annotations"))
    return NodeSnapshot(
        **parse_common_fields(manifest),
        cordoned=cordoned,
        cordoned_since=next(iter(cordon_times), None),
        being_removed=bool(taints & _REMOVAL_TAINTS),
        control_plane=bool(taints & _CONTROL_PLANE_TAINTS),
        autoscaled=bool(taints & _REMOVAL_TAINTS) or any(mark.startswith(_AUTOSCALER_PREFIXES) for mark in marks),
        version=get_text(manifest, "status.nodeInfo.kubeletVersion"),
        allocatable=_parse_allocatable(manifest),
        conditions=parse_conditions(manifest),
    )


def _parse_allocatable(manifest: Json) -> Mapping[str, Fraction]:
    amounts = {}
    for resource in ("cpu", "memory", "pods"):
        with suppress(ValueError):
            amounts[resource] = parse_quantity(get_text(manifest, f"status.allocatable.{resource}"))
    return amounts
