"""A Deployment's ReplicaSets: which one is the newest, how they are numbered, and what a new one looks like.

The rules are those of pkg/controller/deployment/util/deployment_util.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from bot.demo.controllers import surge
from bot.demo.controllers.owners import build_owner_ref, list_owned
from bot.demo.controllers.surge import get_replicas, get_status_count
from bot.demo.controllers.template import HASH_LABEL, make_short_hash, normalize_template
from bot.demo.objects import Json, deep_copy, get_annotations, get_name, get_namespace
from bot.demo.store import ObjectStore

REPLICA_SETS = "replicasets.apps"
REVISION = "deployment.kubernetes.io/revision"

_HISTORY = "deployment.kubernetes.io/revision-history"
_NOT_COPIED = frozenset(
    {
        "kubectl.kubernetes.io/last-applied-configuration",
        "deprecated.deployment.rollback.to",
        REVISION,
        _HISTORY,
        surge.DESIRED,
        surge.MAX,
    }
)


@dataclass(frozen=True, slots=True)
class ReplicaSets:
    """The ReplicaSet of the current template (the oldest that equals it), and the others, oldest first."""

    newest: Json | None
    old: tuple[Json, ...]

    @property
    def all_sets(self) -> tuple[Json, ...]:
        return self.old if self.newest is None else (*self.old, self.newest)

    @property
    def active_old(self) -> tuple[Json, ...]:
        return tuple(replica_set for replica_set in self.old if get_replicas(replica_set) > 0)

    @property
    def next_revision(self) -> int:
        """The number that the newest must have: above all the old ones."""
        return max((get_revision(replica_set) for replica_set in self.old), default=0) + 1


def load_replica_sets(store: ObjectStore, deployment: Json) -> ReplicaSets:
    sets = list_owned(store, deployment, REPLICA_SETS)
    template = normalize_template(deployment["spec"]["template"])
    newest = next(
        (replica_set for replica_set in sets if normalize_template(replica_set["spec"]["template"]) == template), None
    )
    return ReplicaSets(newest, tuple(replica_set for replica_set in sets if replica_set is not newest))


def get_revision(obj: Json) -> int:
    """Return the revision an object is annotated with; none or nonsense counts as 0."""
    text = get_annotations(obj).get(REVISION, "0")
    return int(text) if text.isdecimal() else 0


def inherit_annotations(deployment: Json, newest: Json, number: int) -> dict[str, str]:
    """Return the annotations of the newest ReplicaSet: its own, the deployment's, and the revision ``number``.

    A number it had before is kept in its history; it never goes down.
    """
    annotations = dict(get_annotations(newest))
    annotations |= {key: value for key, value in get_annotations(deployment).items() if key not in _NOT_COPIED}
    if get_revision(newest) < number:
        if REVISION in annotations:
            annotations[_HISTORY] = ",".join(filter(None, (annotations.get(_HISTORY), annotations[REVISION])))
        annotations[REVISION] = str(number)
    return annotations


def build_size_annotations(deployment: Json) -> dict[str, str]:
    """Return the annotations by which a ReplicaSet remembers how large the deployment was."""
    desired = get_replicas(deployment)
    return {surge.DESIRED: str(desired), surge.MAX: str(desired + surge.compute_max_surge(deployment))}


def with_min_ready(spec: Json, seconds: int) -> Json:
    """Return a ReplicaSet's spec with the deployment's minReadySeconds (zero is not written)."""
    rest = {key: value for key, value in spec.items() if key != "minReadySeconds"}
    return {**rest, "minReadySeconds": seconds} if seconds else rest


def build_replica_set(deployment: Json, replica_sets: ReplicaSets) -> Json:
    """Return the ReplicaSet of the current template as it is to be created, as large as it may be now."""
    template, selector = deployment["spec"]["template"], deployment["spec"]["selector"]
    digest = make_short_hash(template, deployment.get("status", {}).get("collisionCount"))
    labels = {**(template["metadata"].get("labels") or {}), HASH_LABEL: digest}
    spec: Json = {
        "replicas": surge.compute_new_replicas(
            deployment, 0, sum(get_replicas(replica_set) for replica_set in replica_sets.old)
        ),
        "selector": {**selector, "matchLabels": {**(selector.get("matchLabels") or {}), HASH_LABEL: digest}},
        "template": {**deep_copy(template), "metadata": {**deep_copy(template["metadata"]), "labels": labels}},
    }
    created_set: Json = {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {
            "name": f"{get_name(deployment)}-{digest}",
            "namespace": get_namespace(deployment),
            "labels": labels,
            "ownerReferences": [build_owner_ref(deployment)],
        },
        "spec": with_min_ready(spec, deployment["spec"].get("minReadySeconds", 0)),
    }
    created_set["metadata"]["annotations"] = {
        **inherit_annotations(deployment, created_set, replica_sets.next_revision),
        **build_size_annotations(deployment),
    }
    return created_set


def find_surplus_sets(deployment: Json, old: Sequence[Json]) -> list[Json]:
    """Return the oldest empty ReplicaSets beyond the history limit; those that still have pods are left alone."""
    not_deleted = [replica_set for replica_set in old if not replica_set["metadata"].get("deletionTimestamp")]
    count = max(0, len(not_deleted) - deployment["spec"].get("revisionHistoryLimit", 10))
    return [
        replica_set
        for replica_set in sorted(not_deleted, key=get_revision)[:count]
        if not get_replicas(replica_set)
        and not get_status_count(replica_set, "replicas")
        and get_status_count(replica_set, "observedGeneration") >= replica_set["metadata"]["generation"]
    ]
