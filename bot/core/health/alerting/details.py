"""What helps to understand a new incident: the change just before it, its cause with the last log lines, its events."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.incident import Change, Incident
from bot.core.cluster import Reader
from bot.core.errors import NotFound, SteersmanError
from bot.core.ledger import LedgerReader
from bot.core.lock_messages import at
from bot.core.masking import hidden
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.managed_fields import OURSELVES, edits
from bot.core.pod import Event
from bot.core.reply import Bullets, Note, Part, Reply
from bot.core.rollouts.faults import trim
from bot.core.rollouts.messages import cause_parts
from bot.core.rollouts.recent_changes import undo_line
from bot.core.rollouts.snapshot import examine
from bot.core.text.durations import ago
from bot.core.workload import Kind

_JUST_BEFORE: Final = timedelta(hours=1)
_SKEW: Final = timedelta(minutes=1)  # the clocks of the cluster and of the bot may differ
_EVENTS: Final = 5
_KINDS: Final = {kind.short: kind for kind in Kind}


async def change_before(incident: Incident, ledger: LedgerReader) -> Change | None:
    """Return what was last changed through the bot, if it was shortly before the incident. Raises StoreUnavailable."""
    short, _, name = incident.about.label.partition("/")
    if short not in _KINDS:
        return None
    for action in await ledger.changes(_KINDS[short].ref(incident.about.place, name), newest=1):
        if action.ran - _SKEW <= incident.since < action.ran + _JUST_BEFORE:
            words = f"@{action.actor.name}: {action.summary}"
            undo = undo_line(incident.about.label, action, at(incident.about.place).strip())
            made = (name for effect in action.effects for name in effect.gates_of if not action.takes_back)
            deployed = "deploy" in (action.command, action.gates_of, *made)
            return Change(action.ran, words, action.channel, action.request, undo if deployed else "")
    return None


async def stopped_by(incident: Incident, ledger: LedgerReader) -> str:
    """Return who scaled the workload of an incident to 0: the person, where it was done through the bot.

    Raises StoreUnavailable.
    """
    short, _, name = incident.about.label.partition("/")
    if incident.ended_by != OURSELVES:
        return incident.ended_by
    scalings = await ledger.changes(_KINDS[short].ref(incident.about.place, name, "scale"), newest=1)
    return f"@{scalings[0].actor.name}" if scalings else OURSELVES


async def details(incident: Incident, reader: Reader, now: datetime) -> Reply | None:
    """Return the details for the thread of a new incident; None where there is nothing to add.

    What the reader's person may not see is left out.
    """
    reads = PermittedReads()
    parts: list[Part] = []
    short, _, name = incident.about.label.partition("/")
    namespace = incident.about.place.namespace
    try:
        if short in _KINDS:
            workload = await reader.workloads.get(_KINDS[short], namespace, name)
            sight = await examine(reader, workload, now, reads)
            if sight.cause is not None:
                parts.extend(cause_parts(sight.cause))
                last = next((edit for edit in edits(workload.manifest) if edit.wanted and edit.at), None)
                if last and last.at and last.manager != OURSELVES:
                    parts.append(Note(f"{workload.label} was last changed by {last.who}, {ago(last.at, now)}."))
    except NotFound:
        return None
    except SteersmanError:
        pass
    if not parts:
        names = {name, *(finding.pod for finding in incident.findings)} - {""}
        events = await reads.get(reader.events.list(namespace or None), ())
        told = [event for event in events if event.warning and event.name in names][-_EVENTS:]
        if told:
            parts.append(Bullets("Events", tuple(_events(told, now))))
    return Reply(f"More about {incident.about.label}", parts=tuple(parts)) if parts else None


def _events(events: list[Event], now: datetime) -> Iterator[str]:
    for event in events:
        times = f" ({event.count} times)" if event.count > 1 else ""
        yield f"{ago(event.last, now)}, {event.reason}: {hidden(trim(event.message))}{times}"
