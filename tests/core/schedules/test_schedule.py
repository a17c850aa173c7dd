"""The moments at which a schedule is due, above all where clocks change."""

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given, seed
from hypothesis import strategies as st

from bot.core.schedules.schedule import Schedule

BERLIN = ZoneInfo("Europe/Berlin")
LINES = ("30 2 * * *", "0 0 * * *", "15 1 * * 0", "0 9 * * 1-5", "*/30 * * * *", "0 */2 * * *", "0 9 1 * *")
ZONES = (
    "Europe/Berlin",
    "America/New_York",
    "America/Havana",
    "Australia/Lord_Howe",
    "Antarctica/Troll",
    "Asia/Kolkata",
)


def format_slots(schedule: Schedule, first: datetime, days: int) -> list[str]:
    slots = schedule.list_slots_between(first, first + timedelta(days=days))
    return [f"{slot.astimezone(ZoneInfo(schedule.zone)):%m-%d %H:%M %z}" for slot in slots]


def test_a_time_that_the_clocks_skip_is_due_when_they_have_skipped_it() -> None:
    saturday = datetime(2027, 3, 27, 12, tzinfo=BERLIN)

    assert format_slots(Schedule("30 2 * * *", "Europe/Berlin"), saturday, 2) == [
        "03-28 03:00 +0200",
        "03-29 02:30 +0200",
    ]


def test_a_time_that_the_clocks_show_twice_is_due_the_first_time() -> None:
    saturday = datetime(2026, 10, 24, 12, tzinfo=BERLIN)

    assert format_slots(Schedule("30 2 * * *", "Europe/Berlin"), saturday, 2) == [
        "10-25 02:30 +0200",
        "10-26 02:30 +0100",
    ]


def test_nine_stays_nine_in_summer_and_winter() -> None:
    slots = [
        *Schedule("0 9 * * *", "Europe/Berlin").list_slots_between(
            datetime(2027, 1, 1, tzinfo=UTC), datetime(2028, 1, 1, tzinfo=UTC)
        )
    ]

    assert len(slots) == 365
    assert {slot.astimezone(BERLIN).hour for slot in slots} == {9}
    assert {slot.hour for slot in slots} == {7, 8}


def test_numbers_of_weekdays_are_those_of_a_crontab() -> None:
    sunday = datetime(2026, 11, 1, tzinfo=UTC)

    assert f"{Schedule('0 9 * * 1', 'UTC').find_next_slot(sunday):%A}" == "Monday"
    assert f"{Schedule('0 9 * * 7', 'UTC').find_next_slot(sunday):%A}" == "Sunday"


@seed(0)
@given(
    st.sampled_from(LINES),
    st.sampled_from(ZONES),
    st.timedeltas(timedelta(0), timedelta(days=730)),
)
def test_looking_back_finds_the_slot_that_looking_ahead_found(line: str, zone: str, later: timedelta) -> None:
    schedule, moment = Schedule(line, zone), datetime(2026, 1, 1, tzinfo=UTC) + later
    last, following = schedule.find_last_slot(moment), schedule.find_next_slot(moment)

    assert last <= moment < following
    assert schedule.find_next_slot(last) == following
    assert schedule.find_last_slot(following) == following
    assert schedule.find_last_slot(following - timedelta(microseconds=1)) == last


@pytest.mark.parametrize("zone", ZONES)
@pytest.mark.parametrize("line", ["30 2 * * *", "0 0 * * *", "45 1 * * *"])
def test_every_day_of_a_year_has_its_slot_once(line: str, zone: str) -> None:
    schedule = Schedule(line, zone)
    year = schedule.list_slots_between(datetime(2026, 12, 31, 12, tzinfo=UTC), datetime(2027, 12, 31, 12, tzinfo=UTC))

    days = [slot.astimezone(ZoneInfo(zone)).date() for slot in year]

    assert len(days) == len(set(days)) == 365
