"""Ingresses that lead nowhere, and load balancers that have no address or cannot be updated."""

from collections import defaultdict
from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject, is_rule_listed
from bot.core.health.rules.services import ServiceTargets
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.network import Backend, IngressSnapshot, ServiceSnapshot

_BROKEN_PENDING_FOR: Final = timedelta(minutes=2)
_ADDRESS_PENDING_FOR: Final = timedelta(minutes=10)
_SYNC_PENDING_FOR: Final = timedelta(minutes=10)
_SYNC_RETRIED_FOR: Final = timedelta(minutes=5)
_SYNC_RETRY_WITHIN: Final = timedelta(minutes=30)  # controllers back off for up to 17 min, and events are throttled
_SYNC_FAILURES: Final = frozenset(
    {"SyncLoadBalancerFailed", "UpdateLoadBalancerFailed", "FailedBuildModel", "FailedDeployModel"}
)
_SYNC_SUCCESSES: Final = frozenset({"EnsuredLoadBalancer", "UpdatedLoadBalancer", "SuccessfullyReconciled"})
"""Reasons of the events of Kubernetes' service controller, and of the AWS load balancer controller."""


def find_broken_ingresses(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the ingresses that send a path to a Service, or to a port of one, that does not exist.

    It is a problem of the workload that the path is meant for, and critical if no other path reaches that workload.
    """
    services, targets = (
        {(service.namespace, service.name): service for service in index.services},
        ServiceTargets(index),
    )
    for ingress in index.ingresses:
        if ingress.deleting or is_rule_listed(Rule.INGRESS_BROKEN, ingress.ignores):
            continue
        broken: defaultdict[Subject | None, dict[Backend, str]] = defaultdict(dict)
        working, edited = set(), ingress.edited
        for backend in ingress.backends:
            service = services.get((ingress.namespace, backend.service))
            if missing := _describe_missing_backend(backend, service):
                namesakes = (owner for owner in targets.list_labels(ingress.namespace) if owner.name == backend.service)
                broken[targets.find_workload(service) if service else next(namesakes, None)][backend] = missing
                edited = max(edited, service.edited) if service else edited
            else:
                working.add(backend.service)
        for workload, backends in broken.items():
            backend, missing = next(iter(backends.items()))
            yield Problem(
                rule=Rule.INGRESS_BROKEN,
                severity=Severity.CRITICAL if workload and backend.service not in working else Severity.WARNING,
                subject=workload or index.get_subject(ingress),
                title="ingress leads nowhere",
                sentence=f"Ingress {ingress.name} sends {backend.url} to {missing}, which does not exist.",
                command=f"show ingress/{ingress.name}",
                # A deleted Service leaves no time, so an old edit need not be the start.
                since=edited if index.now - edited < _BROKEN_PENDING_FOR else None,
                pending_for=_BROKEN_PENDING_FOR,
                values=tuple((backend.url, missing) for backend, missing in backends.items()),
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


def find_failing_load_balancers(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Services and ingresses whose controller fails again and again to set up their load balancer."""
    items: list[ServiceSnapshot | IngressSnapshot] = [*index.ingresses]
    items += (service for service in index.services if service.type == "LoadBalancer")
    for item in items:
        events = index.list_events(item.kind, item.namespace, item.name)
        synced = max((item.created, *(event.last for event in events if event.reason in _SYNC_SUCCESSES)))
        failures = [event for event in events if event.reason in _SYNC_FAILURES and event.last > synced]
        if item.deleting or not failures:
            continue
        newest = max(failures, key=lambda event: event.last)
        since = max(synced, min(event.first or event.last for event in failures))
        if newest.last - since < _SYNC_RETRIED_FOR or index.now - newest.last > _SYNC_RETRY_WITHIN:
            continue
        yield Problem(
            rule=Rule.LOAD_BALANCER_FAILING,
            severity=Severity.WARNING,
            subject=index.get_subject(item),
            title="load balancer cannot be updated",
            sentence=f"The load balancer of {item.kind} {item.name} cannot be updated: {newest.message.rstrip('.')}.",
            command=f"show {item.kind.lower()}/{item.name}",
            since=since,
            pending_for=_SYNC_PENDING_FOR,
            values=(("reason", newest.reason),),
        )


def _describe_missing_backend(backend: Backend, service: ServiceSnapshot | None) -> str:
    """Return what of a backend does not exist, "" for nothing. An external name has no ports to check."""
    if backend.is_undefined_action:
        return f"the ALB action {backend.service}"
    if service is None:
        return f"service {backend.service}"
    has_port = service.type == "ExternalName" or any(backend.port in (port.name, port.number) for port in service.ports)
    return "" if has_port else f"port {backend.port} of service {backend.service}"
