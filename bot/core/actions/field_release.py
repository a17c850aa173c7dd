"""Give up the ownership of fields after a write, so that the next server-side apply of another tool has no conflict.

The API server makes the writer of a field its owner (KEP-555). Helm 4 and `kubectl apply --server-side` stop at a field
that another manager owns with another value, and remove only fields that they own. So they get back what they had.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from bot.core.actions.preconditions import CONFLICT_PAUSE, CONFLICT_TRIES, read_resource_version
from bot.core.clock import Clock
from bot.core.cluster import WriteIds, Writer, WriteResult
from bot.core.errors import Forbidden, NotFound, Stale, SteersmanError
from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.manifests.foreign_apply import restore_record_owner
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.objects.managed_fields import FORCING_TOOLS, list_appliers
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Verb, expect_unchanged
from bot.core.reply import Note, Tone
from bot.core.rollouts.change_warnings import advise_on_conflict, label_object

# The entries of a Secret are all that tells its keys, and those of a node say who cordoned it.
_NEVER_RELEASED_KINDS: Final = frozenset({"Secret", "Node"})
_ACTION_ID_FIELD: Final = f"f:{ACTION_ANNOTATION}"


async def release_fields(
    writer: Writer, write: ClusterWrite, result: WriteResult, write_ids: WriteIds, clock: Clock
) -> Note | None:
    """Release what a patch has made ours; `result` is its answer. If that fails, return a warning.

    Without the object before the patch, as after a crash, the released fields have no owner until the next apply.
    """
    if write.verb is not Verb.PATCH or write.target.kind in _NEVER_RELEASED_KINDS:
        return None
    target, manifest = replace(write.target, subresource=""), result.manifest
    try:
        for attempt in range(CONFLICT_TRIES):
            if attempt or write.target.subresource:  # a Scale has no managedFields
                manifest = await writer.read(target)
            if await _try_release(writer, target, result.before, manifest, write_ids):
                return None
            await clock.sleep(CONFLICT_PAUSE * attempt / CONFLICT_TRIES)
    except NotFound:
        return None
    except Forbidden:
        return _build_warning(target, manifest, writer.manager, f"you may not patch {target.resource}")
    except SteersmanError as error:
        return _build_warning(target, manifest, writer.manager, error.message.rstrip("."))
    return _build_warning(target, manifest, writer.manager, "it kept changing")


async def _try_release(
    writer: Writer, target: ObjectRef, before: Json | None, manifest: Json, write_ids: WriteIds
) -> bool:
    """Return False if the object has changed since it was read, as it does whenever a controller reports its status."""
    entries = get_items(manifest, "metadata.managedFields")
    stripped = _strip_entries(manifest, writer.manager)
    released = restore_record_owner(_restore_appliers(stripped, before, writer.manager), manifest)
    if released == entries or not released:  # without any entry, the server invents a manager that owns everything
        return True
    body: Json = {"metadata": {"managedFields": released}}
    write = ClusterWrite(
        target, Verb.PATCH, body, PatchType.MERGE, expect_unchanged(get_text(manifest, "metadata.uid"), {})
    )
    audit_only = replace(write_ids, action="")  # a new annotation would be a new generation of a Deployment
    try:
        await writer.send(write, resource_version=read_resource_version(manifest), write_ids=audit_only, dry_run=False)
    except Stale:
        return False
    return True


def _strip_entries(manifest: Json, manager: str) -> tuple[Json, ...]:
    """Return managedFields in which our updates own only the action id. That still tells who wrote last, and when."""
    entries = get_items(manifest, "metadata.managedFields")
    others = [
        entry for entry in entries if (get_text(entry, "manager"), get_text(entry, "operation")) != (manager, "Update")
    ]
    # The server drops a manager that has lost all its fields, such as the applier of a ConfigMap with one key.
    displaced = not others and manifest.get("kind") == "ConfigMap"
    if not displaced and not list_appliers(manifest, manager):
        return entries
    only_action_id: Json = {"f:metadata": {"f:annotations": {_ACTION_ID_FIELD: {}}}}
    return tuple(
        entry if entry in others else {**entry, "fieldsV1": only_action_id}
        for entry in entries
        if entry in others or _ACTION_ID_FIELD in get_mapping(entry, "fieldsV1.f:metadata.f:annotations")
    )


def _restore_appliers(entries: Sequence[Json], before: Json | None, manager: str) -> tuple[Json, ...]:
    """Return the entries with those of other appliers as they were before our patch, unless one has run since."""
    restored = list(entries)
    for previous in filter(_is_apply, get_items(before, "metadata.managedFields")):
        name = get_text(previous, "manager")
        current = next((entry for entry in restored if _is_apply(entry) and entry.get("manager") == name), None)
        if current is None and name != manager:
            restored.append(previous)
        elif current is not None and name != manager and current.get("time") == previous.get("time"):
            restored[restored.index(current)] = previous
    return tuple(restored)


def _is_apply(entry: Json) -> bool:
    return entry.get("operation") == "Apply" and not entry.get("subresource")


def _build_warning(target: ObjectRef, manifest: Json, manager: str, reason: str) -> Note | None:
    appliers = [applier for applier in list_appliers(manifest, manager) if applier not in FORCING_TOOLS]
    if not appliers:
        return None
    warning = f"The change stands, but I could not hand the changed fields of {label_object(target)} back: {reason}."
    return Note(f"{warning} {advise_on_conflict(appliers[0], manager)}", Tone.WARN)
