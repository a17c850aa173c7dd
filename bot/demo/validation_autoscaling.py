"""The rules of HorizontalPodAutoscalers."""

from __future__ import annotations

from bot.demo.fields import FieldErrors
from bot.demo.objects import Json
from bot.demo.quantity import parse_quantity

_SOURCES = {
    "ContainerResource": "containerResource",
    "External": "external",
    "Object": "object",
    "Pods": "pods",
    "Resource": "resource",
}
_TARGETS = frozenset({"Utilization", "Value", "AverageValue"})


def check_autoscaler(new: Json, _old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted autoscaler."""
    spec = new.get("spec") or {}
    least, most = spec["minReplicas"], spec.get("maxReplicas", 0)
    if least < 1:
        problems.add_invalid("spec.minReplicas", least, "must be greater than or equal to 1")
    if most == 0:
        problems.add_required("spec.maxReplicas", "must be set and greater than 0")
    elif most < 0:
        problems.add_invalid("spec.maxReplicas", most, "must be greater than or equal to 1")
    if most < least:
        problems.add_invalid("spec.maxReplicas", most, "must be greater than or equal to `minReplicas`")
    ref = spec.get("scaleTargetRef") or {}
    for field in ("kind", "name"):
        if not ref.get(field):
            problems.add_required(f"spec.scaleTargetRef.{field}")
    if "/" not in ref.get("apiVersion", ""):
        problems.add_invalid(
            "spec.scaleTargetRef.apiVersion", ref.get("apiVersion", ""), "apiVersion must specify API group"
        )
    for index, metric in enumerate(spec["metrics"]):
        _check_metric(metric, f"spec.metrics[{index}]", problems)
    if least == 0 and not any(metric.get("type") in {"Object", "External"} for metric in spec["metrics"]):
        detail = "must specify at least one Object or External metric to support scaling to zero replicas"
        problems.add_forbidden("spec.metrics", detail)
    for direction in ("scaleUp", "scaleDown"):
        if direction in (spec.get("behavior") or {}):
            _check_scaling_rules(spec["behavior"][direction], f"spec.behavior.{direction}", problems)


def _check_metric(metric: Json, path: str, problems: FieldErrors) -> None:
    kind = metric.get("type", "")
    if not kind:
        problems.add_required(f"{path}.type", "must specify a metric source type")
    if kind not in _SOURCES:
        problems.add_unsupported(f"{path}.type", kind, tuple(_SOURCES))
        return
    field = _SOURCES[kind]
    for other in _SOURCES.values():
        if other != field and other in metric:
            problems.add_forbidden(f"{path}.{other}", "must populate the given metric source only")
    if field not in metric:
        problems.add_required(f"{path}.{field}", "must populate information for the given metric source")
    else:
        _check_metric_source(kind, metric[field], f"{path}.{field}", problems)


def _check_metric_source(kind: str, source: Json, path: str, problems: FieldErrors) -> None:
    target = source.get("target") or {}
    if kind in {"Resource", "ContainerResource"}:
        if not source.get("name"):
            problems.add_required(f"{path}.name", "must specify a resource name")
        if kind == "ContainerResource" and not source.get("container"):
            problems.add_required(f"{path}.container", "must specify a container")
    elif not (source.get("metric") or {}).get("name"):
        problems.add_required(f"{path}.metric.name", "must specify a metric name")
    _check_metric_target(target, f"{path}.target", problems)
    if kind in {"Resource", "ContainerResource"}:
        if "averageUtilization" not in target and "averageValue" not in target:
            detail = "must set either a target raw value or a target utilization"
            problems.add_required(f"{path}.target.averageUtilization", detail)
        elif "averageUtilization" in target and "averageValue" in target:
            detail = "may not set both a target raw value and a target utilization"
            problems.add_forbidden(f"{path}.target.averageValue", detail)
    elif kind == "Pods" and "averageValue" not in target:
        problems.add_required(f"{path}.target.averageValue", "must specify a positive target averageValue")
    elif "averageValue" not in target and "value" not in target:
        detail = (
            "a target value for metric or a per-pod target" if kind == "External" else "a target value or averageValue"
        )
        problems.add_required(f"{path}.target.averageValue", f"must set either {detail}")


def _check_metric_target(target: Json, path: str, problems: FieldErrors) -> None:
    if not target.get("type"):
        problems.add_required(f"{path}.type", "must specify a metric target type")
    if target.get("type") not in _TARGETS:
        problems.add_invalid(
            f"{path}.type", target.get("type", ""), "must be either Utilization, Value, or AverageValue"
        )
    for field in ("value", "averageValue"):
        if field in target and parse_quantity(target[field]) <= 0:
            problems.add_invalid(f"{path}.{field}", target[field], "must be positive")
    if target.get("averageUtilization", 1) < 1:
        problems.add_invalid(f"{path}.averageUtilization", target["averageUtilization"], "must be greater than 0")


def _check_scaling_rules(rules: Json, path: str, problems: FieldErrors) -> None:
    window = rules.get("stabilizationWindowSeconds", 0)
    if window < 0:
        problems.add_invalid(f"{path}.stabilizationWindowSeconds", window, "must be greater than or equal to zero")
    if window > 3600:
        problems.add_invalid(f"{path}.stabilizationWindowSeconds", window, "must be less than or equal to 3600")
    if rules["selectPolicy"] not in {"Disabled", "Max", "Min"}:
        problems.add_unsupported(f"{path}.selectPolicy", rules["selectPolicy"], ("Disabled", "Max", "Min"))
    if not rules.get("policies"):
        problems.add_required(f"{path}.policies", "must specify at least one Policy")
    for index, policy in enumerate(rules.get("policies") or ()):
        policy_path, value, period = f"{path}.policies[{index}]", policy.get("value", 0), policy.get("periodSeconds", 0)
        if policy.get("type") not in {"Percent", "Pods"}:
            problems.add_unsupported(f"{policy_path}.type", policy.get("type", ""), ("Percent", "Pods"))
        if value <= 0:
            problems.add_invalid(f"{policy_path}.value", value, "must be greater than zero")
        if period <= 0:
            problems.add_invalid(f"{policy_path}.periodSeconds", period, "must be greater than zero")
        if period > 1800:
            problems.add_invalid(f"{policy_path}.periodSeconds", period, "must be less than or equal to 1800")
    if parse_quantity(rules.get("tolerance", "0")) < 0:
        problems.add_invalid(f"{path}.tolerance", rules["tolerance"], "must be greater than or equal to 0")
