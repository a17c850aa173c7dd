"""`Schedule`: a crontab line in one time zone, and the times at which it is due."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import islice, pairwise, takewhile
from typing import Final
from zoneinfo import ZoneInfo

from cronsim import CronSim, CronSimError

MIN_INTERVAL: Final = timedelta(minutes=15)
"""The shortest time between two slots of one schedule."""
DAYS: Final = ("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday")
"""In the order of their numbers in a crontab."""

_GROUPS: Final = {frozenset(range(7)): "daily", frozenset(range(1, 6)): "weekdays", frozenset((0, 6)): "weekends"}
_MINUTE: Final = timedelta(minutes=1)
_ANY_DAY: Final = datetime(2024, 1, 1, tzinfo=UTC)
_SETBACK: Final = timedelta(hours=3)  # no zone turns its clocks back by more


@dataclass(frozen=True, slots=True)
class Schedule:
    """A crontab line (`30 8 * * 1-5`) on the clocks of a zone (`Europe/Berlin`).

    Each local time that the line names is due exactly once. A time skipped by daylight saving is due right after the
    gap; a repeated time is due at its first occurrence. Raises ValueError for a line or a zone that does not exist.
    """

    line: str
    zone: str

    def __post_init__(self) -> None:
        try:
            ZoneInfo(self.zone)
        except (LookupError, OSError, ValueError) as error:
            raise ValueError(f"there is no time zone {self.zone}") from error
        if len(self.line.split()) != 5:
            raise ValueError("a crontab line has five fields: minute, hour, day of the month, month, weekday")
        try:
            first = next(CronSim(self.line, _ANY_DAY), None)
        except CronSimError as error:
            raise ValueError(f"the {str(error).removeprefix('Bad ')} is not valid") from error
        if first is None:
            raise ValueError("that date never occurs")
        two_days = takewhile(lambda at: at < first + timedelta(days=2), CronSim(self.line, first - _MINUTE))
        if any(later - earlier < MIN_INTERVAL for earlier, later in pairwise(two_days)):
            raise ValueError(f"it may be due every {MIN_INTERVAL // _MINUTE} minutes at most")

    def list_slots_after(self, moment: datetime) -> Iterator[datetime]:
        """Yield the slots after a moment, in UTC, without an end."""
        newest = moment
        for local_time in CronSim(self.line, self._to_local_time(moment)):
            if (slot := self._resolve_local_time(local_time)) > newest:  # times in a gap share one moment
                yield slot
                newest = slot

    def list_slots_between(self, begin: datetime, end: datetime) -> Iterator[datetime]:
        """Yield the slots after `begin`, up to and including `end`."""
        return takewhile(lambda slot: slot <= end, self.list_slots_after(begin))

    def find_next_slot(self, after: datetime) -> datetime:
        """Return the first slot after a moment."""
        return next(self.list_slots_after(after))

    def find_last_slot(self, until: datetime) -> datetime:
        """Return the newest slot up to and including a moment."""
        local_times = CronSim(self.line, self._to_local_time(until) + _SETBACK, reverse=True)
        return next(slot for slot in map(self._resolve_local_time, local_times) if slot <= until)

    @property
    def is_weekly(self) -> bool:
        """Whether it is due once a week, or less often."""
        slots = islice(CronSim(self.line, _ANY_DAY), 10)
        return all(later - earlier >= timedelta(weeks=1) for earlier, later in pairwise(slots))

    @property
    def description(self) -> str:
        """The schedule for a sentence: `weekdays at 08:30, Europe/Berlin`."""
        days, time = self._split_days_and_time()
        if days:
            return f"{days} at {time}, {self.zone}"
        explained = CronSim(self.line, _ANY_DAY).explain()
        return f"{explained[0].lower()}{explained[1:]}, {self.zone}"

    @property
    def command_text(self) -> str:
        """The schedule as a person can type it in a command: `weekdays 08:30 Europe/Berlin`."""
        days, time = self._split_days_and_time()
        return f"{days} {time} {self.zone}" if days else f'cron "{self.line}" {self.zone}'

    def _to_local_time(self, moment: datetime) -> datetime:
        """Convert a moment to local time in the schedule's zone."""
        return moment.astimezone(ZoneInfo(self.zone)).replace(tzinfo=None)

    def _resolve_local_time(self, local_time: datetime) -> datetime:
        """Return the first occurrence of a local time, or the end of the gap if daylight saving skips it."""
        while True:
            slot = local_time.replace(tzinfo=ZoneInfo(self.zone)).astimezone(UTC)
            if self._to_local_time(slot) == local_time:
                return slot
            local_time += _MINUTE

    def _split_days_and_time(self) -> tuple[str, str]:
        """Return the days and the time; both "" unless the line is a single time on days of the week."""
        minute, hour, day, month, _ = self.line.split()
        weekdays = CronSim(self.line, _ANY_DAY).weekdays
        days = frozenset(number % 7 for number in weekdays if isinstance(number, int))
        if not (minute.isdecimal() and hour.isdecimal() and day == month == "*") or len(days) < len(weekdays - {7}):
            return "", ""
        names = [f"{DAYS[number].title()}s" for number in sorted(days, key=lambda number: number or 7)]
        day_names = " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))
        return _GROUPS.get(days, day_names), f"{int(hour):02}:{int(minute):02}"
