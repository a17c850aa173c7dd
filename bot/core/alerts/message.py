"""Incidents in words: the one message that a channel has of each, and the lines in its thread."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Final, assert_never

from bot.core.alerts.incident import AlertSubject, Incident, Resolution
from bot.core.alerts.notifications import IncidentCard, IncidentNews, ThreadEvent, ThreadUpdate
from bot.core.alerts.settings import IncidentView, list_visible_subjects
from bot.core.health.problem import Rule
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
_MAX_BUTTONS: Final = 3
_SHARED_HEADLINES: Final = {
    ThreadEvent.BEGAN: "{count} more problems began.",
    ThreadEvent.RETURNED: "{count} problems are back.",
    ThreadEvent.WORSE: "{count} problems got worse.",
    ThreadEvent.NEW_CAUSE: "{count} problems have a new cause.",
    ThreadEvent.SPREAD: "{count} problems took down more workloads.",
    ThreadEvent.REMINDER: "{count} problems are still critical, and no one has acknowledged them.",
}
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
    others = [subject for subject in visible_subjects if subject != incident.subject]
    sentences = dict.fromkeys(finding.sentence for finding in incident.findings)
    text = " ".join(sentences) if subject_visible else _describe_effect(incident, others)
    detail_fields = fields(
        (
            ("Since", since),
            ("Just before", _describe_change(incident)),
            ("In trouble because of it", _format_names(others, with_namespace=True) if subject_visible else None),
            ("Acknowledged by", f"@{view.acknowledged.owner.name}" if view.acknowledged else None),
        )
    )
    parts: tuple[Part, ...] = (
        *((Text(text),) if text else ()),
        detail_fields,
        *_link_to_change(incident, channel),
        *_build_notes(view, now),
        _build_buttons(view) if subject_visible else Buttons((*_build_why_buttons(others), *_build_care_buttons(view))),
    )
    return Reply(f"{name}: {_get_title(incident)}.", _TONES[incident.severity], parts, place)


def render_thread_update(update: ThreadUpdate, now: datetime) -> Reply:
    """Render a thread update. It names its subjects, because it may also appear in the channel."""
    if len(update.news) == 1:
        return _render_news(update.news[0], update.places, now)
    ranked = sorted(update.news, key=lambda news: (-news.incident.severity, news.incident.subject))
    lines = [_format_summary_line(news.incident, update.places, " and ".join(news.causes)) for news in ranked]
    cluster = update.incident.subject.place.cluster
    headline = _SHARED_HEADLINES[update.event].format(count=len(lines))
    parts = (_build_bullets(lines), _build_alerts_button(cluster))
    return Reply(headline, _TONES[ranked[0].incident.severity], parts, cluster)


def _render_news(news: IncidentNews, places: Collection[Place], now: datetime) -> Reply:
    incident = news.incident
    name, title, tone = incident.subject.label, _get_title(incident), _TONES[incident.severity]
    visible_subjects = list_visible_subjects(incident, places)
    place = str(next(iter(visible_subjects), incident.subject).place)
    parts = tuple(_describe_news(news, visible_subjects))
    match news.event:
        case ThreadEvent.BEGAN:
            headline = f"{name}: {title}."
        case ThreadEvent.RETURNED:
            times = f" It recovered in between {len(incident.returned)} times." if len(incident.returned) > 1 else ""
            headline = f"{name} is in trouble again: {title}.{times}"
        case ThreadEvent.WORSE:
            headline = f"{name} got worse: {title}."
        case ThreadEvent.NEW_CAUSE:
            headline = f"{name} has a new problem: {' and '.join(news.causes)}."
        case ThreadEvent.SPREAD:
            names = _format_names(news.down, with_namespace=len({subject.place for subject in visible_subjects}) > 1)
            headline = f"{names} {'is' if len(news.down) == 1 else 'are'} down too, because of {name}: {title}."
            parts = (Buttons((*_build_why_buttons(news.down), _build_ack_button(incident))),)
            place = str(news.down[0].place)
        case ThreadEvent.REMINDER:
            began = max(incident.began, incident.outage.since) if incident.outage else incident.began
            headline = f"{name}: {title}, for {format_rounded_duration(now - began)} now."
            parts = (Note("No one has acknowledged this yet."), *parts)
        case ThreadEvent.MILDER:
            headline, parts = f"{name} is no longer critical. Still open: {title}.", ()
        case ThreadEvent.RESOLVED:
            return _render_resolution(incident, now)
        case _:
            assert_never(news.event)
    return Reply(headline, tone, parts, place)


def _describe_news(news: IncidentNews, visible_subjects: Sequence[AlertSubject]) -> Iterator[Part]:
    """Yield enough to act on: the incident's own message may be far above, or shared with others."""
    incident = news.incident
    if incident.subject not in visible_subjects:
        yield Text(_describe_effect(incident, visible_subjects))
        yield Buttons((*_build_why_buttons(visible_subjects), _build_ack_button(incident)))
        return
    findings = [finding for finding in incident.findings if finding.title in news.causes] or [incident.main]
    yield Text(" ".join(dict.fromkeys(finding.sentence for finding in findings)))
    if incident.change and incident.main in findings:
        yield fields((("Just before", _describe_change(incident)),))
    yield Buttons((*_build_fix_buttons(incident), _build_ack_button(incident)))


def _render_resolution(incident: Incident, now: datetime) -> Reply:
    """Describe how an incident ended. A stopped workload is not reported as recovered."""
    name, by = incident.subject.label, f" by {incident.ended_by}" if incident.ended_by else ""
    match incident.resolution:
        case Resolution.RECOVERED:
            lasted = (incident.healthy_since or incident.resolved or now) - incident.since
            return Reply(f"{name}: resolved after {format_rounded_duration(lasted)}.", Tone.GOOD)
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
    bullets = _build_bullets(
        [_format_summary_line(view.incident, card.places) + _describe_care(view) for view in ranked]
    )
    worst = max((view.incident.severity for view in open_views), default=None)
    done = f", {resolved_count} more {'is' if resolved_count == 1 else 'are'} over" if resolved_count else ""
    headline = (
        f"{pluralize(len(open_views), 'problem')}{done}."
        if open_views
        else f"All {len(card.incidents)} problems are over."
    )
    cluster = card.incidents[0].incident.subject.place.cluster
    buttons = (_build_alerts_button(cluster),) if open_views else ()
    notes = (Note("They share one message, so that this channel stays readable."),) if open_views else ()
    tone = _TONES[worst] if worst else Tone.GOOD
    return Reply(headline, tone, (bullets, *notes, *buttons), cluster)


def _build_bullets(lines: Sequence[str]) -> Bullets:
    more = (f"and {len(lines) - _MAX_LINES} more",) if len(lines) > _MAX_LINES else ()
    return Bullets("", (*lines[:_MAX_LINES], *more))


def _build_alerts_button(cluster: str) -> Buttons:
    return Buttons((Button("Alerts", f"alerts{format_lock_place(Place(cluster, ''))}"),))


def _rank_worst_first(view: IncidentView) -> tuple[bool, int, AlertSubject]:
    return view.incident.resolved is not None, -view.incident.severity, view.incident.subject


def _format_summary_line(incident: Incident, places: Collection[Place], title: str = "") -> str:
    subject = next(iter(list_visible_subjects(incident, places)), incident.subject)
    namespace = f"`{subject.place.namespace}` " if subject.place.namespace else ""
    mark = (
        ("over: " if incident.resolution is Resolution.RECOVERED else f"{incident.resolution}: ")
        if incident.resolved
        else ""
    )
    critical = " (critical)" if incident.severity is Severity.CRITICAL and not incident.resolved else ""
    return f"{mark}{namespace}`{subject.label}`: {title or _get_title(incident)}{critical}"


def _describe_care(view: IncidentView) -> str:
    acknowledged = view.acknowledged if view.incident.resolved is None else None
    return f", acknowledged by @{acknowledged.owner.name}" if acknowledged else ""


def _get_title(incident: Incident) -> str:
    return incident.main.title


def _describe_effect(incident: Incident, affected: Sequence[AlertSubject]) -> str:
    """Say what a problem outside the channel's namespaces means for them. Its own sentences may name others."""
    if not affected:
        return ""
    names = _format_names(affected, with_namespace=len({subject.place for subject in affected}) > 1)
    if incident.main.rule == Rule.NODE_NOT_READY:
        return f"Pods of {names} ran on this node. They do not serve until it is back or they start on another node."
    namespaces = {subject.place.namespace for subject in affected}
    reports = (sentence for namespace, sentence in incident.evidence if namespace in namespaces)
    evidence = next(reports, "The cause is outside this channel's namespaces.")
    return f"{names} {'is' if len(affected) == 1 else 'are'} in trouble because of it. {evidence}"


def _build_why_buttons(affected: Sequence[AlertSubject]) -> tuple[Button, ...]:
    return tuple(
        Button(f"Why {subject.label}", f"why {subject.label}{format_lock_place(subject.place)}")
        for subject in affected[:_MAX_BUTTONS]
    )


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


def _format_names(others: Sequence[AlertSubject], *, with_namespace: bool) -> str | None:
    names = [
        f"{alert_subject.place.namespace} {alert_subject.label}"
        if with_namespace and alert_subject.place.namespace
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


def _build_fix_buttons(incident: Incident) -> list[Button]:
    lines = list(dict.fromkeys(finding.line for finding in incident.findings))
    if incident.change and incident.change.undo and not any(line.startswith("undo ") for line in lines[:2]):
        lines.insert(1, incident.change.undo)
    return [Button(line.split()[0].capitalize(), line) for line in lines][:2]


def _build_buttons(view: IncidentView) -> Buttons:
    """Return the button for the fix first, then those that manage the alert."""
    incident = view.incident
    why_button = Button("Why", f"why {incident.id} --cluster {incident.subject.place.cluster}")
    return Buttons((*_build_fix_buttons(incident), *_build_care_buttons(view), why_button))


def _build_care_buttons(view: IncidentView) -> tuple[Button, ...]:
    incident = view.incident
    silence_button = Button("Silence 2 h", f"silence {incident.id} 2h --cluster {incident.subject.place.cluster}")
    return (silence_button,) if view.acknowledged else (_build_ack_button(incident), silence_button)


def _build_ack_button(incident: Incident) -> Button:
    return Button("Acknowledge", f"ack {incident.id} --cluster {incident.subject.place.cluster}")
