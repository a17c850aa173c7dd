"""The scheduler: binds each pod to the node where it fits best, or says why it fits nowhere."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

from bot.demo.controllers import placement
from bot.demo.controllers.conditions import set_condition_in_place
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import get_controller_ref
from bot.demo.controllers.placement import Capacity
from bot.demo.controllers.podstate import get_phase
from bot.demo.objects import Json, get_annotations, get_name, get_namespace
from bot.demo.store import ObjectStore, StoreEvent

SELECTED_NODE = "volume.kubernetes.io/selected-node"

_CLAIMS = "persistentvolumeclaims"
_CLASSES = "storageclasses.storage.k8s.io"


class Scheduler:
    """Tracks each node's usage from events, so that placing a pod takes time per node, not per pod."""

    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._events = EventRecorder(store, "default-scheduler")
        self._placements: dict[str, tuple[str, str, Capacity]] = {}  # pod uid → node, owner uid, what it takes
        self._used: dict[str, Capacity] = {}
        self._siblings: Counter[tuple[str, str]] = Counter()  # (owner uid, node) → pods

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource != "pods":
            return
        pod = event.object
        if event.type == "DELETED" or get_phase(pod) in {"Succeeded", "Failed"}:
            self._untrack_pod(pod)
        elif pod["spec"].get("nodeName"):
            self._track_pod(pod)
        else:
            yield get_namespace(pod), get_name(pod)

    def reconcile(self, key: Key) -> float | None:
        pod = self._store.find("pods", *key)
        if pod is None or pod["spec"].get("nodeName") or pod["metadata"].get("deletionTimestamp"):
            return None
        nodes = self._store.list("nodes")
        problems: Counter[str] = Counter()
        eligible_nodes = [node for node in nodes if self._can_fit(pod, node, problems)]
        missing = self._find_volume_problem(pod)
        if missing is not None or not eligible_nodes:
            reasons_text = missing or ", ".join(f"{count} {reason}" for reason, count in sorted(problems.items()))
            self._mark_unschedulable(pod, len(nodes), reasons_text)
            return self._delays.retry
        node = min(eligible_nodes, key=lambda candidate: self._rank_node(pod, candidate))
        if self._wait_for_volumes(pod, node):
            return self._delays.provision
        self._bind_pod(pod, node)
        return None

    def _can_fit(self, pod: Json, node: Json, problems: Counter[str]) -> bool:
        free = placement.get_allocatable(node) - self._used.get(get_name(node), Capacity())
        mismatch = placement.explain_mismatch(pod, node)
        reasons = (
            [mismatch] if mismatch is not None else placement.list_shortages(placement.compute_pod_requests(pod), free)
        )
        problems.update(reasons)
        return not reasons

    def _rank_node(self, pod: Json, node: Json) -> tuple[int, float, str]:
        """Rank nodes: siblings apart first, then the emptiest."""
        name = get_name(node)
        used, capacity = self._used.get(name, Capacity()), placement.get_allocatable(node)
        load = (
            float(used.cpu / capacity.cpu + used.memory / capacity.memory) if capacity.cpu and capacity.memory else 0.0
        )
        return self._siblings[_get_owner_uid(pod), name], load, name

    def _mark_unschedulable(self, pod: Json, nodes: int, reasons_text: str) -> None:
        message = f"0/{nodes} nodes are available: {reasons_text}."
        status = pod.get("status", {})
        conditions = set_condition_in_place(
            status.get("conditions") or (),
            "PodScheduled",
            "False",
            self._store.now,
            reason="Unschedulable",
            message=message,
        )
        self._store.update("pods", {**pod, "status": {**status, "conditions": conditions}}, subresource="status")
        self._events.record(pod, "Warning", "FailedScheduling", message)

    def _bind_pod(self, pod: Json, node: Json) -> None:
        bound_pod = self._store.update("pods", {**pod, "spec": {**pod["spec"], "nodeName": get_name(node)}})
        status = bound_pod.get("status", {})
        conditions = set_condition_in_place(
            [entry for entry in status.get("conditions") or () if entry["type"] != "PodScheduled"],
            "PodScheduled",
            "True",
            self._store.now,
        )
        self._store.update("pods", {**bound_pod, "status": {**status, "conditions": conditions}}, subresource="status")
        self._track_pod(bound_pod)
        message = f"Successfully assigned {get_namespace(pod)}/{get_name(pod)} to {get_name(node)}"
        self._events.record(pod, "Normal", "Scheduled", message)

    # -- volumes -------------------------------------------------------------------------------------------------------

    def _list_unbound_claims(self, pod: Json) -> Sequence[tuple[str, Json | None]]:
        claims = [(name, self._store.find(_CLAIMS, get_namespace(pod), name)) for name in list_claim_names(pod)]
        return [
            (name, claim) for name, claim in claims if claim is None or claim.get("status", {}).get("phase") != "Bound"
        ]

    def _is_waiting_for_consumer(self, claim: Json) -> bool:
        """Whether the claim's volume is only made when a pod's node is known."""
        storage = self._store.find(_CLASSES, "", claim["spec"].get("storageClassName") or "")
        return storage is not None and storage.get("volumeBindingMode") == "WaitForFirstConsumer"

    def _find_volume_problem(self, pod: Json) -> str | None:
        for name, claim in self._list_unbound_claims(pod):
            if claim is None:
                return f'persistentvolumeclaim "{name}" not found'
            if not self._is_waiting_for_consumer(claim):
                return "pod has unbound immediate PersistentVolumeClaims"
        return None

    def _wait_for_volumes(self, pod: Json, node: Json) -> bool:
        """Tell the waiting claims which node it will be; return whether there are any."""
        claims = [claim for _, claim in self._list_unbound_claims(pod) if claim is not None]
        for claim in claims:
            annotations = {**get_annotations(claim), SELECTED_NODE: get_name(node)}
            self._store.update(_CLAIMS, {**claim, "metadata": {**claim["metadata"], "annotations": annotations}})
        return bool(claims)

    # -- what is taken -------------------------------------------------------------------------------------------------

    def _track_pod(self, pod: Json) -> None:
        uid, node = pod["metadata"]["uid"], pod["spec"]["nodeName"]
        if uid in self._placements:
            return
        requests = placement.compute_pod_requests(pod)
        self._placements[uid] = node, _get_owner_uid(pod), requests
        self._used[node] = self._used.get(node, Capacity()) + requests
        self._siblings[_get_owner_uid(pod), node] += 1

    def _untrack_pod(self, pod: Json) -> None:
        entry = self._placements.pop(pod["metadata"]["uid"], None)
        if entry is not None:
            node, owner, requests = entry
            self._used[node] -= requests
            self._siblings[owner, node] -= 1
            if not self._siblings[owner, node]:
                del self._siblings[owner, node]


def list_claim_names(pod: Json) -> list[str]:
    """Return the names of the volume claims a pod uses."""
    sources = (volume.get("persistentVolumeClaim") for volume in pod["spec"].get("volumes") or ())
    return [source["claimName"] for source in sources if source]


def _get_owner_uid(pod: Json) -> str:
    owner = get_controller_ref(pod)
    return str(owner["uid"]) if owner is not None else ""
