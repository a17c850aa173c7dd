"""Parse future times (`2026-12-24T18:00`, `fri 16:00`, `18:00`) and weekly windows in a time zone.

If daylight saving makes a local time ambiguous or skips it, the longer window is chosen: the earlier start and the
later end.
"""

import re
from dataclasses import dataclass
from datetime import UTC, datetime, time, timedelta
from typing import Final
from zoneinfo import ZoneInfo

FUTURE_TIME_EXAMPLES: Final = "2026-12-24T18:00, fri 16:00 or 18:00"
"""For help and errors."""

_DAYS: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_DAY: Final = timedelta(days=1)
_WEEK: Final = timedelta(weeks=1)
_CLOCK: Final = r"(?P<hour>\d{1,2}):(?P<minute>\d\d)"
_DATED: Final = re.compile(rf"(?P<date>\d{{4}}-\d\d-\d\d)[T ]{_CLOCK}(:00)?", re.ASCII | re.IGNORECASE)
_WEEKLY: Final = re.compile(rf"((?P<day>[a-z]{{3,9}})[ T@-]+)?{_CLOCK}", re.ASCII | re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class WeeklyWindow:
    """A weekly window in local time, in minutes since Monday 00:00. It may extend into the next week.

    It lasts a week at most. An equal start and end mean the whole week.
    """

    begins: int
    ends: int

    def find_window(self, zone: ZoneInfo, after: datetime) -> tuple[datetime, datetime]:
        """Return the window that contains a moment, or else the next one, in UTC."""
        local = after.astimezone(zone).replace(tzinfo=None)
        monday = datetime.combine(local.date(), time()) - local.weekday() * _DAY
        duration = timedelta(minutes=self.ends - self.begins) % _WEEK or _WEEK
        for weeks in (-1, 0, 1, 2):
            begins = monday + weeks * _WEEK + timedelta(minutes=self.begins)
            since, until = localize_to_utc(begins, zone), localize_to_utc(begins + duration, zone, late=True)
            if until > after:
                return since, until
        raise AssertionError("one of four weeks ends after any moment of the second")


def build_weekly_window(begins: datetime, ends: datetime) -> WeeklyWindow:
    """Build a weekly window from two local times returned by `parse_future_time`.

    Raises ValueError as `parse_zone` does.
    """
    if ends - begins > _WEEK:
        raise ValueError("must be within a week of the beginning")
    return WeeklyWindow(_count_week_minutes(begins), _count_week_minutes(ends))


def parse_zone(name: str) -> ZoneInfo:
    """A zone by its name. Raises ValueError, finishing a sentence that begins with "it"."""
    try:
        return ZoneInfo("UTC" if name.upper() == "UTC" else name)
    except (ValueError, LookupError, OSError) as error:
        raise ValueError("must be a time zone such as Europe/Berlin or UTC") from error


def parse_future_time(text: str, after: datetime) -> datetime:
    """Parse a time and return its next occurrence, as naive local time. Raises ValueError as `parse_zone` does."""
    if match := _DATED.fullmatch(text):
        at = datetime.combine(_parse_date(match["date"]), _parse_time(match))
        if at <= after:
            raise ValueError(f"must be after {after:%a %Y-%m-%d %H:%M}")
        return at
    if not (match := _WEEKLY.fullmatch(text)):
        raise ValueError(f"must be a day and a time, such as {FUTURE_TIME_EXAMPLES}")
    days = range(8)
    if match["day"]:
        weekday = _parse_weekday(match["day"])
        days = range((weekday - after.weekday()) % 7, 15, 7)
    today = datetime.combine(after.date(), _parse_time(match))
    return next(at for days_on in days if (at := today + days_on * _DAY) > after)


def localize_to_utc(at: datetime, zone: ZoneInfo, *, late: bool = False) -> datetime:
    """Convert a local time to UTC. If it is ambiguous, return the earlier moment, or with `late` the later one."""
    candidates = [at.replace(tzinfo=zone, fold=fold).astimezone(UTC) for fold in (0, 1)]
    return max(candidates) if late else min(candidates)


def format_time(at: datetime, zone: ZoneInfo, now: datetime | None = None) -> str:
    """`Thu 2026-12-24 18:00 Europe/Berlin`, with the zone in full; without the day where that is today."""
    local = at.astimezone(zone)
    today = now is not None and local.date() == now.astimezone(zone).date()
    return f"{local:%H:%M} {zone.key}" if today else f"{local:%a %Y-%m-%d %H:%M} {zone.key}"


def format_duration(length: timedelta) -> str:
    """A duration exactly, to the second: `1 h 45 min`."""
    minutes, seconds = divmod(length // timedelta(seconds=1), 60)
    hours, minutes = divmod(minutes, 60)
    days, hours = divmod(hours, 24)
    units = ((days, "d"), (hours, "h"), (minutes, "min"), (seconds, "s"))
    return " ".join(f"{count} {unit}" for count, unit in units if count) or "0 s"


def describe_weekly_window(week: WeeklyWindow, zone: ZoneInfo) -> str:
    """`every week from Fri 16:00 to Mon 08:00 Europe/Berlin`."""
    return f"every week from {_format_week_minute(week.begins)} to {_format_week_minute(week.ends)} {zone.key}"


def _format_week_minute(minutes: int) -> str:
    days, rest = divmod(minutes, 24 * 60)
    return f"{_DAYS[days][:3].title()} {rest // 60:02}:{rest % 60:02}"


def _count_week_minutes(at: datetime) -> int:
    return (at.weekday() * 24 + at.hour) * 60 + at.minute


def _parse_weekday(word: str) -> int:
    for number, day in enumerate(_DAYS):
        if day.startswith(word.lower()):
            return number
    raise ValueError(f"must be a day and a time, such as {FUTURE_TIME_EXAMPLES}")


def _parse_date(text: str) -> datetime:
    try:
        return datetime.fromisoformat(text)
    except ValueError as error:
        raise ValueError("is not a valid date") from error


def _parse_time(match: re.Match[str]) -> time:
    try:
        return time(int(match["hour"]), int(match["minute"]))
    except ValueError as error:
        raise ValueError("is not a valid time of day") from error
