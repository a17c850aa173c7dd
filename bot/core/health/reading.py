"""Read everything that the rules look at, of a whole cluster or of one namespace: about twenty requests."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from datetime import timedelta
from typing import Final, TypeVar

from bot.core.cluster import Reader, Right, ServedKind
from bot.core.command import list_
from bot.core.errors import Forbidden, Invalid, NotFound, RefusedBy, TimedOut, Unavailable
from bot.core.health.owner_reading import read_owners
from bot.core.health.rules.daemon_sets import POD_DELETED_REASON, may_be_emptied
from bot.core.health.snapshots.api_services import parse_api_service_snapshot
from bot.core.health.snapshots.autoscalers import parse_autoscaler_snapshot
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.health.snapshots.jobs import parse_cron_job_snapshot, parse_job_snapshot
from bot.core.health.snapshots.namespaces import parse_budget_snapshot, parse_namespace_snapshot, parse_quota_snapshot
from bot.core.health.snapshots.network import (
    parse_certificate_snapshot,
    parse_endpoints_snapshot,
    parse_ingress_snapshot,
    parse_service_snapshot,
)
from bot.core.health.snapshots.nodes import parse_node_snapshot
from bot.core.health.snapshots.storage import parse_claim_snapshot, parse_volume_snapshot
from bot.core.health.snapshots.workloads import build_workload_snapshot
from bot.core.json_values import Json
from bot.core.pod import Pod
from bot.core.unread import report_unread
from bot.core.workload import WorkloadKind

T = TypeVar("T")

_READ_TIMEOUT: Final = timedelta(seconds=15)
_KINDS: Final = {
    "nodes": "v1 Node",
    "namespaces": "v1 Namespace",
    "persistentvolumeclaims": "v1 PersistentVolumeClaim",
    "persistentvolumes": "v1 PersistentVolume",
    "apiservices": "apiregistration.k8s.io/v1 APIService",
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
_CLUSTER_SCOPED: Final = frozenset({"nodes", "namespaces", "persistentvolumes", "apiservices"})
_ROUTINE_EVENT_REASONS: Final = (
    *("Scheduled", "Pulling", "Pulled", "Created", "Started"),
    *("SuccessfulCreate", "SuccessfulDelete", "ScalingReplicaSet"),
)
"""Reasons of events that rules hardly read, and that most events have."""


def _build_list_right(resource: str) -> Right:
    group, slash, _ = _KINDS[resource].split()[0].partition("/")
    return list_(f"{resource}.{group}" if slash else resource)


SNAPSHOT_RIGHTS: Final[tuple[Right, ...]] = (
    *(list_(kind.full_name) for kind in WorkloadKind),
    list_("pods"),
    *(_build_list_right(resource) for resource in _KINDS),
    list_("events"),
)
"""The rights that `read_snapshot` uses."""


async def read_snapshot(
    reader: Reader, namespace: str | None, watched_pods: Sequence[Pod] | None = None
) -> ClusterSnapshot:
    """Return a cluster, or one namespace of it with the nodes, as far as it may be read.

    Its pods are not asked for where they are `watched_pods`.

    Raises Unavailable where the cluster does not answer, and Forbidden where its workloads or pods may not be read:
    nothing can be said then.
    """
    try:
        async with asyncio.timeout(_READ_TIMEOUT.total_seconds()):
            return await _read_all_lists(reader, namespace, watched_pods)
    except TimeoutError:
        raise TimedOut(f"{reader.cluster} did not answer within {_READ_TIMEOUT.seconds} s.") from None


async def _read_all_lists(reader: Reader, namespace: str | None, watched_pods: Sequence[Pod] | None) -> ClusterSnapshot:
    failed: list[Unavailable] = []
    listed_kinds: list[WorkloadKind] = []

    async def read_or_none(lists: Awaitable[Sequence[T]]) -> Sequence[T] | None:
        """Return None for a list that could not be read, and an empty one where the cluster has no such kind."""
        try:
            return await lists
        except NotFound:
            return ()
        except (Forbidden, Invalid):  # a refusal in other words than those of RBAC is Invalid
            return None
        except Unavailable as error:
            failed.append(error)
            return None

    async with asyncio.TaskGroup() as group:

        def start_read(lists: Awaitable[Sequence[T]]) -> "asyncio.Task[Sequence[T] | None]":
            return group.create_task(read_or_none(lists))

        def start_list(resource: str, convert: Callable[[Json], T]) -> "asyncio.Task[Sequence[T] | None]":
            version, kind = _KINDS[resource].split()
            served = ServedKind(version, kind, resource, kind.lower(), (), resource not in _CLUSTER_SCOPED, ("list",))
            return start_read(reader.objects.map_objects(served, namespace, convert))

        workloads = start_read(reader.workloads.list(namespace, on_listed=listed_kinds.append))
        events = start_read(reader.events.list(namespace, skip_reasons=_ROUTINE_EVENT_REASONS))
        pod_task = start_read(reader.pods.list_compact(namespace)) if watched_pods is None else None
        jobs = start_list("jobs", parse_job_snapshot)
        cron_jobs = start_list("cronjobs", parse_cron_job_snapshot)
        nodes = start_list("nodes", parse_node_snapshot)
        namespaces = start_list("namespaces", parse_namespace_snapshot)
        claims = start_list("persistentvolumeclaims", parse_claim_snapshot)
        volumes = start_list("persistentvolumes", parse_volume_snapshot)
        api_services = start_list("apiservices", parse_api_service_snapshot)
        autoscalers = start_list("horizontalpodautoscalers", parse_autoscaler_snapshot)
        quotas = start_list("resourcequotas", parse_quota_snapshot)
        budgets = start_list("poddisruptionbudgets", parse_budget_snapshot)
        services = start_list("services", parse_service_snapshot)
        endpoints = start_list("endpointslices", parse_endpoints_snapshot)
        ingresses = start_list("ingresses", parse_ingress_snapshot)
        certificates = start_list("certificates", parse_certificate_snapshot)
    workload_list, pods = workloads.result(), pod_task.result() if pod_task else watched_pods
    if workload_list is None or pods is None:
        raise failed[0] if failed else _build_denied_error(reader.cluster, namespace)
    if namespace:  # a list of all namespaces reports its own gaps
        for kind in set(WorkloadKind).difference(listed_kinds):
            report_unread(reader.cluster, kind.resource, (namespace,))
    workload_snapshots = [build_workload_snapshot(item) for item in workload_list]
    event_list = events.result()
    if event_list is not None:
        for emptied in {item.workload.place.namespace for item in workload_snapshots if may_be_emptied(item)}:
            skipped = tuple(reason for reason in _ROUTINE_EVENT_REASONS if reason != POD_DELETED_REASON)
            more = await read_or_none(reader.events.list(emptied, skip_reasons=skipped)) or ()
            event_list = (*event_list, *(event for event in more if event.reason == POD_DELETED_REASON))
    served = {(item.namespace, item.service) for item in endpoints.result() or () if item.ready}
    unserved = {
        service.namespace
        for service in services.result() or ()
        if service.selector and (service.namespace, service.name) not in served
    }
    return ClusterSnapshot(
        cluster=reader.cluster,
        pods=pods,
        workloads=workload_snapshots,
        owners=await read_owners(
            reader, namespace, pods, jobs.result() or (), {namespace} if namespace and not pods else unserved
        ),
        jobs=jobs.result(),
        cron_jobs=cron_jobs.result(),
        nodes=nodes.result(),
        namespaces=namespaces.result(),
        claims=claims.result(),
        volumes=volumes.result(),
        api_services=api_services.result(),
        autoscalers=autoscalers.result(),
        quotas=quotas.result(),
        budgets=budgets.result(),
        services=services.result(),
        endpoints=endpoints.result(),
        ingresses=ingresses.result(),
        certificates=certificates.result(),
        events=event_list,
    )


def _build_denied_error(cluster: str, namespace: str | None) -> Forbidden:
    place_text = f"{cluster}/{namespace}" if namespace else f"all of {cluster}"
    return Forbidden(f"The workloads and pods of {place_text} may not be listed.", refused_by=RefusedBy.CLUSTER)
