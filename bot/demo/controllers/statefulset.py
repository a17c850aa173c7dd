"""StatefulSets: pods with names, an order and volumes of their own (pkg/controller/statefulset)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bot.demo import admission
from bot.demo.controllers import podstate, revisions
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import adopt_orphans, build_owner_ref, find_owner_keys, list_owned
from bot.demo.controllers.revisions import RevisionHistory
from bot.demo.controllers.surge import get_replicas
from bot.demo.controllers.template import CreatePod, build_pod
from bot.demo.objects import Json, deep_copy, get_name, get_namespace
from bot.demo.status import ApiError
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "statefulsets.apps"
_CLAIMS = "persistentvolumeclaims"

# StatefulSet revisions carry their hash here; the pods' own label names the whole revision.
_HASH_LABEL = "controller.kubernetes.io/hash"


class StatefulSetController:
    def __init__(self, store: ObjectStore, create_pod: CreatePod, *, retry: float) -> None:
        self._store = store
        self._create_pod = create_pod
        self._retry = retry
        self._events = EventRecorder(store, "statefulset-controller")

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _RESOURCE:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource in {"pods", "controllerrevisions.apps"}:
            yield from find_owner_keys(self._store, event, "StatefulSet", _RESOURCE)

    def reconcile(self, key: Key) -> float | None:
        owner = self._store.find(_RESOURCE, *key)
        if owner is None:
            return None
        adopt_orphans(self._store, owner, "pods")
        history = revisions.sync_history(self._store, owner, _HASH_LABEL)
        current = history.find_by_name(owner.get("status", {}).get("currentRevision")) or history.update
        wait: float | None = None
        if not owner["metadata"].get("deletionTimestamp"):
            try:
                self._sync_pods(owner, current, history.update)
            except ApiError:
                wait = self._retry  # the refusal is told as an event where it happened
        pods = list_owned(self._store, owner, "pods")
        self._write_status(owner, pods, current, history)
        live = {get_name(current), get_name(history.update), *(revisions.get_revision_hash(pod) for pod in pods)}
        revisions.truncate_history(self._store, owner, history.all, live)
        return wait or podstate.find_next_available(pods, owner["spec"].get("minReadySeconds", 0), self._store.now)

    # -- one step ------------------------------------------------------------------------------------------------------

    def _sync_pods(self, owner: Json, current: Json, update: Json) -> None:
        """Do what may be done now: everything at once (Parallel), or the first thing in order (OrderedReady)."""
        one_by_one = owner["spec"].get("podManagementPolicy", "OrderedReady") == "OrderedReady"
        pods = {_get_ordinal(owner, pod): pod for pod in list_owned(self._store, owner, "pods")}
        pods.pop(-1, None)
        start = (owner["spec"].get("ordinals") or {}).get("start", 0)
        desired_ordinals = range(start, start + get_replicas(owner))
        for ordinal in desired_ordinals:
            pod = pods.get(ordinal)
            if (
                pod is not None
                and podstate.get_phase(pod) in {"Failed", "Succeeded"}
                and not podstate.is_terminating(pod)
            ):
                note = (
                    f"StatefulSet {_format_full_name(owner)} is recreating {podstate.get_phase(pod)} Pod "
                    f"{get_name(pod)}"
                )
                self._events.record(owner, "Warning", "RecreatingFailedPod", note)
                self._store.delete("pods", get_namespace(pod), get_name(pod))
                pod = self._store.find("pods", get_namespace(pod), get_name(pod))
            if pod is None:
                pods[ordinal] = self._create_at_ordinal(owner, ordinal, current, update)
                if one_by_one:
                    return
            elif one_by_one and not self._is_settled(owner, pod):
                return
        condemned = sorted((number for number in pods if number not in desired_ordinals), reverse=True)
        for ordinal in condemned:
            if not podstate.is_terminating(pods[ordinal]):
                self._delete_pod(owner, pods[ordinal])
            if one_by_one:
                return
        self._replace_next_pod(owner, pods, desired_ordinals, update)

    def _replace_next_pod(
        self, owner: Json, pods: Mapping[int, Json], desired_ordinals: Sequence[int], update: Json
    ) -> None:
        """Delete the highest pod of an older revision, once every pod above it is well again."""
        strategy = owner["spec"].get("updateStrategy") or {}
        if strategy.get("type", "RollingUpdate") != "RollingUpdate":
            return
        for ordinal in reversed(desired_ordinals):
            pod = pods[ordinal]
            if ordinal < _get_partition(owner):
                return
            if revisions.get_revision_hash(pod) != get_name(update) and not podstate.is_terminating(pod):
                self._delete_pod(owner, pod)
                return
            if not podstate.is_running_and_ready(pod) or podstate.is_terminating(pod):
                return

    def _is_settled(self, owner: Json, pod: Json) -> bool:
        seconds = owner["spec"].get("minReadySeconds", 0)
        ready = podstate.is_running_and_ready(pod) and not podstate.is_terminating(pod)
        return ready and podstate.is_available(pod, seconds, self._store.now)

    def _delete_pod(self, owner: Json, pod: Json) -> None:
        self._store.delete("pods", get_namespace(pod), get_name(pod))
        message = f"delete Pod {get_name(pod)} in StatefulSet {get_name(owner)} successful"
        self._events.record(owner, "Normal", "SuccessfulDelete", message)

    def _create_at_ordinal(self, owner: Json, ordinal: int, current: Json, update: Json) -> Json:
        """Create the pod of an ordinal, with its claims; below the partition it is of the current revision."""
        revision = current if ordinal < _get_partition(owner) else update
        pod = build_pod(owner, revisions.get_template(revision))
        name = f"{get_name(owner)}-{ordinal}"
        del pod["metadata"]["generateName"]
        pod["metadata"]["name"] = name
        pod["metadata"]["labels"] |= {
            revisions.HASH_LABEL: get_name(revision),
            "statefulset.kubernetes.io/pod-name": name,
            "apps.kubernetes.io/pod-index": str(ordinal),
        }
        pod["spec"] |= {"hostname": name, "subdomain": owner["spec"].get("serviceName", "")}
        try:
            pod["spec"]["volumes"] = self._ensure_claims(owner, name, pod["spec"].get("volumes") or [])
            created = self._create_pod(pod)
        except ApiError as refusal:
            failed = f"create Pod {name} in StatefulSet {get_name(owner)} failed error: {refusal.message}"
            self._events.record(owner, "Warning", "FailedCreate", failed)
            raise
        message = f"create Pod {name} in StatefulSet {get_name(owner)} successful"
        self._events.record(owner, "Normal", "SuccessfulCreate", message)
        return created

    def _ensure_claims(self, owner: Json, pod: str, volumes: Sequence[Json]) -> list[Json]:
        """Make sure the pod's claims exist; return its volumes with the claims in the templates' places."""
        claims = {}
        for template in owner["spec"].get("volumeClaimTemplates") or ():
            name = f"{get_name(template)}-{pod}"
            claims[get_name(template)] = {
                "name": get_name(template),
                "persistentVolumeClaim": {"claimName": name},
            }
            if self._store.find(_CLAIMS, get_namespace(owner), name) is None:
                self._create_claim(owner, pod, name, template)
        return [*claims.values(), *(volume for volume in volumes if volume["name"] not in claims)]

    def _create_claim(self, owner: Json, pod: str, name: str, template: Json) -> None:
        """Create a claim through admission, which gives it the default class and its finalizer, and checks quotas."""
        labels = {**template["metadata"].get("labels", {}), **(owner["spec"]["selector"].get("matchLabels") or {})}
        meta = {**template["metadata"], "name": name, "namespace": get_namespace(owner), "labels": labels}
        if (owner["spec"].get("persistentVolumeClaimRetentionPolicy") or {}).get("whenDeleted") == "Delete":
            meta["ownerReferences"] = [build_owner_ref(owner)]
        admission.create(self._store, _CLAIMS, deep_copy({"metadata": meta, "spec": template["spec"]}))
        message = f"create Claim {name} Pod {pod} in StatefulSet {get_name(owner)} success"
        self._events.record(owner, "Normal", "SuccessfulCreate", message)

    # -- status --------------------------------------------------------------------------------------------------------

    def _write_status(self, owner: Json, pods: Sequence[Json], current: Json, history: RevisionHistory) -> None:
        now, seconds, update = self._store.now, owner["spec"].get("minReadySeconds", 0), history.update
        ready = [pod for pod in pods if podstate.is_running_and_ready(pod)]
        not_terminating = [pod for pod in pods if not podstate.is_terminating(pod)]
        of_current = sum(revisions.get_revision_hash(pod) == get_name(current) for pod in not_terminating)
        of_update = sum(revisions.get_revision_hash(pod) == get_name(update) for pod in not_terminating)
        strategy = owner["spec"].get("updateStrategy") or {}
        if strategy.get("type", "RollingUpdate") == "RollingUpdate" and of_update == len(pods) == get_replicas(
            owner
        ) == len(ready):
            current, of_current = update, of_update
        status: Json = {
            "observedGeneration": owner["metadata"]["generation"],
            "replicas": len(pods),
            "currentRevision": get_name(current),
            "updateRevision": get_name(update),
            "collisionCount": history.collisions,
            "availableReplicas": sum(podstate.is_available(pod, seconds, now) for pod in ready),
        }
        counters = {"readyReplicas": len(ready), "currentReplicas": of_current, "updatedReplicas": of_update}
        status |= {key: value for key, value in counters.items() if value}
        self._store.update(_RESOURCE, {**owner, "status": status}, subresource="status")


def _format_full_name(owner: Json) -> str:
    return f"{get_namespace(owner)}/{get_name(owner)}"


def _get_ordinal(owner: Json, pod: Json) -> int:
    """Return the pod's number, or -1 for an adopted pod of another name."""
    prefix, _, number = get_name(pod).rpartition("-")
    return int(number) if prefix == get_name(owner) and number.isdecimal() else -1


def _get_partition(owner: Json) -> int:
    """Return the first ordinal that may be of the update revision."""
    strategy = owner["spec"].get("updateStrategy") or {}
    start = (owner["spec"].get("ordinals") or {}).get("start", 0)
    if strategy.get("type", "RollingUpdate") != "RollingUpdate":
        return 0
    return int(start) + int((strategy.get("rollingUpdate") or {}).get("partition") or 0)
