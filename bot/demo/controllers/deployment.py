"""Deployments: rollouts through ReplicaSets, revisions, pausing, scaling and their history.

A re-wording of pkg/controller/deployment: the order of the steps is the original's, because kubectl's rollout commands
read what each step leaves behind.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bot.demo.controllers import progress, surge
from bot.demo.controllers.conditions import build_condition, get_condition, set_condition
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import adopt_orphans, find_owner_keys, get_controller_ref, list_owned
from bot.demo.controllers.podstate import get_phase
from bot.demo.controllers.replica_sets import (
    REPLICA_SETS,
    REVISION,
    ReplicaSets,
    build_replica_set,
    build_size_annotations,
    find_surplus_sets,
    inherit_annotations,
    load_replica_sets,
    with_min_ready,
)
from bot.demo.controllers.surge import get_replicas, get_status_count
from bot.demo.objects import Json, get_annotations, get_name, get_namespace
from bot.demo.status import AlreadyExists
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "deployments.apps"


class DeploymentController:
    def __init__(self, store: ObjectStore) -> None:
        self._store = store
        self._events = EventRecorder(store, "deployment-controller")

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _RESOURCE:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource == REPLICA_SETS:
            yield from find_owner_keys(self._store, event, "Deployment", _RESOURCE)
        elif event.resource == "pods" and event.type == "DELETED":  # Recreate waits for the last old pod to go
            ref = get_controller_ref(event.object)
            parent = self._store.find_by_uid(ref["uid"]) if ref is not None else None
            owner = get_controller_ref(parent) if parent is not None else None
            if owner is not None and owner["kind"] == "Deployment":
                yield get_namespace(event.object), owner["name"]

    def reconcile(self, key: Key) -> float | None:
        deployment = self._store.find(_RESOURCE, *key)
        if deployment is None:
            return None
        adopt_orphans(self._store, deployment, REPLICA_SETS)
        if deployment["metadata"].get("deletionTimestamp"):
            self._write_status(deployment, assess_progress=False)
            return None
        deployment = self._note_pause(deployment)
        if deployment["spec"].get("paused") or self._is_scaled(deployment):
            return self._scale_only(deployment)
        deployment = self._roll_out(deployment) if surge.is_rolling(deployment) else self._recreate(deployment)
        return progress.compute_deadline_wait(self._write_status(deployment, assess_progress=True), self._store.now)

    # -- sync and the two strategies -----------------------------------------------------------------------------------

    def _scale_only(self, deployment: Json) -> float | None:
        """Only scale: what a paused deployment still does, and what comes first when the desired size changed."""
        deployment = self._sync_revision(deployment)
        self._scale_sets(deployment, load_replica_sets(self._store, deployment))
        if deployment["spec"].get("paused"):
            self._prune_history(deployment, load_replica_sets(self._store, deployment).old)
        self._write_status(deployment, assess_progress=False)
        return None

    def _roll_out(self, deployment: Json) -> Json:
        deployment = self._ensure_newest_set(deployment)
        replica_sets = load_replica_sets(self._store, deployment)
        newest = replica_sets.newest
        if newest is None:
            return deployment
        if get_replicas(newest) > get_replicas(deployment):
            target = get_replicas(deployment)
        else:
            total = sum(get_replicas(replica_set) for replica_set in replica_sets.all_sets)
            target = surge.compute_new_replicas(deployment, get_replicas(newest), total)
        resized = self._resize_set(deployment, newest, target) or self._shrink_old(deployment, replica_sets, newest)
        if not resized and progress.is_complete(deployment, deployment.get("status", {})):
            self._prune_history(deployment, replica_sets.old)
        return deployment

    def _recreate(self, deployment: Json) -> Json:
        replica_sets = load_replica_sets(self._store, deployment)
        shrunk = [self._resize_set(deployment, replica_set, 0) for replica_set in replica_sets.active_old]
        if any(shrunk) or self._has_live_old_pods(replica_sets):
            return self._sync_revision(deployment)
        deployment = self._ensure_newest_set(deployment)
        replica_sets = load_replica_sets(self._store, deployment)
        if replica_sets.newest is not None:
            self._resize_set(deployment, replica_sets.newest, get_replicas(deployment))
        if progress.is_complete(deployment, deployment.get("status", {})):
            self._prune_history(deployment, replica_sets.old)
        return deployment

    # -- ReplicaSets ---------------------------------------------------------------------------------------------------

    def _sync_revision(self, deployment: Json) -> Json:
        """Give the newest ReplicaSet, if there is one, the highest revision, and the deployment the same."""
        replica_sets = load_replica_sets(self._store, deployment)
        newest = replica_sets.newest
        if newest is None:
            return deployment
        meta = {
            **newest["metadata"],
            "annotations": inherit_annotations(deployment, newest, replica_sets.next_revision),
        }
        spec = with_min_ready(newest["spec"], deployment["spec"].get("minReadySeconds", 0))
        newest = self._store.update(REPLICA_SETS, {**newest, "metadata": meta, "spec": spec})
        message = f'Found new replica set "{get_name(newest)}"'
        return self._write_revision(
            deployment, get_annotations(newest)[REVISION], "FoundNewReplicaSet", message, only_first=True
        )

    def _ensure_newest_set(self, deployment: Json) -> Json:
        """Make sure the ReplicaSet of the current template exists and is numbered."""
        replica_sets = load_replica_sets(self._store, deployment)
        if replica_sets.newest is not None:
            return self._sync_revision(deployment)
        created_set = build_replica_set(deployment, replica_sets)
        try:
            self._store.create(REPLICA_SETS, created_set)
        except AlreadyExists:
            # Not ours, or another template of the same hash: the count gives the next try another name.
            count = deployment.get("status", {}).get("collisionCount", 0) + 1
            status = {**deployment.get("status", {}), "collisionCount": count}
            self._store.update(_RESOURCE, {**deployment, "status": status}, subresource="status")
            raise
        if get_replicas(created_set):
            self._record_scaling(deployment, created_set, 0, get_replicas(created_set))
        created = f'Created new replica set "{get_name(created_set)}"'
        return self._write_revision(deployment, get_annotations(created_set)[REVISION], "NewReplicaSetCreated", created)

    def _resize_set(self, deployment: Json, replica_set: Json, size: int) -> bool:
        """Set a ReplicaSet's size and note the deployment's own; return whether the size changed."""
        before = get_replicas(replica_set)
        meta = {
            **replica_set["metadata"],
            "annotations": {**get_annotations(replica_set), **build_size_annotations(deployment)},
        }
        if before != size or meta["annotations"] != get_annotations(replica_set):
            self._store.update(
                REPLICA_SETS, {**replica_set, "metadata": meta, "spec": {**replica_set["spec"], "replicas": size}}
            )
        if before != size:
            self._record_scaling(deployment, replica_set, before, size)
        return before != size

    def _record_scaling(self, deployment: Json, replica_set: Json, before: int, size: int) -> None:
        direction = "up" if size > before else "down"
        message = f"Scaled {direction} replica set {get_name(replica_set)} from {before} to {size}"
        self._events.record(deployment, "Normal", "ScalingReplicaSet", message)

    def _shrink_old(self, deployment: Json, replica_sets: ReplicaSets, newest: Json) -> bool:
        """Take away old pods: broken ones first, then as many good ones as may be missing."""
        total = sum(get_replicas(replica_set) for replica_set in replica_sets.all_sets)
        least = get_replicas(deployment) - surge.compute_max_unavailable(deployment)
        missing = get_replicas(newest) - get_status_count(newest, "availableReplicas")
        allowed = total - least - missing
        if allowed <= 0 or not replica_sets.active_old:
            return False
        remaining = {get_name(replica_set): get_replicas(replica_set) for replica_set in replica_sets.old}
        for replica_set in replica_sets.active_old:
            broken = min(allowed, get_replicas(replica_set) - get_status_count(replica_set, "availableReplicas"))
            if broken > 0:
                remaining[get_name(replica_set)] -= broken
                allowed -= broken
        removable = (
            sum(get_status_count(replica_set, "availableReplicas") for replica_set in replica_sets.all_sets) - least
        )
        for replica_set in replica_sets.active_old:
            removed = max(0, min(removable, remaining[get_name(replica_set)]))
            remaining[get_name(replica_set)] -= removed
            removable -= removed
        resized = [
            self._resize_set(deployment, replica_set, remaining[get_name(replica_set)])
            for replica_set in replica_sets.active_old
        ]
        return any(resized)

    def _has_live_old_pods(self, replica_sets: ReplicaSets) -> bool:
        pods = (pod for replica_set in replica_sets.old for pod in list_owned(self._store, replica_set, "pods"))
        return any(get_phase(pod) not in {"Succeeded", "Failed"} for pod in pods)

    # -- scaling and cleaning ------------------------------------------------------------------------------------------

    def _is_scaled(self, deployment: Json) -> bool:
        desired_replicas = str(get_replicas(deployment))
        return any(
            get_annotations(replica_set).get(surge.DESIRED, desired_replicas) != desired_replicas
            for replica_set in load_replica_sets(self._store, deployment).all_sets
            if get_replicas(replica_set) > 0
        )

    def _scale_sets(self, deployment: Json, replica_sets: ReplicaSets) -> None:
        newest, desired_replicas = replica_sets.newest, get_replicas(deployment)
        active = [replica_set for replica_set in replica_sets.all_sets if get_replicas(replica_set) > 0]
        if not replica_sets.all_sets:
            return
        if len(active) <= 1:  # the active one, else the newest, else the latest of the old
            latest = active[0] if active else newest or replica_sets.old[-1]
            self._resize_set(deployment, latest, desired_replicas)
        elif newest is not None and self._is_saturated(newest, desired_replicas):
            for replica_set in replica_sets.active_old:
                self._resize_set(deployment, replica_set, 0)
        elif surge.is_rolling(deployment):
            shared = surge.scale_proportionally(deployment, active)
            for replica_set in active:
                self._resize_set(deployment, replica_set, shared[get_name(replica_set)])

    @staticmethod
    def _is_saturated(newest: Json, desired_replicas: int) -> bool:
        desired = get_annotations(newest).get(surge.DESIRED)
        return get_replicas(newest) == desired_replicas == get_status_count(
            newest, "availableReplicas"
        ) and desired == str(desired_replicas)

    def _prune_history(self, deployment: Json, old: Sequence[Json]) -> None:
        for replica_set in find_surplus_sets(deployment, old):
            self._store.delete(REPLICA_SETS, get_namespace(replica_set), get_name(replica_set))

    # -- status --------------------------------------------------------------------------------------------------------

    def _note_pause(self, deployment: Json) -> Json:
        current = get_condition(deployment, "Progressing")
        if not progress.has_deadline(deployment) or (current is not None and current["reason"] == progress.TIMED_OUT):
            return deployment
        paused = bool(deployment["spec"].get("paused"))
        if paused == (current is not None and current["reason"] == "DeploymentPaused"):
            return deployment
        word = "paused" if paused else "resumed"
        new_condition = build_condition(
            "Progressing", "Unknown", f"Deployment{word.capitalize()}", f"Deployment is {word}", self._store.now
        )
        return self._write_condition(deployment, new_condition)

    def _write_condition(self, deployment: Json, new_condition: Json) -> Json:
        status = deployment.get("status", {})
        status = {**status, "conditions": set_condition(status.get("conditions") or (), new_condition)}
        return self._store.update(_RESOURCE, {**deployment, "status": status}, subresource="status")

    def _write_revision(
        self, deployment: Json, number: str, reason: str, message: str, *, only_first: bool = False
    ) -> Json:
        """Write the revision on the deployment and say why it is progressing (``only_first``: unless that is known)."""
        annotations = {**get_annotations(deployment), REVISION: number}
        deployment = {**deployment, "metadata": {**deployment["metadata"], "annotations": annotations}}
        has_condition = get_condition(deployment, "Progressing") is not None and only_first
        if progress.has_deadline(deployment) and not has_condition:
            return self._write_condition(
                deployment, build_condition("Progressing", "True", reason, message, self._store.now)
            )
        return self._store.update(_RESOURCE, deployment, subresource="status")

    def _write_status(self, deployment: Json, *, assess_progress: bool) -> Json:
        replica_sets = load_replica_sets(self._store, deployment)
        measure = progress.compute_rollout_status if assess_progress else progress.compute_base_status
        status = measure(deployment, replica_sets.newest, replica_sets.all_sets, self._store.now)
        return self._store.update(_RESOURCE, {**deployment, "status": status}, subresource="status")
