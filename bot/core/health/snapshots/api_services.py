"""The APIs that a cluster serves, as the rules see them."""

from dataclasses import dataclass
from typing import ClassVar

from bot.core.health.snapshots.objects import ObjectSnapshot, find_condition, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_text
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class ApiServiceSnapshot(ObjectSnapshot):
    """An APIService. `service` serves it, as `namespace/name`; `unavailable` is why it does not, and since when."""

    kind: ClassVar[str] = "APIService"

    service: str
    unavailable: Condition | None


def parse_api_service_snapshot(manifest: Json) -> ApiServiceSnapshot:
    """Return an APIService of the API as a snapshot."""
    name = get_text(manifest, "spec.service.name")
    return ApiServiceSnapshot(
        **parse_common_fields(manifest),
        service=f"{get_text(manifest, 'spec.service.namespace')}/{name}" if name else "",
        unavailable=find_condition(parse_conditions(manifest), "Available", "False"),
    )
