"""Checks of monitoring: whether anyone would notice a problem, and know who can help."""

from collections.abc import Iterable
from typing import Final

from bot.core.checks.check import Category, Check, ObjectResult, build_container_check, build_workload_check
from bot.core.checks.inventory import Application, Inventory
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text
from bot.core.severity import Severity

_SCRAPE: Final = "prometheus.io/scrape"
_PORT: Final = "prometheus.io/port"
_TRACING: Final = ("OTEL_EXPORTER_", "instrumentation.opentelemetry.io/inject-", "sidecar.istio.io/", "linkerd.io/")
_OWNER_LABELS: Final = ("team", "owner", "app.kubernetes.io/part-of")


def _check_metrics(app: Application) -> str | None:
    is_scraped = app.monitored or get_text(app.annotations.get(_SCRAPE)) == "true"
    return "" if is_scraped else "no annotation and no monitor of its namespace names it"


def _check_metrics_port(app: Application) -> str | None:
    metrics_port = get_text(app.annotations.get(_PORT))
    if get_text(app.annotations.get(_SCRAPE)) != "true" or not metrics_port:
        return None
    ports = [
        str(get_int(port, "containerPort")) for container in app.containers for port in get_items(container, "ports")
    ]
    return "" if metrics_port in ports else f"no container names the port {metrics_port}"


def _check_owner_label(app: Application) -> str | None:
    labels = {**app.workload.labels, **get_mapping(app.workload.manifest, "spec.template.metadata.labels")}
    return "" if any(labels.get(key) for key in _OWNER_LABELS) else "no label names its team"


def _check_log_files(container: Json) -> str:
    paths = [
        get_text(mount, "mountPath") for mount in get_items(container, "volumeMounts") if not mount.get("readOnly")
    ]
    return next((f"it may write to {path}" for path in paths if f"{path}/".startswith("/var/log/")), "")


def _check_tracing(app: Application) -> str | None:
    if not app.services:
        return None
    names = (
        *app.annotations,
        *(get_text(variable, "name") for each in app.containers for variable in get_items(each, "env")),
    )
    return "" if any(name.startswith(_TRACING) for name in names) else "no variable or annotation sets it up"


def _check_alerts(inventory: Inventory) -> Iterable[ObjectResult]:
    def check_routed(app: Application) -> str:
        return "" if app.label in inventory.alerted else "I post its alerts to no channel"

    return build_workload_check(check_routed, "")(inventory)


CHECKS: Final = (
    Check(
        "metrics",
        Category.MONITORING,
        Severity.INFO,
        "Prometheus is not told to read its metrics",
        "Its load and its errors may not be recorded.",
        f'Add `{_SCRAPE}: "true"` to the pods, or create a ServiceMonitor.',
        build_workload_check(_check_metrics, "spec.template.metadata.annotations"),
        ("services", "servicemonitors", "podmonitors"),
    ),
    Check(
        "metrics-port",
        Category.MONITORING,
        Severity.WARNING,
        "Metrics are read from a closed port",
        "Nothing is recorded, and nothing says so.",
        f"Correct `{_PORT}`.",
        build_workload_check(_check_metrics_port, "spec.template.metadata.annotations"),
    ),
    Check(
        "owner",
        Category.MONITORING,
        Severity.WARNING,
        "No label names its team",
        "At night it takes long to find out who can help.",
        "`check fix <app> owner` adds the label `team`.",
        build_workload_check(_check_owner_label, "metadata.labels"),
    ),
    Check(
        "log-files",
        Category.MONITORING,
        Severity.INFO,
        "Logs may go to files",
        "`logs` and most log agents read only the standard output.",
        "Log to the standard output.",
        build_container_check(_check_log_files, "volumeMounts"),
    ),
    Check(
        "tracing",
        Category.MONITORING,
        Severity.INFO,
        "No sign of tracing",
        "A slow request cannot be followed from one service to the next.",
        "Set `OTEL_EXPORTER_OTLP_ENDPOINT`, if the app supports OpenTelemetry.",
        build_workload_check(_check_tracing, "spec.template.spec.containers"),
        ("services",),
    ),
    Check(
        "alerts",
        Category.MONITORING,
        Severity.INFO,
        "No channel gets its alerts",
        "Its users may notice an outage before its team does.",
        "Type `alerts here` in the team's channel.",
        _check_alerts,
    ),
)
