"""Volume claims: bound to a volume made for them, and what becomes of the volume afterwards."""

from __future__ import annotations

from collections.abc import Iterable

from bot.demo.admission import PVC_PROTECTION
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.scheduler import SELECTED_NODE, list_claim_names
from bot.demo.objects import Json, get_annotations, get_name, get_namespace
from bot.demo.store import ObjectStore, StoreEvent

_CLAIMS = "persistentvolumeclaims"
_VOLUMES = "persistentvolumes"
_CLASSES = "storageclasses.storage.k8s.io"

# In-tree provisioners are long gone: their names stand for the CSI drivers that took over (k8s.io/csi-translation-lib).
_DRIVERS = {"kubernetes.io/aws-ebs": "ebs.csi.aws.com"}


class VolumeController:
    """The provisioner of every storage class there is, with the binding controller's rules."""

    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._events = EventRecorder(store, "persistentvolume-controller")
        self._provisioning: set[str] = set()  # what is being made: the second look finds it done

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _CLAIMS:
            yield get_namespace(event.object), get_name(event.object)
            if event.type == "DELETED":
                self._reclaim_volume(event.object)
        elif event.resource == "pods" and event.type == "DELETED":
            yield from ((get_namespace(event.object), name) for name in list_claim_names(event.object))
        elif event.resource == _CLASSES and event.type == "ADDED":
            yield from ((get_namespace(claim), get_name(claim)) for claim in self._store.list(_CLAIMS))

    def reconcile(self, key: Key) -> float | None:
        claim = self._store.find(_CLAIMS, *key)
        if claim is None:
            return None
        if claim["metadata"].get("deletionTimestamp"):
            self._remove_protection(claim)
            return None
        if claim.get("status", {}).get("phase") == "Bound":
            return None
        storage = self._store.find(_CLASSES, "", claim["spec"].get("storageClassName") or "")
        if storage is None:
            if claim["spec"].get("storageClassName"):
                missing = f'storageclass.storage.k8s.io "{claim["spec"]["storageClassName"]}" not found'
                self._events.record(claim, "Warning", "ProvisioningFailed", missing)
            else:
                nothing = "no persistent volumes available for this claim and no storage class is set"
                self._events.record(claim, "Normal", "FailedBinding", nothing)
            return None
        waits = storage.get("volumeBindingMode") == "WaitForFirstConsumer"
        if waits and SELECTED_NODE not in get_annotations(claim):
            reason = "waiting for first consumer to be created before binding"
            self._events.record(claim, "Normal", "WaitForFirstConsumer", reason)
            return None
        if self._toggle_provisioning(claim):
            message = (
                f"Waiting for a volume to be created either by the external provisioner '{_get_driver(storage)}' or "
                "manually by the system administrator. If volume creation is delayed, please verify that the "
                "provisioner is running and correctly registered."
            )
            self._events.record(claim, "Normal", "ExternalProvisioning", message)
            return self._delays.provision
        self._provision_volume(claim, storage)
        return None

    def _toggle_provisioning(self, claim: Json) -> bool:
        uid = claim["metadata"]["uid"]
        first = uid not in self._provisioning
        self._provisioning ^= {uid}
        return first

    def _provision_volume(self, claim: Json, storage: Json) -> None:
        size = claim["spec"]["resources"]["requests"]["storage"]
        name, driver = f"pvc-{claim['metadata']['uid']}", _get_driver(storage)
        shared: Json = {"accessModes": claim["spec"].get("accessModes") or [], "capacity": {"storage": size}}
        volume: Json = {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": name, "annotations": {"pv.kubernetes.io/provisioned-by": driver}},
            "spec": {
                **shared,
                "claimRef": {
                    "apiVersion": "v1",
                    "kind": "PersistentVolumeClaim",
                    "name": get_name(claim),
                    "namespace": get_namespace(claim),
                    "uid": claim["metadata"]["uid"],
                },
                "csi": {"driver": driver, "volumeHandle": name},
                "persistentVolumeReclaimPolicy": storage.get("reclaimPolicy", "Delete"),
                "storageClassName": get_name(storage),
                "volumeMode": claim["spec"].get("volumeMode", "Filesystem"),
            },
            "status": {"phase": "Bound"},
        }
        if self._store.find(_VOLUMES, "", name) is None:
            self._store.create(_VOLUMES, volume)
        annotations = {
            **get_annotations(claim),
            "pv.kubernetes.io/bind-completed": "yes",
            "pv.kubernetes.io/bound-by-controller": "yes",
            "volume.beta.kubernetes.io/storage-provisioner": driver,
            "volume.kubernetes.io/storage-provisioner": driver,
        }
        meta = {**claim["metadata"], "annotations": annotations}
        bound_claim = self._store.update(
            _CLAIMS, {**claim, "metadata": meta, "spec": {**claim["spec"], "volumeName": name}}
        )
        self._store.update(_CLAIMS, {**bound_claim, "status": {"phase": "Bound", **shared}}, subresource="status")
        message = f"Successfully provisioned volume {name}"
        self._events.record(claim, "Normal", "ProvisioningSucceeded", message)

    def _remove_protection(self, claim: Json) -> None:
        """Release a deleted claim once no pod on a node has it, ended or not (pkg/controller/volume/pvcprotection)."""
        pods = self._store.list("pods", get_namespace(claim))
        if any(get_name(claim) in list_claim_names(pod) and pod["spec"].get("nodeName") for pod in pods):
            return
        remaining = [
            finalizer for finalizer in claim["metadata"].get("finalizers") or () if finalizer != PVC_PROTECTION
        ]
        self._store.update(_CLAIMS, {**claim, "metadata": {**claim["metadata"], "finalizers": remaining}})

    def _reclaim_volume(self, claim: Json) -> None:
        """Do with the volume of a claim that is gone what its reclaim policy says."""
        volume = self._store.find(_VOLUMES, "", claim["spec"].get("volumeName", ""))
        if volume is None:
            return
        if volume["spec"].get("persistentVolumeReclaimPolicy") == "Delete":
            self._store.delete(_VOLUMES, "", get_name(volume))
        else:
            self._store.update(_VOLUMES, {**volume, "status": {"phase": "Released"}}, subresource="status")


def _get_driver(storage: Json) -> str:
    return str(_DRIVERS.get(storage["provisioner"], storage["provisioner"]))
