"""Volume claims that ask for more: the volume grows, and then its file system as soon as a pod uses it.

First comes the driver's part (kubernetes-csi/external-resizer), then the kubelet's. The second needs a running pod: the
claim says so until there is one.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.podstate import get_phase, is_terminating
from bot.demo.controllers.scheduler import list_claim_names
from bot.demo.objects import Json, format_time, get_annotations, get_name, get_namespace
from bot.demo.quantity import parse_quantity
from bot.demo.store import ObjectStore, StoreEvent

_CLAIMS = "persistentvolumeclaims"
_VOLUMES = "persistentvolumes"
_RESIZER = "volume.kubernetes.io/storage-resizer"
_PENDING = "Waiting for user to (re-)start a pod to finish file system resize of volume on node."


class VolumeGrowthController:
    """Whether a claim may grow is asked at admission: what is asked for here is allowed."""

    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._resized_at: dict[str, datetime] = {}  # claim uid → when its volume has its new size

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _CLAIMS:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource == "pods" and get_phase(event.object) == "Running":
            yield from ((get_namespace(event.object), name) for name in list_claim_names(event.object))

    def reconcile(self, key: Key) -> float | None:
        claim = self._store.find(_CLAIMS, *key)
        if claim is None or claim.get("status", {}).get("phase") != "Bound":
            return None
        volume = self._store.find(_VOLUMES, "", claim["spec"]["volumeName"])
        capacity = (claim["status"].get("capacity") or {}).get("storage", "0")
        if volume is None or parse_quantity(claim["spec"]["resources"]["requests"]["storage"]) <= parse_quantity(
            capacity
        ):
            return None
        match (claim["status"].get("allocatedResourceStatuses") or {}).get("storage"):
            case "ControllerResizeInProgress":
                seconds_left = (
                    self._resized_at.get(claim["metadata"]["uid"], self._store.now) - self._store.now
                ).total_seconds()
                if seconds_left > 0:
                    return seconds_left
                self._enlarge_volume(claim, volume)
            case "NodeResizePending":
                self._resize_file_system(claim)
            case _:
                self._begin_resize(claim, volume)
        return None

    def _begin_resize(self, claim: Json, volume: Json) -> None:
        driver = get_annotations(volume).get("pv.kubernetes.io/provisioned-by", "")
        message = "waiting for an external controller to expand this PVC"
        EventRecorder(self._store, "volume_expand").record(claim, "Normal", "ExternalExpanding", message)
        resizing = f"External resizer is resizing volume {get_name(volume)}"
        self._make_resizer_recorder(volume).record(claim, "Normal", "Resizing", resizing)
        self._resized_at[claim["metadata"]["uid"]] = self._store.now + timedelta(seconds=self._delays.provision)
        annotations = {**get_annotations(claim), _RESIZER: driver}
        claim = {**claim, "metadata": {**claim["metadata"], "annotations": annotations}}
        size = claim["spec"]["resources"]["requests"]["storage"]
        self._write_status(
            claim,
            [self._build_condition("Resizing")],
            "ControllerResizeInProgress",
            allocatedResources={"storage": size},
        )

    def _enlarge_volume(self, claim: Json, volume: Json) -> None:
        """Give the volume its new size; the file system in it still has the old one."""
        self._resized_at.pop(claim["metadata"]["uid"], None)
        size = claim["status"]["allocatedResources"]["storage"]
        self._store.update(_VOLUMES, {**volume, "spec": {**volume["spec"], "capacity": {"storage": size}}})
        pending = {**self._build_condition("FileSystemResizePending"), "message": _PENDING}
        self._write_status(claim, [*claim["status"]["conditions"], pending], "NodeResizePending")
        message = "Require file system resize of volume on node"
        self._make_resizer_recorder(volume).record(claim, "Normal", "FileSystemResizeRequired", message)

    def _resize_file_system(self, claim: Json) -> None:
        """Let the file system grow on the node of a pod that uses it, if there is one."""
        pods = (
            pod
            for pod in self._store.list("pods", get_namespace(claim))
            if get_phase(pod) == "Running" and not is_terminating(pod) and get_name(claim) in list_claim_names(pod)
        )
        if (pod := next(pods, None)) is None:
            return
        node = pod["spec"]["nodeName"]
        message = f'MountVolume.NodeExpandVolume succeeded for volume "{claim["spec"]["volumeName"]}" {node}'
        for obj in (pod, claim):
            EventRecorder(self._store, "kubelet", node).record(obj, "Normal", "FileSystemResizeSuccessful", message)
        self._write_status(claim, (), "", capacity=claim["status"]["allocatedResources"])

    def _make_resizer_recorder(self, volume: Json) -> EventRecorder:
        return EventRecorder(
            self._store, f"external-resizer {get_annotations(volume).get('pv.kubernetes.io/provisioned-by')}"
        )

    def _build_condition(self, kind: str) -> Json:
        return {
            "type": kind,
            "status": "True",
            "lastProbeTime": None,
            "lastTransitionTime": format_time(self._store.now),
        }

    def _write_status(self, claim: Json, conditions: Sequence[Json], stage: str, **more: Json) -> None:
        fixed = {"conditions", "allocatedResourceStatuses"}
        status = {key: value for key, value in claim["status"].items() if key not in fixed} | more
        if conditions:
            status["conditions"] = list(conditions)
        if stage:
            status["allocatedResourceStatuses"] = {"storage": stage}
        self._store.update(_CLAIMS, {**claim, "status": status}, subresource="status")
