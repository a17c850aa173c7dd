"""Owners: controller references, the objects of an owner, and adoption by selector."""

from __future__ import annotations

from collections.abc import Iterable

from bot.demo.controllers.loop import Key
from bot.demo.objects import Json, get_labels, get_name, get_namespace
from bot.demo.selectors import LabelSelector
from bot.demo.store import ObjectStore, StoreEvent


def get_controller_ref(obj: Json) -> Json | None:
    """Return the one owner reference that has ``controller: true``, if any."""
    return next((ref for ref in obj["metadata"].get("ownerReferences") or () if ref.get("controller")), None)


def build_owner_ref(owner: Json) -> Json:
    """Return the controller reference that an owner puts on what it makes."""
    return {
        "apiVersion": owner["apiVersion"],
        "kind": owner["kind"],
        "name": get_name(owner),
        "uid": owner["metadata"]["uid"],
        "controller": True,
        "blockOwnerDeletion": True,
    }


def list_owned(store: ObjectStore, owner: Json, resource: str) -> list[Json]:
    """Return the owner's objects of one resource, oldest first (then by name)."""
    uid = owner["metadata"]["uid"]
    dependents = [
        obj
        for kind, obj in store.list_dependents(uid)
        if kind == resource and (ref := get_controller_ref(obj)) is not None and ref["uid"] == uid
    ]
    return sorted(dependents, key=lambda obj: (obj["metadata"]["creationTimestamp"], get_name(obj)))


def adopt_orphans(store: ObjectStore, owner: Json, resource: str) -> None:
    """Take the orphans that the owner's selector matches, and release what it no longer matches.

    The rule of PodControllerRefManager (pkg/controller/controller_ref_manager.go); nothing that is being deleted is
    adopted, nor does anything adopt that is being deleted itself.
    """
    selector = LabelSelector.from_object(owner["spec"].get("selector"))
    if not selector.requirements or owner["metadata"].get("deletionTimestamp"):
        return
    for obj in list_owned(store, owner, resource):
        if not selector.matches(get_labels(obj)):
            uid = owner["metadata"]["uid"]
            rest = [ref for ref in obj["metadata"]["ownerReferences"] if ref["uid"] != uid]
            store.update(resource, {**obj, "metadata": {**obj["metadata"], "ownerReferences": rest}})
    for obj in store.list(resource, get_namespace(owner), selector=selector):
        if get_controller_ref(obj) is None and not obj["metadata"].get("deletionTimestamp"):
            references = [*(obj["metadata"].get("ownerReferences") or ()), build_owner_ref(owner)]
            store.update(resource, {**obj, "metadata": {**obj["metadata"], "ownerReferences": references}})


def find_owner_keys(store: ObjectStore, event: StoreEvent, kind: str, resource: str) -> Iterable[Key]:
    """Return the keys of the owners of ``kind`` that a change of one of their objects concerns.

    An orphan concerns everyone in its namespace who might adopt it; an object that changed hands concerns both.
    """
    namespace = get_namespace(event.object)
    for obj in (event.object, event.previous):
        ref = get_controller_ref(obj) if obj is not None else None
        if ref is not None and ref["kind"] == kind:
            yield namespace, ref["name"]
    if event.type != "DELETED" and get_controller_ref(event.object) is None:
        for owner in store.list(resource, namespace):
            if LabelSelector.from_object(owner["spec"].get("selector")).matches(get_labels(event.object)):
                yield namespace, get_name(owner)
