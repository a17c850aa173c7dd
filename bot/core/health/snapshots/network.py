"""Services, their endpoints, ingresses and certificates as the rules see them. Nothing of a Secret is read."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import ClassVar, Final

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


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceSnapshot(ObjectSnapshot):
    """A Service.

    `ports` are their names and numbers, as an ingress may write them; `has_address`: it has an address.
    """

    kind: ClassVar[str] = "Service"

    type: str
    selector: Mapping[str, str]
    ports: frozenset[str]
    has_address: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class EndpointsSnapshot(ObjectSnapshot):
    """One EndpointSlice of a Service: how many endpoints are ready, and when the pods behind it last changed."""

    kind: ClassVar[str] = "EndpointSlice"

    service: str
    ready: int
    changed: datetime | None


@dataclass(frozen=True, slots=True)
class Backend:
    """Where an ingress sends a path: a port, by its name or number, of a Service."""

    url: str
    service: str
    port: str


@dataclass(frozen=True, slots=True, kw_only=True)
class IngressSnapshot(ObjectSnapshot):
    """An Ingress. `controller` is its class."""

    kind: ClassVar[str] = "Ingress"

    backends: tuple[Backend, ...]
    controller: str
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
    ports = get_items(manifest, "spec.ports")
    return ServiceSnapshot(
        **parse_common_fields(manifest),
        type=get_text(manifest, "spec.type") or "ClusterIP",
        selector={key: get_text(value) for key, value in get_mapping(manifest, "spec.selector").items()},
        ports=frozenset(name for port in ports for name in (get_text(port, "name"), get_text(port, "port")) if name),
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
        changed=get_time(manifest, _LAST_CHANGE_PATH),
    )


def parse_ingress_snapshot(manifest: Json) -> IngressSnapshot:
    """Return an Ingress of the API as a snapshot."""
    return IngressSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        backends=tuple(_iter_backends(manifest)),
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


def _iter_backends(manifest: Json) -> Iterator[Backend]:
    if backend := _parse_backend("every other path", get_path(manifest, "spec.defaultBackend")):
        yield backend
    for rule in get_items(manifest, "spec.rules"):
        for path in get_items(rule, "http.paths"):
            if backend := _parse_backend(
                f"{get_text(rule, 'host')}{get_text(path, 'path') or '/'}", get_path(path, "backend")
            ):
                yield backend


def _parse_backend(url: str, value: JsonValue) -> Backend | None:
    """Return a backend; None for one that is not a Service."""
    service = get_text(value, "service.name")
    if not service:
        return None
    port = get_int(value, "service.port.number")
    return Backend(url, service, str(port) if port else get_text(value, "service.port.name"))
