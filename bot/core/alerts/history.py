"""Keep a record of the alerts that are over, within a limit of age and number. Pure."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.incident import OUTAGE, AlertState, AlertSubject, Incident, PastAlert
from bot.core.severity import Severity

_RETENTION: Final = timedelta(days=31)
_MAX_RECORDS: Final = 500  # for each cluster; they are read with its incidents at every look


def list_ended_alerts(before: Incident, after: Incident, now: datetime) -> list[PastAlert]:
    """Return a record of what ended in an incident with this look, if anything did but symptoms."""
    continuing = {episode.key for episode in after.episodes}
    ended = [episode for episode in before.episodes if episode.key not in continuing and not episode.is_symptom]
    if not ended:
        return []
    outage = next((episode for episode in ended if episode.name == OUTAGE), None)
    main = outage or ended[0]
    # An outage counts from the start of the cause that it is named after, not from that of an old warning beside it.
    related = [episode for episode in ended if episode.title == main.title] if outage else ended
    return [
        PastAlert(
            id=before.id,
            subject=replace(before.subject, tags=()),
            severity=Severity.CRITICAL if outage else Severity.WARNING,
            title=main.title,
            since=min(episode.since for episode in related),
            until=max(episode.absent_since or now for episode in related),
            resolution=after.resolution,
            affects=_keep_one_for_each_place(before),
        )
    ]


def record_past_alerts(state: AlertState, ended: Sequence[PastAlert], now: datetime) -> AlertState:
    """Add these records to the state, and drop the oldest ones."""
    records = (*state.past, *ended)
    surplus = len(records) - _MAX_RECORDS
    dropped = [record for at, record in enumerate(records) if at < surplus or now - record.until > _RETENTION]
    recorded_since = max((state.recorded_since or now, *(record.until for record in dropped)))
    kept = tuple(record for record in records if record not in dropped)
    return replace(state, past=kept, recorded_since=recorded_since)


def _keep_one_for_each_place(incident: Incident) -> tuple[AlertSubject, ...]:
    """One affected object is enough to show the record to the readers of its namespace."""
    by_place = {subject.place: replace(subject, tags=()) for subject in reversed(incident.affects)}
    return tuple(reversed(by_place.values()))
