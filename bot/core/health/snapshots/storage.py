"""Volume claims as the rules see them."""

from dataclasses import dataclass
from typing import ClassVar

from bot.core.health.snapshots.objects import ObjectSnapshot, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_mapping, get_text
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class ClaimSnapshot(ObjectSnapshot):
    """A PersistentVolumeClaim.

    `requested_size` and `size` differ while it grows; `infeasible`: the driver refuses to.
    """

    kind: ClassVar[str] = "PersistentVolumeClaim"

    phase: str
    storage_class: str
    requested_size: str
    size: str
    infeasible: bool
    conditions: tuple[Condition, ...]


def parse_claim_snapshot(manifest: Json) -> ClaimSnapshot:
    """Return a PersistentVolumeClaim of the API as a snapshot."""
    resizing = get_mapping(manifest, "status.allocatedResourceStatuses").values()
    return ClaimSnapshot(
        **parse_common_fields(manifest),
        phase=get_text(manifest, "status.phase"),
        storage_class=get_text(manifest, "spec.storageClassName"),
        requested_size=get_text(manifest, "spec.resources.requests.storage"),
        size=get_text(manifest, "status.capacity.storage"),
        infeasible=any(get_text(state).endswith("Infeasible") for state in resizing),
        conditions=parse_conditions(manifest),
    )
