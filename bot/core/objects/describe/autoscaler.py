"""HorizontalPodAutoscaler (autoscaling/v2) in words: target, metrics, behaviour."""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from fractions import Fraction
from typing import Final

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text, get_time
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.quantity import parse_quantity
from bot.core.reply import Part, Table, fields
from bot.core.text.durations import format_ago

_TOLERANCE: Final = Fraction(1, 10)


@dataclass(frozen=True, slots=True)
class ScalingMetric:
    """An autoscaler's metric: its current value, its target, and the replicas that it asks for (0 if unknown)."""

    name: str
    current: str
    target: str
    desired_replicas: int


def describe_autoscaler(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Target and bounds, each metric now against its target, how fast it scales, conditions."""
    spec, status = get_mapping(manifest, "spec"), get_mapping(manifest, "status")
    scaled = get_time(status, "lastScaleTime")
    head = fields(
        [
            ("Scales", f"{get_text(spec, 'scaleTargetRef.kind').lower()}/{get_text(spec, 'scaleTargetRef.name')}"),
            ("Bounds", f"{get_text(spec, 'minReplicas') or '1'} to {get_text(spec, 'maxReplicas')} replicas"),
            ("Replicas", f"{get_int(status, 'currentReplicas')} now, {get_int(status, 'desiredReplicas')} wanted"),
            ("Last scaled", format_ago(scaled, now) if scaled else "never"),
            ("Scaling up", _describe_behavior(get_mapping(spec, "behavior.scaleUp"))),
            ("Scaling down", _describe_behavior(get_mapping(spec, "behavior.scaleDown"))),
        ]
    )
    return (
        head,
        *build_metrics_table(read_metrics(manifest)),
        describe_metadata(manifest, now),
        *describe_conditions(manifest, now),
    )


def read_metrics(manifest: Json) -> tuple[ScalingMetric, ...]:
    """Return an autoscaler's metrics, in the order of its spec."""
    replicas = get_int(manifest, "status.currentReplicas")
    current = {
        _format_metric_name(item): get_mapping(_get_metric_source(item), "current")
        for item in get_items(manifest, "status.currentMetrics")
    }
    metrics = []
    for item in get_items(manifest, "spec.metrics"):
        name, target = _format_metric_name(item), get_mapping(_get_metric_source(item), "target")
        current_value = current.get(name, {})
        metrics.append(
            ScalingMetric(
                name,
                _format_metric_value(current_value) or "unknown",
                _format_metric_value(target),
                _compute_desired_replicas(replicas, current_value, target),
            )
        )
    return tuple(metrics)


def build_metrics_table(metrics: Sequence[ScalingMetric]) -> tuple[Part, ...]:
    """Return the table of the measures, where there are any."""
    rows = tuple((metric.name, metric.current, metric.target, str(metric.desired_replicas or "")) for metric in metrics)
    return (Table(("Metric", "Now", "Target", "Asks for"), rows),) if rows else ()


def _compute_desired_replicas(replicas: int, current: Json, target: Json) -> int:
    """The controller's own formula (pkg/controller/podautoscaler/replica_calculator.go): within 10% nothing moves."""
    for field in ("averageUtilization", "averageValue", "value"):
        try:
            ratio = parse_quantity(get_text(current, field)) / parse_quantity(get_text(target, field))
        except (ValueError, ZeroDivisionError):
            continue
        return replicas if abs(ratio - 1) <= _TOLERANCE else math.ceil(replicas * ratio)
    return 0


def _get_metric_source(item: Json) -> Json:
    """The part of a metric that its type names: `Resource` → `resource`, `ContainerResource` → `containerResource`."""
    kind = get_text(item, "type")
    return get_mapping(item, kind[:1].lower() + kind[1:])


def _format_metric_name(item: Json) -> str:
    source = _get_metric_source(item)
    name = get_text(source, "name") or get_text(source, "metric.name")
    subject = get_text(source, "container") or get_text(source, "describedObject.name")
    return f"{name} of {subject}" if subject else name


def _format_metric_value(value: Json) -> str:
    if average := get_text(value, "averageUtilization"):
        return f"{average}%"
    if average := get_text(value, "averageValue"):
        return f"{average} a pod"
    return get_text(value, "value")


def _describe_behavior(rules: Json) -> str:
    if not rules:
        return ""
    if get_text(rules, "selectPolicy") == "Disabled":
        return "never"
    units = {"Percent": "%", "Pods": " pods"}
    steps = [
        f"{get_text(item, 'value')}{units.get(get_text(item, 'type'), '')} per {get_text(item, 'periodSeconds')} s"
        for item in get_items(rules, "policies")
    ]
    window_seconds = get_text(rules, "stabilizationWindowSeconds")
    choice = (
        f" ({get_text(rules, 'selectPolicy').lower()} of them)" if len(steps) > 1 and "selectPolicy" in rules else ""
    )
    return "; ".join(
        [
            *([f"looks back {window_seconds} s"] if window_seconds else []),
            *([" or ".join(steps) + choice] if steps else []),
        ]
    )
