"""Why a workload has its number of replicas now: an autoscaler's conditions in words. Pure."""

from dataclasses import dataclass
from datetime import datetime

from bot.core.json_values import Json, get_int, get_mapping, get_text, get_time
from bot.core.objects.describe.autoscaler import ScalingMetric, read_metrics
from bot.core.text.durations import format_age


@dataclass(frozen=True, slots=True)
class ScalingReason:
    """A sentence about an autoscaler. `failing`: it does not work; `at_maximum`: it would add pods if it might."""

    sentence: str
    failing: bool = False
    at_maximum: bool = False


def explain_replicas(manifest: Json, replicas: int, now: datetime) -> ScalingReason:
    """Return what decides the number of replicas, the strongest limit first."""
    able, active, limited = (
        get_mapping(manifest, f"status.conditions[type={kind}]")
        for kind in ("AbleToScale", "ScalingActive", "ScalingLimited")
    )
    minimum, maximum = get_int(manifest, "spec.minReplicas") or 1, get_int(manifest, "spec.maxReplicas")
    if get_text(active, "reason") == "ScalingDisabled":
        return ScalingReason("It is scaled to 0, where an autoscaler does nothing until a person scales it up.")
    for condition in (able, active):
        if get_text(condition, "status") == "False":
            return ScalingReason(
                f"The autoscaler does not work{_format_condition_age(condition, now)}: "
                f"{get_text(condition, 'message').rstrip('.')}.",
                True,
            )
    if not able:
        return ScalingReason("The autoscaler has not looked at it yet.")
    desired = get_int(manifest, "status.desiredReplicas")
    if desired and replicas and desired != replicas:
        return ScalingReason(f"The autoscaler last asked for {desired}, and has not reacted to this number yet.")
    metric = _describe_deciding_metric(read_metrics(manifest))
    match get_text(limited, "reason") if get_text(limited, "status") == "True" else "":
        case "TooManyReplicas":
            return ScalingReason(
                f"It is at its maximum of {maximum}{_format_condition_age(limited, now)}, and {metric} asks for more.",
                at_maximum=True,
            )
        case "TooFewReplicas":
            return ScalingReason(
                f"It is at its minimum of {minimum}{_format_condition_age(limited, now)}: the load asks for fewer."
            )
        case "ScaleUpLimit":
            return ScalingReason(f"It grows as fast as its rules allow: {metric} asks for more.")
        case "ScaleDownLimit":
            return ScalingReason("It shrinks as fast as its rules allow: the load asks for fewer.")
    match get_text(able, "reason"):
        case "ScaleDownStabilized":
            window_seconds = get_int(manifest, "spec.behavior.scaleDown.stabilizationWindowSeconds") or 300
            return ScalingReason(
                f"The load asks for fewer: pods are removed once it has been low for {window_seconds} s."
            )
        case "ScaleUpStabilized":
            return ScalingReason(f"It waits before it adds pods, as its rules say: {metric} asks for more.")
    return ScalingReason(f"That is what {metric} asks for.")


def _describe_deciding_metric(metrics: tuple[ScalingMetric, ...]) -> str:
    """Return the measure that asks for the most replicas: that one decides."""
    measured = [highest for highest in metrics if highest.desired_replicas]
    if not measured:
        return "the load"
    highest = max(measured, key=lambda measure: measure.desired_replicas)
    return f"{highest.name} ({highest.current}, target {highest.target})"


def _format_condition_age(condition: Json, now: datetime) -> str:
    since = get_time(condition, "lastTransitionTime")
    return f" for {format_age(since, now)}" if since else ""
