"""Incidents in words: the one message that a channel has of each, and the lines in its thread."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Final, assert_never

from bot.core.alerts.incident import AlertSubject, Incident, Resolution
from bot.core.alerts.notifications import IncidentCard, ThreadEvent, ThreadUpdate
from bot.core.alerts.settings import IncidentView, list_visible_subjects
from bot.core.listing import pluralize
from bot.core.lock_messages import format_lock_place
from bot.core.plan import Place
from bot.core.reply import Bullets, Button, Buttons, Link, Note, Part, Reply, Text, Tone, fields
from bot.core.severity import Severity
from bot.core.text.calendar import format_time, parse_zone
from bot.core.text.durations import format_rounded_duration

_UTC: Final = parse_zone("UTC")
_MAX_NAMES: Final = 10
_MAX_LINES: Final = 30
_TONES: Final = {Severity.CRITICAL: Tone.BAD, Severity.WARNING: Tone.WARN, Severity.INFO: Tone.PLAIN}


def render_card(card: IncidentCard, now: datetime) -> Reply:
    """Return the message of an incident, or of several that share one, as it is now."""
    if card.summary:
        return _render_summary(card, now)
    (view,) = card.incidents
    return render_incident(view, card.channel, card.places, now)


def render_incident(view: IncidentView, channel: str, places: Collection[Place], now: datetime) -> Reply:
    """Render one incident, limited to what the readers of these places may see."""
    incident = view.incident
    visible_subjects = list_visible_subjects(incident, places)
    subject_visible = incident.subject in visible_subjects
    name = incident.subject.label
    place = str(incident.subject.place if subject_visible or not visible_subjects else visible_subjects[0].place)
    since = format_time(incident.since, _UTC, now)
    if incident.resolved:
        past_fields = fields(
            (("It was", _get_title(incident)), ("Since", since), ("Just before", _describe_change(incident)))
        )
        return replace(
            _render_resolution(incident, now), parts=(past_fields, *_link_to_change(incident, channel)), place=place
        )
    sentences = dict.fromkeys(finding.sentence for finding in incident.findings) if subject_visible else ()
    others = [subject for subject in visible_subjects if subject != incident.subject]
    detail_fields = fields(
        (
            ("Since", since),
            ("Just before", _describe_change(incident)),
            ("In trouble because of it", _format_names(others, subject_visible=subject_visible)),
            ("Acknowledged by", f"@{view.acknowledged.owner.name}" if view.acknowledged else None),
        )
    )
    parts: tuple[Part, ...] = (
        *((Text(" ".join(sentences)),) if sentences else ()),
        detail_fields,
        *_link_to_change(incident, channel),
        *_build_notes(view, now),
        *((_build_buttons(view),) if subject_visible else ()),
    )
    return Reply(f"{name}: {_get_title(incident)}.", _TONES[incident.severity], parts, place)


def render_thread_update(update: ThreadUpdate, now: datetime) -> Reply:
    """Render a thread update. One that also appears in the channel names its subject."""
    incident = update.incident
    name, title = incident.subject.label, _get_title(incident)
    buttons = Buttons((_build_ack_button(incident),))
    match update.event:
        case ThreadEvent.WORSE:
            return Reply(f"{name} got worse: {title}.", Tone.BAD, (buttons,))
        case ThreadEvent.RETURNED:
            times = f" It recovered in between {len(incident.returned)} times." if len(incident.returned) > 1 else ""
            return Reply(f"{name} is in trouble again: {title}.{times}", _TONES[incident.severity], (buttons,))
        case ThreadEvent.REMINDER:
            lasted = format_rounded_duration(now - incident.began)
            note = Note("No one has acknowledged this yet.")
            return Reply(f"{name}: {title}, for {lasted} now.", Tone.BAD, (note, buttons))
        case ThreadEvent.RESOLVED:
            return _render_resolution(incident, now)
        case _:
            assert_never(update.event)


def _render_resolution(incident: Incident, now: datetime) -> Reply:
    """Describe how an incident ended. A stopped workload is not reported as recovered."""
    name, by = incident.subject.label, f" by {incident.ended_by}" if incident.ended_by else ""
    match incident.resolution:
        case Resolution.RECOVERED:
            return Reply(
                f"{name}: resolved after {format_rounded_duration((incident.resolved or now) - incident.began)}.",
                Tone.GOOD,
            )
        case Resolution.STOPPED | Resolution.DELETED:
            return Reply(f"{name} was {incident.resolution}{by}.")
        case Resolution.IGNORED:
            return Reply(f"{name} is not fixed, but its problem is ignored now.")
        case _:
            assert_never(incident.resolution)


def _render_summary(card: IncidentCard, now: datetime) -> Reply:
    """Return one message for many incidents: a line each, the worst first."""
    open_views = [incident for incident in card.incidents if incident.incident.resolved is None]
    resolved_count = len(card.incidents) - len(open_views)
    ranked = sorted(card.incidents, key=_rank_worst_first)
    lines = [_format_summary_line(incident_view.incident, card.places) for incident_view in ranked[:_MAX_LINES]]
    if len(ranked) > _MAX_LINES:
        lines.append(f"and {len(ranked) - _MAX_LINES} more")
    worst = max((view.incident.severity for view in open_views), default=None)
    done = f", {resolved_count} more {'is' if resolved_count == 1 else 'are'} over" if resolved_count else ""
    headline = (
        f"{pluralize(len(open_views), 'problem')}{done}."
        if open_views
        else f"All {len(card.incidents)} problems are over."
    )
    cluster = card.incidents[0].incident.subject.place.cluster
    buttons = (Buttons((Button("Alerts", f"alerts{format_lock_place(Place(cluster, ''))}"),)),) if open_views else ()
    notes = (Note("They share one message, so that this channel stays readable."),) if open_views else ()
    tone = _TONES[worst] if worst else Tone.GOOD
    return Reply(headline, tone, (Bullets("", tuple(lines)), *notes, *buttons), cluster)


def _rank_worst_first(view: IncidentView) -> tuple[bool, int, AlertSubject]:
    return view.incident.resolved is not None, -view.incident.severity, view.incident.subject


def _format_summary_line(incident: Incident, places: Collection[Place]) -> str:
    subject = next(iter(list_visible_subjects(incident, places)), incident.subject)
    namespace = f"`{subject.place.namespace}` " if subject.place.namespace else ""
    mark = (
        ("over: " if incident.resolution is Resolution.RECOVERED else f"{incident.resolution}: ")
        if incident.resolved
        else ""
    )
    critical = " (critical)" if incident.severity is Severity.CRITICAL and not incident.resolved else ""
    return f"{mark}{namespace}`{subject.label}`: {_get_title(incident)}{critical}"


def _get_title(incident: Incident) -> str:
    return incident.main.title


def _describe_change(incident: Incident) -> str | None:
    return (
        f"{incident.change.description} ({format_time(incident.change.at, _UTC, incident.opened)})"
        if incident.change
        else None
    )


def _link_to_change(incident: Incident, channel: str) -> Iterator[Link]:
    """Yield a link to the change's message, unless the alert is in that message's thread."""
    if incident.change and incident.change.key and incident.change.channel != channel:
        yield Link("Go to the message of this change", incident.change.key)


def _format_names(others: Sequence[AlertSubject], *, subject_visible: bool) -> str | None:
    names = [
        f"{alert_subject.place.namespace} {alert_subject.label}"
        if subject_visible and alert_subject.place.namespace
        else alert_subject.label
        for alert_subject in others
    ]
    more = f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
    return f"{', '.join(names[:_MAX_NAMES])}{more}" if names else None


def _build_notes(view: IncidentView, now: datetime) -> Iterator[Note]:
    if view.incident.caused_by:
        yield Note(f"This is a part of the trouble with {view.incident.caused_by}.")
    if silence := view.silence:
        reason = f": {silence.reason}" if silence.reason else ""
        yield Note(f"Silent until {format_time(silence.until, _UTC, now)} by @{silence.owner.name}{reason}")
    if len(view.incident.returned) > 1:
        yield Note(f"It comes back again and again: {len(view.incident.returned)} times within an hour.", Tone.WARN)


def _build_buttons(view: IncidentView) -> Buttons:
    """Return the button for the fix first, then those that manage the alert."""
    incident = view.incident
    lines = list(dict.fromkeys(finding.line for finding in incident.findings))
    if incident.change and incident.change.undo and not any(line.startswith("undo ") for line in lines[:2]):
        lines.insert(1, incident.change.undo)
    steps = [Button(line.split()[0].capitalize(), line) for line in lines][:2]
    cluster_option = f" --cluster {incident.subject.place.cluster}"
    silence_button = Button("Silence 2 h", f"silence {incident.id} 2h{cluster_option}")
    ack_buttons = () if view.acknowledged else (_build_ack_button(incident),)
    return Buttons((*steps, *ack_buttons, silence_button, Button("Why", f"why {incident.id}{cluster_option}")))


def _build_ack_button(incident: Incident) -> Button:
    return Button("Acknowledge", f"ack {incident.id} --cluster {incident.subject.place.cluster}")
