"""Which image a container really runs: its tag with the digest that its ready pods report."""

from bot.core.cluster import Reader
from bot.core.errors import Refused
from bot.core.image import Image
from bot.core.pod import Pod
from bot.core.rollouts.status import compute_rollout_status
from bot.core.workload import Container, Workload


async def read_running_image(reader: Reader, workload: Workload, container: Container) -> Image:
    """Return the image of a container with its digest. Raises Refused where the ready pods do not agree on one."""
    image = Image.parse(container.image)
    if image.digest:
        return image
    if not compute_rollout_status(workload).rolled_out:  # the ready pods may still run the image before
        raise Refused(
            f"A rollout of {workload.label} is under way in {workload.place}.", hint="Wait until it has ended."
        )
    pods = await reader.pods.list(workload.place.namespace, workload.selector)
    states = [state for pod in pods if _is_serving(pod, workload) for state in pod.containers]
    digests = {
        state.image_id.rpartition("@")[2] for state in states if state.name == container.name and "@" in state.image_id
    }
    unclear = f"The digest of {workload.label} in {workload.place} is not clear"
    if not digests:
        raise Refused(
            f"{unclear}: no ready pod reports one.", hint="An image has a digest only if it was pulled from a registry."
        )
    if len(digests) > 1:
        raise Refused(
            f"{unclear}: {len(digests)} different digests run as `{container.image}`.",
            hint="Deploy one of them there by its digest, then try again.",
        )
    return Image(image.repository, image.tag, digests.pop())


def _is_serving(pod: Pod, workload: Workload) -> bool:
    """Tell whether the pod is the workload's own, is ready, and stays.

    A terminating pod is still ready for a while, and a selector may match the pods of a canary or a Job too.
    """
    owner = workload.name
    if workload.kind.has_replica_sets:
        owner += f"-{pod.labels.get('pod-template-hash')}"
    return pod.owner == owner and pod.phase == "Running" and pod.ready and not pod.deleting
