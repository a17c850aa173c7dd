"""The spec of a HorizontalPodAutoscaler (autoscaling/v2), from what people ask for, and the write that sets it."""

from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Final

from bot.core.autoscaling.options import Rate, UsageTarget
from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_path, get_text
from bot.core.objects.describe.autoscaler import read_metrics
from bot.core.plan import Absent, ClusterWrite, ObjectRef, PatchType, Place, Verb, expect_unchanged
from bot.core.workload import Workload

_MANAGED_FIELDS: Final = ("minReplicas", "maxReplicas", "metrics", "behavior")


def build_autoscaler_ref(place: Place, name: str) -> ObjectRef:
    """Return a HorizontalPodAutoscaler by its name."""
    kind = "HorizontalPodAutoscaler"
    return ObjectRef(place.cluster, "autoscaling/v2", kind, "horizontalpodautoscalers", place.namespace, name)


def build_scale_target(workload: Workload) -> Json:
    """Return the `scaleTargetRef` that names a workload."""
    return {"apiVersion": workload.ref.api_version, "kind": workload.kind.kind, "name": workload.name}


def with_target(spec: Json, resource: str, target: UsageTarget | None) -> Json:
    """Return the spec with another target for a resource, or without one; None leaves it as it is."""
    if target is None:
        return spec
    metrics = list(get_items(spec, "metrics"))
    at = next((at for at, metric in enumerate(metrics) if get_text(metric, "resource.name") == resource), len(metrics))
    metrics[at : at + 1] = [] if target == UsageTarget() else [target.to_metric(resource)]
    return {**spec, "metrics": metrics}


def with_scaling_behavior(spec: Json, direction: str, window: timedelta | None, rate: Rate | None) -> Json:
    """Return the spec with another pace of `scaleUp` or `scaleDown`; the server completes what is not said."""
    if window is None and rate is None:
        return spec
    rules = dict(get_mapping(spec, f"behavior.{direction}"))
    if window is not None:
        rules["stabilizationWindowSeconds"] = int(window.total_seconds())
    if rate is not None:
        rules.update(rate.rules)
    return {**spec, "behavior": {**get_mapping(spec, "behavior"), direction: rules}}


def describe_spec(spec: Json) -> str:
    """Return bounds and targets: `3 to 10 replicas, cpu 80%, memory 1Gi a pod`."""
    targets = [f"{scaling_metric.name} {scaling_metric.target}" for scaling_metric in read_metrics({"spec": spec})]
    return ", ".join([f"{get_path(spec, 'minReplicas') or 1} to {get_path(spec, 'maxReplicas')} replicas", *targets])


def build_write(target: ObjectRef, manifest: Json | None, spec: Json | None) -> ClusterWrite:
    """Return the write that gives an autoscaler this spec. No `manifest`: create it; no `spec`: delete it."""
    if manifest is None:
        body: Json = {
            "apiVersion": target.api_version,
            "kind": target.kind,
            "metadata": {"name": target.name, "namespace": target.namespace},
            "spec": spec,
        }
        return ClusterWrite(target, Verb.CREATE, body, None, Absent())
    expects = expect_unchanged(str(get_path(manifest, "metadata.uid")), manifest, "spec")
    if spec is None:
        return ClusterWrite(target, Verb.DELETE, {}, None, expects)
    # A merge patch would keep old behaviour rules that the new spec omits.
    current = get_mapping(manifest, "spec")
    operations = [
        {"op": "add", "path": f"/spec/{key}", "value": spec[key]}
        if key in spec
        else {"op": "remove", "path": f"/spec/{key}"}
        for key in _MANAGED_FIELDS
        if spec.get(key) != current.get(key)
    ]
    return ClusterWrite(target, Verb.PATCH, {"operations": operations}, PatchType.JSON, expects)


def contains_values(current: JsonValue, expected: JsonValue) -> bool:
    """Return whether all that was written is still there: the server adds defaults to it."""
    if isinstance(current, Mapping) and isinstance(expected, Mapping):
        return all(contains_values(current.get(key), value) for key, value in expected.items())
    if isinstance(current, Sequence) and isinstance(expected, Sequence) and not isinstance(expected, str):
        return len(current) == len(expected) and all(map(contains_values, current, expected))
    return current == expected
