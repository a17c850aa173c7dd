"""DaemonSets: one pod on every node that fits (pkg/controller/daemon)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bot.demo.controllers import placement, podstate, revisions
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import adopt_orphans, find_owner_keys, list_owned
from bot.demo.controllers.surge import resolve_pod_count
from bot.demo.controllers.template import CreatePod, build_pod
from bot.demo.objects import Json, get_annotations, get_labels, get_name, get_namespace
from bot.demo.status import ApiError
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "daemonsets.apps"

# The tolerations of every daemon pod: AddOrUpdateDaemonPodTolerations, pkg/controller/daemon/util.
_TOLERATIONS: tuple[Json, ...] = (
    {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute"},
    {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"},
    {"key": "node.kubernetes.io/disk-pressure", "operator": "Exists", "effect": "NoSchedule"},
    {"key": "node.kubernetes.io/memory-pressure", "operator": "Exists", "effect": "NoSchedule"},
    {"key": "node.kubernetes.io/pid-pressure", "operator": "Exists", "effect": "NoSchedule"},
    {"key": "node.kubernetes.io/unschedulable", "operator": "Exists", "effect": "NoSchedule"},
)


class DaemonSetController:
    def __init__(self, store: ObjectStore, create_pod: CreatePod, *, retry: float) -> None:
        self._store = store
        self._create_pod = create_pod
        self._retry = retry
        self._events = EventRecorder(store, "daemonset-controller")

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _RESOURCE:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource in {"pods", "controllerrevisions.apps"}:
            yield from find_owner_keys(self._store, event, "DaemonSet", _RESOURCE)
        elif event.resource == "nodes":
            yield from ((get_namespace(daemon_set), get_name(daemon_set)) for daemon_set in self._store.list(_RESOURCE))

    def reconcile(self, key: Key) -> float | None:
        owner = self._store.find(_RESOURCE, *key)
        if owner is None:
            return None
        adopt_orphans(self._store, owner, "pods")
        history = revisions.sync_history(self._store, owner, revisions.HASH_LABEL)
        update_hash = get_labels(history.update)[revisions.HASH_LABEL]
        eligible_nodes = self._find_eligible_nodes(owner)
        wait: float | None = None
        if not owner["metadata"].get("deletionTimestamp"):
            try:
                self._place_pods(owner, eligible_nodes, update_hash)
                self._replace_old_pods(owner, eligible_nodes, update_hash)
            except ApiError:
                wait = self._retry  # the refusal is told as an event where it happened
        pods = list_owned(self._store, owner, "pods")
        self._write_status(owner, eligible_nodes, update_hash, history.collisions)
        used = {revisions.get_revision_hash(pod) for pod in pods}
        live = {
            get_name(revision) for revision in history.all if get_labels(revision).get(revisions.HASH_LABEL) in used
        }
        revisions.truncate_history(self._store, owner, history.all, live | {get_name(history.update)})
        return wait or podstate.find_next_available(pods, owner["spec"].get("minReadySeconds", 0), self._store.now)

    def _find_eligible_nodes(self, owner: Json) -> frozenset[str]:
        """Return the names of the nodes where a pod of this DaemonSet belongs."""
        pod = self._build_pod(owner, "", "")
        del pod["spec"]["affinity"]
        if owner["spec"]["template"]["spec"].get("affinity"):
            pod["spec"]["affinity"] = owner["spec"]["template"]["spec"]["affinity"]
        return frozenset(
            get_name(node) for node in self._store.list("nodes") if placement.explain_mismatch(pod, node) is None
        )

    def _group_pods_by_node(self, owner: Json) -> dict[str, list[Json]]:
        """Return the pods by the node they are on or bound for, oldest first."""
        by_node: dict[str, list[Json]] = {}
        for pod in list_owned(self._store, owner, "pods"):
            by_node.setdefault(_get_target_node(pod), []).append(pod)
        return by_node

    # -- one pod a node ------------------------------------------------------------------------------------------------

    def _place_pods(self, owner: Json, eligible_nodes: frozenset[str], update_hash: str) -> None:
        by_node = self._group_pods_by_node(owner)
        for node in sorted(eligible_nodes):
            pods = by_node.get(node, [])
            for pod in pods:
                if podstate.get_phase(pod) in {"Failed", "Succeeded"} and not podstate.is_terminating(pod):
                    message = f"Found failed daemon pod {get_namespace(pod)}/{get_name(pod)} on node {node}"
                    self._events.record(owner, "Warning", "FailedDaemonPod", f"{message}, will try to kill it")
                    self._delete_pod(owner, pod)
            if not pods:
                self._create_on_node(owner, node, update_hash)
        for node, pods in by_node.items():
            active = [pod for pod in pods if podstate.is_active(pod)]
            surplus = (
                active
                if node not in eligible_nodes
                else []
                if _compute_max_surge(owner, len(eligible_nodes))
                else active[1:]
            )
            for pod in surplus:
                self._delete_pod(owner, pod)

    def _replace_old_pods(self, owner: Json, eligible_nodes: frozenset[str], update_hash: str) -> None:
        """Go on with a rolling update: never more nodes without a good pod, or with two, than allowed."""
        strategy = owner["spec"].get("updateStrategy") or {}
        if strategy.get("type", "RollingUpdate") != "RollingUpdate":
            return
        seconds, now = owner["spec"].get("minReadySeconds", 0), self._store.now
        surge = _compute_max_surge(owner, len(eligible_nodes))
        allowed = surge or _compute_max_unavailable(owner, len(eligible_nodes))
        good: list[Json] = []  # old pods that serve, each on a node without a new one
        for node, pods in sorted(self._group_pods_by_node(owner).items()):
            active = [pod for pod in pods if podstate.is_active(pod)]
            fresh = [pod for pod in active if revisions.get_revision_hash(pod) == update_hash]
            stale = [pod for pod in active if revisions.get_revision_hash(pod) != update_hash]
            if node not in eligible_nodes:
                continue
            if fresh and podstate.is_available(fresh[0], seconds, now):
                for pod in stale:
                    self._delete_pod(owner, pod)
            elif fresh or not stale:
                allowed -= 1
            elif podstate.is_available(stale[0], seconds, now):
                good.append(stale[0])
            else:
                self._delete_pod(owner, stale[0])
                allowed -= 0 if surge else 1
        for pod in good[: max(0, allowed)]:
            if surge:
                self._create_on_node(owner, _get_target_node(pod), update_hash)
            else:
                self._delete_pod(owner, pod)

    # -- pods ----------------------------------------------------------------------------------------------------------

    def _build_pod(self, owner: Json, node: str, update_hash: str) -> Json:
        pod = build_pod(owner, owner["spec"]["template"])
        pod["metadata"]["labels"] |= {revisions.HASH_LABEL: update_hash}
        generation = get_annotations(owner).get("deprecated.daemonset.template.generation")
        if generation is not None:
            pod["metadata"]["labels"]["pod-template-generation"] = generation
        pod["spec"]["tolerations"] = [*(pod["spec"].get("tolerations") or ()), *_TOLERATIONS]
        field = {"key": "metadata.name", "operator": "In", "values": [node]}
        affinity = {**(pod["spec"].get("affinity") or {})}
        affinity["nodeAffinity"] = {
            **(affinity.get("nodeAffinity") or {}),
            "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchFields": [field]}]},
        }
        pod["spec"]["affinity"] = affinity
        return pod

    def _create_on_node(self, owner: Json, node: str, update_hash: str) -> None:
        try:
            pod = self._create_pod(self._build_pod(owner, node, update_hash))
        except ApiError as refusal:
            self._events.record(owner, "Warning", "FailedCreate", f"Error creating: {refusal.message}")
            raise
        self._events.record(owner, "Normal", "SuccessfulCreate", f"Created pod: {get_name(pod)}")

    def _delete_pod(self, owner: Json, pod: Json) -> None:
        self._store.delete("pods", get_namespace(pod), get_name(pod))
        self._events.record(owner, "Normal", "SuccessfulDelete", f"Deleted pod: {get_name(pod)}")

    # -- status --------------------------------------------------------------------------------------------------------

    def _write_status(self, owner: Json, eligible_nodes: frozenset[str], update_hash: str, collisions: int) -> None:
        seconds, now = owner["spec"].get("minReadySeconds", 0), self._store.now
        placed: Mapping[str, Sequence[Json]] = {
            node: active
            for node, pods in self._group_pods_by_node(owner).items()
            if (active := [pod for pod in pods if podstate.is_active(pod)])
        }
        scheduled = [
            max(pods, key=lambda pod: podstate.is_ready(pod)) for node, pods in placed.items() if node in eligible_nodes
        ]
        available = sum(podstate.is_available(pod, seconds, now) for pod in scheduled)
        fresh = sum(
            any(revisions.get_revision_hash(pod) == update_hash for pod in pods)
            for node, pods in placed.items()
            if node in eligible_nodes
        )
        status: Json = {
            "observedGeneration": owner["metadata"]["generation"],
            "currentNumberScheduled": len(scheduled),
            "desiredNumberScheduled": len(eligible_nodes),
            "numberMisscheduled": sum(node not in eligible_nodes for node in placed),
            "numberReady": sum(podstate.is_ready(pod) for pod in scheduled),
        }
        counters = {
            "updatedNumberScheduled": fresh,
            "numberAvailable": available,
            "numberUnavailable": len(eligible_nodes) - available,
            "collisionCount": collisions,
        }
        status |= {key: value for key, value in counters.items() if value}
        self._store.update(_RESOURCE, {**owner, "status": status}, subresource="status")


def _get_target_node(pod: Json) -> str:
    """Return the node a daemon pod is on, or the one its affinity names."""
    if pod["spec"].get("nodeName"):
        return str(pod["spec"]["nodeName"])
    affinity = (pod["spec"].get("affinity") or {}).get("nodeAffinity") or {}
    terms = affinity.get("requiredDuringSchedulingIgnoredDuringExecution", {}).get("nodeSelectorTerms") or ()
    fields = [field for term in terms for field in term.get("matchFields") or ()]
    return str(fields[0]["values"][0]) if fields else ""


def _get_rolling_update(owner: Json) -> Json:
    rolling_update: Json = (owner["spec"].get("updateStrategy") or {}).get("rollingUpdate") or {}
    return rolling_update


def _compute_max_surge(owner: Json, nodes: int) -> int:
    return resolve_pod_count(_get_rolling_update(owner).get("maxSurge"), nodes, up=True)


def _compute_max_unavailable(owner: Json, nodes: int) -> int:
    """Return how many nodes may lack a pod. A percentage is rounded up, and progress must stay possible."""
    return resolve_pod_count(_get_rolling_update(owner).get("maxUnavailable", 1), nodes, up=True) or 1
