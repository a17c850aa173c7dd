"""Which objects of a cluster concern one app: its workloads, what works for them, and the nodes under their pods."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.apps import APP_LABELS, match_workloads
from bot.core.args import AppRef
from bot.core.health.problem import Subject
from bot.core.health.snapshots.cluster import ClusterIndex

_OWNER_LABELS: Final = (*APP_LABELS, "app.kubernetes.io/instance")


def list_app_subjects(index: ClusterIndex, app: AppRef) -> frozenset[Subject]:
    """Return everything whose problems are an app's too. The quotas of its namespaces stop its pods as well."""
    workloads = match_workloads(app, [item.workload for item in index.workloads])
    own = [index.build_subject(workload.kind.kind, workload.place.namespace, workload.name) for workload in workloads]
    if app.kind is None and not any(workload.replicas for workload in workloads):
        own += match_owners(index, app)
    return frozenset(related for subject in own for related in _iter_related_subjects(index, subject))


def match_owners(index: ClusterIndex, app: AppRef) -> Sequence[Subject]:
    """Return the workloads of any kind that a name means: by their own name or an owner's, else by an app label."""
    names: dict[Subject, set[Subject]] = {subject: {subject} for subject in index.list_workload_subjects()}
    for pod in index.pods:
        lineage = index.list_lineage(pod)
        own_name = [index.build_subject("Pod", pod.namespace, pod.name)] if app.other_kind else []
        names.setdefault(lineage[-1], set()).update(lineage, own_name)
    for job in map(index.get_subject, index.jobs):
        names.setdefault(top := index.find_top_owner(job), set()).update((job, top))
    for subject, known in names.items():
        known.update(filter(None, [index.find_operator(subject)]))
    if named := [subject for subject, known in names.items() if any(_is_named(app, owner) for owner in known)]:
        return sorted(named)
    if app.kind or app.other_kind:
        return ()
    others = (subject for subject in names if index.find_workload(subject) is None)
    return sorted(subject for subject in others if app.name in map(index.get_labels(subject).get, _OWNER_LABELS))


def _is_named(app: AppRef, subject: Subject) -> bool:
    return str(app) in (subject.name, subject.label)


def _iter_related_subjects(index: ClusterIndex, own: Subject) -> Iterator[Subject]:
    namespace, pods = own.place.namespace, index.list_pods(own)
    item = index.find_workload(own)
    label_sets: Sequence[Mapping[str, str]] = (
        [item.pod_labels]
        if item
        else [*(pod.labels for pod in pods), *(owner.pod_labels for owner in index.list_owner_objects(own))]
    )
    yield own
    yield from (index.build_subject("Node", "", pod.node) for pod in pods if pod.node)
    services = {
        service.name
        for service in index.services
        if service.namespace == namespace
        and service.selector
        and any(service.selector.items() <= labels.items() for labels in label_sets)
    }
    yield from (index.build_subject("Service", namespace, name) for name in services)
    ingresses = [
        ingress
        for ingress in index.ingresses
        if ingress.namespace == namespace and services & {backend.service for backend in ingress.backends}
    ]
    yield from map(index.get_subject, ingresses)
    hosts = {backend.url.partition("/")[0] for ingress in ingresses for backend in ingress.backends}
    yield from (
        index.get_subject(certificate)
        for certificate in index.certificates
        if certificate.namespace == namespace and hosts & {*certificate.hosts}
    )
    yield from (
        index.get_subject(quota_snapshot) for quota_snapshot in index.quotas if quota_snapshot.namespace == namespace
    )
