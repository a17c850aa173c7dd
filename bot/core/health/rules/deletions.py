"""Objects other than pods that were deleted and do not go away."""

from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import ObjectSnapshot
from bot.core.text.suggest import join_names

_PENDING_FOR: Final = timedelta(minutes=15)
_WARNING_AFTER: Final = timedelta(hours=1)


def find_stuck_deletions(index: ClusterIndex) -> Iterator[Problem]:
    """Yield what finalizers hold back. A namespace that is being deleted stands for everything in it."""
    ending = {namespace.name for namespace in index.namespaces if namespace.deletion}
    objects: tuple[ObjectSnapshot, ...] = (
        *(*index.namespaces, *index.claims, *index.volumes),
        *(*index.services, *index.ingresses, *index.jobs),
    )
    for item in objects:
        if item.deletion is None or item.namespace in ending:
            continue
        namespace = item.name if item.kind == "Namespace" else item.namespace
        subject = index.build_subject(item.kind, namespace, item.name)
        is_old = index.now - item.deletion.at >= _WARNING_AFTER
        yield Problem(
            rule=Rule.FINALIZER_STUCK,
            severity=Severity.WARNING if is_old and namespace else Severity.INFO,
            subject=subject,
            title="deletion does not finish",
            sentence=f"{item.kind} {item.name} was deleted and is still there.{_describe_obstacle(index, item)}",
            command=f"show {subject.label}",
            since=item.deletion.at,
            pending_for=_PENDING_FOR,
        )


def _describe_obstacle(index: ClusterIndex, item: ObjectSnapshot) -> str:
    if item.kind == "PersistentVolumeClaim":
        for pod in index.pods:
            if pod.namespace == item.namespace and item.name in pod.claims:
                return f" Pod {pod.name} still mounts it. When no pod does, it is removed, and its data may be too."
    if item.deletion and item.deletion.message:
        return f" {item.deletion.message.rstrip('.')}."
    finalizers = item.deletion.finalizers if item.deletion else ()
    return f" It waits for {join_names(finalizers)}." if finalizers else ""
