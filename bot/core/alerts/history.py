"""Keep a record of the alerts that are over, within a limit of age and number. Pure."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.incident import OUTAGE, AlertState, Incident, PastAlert
from bot.core.severity import Severity

_RETENTION: Final = timedelta(days=31)
_MAX_SUBJECTS: Final = 1_000  # in all records of a cluster, which are read with its incidents at every look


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
            subject=before.subject,
            severity=Severity.CRITICAL if outage else Severity.WARNING,
            title=main.title,
            since=min(episode.since for episode in related),
            until=max(episode.absent_since or now for episode in related),
            resolution=after.resolution,
            affects=before.affects,
        )
    ]


def record_past_alerts(state: AlertState, ended: Sequence[PastAlert], now: datetime) -> AlertState:
    """Add these records to the state, and drop the oldest ones."""
    records = [*state.past, *ended]
    recorded_since = state.recorded_since or now
    size = sum(1 + len(record.affects) for record in records)
    while records and (size > _MAX_SUBJECTS or now - records[0].until > _RETENTION):
        dropped = records.pop(0)
        size, recorded_since = size - 1 - len(dropped.affects), max(recorded_since, dropped.until)
    return replace(state, past=tuple(records), recorded_since=recorded_since)
