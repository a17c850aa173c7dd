"""Read the owners above pods, as far as they may be read. One that may not be read is known by its reference."""

import asyncio
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import timedelta
from functools import partial
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.errors import Forbidden, Invalid, NotFound, SteersmanError, Unavailable
from bot.core.health.snapshots.jobs import JobSnapshot
from bot.core.health.snapshots.owners import OwnerSnapshot, parse_owner_snapshot
from bot.core.objects.revisions import TEMPLATE_HASH
from bot.core.pod import OwnerReference, Pod
from bot.core.unread import collect_unread

_REPLICA_SETS: Final = ServedKind("apps/v1", "ReplicaSet", "replicasets", "replicaset", (), True, ("list",))
_ROLLOUT_KIND: Final = "Rollout"  # stands in for a Deployment, so it is looked for even where no pod leads to it
_CUSTOM_TIMEOUT: Final = timedelta(seconds=3)  # a custom kind may hang on its conversion webhook


async def read_owners(
    reader: Reader,
    namespace: str | None,
    pods: Sequence[Pod],
    jobs: Sequence[JobSnapshot],
    suspect_namespaces: Collection[str] = (),
) -> tuple[OwnerSnapshot, ...]:
    """Return the ReplicaSets that belong to no Deployment, and the custom objects of the kinds that own something.

    In `suspect_namespaces` a workload may have no pod at all.

    Raises Unavailable where pods need their ReplicaSets and these cannot be read now: they would change their owner.
    """
    owners: list[OwnerSnapshot] = []
    with collect_unread():  # the pods are judged without their owners too, so nothing is left out
        try:
            owners += await _read_replica_sets(reader, namespace)
        except Unavailable:
            if any(pod.app_kind == "ReplicaSet" for pod in pods):
                raise
        owned: Sequence[Pod | JobSnapshot | OwnerSnapshot] = (*pods, *jobs, *owners)
        asked: set[tuple[str, str]] = set()
        with suppress(SteersmanError, TimeoutError):
            async with asyncio.timeout(_CUSTOM_TIMEOUT.total_seconds()):
                kinds = _list_custom_kinds(owned)
                for kind in await reader.objects.list_kinds() if suspect_namespaces else ():
                    if kind.kind == _ROLLOUT_KIND:
                        kinds[kind.api_version.rpartition("/")[0], kind.kind].update(suspect_namespaces)
                while wanted := {key: names for key, names in kinds.items() if key not in asked}:
                    asked |= wanted.keys()
                    owned = await _read_custom_objects(reader, wanted)
                    owners += owned
                    kinds = _list_custom_kinds(owned)
    return tuple(owners)


async def _read_replica_sets(reader: Reader, namespace: str | None) -> Sequence[OwnerSnapshot]:
    convert = partial(parse_owner_snapshot, "ReplicaSet")
    try:
        replica_sets = await reader.objects.map_objects(_REPLICA_SETS, namespace, convert, selector=f"!{TEMPLATE_HASH}")
    except (Forbidden, Invalid, NotFound):
        return ()
    return [item for item in replica_sets if item.owner is None or item.owner.unique_kind != "Deployment"]


def _list_custom_kinds(owned: Iterable[Pod | JobSnapshot | OwnerSnapshot]) -> defaultdict[tuple[str, str], set[str]]:
    """Return the API group and the kind of each custom owner, with the namespaces that have one."""
    namespaces: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
    for item in owned:
        owner = item.controller if isinstance(item, Pod) else item.owner
        if owner is not None and owner.is_custom:
            namespaces[owner.group, owner.kind].add(item.namespace)
    return namespaces


async def _read_custom_objects(reader: Reader, wanted: Mapping[tuple[str, str], set[str]]) -> Sequence[OwnerSnapshot]:
    served = {(kind.api_version.rpartition("/")[0], kind.kind): kind for kind in await reader.objects.list_kinds()}
    lists = await asyncio.gather(
        *(_read_kind(reader, served[key], namespaces) for key, namespaces in wanted.items() if key in served)
    )
    return [owner for owners in lists for owner in owners]


async def _read_kind(reader: Reader, kind: ServedKind, namespaces: set[str]) -> Sequence[OwnerSnapshot]:
    """Ask in one namespace first: a refused list of all of them would be repeated for each."""
    convert = partial(parse_owner_snapshot, OwnerReference(kind.api_version, kind.kind, "").unique_kind)
    try:
        owners = await reader.objects.map_objects(kind, min(namespaces), convert) if kind.namespaced else ()
        return (
            await reader.objects.map_objects(kind, None, convert) if kind.namespaced and len(namespaces) > 1 else owners
        )
    except SteersmanError:
        return ()
