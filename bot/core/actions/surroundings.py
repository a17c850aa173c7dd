"""Read what stands around the objects of a plan, as the requester: the workloads that they may belong to."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, items, text
from bot.core.listing import PODS
from bot.core.objects.belonging import attribute_pods, belongs_to, find_template
from bot.core.objects.connections import SERVICES
from bot.core.objects.jobs import CRON_JOBS, JOBS
from bot.core.objects.lookup import PermittedReads
from bot.core.workload import Kind, Workload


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
        namespace = text(manifests[0], "metadata.namespace")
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


async def add_running(reader: Reader, namespace: str, around: Surroundings) -> Surroundings:
    """Return the surroundings with what runs in their namespace: it may use what no template names any more."""

    async def list_unfinished(kind: ServedKind) -> Sequence[Json] | None:
        listing = reader.objects.each(kind, namespace, lambda manifest: {"kind": kind.kind, **manifest})
        found = await PermittedReads().get(listing, None)
        return None if found is None else [manifest for manifest in found if not _has_finished(manifest)]

    pods, jobs = await asyncio.gather(list_unfinished(PODS), list_unfinished(JOBS))
    makers = (*around.workloads, *(jobs or ()))
    return replace(
        around,
        running=tuple(attribute_pods(running, makers) for running in (*(jobs or ()), *(pods or ()))),
        unchecked=tuple(kind.resource for kind, found in ((PODS, pods), (JOBS, jobs)) if found is None),
    )


def _has_finished(manifest: Json) -> bool:
    conditions = items(manifest, "status.conditions")
    holding = {text(condition, "type") for condition in conditions if text(condition, "status") == "True"}
    return text(manifest, "status.phase") in ("Succeeded", "Failed") or bool(holding & {"Complete", "Failed"})


def _select_namespace(manifests: Sequence[Json], namespace: str) -> list[Json]:
    return [manifest for manifest in manifests if text(manifest, "metadata.namespace") == namespace]
