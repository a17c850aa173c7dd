"""Endpoints and EndpointSlices: which pods stand behind a Service, and load balancers' addresses."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bot.demo.controllers.delays import Delays
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import build_owner_ref
from bot.demo.controllers.podstate import get_phase, is_ready, is_terminating
from bot.demo.controllers.template import make_short_hash
from bot.demo.objects import Json, get_labels, get_name, get_namespace
from bot.demo.selectors import LabelSelector
from bot.demo.store import ObjectStore, StoreEvent

_SLICES = "endpointslices.discovery.k8s.io"


class EndpointsController:
    """Keeps one Endpoints and one EndpointSlice for every Service that has a selector."""

    def __init__(self, store: ObjectStore) -> None:
        self._store = store

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        namespace = get_namespace(event.object)
        if event.resource == "services":
            yield namespace, get_name(event.object)
        elif event.resource == "pods":
            for service in self._store.list("services", namespace):
                selector = service["spec"].get("selector")
                if selector and LabelSelector.from_labels(selector).matches(get_labels(event.object)):
                    yield namespace, get_name(service)

    def reconcile(self, key: Key) -> float | None:
        service = self._store.find("services", *key)
        if service is None:
            if self._store.find("endpoints", *key) is not None:
                self._store.delete("endpoints", *key)  # only their slice is garbage-collected
            return None
        if not service["spec"].get("selector"):
            return None
        selector = LabelSelector.from_labels(service["spec"]["selector"])
        pods = [
            pod
            for pod in self._store.list("pods", key[0], selector=selector)
            if pod.get("status", {}).get("podIP")
            and not is_terminating(pod)
            and get_phase(pod) in {"Pending", "Running"}
        ]
        self._upsert("endpoints", self._build_endpoints(service, pods))
        self._upsert(_SLICES, self._build_slice(service, pods))
        return None

    def _upsert(self, resource: str, desired: Json) -> None:
        existing = self._store.find(resource, get_namespace(desired), get_name(desired))
        if existing is None:
            self._store.create(resource, desired)
        else:
            self._store.update(resource, {**desired, "metadata": {**existing["metadata"], **desired["metadata"]}})

    @staticmethod
    def _build_endpoints(service: Json, pods: Sequence[Json]) -> Json:
        ready = [_build_address(pod) for pod in pods if is_ready(pod)]
        waiting = [_build_address(pod) for pod in pods if not is_ready(pod)]
        subset: Json = {"ports": _resolve_ports(service, pods)}
        subset |= {
            key: addresses for key, addresses in (("addresses", ready), ("notReadyAddresses", waiting)) if addresses
        }
        return {
            "apiVersion": "v1",
            "kind": "Endpoints",
            "metadata": {
                "name": get_name(service),
                "namespace": get_namespace(service),
                "labels": {**get_labels(service), "endpoints.kubernetes.io/managed-by": "endpoint-controller"},
            },
            "subsets": [subset] if pods else [],
        }

    @staticmethod
    def _build_slice(service: Json, pods: Sequence[Json]) -> Json:
        endpoints = [
            {
                "addresses": [pod["status"]["podIP"]],
                "conditions": {"ready": is_ready(pod), "serving": is_ready(pod), "terminating": False},
                "nodeName": pod["spec"]["nodeName"],
                "targetRef": _build_address(pod)["targetRef"],
            }
            for pod in pods
        ]
        return {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {
                "name": f"{get_name(service)}-{make_short_hash(service['metadata']['uid'])[:5]}",
                "namespace": get_namespace(service),
                "labels": {
                    **get_labels(service),
                    "kubernetes.io/service-name": get_name(service),
                    "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io",
                },
                "ownerReferences": [build_owner_ref(service)],
            },
            "addressType": "IPv4",
            "endpoints": endpoints,
            "ports": _resolve_ports(service, pods),
        }


def _build_address(pod: Json) -> Json:
    target = {"kind": "Pod", "namespace": get_namespace(pod), "name": get_name(pod), "uid": pod["metadata"]["uid"]}
    return {"ip": pod["status"]["podIP"], "nodeName": pod["spec"]["nodeName"], "targetRef": target}


def _resolve_ports(service: Json, pods: Sequence[Json]) -> list[Json]:
    """Return the service's ports as the pods have them; a named port is looked up in the first pod."""
    containers = pods[0]["spec"]["containers"] if pods else ()
    port_by_name = {
        port.get("name"): port["containerPort"] for container in containers for port in container.get("ports") or ()
    }
    ports = []
    for port in service["spec"].get("ports") or ():
        target = port.get("targetPort", port["port"])
        number = port_by_name.get(target) if isinstance(target, str) else target
        if number is not None:
            name = {"name": port["name"]} if port.get("name") else {}
            ports.append({**name, "port": number, "protocol": port.get("protocol", "TCP")})
    return ports


class LoadBalancerController:
    """Gives every Service of type LoadBalancer an address, as a cloud would after a while."""

    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._provisioning: set[str] = set()

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == "services":
            yield get_namespace(event.object), get_name(event.object)

    def reconcile(self, key: Key) -> float | None:
        service = self._store.find("services", *key)
        if service is None or service["spec"].get("type") != "LoadBalancer":
            return None
        status = service.get("status", {})
        if (status.get("loadBalancer") or {}).get("ingress"):
            return None
        uid = service["metadata"]["uid"]
        if uid not in self._provisioning:
            self._provisioning.add(uid)
            return self._delays.provision
        self._provisioning.discard(uid)
        name = f"{get_name(service)}-{make_short_hash(uid)}.elb.example.com"
        balancer = {"ingress": [{"hostname": name}]}
        self._store.update(
            "services", {**service, "status": {**status, "loadBalancer": balancer}}, subresource="status"
        )
        return None
