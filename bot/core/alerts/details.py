"""What helps to understand a new incident: the change just before it, its cause with the last log lines, its events."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.incident import Incident, PrecedingChange
from bot.core.cluster import Reader
from bot.core.diagnosis.container_faults import find_container_faults
from bot.core.diagnosis.faults import trim_message
from bot.core.diagnosis.rollout_snapshot import inspect_rollout
from bot.core.diagnosis.stuck_rollout import Cause
from bot.core.errors import NotFound, SteersmanError
from bot.core.following.messages import describe_cause
from bot.core.ledger import LedgerReader
from bot.core.lock_messages import format_lock_place
from bot.core.masking import collect_secrets, redact, remove_secrets
from bot.core.objects.log_lines import keep_newest_lines
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER, list_edits
from bot.core.plan import ObjectRef
from bot.core.pod import Event
from bot.core.reply import Bullets, Note, Part, Reply
from bot.core.text.durations import format_ago
from bot.core.undo.recent_changes import write_change_undo_line
from bot.core.workload import WorkloadKind

_CHANGE_WINDOW: Final = timedelta(hours=1)
_SKEW: Final = timedelta(minutes=1)  # the clocks of the cluster and of the bot may differ
_MAX_EVENTS: Final = 5
_MAX_LOG_LENGTH: Final = 4_000  # characters
_KINDS: Final = {kind.short: kind for kind in WorkloadKind}


async def find_preceding_change(incident: Incident, ledger: LedgerReader) -> PrecedingChange | None:
    """Return what was last changed through the bot, if it was shortly before the incident. Raises StoreUnavailable."""
    short, _, name = incident.subject.label.partition("/")
    if short not in _KINDS:
        return None
    for action in await ledger.list_changes(_KINDS[short].ref(incident.subject.place, name), newest=1):
        if action.ran_at - _SKEW <= incident.since < action.ran_at + _CHANGE_WINDOW:
            description = f"@{action.actor.name}: {action.summary}"
            undo = write_change_undo_line(
                incident.subject.label, action, format_lock_place(incident.subject.place).strip()
            )
            gated_commands = (name for effect in action.effects for name in effect.also_gated_as if not action.undoes)
            deployed = "deploy" in (action.command, action.also_gated_as, *gated_commands)
            return PrecedingChange(action.ran_at, description, action.channel, action.request, undo if deployed else "")
    return None


async def find_who_stopped(incident: Incident, ledger: LedgerReader) -> str:
    """Return who scaled the workload of an incident to 0: the person, where it was done through the bot.

    Raises StoreUnavailable.
    """
    short, _, name = incident.subject.label.partition("/")
    if incident.ended_by != OWN_FIELD_MANAGER or short not in _KINDS:
        return incident.ended_by
    scalings = await ledger.list_changes(_KINDS[short].ref(incident.subject.place, name, "scale"), newest=1)
    return f"@{scalings[0].actor.name}" if scalings else OWN_FIELD_MANAGER


async def read_incident_details(incident: Incident, reader: Reader, now: datetime) -> Reply | None:
    """Return the details for the thread of a new incident; None where there is nothing to add.

    What the reader's person may not see is left out.
    """
    reads = PermittedReads()
    parts: list[Part] = []
    short, _, name = incident.subject.label.partition("/")
    namespace = incident.subject.place.namespace
    try:
        if short in _KINDS:
            workload = await reader.workloads.get(_KINDS[short], namespace, name)
            snapshot = await inspect_rollout(reader, workload, now, reads)
            if snapshot.cause is not None:
                parts.extend(describe_cause(snapshot.cause))
                last = next((edit for edit in list_edits(workload.manifest) if edit.is_intentional and edit.at), None)
                if last and last.at and last.manager != OWN_FIELD_MANAGER:
                    parts.append(
                        Note(f"{workload.label} was last changed by {last.tool_name}, {format_ago(last.at, now)}.")
                    )
        if not parts and incident.main.pod and (cause := await _inspect_pod(reader, incident, now, reads)):
            parts.extend(describe_cause(cause))
    except NotFound:
        return None
    except SteersmanError:
        pass
    if not parts:
        names = {name, *(finding.pod for finding in incident.findings)} - {""}
        events = await reads.get(reader.events.list(namespace or None), ())
        warnings = [event for event in events if event.is_warning and event.name in names][-_MAX_EVENTS:]
        if warnings:
            parts.append(Bullets("Events", tuple(_format_events(warnings, now))))
    return Reply(f"More about {incident.subject.label}", parts=tuple(parts)) if parts else None


async def _inspect_pod(reader: Reader, incident: Incident, now: datetime, reads: PermittedReads) -> Cause | None:
    """Return the fault and the last log lines of an incident's pod, whatever kind of object owns it."""
    place, name = incident.subject.place, incident.main.pod
    if not place.namespace or (pod := await reads.get(reader.pods.get(place.namespace, name), None)) is None:
        return None
    manifest = await reader.objects.get(ObjectRef(place.cluster, "v1", "Pod", "pods", place.namespace, name))
    if (fault := next(find_container_faults({}, pod, (), now), None)) is None:
        return None
    secrets = collect_secrets(manifest)
    log = await reads.get(reader.pods.read_logs(place.namespace, fault.log), "") if fault.log else ""
    explanation, evidence, output = (
        remove_secrets(redact(text), secrets) for text in (fault.explanation, fault.evidence, log.rstrip())
    )
    output = keep_newest_lines(output, _MAX_LOG_LENGTH).rstrip()
    return Cause(replace(fault, explanation=explanation, evidence=evidence), output=output)


def _format_events(events: list[Event], now: datetime) -> Iterator[str]:
    for event in events:
        times = f" ({event.count} times)" if event.count > 1 else ""
        yield f"{format_ago(event.last, now)}, {event.reason}: {redact(trim_message(event.message))}{times}"
