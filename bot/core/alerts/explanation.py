"""Why there is an alert, and why a channel gets it: what `why` tells of an incident."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Final

from bot.core.alerts.incident import AlertFinding, Incident
from bot.core.alerts.message import render_incident
from bot.core.alerts.settings import AlertRoute, Setting, build_incident_view
from bot.core.args import KIND_WORDS
from bot.core.lock_messages import format_lock_place
from bot.core.reply import Buttons, Fields, Note, Reply
from bot.core.text.calendar import format_time, parse_zone
from bot.core.text.durations import format_rounded_duration

_UTC: Final = parse_zone("UTC")


def explain_incident(incident: Incident, settings: Sequence[Setting], channel: str, now: datetime) -> Reply:
    """Return an incident with its rules, what they looked at, and why this channel gets it or does not."""
    reply = render_incident(build_incident_view(incident, settings, now), channel, (incident.subject.place,), now)
    routes = [setting for setting in settings if isinstance(setting, AlertRoute) and setting.channel == channel]
    buttons = tuple(button for button in reply.buttons() if not button.line.startswith("why "))
    parts = (
        *(part for part in reply.parts if not isinstance(part, Buttons)),
        *(Fields(tuple(_describe_rule(finding, incident.since))) for finding in incident.findings),
        *_describe_routing(incident, routes),
        *_suggest_ignoring(incident),
        *((Buttons(buttons),) if buttons else ()),
    )
    return Reply(reply.headline, reply.tone, parts, reply.place)


def _describe_rule(finding: AlertFinding, incident_since: datetime) -> Iterator[tuple[str, str]]:
    pending_text = f", once it lasts {format_rounded_duration(finding.pending_for)}" if finding.pending_for else ""
    yield "Rule", f"{finding.rule}{pending_text}"
    yield from finding.values
    if finding.since and finding.since != incident_since:
        yield "Since", format_time(finding.since, _UTC)


def _suggest_ignoring(incident: Incident) -> Iterator[Note]:
    subject = incident.subject
    if subject.label.partition("/")[0] in (*KIND_WORDS, "cronjob"):
        line = f'alerts ignore {incident.main.rule} 7d "why" for {subject.label}{format_lock_place(subject.place)}'
        yield Note(f"If this is known and can wait: `{line}`.")


def _describe_routing(incident: Incident, routes: Sequence[AlertRoute]) -> Iterator[Note]:
    matching_routes = [route for route in routes if route.matches(incident)]
    for route in matching_routes:
        origin = "the policy's file says so" if route.declared else f"@{route.owner.name} set it up"
        yield Note(f"This channel gets {route.description}: {origin}.")
    if not matching_routes:
        yield Note("This channel does not get it: `alerts here` posts alerts to a channel.")
