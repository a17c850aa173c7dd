"""What another tool changed. managedFields name all that a tool manages; only the revisions tell what it changed."""

from collections.abc import Sequence
from datetime import timedelta
from typing import Final

from bot.core.cluster import Reader
from bot.core.json_values import split_path
from bot.core.objects.diff import diff_objects
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.managed_fields import FieldsEdit, describe_fields
from bot.core.objects.revisions import extract_template
from bot.core.workload import Revision, WorkloadKind

_CONTROLLER_DELAY: Final = timedelta(seconds=10)
_REUSED: Final = "deployment.kubernetes.io/revision-history"


def describe_edit(
    edit: FieldsEdit, kind: WorkloadKind = WorkloadKind.DEPLOYMENT, revisions: Sequence[Revision] = ()
) -> str:
    """Name the fields that a write changed; where that is not known, say that these are the fields its tool manages."""
    if _has_one_field(edit):
        return describe_fields(edit.fields)
    candidates = [
        (revision, paths) for revision in revisions if (paths := _list_changed(edit, kind, revision, revisions))
    ]
    if len(candidates) == 1:
        [(revision, paths)] = candidates
        return f"changed {describe_fields(paths)} (revision {revision.number})"
    return f"not known what changed; it manages {describe_fields(edit.fields)}"


async def explain_edit(reader: Reader, namespace: str, subject: str, edit: FieldsEdit) -> str:
    """Describe a write to `subject` (`deployment/web`), by the revisions if it has any and they may be read."""
    word, _, name = subject.partition("/")
    kind = next((kind for kind in WorkloadKind if kind.kind.lower() == word), None)
    if kind is None or _has_one_field(edit):
        return describe_edit(edit)
    reads = PermittedReads()
    workloads = await reads.get(reader.workloads.list_by_name(kind, namespace, name), ())
    revisions = await reads.get(reader.workloads.list_revisions(workloads[0]), ()) if workloads else ()
    return describe_edit(edit, kind, revisions)


def _has_one_field(edit: FieldsEdit) -> bool:
    return len({describe_fields([path]) for path in edit.fields}) <= 1


def _list_changed(edit: FieldsEdit, kind: WorkloadKind, revision: Revision, revisions: Sequence[Revision]) -> list[str]:
    """Return the paths in which a revision differs from the one before, if this write made it; else none."""
    if edit.at is None or not edit.at <= revision.created <= edit.at + _CONTROLLER_DELAY:
        return []
    # One write makes one revision. A second one so soon after it is another writer's.
    if any(edit.at <= other.created < revision.created for other in revisions):
        return []
    before = next((other for other in revisions if other.number == revision.number - 1), None)
    # A rollback gives an old revision a new number: then its neighbour is not the one that it replaced at first.
    if before is None or before.created > revision.created or _REUSED in revision.annotations:
        return []
    old, new = ({"spec": {"template": extract_template(kind, side)}} for side in (before, revision))
    paths = [change.path for change in diff_objects(old, new)]
    return paths if any(_share_branch(path, field) for path in paths for field in edit.fields) else []


def _share_branch(first: str, second: str) -> bool:
    """Tell whether two paths are the same, or one lies inside the other."""
    return all(left == right for left, right in zip(split_path(first), split_path(second), strict=False))
