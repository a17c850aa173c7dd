"""Services, their endpoints, ingresses and certificates as the rules see them. Nothing of a Secret is read."""

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import ClassVar, Final

from bot.core.health.snapshots.edits import find_last_edit
from bot.core.health.snapshots.objects import ObjectSnapshot, find_deprecated_api, parse_common_fields, parse_conditions
from bot.core.json_values import (
    Json,
    JsonValue,
    get_int,
    get_items,
    get_mapping,
    get_path,
    get_strings,
    get_text,
    get_time,
)
from bot.core.workload import Condition

_SERVICE_NAME_PATH: Final = 'metadata.labels."kubernetes.io/service-name"'
_LAST_CHANGE_PATH: Final = 'metadata.annotations."endpoints.kubernetes.io/last-change-trigger-time"'
_INGRESS_CLASS_PATH: Final = 'metadata.annotations."kubernetes.io/ingress.class"'
_ALB_ACTION_PORT: Final = "use-annotation"
_ALB_ACTION_PREFIX: Final = "alb.ingress.kubernetes.io/actions."
_ANSWERING_ANNOTATIONS: Final = (
    "nginx.ingress.kubernetes.io/permanent-redirect",
    "nginx.ingress.kubernetes.io/temporal-redirect",
)
"""With one of these the controller answers by itself, and the backend is only there because the API asks for one."""
_ROLLOUT_HASH: Final = "rollouts-pod-template-hash"


@dataclass(frozen=True, slots=True)
class ServicePort:
    """A port of a Service. `target_name` is the container port that it asks for by name, "" for a number."""

    name: str
    number: str
    target_name: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceSnapshot(ObjectSnapshot):
    """A Service. `managed`: an operator owns it or sets its selector. `edited`: when selector or ports were written."""

    kind: ClassVar[str] = "Service"

    type: str
    selector: Mapping[str, str]
    ports: tuple[ServicePort, ...]
    headless: bool
    managed: bool
    deleting: bool
    edited: datetime
    has_address: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class EndpointsSnapshot(ObjectSnapshot):
    """One EndpointSlice of a Service: how many endpoints are ready, on which of its ports, and when that changed.

    `was_updated`: it has changed since it was made, unlike that of a Service that never selected a pod.
    """

    kind: ClassVar[str] = "EndpointSlice"

    service: str
    ready: int
    ports: tuple[str, ...]
    changed: datetime
    was_updated: bool


@dataclass(frozen=True, slots=True)
class Backend:
    """Where an ingress sends a path: a port, by its name or number, of a Service."""

    url: str
    service: str
    port: str

    @property
    def is_undefined_action(self) -> bool:
        """Whether it names an action of the AWS load balancer controller that no annotation defines."""
        return self.port == _ALB_ACTION_PORT


@dataclass(frozen=True, slots=True, kw_only=True)
class IngressSnapshot(ObjectSnapshot):
    """An Ingress. `controller` is its class; `edited` is when its paths were written.

    A `canary` takes at most a part of the requests of another Ingress.
    """

    kind: ClassVar[str] = "Ingress"

    backends: tuple[Backend, ...]
    controller: str
    canary: bool
    deleting: bool
    edited: datetime
    has_address: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class CertificateSnapshot(ObjectSnapshot):
    """A certificate by its dates. `renews` is when its renewal is planned, None where that is not known."""

    kind: ClassVar[str] = "Certificate"

    hosts: tuple[str, ...]
    expires: datetime | None
    renews: datetime | None
    conditions: tuple[Condition, ...]


def parse_service_snapshot(manifest: Json) -> ServiceSnapshot:
    """Return a Service of the API as a snapshot."""
    selector = {key: get_text(value) for key, value in get_mapping(manifest, "spec.selector").items()}
    return ServiceSnapshot(
        **parse_common_fields(manifest),
        type=get_text(manifest, "spec.type") or "ClusterIP",
        selector=selector,
        ports=tuple(map(_parse_service_port, get_items(manifest, "spec.ports"))),
        headless=get_text(manifest, "spec.clusterIP") == "None",
        managed=bool(get_items(manifest, "metadata.ownerReferences")) or _ROLLOUT_HASH in selector,
        deleting=bool(get_text(manifest, "metadata.deletionTimestamp")),
        edited=find_last_edit(manifest, "selector", "ports"),
        has_address=bool(get_items(manifest, "status.loadBalancer.ingress")),
    )


def parse_endpoints_snapshot(manifest: Json) -> EndpointsSnapshot:
    """Return an EndpointSlice (discovery.k8s.io/v1) of the API as a snapshot."""
    # A condition that is not set counts as true.
    ready = [item for item in get_items(manifest, "endpoints") if get_path(item, "conditions.ready") is not False]
    return EndpointsSnapshot(
        **parse_common_fields(manifest),
        service=get_text(manifest, _SERVICE_NAME_PATH),
        ready=sum(len(get_strings(item, "addresses")) for item in ready),
        ports=tuple(get_text(port, "name") for port in get_items(manifest, "ports")),
        # The controller removes the annotation when the Service changed, and not a pod.
        changed=get_time(manifest, _LAST_CHANGE_PATH) or find_last_edit(manifest),
        was_updated=get_int(manifest, "metadata.generation") > 1,
    )


def parse_ingress_snapshot(manifest: Json) -> IngressSnapshot:
    """Return an Ingress of the API as a snapshot."""
    return IngressSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        backends=tuple(_iter_backends(manifest)),
        deleting=bool(get_text(manifest, "metadata.deletionTimestamp")),
        edited=find_last_edit(manifest, "rules", "defaultBackend"),
        canary=_is_canary(manifest),
        controller=get_text(manifest, "spec.ingressClassName") or get_text(manifest, _INGRESS_CLASS_PATH),
        has_address=bool(get_items(manifest, "status.loadBalancer.ingress")),
    )


def parse_certificate_snapshot(manifest: Json) -> CertificateSnapshot:
    """Return a Certificate of cert-manager as a snapshot."""
    return CertificateSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        hosts=get_strings(manifest, "spec.dnsNames"),
        expires=get_time(manifest, "status.notAfter"),
        renews=get_time(manifest, "status.renewalTime"),
        conditions=parse_conditions(manifest),
    )


def _is_canary(manifest: Json) -> bool:
    settings = {key.rpartition("/")[2]: text for key, text in get_mapping(manifest, "metadata.annotations").items()}
    return settings.get("canary") == "true" and settings.get("canary-weight") != "100"


def _parse_service_port(port: Json) -> ServicePort:
    target = get_text(port, "targetPort")
    return ServicePort(get_text(port, "name"), get_text(port, "port"), "" if target.isdecimal() else target)


def _iter_backends(manifest: Json) -> Iterator[Backend]:
    """Yield the Services that an Ingress sends requests to."""
    annotations = get_mapping(manifest, "metadata.annotations")
    if any(key in annotations for key in _ANSWERING_ANNOTATIONS):
        return
    yield from _parse_backend("every other path", get_path(manifest, "spec.defaultBackend"), annotations)
    for rule in get_items(manifest, "spec.rules"):
        for path in get_items(rule, "http.paths"):
            url = f"{get_text(rule, 'host')}{get_text(path, 'path') or '/'}"
            yield from _parse_backend(url, get_path(path, "backend"), annotations)


def _parse_backend(url: str, backend: JsonValue, annotations: Json) -> Iterator[Backend]:
    service, number = get_text(backend, "service.name"), get_int(backend, "service.port.number")
    port = str(number) if number else get_text(backend, "service.port.name")
    action = get_text(annotations.get(f"{_ALB_ACTION_PREFIX}{service}"))
    if port == _ALB_ACTION_PORT and action:
        yield from _parse_alb_action(url, action)
    elif service:
        yield Backend(url, service, port)


def _parse_alb_action(url: str, text: str) -> Iterator[Backend]:
    """Yield the Services that an action of the AWS load balancer controller forwards to; a redirect has none."""
    try:
        action: JsonValue = json.loads(text)
    except (ValueError, RecursionError):
        return
    for target in get_items(action, "forwardConfig.targetGroups"):
        if (service := get_text(target, "serviceName")) and get_path(target, "weight") != 0:
            yield Backend(url, service, get_text(target, "servicePort"))
