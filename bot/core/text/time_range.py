"""A time in the past as people say it: `24h`, `yesterday`, `2026-11-01`, `2026-11-01..2026-11-08`. Days are UTC."""

from dataclasses import dataclass
from datetime import UTC, date, datetime, time, timedelta
from typing import Final

import durationpy

TIME_RANGE_EXAMPLES: Final = "24h, 7d, today, yesterday, 2026-11-01 or 2026-11-01..2026-11-08"
"""For help and errors."""

_DAY: Final = timedelta(days=1)
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class TimeRange:
    """From `since` (included) to `until` (not), both UTC; None = open at that end, as where it would end after now."""

    since: datetime | None
    until: datetime | None

    def describe(self) -> str:
        """For the end of a sentence: "since 2026-11-23 10:02 UTC", "from 2026-11-01 00:00 to 2026-11-09 00:00 UTC"."""
        if self.since is None:
            return f"before {_format_time(self.until)}" if self.until else "ever"
        if self.until is None:
            return f"since {_format_time(self.since)}"
        return f"from {self.since:%Y-%m-%d %H:%M} to {_format_time(self.until)}"


def parse_time_range(text: str, now: datetime) -> TimeRange:
    """Parse a time range. Raises ValueError, finishing a sentence that begins with "it"."""
    first, dots, last = text.partition("..")
    if dots:
        since, until = (_parse_start(first, now) if first else None), (_parse_end(last, now) if last else None)
    else:
        since, until = _parse_start(text, now), (_parse_end(text, now) if _parse_day(text, now) else None)
    if since and since >= now:
        raise ValueError("must begin in the past")
    if since and until and since >= until:
        raise ValueError("must end after it begins")
    return TimeRange(since, until if until and until < now else None)


def parse_moment(text: str, now: datetime) -> datetime:
    """A single moment: so long ago, the beginning of a day, or an ISO time.

    Raises ValueError as `parse_time_range` does.
    """
    return _parse_start(text, now)


def _parse_start(text: str, now: datetime) -> datetime:
    day = _parse_day(text, now)
    return _parse_exact_time(text, now) if day is None else _to_midnight(day)


def _parse_end(text: str, now: datetime) -> datetime:
    """Parse the end of a range. A date includes that whole day."""
    day = _parse_day(text, now)
    return _parse_exact_time(text, now) if day is None else _to_midnight(day) + _DAY if day < date.max else now


def _parse_day(text: str, now: datetime) -> date | None:
    today = now.astimezone(UTC).date()
    match text.lower():
        case "today":
            return today
        case "yesterday":
            return today - _DAY
        case _ if len(text) == len("2026-11-01"):
            try:
                return date.fromisoformat(text)
            except ValueError:
                return None
        case _:
            return None


def _parse_exact_time(text: str, now: datetime) -> datetime:
    try:
        if "T" in text:
            at = datetime.fromisoformat(text)
            return (at if at.tzinfo else at.replace(tzinfo=UTC)).astimezone(UTC)
        at = now.astimezone(UTC) - durationpy.from_str(text)
        if _EPOCH <= at < now:
            return at
    except (ValueError, durationpy.DurationError, OverflowError):
        pass
    raise ValueError(f"must be a time such as {TIME_RANGE_EXAMPLES}")


def _to_midnight(day: date) -> datetime:
    return datetime.combine(day, time(), UTC)


def _format_time(at: datetime) -> str:
    return f"{at:%Y-%m-%d %H:%M} UTC"
