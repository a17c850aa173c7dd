"""Say what the tool that manages an object will do with a write, for the writes of every command."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.json_values import Json, get_items, get_mapping, get_path
from bot.core.manifests.foreign_apply import KUBECTL_RECORD, read_record
from bot.core.objects.managed_fields import FORCING_TOOLS, describe_fields, list_appliers, list_edits
from bot.core.objects.owners import find_owner
from bot.core.plan import ClusterWrite, FieldChange, Verb
from bot.core.reply import Note, Tone
from bot.core.rollouts.change_warnings import (
    advise_on_conflict,
    label_object,
    warn_of_owner,
)
from bot.core.rollouts.tracked_write import is_restart
from bot.core.workload import RevertTrigger

# Their owners replace them, and do not restore their fields.
_DISPOSABLE: Final = frozenset({"Pod", "Node"})
# A field of which its parent may have only one: the source of a variable or volume, the handler of a probe or hook.
_ALTERNATIVE: Final = re.compile(
    r"(?P<parent>.*\.(env\[[^]]+\](\.valueFrom)?|volumes\[[^]]+\]))\.\w+"
    r"|(?P<action>.*\.(\w+Probe|postStart|preStop))\.(exec|httpGet|tcpSocket|grpc|sleep)"
)
_PORT: Final = re.compile(r"(?P<ports>.*\.ports)\[name=(?P<name>[^]]+)\]\.(?P<key>containerPort|port)")


def warn_of_next_run(write: ClusterWrite, before: Json, changes: Sequence[FieldChange], manager: str) -> Iterator[Note]:
    """Yield what the next run of the object's owner does with this write. `manager` is our own field manager."""
    target = write.target
    if target.kind in _DISPOSABLE:
        return
    label, appliers = label_object(target), list_appliers(before, manager)
    owner = find_owner(target.api_version, target.kind, get_mapping(before, "metadata"))
    tool = owner.tool if owner else next(iter(appliers), "kubectl apply" if get_path(before, KUBECTL_RECORD) else "")
    if is_restart(changes):
        if owner:
            yield Note(f"{owner.tool} (`{owner.name}`) owns {label}. It does not revert a restart.")
        return
    if owner:
        yield warn_of_owner(owner, label)
    elif appliers or _departs_from_kubectl(before, changes):
        yield Note(f"{label} was made by `{tool}`: the next apply may revert this.", Tone.WARN)
    if tool and write.verb is Verb.PATCH:
        if obstacle := _find_obstacle(write, before, changes, manager):
            yield Note(f"The next run of {tool} fails unless {obstacle}.", Tone.WARN)
        added = [change.path for change in changes if change.before is None and not is_restart([change])]
        if added and owner and owner.revert_trigger is RevertTrigger.UPGRADE and not obstacle:
            yield Note(f"An upgrade does not remove what this adds: {describe_fields(added)}.", Tone.WARN)
    strict = [applier for applier in appliers if applier not in FORCING_TOOLS]
    if strict and (write.verb is Verb.APPLY or _conflicts_with_applied_key(write, before)):
        yield Note(
            f"I keep the ownership of what I set in {label}. {advise_on_conflict(strict[0], manager)}", Tone.WARN
        )


def _departs_from_kubectl(before: Json, changes: Sequence[FieldChange]) -> bool:
    """Tell whether the manifest of the last client-side `kubectl apply` has another value for a changed field."""
    applied = read_record(before, KUBECTL_RECORD)
    return any(get_path(applied, change.path) not in (None, change.after) for change in changes)


def _conflicts_with_applied_key(write: ClusterWrite, before: Json) -> bool:
    """Tell whether a write sets a key that was applied as `data`. What is applied as `stringData` never conflicts."""
    keys = {f"f:{key}" for key, value in get_mapping(write.body, "data").items() if value is not None}
    applied = (entry for entry in get_items(before, "metadata.managedFields") if entry.get("operation") == "Apply")
    return write.target.kind == "Secret" and any(keys & set(get_mapping(entry, "fieldsV1.f:data")) for entry in applied)


def _find_obstacle(write: ClusterWrite, before: Json, changes: Sequence[FieldChange], manager: str) -> str:
    """Return what the owner's source needs first, if the API server will refuse its old values after this write."""
    for change in changes:
        if write.target.kind == "PersistentVolumeClaim" and change.path == "spec.resources.requests.storage":
            return f"its source has the size {change.after} too, because a volume cannot shrink"
    # The owner's next run merges its alternative into ours, and the API server refuses to have both.
    other_managers_paths = [
        path for edit in list_edits(before) if edit.manager != manager and edit.is_intentional for path in edit.fields
    ]
    for change in changes:  # ports are merged by number, and two of them may not have the same name
        port = _PORT.fullmatch(change.path)
        if port and any(
            path.startswith(f"{port['ports']}[{port['key']}={change.before}]") for path in other_managers_paths
        ):
            return f"its source has the number {change.after} for the port `{port['name']}` too"
    for added in _list_added_paths(changes):
        if not (alternative_match := _ALTERNATIVE.fullmatch(added)):
            continue
        parent, added_field = alternative_match["parent"] or alternative_match["action"], added.rpartition(".")[2]
        siblings = {
            path.removeprefix(f"{parent}.").partition(".")[0]
            for path in other_managers_paths
            if path.startswith(f"{parent}.")
        }
        alternatives = [name for name in sorted(siblings - {"name"}) if _ALTERNATIVE.fullmatch(f"{parent}.{name}")]
        if alternatives and added_field not in (*alternatives, "name"):
            return (
                f"its source has `{added_field}` too, in place of `{alternatives[0]}`, for {describe_fields([parent])}"
            )
    return ""


def _list_added_paths(changes: Sequence[FieldChange]) -> Iterator[str]:
    """Yield the new fields, and for a new list item its fields."""
    for change in changes:
        if change.before is None:
            yield change.path
            yield from (f"{change.path}.{key}" for key in get_mapping(change.after))
