"""DaemonSets that an edit has left without a node. One that never had pods may be meant for nodes yet to come."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.faults import CLOCK_SKEW
from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.workload import WorkloadKind

POD_DELETED_REASON: Final = "SuccessfulDelete"
_FOLLOWS_WITHIN: Final = timedelta(minutes=10)
_PENDING_FOR: Final = timedelta(minutes=5)


def find_emptied_daemon_sets(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the DaemonSets that want no pod, and lost their pods right after an edit."""
    for item in index.workloads:
        if not may_be_emptied(item):
            continue
        edits = [edit.at for edit in item.workload.edits if edit.at]
        losses = [
            loss
            for loss in _list_pod_losses(index, item)
            if any(edited - CLOCK_SKEW <= loss <= edited + _FOLLOWS_WITHIN for edited in edits)
        ]
        if losses:
            subject = index.get_workload_subject(item)
            yield Problem(
                rule=Rule.UNSCHEDULABLE,
                severity=Severity.WARNING,
                subject=subject,
                title="selects no node",
                sentence=f"DaemonSet {subject.name} lost all its pods after an edit: no node fits its `nodeSelector`, "
                "affinity and tolerations.",
                command=f"show {subject.label}",
                since=min(losses),
                pending_for=_PENDING_FOR,
            )


def may_be_emptied(item: WorkloadSnapshot) -> bool:
    """Tell whether a workload is a DaemonSet that wants no pod and was changed since it was made."""
    workload = item.workload
    return workload.kind is WorkloadKind.DAEMON_SET and not workload.replicas and workload.generation > 1


def _list_pod_losses(index: ClusterIndex, item: WorkloadSnapshot) -> Iterator[datetime]:
    """Yield when it lost pods, by its events and by the endpoints of its Services, which outlast events."""
    namespace = item.workload.place.namespace
    events = index.list_events("DaemonSet", namespace, item.workload.name)
    yield from (event.last for event in events if event.reason == POD_DELETED_REASON)
    for service in index.services:
        if service.namespace == namespace and service.selector and service.selector.items() <= item.pod_labels.items():
            yield from (
                endpoints.changed
                for endpoints in index.endpoints
                if (endpoints.namespace, endpoints.service) == (namespace, service.name)
                and not endpoints.ready
                and endpoints.changed > service.edited + CLOCK_SKEW
            )
