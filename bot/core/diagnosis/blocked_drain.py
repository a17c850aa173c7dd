"""Explain why pods are still on a node that is being drained, and who can help."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Final

from bot.core.cluster import Reader
from bot.core.errors import BudgetExhausted, SteersmanError
from bot.core.json_values import Json
from bot.core.listing import pluralize
from bot.core.objects.managed_fields import list_edits
from bot.core.objects.node_pods import NodePod, find_team, list_node_pods
from bot.core.plan import ObjectRef
from bot.core.reply import Bullets, Note, Part, Tone

_MOST: Final = 10


async def explain_blocking_budget(reader: Reader, pod: NodePod, error: BudgetExhausted) -> str:
    """Return the server's sentence about a budget, with its workload and its team, or else the tool that wrote it."""
    budget: Json = {}
    if error.budget:
        kind = ("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets")
        with suppress(SteersmanError):
            budget = await reader.objects.get(ObjectRef(reader.cluster, *kind, pod.ref.namespace, error.budget))
    writer = next((f" and was written by {edit.tool_name}" for edit in list_edits(budget) if edit.is_intentional), "")
    owner = f" and belongs to {team}" if (team := find_team(budget) or pod.team) else writer
    return f"{error.why.rstrip('.')}. It protects {pod.workload or pod.ref} in {pod.ref.namespace}{owner}."


def describe_remaining_pods(pods: Sequence[NodePod], wait_reasons: Mapping[str, str]) -> tuple[Part, ...]:
    """Return these pods, grouped by what they wait for; `wait_reasons` has the reasons by uid."""
    groups: dict[str, list[str]] = {}
    for pod in pods:
        groups.setdefault("terminating" if pod.deleting else wait_reasons.get(pod.uid, "not evicted yet"), []).append(
            str(pod)
        )
    lines = [f"{', '.join(truncate_list(names))}: {reason}" for reason, names in groups.items()]
    return (Bullets("Still on the node", truncate_list(lines)),) if lines else ()


def describe_arrivals(pods: Sequence[NodePod]) -> tuple[Part, ...]:
    """Name the pods that were put on the node in spite of its cordon, and say how to keep them off."""
    lines = [f"{pod}: {'tolerates the cordon' if pod.ignores_cordon else 'was assigned to this node'}" for pod in pods]
    hint = "Another drain would not keep them off. Remove their toleration or `nodeName`, or stop their workload."
    return Bullets("New on the node", truncate_list(lines)), Note(hint)


async def warn_of_unscheduled_pods(reader: Reader) -> tuple[Part, ...]:
    """Warn of pods that have no node: the replacements of evicted pods may find no room."""
    pending = [pod for pod in await list_node_pods(reader, "") if not pod.finished and not pod.deleting]
    names = ", ".join(truncate_list([str(pod) for pod in pending]))
    return (
        (Note(f"{pluralize(len(pending), 'pod')} without a node at this moment: {names}.", Tone.WARN),)
        if pending
        else ()
    )


def truncate_list(lines: Sequence[str]) -> tuple[str, ...]:
    """Return the first lines, and how many more there are."""
    return (*lines[:_MOST], f"and {len(lines) - _MOST} more") if len(lines) > _MOST else tuple(lines)
