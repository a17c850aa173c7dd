"""What a drain will meet: disruption budgets that hold it up, and volume claims that go with their pods."""

import asyncio
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, items, mapping, number, pick, text
from bot.core.listing import PODS
from bot.core.objects.claims import CLAIMS
from bot.core.objects.dependents import describe_data
from bot.core.objects.label_selectors import requirements
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.node_pods import NodePod
from bot.core.reply import Note, Tone
from bot.core.rollouts.drain_messages import shortened

_BUDGETS: Final = ServedKind(
    "policy/v1", "PodDisruptionBudget", "poddisruptionbudgets", "poddisruptionbudget", ("pdb",), True, ("list",)
)


async def preview_evictions(reader: Reader, node: str, leaving: Sequence[NodePod]) -> tuple[Note, ...]:
    """Warn of what blocks the eviction of these pods now, and of the claims that it deletes."""
    uids, reads = {pod.uid for pod in leaving if not pod.deleting}, PermittedReads()
    if not uids:
        return ()
    on_node, budgets = await asyncio.gather(
        reader.objects.each(PODS, None, lambda pod: pod, fields=f"spec.nodeName={node}"),
        reads.get(reader.objects.each(_BUDGETS, None, lambda budget: budget), ()),
    )
    pods = [pod for pod in on_node if text(pod, "metadata.uid") in uids]
    blocks = (Note(line, Tone.WARN) for line in shortened(list(_describe_blocks(pods, budgets))))
    return (*blocks, *reads.notes, *await _describe_claims(reader, pods))


def _describe_blocks(pods: Sequence[Json], budgets: Sequence[Json]) -> Iterator[str]:
    """Follow the rules of the API server (pkg/registry/core/pod/storage/eviction.go)."""
    for pod in pods:
        if text(pod, "status.phase") in ("Pending", "Succeeded", "Failed"):
            continue
        name = f"{text(pod, 'metadata.namespace')}/{text(pod, 'metadata.name')}"
        covering = [budget for budget in budgets if _covers(budget, pod)]
        names = ", ".join(text(budget, "metadata.name") for budget in covering)
        if len(covering) > 1:
            yield f"{name} cannot be evicted: it has several disruption budgets ({names}), and Kubernetes allows one."
        elif covering and _refuses(covering[0], pod):
            healthy, wanted = _count_healthy(covering[0])
            counts = f"{healthy} healthy, minimum {wanted}"
            yield f"When checked, the disruption budget {names} blocked {name} ({counts}). The drain waits for it."


def _covers(budget: Json, pod: Json) -> bool:
    if text(budget, "metadata.namespace") != text(pod, "metadata.namespace") or pick(budget, "spec.selector") is None:
        return False
    labels = {key: text(value) for key, value in mapping(pod, "metadata.labels").items()}
    return all(term.holds(labels) for term in requirements(mapping(budget, "spec.selector")))


def _count_healthy(budget: Json) -> tuple[int, int]:
    """Return how many pods of a budget are healthy, and how many have to be."""
    return number(budget, "status.currentHealthy"), number(budget, "status.desiredHealthy")


def _refuses(budget: Json, pod: Json) -> bool:
    healthy, wanted = _count_healthy(budget)
    conditions = {text(condition, "type"): text(condition, "status") for condition in items(pod, "status.conditions")}
    always = text(budget, "spec.unhealthyPodEvictionPolicy") == "AlwaysAllow"
    if conditions.get("Ready") != "True" and (always or healthy >= wanted > 0):
        return False
    return number(budget, "status.disruptionsAllowed") <= 0


async def _describe_claims(reader: Reader, pods: Sequence[Json]) -> tuple[Note, ...]:
    """The claim of a generic ephemeral volume is named `pod-volume`, and its pod owns it."""
    refs = [
        CLAIMS.ref(reader.cluster, text(pod, "metadata.namespace"), f"{text(pod, 'metadata.name')}-{volume['name']}")
        for pod in pods
        for volume in items(pod, "spec.volumes")
        if "ephemeral" in volume
    ]
    if not refs:
        return ()
    reads = PermittedReads()
    claims = await asyncio.gather(*(reads.get(reader.objects.get(ref), None) for ref in refs))
    volumes = [text(claim, "spec.volumeName") for claim in claims]
    data = "Their data may be deleted too." if reads.notes else await describe_data(reader, volumes)
    names = ", ".join(shortened([f"{ref.namespace}/{ref.name}" for ref in refs]))
    return (Note(f"These volume claims are deleted with their pods: {names}. {data}", Tone.WARN),)
