"""Read what stands around the objects of a plan, as the requester: the workloads that they may belong to."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, get_items, get_text
from bot.core.listing import PODS
from bot.core.objects.belonging import attribute_pods, belongs_to, find_template
from bot.core.objects.connections import SERVICES
from bot.core.objects.jobs import CRON_JOBS, JOBS
from bot.core.objects.lookup import PermittedReads
from bot.core.workload import Workload, WorkloadKind


@dataclass(frozen=True, slots=True)
class Surroundings:
    """Workloads, CronJobs and Services, each with its `kind`. `unlisted` are the kinds that could not be listed.

    `running` are the unfinished pods and Jobs, each as its maker. `unchecked` are those kinds if they are forbidden.
    """

    workloads: tuple[Json, ...] = ()
    services: tuple[Json, ...] = ()
    unlisted: tuple[str, ...] = ()
    running: tuple[Json, ...] = ()
    unchecked: tuple[str, ...] = ()

    def find_users(self, *manifests: Json) -> list[Json]:
        """Return the workloads that an object belongs to in any of these states."""
        namespace = get_text(manifests[0], "metadata.namespace")
        services = _select_namespace(self.services, namespace)
        workloads = _select_namespace(self.workloads, namespace)
        running = () if find_template(manifests[0]) else _select_namespace(self.running, namespace)
        candidates = (*workloads, *running)
        return [user for user in candidates if any(belongs_to(state, user, services) for state in manifests)]


def complete_manifest(workload: Workload) -> Json:
    """Return a workload's manifest with its kind, which the items of a list lack."""
    return {"apiVersion": workload.ref.api_version, "kind": workload.kind.kind, **workload.manifest}


async def read_surroundings(reader: Reader, namespaces: Collection[str], *, services: bool) -> Surroundings:
    """Return the surroundings in one namespace, or in several with one list for the cluster. Outages raise."""
    namespace = next(iter(namespaces)) if len(namespaces) == 1 else None
    listed_kinds: list[WorkloadKind] = []

    async def list_objects(kind: ServedKind) -> Sequence[Json] | None:
        return await PermittedReads().get(
            reader.objects.map_objects(kind, namespace, lambda manifest: {"kind": kind.kind, **manifest}), None
        )

    listing = reader.workloads.list(
        namespace, manifest_if=lambda workload: workload.ref.namespace in namespaces, on_listed=listed_kinds.append
    )
    workloads, others = await asyncio.gather(
        PermittedReads().get(listing, ()),
        asyncio.gather(*map(list_objects, (CRON_JOBS, SERVICES) if services else (CRON_JOBS,))),
    )
    unlisted = [kind.resource for kind in WorkloadKind if kind not in listed_kinds]
    return Surroundings(
        (*(complete_manifest(workload) for workload in workloads if workload.manifest), *(others[0] or ())),
        tuple(others[1] or ()) if services else (),
        (*unlisted, *((SERVICES.resource,) if services and others[1] is None else ())),
    )


async def add_running(reader: Reader, namespace: str, surroundings: Surroundings) -> Surroundings:
    """Return the surroundings with what runs in their namespace: it may use what no template names any more."""

    async def list_unfinished(kind: ServedKind) -> Sequence[Json] | None:
        listing = reader.objects.map_objects(kind, namespace, lambda manifest: {"kind": kind.kind, **manifest})
        manifests = await PermittedReads().get(listing, None)
        return None if manifests is None else [manifest for manifest in manifests if not _has_finished(manifest)]

    pods, jobs = await asyncio.gather(list_unfinished(PODS), list_unfinished(JOBS))
    owners = (*surroundings.workloads, *(jobs or ()))
    return replace(
        surroundings,
        running=tuple(attribute_pods(running, owners) for running in (*(jobs or ()), *(pods or ()))),
        unchecked=tuple(kind.resource for kind, manifests in ((PODS, pods), (JOBS, jobs)) if manifests is None),
    )


def _has_finished(manifest: Json) -> bool:
    conditions = get_items(manifest, "status.conditions")
    true_conditions = {
        get_text(condition, "type") for condition in conditions if get_text(condition, "status") == "True"
    }
    return get_text(manifest, "status.phase") in ("Succeeded", "Failed") or bool(
        true_conditions & {"Complete", "Failed"}
    )


def _select_namespace(manifests: Sequence[Json], namespace: str) -> list[Json]:
    return [manifest for manifest in manifests if get_text(manifest, "metadata.namespace") == namespace]
