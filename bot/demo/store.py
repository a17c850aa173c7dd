"""One cluster's objects: what etcd and the registry behind a kube-apiserver keep, and the stream of their changes.

The store knows versions, identities, finalizers and optimistic locks. It does not know defaults, validation, quota or
rights: requests reach it through ``admission`` and ``access``, controllers reach it directly.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from hashlib import sha256

from bot.demo.changes import EventType, StoreSubscription
from bot.demo.changes import StoreEvent as StoreEvent  # the store's callers take these from here
from bot.demo.objects import Json as Json
from bot.demo.objects import copy_changed, deep_copy, format_time, get_annotations, get_labels, get_name, get_namespace
from bot.demo.selectors import LabelSelector
from bot.demo.status import AlreadyExists, Conflict, Expired, NotFound

# Kinds whose strategy never sets metadata.generation (k8s.io/kubernetes/pkg/registry/*/strategy.go).
_WITHOUT_GENERATION = frozenset(
    {
        "configmaps", "secrets", "events", "namespaces", "nodes", "serviceaccounts", "services", "endpoints",
        "persistentvolumeclaims", "persistentvolumes", "resourcequotas", "controllerrevisions.apps",
        "horizontalpodautoscalers.autoscaling", "storageclasses.storage.k8s.io", "leases.coordination.k8s.io",
        "roles.rbac.authorization.k8s.io", "clusterroles.rbac.authorization.k8s.io",
        "rolebindings.rbac.authorization.k8s.io", "clusterrolebindings.rbac.authorization.k8s.io",
    }
)  # fmt: skip

_STATUS_WRITABLE_METADATA = frozenset({"labels", "annotations", "finalizers"})

# k8s.io/apimachinery/pkg/util/rand: no vowels, so no words.
_SUFFIX_LETTERS = "bcdfghjklmnpqrstvwxz2456789"  # pragma: allowlist secret


class ObjectStore:
    """One cluster's objects; synchronous, for one event loop, without I/O.

    ``resource`` is the plural with its group, as kubectl says it: ``pods``, ``deployments.apps``. A cluster-scoped
    object has the namespace "". What goes in is copied; **what comes out is the stored object itself and must not be
    changed** (``objects.deep_copy`` first).
    """

    def __init__(self, clock: Callable[[], datetime], new_uid: Callable[[], str], *, history: int = 4096) -> None:
        self._clock = clock
        self._new_uid = new_uid
        self._version = 1
        self._objects: dict[str, dict[str, dict[str, Json]]] = {}
        self._dependents: dict[str, set[tuple[str, str, str]]] = {}
        self._uids: dict[str, tuple[str, str, str]] = {}
        self._history: deque[StoreEvent] = deque(maxlen=history)
        self._compacted_version = 1
        self._subscriptions: set[StoreSubscription] = set()

    @property
    def resource_version(self) -> str:
        return str(self._version)

    @property
    def now(self) -> datetime:
        return self._clock()

    def new_uid(self) -> str:
        return self._new_uid()

    # -- reading -------------------------------------------------------------------------------------------------------

    def get(self, resource: str, namespace: str, name: str) -> Json:
        """Return the stored object; raises NotFound."""
        obj = self.find(resource, namespace, name)
        if obj is None:
            raise NotFound.for_object(resource, name)
        return obj

    def find(self, resource: str, namespace: str, name: str) -> Json | None:
        return self._objects.get(resource, {}).get(namespace, {}).get(name)

    def list(self, resource: str, namespace: str | None = None, *, selector: LabelSelector | None = None) -> list[Json]:
        """Return the objects in key order (namespace, name), as etcd does; ``namespace`` None means all of them."""
        by_namespace = self._objects.get(resource, {})
        namespaces = sorted(by_namespace) if namespace is None else [namespace]
        objects = [
            obj for namespace_name in namespaces for _, obj in sorted(by_namespace.get(namespace_name, {}).items())
        ]
        if selector is None or not selector.requirements:
            return objects
        return [obj for obj in objects if selector.matches(get_labels(obj))]

    def list_at(self, resource: str, version: int) -> Sequence[Json]:
        """Return all objects of a resource as they were at an earlier version; raises Expired."""
        state = {(get_namespace(obj), get_name(obj)): obj for obj in self.list(resource)}
        for event in reversed(self.list_events_since(version)):
            if event.resource == resource:
                key = (get_namespace(event.object), get_name(event.object))
                if event.previous is None:
                    state.pop(key, None)
                else:
                    state[key] = event.previous
        return [obj for _, obj in sorted(state.items(), key=lambda entry: entry[0])]

    def find_by_uid(self, uid: str) -> Json | None:
        key = self._uids.get(uid)
        return None if key is None else self.find(*key)

    def get_resource(self, uid: str) -> str:
        """Return the resource of the object with this uid; raises KeyError when there is none."""
        return self._uids[uid][0]

    def list_dependents(self, uid: str) -> Sequence[tuple[str, Json]]:
        """Return (resource, object) of everything that names this uid among its ownerReferences."""
        keys = sorted(self._dependents.get(uid, ()))
        return [(key[0], self.get(*key)) for key in keys]

    # -- writing -------------------------------------------------------------------------------------------------------

    def create(self, resource: str, obj: Json, *, dry_run: bool = False) -> Json:
        """Store a new object and return it; raises AlreadyExists.

        uid and creationTimestamp are kept when given, so that a seed can have a past; requests come without them. A dry
        run returns what would be stored, without a resourceVersion.
        """
        new: Json = deep_copy(obj)
        meta = new.setdefault("metadata", {})
        namespace = get_namespace(new)
        if not meta.get("name"):
            meta["name"] = self._generate_name(resource, namespace, meta.get("generateName", ""))
        name = get_name(new)
        if self.find(resource, namespace, name) is not None:
            raise AlreadyExists.for_object(resource, name)
        if not meta.get("uid"):
            meta["uid"] = self._new_uid()
        if not meta.get("creationTimestamp"):
            meta["creationTimestamp"] = format_time(self._clock())
        if resource not in _WITHOUT_GENERATION:
            meta["generation"] = 1
        if dry_run:
            return new
        return self._put("ADDED", resource, new, None)

    def update(self, resource: str, obj: Json, *, subresource: str = "", dry_run: bool = False) -> Json:
        """Replace an object and return what is stored now; an update that changes nothing changes no version.

        A metadata.resourceVersion in ``obj`` is an optimistic lock (raises Conflict), a metadata.uid likewise.
        ``subresource`` "" keeps the status and counts the generation when anything but metadata changed; "status" keeps
        all but the status and the metadata's labels, annotations and finalizers. Raises NotFound.
        """
        namespace, name = get_namespace(obj), get_name(obj)
        old = self.get(resource, namespace, name)
        self._check_preconditions(
            resource, old, uid=obj["metadata"].get("uid"), rv=obj["metadata"].get("resourceVersion")
        )
        new = self._merge_update(resource, old, copy_changed(obj, old), subresource)
        if _is_unchanged(old, new):
            return old
        if dry_run:
            return new
        meta = new["metadata"]
        lost_finalizers = _has_finalizers(resource, old) and not _has_finalizers(resource, new)
        if meta.get("deletionTimestamp") and lost_finalizers and not meta.get("deletionGracePeriodSeconds"):
            return self._remove(resource, new)
        return self._put("MODIFIED", resource, new, old)

    def delete(
        self,
        resource: str,
        namespace: str,
        name: str,
        *,
        uid: str | None = None,
        rv: str | None = None,
        grace: int | None = None,
        dry_run: bool = False,
    ) -> Json:
        """Delete an object, or mark it when something must happen first; raises NotFound, Conflict.

        An object with finalizers only gets its deletionTimestamp and goes when the last finalizer does. A pod that has
        a node gets a deletionTimestamp ``grace`` seconds ahead (None: its own terminationGracePeriodSeconds) and goes
        when the kubelet calls again with ``grace=0``.
        """
        old = self.get(resource, namespace, name)
        self._check_preconditions(resource, old, uid=uid, rv=rv)
        seconds = self._resolve_grace_period(resource, old, grace)
        if not _has_finalizers(resource, old) and seconds == 0:
            return old if dry_run else self._remove(resource, deep_copy(old))
        current_grace = old["metadata"].get("deletionGracePeriodSeconds")
        if old["metadata"].get("deletionTimestamp") and current_grace is not None and seconds >= current_grace:
            return old  # a grace period can be shortened, never prolonged
        new = deep_copy(old)
        new["metadata"]["deletionTimestamp"] = format_time(self._clock() + timedelta(seconds=seconds))
        new["metadata"]["deletionGracePeriodSeconds"] = seconds
        if not old["metadata"].get("deletionTimestamp") and "generation" in new["metadata"]:
            new["metadata"]["generation"] += 1
        if resource == "namespaces":
            new.setdefault("status", {})["phase"] = "Terminating"
        return new if dry_run else self._put("MODIFIED", resource, new, old)

    # -- following -----------------------------------------------------------------------------------------------------

    def subscribe(self, resource: str | None = None) -> StoreSubscription:
        """Return every change from now on, of all resources or of one."""
        return StoreSubscription(self._subscriptions, resource)

    def list_events_since(self, version: int) -> Sequence[StoreEvent]:
        """Return the changes after a resourceVersion; raises Expired when that is further back than the history."""
        if version < self._compacted_version:
            raise Expired(f"too old resource version: {version} ({self._compacted_version})")
        return [event for event in self._history if event.version > version]

    def compact(self) -> None:
        """Forget the history, as etcd does every five minutes: older watches and continue tokens then expire."""
        self._history.clear()
        self._compacted_version = self._version

    # -- inside --------------------------------------------------------------------------------------------------------

    def _generate_name(self, resource: str, namespace: str, prefix: str) -> str:
        if not prefix:
            raise ValueError("an object needs metadata.name or metadata.generateName")
        while True:
            digest = sha256(self._new_uid().encode()).digest()
            name = prefix[:58] + "".join(_SUFFIX_LETTERS[byte % len(_SUFFIX_LETTERS)] for byte in digest[:5])
            if self.find(resource, namespace, name) is None:
                return name

    def _check_preconditions(self, resource: str, old: Json, *, uid: str | None, rv: str | None) -> None:
        meta, name = old["metadata"], get_name(old)
        if uid and uid != meta["uid"]:
            detail = f"Precondition failed: UID in precondition: {uid}, UID in object meta: {meta['uid']}"
            raise Conflict.for_object(resource, name, detail)
        if rv and rv != meta["resourceVersion"]:
            raise Conflict.for_stale_version(resource, name)

    @staticmethod
    def _merge_update(resource: str, old: Json, incoming: Json, subresource: str) -> Json:
        meta = {**incoming["metadata"]}
        if subresource == "status":
            updated_meta = {
                key: meta[key] for key in ("labels", "annotations", "finalizers", "managedFields") if meta.get(key)
            }
            preserved_meta = {
                key: item for key, item in old["metadata"].items() if key not in _STATUS_WRITABLE_METADATA
            }
            return {
                **old,
                **({"status": incoming["status"]} if "status" in incoming else {}),
                "metadata": {**preserved_meta, **updated_meta},
            }
        new = {**incoming, "metadata": meta}
        if "status" in old:
            new["status"] = old["status"]
        else:
            new.pop("status", None)
        for key in (
            "uid",
            "creationTimestamp",
            "generation",
            "deletionTimestamp",
            "deletionGracePeriodSeconds",
            "generateName",
        ):
            meta.pop(key, None)
            if key in old["metadata"]:
                meta[key] = old["metadata"][key]
        meta["resourceVersion"] = old["metadata"]["resourceVersion"]
        if "generation" in meta and not (_has_same_content(old, new) and _has_same_annotations(resource, old, new)):
            meta["generation"] += 1
        return new

    def _resolve_grace_period(self, resource: str, old: Json, grace: int | None) -> int:
        if resource != "pods" or not old.get("spec", {}).get("nodeName"):
            return 0
        if old.get("status", {}).get("phase") in {"Succeeded", "Failed"}:
            return 0
        return int(old["spec"].get("terminationGracePeriodSeconds", 30)) if grace is None else grace

    def _put(self, kind: EventType, resource: str, new: Json, old: Json | None) -> Json:
        key = (resource, get_namespace(new), get_name(new))
        self._version += 1
        new["metadata"]["resourceVersion"] = str(self._version)
        self._objects.setdefault(resource, {}).setdefault(key[1], {})[key[2]] = new
        self._uids[new["metadata"]["uid"]] = key
        self._index_owners(key, old, new)
        self._publish(StoreEvent(kind, resource, new, old, self._version))
        return new

    def _remove(self, resource: str, last: Json) -> Json:
        key = (resource, get_namespace(last), get_name(last))
        old = self._objects[resource][key[1]].pop(key[2])
        self._version += 1
        last["metadata"]["resourceVersion"] = str(self._version)
        self._uids.pop(last["metadata"]["uid"], None)
        self._index_owners(key, old, None)
        self._publish(StoreEvent("DELETED", resource, last, old, self._version))
        return last

    def _index_owners(self, key: tuple[str, str, str], old: Json | None, new: Json | None) -> None:
        before, after = _get_owner_uids(old), _get_owner_uids(new)
        for uid in before - after:
            self._dependents[uid].discard(key)
            if not self._dependents[uid]:
                del self._dependents[uid]
        for uid in after - before:
            self._dependents.setdefault(uid, set()).add(key)

    def _publish(self, event: StoreEvent) -> None:
        if len(self._history) == self._history.maxlen:
            self._compacted_version = self._history[0].version
        self._history.append(event)
        for subscription in tuple(self._subscriptions):
            subscription.publish(event)


def _has_finalizers(resource: str, obj: Json) -> bool:
    """Whether finalizers keep a deleted object; a namespace has its own, in the spec."""
    return bool(
        obj["metadata"].get("finalizers") or (resource == "namespaces" and obj.get("spec", {}).get("finalizers"))
    )


def _get_owner_uids(obj: Json | None) -> set[str]:
    return set() if obj is None else {ref["uid"] for ref in obj["metadata"].get("ownerReferences") or ()}


def _has_same_content(old: Json, new: Json) -> bool:
    left = {key: value for key, value in old.items() if key not in {"metadata", "status"}}
    right = {key: value for key, value in new.items() if key not in {"metadata", "status"}}
    return left == right


def _has_same_annotations(resource: str, old: Json, new: Json) -> bool:
    """A Deployment's annotations count as spec, because they go to its ReplicaSets (deployment/strategy.go)."""
    return resource != "deployments.apps" or get_annotations(old) == get_annotations(new)


def _is_unchanged(old: Json, new: Json) -> bool:
    """Return whether two objects are equal, ignoring resource versions and the times in managedFields."""
    ignored = {"resourceVersion", "managedFields"}
    left = {key: value for key, value in old["metadata"].items() if key not in ignored}
    right = {key: value for key, value in new["metadata"].items() if key not in ignored}
    if left != right or not _has_same_content(old, new) or old.get("status") != new.get("status"):
        return False
    return _list_managed_fields(old) == _list_managed_fields(new)


def _list_managed_fields(obj: Json) -> list[Json]:
    entries = obj["metadata"].get("managedFields") or ()
    return [{key: value for key, value in entry.items() if key != "time"} for entry in entries]
