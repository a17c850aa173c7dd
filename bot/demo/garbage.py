"""What follows a deletion: owned objects are collected, namespaces emptied, quotas and budgets counted."""

from __future__ import annotations

import logging

from bot.demo import budgets, quota
from bot.demo.kinds import list_stored_kinds
from bot.demo.objects import Json, deep_copy, get_name, get_namespace
from bot.demo.status import Conflict, NotFound
from bot.demo.store import ObjectStore, StoreEvent

_log = logging.getLogger(__name__)

FOREGROUND = "foregroundDeletion"
ORPHAN = "orphan"


class GarbageCollector:
    """Follows the store and cleans up behind it, as kube-controller-manager's garbage collector does."""

    def __init__(self, store: ObjectStore) -> None:
        self._store = store

    async def run(self) -> None:
        """Work until cancelled."""
        changes = self._store.subscribe()
        try:
            self._sweep_all()
            async for event in changes:
                try:
                    self._handle_event(event)
                except Exception:  # noqa: BLE001  # one odd object must not end the cleaning for all
                    _log.exception("could not clean up after %s %s", event.resource, get_name(event.object))
        finally:
            changes.close()

    def _sweep_all(self) -> None:
        """Look at everything once: a seed may hold orphans and half-deleted objects."""
        for kind in list_stored_kinds():
            for obj in self._store.list(kind.resource):
                self._handle_event(StoreEvent("ADDED", kind.resource, obj, None, 0))

    def _handle_event(self, event: StoreEvent) -> None:
        obj, meta = event.object, event.object["metadata"]
        if event.type == "DELETED":
            for resource, dependent in self._store.list_dependents(meta["uid"]):
                self._check_owners(resource, dependent)
            for reference in meta.get("ownerReferences") or ():
                self._release_owner(reference["uid"])
            if (namespace := get_namespace(obj)) and self._is_terminating(namespace):
                self._empty_namespace(namespace)
        else:
            if meta.get("ownerReferences"):
                self._check_owners(event.resource, obj)
            if meta.get("deletionTimestamp"):
                self._run_finalizers(event.resource, obj)
        if event.resource in {"pods", "resourcequotas", "persistentvolumeclaims"}:
            quota.refresh_status(self._store, get_namespace(obj))
        if event.resource in {"pods", "poddisruptionbudgets.policy"}:
            budgets.refresh_status(self._store, get_namespace(obj))

    def _check_owners(self, resource: str, obj: Json) -> None:
        """Delete an object none of whose owners is left, or drop the references to those that are gone."""
        current = self._store.find(resource, get_namespace(obj), get_name(obj))
        if current is None or current["metadata"]["uid"] != obj["metadata"]["uid"]:
            return
        references = current["metadata"].get("ownerReferences") or []
        alive = [reference for reference in references if self._store.find_by_uid(reference["uid"]) is not None]
        if references and not alive:
            self._delete(resource, current)
        elif len(alive) < len(references):
            updated = deep_copy(current)
            updated["metadata"]["ownerReferences"] = alive
            self._store.update(resource, updated)

    def _run_finalizers(self, resource: str, obj: Json) -> None:
        """Do what the finalizers of a deleted object wait for."""
        finalizers = obj["metadata"].get("finalizers") or []
        if resource == "namespaces":
            self._empty_namespace(get_name(obj))
        if ORPHAN in finalizers:
            self._orphan_dependents(obj["metadata"]["uid"])
            self._remove_finalizer(resource, obj, ORPHAN)
        if FOREGROUND in finalizers:
            for kind, dependent in self._store.list_dependents(obj["metadata"]["uid"]):
                self._delete(kind, dependent)
            self._release_owner(obj["metadata"]["uid"])

    def _orphan_dependents(self, uid: str) -> None:
        for resource, dependent in self._store.list_dependents(uid):
            updated = deep_copy(dependent)
            meta = updated["metadata"]
            remaining = [reference for reference in meta["ownerReferences"] if reference["uid"] != uid]
            meta["ownerReferences"] = remaining
            if not remaining:
                del meta["ownerReferences"]
            self._store.update(resource, updated)

    def _release_owner(self, uid: str) -> None:
        """Let an owner that is being deleted in the foreground go when nothing that blocks it is left."""
        owner = self._store.find_by_uid(uid)
        if owner is None or FOREGROUND not in (owner["metadata"].get("finalizers") or ()):
            return
        blocking = [
            reference
            for _, dependent in self._store.list_dependents(uid)
            for reference in dependent["metadata"]["ownerReferences"]
            if reference["uid"] == uid and reference.get("blockOwnerDeletion")
        ]
        if not blocking:
            self._remove_finalizer(self._store.get_resource(uid), owner, FOREGROUND)

    def _remove_finalizer(self, resource: str, obj: Json, finalizer: str) -> None:
        updated = deep_copy(obj)
        remaining = [name for name in updated["metadata"].get("finalizers") or () if name != finalizer]
        updated["metadata"]["finalizers"] = remaining
        try:
            self._store.update(resource, updated)
        except (NotFound, Conflict):
            return  # another write came first; its change is on its way to us

    def _delete(self, resource: str, obj: Json) -> None:
        if not obj["metadata"].get("deletionTimestamp"):
            self._store.delete(resource, get_namespace(obj), get_name(obj), uid=obj["metadata"]["uid"])

    def _is_terminating(self, namespace: str) -> bool:
        namespace_object = self._store.find("namespaces", "", namespace)
        return namespace_object is not None and bool(namespace_object["metadata"].get("deletionTimestamp"))

    def _empty_namespace(self, namespace: str) -> None:
        """Delete what is in a namespace that is being deleted, and let the namespace go when nothing is left."""
        remaining = [
            (kind.resource, obj)
            for kind in list_stored_kinds()
            if kind.namespaced
            for obj in self._store.list(kind.resource, namespace)
        ]
        for resource, obj in remaining:
            self._delete(resource, obj)
        if any(self._store.list(resource, namespace) for resource in {resource for resource, _ in remaining}):
            return
        namespace_object = self._store.find("namespaces", "", namespace)
        if namespace_object is not None and namespace_object["spec"].get("finalizers"):
            updated = deep_copy(namespace_object)
            updated["spec"]["finalizers"] = []
            self._store.update("namespaces", updated)
