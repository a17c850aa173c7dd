"""Plan the undo of an apply: restore the fields that it changed, and delete the objects that it created."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from bot.core.command import Context
from bot.core.config.files.changes import ChangedSince
from bot.core.config.maps import undo_data
from bot.core.errors import Choice, NotFound, Refused
from bot.core.json_values import Json, get_mapping, get_path, get_text, split_path
from bot.core.ledger import ActionRecord
from bot.core.manifests.effects import ObjectWrite
from bot.core.manifests.fields import (
    BOOKKEEPING,
    REPLICAS,
    build_json_patch,
    build_precondition,
    diff_fields,
    has_expected_value,
)
from bot.core.manifests.foreign_apply import RECORDS, encode_record, read_record
from bot.core.manifests.planning import CREATED, build_plan, describe_refs, read_live
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.objects.managed_fields import CONTROLLERS, OWN_FIELD_MANAGER, describe_fields, list_edits
from bot.core.plan import ClusterWrite, FieldChange, ObjectChange, ObjectRef, PatchType, Plan, Risk, UndoInfo, Verb
from bot.core.reply import Note, Tone

_SIZE = "spec.resources.requests.storage"
_NO_EDITS = frozenset({*BOOKKEEPING, "kubernetes.io/change-cause", "kubectl.kubernetes.io/restartedAt"})
"""Annotations that hold nothing which a deletion would lose."""


async def plan_undo(ctx: Context, change: ActionRecord, only: str = "", *, delete: bool = False) -> Plan:
    """Return the plan that takes an apply back, or `only` one object of it.

    Raises Refused where a field was changed again since, and without `delete` where objects would be deleted.
    """
    if (
        "apply" not in (change.command, change.equivalent_command)
        or change.place.cluster != ctx.place.cluster
        or not change.wrote
    ):
        raise NotFound(f"`{change.id}` is not an apply that ran on {ctx.place.cluster}.", hint="Nothing was changed.")
    selected = [value for value in change.previous_values if only in ("", str(value.ref))]
    if not selected:
        reason = f"did not change `{only}`" if change.previous_values else "stored no former values"
        raise Refused(f"That apply {reason}.", hint="Nothing was changed.")
    undo_writes = await asyncio.gather(*(_plan_object_undo(ctx, change, object_change) for object_change in selected))
    # What pods read is restored before the pods, and deleted after them.
    writes = [write for write in undo_writes if write and write.after] + [
        write for write in reversed(undo_writes) if write and not write.after
    ]
    grown = [
        object_change.ref for object_change in selected if any(field.path == _SIZE for field in object_change.fields)
    ]
    notes = [Note(f"{ref} keeps its size: a volume cannot shrink.", Tone.WARN) for ref in grown]
    if not writes:
        return Plan("No change: nothing of that apply is left to undo", (), Risk.CHANGE, notes=tuple(notes))
    if deleted := [write.ref for write in writes if not write.after]:
        data = " The data on a claim's volume may be lost." if any("Claim" in ref.kind for ref in deleted) else ""
        warning = f"The undo deletes what the apply created: {', '.join(map(str, deleted))}.{data}"
        if not delete:
            line = f"apply --undo {change.id}{f' --only {only}' if only else ''} --delete {ctx.at()}"
            raise Refused(warning, hint="Nothing was changed yet.", choices=[Choice("Delete and undo", line)])
        notes.append(Note(warning, Tone.WARN))
    description = (
        f"@{change.actor.name}'s {'undo' if change.undoes else 'apply'} of "
        f"{describe_refs([write.ref for write in writes])}"
    )
    plan = await build_plan(ctx, writes, f"Undo {description}", f"{description} is undone", notes)
    return replace(plan, undoes=UndoInfo(change.id, "apply"))


async def _plan_object_undo(ctx: Context, change: ActionRecord, object_change: ObjectChange) -> ObjectWrite | None:
    """Return the write that takes one object back; None where it is as it was before."""
    ref, live = object_change.ref, await read_live(ctx, object_change.ref)
    if object_change.fields[0].path == CREATED:
        exists = live and not get_path(live, "metadata.deletionTimestamp")
        return (
            await _plan_deletion(ctx, change, ref, live, get_mapping(object_change.fields[0].after)) if exists else None
        )
    if not live:
        raise _build_changed_error(ctx, change, ref, "It was deleted.")
    lines = [field for field in object_change.fields if field.path.startswith("data.")]
    remaining = [
        field
        for field in object_change.fields
        if field.path not in (_SIZE, *RECORDS) and get_path(live, field.path) != field.before
    ]
    others = [field for field in remaining if field not in lines]
    if differing := [field.path for field in others if not has_expected_value(live, field)]:
        raise _build_changed_error(ctx, change, ref, _describe_differences(differing))
    data = {key: str(value) for key, value in get_mapping(live, "data").items()}
    try:
        texts = list(undo_data.restore_texts([field for field in lines if field in remaining], data))
    except (ChangedSince, Refused) as error:
        raise _build_changed_error(ctx, change, ref, error.message) from None
    fields = [
        *(FieldChange(undo_data.build_data_path(key), data.get(key), old) for key, old in texts),
        *(FieldChange(field.path, field.after, field.before) for field in others),
    ]
    if not fields:
        return None
    fields += [
        FieldChange(RECORDS[field.path], None, encode_record(get_mapping(field.before)))
        for field in object_change.fields
        if field.path in RECORDS and read_record(live, RECORDS[field.path]) == field.after
    ]
    if (body := build_json_patch(live, fields)) is None:
        raise _build_changed_error(ctx, change, ref, _describe_differences([field.path for field in fields]))
    expects = build_precondition(live, {}, *(field.path for field in fields))
    write = ClusterWrite(ref, Verb.PATCH, body, PatchType.JSON, expects)
    return ObjectWrite(write, live, await ctx.dry_run(write))


async def _plan_deletion(ctx: Context, change: ActionRecord, ref: ObjectRef, live: Json, body: Json) -> ObjectWrite:
    """Return the deletion of an object, if it is still what its manifest made, apart from its replicas."""
    if not get_text(live, f'metadata.annotations."{ACTION_ANNOTATION}"'):
        raise _build_changed_error(ctx, change, ref, "Another tool has replaced it.")
    expects = build_precondition(live, {})
    reapplied = await ctx.dry_run(ClusterWrite(ref, Verb.APPLY, body, PatchType.APPLY, expects, force=True))
    changed = (field.path for field in diff_fields(live, reapplied))
    if differing := [path for path in (*changed, *_list_additions(reapplied)) if path != REPLICAS]:
        raise _build_changed_error(ctx, change, ref, _describe_differences(differing))
    return ObjectWrite(ClusterWrite(ref, Verb.DELETE, {}, None, expects), live, {})


def _list_additions(applied: Json) -> list[str]:
    """Return the fields that people and their tools have set in an object beyond the manifest that we applied."""
    writers = [edit for edit in list_edits(applied) if edit.is_intentional and edit.manager not in CONTROLLERS]
    own_paths = {
        path
        for edit in writers
        if (edit.manager, edit.operation) == (OWN_FIELD_MANAGER, "Apply")
        for path in edit.fields
    }
    added = []
    for path in (path for edit in writers for path in edit.fields if path not in own_paths):
        name = str(split_path(path)[-1])
        # A manager keeps the mapping or list that it has created, also when its entries are gone.
        is_container = name in ("metadata", "annotations", "labels", "data", "env") or get_path(applied, path) in (
            {},
            [],
        )
        by_storage = name.startswith(("volume.kubernetes.io/", "volume.beta.kubernetes.io/"))
        if not is_container and not by_storage and name not in (*_NO_EDITS, "finalizers"):
            added.append(path)
    return added


def _describe_differences(paths: Sequence[str]) -> str:
    keys = [path.replace('"', "") for path in dict.fromkeys(paths) if path.startswith("data.")]
    others = describe_fields([path for path in paths if not path.startswith("data.")])
    return f"It differs in: {', '.join(filter(None, (*keys, others)))}."


def _build_changed_error(ctx: Context, change: ActionRecord, ref: ObjectRef, detail: str) -> Refused:
    others = [value.ref for value in change.previous_values if value.ref != ref]
    return Refused(
        f"{ref} was changed after that apply. {detail}",
        hint="Nothing was changed.",
        choices=[
            Choice(f"Undo {other}", f"apply --undo {change.id} --only {other} {ctx.at()}") for other in others[:10]
        ],
    )
