"""Future times as people type them: with zones, across daylight saving changes, and weekly."""

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bot.core.text.calendar import (
    WeeklyWindow,
    build_weekly_window,
    describe_weekly_window,
    format_duration,
    format_time,
    localize_to_utc,
    parse_future_time,
    parse_zone,
)

BERLIN = ZoneInfo("Europe/Berlin")
TUESDAY = datetime(2026, 11, 24, 9, 30)  # noqa: DTZ001 - a time on a clock, without its zone


def parse_local_time(text: str) -> datetime:
    return datetime.fromisoformat(text)


def parse_utc_time(text: str) -> datetime:
    return datetime.fromisoformat(text).replace(tzinfo=UTC)


@pytest.mark.parametrize(
    ("said", "meant"),
    [
        ("18:00", "2026-11-24 18:00"),
        ("9:30", "2026-11-25 09:30"),  # now is not to come
        ("08:00", "2026-11-25 08:00"),
        ("fri 16:00", "2026-11-27 16:00"),
        ("Friday 16:00", "2026-11-27 16:00"),
        ("fri-16:00", "2026-11-27 16:00"),
        ("tue 10:00", "2026-11-24 10:00"),
        ("tue 09:00", "2026-12-01 09:00"),
        ("2026-12-24T18:00", "2026-12-24 18:00"),
        ("2026-12-24 18:00", "2026-12-24 18:00"),
        ("2026-12-24t18:00:00", "2026-12-24 18:00"),
    ],
)
def test_a_time_is_the_next_one_that_it_can_mean(said: str, meant: str) -> None:
    assert parse_future_time(said, TUESDAY) == parse_local_time(meant)


@pytest.mark.parametrize(
    ("said", "why"),
    [
        ("", "must be a day and a time"),
        ("tomorrow", "must be a day and a time"),
        ("2h", "must be a day and a time"),
        ("fro 16:00", "must be a day and a time"),
        ("2026-12-24", "must be a day and a time"),
        ("2026-12-24T18:00+01:00", "must be a day and a time"),
        ("٢٠٢٦-12-24T18:00", "must be a day and a time"),
        ("25:00", "not a valid time of day"),
        ("fri 16:75", "not a valid time of day"),
        ("2026-02-30 10:00", "not a valid date"),
        ("2026-11-24 09:30", "must be after Tue 2026-11-24 09:30"),
        ("1999-01-01 00:00", "must be after"),
    ],
)
def test_invalid_future_time_is_refused_with_an_example(said: str, why: str) -> None:
    with pytest.raises(ValueError, match=why):
        parse_future_time(said, TUESDAY)


@given(st.text())
def test_any_input_gives_a_time_or_an_error_message(said: str) -> None:
    try:
        parsed_time, why = parse_future_time(said, TUESDAY), ""
    except ValueError as error:
        parsed_time, why = None, str(error)

    assert parsed_time > TUESDAY if parsed_time else why.startswith(("must be", "is no"))


@pytest.mark.parametrize("name", ["", "Europe", "Europe/Nowhere", "../../etc/passwd", "/etc/passwd", "\0", "CET\n"])
def test_unknown_zone_is_refused(name: str) -> None:
    with pytest.raises(ValueError, match="must be a time zone such as Europe/Berlin"):
        parse_zone(name)


def test_a_zone_is_known_by_its_name_and_utc_in_any_case() -> None:
    assert parse_zone("Europe/Berlin").key == "Europe/Berlin"
    assert parse_zone("utc").key == "UTC"


def test_repeated_clock_time_gives_the_longer_window() -> None:
    twice = parse_local_time("2026-10-25 02:30")

    assert localize_to_utc(twice, BERLIN) == parse_utc_time("2026-10-25 00:30")
    assert localize_to_utc(twice, BERLIN, late=True) == parse_utc_time("2026-10-25 01:30")


def test_skipped_clock_time_gives_the_longer_window() -> None:
    never = parse_local_time("2026-03-29 02:30")

    assert localize_to_utc(never, BERLIN) == parse_utc_time("2026-03-29 00:30")
    assert localize_to_utc(never, BERLIN, late=True) == parse_utc_time("2026-03-29 01:30")


def test_a_weekly_window_keeps_the_hours_of_its_zone_through_summer_time() -> None:
    weekend = build_weekly_window(parse_local_time("2026-03-20 16:00"), parse_local_time("2026-03-23 08:00"))

    assert weekend.find_window(BERLIN, parse_utc_time("2026-03-21 12:00")) == (
        parse_utc_time("2026-03-20 15:00"),
        parse_utc_time("2026-03-23 07:00"),
    )
    # Summer time begins in the middle of this one, which is an hour shorter.
    assert weekend.find_window(BERLIN, parse_utc_time("2026-03-28 12:00")) == (
        parse_utc_time("2026-03-27 15:00"),
        parse_utc_time("2026-03-30 06:00"),
    )
    assert weekend.find_window(BERLIN, parse_utc_time("2026-03-30 06:00")) == (
        parse_utc_time("2026-04-03 14:00"),
        parse_utc_time("2026-04-06 06:00"),
    )


def test_a_weekly_window_may_reach_over_sunday_night_or_last_the_whole_week() -> None:
    assert WeeklyWindow(6 * 1440, 60).find_window(ZoneInfo("UTC"), parse_utc_time("2026-11-23 00:30")) == (
        parse_utc_time("2026-11-22 00:00"),
        parse_utc_time("2026-11-23 01:00"),
    )
    since, until = WeeklyWindow(0, 0).find_window(ZoneInfo("UTC"), parse_utc_time("2026-11-24 09:00"))
    assert until - since == timedelta(weeks=1)


def test_a_weekly_window_is_no_longer_than_a_week() -> None:
    with pytest.raises(ValueError, match="within a week"):
        build_weekly_window(parse_local_time("2026-11-24 10:00"), parse_local_time("2026-12-01 10:01"))


minutes = st.integers(0, 7 * 1440 - 1)
moments = st.datetimes(parse_local_time("2020-01-01"), parse_local_time("2040-01-01"), timezones=st.just(UTC))
zones = st.sampled_from(["UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Asia/Kathmandu"])


@given(begins=minutes, ends=minutes, name=zones, now=moments)
def test_weekly_schedule_finds_the_first_window_that_is_not_over(
    begins: int, ends: int, name: str, now: datetime
) -> None:
    week, zone = WeeklyWindow(begins, ends), parse_zone(name)

    since, until = week.find_window(zone, now)

    window = week.find_window(zone, now - timedelta(days=30))
    while window[1] <= now:
        window = week.find_window(zone, window[1])
    assert (since, until) == window
    assert since < until


def test_moment_is_shown_with_zone_and_utc_and_the_day_unless_today() -> None:
    at = parse_utc_time("2026-12-24 17:00")

    assert format_time(at, ZoneInfo("UTC")) == "Thu 2026-12-24 17:00 UTC"
    assert format_time(at, BERLIN) == "Thu 2026-12-24 18:00 Europe/Berlin"
    assert format_time(at, BERLIN, parse_utc_time("2026-12-24 08:00")) == "18:00 Europe/Berlin"
    assert format_time(at, BERLIN, parse_utc_time("2026-12-23 08:00")) == "Thu 2026-12-24 18:00 Europe/Berlin"
    week = build_weekly_window(parse_local_time("2026-11-27 16:00"), parse_local_time("2026-11-30 08:05"))
    assert describe_weekly_window(week, BERLIN) == "every week from Fri 16:00 to Mon 08:05 Europe/Berlin"


@pytest.mark.parametrize(
    ("length", "words"),
    [
        (timedelta(hours=1), "1 h"),
        (timedelta(minutes=105), "1 h 45 min"),
        (timedelta(days=7), "7 d"),
        (timedelta(seconds=90), "1 min 30 s"),
        (timedelta(days=1, hours=2, minutes=3, seconds=4), "1 d 2 h 3 min 4 s"),
        (timedelta(), "0 s"),
    ],
)
def test_length_is_shown_exactly(length: timedelta, words: str) -> None:
    assert format_duration(length) == words
