"""metrics.k8s.io on a cluster without a metrics server: custom resources of the same name, filled from what runs.

`kubectl top`, the bot and the autoscaler read them as they read a metrics server's.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from datetime import datetime
from typing import Final

import aiohttp
from rigs.controlplane.api import ApiRefusal, Json, RealApiClient

from bot.demo.controllers.usage import Measurements, Usage
from bot.demo.objects import format_time, get_labels, get_name, get_namespace
from bot.demo.store import ObjectStore

log = logging.getLogger(__name__)

_GROUP: Final = "metrics.k8s.io"
_VERSION: Final = "v1beta1"
_BASE: Final = f"/apis/{_GROUP}/{_VERSION}"
_POLL_SECONDS: Final = 1.0  # seconds between two looks for what has no figures yet


async def define_resources(api: RealApiClient) -> None:
    """Make the API server serve `pods.metrics.k8s.io` and `nodes.metrics.k8s.io`."""
    for plural, kind, scope in (("pods", "PodMetrics", "Namespaced"), ("nodes", "NodeMetrics", "Cluster")):
        await api.create(_make_definition(plural, kind, scope))


def _make_definition(plural: str, kind: str, scope: str) -> Json:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": f"{plural}.{_GROUP}",
            "annotations": {"api-approved.kubernetes.io": "unapproved, test rig"},
        },
        "spec": {
            "group": _GROUP,
            "scope": scope,
            "names": {"plural": plural, "singular": kind.lower(), "kind": kind, "listKind": f"{kind}List"},
            "versions": [{"name": _VERSION, "served": True, "storage": True, "schema": schema}],
        },
    }


async def publish_metrics(api: RealApiClient, store: ObjectStore, clock: Callable[[], datetime]) -> None:
    """Write the figures of every pod and node once, as soon as it runs; the pod's go with the pod. Until cancelled."""
    measurements = Measurements(clock, lambda: store.list("pods"))
    published: set[str] = set()
    while True:
        for obj in (*store.list("nodes"), *store.list("pods")):
            uid = obj["metadata"]["uid"]
            if uid in published or not (metrics := _build_metrics(measurements, obj, format_time(clock()))):
                continue
            try:
                await api.ask("POST", _build_collection_path(obj), metrics)
            except ApiRefusal as refusal:
                log.debug("no figures for %s: %s", get_name(obj), refusal)
            except (aiohttp.ClientError, TimeoutError) as error:
                log.debug("figures are written later: %s", error)
                break
            published.add(uid)
        await asyncio.sleep(_POLL_SECONDS)


def _build_collection_path(obj: Json) -> str:
    return f"{_BASE}/namespaces/{get_namespace(obj)}/pods" if obj["kind"] == "Pod" else f"{_BASE}/nodes"


def _build_metrics(measurements: Measurements, obj: Json, now: str) -> Json | None:
    meta: Json = {"name": get_name(obj), "labels": dict(get_labels(obj))}
    shared = {"apiVersion": f"{_GROUP}/{_VERSION}", "timestamp": now, "window": "15s"}
    if obj["kind"] == "Node":
        return {
            **shared,
            "kind": "NodeMetrics",
            "metadata": meta,
            "usage": _format_usage(measurements.measure_node(obj)),
        }
    used = measurements.measure_pod(obj)
    if not used:
        return None
    owner = {"apiVersion": "v1", "kind": "Pod", "name": get_name(obj), "uid": obj["metadata"]["uid"]}
    containers = [{"name": name, "usage": _format_usage(usage)} for name, usage in used.items()]
    return {
        **shared,
        "kind": "PodMetrics",
        "metadata": {**meta, "namespace": get_namespace(obj), "ownerReferences": [owner]},
        "containers": containers,
    }


def _format_usage(used: Usage) -> Json:
    return {"cpu": f"{used.cpu}m", "memory": f"{used.memory // 1024}Ki"}
