"""The schedules of CronJobs: what the API server refuses, and when a job is due (github.com/robfig/cron)."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from cronsim import CronSim, CronSimError

_NICKNAMES = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
_EVERY = re.compile(r"@every (?=\d)(?:(?P<hours>\d+)h)?(?:(?P<minutes>\d+)m)?(?:(?P<seconds>\d+)s)?")


def find_schedule_problem(schedule: str) -> str | None:
    """Return why a schedule is refused, or None."""
    fields = schedule.split()
    if not schedule.startswith("@") and len(fields) != 5:
        return f"expected exactly 5 fields, found {len(fields)}: [{' '.join(fields)}]"
    if schedule.startswith("@") and schedule not in _NICKNAMES and not _EVERY.fullmatch(schedule):
        return f"unrecognized descriptor: {schedule}"
    try:
        find_next_run(schedule, "", datetime(2026, 1, 1, tzinfo=UTC))
    except (CronSimError, StopIteration) as error:
        return f"failed to parse {schedule}: {error}"
    return None


def find_zone_problem(zone: str) -> str | None:
    """Return why a time zone is refused, or None."""
    try:
        ZoneInfo(zone)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        return f"unknown time zone {zone}"
    return None


def find_next_run(schedule: str, zone: str, after: datetime) -> datetime:
    """Return the first time after a moment; raises CronSimError, or StopIteration for a day that never comes."""
    if every := _EVERY.fullmatch(schedule):
        length = timedelta(**{unit: int(count) for unit, count in every.groupdict().items() if count})
        return after.replace(microsecond=0) + length
    return next(CronSim(_expand_schedule(schedule), _to_local_time(after, zone))).astimezone(UTC)


def find_last_run(schedule: str, zone: str, since: datetime, now: datetime) -> datetime | None:
    """Return the newest time after ``since`` that has come by now, if there is one."""
    if _EVERY.fullmatch(schedule):
        first = find_next_run(schedule, zone, since)
        length = first - since.replace(microsecond=0)
        return first + (now - first) // length * length if first <= now else None
    # Backwards from the next second, because the present one may be a time of the schedule.
    ahead = now.replace(microsecond=0) + timedelta(seconds=1)
    latest = next(CronSim(_expand_schedule(schedule), _to_local_time(ahead, zone), reverse=True)).astimezone(UTC)
    return latest if latest > since else None


def _expand_schedule(schedule: str) -> str:
    return _NICKNAMES.get(schedule, schedule).replace("?", "*")


def _to_local_time(time: datetime, zone: str) -> datetime:
    return time.astimezone(ZoneInfo(zone) if zone else UTC)
