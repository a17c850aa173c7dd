"""Horizontal pod autoscalers as the rules see them."""

from dataclasses import dataclass
from datetime import datetime
from typing import ClassVar

from bot.core.health.snapshots.objects import ObjectSnapshot, find_deprecated_api, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_int, get_path, get_text, get_time
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class AutoscalerSnapshot(ObjectSnapshot):
    """A HorizontalPodAutoscaler and the workload whose replicas it sets. `scaled` is when it last did."""

    kind: ClassVar[str] = "HorizontalPodAutoscaler"

    target_kind: str
    target: str
    minimum: int
    maximum: int
    current: int
    desired: int
    scaled: datetime | None
    conditions: tuple[Condition, ...]


def parse_autoscaler_snapshot(manifest: Json) -> AutoscalerSnapshot:
    """Return a HorizontalPodAutoscaler (autoscaling/v2) of the API as a snapshot."""
    min_replicas = get_path(manifest, "spec.minReplicas")
    return AutoscalerSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        target_kind=get_text(manifest, "spec.scaleTargetRef.kind"),
        target=get_text(manifest, "spec.scaleTargetRef.name"),
        minimum=min_replicas if isinstance(min_replicas, int) else 1,
        maximum=get_int(manifest, "spec.maxReplicas"),
        current=get_int(manifest, "status.currentReplicas"),
        desired=get_int(manifest, "status.desiredReplicas"),
        scaled=get_time(manifest, "status.lastScaleTime"),
        conditions=parse_conditions(manifest),
    )
