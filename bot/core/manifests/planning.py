"""What an apply and its undo share: read the objects, and make one plan of their writes."""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace

from bot.core.command import Context
from bot.core.config.changes.planning import NO_UNDO
from bot.core.config.maps import undo_data
from bot.core.config.maps.uses import list_config_uses
from bot.core.errors import Forbidden, NotFound, RefusedBy
from bot.core.json_values import Json, get_mapping
from bot.core.listing import pluralize
from bot.core.manifests.effects import ObjectWrite, list_follow_targets
from bot.core.manifests.fields import diff_fields
from bot.core.manifests.foreign_apply import RECORDS, read_record
from bot.core.plan import ACTION_ID, FieldChange, ObjectChange, ObjectRef, Place, Plan, Risk
from bot.core.reply import Note
from bot.core.workload import Workload

CREATED = "manifest"
"""The path of the one stored field of an object that an apply created; its `after` is the manifest."""


async def read_live(ctx: Context, ref: ObjectRef) -> Json:
    """Return an object, empty if it does not exist. Raises Forbidden where the policy allows no apply."""
    command = ctx.registry.find("apply")
    permission = ctx.permissions.permission_for(command, Place(ref.cluster, ref.namespace or "*")) if command else None
    if permission and not permission.allowed:
        location = f"is in {ref.place}" if ref.namespace else "belongs to the whole cluster"
        at = (ref.cluster, ref.namespace)
        raise Forbidden(
            f"{ref} {location}. {permission.words}", refused_by=RefusedBy.POLICY, hint=permission.hint, at=at
        )
    try:
        return await ctx.reader.objects.get(ref)
    except NotFound:
        return {}


def describe_refs(refs: Sequence[ObjectRef]) -> str:
    """Return one or two objects by name, and more by their number."""
    return " and ".join(map(str, refs)) if len(refs) <= 2 else pluralize(len(refs), "object")


async def build_plan(
    ctx: Context, writes: Sequence[ObjectWrite], summary: str, done: str, notes: Sequence[Note]
) -> Plan:
    """Return the plan of these writes, with the former values for an undo."""
    namespaces = sorted({write.ref.namespace for write in writes if write.ref.kind == "ConfigMap"})
    lists = await asyncio.gather(*map(ctx.reader.workloads.list, namespaces))
    writes = [
        replace(
            write,
            users=tuple(workload for workloads in lists for workload in workloads if _uses_config_map(workload, write)),
        )
        for write in writes
    ]
    secret = any(undo_data.would_store_secret(*change) for write in writes for change in _list_changed_texts(write))
    stored = () if secret or not all(write.after for write in writes) else tuple(map(_build_undo_change, writes))
    dangerous = tuple(write.ref for write in writes if write.dangerous)
    return Plan(
        summary=summary,
        steps=tuple(write.write for write in writes),
        risk=Risk.DANGER if dangerous else Risk.CHANGE,
        follow=list_follow_targets(writes),
        notes=(
            *(note for write in writes for note in write.notes),
            *notes,
            *_warn_stale_pods(ctx, writes),
            *((NO_UNDO,) if secret else ()),
        ),
        done=done,
        undo=f"apply --undo {ACTION_ID} {ctx.at()}" if stored else "",
        previous_values=stored,
        dangerous=dangerous,
    )


def _uses_config_map(workload: Workload, write: ObjectWrite) -> bool:
    reads = write.ref.kind == "ConfigMap" and any(
        use.config_map == write.ref.name for use in list_config_uses(workload)
    )
    return reads and workload.place == write.ref.place


def _warn_stale_pods(ctx: Context, writes: Sequence[ObjectWrite]) -> Iterator[Note]:
    """Name the workloads whose running pods keep the old values of a ConfigMap, as they do after `kubectl apply`."""
    rolled = {
        write.ref
        for write in writes
        if get_mapping(write.before, "spec.template") != get_mapping(write.after, "spec.template")
    }
    for write in writes:
        keys = [key for key, _, _ in _list_changed_texts(write)]
        for workload in write.users:
            fixed = [
                use for use in list_config_uses(workload) if use.config_map == write.ref.name and not use.updates_live
            ]
            if workload.ref not in rolled and any(use.reads_key(key) for use in fixed for key in keys):
                restart = f"{ctx.prefix} restart {workload.label} in {workload.place}"
                yield Note(f"{workload.label} keeps the old values of {write.ref} until `{restart}`.")


def _list_changed_texts(write: ObjectWrite) -> Iterator[tuple[str, str | None, str | None]]:
    """Yield each key that changes in an existing ConfigMap, with its text before and after."""
    old, new = (
        {key: str(value) for key, value in get_mapping(side, "data").items()} for side in (write.before, write.after)
    )
    if write.before and write.after:
        yield from ((key, old.get(key), new.get(key)) for key in sorted({*old, *new}) if old.get(key) != new.get(key))


def _build_undo_change(write: ObjectWrite) -> ObjectChange:
    if not write.before:
        return ObjectChange(write.ref, (FieldChange(CREATED, None, write.write.body),))
    lines = (field for change in _list_changed_texts(write) for field in undo_data.build_undo_fields(*change))
    others = (field for field in diff_fields(write.before, write.after) if not field.path.startswith("data."))
    # As objects, not as texts: so a secret in them is found, and then nothing is stored.
    records = (
        FieldChange(name, read_record(write.before, path), read_record(write.after, path))
        for name, path in RECORDS.items()
    )
    return ObjectChange(write.ref, (*lines, *others, *(record for record in records if record.before != record.after)))
