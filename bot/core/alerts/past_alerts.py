"""The reply to `alerts 7d`: the alerts of a time in the past, and how far back the records reach."""

import re
from collections.abc import Sequence
from datetime import datetime
from typing import Annotated, Final

from pydantic import AfterValidator

from bot.core.alerts.incident import AlertState, Incident, PastAlert, Resolution
from bot.core.alerts.selection import Selection
from bot.core.alerts.settings import list_selected_subjects, name_alert
from bot.core.errors import UsageError
from bot.core.listing import listing, pluralize
from bot.core.plan import Place
from bot.core.reply import Note, Reply, Tone
from bot.core.severity import Severity
from bot.core.text.calendar import format_time, parse_zone
from bot.core.text.durations import format_rounded_duration
from bot.core.text.time_range import TIME_RANGE_EXAMPLES, TimeRange, parse_time_range

_UTC: Final = parse_zone("UTC")  # the days of a range are UTC, so the whole reply is
_TIME_LIKE: Final = re.compile(r"\d+[a-z].*|\d{4}-.*|.*\.\..*|today|yesterday", re.IGNORECASE)
_COLUMNS: Final = ("What", "Problem", "Began", "Lasted", "State")


def _check_time_like(text: str) -> str:
    if not _TIME_LIKE.fullmatch(text):
        raise ValueError(f"must be a time such as {TIME_RANGE_EXAMPLES}")
    return text


Period = Annotated[str, AfterValidator(_check_time_like)]
"""A word that looks like a time in the past."""


def render_past_alerts(
    state: AlertState,
    period: str,
    place: Place,
    places: Sequence[Place],
    selection: Selection,
    now: datetime,
    *,
    names_causes: bool,
) -> Reply:
    """List what was open at any moment of a period, newest first. `places` are the readable parts of `place`.

    Raises UsageError for a period that is none.
    """
    try:
        time_range = parse_time_range(period, now)
    except ValueError as error:
        raise UsageError(f"`{period}` does not fit: it {error}.", field="period") from error
    open_incidents = (incident for incident in state.incidents if incident.resolved is None)
    known_alerts: list[Incident | PastAlert] = [*state.past, *open_incidents]
    known_alerts = [alert for alert in known_alerts if not _is_continued(alert, known_alerts)]
    alerts = [
        (alert, name_alert(alert, subjects, place, names_cause=names_causes))
        for alert in known_alerts
        if _overlaps(alert, time_range) and (subjects := list_selected_subjects(alert, places, selection))
    ]
    alerts.sort(key=lambda pair: pair[0].since, reverse=True)
    rows = [_build_row(alert, name, now) for alert, name in alerts]
    is_complete = bool(state.recorded_since and time_range.since and state.recorded_since <= time_range.since)
    critical = sum(alert.severity is Severity.CRITICAL for alert, _ in alerts)
    scope = f"{'for' if selection.app else 'in'} {selection.describe(place)} {time_range.describe()}"
    if alerts:
        headline = f"{pluralize(len(alerts), 'alert')} {scope}{f', {critical} critical' if critical else ''}."
    else:
        headline = f"There was no alert {scope}." if is_complete else f"I have no record of an alert {scope}."
    parts = (
        *(listing(_COLUMNS, rows, "Name a shorter time, a namespace or an app.") if rows else ()),
        _describe_records(state, now, is_complete=is_complete),
    )
    return Reply(headline, Tone.PLAIN, parts, str(place))


def _is_continued(alert: Incident | PastAlert, alerts: Sequence[Incident | PastAlert]) -> bool:
    """Tell whether an alert ended by being ignored, and a later one covers the same time again."""
    if isinstance(alert, Incident) or alert.resolution is not Resolution.IGNORED:
        return False
    return any(
        other.subject == alert.subject
        and other.since <= alert.since
        and (isinstance(other, Incident) or other.until > alert.until)
        for other in alerts
    )


def _overlaps(alert: Incident | PastAlert, time_range: TimeRange) -> bool:
    ended_before = isinstance(alert, PastAlert) and time_range.since is not None and alert.until < time_range.since
    return not ended_before and (time_range.until is None or alert.since < time_range.until)


def _build_row(alert: Incident | PastAlert, name: str, now: datetime) -> tuple[str, ...]:
    if isinstance(alert, Incident):
        title, until, ending = alert.main.title, now, "still open"
    else:
        title, until, ending = alert.title, alert.until, alert.resolution.value
    return (
        name,
        title,
        format_time(alert.since, _UTC, now),
        format_rounded_duration(until - alert.since),
        f"{alert.severity.name.lower()}, {ending}",
    )


def _describe_records(state: AlertState, now: datetime, *, is_complete: bool) -> Note:
    if state.recorded_since is None:
        return Note(f"I have no records of past alerts on {state.cluster} yet.", Tone.WARN)
    reach = f"My records of {state.cluster} reach back to {format_time(state.recorded_since, _UTC, now)}."
    return Note(reach) if is_complete else Note(f"{reach} Alerts that ended before then are missing.", Tone.WARN)
