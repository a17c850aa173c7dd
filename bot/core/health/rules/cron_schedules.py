"""When a CronJob is due, as its controller reads the schedule (github.com/robfig/cron)."""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from functools import lru_cache
from typing import Final
from zoneinfo import ZoneInfo

import durationpy
from cronsim import CronSim, CronSimError

from bot.core.health.snapshots.jobs import CronJobSnapshot

_EVERY: Final = "@every "
_ZONE_PREFIX: Final = re.compile(r"(?:CRON_)?TZ=(\S+)\s+")
_MACROS: Final = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
_OFFSETS: Final = sorted((timedelta(minutes=minutes) for minutes in range(-12 * 60, 14 * 60 + 1, 30)), key=abs)
_CLOCK_CHANGE: Final = timedelta(hours=1)


def compute_next_run(cron_job: CronJobSnapshot, after: datetime) -> datetime | None:
    """Return when a CronJob is due next; None for a schedule or a zone that is not understood.

    Without a time zone the controller's applies, which the API does not tell. It is taken to be UTC, unless the last
    run does not fit that: then the latest time that fits is returned.
    """
    prefix = _ZONE_PREFIX.match(cron_job.schedule)
    schedule = cron_job.schedule[prefix.end() if prefix else 0 :].strip()
    line = _MACROS.get(schedule, schedule).replace("?", "*")
    try:
        if line.startswith(_EVERY):
            return after + durationpy.from_str(line.removeprefix(_EVERY))
        if zone := prefix[1] if prefix else cron_job.zone:
            return _find_next_time(line, ZoneInfo(zone), after)
        due, offset = _find_next_time(line, UTC, after), _infer_offset(line, cron_job.last_run)
        local_due = _find_next_time(line, timezone(offset), after) if offset else None
        return max(due, local_due + _CLOCK_CHANGE) if due and local_due else due
    except (CronSimError, LookupError, OSError, OverflowError, ValueError):
        return None


def estimate_next_run(cron_job: CronJobSnapshot, after: datetime, *, is_zone_refused: bool) -> datetime | None:
    """Return by when a CronJob with an unknown zone is due in any zone; in UTC if its controller refuses the zone."""
    in_utc = replace(cron_job, schedule=_ZONE_PREFIX.sub("", cron_job.schedule), zone="UTC")
    if is_zone_refused:
        return compute_next_run(in_utc, after)
    due = compute_next_run(in_utc, after + max(_OFFSETS))
    return due - min(_OFFSETS) if due else None


def count_runs(cron_job: CronJobSnapshot, after: datetime, until: datetime, limit: int) -> int:
    """Count the runs that were due after one time and up to another, but no more than `limit`."""
    for count in range(limit):
        due = compute_next_run(cron_job, after)
        if due is None or due > until:
            return count
        after = due
    return limit


@lru_cache(maxsize=1024)
def _infer_offset(line: str, last_run: datetime | None) -> timedelta:
    """Return the offset nearest to UTC at which the schedule was due at the last run."""
    if last_run is None:
        return timedelta()
    minute = last_run.replace(second=0, microsecond=0)
    before = minute - timedelta(seconds=1)
    fitting = (offset for offset in _OFFSETS if _find_next_time(line, timezone(offset), before) == minute)
    return next(fitting, timedelta())


def _find_next_time(line: str, zone: tzinfo, after: datetime) -> datetime | None:
    return next((due for due in _iter_times(line, zone, after) if due > after), None)


def _iter_times(line: str, zone: tzinfo, after: datetime) -> Iterator[datetime]:
    """Yield the times in UTC. The controller skips a time that a clock change leaves out; Debian's cron does not."""
    for wall_time in CronSim(line, after.astimezone(zone).replace(tzinfo=None)):
        for fold in (0, 1):
            due = wall_time.replace(tzinfo=zone, fold=fold).astimezone(UTC)
            if due.astimezone(zone).replace(tzinfo=None) == wall_time:
                yield due
