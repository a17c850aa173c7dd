"""Schedules as people type them: `weekdays 8:30 Europe/Berlin`, `every monday 9am`, `cron "0 9 * * 1-5"`."""

import re
from collections.abc import Collection, Sequence
from typing import Final, cast

from bot.core.errors import UsageError
from bot.core.schedules.schedule import DAYS, Schedule
from bot.core.schedules.zones import find_similar_zone, find_zone
from bot.core.text.tokenizer import normalize_text, shorten

SCHEDULE_EXAMPLES: Final = 'daily 09:00, weekdays 8:30 Europe/Berlin, every monday 9am or cron "0 9 * * 1-5"'
"""For help and errors."""

_GROUPS: Final = {
    **dict.fromkeys(("daily", "day", "everyday"), range(7)),
    **dict.fromkeys(("weekday", "weekdays", "workday", "workdays"), range(1, 6)),
    **dict.fromkeys(("weekend", "weekends"), (0, 6)),
}
_FILLERS: Final = frozenset(("and", "at", "each", "every", "on", "week", "weekly"))
_NICKNAMES: Final = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
}
_AM_PM: Final = re.compile(r"(?<=\d) ?([ap])\.?m\b\.?", re.ASCII | re.IGNORECASE)
_RANGE: Final = re.compile(
    r"\b([a-z]{3,9}) ?(?:[-\u2013\u2014]|\bto\b|\bthrough\b) ?([a-z]{3,9})\b", re.ASCII | re.IGNORECASE
)
_TIME: Final = re.compile(r"(\d{1,2})(?:[:.h](\d\d))?([ap]m)?", re.ASCII | re.IGNORECASE)
_NAMED_TIMES: Final = {"noon": "12:00", "midnight": "00:00"}
_CRON_FIELD: Final = re.compile(r"[\d*/,-]+", re.ASCII)


def parse_schedule(text: str, zone: str = "UTC") -> Schedule:
    """Parse a typed schedule. `zone` is the default time zone.

    Raises UsageError with an example that works.
    """
    words = re.sub(r"[\"'()]|[,;](?!\S)", " ", normalize_text(text)).split()
    if words and words[0].lower() == "cron":
        return _parse_crontab(words[1:], zone)
    if words and words[0].lower() in _NICKNAMES:
        return _parse_crontab(words, zone)
    return _parse_days_and_time(re.sub("[,;]", " ", " ".join(words)), zone)


def is_day_or_time(word: str) -> bool:
    """Tell whether a word is a day or a time: `monday` in `on monday`, which is no place then."""
    word = word.lower()
    return bool(_parse_weekdays(word) or word in _NAMED_TIMES or _TIME.fullmatch(word))


def is_schedule_word(word: str) -> bool:
    """Tell whether a word may belong to a schedule: `every` and `cron` too."""
    return is_day_or_time(word) or word.lower() in (*_FILLERS, *_NICKNAMES, "cron")


def _parse_crontab(words: Sequence[str], zone: str) -> Schedule:
    """Read five fields, or a nickname, and perhaps a zone."""
    if words and (expansion := _NICKNAMES.get(words[0].lower())):
        words = [*expansion.split(), *words[1:]]
    line, rest = words[:5], words[5:]
    if rest and _CRON_FIELD.fullmatch(rest[0]):
        line, rest = words, []  # more than five fields
    try:
        schedule = Schedule(" ".join(line), zone)
    except ValueError as error:
        raise UsageError(
            f"I cannot use the crontab line `{shorten(' '.join(line))}`: {error}.",
            hint='`cron "0 9 * * 1-5"` means weekdays at 09:00.',
        ) from error
    return Schedule(schedule.line, _parse_zone(rest, schedule)) if rest else schedule


def _parse_days_and_time(text: str, zone: str) -> Schedule:
    days: set[int] = set()
    times: list[str] = []
    rest: list[str] = []
    previous_word = ""
    for typed in _RANGE.sub(_expand_day_range, _AM_PM.sub(r"\1m", text)).split():
        word = _NAMED_TIMES.get(typed.lower(), typed.lower())
        if weekdays := _parse_weekdays(word):
            days.update(weekdays)
        elif _TIME.fullmatch(word) and not (word.isdecimal() and previous_word in ("each", "every")):  # every 2 weeks
            times.append(word)
        elif word not in _FILLERS:
            rest.append(typed)
        previous_word = word
    # What is missing is filled in for the example.
    example_days = (1,) if "weekly" in text.lower().split() else range(1, 6)
    schedule = Schedule(_build_crontab_line(days or example_days, times[0] if times else "9"), zone)
    if rest:
        schedule = Schedule(schedule.line, _parse_zone(rest, schedule))
    if not days or not times:
        raise UsageError(f"The schedule names no {'time' if days else 'day'}.", hint=_format_hint(schedule))
    if len(times) > 1:
        raise UsageError(
            f"The schedule names {len(times)} times, and it can have one.",
            hint=f'{_format_hint(schedule)} A crontab line can have several: `cron "0 9,17 * * 1-5"`.',
        )
    return schedule


def _build_crontab_line(days: Collection[int], time: str) -> str:
    """Return the crontab line of a time on days of the week. Raises UsageError for an invalid time."""
    hour, minute, am_pm = cast(re.Match[str], _TIME.fullmatch(time)).groups(default="")
    fits = 1 <= int(hour) <= 12 if am_pm else int(hour) < 24
    if not fits or int(minute or 0) > 59:
        raise UsageError(f"`{time}` is not a valid time of day.", hint="Write it like `09:00`, `9am` or `17:30`.")
    number = int(hour) % 12 + (12 if am_pm == "pm" else 0) if am_pm else int(hour)
    weekdays = "*" if len(days) == len(DAYS) else ",".join(map(str, sorted(days)))
    return f"{int(minute or 0)} {number} * * {weekdays}"


def _parse_zone(words: Sequence[str], schedule: Schedule) -> str:
    """Return the zone that these words name. Raises UsageError with the schedule as far as it is known."""
    name = " ".join(words)
    if zone := find_zone(name):
        return zone
    if similar := find_similar_zone(name):
        raise UsageError(
            f"`{shorten(name)}` is not the name of a time zone.", hint=_format_hint(Schedule(schedule.line, similar))
        )
    raise UsageError(
        f"I did not understand `{shorten(name)}` in the schedule.",
        hint=f'{_format_hint(schedule)} For other schedules, use a crontab line: `cron "0 9 1 * *"`.',
    )


def _format_hint(schedule: Schedule) -> str:
    return f"Try `{schedule.command_text}`."


def _parse_weekdays(word: str) -> Sequence[int]:
    """Return the numbers of the days that a word means: `monday`, `mondays`, `mon`, `weekdays`."""
    if word in _GROUPS:
        return tuple(_GROUPS[word])
    name = word.removesuffix(".").removesuffix("s")
    return [number for number, day in enumerate(DAYS) if len(name) >= 3 and day.startswith(name)]


def _expand_day_range(match: re.Match[str]) -> str:
    """Name every day of a range of days; leave other words as they are."""
    first, last = _parse_weekdays(match[1].lower()), _parse_weekdays(match[2].lower())
    if len(first) != 1 or len(last) != 1:
        return match[0]
    return " ".join(DAYS[(first[0] + offset) % 7] for offset in range((last[0] - first[0]) % 7 + 1))
