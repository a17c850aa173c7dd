"""Plan the undo of an apply: restore the fields that it changed, and delete the objects that it created."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from bot.core.command import Context
from bot.core.config_files.changes import ChangedSince
from bot.core.config_maps import former
from bot.core.errors import Choice, NotFound, Refused
from bot.core.json_values import Json, mapping, pick, split_path, text
from bot.core.ledger import ActionRecord
from bot.core.manifests.effects import ObjectWrite
from bot.core.manifests.fields import BOOKKEEPING, REPLICAS, changed_fields, json_patch, still_holds, unchanged
from bot.core.manifests.guest import RECORDS, encode_record, read_record
from bot.core.manifests.planning import CREATED, named, plan_of, read_live
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.objects.managed_fields import CONTROLLERS, OURSELVES, describe_fields, edits
from bot.core.plan import ClusterWrite, FieldChange, ObjectChange, ObjectRef, PatchType, Plan, Risk, TakenBack, Verb
from bot.core.reply import Note, Tone

_SIZE = "spec.resources.requests.storage"
_NO_EDITS = frozenset({*BOOKKEEPING, "kubernetes.io/change-cause", "kubectl.kubernetes.io/restartedAt"})
"""Annotations that hold nothing which a deletion would lose."""


async def plan_undo(ctx: Context, change: ActionRecord, only: str = "", *, delete: bool = False) -> Plan:
    """Return the plan that takes an apply back, or `only` one object of it.

    Raises Refused where a field was changed again since, and without `delete` where objects would be deleted.
    """
    if "apply" not in (change.command, change.makes) or change.place.cluster != ctx.place.cluster or not change.wrote:
        raise NotFound(f"`{change.id}` is not an apply that ran on {ctx.place.cluster}.", hint="Nothing was changed.")
    meant = [one for one in change.former if only in ("", str(one.ref))]
    if not meant:
        why = f"did not change `{only}`" if change.former else "stored no former values"
        raise Refused(f"That apply {why}.", hint="Nothing was changed.")
    found = await asyncio.gather(*(_back(ctx, change, one) for one in meant))
    # What pods read is restored before the pods, and deleted after them.
    writes = [one for one in found if one and one.after] + [one for one in reversed(found) if one and not one.after]
    grown = [one.ref for one in meant if any(field.path == _SIZE for field in one.fields)]
    notes = [Note(f"{ref} keeps its size: a volume cannot shrink.", Tone.WARN) for ref in grown]
    if not writes:
        return Plan("No change: nothing of that apply is left to undo", (), Risk.CHANGE, notes=tuple(notes))
    if deleted := [one.ref for one in writes if not one.after]:
        data = " The data on a claim's volume may be lost." if any("Claim" in ref.kind for ref in deleted) else ""
        warning = f"The undo deletes what the apply created: {', '.join(map(str, deleted))}.{data}"
        if not delete:
            line = f"apply --undo {change.id}{f' --only {only}' if only else ''} --delete {ctx.at()}"
            raise Refused(warning, hint="Nothing was changed yet.", choices=[Choice("Delete and undo", line)])
        notes.append(Note(warning, Tone.WARN))
    what = f"@{change.actor.name}'s {'undo' if change.takes_back else 'apply'} of {named([one.ref for one in writes])}"
    plan = await plan_of(ctx, writes, f"Undo {what}", f"{what} is undone", notes)
    return replace(plan, takes_back=TakenBack(change.id, "apply"))


async def _back(ctx: Context, change: ActionRecord, made: ObjectChange) -> ObjectWrite | None:
    """Return the write that takes one object back; None where it is as it was before."""
    ref, live = made.ref, await read_live(ctx, made.ref)
    if made.fields[0].path == CREATED:
        there = live and not pick(live, "metadata.deletionTimestamp")
        return await _delete(ctx, change, ref, live, mapping(made.fields[0].after)) if there else None
    if not live:
        raise _changed_since(ctx, change, ref, "It was deleted.")
    lines = [field for field in made.fields if field.path.startswith("data.")]
    left = [one for one in made.fields if one.path not in (_SIZE, *RECORDS) and pick(live, one.path) != one.before]
    others = [field for field in left if field not in lines]
    if moved := [field.path for field in others if not still_holds(live, field)]:
        raise _changed_since(ctx, change, ref, _differs(moved))
    data = {key: str(value) for key, value in mapping(live, "data").items()}
    try:
        texts = list(former.restored([field for field in lines if field in left], data))
    except (ChangedSince, Refused) as error:
        raise _changed_since(ctx, change, ref, error.message) from None
    fields = [
        *(FieldChange(former.data_path(key), data.get(key), old) for key, old in texts),
        *(FieldChange(field.path, field.after, field.before) for field in others),
    ]
    if not fields:
        return None
    fields += [
        FieldChange(RECORDS[field.path], None, encode_record(mapping(field.before)))
        for field in made.fields
        if field.path in RECORDS and read_record(live, RECORDS[field.path]) == field.after
    ]
    if (body := json_patch(live, fields)) is None:
        raise _changed_since(ctx, change, ref, _differs([field.path for field in fields]))
    expects = unchanged(live, {}, *(field.path for field in fields))
    write = ClusterWrite(ref, Verb.PATCH, body, PatchType.JSON, expects)
    return ObjectWrite(write, live, await ctx.dry_run(write))


async def _delete(ctx: Context, change: ActionRecord, ref: ObjectRef, live: Json, body: Json) -> ObjectWrite:
    """Return the deletion of an object, if it is still what its manifest made, apart from its replicas."""
    if not text(live, f'metadata.annotations."{ACTION_ANNOTATION}"'):
        raise _changed_since(ctx, change, ref, "Another tool has replaced it.")
    expects = unchanged(live, {})
    again = await ctx.dry_run(ClusterWrite(ref, Verb.APPLY, body, PatchType.APPLY, expects, force=True))
    changed = (field.path for field in changed_fields(live, again))
    if moved := [path for path in (*changed, *_list_additions(again)) if path != REPLICAS]:
        raise _changed_since(ctx, change, ref, _differs(moved))
    return ObjectWrite(ClusterWrite(ref, Verb.DELETE, {}, None, expects), live, {})


def _list_additions(applied: Json) -> list[str]:
    """Return the fields that people and their tools have set in an object beyond the manifest that we applied."""
    writers = [edit for edit in edits(applied) if edit.wanted and edit.manager not in CONTROLLERS]
    ours = {path for edit in writers if (edit.manager, edit.operation) == (OURSELVES, "Apply") for path in edit.fields}
    added = []
    for path in (path for edit in writers for path in edit.fields if path not in ours):
        name = str(split_path(path)[-1])
        # A manager keeps the mapping or list that it has created, also when its entries are gone.
        emptied = name in ("metadata", "annotations", "labels", "data", "env") or pick(applied, path) in ({}, [])
        by_storage = name.startswith(("volume.kubernetes.io/", "volume.beta.kubernetes.io/"))
        if not emptied and not by_storage and name not in (*_NO_EDITS, "finalizers"):
            added.append(path)
    return added


def _differs(paths: Sequence[str]) -> str:
    keys = [path.replace('"', "") for path in dict.fromkeys(paths) if path.startswith("data.")]
    others = describe_fields([path for path in paths if not path.startswith("data.")])
    return f"It differs in: {', '.join(filter(None, (*keys, others)))}."


def _changed_since(ctx: Context, change: ActionRecord, ref: ObjectRef, how: str) -> Refused:
    others = [one.ref for one in change.former if one.ref != ref]
    return Refused(
        f"{ref} was changed after that apply. {how}",
        hint="Nothing was changed.",
        choices=[Choice(f"Undo {one}", f"apply --undo {change.id} --only {one} {ctx.at()}") for one in others[:10]],
    )
