"""Nodes: what is said of one that no longer answers, and the taints that keep pods away (pkg/controller/nodelifecycle).

The kubelets of the embedded cluster send no heartbeats: whether a node answers is read from what is broken on purpose.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta

from bot.demo import faults
from bot.demo.controllers.conditions import get_condition, set_condition_in_place
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.podstate import is_ready
from bot.demo.objects import Json, format_time, get_name
from bot.demo.seed_nodes import HEALTHY_CONDITIONS
from bot.demo.store import ObjectStore, StoreEvent

_READY_TAINTS = {"False": "node.kubernetes.io/not-ready", "Unknown": "node.kubernetes.io/unreachable"}
_UNSCHEDULABLE = "node.kubernetes.io/unschedulable"
_MANAGED_TAINTS = frozenset({*_READY_TAINTS.values(), _UNSCHEDULABLE})


class NodeController:
    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._events = EventRecorder(store, "node-controller")
        self._silent_since: dict[str, datetime] = {}  # since when a node has not answered

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == "nodes":
            yield "", get_name(event.object)
        elif faults.is_fault_change(event):
            yield from (("", get_name(node)) for node in self._store.list("nodes"))

    def reconcile(self, key: Key) -> float | None:
        node = self._store.find("nodes", *key)
        if node is None:
            return None
        name, wait = key[1], None
        if not faults.is_node_down(self._store, name):
            self._silent_since.pop(name, None)
            node = self._mark_reachable(node)
        else:
            since = self._silent_since.setdefault(name, self._store.now)
            seconds_left = (since + timedelta(seconds=self._delays.node_grace) - self._store.now).total_seconds()
            if seconds_left > 0:
                wait = seconds_left
            else:
                node = self._mark_unreachable(node)
        self._sync_taints(node)
        return wait

    def _mark_reachable(self, node: Json) -> Json:
        """Let the kubelet of a node that is back tell its state again."""
        ready = get_condition(node, "Ready")
        if ready is None or ready["status"] != "Unknown":
            return node
        node = self._write_conditions(
            node, {kind: (status, reason, message) for kind, status, reason, message in HEALTHY_CONDITIONS}
        )
        event_message = f"Node {get_name(node)} status is now: NodeReady"
        EventRecorder(self._store, "kubelet", get_name(node)).record(node, "Normal", "NodeReady", event_message)
        return node

    def _mark_unreachable(self, node: Json) -> Json:
        ready = get_condition(node, "Ready")
        if ready is not None and ready["status"] == "Unknown":
            return node
        unknown = ("Unknown", "NodeStatusUnknown", "Kubelet stopped posting node status.")
        node = self._write_conditions(node, {kind: unknown for kind, *_ in HEALTHY_CONDITIONS})
        event_message = f"Node {get_name(node)} status is now: NodeNotReady"
        self._events.record(node, "Normal", "NodeNotReady", event_message)
        for pod in self._store.list("pods"):
            if pod["spec"].get("nodeName") == get_name(node) and is_ready(pod):
                self._mark_unready(pod)
        return node

    def _mark_unready(self, pod: Json) -> None:
        """Take a pod out of service whose node does not answer; its containers may still run."""
        conditions = [
            {**entry, "status": "False", "lastTransitionTime": format_time(self._store.now)}
            if entry["type"] == "Ready"
            else entry
            for entry in pod["status"]["conditions"]
        ]
        self._store.update("pods", {**pod, "status": {**pod["status"], "conditions": conditions}}, subresource="status")
        self._events.record(pod, "Warning", "NodeNotReady", "Node is not ready")

    def _write_conditions(self, node: Json, states: Mapping[str, tuple[str, str, str]]) -> Json:
        now = self._store.now
        conditions: Sequence[Json] = node["status"].get("conditions") or ()
        heartbeats = {entry["type"]: entry.get("lastHeartbeatTime") for entry in conditions}
        for kind, (status, reason, message) in states.items():
            conditions = set_condition_in_place(conditions, kind, status, now, reason=reason, message=message)
        updated = [
            {key: value for key, value in entry.items() if key != "lastProbeTime"}
            | {"lastHeartbeatTime": heartbeats.get(entry["type"]) if entry["status"] == "Unknown" else format_time(now)}
            for entry in conditions
        ]
        return self._store.update(
            "nodes", {**node, "status": {**node["status"], "conditions": updated}}, subresource="status"
        )

    # -- taints --------------------------------------------------------------------------------------------------------

    def _sync_taints(self, node: Json) -> None:
        """Give the node the taints of its state, and take away those of another one."""
        desired = []
        ready = get_condition(node, "Ready")
        if ready is not None and (key := _READY_TAINTS.get(ready["status"])) is not None:
            desired = [(key, "NoSchedule"), (key, "NoExecute")]
        if node["spec"].get("unschedulable"):
            desired.append((_UNSCHEDULABLE, "NoSchedule"))
        taints = node["spec"].get("taints") or []
        existing = {(taint["key"], taint["effect"]): taint for taint in taints if taint["key"] in _MANAGED_TAINTS}
        if set(existing) == set(desired):
            return
        now = format_time(self._store.now)
        others = [taint for taint in taints if taint["key"] not in _MANAGED_TAINTS]
        managed = [
            existing.get(key_effect) or {"key": key_effect[0], "effect": key_effect[1], "timeAdded": now}
            for key_effect in desired
        ]
        spec = {key: value for key, value in node["spec"].items() if key != "taints"}
        self._store.update(
            "nodes", {**node, "spec": {**spec, **({"taints": all_} if (all_ := [*others, *managed]) else {})}}
        )
