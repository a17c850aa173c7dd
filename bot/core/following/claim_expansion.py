"""Report the progress of a volume claim's expansion."""

from datetime import timedelta
from typing import Final

from bot.core.cluster import Reader
from bot.core.following.progress import ObjectState
from bot.core.json_values import Json, get_text
from bot.core.objects.claims import list_mounting_pods, read_resize_progress
from bot.core.rollouts.status import RolloutOutcome
from bot.core.text.durations import format_rounded_duration

# The kubelet looks at its volumes every minute or two: only after that does a driver need a new pod.
_KUBELET_RESIZE_WAIT: Final = timedelta(minutes=5)


async def assess_claim(reader: Reader, claim: Json, elapsed: timedelta) -> ObjectState:
    """Return the state of a claim's expansion, given the time since it was requested."""
    name, progress = get_text(claim, "metadata.name"), read_resize_progress(claim)
    if progress.done:
        return ObjectState(
            f"{name} has {progress.size} ({format_rounded_duration(elapsed)})", RolloutOutcome.ROLLED_OUT
        )
    if progress.infeasible:
        return ObjectState(f"{name} stays at {progress.size}: {progress.error.rstrip('.')}", RolloutOutcome.FAILED)
    if progress.error:
        return ObjectState(
            f"{name} still has {progress.size}: {progress.error.rstrip('.')}. Kubernetes tries again", stuck=True
        )
    if progress.waits_for_pod:
        if not await list_mounting_pods(reader, get_text(claim, "metadata.namespace"), name):
            remaining_step = "its file system grows when a pod starts with it"
            return ObjectState(f"The volume of {name} has {progress.requested}; {remaining_step}", RolloutOutcome.HELD)
        if elapsed >= _KUBELET_RESIZE_WAIT:
            remaining_step = "restart the pods that use it to finish"
            return ObjectState(f"The volume of {name} has {progress.requested}; {remaining_step}", RolloutOutcome.HELD)
    part = "file system" if progress.waits_for_pod else "volume"
    return ObjectState(f"The {part} of {name} grows from {progress.size} to {progress.requested}")
