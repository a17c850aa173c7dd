"""Say what the tool that manages an object will do with a write, for the writes of every command."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.json_values import Json, items, mapping, pick
from bot.core.objects.managed_fields import list_appliers
from bot.core.objects.owners import find_owner
from bot.core.plan import ClusterWrite, FieldChange, Verb
from bot.core.reply import Note, Tone
from bot.core.rollouts.change_warnings import LAST_APPLIED, advise_on_conflict, label_object, warn_of_owner
from bot.core.rollouts.tracked_write import is_restart

# Their owners replace them, and do not restore their fields.
_DISPOSABLE: Final = frozenset({"Pod", "Node"})
_SOURCE: Final = re.compile(r"\.env\[name=([^]]+)\]\.(value|valueFrom)$")


def warn_of_next_run(write: ClusterWrite, before: Json, changes: Sequence[FieldChange], manager: str) -> Iterator[Note]:
    """Yield what the next run of the object's owner does with this write. `manager` is our own field manager."""
    target = write.target
    if target.kind in _DISPOSABLE:
        return
    label, appliers = label_object(target), list_appliers(before, manager)
    owner = find_owner(target.api_version, target.kind, mapping(before, "metadata"))
    if is_restart(changes):
        if owner:
            yield Note(f"{owner.tool} (`{owner.name}`) owns {label}. It does not revert a restart.")
        return
    tool = owner.tool if owner else "kubectl apply" if pick(before, LAST_APPLIED) else next(iter(appliers), "")
    if tool and (cure := _find_obstacle(write, changes)):
        who = f"{owner.tool} (`{owner.name}`) owns {label}" if owner else f"{label} is managed with {tool}"
        yield Note(f"{who}: its next run fails unless {cure}.", Tone.WARN)
    elif owner:
        yield warn_of_owner(owner, label)
    if appliers and (write.verb is Verb.APPLY or _contests_secret(write, before)):
        advice = advise_on_conflict(appliers[0], manager)
        yield Note(f"I keep the ownership of what I set in {label}. {advice}", Tone.WARN)


def _contests_secret(write: ClusterWrite, before: Json) -> bool:
    """Tell whether a write sets a key that was applied as `data`. What is applied as `stringData` never conflicts."""
    keys = {f"f:{key}" for key, value in mapping(write.body, "data").items() if value is not None}
    applied = (entry for entry in items(before, "metadata.managedFields") if entry.get("operation") == "Apply")
    return write.target.kind == "Secret" and any(keys & set(mapping(entry, "fieldsV1.f:data")) for entry in applied)


def _find_obstacle(write: ClusterWrite, changes: Sequence[FieldChange]) -> str:
    """Return what the owner's source needs first, if the API server will refuse its old values after this write."""
    if write.verb is not Verb.PATCH:
        return ""
    for change in changes:
        if write.target.kind == "PersistentVolumeClaim" and change.path == "spec.resources.requests.storage":
            return f"its source has the size {change.after} too, because a volume cannot shrink"
    # A merge adds the owner's `valueFrom` to our `value`, and a variable may have only one of them.
    sources = [found[1] for change in changes if (found := _SOURCE.search(change.path))]
    if swapped := next((name for name in sources if sources.count(name) > 1), ""):
        return f"its source sets {swapped} in the same way, because a variable cannot have both `value` and `valueFrom`"
    return ""
