"""Which objects of a cluster concern one app: its workloads, what works for them, and the nodes under their pods."""

from collections.abc import Iterator

from bot.core.apps import match_workloads
from bot.core.args import AppRef
from bot.core.health.problem import Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.workloads import WorkloadSnapshot


def list_app_subjects(index: ClusterIndex, app: AppRef) -> frozenset[Subject]:
    """Return everything whose problems are an app's too. The quotas of its namespaces stop its pods as well."""
    workload_uids = {workload.uid for workload in match_workloads(app, [item.workload for item in index.workloads])}
    return frozenset(
        subject
        for item in index.workloads
        if item.workload.uid in workload_uids
        for subject in _iter_related_subjects(index, item)
    )


def _iter_related_subjects(index: ClusterIndex, item: WorkloadSnapshot) -> Iterator[Subject]:
    own, namespace = index.get_workload_subject(item), item.workload.place.namespace
    yield own
    yield from (index.build_subject("Node", "", pod.node) for pod in index.list_pods(own) if pod.node)
    services = {
        service.name
        for service in index.services
        if service.namespace == namespace and service.selector and service.selector.items() <= item.pod_labels.items()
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
