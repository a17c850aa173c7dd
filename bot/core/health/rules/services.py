"""Services that reach no pod, and why."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from difflib import SequenceMatcher
from string import digits
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject, is_rule_listed
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.network import EndpointsSnapshot, ServiceSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.pod import Pod

_PENDING_FOR: Final = timedelta(minutes=3)
_FIRST_START_PENDING_FOR: Final = timedelta(minutes=10)  # a node may have to be added
_STATUS_DELAY: Final = timedelta(seconds=30)  # from a pod's scheduling to the kubelet's first status
_LEFTOVER_AFTER: Final = timedelta(days=1)
_PRIMARY_ROLES: Final = frozenset({"primary", "master", "leader"})
_POD_NAME_LABEL: Final = "statefulset.kubernetes.io/pod-name"
_TYPO: Final = 0.65  # difflib's ratio; two swapped letters in a word of three give 0.67


@dataclass(frozen=True, slots=True)
class _Outage:
    """Why a Service reaches no pod. `subject` is the workload that it is meant for, None where there is none."""

    title: str
    reason: str
    subject: Subject | None
    since: datetime
    pending_for: timedelta = _PENDING_FOR
    minor: bool = False


@dataclass(frozen=True, slots=True)
class _Route:
    """A Service with its EndpointSlices, and the ports that Ingresses name. A `canary` has only such Ingresses."""

    service: ServiceSnapshot
    slices: Sequence[EndpointsSnapshot]
    ingress_ports: frozenset[str]
    canary: bool

    @property
    def is_public(self) -> bool:
        return self.service.type == "LoadBalancer" or bool(self.ingress_ports)

    @property
    def changed(self) -> datetime:
        return max((self.service.edited, *(endpoint_slice.changed for endpoint_slice in self.slices)))


class ServiceTargets:
    """The pods that Services can select, by namespace."""

    def __init__(self, index: ClusterIndex) -> None:
        self._index = index
        self._pods: defaultdict[str, list[Pod]] = defaultdict(list)
        for pod in index.pods:
            if not (pod.deleting or pod.has_ended):
                self._pods[pod.namespace].append(pod)

    def select_pods(self, service: ServiceSnapshot) -> Sequence[Pod]:
        """Return the pods that a Service selects and that have not ended."""
        return [pod for pod in self._pods[service.namespace] if _selects(service, pod.labels)]

    def find_workload(self, service: ServiceSnapshot) -> Subject | None:
        """Return the workload whose pods a Service selects, one with unready pods first."""
        pod = min(self.select_pods(service), key=lambda pod: (pod.ready, pod.name), default=None)
        return self._index.get_owner(pod) if pod else None

    def list_labels(self, namespace: str) -> Mapping[Subject, Mapping[str, str]]:
        """Return the workloads of a namespace that have pods, each with the labels of one pod. Runs are left out."""
        return {self._index.get_owner(pod): pod.labels for pod in self._pods[namespace] if not pod.is_run}


def find_services_without_endpoints(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Services that should reach pods and do not, as problems of the workload that they are meant for."""
    targets = ServiceTargets(index)
    for route in _list_routes(index):
        service = route.service
        outage = _diagnose_route(index, targets, route)
        if outage is None or is_rule_listed(Rule.NO_ENDPOINTS, service.ignores):
            continue
        yield Problem(
            rule=Rule.NO_ENDPOINTS,
            severity=_rate_outage(index, route, outage),
            subject=outage.subject or index.get_subject(service),
            title=outage.title,
            sentence=f"Service {service.name} {outage.reason}.",
            command=f"show service/{service.name}",
            since=outage.since,
            pending_for=outage.pending_for,
            values=(("selector", _format_labels(service.selector)),),
        )


def _rate_outage(index: ClusterIndex, route: _Route, outage: _Outage) -> Severity:
    """Return CRITICAL where the main traffic is lost, however many replicas, canaries or previews are ready."""
    if outage.minor:
        return Severity.INFO
    service = route.service
    owners = index.list_owner_objects(outage.subject) if outage.subject else ()
    versions = sorted(
        (item for item in owners if item.kind == "ReplicaSet" and item.replicas), key=lambda item: item.created
    )
    is_main = route.is_public and not route.canary
    if not any(endpoint_slice.ready for endpoint_slice in route.slices):
        is_main |= outage.subject is not None and not _PRIMARY_ROLES.isdisjoint(service.selector.values())
        if len(versions) > 1:
            stable, newest = versions[0].pod_labels, versions[-1].pod_labels
            pinned = {
                other.name
                for other in index.services
                if other.namespace == service.namespace and _selects(other, stable) and not _selects(other, newest)
            }
            if pinned and _selects(service, stable) != _selects(service, newest):
                is_main = service.name in pinned
    return Severity.CRITICAL if is_main else Severity.WARNING


def _list_routes(index: ClusterIndex) -> Iterator[_Route]:
    slices: defaultdict[tuple[str, str], list[EndpointsSnapshot]] = defaultdict(list)
    for endpoint_slice in index.endpoints:
        slices[endpoint_slice.namespace, endpoint_slice.service].append(endpoint_slice)
    ports: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
    main_backends: set[tuple[str, str]] = set()
    for ingress in index.ingresses:
        for backend in ingress.backends:
            ports[ingress.namespace, backend.service].add(backend.port)
            if not ingress.canary:
                main_backends.add((ingress.namespace, backend.service))
    for service in index.services:
        if service.selector and service.type != "ExternalName" and not service.deleting:
            key = (service.namespace, service.name)
            yield _Route(service, slices[key], frozenset(ports[key]), bool(ports[key]) and key not in main_backends)


def _diagnose_route(index: ClusterIndex, targets: ServiceTargets, route: _Route) -> _Outage | None:
    service = route.service
    if any(endpoint_slice.ready for endpoint_slice in route.slices):
        return _diagnose_ports(targets, route)
    if pods := targets.select_pods(service):
        return _diagnose_pods(index, route, pods)
    selected = list(index.select_workloads(service.namespace, service.selector))
    if running := [item for item in selected if item.workload.replicas]:
        since = max(route.changed, running[0].edited)
        subject = index.get_workload_subject(running[0])
        return _Outage("service has no endpoints", "does not answer: it has no pod", subject, since)
    if selected and (outage := _diagnose_missed_switch(index, route, selected[0])):
        return outage
    templates = (owner.pod_labels for owner in index.owners if owner.namespace == service.namespace)
    if selected or any(_selects(service, labels) for labels in templates) or _is_scaled_away(index, service):
        return None
    return _diagnose_selector(index, targets, route)


def _diagnose_missed_switch(index: ClusterIndex, route: _Route, stopped: WorkloadSnapshot) -> _Outage | None:
    """Return the outage of a Service that stayed with a stopped workload, while its twin runs and gets no traffic."""
    service, name = route.service, stopped.workload.name
    if service.managed or service.headless or route.canary or stopped.workload.kind.kind == "DaemonSet":
        return None
    twins = [
        item
        for item in index.select_workloads(service.namespace, {})
        if item.workload.status.ready
        and item.program == stopped.program
        and not _list_stems(name).isdisjoint(_list_stems(item.workload.name))
    ]
    if not twins or any(
        other.service.namespace == service.namespace
        and (other.is_public or not route.is_public)
        and any(_selects(other.service, twin.pod_labels) for twin in twins)
        for other in _list_routes(index)
    ):
        return None
    selected, twin = stopped.workload.label, twins[0].workload.label
    reason = f"does not answer: it selects {selected}, which is scaled to 0, while {twin} runs"
    return _Outage("service selects a stopped workload", reason, index.get_workload_subject(stopped), route.changed)


def _list_stems(name: str) -> frozenset[str]:
    """Return a name, and what is left of it without its first or its last word."""
    return frozenset(filter(None, (name, name.rpartition("-")[0], name.partition("-")[2] if "-" in name else "")))


def _is_scaled_away(index: ClusterIndex, service: ServiceSnapshot) -> bool:
    """Tell whether it selects a role or a name that pods get as they run, and no such pod is wanted now."""
    name, _, ordinal = service.selector.get(_POD_NAME_LABEL, "").rpartition("-")
    return any(
        (item.workload.name == name and ordinal.isdecimal() and int(ordinal) >= item.workload.replicas)
        or (not item.workload.replicas and _find_missing_role(service, item.pod_labels))
        for item in index.select_workloads(service.namespace, {})
    )


def _diagnose_ports(targets: ServiceTargets, route: _Route) -> _Outage | None:
    """Return the named target ports that no ready pod has. The controller leaves them out of the slices."""
    service = route.service
    served = {name for endpoint_slice in route.slices if endpoint_slice.ready for name in endpoint_slice.ports}
    missing = [port for port in service.ports if port.target_name and port.name not in served]
    if not missing or (service.headless and not route.is_public):  # clients of a headless one choose the port
        return None
    # Charts often declare a port for metrics that is switched off.
    needed = [port for port in missing if port is service.ports[0] or route.ingress_ports & {port.name, port.number}]
    port = (needed or missing)[0]
    reason = f"does not answer on port {port.number}: no container of its pods has a port named `{port.target_name}`"
    return _Outage(
        "service port reaches no pod", reason, targets.find_workload(service), route.changed, minor=not needed
    )


def _diagnose_pods(index: ClusterIndex, route: _Route, pods: Sequence[Pod]) -> _Outage | None:
    serving = [pod for pod in pods if not pod.is_run]
    if not serving:
        return None
    first = min(serving, key=lambda pod: (pod.ready, pod.name))
    times = (time for pod in serving for time in (pod.created, pod.ready_changed_at) if time)
    has_served = any(
        pod.ready or (pod.ready_changed_at and pod.ready_changed_at > (pod.scheduled_at or pod.created) + _STATUS_DELAY)
        for pod in serving
    )
    return _Outage(
        "service has no endpoints",
        f"does not answer: {'it lists none of its ready pods' if first.ready else 'none of its pods is ready'}",
        index.get_owner(first),
        max((route.changed, *times)),
        _PENDING_FOR if has_served else _FIRST_START_PENDING_FOR,
    )


def _diagnose_selector(index: ClusterIndex, targets: ServiceTargets, route: _Route) -> _Outage | None:
    """Return why a selector matches nothing, unless it may be meant to.

    A database has a Service for each role of its pods, and only the primary's must never be empty.
    """
    service, labels_by_workload = route.service, targets.list_labels(route.service.namespace)
    outage = _Outage(
        "service selects no pod",
        f"does not answer: no pod has the labels `{_format_labels(service.selector)}` that it selects",
        None,
        route.changed,
    )
    roles = {
        subject: role for subject, labels in labels_by_workload.items() if (role := _find_missing_role(service, labels))
    }
    if leaderless := next((subject for subject, role in roles.items() if role in _PRIMARY_ROLES), None):
        return replace(outage, title="no pod is the primary", subject=leaderless)
    if service.managed:
        return None
    if meant := _find_meant_workload(index, service, labels_by_workload):
        labels, selector = labels_by_workload[meant], service.selector
        near = {key: text for key, text in labels.items() if key in selector or text in selector.values()}
        hint = f". The pods of {meant.label} have `{_format_labels(near)}`" if near else ""
        return replace(outage, reason=f"{outage.reason}{hint}", subject=meant)
    if route.is_public:
        return outage
    if service.headless or roles or not any(endpoint_slice.was_updated for endpoint_slice in route.slices):
        return None
    return replace(outage, minor=index.now - route.changed >= _LEFTOVER_AFTER)


def _find_meant_workload(
    index: ClusterIndex, service: ServiceSnapshot, labels_by_workload: Mapping[Subject, Mapping[str, str]]
) -> Subject | None:
    """Return the workload of the Service's name, or one whose labels nearly match and that no other Service selects."""
    others = [other for other in index.services if other.namespace == service.namespace and not other.headless]
    similar = (
        subject
        for subject, labels in labels_by_workload.items()
        if all(_has_similar_label(labels, key, text) for key, text in service.selector.items())
        and not any(_selects(other, labels) for other in others)
    )
    return next((subject for subject in labels_by_workload if subject.name == service.name), next(similar, None))


def _has_similar_label(labels: Mapping[str, str], key: str, text: str) -> bool:
    """Tell whether pods have a label, its value under another key, or its value with a typo. `db-2` is not `db-1`."""
    if key not in labels:
        return text in labels.values()
    numbered = labels[key].rstrip(digits) == text.rstrip(digits)
    return labels[key] == text or (not numbered and SequenceMatcher(None, labels[key], text).ratio() >= _TYPO)


def _find_missing_role(service: ServiceSnapshot, labels: Mapping[str, str]) -> str:
    """Return the role that a selector asks for besides a workload's labels: `replica` of `app=db,role=replica`."""
    missing = [(key, text) for key, text in service.selector.items() if labels.get(key) != text]
    if len(missing) != 1 or len(service.selector) == 1:
        return ""
    key, text = missing[0]
    return text if key not in labels or "role" in key.lower() else ""


def _selects(service: ServiceSnapshot, labels: Mapping[str, str]) -> bool:
    return bool(service.selector) and service.selector.items() <= labels.items()


def _format_labels(labels: Mapping[str, str]) -> str:
    return ",".join(f"{key}={text}" for key, text in labels.items())
