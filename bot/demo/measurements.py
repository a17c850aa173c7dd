"""metrics.k8s.io/v1beta1: what pods and nodes use, in the shape of metrics-server."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from bot.demo import faults
from bot.demo.encoding import encode
from bot.demo.objects import Json, format_time, get_labels, get_name, get_namespace
from bot.demo.reading import parse_selection
from bot.demo.request_info import ApiRequest
from bot.demo.sources import MetricsSource, UsageLike
from bot.demo.status import NotFound
from bot.demo.store import ObjectStore

_WINDOW = "15s"


def serve_metrics(store: ObjectStore, source: MetricsSource, request: ApiRequest) -> bytes:
    """Return PodMetrics or NodeMetrics, one or a list; raises NotFound for what is not measured (yet)."""
    selection = parse_selection(request)
    resource = "pods" if request.kind.plural == "pods" else "nodes"
    objects = [obj for obj in store.list(resource, selection.namespace) if selection.matches(obj)]
    measured = [metrics for obj in objects if (metrics := _measure_object(store, source, request, obj)) is not None]
    if request.name:
        if not measured:
            raise NotFound.for_object(request.kind.resource, request.name)
        return encode({"kind": request.kind.kind, "apiVersion": request.kind.api_version, **measured[0]})
    return encode(
        {
            "kind": f"{request.kind.kind}List",
            "apiVersion": request.kind.api_version,
            "metadata": {"resourceVersion": store.resource_version},
            "items": measured,
        }
    )


def _measure_object(store: ObjectStore, source: MetricsSource, request: ApiRequest, obj: Json) -> Json | None:
    """Return the figures of a pod or a node, None when there are none: nothing runs, or its node does not answer."""
    if faults.is_node_down(store, get_name(obj) if request.kind.plural == "nodes" else obj["spec"].get("nodeName", "")):
        return None
    meta: Json = {"name": get_name(obj), "creationTimestamp": format_time(store.now)}
    if namespace := get_namespace(obj):
        meta["namespace"] = namespace
    if labels := get_labels(obj):
        meta["labels"] = dict(labels)
    metrics: Json = {"metadata": meta, "timestamp": format_time(store.now), "window": _WINDOW}
    if request.kind.plural == "nodes":
        return {**metrics, "usage": _format_usage(source.measure_node(obj))}
    containers = source.measure_pod(obj)
    if not containers:
        return None
    return {**metrics, "containers": list(_build_container_metrics(containers.items()))}


def _build_container_metrics(usage: Iterable[tuple[str, UsageLike]]) -> Iterable[dict[str, Any]]:
    for name, used in usage:
        yield {"name": name, "usage": _format_usage(used)}


def _format_usage(used: UsageLike) -> Json:
    return {"cpu": f"{used.cpu}m" if used.cpu else "0", "memory": f"{used.memory // 1024}Ki"}
