"""Report the progress of a volume claim's expansion."""

from datetime import timedelta
from typing import Final

from bot.core.cluster import Reader
from bot.core.json_values import Json, text
from bot.core.objects.claims import growth, pods_with
from bot.core.rollouts.progress import ObjectState
from bot.core.rollouts.status import Verdict
from bot.core.text.durations import span

# The kubelet looks at its volumes every minute or two: only after that does a driver need a new pod.
_KUBELET: Final = timedelta(minutes=5)


async def judge_claim(reader: Reader, claim: Json, took: timedelta) -> ObjectState:
    """Return the state of a claim's expansion, given the time since it was requested."""
    name, grown = text(claim, "metadata.name"), growth(claim)
    if grown.done:
        return ObjectState(f"{name} has {grown.size} ({span(took)})", Verdict.ROLLED_OUT)
    if grown.infeasible:
        return ObjectState(f"{name} stays at {grown.size}: {grown.error.rstrip('.')}", Verdict.FAILED)
    if grown.error:
        return ObjectState(
            f"{name} still has {grown.size}: {grown.error.rstrip('.')}. Kubernetes tries again", stuck=True
        )
    if grown.waits_for_pod:
        if not await pods_with(reader, text(claim, "metadata.namespace"), name):
            left = "its file system grows when a pod starts with it"
            return ObjectState(f"The volume of {name} has {grown.wanted}; {left}", Verdict.HELD)
        if took >= _KUBELET:
            left = "restart the pods that use it to finish"
            return ObjectState(f"The volume of {name} has {grown.wanted}; {left}", Verdict.HELD)
    part = "file system" if grown.waits_for_pod else "volume"
    return ObjectState(f"The {part} of {name} grows from {grown.size} to {grown.wanted}")
