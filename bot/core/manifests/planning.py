"""What an apply and its undo share: read the objects, and make one plan of their writes."""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace

from bot.core.command import Context
from bot.core.config_maps import former
from bot.core.config_maps.uses import config_uses
from bot.core.errors import Forbidden, Judge, NotFound
from bot.core.json_values import Json, mapping
from bot.core.listing import counted
from bot.core.manifests.effects import ObjectWrite, followed
from bot.core.manifests.fields import changed_fields
from bot.core.manifests.guest import RECORDS, read_record
from bot.core.plan import ACTION_ID, FieldChange, ObjectChange, ObjectRef, Place, Plan, Risk
from bot.core.reply import Note
from bot.core.rollouts.config_change import NO_UNDO
from bot.core.workload import Workload

CREATED = "manifest"
"""The path of the one stored field of an object that an apply created; its `after` is the manifest."""


async def read_live(ctx: Context, ref: ObjectRef) -> Json:
    """Return an object, empty if it does not exist. Raises Forbidden where the policy allows no apply."""
    command = ctx.registry.find("apply")
    ruling = ctx.permissions.ruling(command, Place(ref.cluster, ref.namespace or "*")) if command else None
    if ruling and not ruling.allowed:
        where = f"is in {ref.place}" if ref.namespace else "belongs to the whole cluster"
        at = (ref.cluster, ref.namespace)
        raise Forbidden(f"{ref} {where}. {ruling.words}", judge=Judge.POLICY, hint=ruling.way_out, at=at)
    try:
        return await ctx.reader.objects.get(ref)
    except NotFound:
        return {}


def named(refs: Sequence[ObjectRef]) -> str:
    """Return one or two objects by name, and more by their number."""
    return " and ".join(map(str, refs)) if len(refs) <= 2 else counted(len(refs), "object")


async def plan_of(ctx: Context, writes: Sequence[ObjectWrite], summary: str, done: str, notes: Sequence[Note]) -> Plan:
    """Return the plan of these writes, with the former values for an undo."""
    namespaces = sorted({one.ref.namespace for one in writes if one.ref.kind == "ConfigMap"})
    lists = await asyncio.gather(*map(ctx.reader.workloads.list, namespaces))
    writes = [replace(one, users=tuple(it for some in lists for it in some if _uses(it, one))) for one in writes]
    secret = any(former.holds_secret(*change) for one in writes for change in _texts(one))
    stored = () if secret or not all(one.after for one in writes) else tuple(map(_former, writes))
    dangerous = tuple(write.ref for write in writes if write.dangerous)
    return Plan(
        summary=summary,
        steps=tuple(one.write for one in writes),
        risk=Risk.DANGER if dangerous else Risk.CHANGE,
        follow=followed(writes),
        notes=(
            *(note for one in writes for note in one.notes),
            *notes,
            *_not_restarted(ctx, writes),
            *((NO_UNDO,) if secret else ()),
        ),
        done=done,
        undo=f"apply --undo {ACTION_ID} {ctx.at()}" if stored else "",
        former=stored,
        dangerous=dangerous,
    )


def _uses(workload: Workload, one: ObjectWrite) -> bool:
    reads = one.ref.kind == "ConfigMap" and any(use.config_map == one.ref.name for use in config_uses(workload))
    return reads and workload.place == one.ref.place


def _not_restarted(ctx: Context, writes: Sequence[ObjectWrite]) -> Iterator[Note]:
    """Name the workloads whose running pods keep the old values of a ConfigMap, as they do after `kubectl apply`."""
    rolled = {one.ref for one in writes if mapping(one.before, "spec.template") != mapping(one.after, "spec.template")}
    for one in writes:
        keys = [key for key, _, _ in _texts(one)]
        for workload in one.users:
            fixed = [use for use in config_uses(workload) if use.config_map == one.ref.name and not use.follows]
            if workload.ref not in rolled and any(use.reads(key) for use in fixed for key in keys):
                restart = f"{ctx.prefix} restart {workload.label} in {workload.place}"
                yield Note(f"{workload.label} keeps the old values of {one.ref} until `{restart}`.")


def _texts(one: ObjectWrite) -> Iterator[tuple[str, str | None, str | None]]:
    """Yield each key that changes in an existing ConfigMap, with its text before and after."""
    old, new = ({key: str(it) for key, it in mapping(side, "data").items()} for side in (one.before, one.after))
    if one.before and one.after:
        yield from ((key, old.get(key), new.get(key)) for key in sorted({*old, *new}) if old.get(key) != new.get(key))


def _former(one: ObjectWrite) -> ObjectChange:
    if not one.before:
        return ObjectChange(one.ref, (FieldChange(CREATED, None, one.write.body),))
    lines = (field for change in _texts(one) for field in former.former(*change))
    others = (field for field in changed_fields(one.before, one.after) if not field.path.startswith("data."))
    # As objects, not as texts: so a secret in them is found, and then nothing is stored.
    records = (
        FieldChange(name, read_record(one.before, path), read_record(one.after, path)) for name, path in RECORDS.items()
    )
    return ObjectChange(one.ref, (*lines, *others, *(record for record in records if record.before != record.after)))
