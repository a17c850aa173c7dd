"""Give up the ownership of fields after a write, so that the next server-side apply of another tool has no conflict.

The API server makes the writer of a field its owner (KEP-555). Helm 4 and `kubectl apply --server-side` stop at a field
that another manager owns with another value, and remove only fields that they own. So they get back what they had.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from bot.core.actions.preconditions import CONFLICT_PAUSE, CONFLICT_TRIES, resource_version
from bot.core.clock import Clock
from bot.core.cluster import Stamp, Writer, Written
from bot.core.errors import Forbidden, NotFound, Stale, SteersmanError
from bot.core.json_values import Json, items, mapping, text
from bot.core.manifests.guest import return_record
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.objects.managed_fields import FORCING, list_appliers
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Verb, same
from bot.core.reply import Note, Tone
from bot.core.rollouts.change_warnings import advise_on_conflict, label_object

# The entries of a Secret are all that tells its keys, and those of a node say who cordoned it.
_KEPT: Final = frozenset({"Secret", "Node"})
_MARK: Final = f"f:{ACTION_ANNOTATION}"


async def release_fields(
    writer: Writer, write: ClusterWrite, written: Written, stamp: Stamp, clock: Clock
) -> Note | None:
    """Release what a patch has made ours; `written` is its answer. If that fails, return a warning.

    Without the object before the patch, as after a crash, the released fields have no owner until the next apply.
    """
    if write.verb is not Verb.PATCH or write.target.kind in _KEPT:
        return None
    target, manifest = replace(write.target, subresource=""), written.manifest
    try:
        for attempt in range(CONFLICT_TRIES):
            if attempt or write.target.subresource:  # a Scale has no managedFields
                manifest = await writer.read(target)
            if await _try_release(writer, target, written.before, manifest, stamp):
                return None
            await clock.sleep(CONFLICT_PAUSE * attempt / CONFLICT_TRIES)
    except NotFound:
        return None
    except Forbidden:
        return _warn(target, manifest, writer.manager, f"you may not patch {target.resource}")
    except SteersmanError as error:
        return _warn(target, manifest, writer.manager, error.message.rstrip("."))
    return _warn(target, manifest, writer.manager, "it kept changing")


async def _try_release(writer: Writer, target: ObjectRef, before: Json | None, manifest: Json, stamp: Stamp) -> bool:
    """Return False if the object has changed since it was read, as it does whenever a controller reports its status."""
    entries = items(manifest, "metadata.managedFields")
    stripped = _strip_entries(manifest, writer.manager)
    released = return_record(_restore_appliers(stripped, before, writer.manager), manifest)
    if released == entries or not released:  # without any entry, the server invents a manager that owns everything
        return True
    body: Json = {"metadata": {"managedFields": released}}
    write = ClusterWrite(target, Verb.PATCH, body, PatchType.MERGE, same(text(manifest, "metadata.uid"), {}))
    audit_only = replace(stamp, action="")  # a new annotation would be a new generation of a Deployment
    try:
        await writer.send(write, resource_version=resource_version(manifest), stamp=audit_only, dry_run=False)
    except Stale:
        return False
    return True


def _strip_entries(manifest: Json, manager: str) -> tuple[Json, ...]:
    """Return managedFields in which our updates own only the action id. That still tells who wrote last, and when."""
    entries = items(manifest, "metadata.managedFields")
    others = [entry for entry in entries if (text(entry, "manager"), text(entry, "operation")) != (manager, "Update")]
    # The server drops a manager that has lost all its fields, such as the applier of a ConfigMap with one key.
    displaced = not others and manifest.get("kind") == "ConfigMap"
    if not displaced and not list_appliers(manifest, manager):
        return entries
    only_mark: Json = {"f:metadata": {"f:annotations": {_MARK: {}}}}
    return tuple(
        entry if entry in others else {**entry, "fieldsV1": only_mark}
        for entry in entries
        if entry in others or _MARK in mapping(entry, "fieldsV1.f:metadata.f:annotations")
    )


def _restore_appliers(entries: Sequence[Json], before: Json | None, manager: str) -> tuple[Json, ...]:
    """Return the entries with those of other appliers as they were before our patch, unless one has run since."""
    restored = list(entries)
    for former in filter(_is_apply, items(before, "metadata.managedFields")):
        name = text(former, "manager")
        now = next((entry for entry in restored if _is_apply(entry) and entry.get("manager") == name), None)
        if now is None and name != manager:
            restored.append(former)
        elif now is not None and name != manager and now.get("time") == former.get("time"):
            restored[restored.index(now)] = former
    return tuple(restored)


def _is_apply(entry: Json) -> bool:
    return entry.get("operation") == "Apply" and not entry.get("subresource")


def _warn(target: ObjectRef, manifest: Json, manager: str, reason: str) -> Note | None:
    appliers = [applier for applier in list_appliers(manifest, manager) if applier not in FORCING]
    if not appliers:
        return None
    kept = f"The change stands, but I could not hand the changed fields of {label_object(target)} back: {reason}."
    return Note(f"{kept} {advise_on_conflict(appliers[0], manager)}", Tone.WARN)
