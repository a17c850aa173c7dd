"""Table rows for workloads."""

from __future__ import annotations

from datetime import datetime

from bot.demo.cells import (
    Printer,
    format_age,
    format_containers,
    format_labels,
    format_selector,
    format_since,
    parse_columns,
)
from bot.demo.objects import Json, get_name, parse_time
from bot.demo.printers_pods import PODS


def _print_deployment(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    return [
        get_name(obj),
        f"{status.get('readyReplicas', 0)}/{spec.get('replicas', 1)}",
        status.get("updatedReplicas", 0),
        status.get("availableReplicas", 0),
        format_age(obj, now),
        *format_containers(spec["template"]),
        format_selector(spec.get("selector")),
    ]


def _print_replica_set(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    label_selector = spec.get("selector") or {}
    is_plain = "matchLabels" not in label_selector and "matchExpressions" not in label_selector
    return [
        get_name(obj),
        spec.get("replicas", 1),
        status.get("replicas", 0),
        status.get("readyReplicas", 0),
        format_age(obj, now),
        *format_containers(spec.get("template") or {}),
        format_labels(label_selector) if is_plain else format_selector(label_selector),
    ]


def _print_stateful_set(obj: Json, now: datetime) -> list[object]:
    ready = f"{(obj.get('status') or {}).get('readyReplicas', 0)}/{obj['spec'].get('replicas', 1)}"
    return [get_name(obj), ready, format_age(obj, now), *format_containers(obj["spec"]["template"])]


def _print_daemon_set(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    counts = ("desiredNumberScheduled", "currentNumberScheduled", "numberReady")
    return [
        get_name(obj),
        *(status.get(count, 0) for count in counts),
        status.get("updatedNumberScheduled", 0),
        status.get("numberAvailable", 0),
        format_labels((spec["template"].get("spec") or {}).get("nodeSelector")),
        format_age(obj, now),
        *format_containers(spec["template"]),
        format_selector(spec.get("selector")),
    ]


def _print_revision(obj: Json, now: datetime) -> list[object]:
    owner = next((ref for ref in obj["metadata"].get("ownerReferences") or () if ref.get("controller")), None)
    controller = "<none>"
    if owner is not None:
        group = owner["apiVersion"].partition("/")[0] if "/" in owner["apiVersion"] else ""
        controller = f"{owner['kind'].lower()}{'.' + group if group else ''}/{owner['name']}"
    return [get_name(obj), controller, obj.get("revision", 0), format_age(obj, now)]


def _print_job(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    true_conditions = {item["type"] for item in status.get("conditions") or () if item.get("status") == "True"}
    word = next(
        (condition_type for condition_type in ("Complete", "Failed", "Suspended") if condition_type in true_conditions),
        "Running",
    )
    started, ended = status.get("startTime"), status.get("completionTime")
    took = format_since(started, parse_time(ended) if ended else now) if started else ""
    completions = spec.get("completions", spec.get("parallelism", 1))
    done = f"{status.get('succeeded', 0)}/{completions}"
    names = format_containers(spec.get("template") or {})
    return [get_name(obj), word, done, took, format_age(obj, now), *names, format_selector(spec.get("selector"))]


def _print_cron_job(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    last = status.get("lastScheduleTime")
    template = ((spec.get("jobTemplate") or {}).get("spec") or {}).get("template") or {}
    return [
        get_name(obj),
        spec.get("schedule", ""),
        spec.get("timeZone") or "<none>",
        str(bool(spec.get("suspend"))),
        len(status.get("active") or ()),
        format_since(last, now) if last else "<none>",
        format_age(obj, now),
        *format_containers(template),
        "<none>",
    ]


def _print_autoscaler(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    target = spec["scaleTargetRef"]
    current = status.get("currentMetrics") or []
    metrics = [
        _format_metric(metric, current[index] if index < len(current) else None)
        for index, metric in enumerate(spec.get("metrics") or ())
    ]
    metrics_text = ", ".join(metrics[:2]) + (f" + {len(metrics) - 2} more..." if len(metrics) > 2 else "")
    return [
        get_name(obj),
        f"{target['kind']}/{target['name']}",
        metrics_text or "<none>",
        str(spec.get("minReplicas", "<unset>")),
        spec.get("maxReplicas", 0),
        status.get("currentReplicas", 0),
        format_age(obj, now),
    ]


def _format_metric(metric: Json, metric_status: Json | None) -> str:
    """Return use and target; there are no figures for what pods, objects and other systems measure themselves."""
    field = metric["type"][0].lower() + metric["type"][1:]
    source = metric[field]
    target = source["target"]
    if "name" not in source:
        average = " (avg)" if field != "pods" and "averageValue" in target else ""
        return f"<unknown>/{target.get('averageValue', target.get('value'))}{average}"
    current = ((metric_status or {}).get(field) or {}).get("current") or {}
    if "averageUtilization" in target:
        value = current.get("averageUtilization")
        return f"{source['name']}: {'<unknown>' if value is None else f'{value}%'}/{target['averageUtilization']}%"
    return f"{source['name']}: {current.get('averageValue', '<unknown>')}/{target['averageValue']}"


def _print_recommendation(obj: Json, now: datetime) -> list[object]:
    status = obj.get("status") or {}
    containers = (status.get("recommendation") or {}).get("containerRecommendations") or ()
    target = containers[0]["target"] if containers else {}
    provided = (
        entry["status"] for entry in status.get("conditions") or () if entry["type"] == "RecommendationProvided"
    )
    return [
        get_name(obj),
        (obj["spec"].get("updatePolicy") or {}).get("updateMode", ""),
        target.get("cpu", ""),
        target.get("memory", ""),
        next(provided, ""),
        format_age(obj, now),
    ]


def _print_budget(obj: Json, now: datetime) -> list[object]:
    spec, status = obj.get("spec") or {}, obj.get("status") or {}
    return [
        get_name(obj),
        str(spec.get("minAvailable", "N/A")),
        str(spec.get("maxUnavailable", "N/A")),
        status.get("disruptionsAllowed", 0),
        format_age(obj, now),
    ]


def _print_quota(obj: Json, now: datetime) -> list[object]:
    hard = (obj.get("status") or {}).get("hard") or (obj.get("spec") or {}).get("hard") or {}
    used = (obj.get("status") or {}).get("used") or {}
    texts_by_is_limit: dict[bool, list[str]] = {True: [], False: []}
    for name in sorted(hard):
        texts_by_is_limit[name.startswith("limits.")].append(f"{name}: {used.get(name, '0')}/{hard[name]}")
    return [
        get_name(obj),
        ", ".join(texts_by_is_limit[False]),
        ", ".join(texts_by_is_limit[True]),
        format_age(obj, now),
    ]


_WIDE = ("+Containers", "+Images", "+Selector")
_SCALED = ("#Desired", "#Current", "#Ready", "Age")

WORKLOADS: dict[str, Printer] = {
    "pods": PODS,
    "deployments.apps": Printer(
        parse_columns("Name", "Ready", "#Up-to-date", "#Available", "Age", *_WIDE), _print_deployment
    ),
    "replicasets.apps": Printer(parse_columns("Name", *_SCALED, *_WIDE), _print_replica_set),
    "replicationcontrollers": Printer(parse_columns("Name", *_SCALED, *_WIDE), _print_replica_set),
    "statefulsets.apps": Printer(parse_columns("Name", "Ready", "Age", "+Containers", "+Images"), _print_stateful_set),
    "daemonsets.apps": Printer(
        parse_columns(
            "Name", "#Desired", "#Current", "#Ready", "#Up-to-date", "#Available", "Node Selector", "Age", *_WIDE
        ),
        _print_daemon_set,
    ),
    "controllerrevisions.apps": Printer(parse_columns("Name", "Controller", "#Revision", "Age"), _print_revision),
    "jobs.batch": Printer(parse_columns("Name", "Status", "Completions", "Duration", "Age", *_WIDE), _print_job),
    "cronjobs.batch": Printer(
        parse_columns("Name", "Schedule", "Timezone", "Suspend", "#Active", "Last Schedule", "Age", *_WIDE),
        _print_cron_job,
    ),
    "horizontalpodautoscalers.autoscaling": Printer(
        parse_columns("Name", "Reference", "Targets", "MinPods", "#MaxPods", "#Replicas", "Age"), _print_autoscaler
    ),
    "verticalpodautoscalers.autoscaling.k8s.io": Printer(
        parse_columns("Name", "Mode", "CPU", "Mem", "Provided", "Age"), _print_recommendation
    ),
    "poddisruptionbudgets.policy": Printer(
        parse_columns("Name", "Min Available", "Max Unavailable", "#Allowed Disruptions", "Age"), _print_budget
    ),
    "resourcequotas": Printer(parse_columns("Name", "Request", "Limit", "Age"), _print_quota),
}
