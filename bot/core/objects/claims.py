"""Volume claims: which pods use one, and how far it has grown."""

from dataclasses import dataclass
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, items, mapping, pick, text
from bot.core.listing import PODS
from bot.core.objects.quantity import quantity

CLAIMS: Final = ServedKind(
    "v1", "PersistentVolumeClaim", "persistentvolumeclaims", "persistentvolumeclaim", ("pvc",), True, ("get", "list")
)
CLASSES: Final = ServedKind(
    "storage.k8s.io/v1", "StorageClass", "storageclasses", "storageclass", ("sc",), False, ("get", "list")
)
_ERRORS: Final = ("ControllerResizeError", "NodeResizeError")


@dataclass(frozen=True, slots=True)
class Growth:
    """The progress of a resize. `waits_for_pod` means that only the file system must grow.

    `error` is why the last attempt failed. Kubernetes tries again unless the size is `infeasible`.
    """

    size: str
    wanted: str
    done: bool
    waits_for_pod: bool = False
    error: str = ""
    infeasible: bool = False


def growth(claim: Json) -> Growth:
    """Return what a claim's status tells of its size."""
    size, wanted = text(claim, "status.capacity.storage"), text(claim, "spec.resources.requests.storage")
    if quantity(size or "0") >= quantity(wanted or "0"):
        return Growth(size, wanted, done=True)
    conditions = {text(one, "type"): text(one, "message") for one in items(claim, "status.conditions")}
    stage = text(mapping(claim, "status.allocatedResourceStatuses"), "storage")
    # A smaller size may follow one that was refused (KEP-1790). Until it is tried, the status is about the old one.
    if quantity(text(claim, "status.allocatedResources.storage") or wanted) != quantity(wanted):
        return Growth(size, wanted, done=False)
    infeasible = stage.endswith("Infeasible")
    otherwise = "the storage system refuses this size" if infeasible else ""
    error = next((message or kind for kind, message in conditions.items() if kind in _ERRORS), otherwise)
    waits = "FileSystemResizePending" in conditions or stage == "NodeResizePending"
    return Growth(size, wanted, done=False, waits_for_pod=waits, error=error, infeasible=infeasible)


async def pods_with(reader: Reader, namespace: str, claim: str) -> tuple[str, ...]:
    """Return the names of the running pods that mount a claim."""

    def name(pod: Json) -> str:
        return text(pod, "metadata.name") if _mounts(pod, claim) and text(pod, "status.phase") == "Running" else ""

    return tuple(sorted(filter(None, await reader.objects.each(PODS, namespace, name))))


async def pods_holding(reader: Reader, namespace: str, claim: str) -> dict[str, bool]:
    """Return the pods that keep a deleted claim, by name, each with whether it is terminating.

    These are all that have a node, also finished ones (pkg/controller/volume/pvcprotection).
    """

    def read_holder(pod: Json) -> tuple[str, bool] | None:
        if not (_mounts(pod, claim) and text(pod, "spec.nodeName")):
            return None
        return text(pod, "metadata.name"), pick(pod, "metadata.deletionTimestamp") is not None

    return dict(sorted(filter(None, await reader.objects.each(PODS, namespace, read_holder))))


def _mounts(pod: Json, claim: str) -> bool:
    return any(
        f"{text(pod, 'metadata.name')}-{text(volume, 'name')}" == claim
        if "ephemeral" in volume
        else text(volume, "persistentVolumeClaim.claimName") == claim
        for volume in items(pod, "spec.volumes")
    )
