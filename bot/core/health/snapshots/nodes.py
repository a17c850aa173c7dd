"""Nodes as the rules see them."""

from dataclasses import dataclass
from datetime import datetime
from typing import ClassVar, Final

from bot.core.health.snapshots.objects import ObjectSnapshot, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_items, get_path, get_text
from bot.core.objects.managed_fields import list_edits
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


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeSnapshot(ObjectSnapshot):
    """A node.

    `being_removed`: it is taken away on purpose. `cordoned_since` is None where managedFields do not tell it.
    """

    kind: ClassVar[str] = "Node"

    cordoned: bool
    cordoned_since: datetime | None
    being_removed: bool
    conditions: tuple[Condition, ...]


def parse_node_snapshot(manifest: Json) -> NodeSnapshot:
    """Return a node of the API as a snapshot."""
    cordoned = get_path(manifest, "spec.unschedulable") is True
    cordon_times = (edit.at for edit in list_edits(manifest) if "spec.unschedulable" in edit.fields) if cordoned else ()
    return NodeSnapshot(
        **parse_common_fields(manifest),
        cordoned=cordoned,
        cordoned_since=next(iter(cordon_times), None),
        being_removed=any(get_text(taint, "key") in _REMOVAL_TAINTS for taint in get_items(manifest, "spec.taints")),
        conditions=parse_conditions(manifest),
    )
