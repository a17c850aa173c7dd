"""Read everything that the rules look at, of a whole cluster or of one namespace: about twenty requests."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from datetime import timedelta
from typing import Final, TypeVar

from bot.core.cluster import Reader, Right, ServedKind
from bot.core.command import list_
from bot.core.errors import Forbidden, Judge, NotFound, TimedOut, Unavailable
from bot.core.health.snapshots.autoscalers import autoscaler_snapshot
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.health.snapshots.jobs import cron_job_snapshot, job_snapshot
from bot.core.health.snapshots.namespaces import budget_snapshot, namespace_snapshot, quota_snapshot
from bot.core.health.snapshots.network import (
    certificate_snapshot,
    endpoints_snapshot,
    ingress_snapshot,
    service_snapshot,
)
from bot.core.health.snapshots.nodes import node_snapshot
from bot.core.health.snapshots.storage import claim_snapshot
from bot.core.health.snapshots.workloads import workload_snapshot
from bot.core.json_values import Json
from bot.core.pod import Pod
from bot.core.workload import Kind

T = TypeVar("T")

_WITHIN: Final = timedelta(seconds=15)
_KINDS: Final = {
    "nodes": "v1 Node",
    "namespaces": "v1 Namespace",
    "persistentvolumeclaims": "v1 PersistentVolumeClaim",
    "resourcequotas": "v1 ResourceQuota",
    "services": "v1 Service",
    "jobs": "batch/v1 Job",
    "cronjobs": "batch/v1 CronJob",
    "horizontalpodautoscalers": "autoscaling/v2 HorizontalPodAutoscaler",
    "poddisruptionbudgets": "policy/v1 PodDisruptionBudget",
    "endpointslices": "discovery.k8s.io/v1 EndpointSlice",
    "ingresses": "networking.k8s.io/v1 Ingress",
    "certificates": "cert-manager.io/v1 Certificate",
}
_OF_THE_CLUSTER: Final = frozenset({"nodes", "namespaces"})
_ORDINARY: Final = (
    *("Scheduled", "Pulling", "Pulled", "Created", "Started", "Killing"),
    *("SuccessfulCreate", "SuccessfulDelete", "ScalingReplicaSet"),
)
"""Reasons of events that no rule reads, and that most events have."""


def _right(resource: str) -> Right:
    group, slash, _ = _KINDS[resource].split()[0].partition("/")
    return list_(f"{resource}.{group}" if slash else resource)


SEEN: Final[tuple[Right, ...]] = (
    *(list_(kind.full_name) for kind in Kind),
    list_("pods"),
    *(_right(resource) for resource in _KINDS),
    list_("events"),
)
"""The rights that `read_snapshot` uses."""


async def read_snapshot(reader: Reader, namespace: str | None, known: Sequence[Pod] | None = None) -> ClusterSnapshot:
    """Return a cluster, or one namespace of it with the nodes, as far as it may be read.

    Its pods are not asked for where they are `known`.

    Raises Unavailable where the cluster does not answer, and Forbidden where its workloads or pods may not be read:
    nothing can be said then.
    """
    try:
        async with asyncio.timeout(_WITHIN.total_seconds()):
            return await _read(reader, namespace, known)
    except TimeoutError:
        raise TimedOut(f"{reader.cluster} did not answer within {_WITHIN.seconds} s.") from None


async def _read(reader: Reader, namespace: str | None, known: Sequence[Pod] | None) -> ClusterSnapshot:
    failed: list[Unavailable] = []

    async def readable(lists: Awaitable[Sequence[T]]) -> Sequence[T] | None:
        """Return None for a list that could not be read, and an empty one where the cluster has no such kind."""
        try:
            return await lists
        except NotFound:
            return ()
        except Forbidden:
            return None
        except Unavailable as error:
            failed.append(error)
            return None

    async with asyncio.TaskGroup() as group:

        def start(lists: Awaitable[Sequence[T]]) -> "asyncio.Task[Sequence[T] | None]":
            return group.create_task(readable(lists))

        def each(resource: str, make: Callable[[Json], T]) -> "asyncio.Task[Sequence[T] | None]":
            version, kind = _KINDS[resource].split()
            served = ServedKind(version, kind, resource, kind.lower(), (), resource not in _OF_THE_CLUSTER, ("list",))
            return start(reader.objects.each(served, namespace, make))

        workloads = start(reader.workloads.list(namespace))
        events = start(reader.events.list(namespace, without=_ORDINARY))
        listed = start(reader.pods.list_compact(namespace)) if known is None else None
        jobs = each("jobs", job_snapshot)
        cron_jobs = each("cronjobs", cron_job_snapshot)
        nodes = each("nodes", node_snapshot)
        namespaces = each("namespaces", namespace_snapshot)
        claims = each("persistentvolumeclaims", claim_snapshot)
        autoscalers = each("horizontalpodautoscalers", autoscaler_snapshot)
        quotas = each("resourcequotas", quota_snapshot)
        budgets = each("poddisruptionbudgets", budget_snapshot)
        services = each("services", service_snapshot)
        endpoints = each("endpointslices", endpoints_snapshot)
        ingresses = each("ingresses", ingress_snapshot)
        certificates = each("certificates", certificate_snapshot)
    found, pods = workloads.result(), listed.result() if listed else known
    if found is None or pods is None:
        raise failed[0] if failed else _denied(reader.cluster, namespace)
    return ClusterSnapshot(
        cluster=reader.cluster,
        pods=pods,
        workloads=[workload_snapshot(item) for item in found],
        jobs=jobs.result(),
        cron_jobs=cron_jobs.result(),
        nodes=nodes.result(),
        namespaces=namespaces.result(),
        claims=claims.result(),
        autoscalers=autoscalers.result(),
        quotas=quotas.result(),
        budgets=budgets.result(),
        services=services.result(),
        endpoints=endpoints.result(),
        ingresses=ingresses.result(),
        certificates=certificates.result(),
        events=events.result(),
    )


def _denied(cluster: str, namespace: str | None) -> Forbidden:
    where = f"{cluster}/{namespace}" if namespace else f"all of {cluster}"
    return Forbidden(f"The workloads and pods of {where} may not be listed.", judge=Judge.CLUSTER)
