"""Read what stands around the objects of a plan, as the requester: the workloads that they may belong to."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, text
from bot.core.objects.belonging import belongs_to
from bot.core.objects.connections import SERVICES
from bot.core.objects.jobs import CRON_JOBS
from bot.core.objects.lookup import PermittedReads
from bot.core.workload import Kind, Workload


@dataclass(frozen=True, slots=True)
class Surroundings:
    """Workloads, CronJobs and Services, each with its `kind`. `unlisted` are the kinds that could not be listed."""

    workloads: tuple[Json, ...] = ()
    services: tuple[Json, ...] = ()
    unlisted: tuple[str, ...] = ()

    def find_users(self, *manifests: Json) -> list[Json]:
        """Return the workloads that an object belongs to in any of these states."""
        namespace = text(manifests[0], "metadata.namespace")
        services = _select_namespace(self.services, namespace)
        workloads = _select_namespace(self.workloads, namespace)
        return [workload for workload in workloads if any(belongs_to(state, workload, services) for state in manifests)]


def complete_manifest(workload: Workload) -> Json:
    """Return a workload's manifest with its kind, which the items of a list lack."""
    return {"apiVersion": workload.ref.api_version, "kind": workload.kind.kind, **workload.manifest}


async def read_surroundings(reader: Reader, namespaces: Collection[str], *, services: bool) -> Surroundings:
    """Return the surroundings in one namespace, or in several with one list for the cluster. Outages raise."""
    namespace = next(iter(namespaces)) if len(namespaces) == 1 else None
    listed: list[Kind] = []

    async def list_objects(kind: ServedKind) -> Sequence[Json] | None:
        return await PermittedReads().get(
            reader.objects.each(kind, namespace, lambda manifest: {"kind": kind.kind, **manifest}), None
        )

    listing = reader.workloads.list(
        namespace, manifest_if=lambda workload: workload.ref.namespace in namespaces, on_listed=listed.append
    )
    workloads, others = await asyncio.gather(
        PermittedReads().get(listing, ()),
        asyncio.gather(*map(list_objects, (CRON_JOBS, SERVICES) if services else (CRON_JOBS,))),
    )
    unlisted = [kind.resource for kind in Kind if kind not in listed]
    return Surroundings(
        (*(complete_manifest(workload) for workload in workloads if workload.manifest), *(others[0] or ())),
        tuple(others[1] or ()) if services else (),
        (*unlisted, *((SERVICES.resource,) if services and others[1] is None else ())),
    )


def _select_namespace(manifests: Sequence[Json], namespace: str) -> list[Json]:
    return [manifest for manifest in manifests if text(manifest, "metadata.namespace") == namespace]
