"""Pods that must leave their node: they do not tolerate its taints, or it is no more (tainteviction, podgc)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from bot.demo.controllers.conditions import set_condition_in_place
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.placement import tolerates
from bot.demo.controllers.podstate import is_terminating
from bot.demo.objects import Json, get_name, get_namespace
from bot.demo.store import ObjectStore, StoreEvent


class EvictionController:
    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._events = EventRecorder(store, "taint-eviction-controller")
        self._tainted_since: dict[
            str, datetime
        ] = {}  # pod uid → since when its node has a taint that it tolerates for a while

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == "pods":
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource == "nodes":
            node_pods = (
                pod for pod in self._store.list("pods") if pod["spec"].get("nodeName") == get_name(event.object)
            )
            yield from ((get_namespace(pod), get_name(pod)) for pod in node_pods)

    def reconcile(self, key: Key) -> float | None:
        pod = self._store.find("pods", *key)
        if pod is None or is_terminating(pod) or not pod["spec"].get("nodeName"):
            return None
        uid, node = pod["metadata"]["uid"], self._store.find("nodes", "", pod["spec"]["nodeName"])
        seconds = (
            self._delays.node_grace
            if node is None
            else self._compute_toleration_seconds(pod, node["spec"].get("taints") or ())
        )
        if seconds is None:
            if self._tainted_since.pop(uid, None) is not None:
                message = f"Cancelling deletion of Pod {'/'.join(key)}"
                self._events.record(pod, "Normal", "TaintManagerEviction", message)
            return None
        since = self._tainted_since.setdefault(uid, self._store.now)
        seconds_left = (since + timedelta(seconds=seconds) - self._store.now).total_seconds()
        if seconds_left > 0:
            return seconds_left
        del self._tainted_since[uid]
        if node is None:
            self._evict_pod(pod, "DeletionByPodGC", "PodGC: node no longer exists", grace=0)
        else:
            message = f"Marking for deletion Pod {'/'.join(key)}"
            self._events.record(pod, "Normal", "TaintManagerEviction", message)
            self._evict_pod(pod, "DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint")
        return None

    def _compute_toleration_seconds(self, pod: Json, taints: Sequence[Json]) -> float | None:
        """Return the seconds that a pod may stay under a node's taints; None: for ever."""
        evicting = [taint for taint in taints if taint["effect"] == "NoExecute"]
        used = []
        for taint in evicting:
            matching = next(
                (toleration for toleration in pod["spec"].get("tolerations") or () if tolerates(toleration, taint)),
                None,
            )
            if matching is None:
                return 0
            used.append(matching)
        limits = [
            toleration["tolerationSeconds"] for toleration in used if toleration.get("tolerationSeconds") is not None
        ]
        return max(0, min(limits)) * self._delays.toleration if limits else None

    def _evict_pod(self, pod: Json, reason: str, message: str, *, grace: int | None = None) -> None:
        status, now = pod.get("status") or {}, self._store.now
        existing = status.get("conditions") or ()
        conditions = set_condition_in_place(existing, "DisruptionTarget", "True", now, reason=reason, message=message)
        self._store.update("pods", {**pod, "status": {**status, "conditions": conditions}}, subresource="status")
        self._store.delete("pods", get_namespace(pod), get_name(pod), grace=grace)
