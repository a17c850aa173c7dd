"""Volumes and their claims as the rules see them."""

from dataclasses import dataclass
from datetime import datetime
from typing import ClassVar

from bot.core.health.snapshots.objects import (
    ObjectSnapshot,
    parse_common_fields,
    parse_conditions,
    read_redacted_message,
)
from bot.core.json_values import Json, get_mapping, get_text, get_time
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


@dataclass(frozen=True, slots=True, kw_only=True)
class VolumeSnapshot(ObjectSnapshot):
    """A PersistentVolume. It has been in its `phase` since `since`; `message` tells why it failed."""

    kind: ClassVar[str] = "PersistentVolume"

    phase: str
    since: datetime | None
    message: str


def parse_volume_snapshot(manifest: Json) -> VolumeSnapshot:
    """Return a PersistentVolume of the API as a snapshot."""
    return VolumeSnapshot(
        **parse_common_fields(manifest),
        phase=get_text(manifest, "status.phase"),
        since=get_time(manifest, "status.lastPhaseTransitionTime"),
        message=read_redacted_message(manifest, "status.message"),
    )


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
