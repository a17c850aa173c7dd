"""Services without pods behind them, ingresses that lead nowhere, and load balancers without an address."""

from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.rules import workload_context
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.network import Backend, EndpointsSnapshot, ServiceSnapshot

_PENDING_FOR: Final = timedelta(minutes=3)
_BROKEN_PENDING_FOR: Final = timedelta(minutes=2)
_ADDRESS_PENDING_FOR: Final = timedelta(minutes=10)


def find_services_without_endpoints(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Services without endpoints that have a workload behind them, or an ingress in front."""
    slices: defaultdict[tuple[str, str], list[EndpointsSnapshot]] = defaultdict(list)
    for endpoint_slice in index.endpoints:
        slices[endpoint_slice.namespace, endpoint_slice.service].append(endpoint_slice)
    used = {(ingress.namespace, backend.service) for ingress in index.ingresses for backend in ingress.backends}
    for service in index.services:
        service_slices = slices[service.namespace, service.name]
        if (
            not service.selector
            or service.type == "ExternalName"
            or any(endpoint_slice.ready for endpoint_slice in service_slices)
        ):
            continue
        selected = list(index.select_workloads(service.namespace, service.selector))
        scaled_up = [item for item in selected if item.workload.replicas > 0]
        public = service.type == "LoadBalancer" or (service.namespace, service.name) in used
        if not scaled_up and (selected or not public):
            continue
        changed = [endpoint_slice.changed for endpoint_slice in service_slices if endpoint_slice.changed]
        unready = next((item for item in scaled_up if item.workload.status.ready < item.workload.replicas), None)
        reason = "none of its pods is ready" if scaled_up else "no workload has the labels that it selects"
        yield Problem(
            rule=Rule.NO_ENDPOINTS,
            severity=Severity.CRITICAL if public else Severity.WARNING,
            subject=index.get_workload_subject(unready) if unready else index.get_subject(service),
            title="service has no endpoints",
            sentence=f"Service {service.name} does not answer: {reason}.",
            command=f"show service/{service.name}",
            since=max(
                (service.created, *changed, *(workload_context.find_last_activity(index, item) for item in scaled_up))
            ),
            pending_for=_PENDING_FOR,
            values=(("selector", ",".join(f"{key}={value}" for key, value in service.selector.items())),),
        )


def find_broken_ingresses(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the ingresses that send a path to a Service, or to a port of one, that does not exist."""
    services = {(service.namespace, service.name): service for service in index.services}
    for ingress in index.ingresses:
        broken = [
            (backend, missing)
            for backend in ingress.backends
            if (missing := _describe_missing_backend(backend, services.get((ingress.namespace, backend.service))))
        ]
        if not broken:
            continue
        backend, missing = broken[0]
        yield Problem(
            rule=Rule.INGRESS_BROKEN,
            severity=Severity.WARNING,
            subject=index.get_subject(ingress),
            title="ingress leads nowhere",
            sentence=f"Ingress {ingress.name} sends {backend.url} to {missing}, which does not exist.",
            command=f"show ingress/{ingress.name}",
            since=_estimate_problem_start(index, ingress.created),
            pending_for=_BROKEN_PENDING_FOR,
            values=tuple((backend.url, missing) for backend, missing in broken),
        )


def find_missing_addresses(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the load balancers without an address, and the ingresses without one where others of their class have it.

    Some ingress controllers never report an address.
    """
    reporting = {ingress.controller for ingress in index.ingresses if ingress.has_address}
    balancers = [service for service in index.services if service.type == "LoadBalancer" and not service.has_address]
    ingresses = [ingress for ingress in index.ingresses if not ingress.has_address and ingress.controller in reporting]
    for item in (*balancers, *ingresses):
        yield Problem(
            rule=Rule.NO_ADDRESS,
            severity=Severity.WARNING,
            subject=index.get_subject(item),
            title="has no address",
            sentence=f"{item.kind} {item.name} has been given no external address.",
            command=f"show {item.kind.lower()}/{item.name}",
            since=item.created,
            pending_for=_ADDRESS_PENDING_FOR,
        )


def _describe_missing_backend(backend: Backend, service: ServiceSnapshot | None) -> str:
    """Return what of a backend does not exist, "" for nothing. An external name has no ports to check."""
    if service is None:
        return f"service {backend.service}"
    has_port = service.type == "ExternalName" or backend.port in service.ports
    return "" if has_port else f"port {backend.port} of service {backend.service}"


def _estimate_problem_start(index: ClusterIndex, created: datetime) -> datetime | None:
    """Return the creation time of a new object. For an old one, the start of the problem is unknown."""
    return created if index.now - created < _BROKEN_PENDING_FOR else None
