"""Which objects of a cluster concern one app: its workloads, what works for them, and the nodes under their pods."""

from collections.abc import Iterator

from bot.core.apps import match
from bot.core.args import AppRef
from bot.core.health.problem import Subject
from bot.core.health.snapshots.cluster import Facts
from bot.core.health.snapshots.workloads import WorkloadSnapshot


def subjects_of(facts: Facts, app: AppRef) -> frozenset[Subject]:
    """Return everything whose problems are an app's too. The quotas of its namespaces stop its pods as well."""
    meant = {workload.uid for workload in match(app, [item.workload for item in facts.workloads])}
    return frozenset(
        subject for item in facts.workloads if item.workload.uid in meant for subject in _subjects(facts, item)
    )


def _subjects(facts: Facts, item: WorkloadSnapshot) -> Iterator[Subject]:
    own, space = facts.of_workload(item), item.workload.place.namespace
    yield own
    yield from (facts.subject("Node", "", pod.node) for pod in facts.pods_of(own) if pod.node)
    services = {
        one.name
        for one in facts.services
        if one.namespace == space and one.selector and one.selector.items() <= item.pod_labels.items()
    }
    yield from (facts.subject("Service", space, name) for name in services)
    ingresses = [
        one for one in facts.ingresses if one.namespace == space and services & {way.service for way in one.backends}
    ]
    yield from map(facts.of, ingresses)
    hosts = {way.url.partition("/")[0] for one in ingresses for way in one.backends}
    yield from (facts.of(one) for one in facts.certificates if one.namespace == space and hosts & {*one.hosts})
    yield from (facts.of(one) for one in facts.quotas if one.namespace == space)
