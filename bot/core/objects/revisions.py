"""Find a workload's current revision, and the pod template of a revision. Pure."""

from collections.abc import Mapping, Sequence
from typing import Final

from bot.core.image import format_relative_version
from bot.core.json_values import Json, JsonValue, compute_digest, get_mapping, get_path
from bot.core.workload import Container, Revision, Workload, WorkloadKind

TEMPLATE_HASH: Final = "pod-template-hash"
"""The label by which a Deployment's controller tells its ReplicaSets' pods apart; never part of the template itself."""


RESTARTED_AT: Final = "kubectl.kubernetes.io/restartedAt"
"""The annotation of a pod template that a restart sets, by `kubectl rollout restart` as by us."""


def find_current_revision(workload: Workload, revisions: Sequence[Revision]) -> Revision | None:
    """Return a workload's current revision: kubectl's "new ReplicaSet", or the newest matching one for other kinds.

    Of a Deployment it is the oldest ReplicaSet whose template equals the Deployment's; of a StatefulSet or DaemonSet
    the highest ControllerRevision whose data does. None while the controller has not made it yet.
    """
    equal = [revision for revision in revisions if has_same_template(workload, revision)]
    if workload.kind.has_replica_sets:
        return min(equal, key=lambda revision: (revision.created, revision.name), default=None)
    return max(equal, key=lambda revision: revision.number, default=None)


def has_same_template(workload: Workload, revision: Revision) -> bool:
    """Whether a revision holds the template that the workload has now, so that going there changes nothing."""
    return _canonicalize(extract_template(workload.kind, revision)) == _canonicalize(
        get_path(workload.manifest, "spec.template")
    )


def extract_template(kind: WorkloadKind, revision: Revision) -> Json:
    """The pod template that a revision holds, without the marks of ReplicaSets and ControllerRevisions."""
    raw_template = revision.payload if kind.has_replica_sets else get_path(revision.payload, "spec.template")
    if not isinstance(raw_template, Mapping):
        return {}
    cleaned = {key: value for key, value in raw_template.items() if key != "$patch"}
    labels = get_path(cleaned, "metadata.labels")
    if isinstance(labels, Mapping) and TEMPLATE_HASH in labels:
        metadata = {
            **get_mapping(cleaned["metadata"]),
            "labels": {k: v for k, v in labels.items() if k != TEMPLATE_HASH},
        }
        cleaned["metadata"] = metadata
    return cleaned


def keeps_history(workload: Workload) -> bool:
    """Return whether the cluster keeps a revision whose pods are gone."""
    return get_path(workload.manifest, "spec.revisionHistoryLimit") != 0


def group_by_version(workload: Workload, revisions: Sequence[Revision]) -> tuple[tuple[Revision, ...], ...]:
    """Return the revisions by their number, the newest last; those that differ only by a restart are one group."""
    groups: dict[str, list[Revision]] = {}
    for revision in sorted(revisions, key=lambda revision: revision.number):
        groups.setdefault(_hash_without_restart(extract_template(workload.kind, revision)), []).append(revision)
    return tuple(sorted(map(tuple, groups.values()), key=lambda group: group[-1].number))


def runs_revision(workload: Workload, revision: Revision) -> bool:
    """Return whether this is the workload's current revision, ignoring restarts."""
    return hash_version(workload) == _hash_without_restart(extract_template(workload.kind, revision))


def is_same_version(workload: Workload, first: Revision, second: Revision) -> bool:
    """Return whether two revisions differ by nothing but a restart."""
    return len(group_by_version(workload, (first, second))) == 1


def hash_version(workload: Workload) -> str:
    """Return a hash of the workload's pod template that a restart does not change."""
    return _hash_without_restart(get_mapping(workload.manifest, "spec.template"))


def _hash_without_restart(pod_template: Json) -> str:
    metadata = get_mapping(pod_template.get("metadata"))
    annotations = {key: value for key, value in get_mapping(metadata.get("annotations")).items() if key != RESTARTED_AT}
    return compute_digest(_canonicalize({**pod_template, "metadata": {**metadata, "annotations": annotations}}))


def _canonicalize(value: JsonValue) -> JsonValue:
    """Remove values that the API treats as absent: null, and empty lists and maps."""
    if isinstance(value, Mapping):
        return {key: cleaned for key, item in value.items() if not _is_absent(cleaned := _canonicalize(item))}
    if isinstance(value, Sequence) and not isinstance(value, str):
        return [_canonicalize(item) for item in value]
    return value


def _is_absent(value: JsonValue) -> bool:
    return value is None or value == {} or value == []


def name_revision(
    revision: Revision, running_containers: Sequence[Container], default_container: Container | None = None
) -> str:
    """Name a revision by how it differs from the running containers: `v1.8.1`, `web v1, proxy 3`, `revision 12`.

    Init containers are named only where nothing else differs. A single version is that of `default_container`, if
    given: with any other container it is named.
    """
    images = {container.name: container.image for container in running_containers}
    changed = [container for container in revision.containers if images.get(container.name) != container.image]
    relevant = [container for container in changed if not container.init] or changed
    versions = {
        container.name: format_relative_version(container.image, images.get(container.name, container.image))
        for container in relevant
    }
    if not versions:
        return f"revision {revision.number}"
    if len(set(versions.values())) == 1 and (default_container is None or default_container.name in versions):
        return next(iter(versions.values()))
    return ", ".join(f"{name} {version}" for name, version in versions.items())
