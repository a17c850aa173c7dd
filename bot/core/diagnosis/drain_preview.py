"""What a drain will meet: disruption budgets that hold it up, and volume claims that go with their pods."""

import asyncio
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.diagnosis.blocked_drain import truncate_list
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_text
from bot.core.listing import PODS
from bot.core.objects.claims import CLAIMS
from bot.core.objects.dependents import describe_data
from bot.core.objects.label_selectors import parse_requirements
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.node_pods import NodePod
from bot.core.reply import Note, Tone

_BUDGETS: Final = ServedKind(
    "policy/v1", "PodDisruptionBudget", "poddisruptionbudgets", "poddisruptionbudget", ("pdb",), True, ("list",)
)


async def preview_evictions(reader: Reader, node: str, leaving: Sequence[NodePod]) -> tuple[Note, ...]:
    """Warn of what blocks the eviction of these pods now, and of the claims that it deletes."""
    uids, reads = {pod.uid for pod in leaving if not pod.deleting}, PermittedReads()
    if not uids:
        return ()
    on_node, budgets = await asyncio.gather(
        reader.objects.map_objects(PODS, None, lambda pod: pod, fields=f"spec.nodeName={node}"),
        reads.get(reader.objects.map_objects(_BUDGETS, None, lambda budget: budget), ()),
    )
    pods = [pod for pod in on_node if get_text(pod, "metadata.uid") in uids]
    blocks = (Note(line, Tone.WARN) for line in truncate_list(list(_describe_blocks(pods, budgets))))
    return (*blocks, *reads.notes, *await _describe_claims(reader, pods))


def _describe_blocks(pods: Sequence[Json], budgets: Sequence[Json]) -> Iterator[str]:
    """Follow the rules of the API server (pkg/registry/core/pod/storage/eviction.go)."""
    for pod in pods:
        if get_text(pod, "status.phase") in ("Pending", "Succeeded", "Failed"):
            continue
        name = f"{get_text(pod, 'metadata.namespace')}/{get_text(pod, 'metadata.name')}"
        covering = [budget for budget in budgets if _covers_pod(budget, pod)]
        names = ", ".join(get_text(budget, "metadata.name") for budget in covering)
        if len(covering) > 1:
            yield f"{name} cannot be evicted: it has several disruption budgets ({names}), and Kubernetes allows one."
        elif covering and _blocks_eviction(covering[0], pod):
            healthy, required = _count_healthy(covering[0])
            counts = f"{healthy} healthy, minimum {required}"
            yield f"When checked, the disruption budget {names} blocked {name} ({counts}). The drain waits for it."


def _covers_pod(budget: Json, pod: Json) -> bool:
    if (
        get_text(budget, "metadata.namespace") != get_text(pod, "metadata.namespace")
        or get_path(budget, "spec.selector") is None
    ):
        return False
    labels = {key: get_text(value) for key, value in get_mapping(pod, "metadata.labels").items()}
    return all(term.matches(labels) for term in parse_requirements(get_mapping(budget, "spec.selector")))


def _count_healthy(budget: Json) -> tuple[int, int]:
    """Return how many pods of a budget are healthy, and how many have to be."""
    return get_int(budget, "status.currentHealthy"), get_int(budget, "status.desiredHealthy")


def _blocks_eviction(budget: Json, pod: Json) -> bool:
    healthy, required = _count_healthy(budget)
    conditions = {
        get_text(condition, "type"): get_text(condition, "status") for condition in get_items(pod, "status.conditions")
    }
    always = get_text(budget, "spec.unhealthyPodEvictionPolicy") == "AlwaysAllow"
    if conditions.get("Ready") != "True" and (always or healthy >= required > 0):
        return False
    return get_int(budget, "status.disruptionsAllowed") <= 0


async def _describe_claims(reader: Reader, pods: Sequence[Json]) -> tuple[Note, ...]:
    """The claim of a generic ephemeral volume is named `pod-volume`, and its pod owns it."""
    refs = [
        CLAIMS.ref(
            reader.cluster, get_text(pod, "metadata.namespace"), f"{get_text(pod, 'metadata.name')}-{volume['name']}"
        )
        for pod in pods
        for volume in get_items(pod, "spec.volumes")
        if "ephemeral" in volume
    ]
    if not refs:
        return ()
    reads = PermittedReads()
    claims = await asyncio.gather(*(reads.get(reader.objects.get(ref), None) for ref in refs))
    volumes = [get_text(claim, "spec.volumeName") for claim in claims]
    data = "Their data may be deleted too." if reads.notes else await describe_data(reader, volumes)
    names = ", ".join(truncate_list([f"{ref.namespace}/{ref.name}" for ref in refs]))
    return (Note(f"These volume claims are deleted with their pods: {names}. {data}", Tone.WARN),)
