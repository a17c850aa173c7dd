"""ControllerRevisions: the remembered templates of StatefulSets and DaemonSets (pkg/controller/history)."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Any

from bot.demo.controllers.owners import adopt_orphans, build_owner_ref, list_owned
from bot.demo.controllers.template import make_short_hash, normalize_template
from bot.demo.objects import Json, deep_copy, get_annotations, get_labels, get_name, get_namespace
from bot.demo.status import AlreadyExists
from bot.demo.store import ObjectStore

HASH_LABEL = "controller-revision-hash"

_RESOURCE = "controllerrevisions.apps"


@dataclass(frozen=True, slots=True)
class RevisionHistory:
    """A workload's revisions, oldest number first; ``update`` is the one of its current template."""

    all: tuple[Json, ...]
    update: Json
    collisions: int

    def find_by_name(self, name: str | None) -> Json | None:
        return next((entry for entry in self.all if get_name(entry) == name), None)


def get_template(revision: Json) -> Json:
    """Return the pod template a revision remembers."""
    return {key: value for key, value in revision["data"]["spec"]["template"].items() if key != "$patch"}


def sync_history(store: ObjectStore, owner: Json, hash_label: str) -> RevisionHistory:
    """Return the owner's revisions, having made or renumbered the one of its current template.

    A template that was there before gets the highest number again instead of a second revision. ``hash_label`` is the
    label that carries the revision's short hash.
    """
    adopt_orphans(store, owner, _RESOURCE)
    existing = sorted(list_owned(store, owner, _RESOURCE), key=lambda entry: (entry["revision"], get_name(entry)))
    collisions = int(owner.get("status", {}).get("collisionCount") or 0)
    template = normalize_template(owner["spec"]["template"])
    equal = [entry for entry in existing if normalize_template(get_template(entry)) == template]
    number = existing[-1]["revision"] + 1 if existing else 1
    if not equal:
        update, collisions = _create_revision(store, owner, number, hash_label, collisions)
    elif equal[-1] is existing[-1]:
        update = equal[-1]
    else:
        update = store.update(_RESOURCE, {**equal[-1], "revision": number})
    rest = [entry for entry in existing if get_name(entry) != get_name(update)]
    return RevisionHistory((*rest, update), update, collisions)


def _create_revision(
    store: ObjectStore, owner: Json, number: int, hash_label: str, collisions: int
) -> tuple[Json, int]:
    template = owner["spec"]["template"]
    while True:
        digest = make_short_hash(template, collisions)
        meta: Json = {
            "name": f"{get_name(owner)}-{digest}",
            "namespace": get_namespace(owner),
            "labels": {**(template["metadata"].get("labels") or {}), hash_label: digest},
            "ownerReferences": [build_owner_ref(owner)],
        }
        annotations = {
            key: value
            for key, value in get_annotations(owner).items()
            if key != "deprecated.daemonset.template.generation" or owner["kind"] == "DaemonSet"
        }
        if annotations:
            meta["annotations"] = annotations
        revision = {
            "apiVersion": "apps/v1",
            "kind": "ControllerRevision",
            "metadata": meta,
            "data": _sort_keys({"spec": {"template": {**deep_copy(template), "$patch": "replace"}}}),
            "revision": number,
        }
        try:
            return store.create(_RESOURCE, revision), collisions
        except AlreadyExists:
            collisions += 1


def _sort_keys(value: Any) -> Any:
    """Sort all keys: kubectl finds the present revision by comparing its bytes with what Go would write."""
    if isinstance(value, dict):
        return {key: _sort_keys(value[key]) for key in sorted(value)}
    return [_sort_keys(item) for item in value] if isinstance(value, list) else value


def truncate_history(store: ObjectStore, owner: Json, revisions: Sequence[Json], live: Collection[str]) -> None:
    """Delete the oldest revisions beyond the history limit, but none of those named in ``live``."""
    limit = owner["spec"].get("revisionHistoryLimit", 10)
    idle = [entry for entry in revisions if get_name(entry) not in live]
    for entry in idle[: max(0, len(idle) - limit)]:
        store.delete(_RESOURCE, get_namespace(entry), get_name(entry))


def get_revision_hash(pod: Json) -> str:
    return get_labels(pod).get(HASH_LABEL, "")
