"""VerticalPodAutoscalers (autoscaling.k8s.io/v1): what they recommend for containers, and what they set."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text, get_time
from bot.core.workload import Workload

VERTICAL: Final = ServedKind(
    "autoscaling.k8s.io/v1",
    "VerticalPodAutoscaler",
    "verticalpodautoscalers",
    "verticalpodautoscaler",
    ("vpa",),
    True,
    ("get", "list", "watch"),
)
RESOURCES: Final = ("cpu", "memory")
_PROBLEM_CONDITIONS: Final = ("NoPodsMatched", "ConfigUnsupported", "ConfigDeprecated")


@dataclass(frozen=True, slots=True)
class Recommendation:
    """What one container should request: the amount, and the range in which its request is fine."""

    container: str
    resource: str
    amount: str
    lower_bound: str
    upper_bound: str


@dataclass(frozen=True, slots=True)
class VerticalAutoscaler:
    """A VerticalPodAutoscaler.

    `controlled_resources` are the resources whose requests it changes: none in the mode Off.

    `pending_reason` says why there is no recommendation yet, as its controller words it.
    """

    name: str
    mode: str
    controlled_resources: tuple[str, ...]
    recommendations: tuple[Recommendation, ...]
    pending_reason: str = ""
    since: datetime | None = None


async def list_vertical_autoscalers(reader: Reader, workload: Workload) -> tuple[VerticalAutoscaler, ...]:
    """Return those that name the workload as their target. Raises NotFound where the cluster serves no such kind."""
    autoscalers = await reader.objects.map_objects(
        VERTICAL, workload.place.namespace, lambda manifest: parse_vertical_autoscaler(manifest, workload)
    )
    return tuple(autoscaler for autoscaler in autoscalers if autoscaler is not None)


def parse_vertical_autoscaler(manifest: Json, workload: Workload) -> VerticalAutoscaler | None:
    """Return a VerticalPodAutoscaler of the API, None where another workload is its target."""
    target = get_mapping(manifest, "spec.targetRef")
    if (get_text(target, "kind"), get_text(target, "name")) != (workload.kind.kind, workload.name):
        return None
    # By default it changes requests (v1: UpdateModeRecreate).
    mode = get_text(manifest, "spec.updatePolicy.updateMode") or "Recreate"
    conditions = [get_mapping(manifest, f"status.conditions[type={kind}]") for kind in _PROBLEM_CONDITIONS]
    return VerticalAutoscaler(
        name=get_text(manifest, "metadata.name"),
        mode=mode,
        controlled_resources=() if mode == "Off" else _list_controlled_resources(manifest),
        recommendations=tuple(
            Recommendation(
                get_text(entry, "containerName"),
                resource,
                amount,
                get_text(entry, f"lowerBound.{resource}"),
                get_text(entry, f"upperBound.{resource}"),
            )
            for entry in get_items(manifest, "status.recommendation.containerRecommendations")
            for resource in RESOURCES
            if (amount := get_text(entry, f"target.{resource}"))
        ),
        pending_reason=next(
            (
                get_text(condition, "message") or get_text(condition, "reason")
                for condition in conditions
                if get_text(condition, "status") == "True"
            ),
            "",
        ),
        since=get_time(manifest, "status.conditions[type=RecommendationProvided].lastTransitionTime"),
    )


def _list_controlled_resources(manifest: Json) -> tuple[str, ...]:
    """Return the resources that it controls in any container. A container without a policy is controlled in both."""
    policies: Sequence[Json] = get_items(manifest, "spec.resourcePolicy.containerPolicies")
    if not any(get_text(policy, "containerName") == "*" for policy in policies):
        return RESOURCES
    controlled = {
        resource
        for policy in policies
        if get_text(policy, "mode") != "Off"
        for resource in (get_strings(policy, "controlledResources") or RESOURCES)
    }
    return tuple(resource for resource in RESOURCES if resource in controlled)
