"""Events: what controllers tell people, with repeats counted on one event, and forgotten after an hour."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta
from hashlib import sha256
from typing import Literal

from bot.demo.controllers.loop import Key
from bot.demo.objects import Json, format_time, get_name, get_namespace, parse_time
from bot.demo.store import ObjectStore, StoreEvent

RETENTION = timedelta(hours=1)  # kube-apiserver --event-ttl

EventKind = Literal["Normal", "Warning"]


@dataclass(frozen=True, slots=True)
class EventRecorder:
    """Writes events as one component; ``host`` is the kubelet's node."""

    store: ObjectStore
    component: str
    host: str = ""

    def with_host(self, host: str) -> EventRecorder:
        return EventRecorder(self.store, self.component, host)

    def record(self, obj: Json, kind: EventKind, reason: str, message: str, *, field: str = "") -> None:
        """Record that something happened to an object; ``field`` is the part, such as ``spec.containers{web}``.

        A repeat raises the count and the last time of the event there is (client-go's EventCorrelator). The name is
        made from what makes two events the same, so finding it needs no search.
        """
        meta = obj["metadata"]
        namespace = get_namespace(obj) or "default"
        namespace_object = self.store.find("namespaces", "", namespace)
        if namespace_object is None or namespace_object["metadata"].get("deletionTimestamp"):
            return  # the server would refuse it
        involved: Json = {
            "kind": obj["kind"],
            "namespace": get_namespace(obj),
            "name": get_name(obj),
            "uid": meta["uid"],
            "apiVersion": obj["apiVersion"],
            "resourceVersion": meta["resourceVersion"],
            "fieldPath": field,
        }
        identity = "\n".join((meta["uid"], kind, reason, message, field, self.component, self.host))
        name = f"{get_name(obj)}.{sha256(identity.encode()).hexdigest()[:16]}"
        now = format_time(self.store.now)
        existing = self.store.find("events", namespace, name)
        if existing is not None:
            self.store.update("events", {**existing, "count": existing["count"] + 1, "lastTimestamp": now})
            return
        self.store.create(
            "events",
            {
                "apiVersion": "v1",
                "kind": "Event",
                "metadata": {"name": name, "namespace": namespace},
                "involvedObject": {key: value for key, value in involved.items() if value},
                "reason": reason,
                "message": message,
                "source": {"component": self.component} | ({"host": self.host} if self.host else {}),
                "firstTimestamp": now,
                "lastTimestamp": now,
                "count": 1,
                "type": kind,
                "eventTime": None,
                "reportingComponent": self.component,
                "reportingInstance": self.host,
            },
        )


class EventExpiry:
    """Deletes events that nothing has added to for an hour."""

    def __init__(self, store: ObjectStore) -> None:
        self._store = store

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == "events" and event.type == "ADDED":
            yield get_namespace(event.object), get_name(event.object)

    def reconcile(self, key: Key) -> float | None:
        event = self._store.find("events", *key)
        if event is None:
            return None
        last = event.get("lastTimestamp") or event.get("eventTime") or event["metadata"]["creationTimestamp"]
        seconds_left = (parse_time(last) + RETENTION - self._store.now).total_seconds()
        if seconds_left > 0:
            return seconds_left
        self._store.delete("events", *key)
        return None
