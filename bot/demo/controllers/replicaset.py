"""ReplicaSets: so many pods of one template, no more and no fewer (pkg/controller/replicaset)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

from bot.demo.controllers import podstate
from bot.demo.controllers.conditions import find_condition, without_condition
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import adopt_orphans, find_owner_keys, get_controller_ref, list_owned
from bot.demo.controllers.surge import get_replicas
from bot.demo.controllers.template import CreatePod, build_pod
from bot.demo.objects import Json, format_time, get_labels, get_name, get_namespace
from bot.demo.status import ApiError
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "replicasets.apps"

_BURST = 20  # pods created per pass; each one triggers another pass


class ReplicaSetController:
    def __init__(self, store: ObjectStore, create_pod: CreatePod, *, retry: float) -> None:
        self._store = store
        self._create_pod = create_pod
        self._retry = retry
        self._events = EventRecorder(store, "replicaset-controller")

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _RESOURCE:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource == "pods":
            yield from find_owner_keys(self._store, event, "ReplicaSet", _RESOURCE)

    def reconcile(self, key: Key) -> float | None:
        replica_set = self._store.find(_RESOURCE, *key)
        if replica_set is None:
            return None
        adopt_orphans(self._store, replica_set, "pods")
        before = self._list_active_pods(replica_set)
        failure = None
        if not replica_set["metadata"].get("deletionTimestamp"):
            failure = self._adjust_pods(replica_set, before)
        now, seconds = self._store.now, replica_set["spec"].get("minReadySeconds", 0)
        active = self._list_active_pods(replica_set)
        self._write_status(replica_set, active, failure, len(before))
        return self._retry if failure else podstate.find_next_available(active, seconds, now)

    def _list_active_pods(self, replica_set: Json) -> list[Json]:
        return [pod for pod in list_owned(self._store, replica_set, "pods") if podstate.is_active(pod)]

    def _adjust_pods(self, replica_set: Json, active: Sequence[Json]) -> ApiError | None:
        """Create or delete what is missing or too much; return the server's refusal, if it refused."""
        surplus = len(active) - get_replicas(replica_set)
        try:
            for _ in range(min(-surplus, _BURST)):
                pod = self._create_pod(build_pod(replica_set, replica_set["spec"]["template"]))
                self._events.record(replica_set, "Normal", "SuccessfulCreate", f"Created pod: {get_name(pod)}")
        except ApiError as refusal:
            self._events.record(replica_set, "Warning", "FailedCreate", f"Error creating: {refusal.message}")
            return refusal
        if surplus > 0:
            for pod in podstate.sort_for_deletion(active, self._count_pods_by_node(replica_set))[:surplus]:
                self._store.delete("pods", get_namespace(pod), get_name(pod))
                self._events.record(replica_set, "Normal", "SuccessfulDelete", f"Deleted pod: {get_name(pod)}")
        return None

    def _count_pods_by_node(self, replica_set: Json) -> Counter[str]:
        """Count the active pods of the same owner (all ReplicaSets of a deployment) by node."""
        owner = get_controller_ref(replica_set)
        parent = self._store.find_by_uid(owner["uid"]) if owner is not None else None
        siblings = list_owned(self._store, parent, _RESOURCE) if parent is not None else [replica_set]
        return Counter(
            pod["spec"].get("nodeName", "") for sibling in siblings for pod in self._list_active_pods(sibling)
        )

    def _write_status(self, replica_set: Json, active: Sequence[Json], failure: ApiError | None, before: int) -> None:
        now, seconds = self._store.now, replica_set["spec"].get("minReadySeconds", 0)
        template = replica_set["spec"]["template"]["metadata"].get("labels") or {}
        status: Json = {"replicas": len(active), "observedGeneration": replica_set["metadata"]["generation"]}
        counters = {
            "fullyLabeledReplicas": sum(template.items() <= get_labels(pod).items() for pod in active),
            "readyReplicas": sum(podstate.is_ready(pod) for pod in active),
            "availableReplicas": sum(podstate.is_available(pod, seconds, now) for pod in active),
        }
        status |= {counter: number for counter, number in counters.items() if number}
        status["terminatingReplicas"] = sum(
            podstate.is_terminating(pod) for pod in list_owned(self._store, replica_set, "pods")
        )
        conditions: Sequence[Json] = replica_set.get("status", {}).get("conditions") or ()
        if failure is None:
            conditions = without_condition(conditions, "ReplicaFailure")
        elif find_condition(conditions, "ReplicaFailure") is None:
            conditions = [
                *conditions,
                {
                    "type": "ReplicaFailure",
                    "status": "True",
                    "lastTransitionTime": format_time(now),
                    "reason": "FailedCreate" if before < get_replicas(replica_set) else "FailedDelete",
                    "message": failure.message,
                },
            ]
        if conditions:
            status["conditions"] = list(conditions)
        self._store.update(_RESOURCE, {**replica_set, "status": status}, subresource="status")
