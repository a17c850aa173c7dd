"""Find a workload's current revision, and the pod template of a revision. Pure."""

from collections.abc import Mapping, Sequence
from typing import Final

from bot.core.json_values import Json, JsonValue, digest, mapping, pick
from bot.core.workload import Kind, Revision, Workload

TEMPLATE_HASH: Final = "pod-template-hash"
"""The label by which a Deployment's controller tells its ReplicaSets' pods apart; never part of the template itself."""


RESTARTED_AT: Final = "kubectl.kubernetes.io/restartedAt"
"""The annotation of a pod template that a restart sets, by `kubectl rollout restart` as by us."""


def current(workload: Workload, revisions: Sequence[Revision]) -> Revision | None:
    """Return a workload's current revision: kubectl's "new ReplicaSet", or the newest matching one for other kinds.

    Of a Deployment it is the oldest ReplicaSet whose template equals the Deployment's; of a StatefulSet or DaemonSet
    the highest ControllerRevision whose data does. None while the controller has not made it yet.
    """
    equal = [revision for revision in revisions if matches(workload, revision)]
    if workload.kind.has_replica_sets:
        return min(equal, key=lambda revision: (revision.created, revision.name), default=None)
    return max(equal, key=lambda revision: revision.number, default=None)


def matches(workload: Workload, revision: Revision) -> bool:
    """Whether a revision holds the template that the workload has now, so that going there changes nothing."""
    return _canonical(template(workload.kind, revision)) == _canonical(pick(workload.manifest, "spec.template"))


def template(kind: Kind, revision: Revision) -> Json:
    """The pod template that a revision holds, without the marks of ReplicaSets and ControllerRevisions."""
    found = revision.payload if kind.has_replica_sets else pick(revision.payload, "spec.template")
    if not isinstance(found, Mapping):
        return {}
    kept = {key: value for key, value in found.items() if key != "$patch"}
    labels = pick(kept, "metadata.labels")
    if isinstance(labels, Mapping) and TEMPLATE_HASH in labels:
        metadata = {**mapping(kept["metadata"]), "labels": {k: v for k, v in labels.items() if k != TEMPLATE_HASH}}
        kept["metadata"] = metadata
    return kept


def keeps_history(workload: Workload) -> bool:
    """Return whether the cluster keeps a revision whose pods are gone."""
    return pick(workload.manifest, "spec.revisionHistoryLimit") != 0


def distinct(workload: Workload, revisions: Sequence[Revision]) -> tuple[tuple[Revision, ...], ...]:
    """Return the revisions by their number, the newest last; those that differ only by a restart are one group."""
    groups: dict[str, list[Revision]] = {}
    for revision in sorted(revisions, key=lambda revision: revision.number):
        groups.setdefault(_without_restart(template(workload.kind, revision)), []).append(revision)
    return tuple(sorted(map(tuple, groups.values()), key=lambda group: group[-1].number))


def runs(workload: Workload, revision: Revision) -> bool:
    """Return whether this is the workload's current revision, ignoring restarts."""
    return version_digest(workload) == _without_restart(template(workload.kind, revision))


def same_version(workload: Workload, first: Revision, second: Revision) -> bool:
    """Return whether two revisions differ by nothing but a restart."""
    return len(distinct(workload, (first, second))) == 1


def version_digest(workload: Workload) -> str:
    """Return a hash of the workload's pod template that a restart does not change."""
    return _without_restart(mapping(workload.manifest, "spec.template"))


def _without_restart(pod_template: Json) -> str:
    metadata = mapping(pod_template.get("metadata"))
    annotations = {key: one for key, one in mapping(metadata.get("annotations")).items() if key != RESTARTED_AT}
    return digest(_canonical({**pod_template, "metadata": {**metadata, "annotations": annotations}}))


def _canonical(value: JsonValue) -> JsonValue:
    """Remove values that the API treats as absent: null, and empty lists and maps."""
    if isinstance(value, Mapping):
        return {key: kept for key, item in value.items() if not _absent(kept := _canonical(item))}
    if isinstance(value, Sequence) and not isinstance(value, str):
        return [_canonical(item) for item in value]
    return value


def _absent(value: JsonValue) -> bool:
    return value is None or value == {} or value == []
