"""Apply a manifest to an object that another tool applies, so that this tool's next run still works.

A server-side apply would make us an owner of every field that the manifest names, and the tool's next change of one
would conflict. It would also leave what a client-side `kubectl apply` had set. So the write is one patch, merged here.
It records the manifest in an annotation, from which the next apply knows what to remove.
"""

import json
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Final

from bot.core.autoscaling.horizontal import contains_values
from bot.core.json_values import Json, get_items, get_mapping, get_path, get_text
from bot.core.manifests.fields import build_json_patch, build_precondition, diff_fields
from bot.core.manifests.merge import merge_manifest
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER
from bot.core.objects.quantity import parse_quantity
from bot.core.plan import ClusterWrite, FieldChange, ObjectRef, PatchType, Verb

_KUBECTL_ANNOTATION: Final = "kubectl.kubernetes.io/last-applied-configuration"
KUBECTL_RECORD: Final = f'metadata.annotations."{_KUBECTL_ANNOTATION}"'
OUR_RECORD: Final = 'metadata.annotations."steersman.dev/last-applied"'
RECORDS: Final = {"kubectlManifest": KUBECTL_RECORD, "ourManifest": OUR_RECORD}
"""The annotations that record a manifest, by the paths under which an action stores them for its undo."""
_CLIENT_SIDE: Final = "kubectl-client-side-apply"
_KUBECTL_APPLY: Final = frozenset({_CLIENT_SIDE, "kubectl-last-applied", "kubectl"})
"""The managers under which `kubectl apply` holds the fields of its record."""


def choose_record(live: Json) -> str:
    """Return the path of the annotation that records an apply to this object; "" where a server-side apply is right."""
    entries = [entry for entry in get_items(live, "metadata.managedFields") if not get_text(entry, "subresource")]
    appliers = {get_text(entry, "manager") for entry in entries if get_text(entry, "operation") == "Apply"}
    # Argo CD writes kubectl's annotation too. What it has set is not ours to remove.
    if read_record(live, KUBECTL_RECORD) and _list_recorders(live) <= {*_KUBECTL_APPLY, OWN_FIELD_MANAGER}:
        return KUBECTL_RECORD
    return OUR_RECORD if OWN_FIELD_MANAGER not in appliers and (appliers or read_record(live, OUR_RECORD)) else ""


def read_record(live: Json, record: str) -> Json:
    """Return the manifest that an annotation holds; empty if there is none."""
    try:
        manifest = json.loads(get_text(live, record))
    except (ValueError, RecursionError):
        return {}
    return manifest if isinstance(manifest, Mapping) else {}


def encode_record(manifest: Json) -> str | None:
    """Return a manifest as kubectl writes it into its annotation; None for no manifest."""
    return json.dumps(manifest, sort_keys=True, separators=(",", ":"), ensure_ascii=False) + "\n" if manifest else None


def plan_patch(ref: ObjectRef, live: Json, manifest: Json, record: str, *, keep_replicas: bool) -> ClusterWrite:
    """Return the patch that leaves what `kubectl apply --server-side --force-conflicts` would leave."""
    replaced = {OWN_FIELD_MANAGER, *(_KUBECTL_APPLY if record == KUBECTL_RECORD else ())}
    foreign_fields = [
        get_mapping(entry, "fieldsV1")
        for entry in get_items(live, "metadata.managedFields")
        if get_text(entry, "manager") not in replaced or get_text(entry, "subresource")
    ]
    if keep_replicas:
        foreign_fields.append({"f:spec": {"f:replicas": {}}})
    merged = merge_manifest(live, manifest, read_record(live, record), foreign_fields)
    placed = {"namespace": ref.namespace} if ref.namespace else {}
    recorded = {**manifest, "metadata": {"annotations": {}, **get_mapping(manifest, "metadata"), **placed}}
    fields = (*diff_fields(live, merged), FieldChange(record, None, encode_record(recorded)))
    expects = build_precondition(live, manifest, *(field.path for field in fields))
    return ClusterWrite(ref, Verb.PATCH, build_json_patch(live, fields) or {}, PatchType.JSON, expects)


def select_conflicts(conflicts: Sequence[tuple[str, str]], live: Json, after: Json) -> tuple[tuple[str, str], ...]:
    """Return the (field, manager) pairs in which the patch overwrites more than the recorded manifest has set."""
    record = choose_record(live)
    previous, changes = read_record(live, record), diff_fields(live, after)
    recorders = {OWN_FIELD_MANAGER, *(_KUBECTL_APPLY if record == KUBECTL_RECORD else ())}
    selected = []
    for path, manager in conflicts:
        stem = re.split(r"\[(?!name=)", path)[0]  # the server tells ports and mounts apart by other keys than we do
        near = [change for change in changes if _paths_overlap(stem, change.path.replace('"', ""))]
        respelled = not near and ".resources." in path  # the server compares `0.5` with `500m` as texts
        # An applier gets its fields back after our write, so it also holds what our last apply has set.
        recorded = (manager in recorders or (record == OUR_RECORD and bool(previous and near))) and all(
            _is_recorded(change, previous) for change in near
        )
        if not (respelled or recorded or (manager in recorders and manager == _CLIENT_SIDE)):
            selected.append((path, manager))
    return tuple(selected)


def _paths_overlap(first: str, second: str) -> bool:
    return any(
        re.match(rf"{re.escape(outer)}(?:$|[.\[])", inner) for outer, inner in ((first, second), (second, first))
    )


def _is_recorded(change: FieldChange, previous: Json) -> bool:
    """Tell whether a field still has the value of the recorded manifest, which the server completes and respells."""
    if ".resources." in change.path:
        with suppress(ValueError):
            return parse_quantity(get_text(change.before)) == parse_quantity(get_text(previous, change.path))
    return contains_values(change.before, get_path(previous, change.path))


def restore_record_owner(entries: Sequence[Json], manifest: Json) -> tuple[Json, ...]:
    """Return managedFields in which the client-side apply holds its annotation again, after we have written it.

    By this field `kubectl apply --server-side` finds the manager whose fields it takes over (csaupgrade in client-go).
    """
    returned = list(entries)
    for index, entry in enumerate(entries):
        if get_text(entry, "manager") == _CLIENT_SIDE and OWN_FIELD_MANAGER in _list_recorders(manifest):
            fields = get_mapping(entry, "fieldsV1")
            metadata = get_mapping(fields, "f:metadata")
            annotations: Json = {**get_mapping(metadata, "f:annotations"), f"f:{_KUBECTL_ANNOTATION}": {}}
            returned[index] = {
                **entry,
                "fieldsV1": {**fields, "f:metadata": {**metadata, "f:annotations": annotations}},
            }
    return tuple(returned)


def _list_recorders(manifest: Json) -> set[str]:
    """Return the managers that hold kubectl's annotation."""
    path = f'fieldsV1.f:metadata.f:annotations."f:{_KUBECTL_ANNOTATION}"'
    return {
        get_text(entry, "manager")
        for entry in get_items(manifest, "metadata.managedFields")
        if get_path(entry, path) is not None
    }
