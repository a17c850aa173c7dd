"""What the garbage collector deletes with an object, and what becomes of the data of a volume claim."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.references import list_references
from bot.core.plan import ObjectRef


@dataclass(frozen=True, slots=True)
class Neighbour:
    """An object in the namespace of one that is deleted. `owners` are uids; `volume` is that of a bound claim.

    `references` are the kinds and names of the objects that it refers to; `selector` is that of a Service.
    """

    ref: ObjectRef
    uid: str
    owners: frozenset[str]
    volume: str
    references: frozenset[tuple[str, str]]
    selector: Json


async def list_neighbours(
    reader: Reader, namespace: str, kinds: Sequence[ServedKind], reads: PermittedReads
) -> tuple[Neighbour, ...]:
    """Return the objects of these kinds in a namespace, as far as they may be listed."""

    def read_neighbour(kind: ServedKind, manifest: Json) -> Neighbour:
        ref = kind.ref(reader.cluster, namespace, get_text(manifest, "metadata.name"))
        owners = frozenset(get_text(owner, "uid") for owner in get_items(manifest, "metadata.ownerReferences"))
        uid, volume = get_text(manifest, "metadata.uid"), get_text(manifest, "spec.volumeName")
        selector = get_mapping(manifest, "spec.selector") if kind.kind == "Service" else {}
        return Neighbour(ref, uid, owners, volume, list_references(kind.kind, manifest), selector)

    lists = await asyncio.gather(
        *(reads.get(reader.objects.map_objects(kind, namespace, partial(read_neighbour, kind)), ()) for kind in kinds)
    )
    return tuple(neighbour for neighbours in lists for neighbour in neighbours)


def find_dependents(uid: str, neighbours: Sequence[Neighbour]) -> tuple[Neighbour, ...]:
    """Return what is deleted with the object of this uid: all that has no owner left, directly or in turn."""
    deleted = {uid}
    while orphans := {item.uid for item in neighbours if item.owners and item.owners <= deleted} - deleted:
        deleted |= orphans
    return tuple(neighbour for neighbour in neighbours if neighbour.uid in deleted - {uid})


def find_users(ref: ObjectRef, manifest: Json, neighbours: Sequence[Neighbour]) -> tuple[Neighbour, ...]:
    """Return the objects that refer to this one, and the Services that select the pods of a workload."""
    labels = get_mapping(manifest, "spec.template.metadata.labels")
    return tuple(
        neighbour
        for neighbour in neighbours
        if (ref.kind, ref.name) in neighbour.references
        or (neighbour.selector and neighbour.selector.items() <= labels.items())
    )


async def describe_data(reader: Reader, volumes: Sequence[str]) -> str:
    """Return what becomes of the data once the claims of these volumes are deleted. "" stands for no volume."""
    bound_volumes = list(filter(None, volumes))
    if not bound_volumes:
        return "No volume is bound, so no data is lost."
    refs = (
        ObjectRef(reader.cluster, "v1", "PersistentVolume", "persistentvolumes", "", name) for name in bound_volumes
    )
    manifests = await asyncio.gather(*(PermittedReads().get(reader.objects.get(ref), None) for ref in refs))
    policies = {get_text(manifest, "spec.persistentVolumeReclaimPolicy") for manifest in manifests}
    noun = "volume" if len(bound_volumes) == 1 else "volumes"
    if "" in policies:
        return f"The data on the {noun} may be deleted too: I cannot read the reclaim policy."
    if policies == {"Retain"}:
        return f"The data stays on the released {noun} (reclaim policy Retain). A new claim does not get it back."
    if "Retain" in policies:
        return "The data is deleted too, except on the volumes with the reclaim policy Retain."
    return f"The data on the {noun} is deleted too."
