"""Volume claims: which pods use one, and how far it has grown."""

from dataclasses import dataclass
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, get_items, get_mapping, get_path, get_text
from bot.core.listing import PODS
from bot.core.objects.quantity import parse_quantity

CLAIMS: Final = ServedKind(
    "v1", "PersistentVolumeClaim", "persistentvolumeclaims", "persistentvolumeclaim", ("pvc",), True, ("get", "list")
)
CLASSES: Final = ServedKind(
    "storage.k8s.io/v1", "StorageClass", "storageclasses", "storageclass", ("sc",), False, ("get", "list")
)
_ERRORS: Final = ("ControllerResizeError", "NodeResizeError")


@dataclass(frozen=True, slots=True)
class ResizeProgress:
    """The progress of a resize. `waits_for_pod` means that only the file system must grow.

    `error` is why the last attempt failed. Kubernetes tries again unless the size is `infeasible`.
    """

    size: str
    requested: str
    done: bool
    waits_for_pod: bool = False
    error: str = ""
    infeasible: bool = False


def read_resize_progress(claim: Json) -> ResizeProgress:
    """Return what a claim's status tells of its size."""
    size, requested = get_text(claim, "status.capacity.storage"), get_text(claim, "spec.resources.requests.storage")
    if parse_quantity(size or "0") >= parse_quantity(requested or "0"):
        return ResizeProgress(size, requested, done=True)
    conditions = {
        get_text(condition, "type"): get_text(condition, "message")
        for condition in get_items(claim, "status.conditions")
    }
    stage = get_text(get_mapping(claim, "status.allocatedResourceStatuses"), "storage")
    # A smaller size may follow one that was refused (KEP-1790). Until it is tried, the status is about the old one.
    if parse_quantity(get_text(claim, "status.allocatedResources.storage") or requested) != parse_quantity(requested):
        return ResizeProgress(size, requested, done=False)
    infeasible = stage.endswith("Infeasible")
    default_error = "the storage system refuses this size" if infeasible else ""
    error = next((message or kind for kind, message in conditions.items() if kind in _ERRORS), default_error)
    waits_for_pod = "FileSystemResizePending" in conditions or stage == "NodeResizePending"
    return ResizeProgress(size, requested, done=False, waits_for_pod=waits_for_pod, error=error, infeasible=infeasible)


async def list_mounting_pods(reader: Reader, namespace: str, claim: str) -> tuple[str, ...]:
    """Return the names of the running pods that mount a claim."""

    def read_name(pod: Json) -> str:
        return (
            get_text(pod, "metadata.name")
            if _mounts_claim(pod, claim) and get_text(pod, "status.phase") == "Running"
            else ""
        )

    return tuple(sorted(filter(None, await reader.objects.map_objects(PODS, namespace, read_name))))


async def list_blocking_pods(reader: Reader, namespace: str, claim: str) -> dict[str, bool]:
    """Return the pods that keep a deleted claim, by name, each with whether it is terminating.

    These are all that have a node, also finished ones (pkg/controller/volume/pvcprotection).
    """

    def read_holder(pod: Json) -> tuple[str, bool] | None:
        if not (_mounts_claim(pod, claim) and get_text(pod, "spec.nodeName")):
            return None
        return get_text(pod, "metadata.name"), get_path(pod, "metadata.deletionTimestamp") is not None

    return dict(sorted(filter(None, await reader.objects.map_objects(PODS, namespace, read_holder))))


def _mounts_claim(pod: Json, claim: str) -> bool:
    return any(
        f"{get_text(pod, 'metadata.name')}-{get_text(volume, 'name')}" == claim
        if "ephemeral" in volume
        else get_text(volume, "persistentVolumeClaim.claimName") == claim
        for volume in get_items(pod, "spec.volumes")
    )
