"""Times in the past, as people say them."""

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bot.core.text.time_range import TimeRange, parse_moment, parse_time_range

NOW = datetime(2026, 11, 24, 10, 2, tzinfo=UTC)


def make_day(number: int, month: int = 11) -> datetime:
    return datetime(2026, month, number, tzinfo=UTC)


@pytest.mark.parametrize(
    ("said", "since", "until"),
    [
        ("24h", NOW - timedelta(days=1), None),
        ("7d", NOW - timedelta(days=7), None),
        ("1h30m", NOW - timedelta(minutes=90), None),
        ("today", make_day(24), None),
        ("Yesterday", make_day(23), make_day(24)),
        ("2026-11-01", make_day(1), make_day(2)),
        ("2026-11-01..2026-11-08", make_day(1), make_day(9)),
        ("2026-11-01..", make_day(1), None),
        ("..2026-11-01", None, make_day(2)),
        ("7d..2d", NOW - timedelta(days=7), NOW - timedelta(days=2)),
        ("yesterday..today", make_day(23), None),
        ("2026-11-01T10:00..2026-11-01T12:30Z", make_day(1) + timedelta(hours=10), make_day(1) + timedelta(hours=12.5)),
        ("2026-11-01T10:00+02:00", make_day(1) + timedelta(hours=8), None),
        ("..", None, None),
        ("2026-11-01..9999-12-31", make_day(1), None),
    ],
)
def test_past_time_is_parsed(said: str, since: datetime | None, until: datetime | None) -> None:
    assert parse_time_range(said, NOW) == TimeRange(since, until)


@pytest.mark.parametrize(
    ("said", "complaint"),
    [
        ("soon", "must be a time such as 24h"),
        ("7", "must be a time such as"),
        ("-24h", "must be a time such as"),
        ("0s", "must be a time such as"),
        ("", "must be a time such as"),
        ("2026-13-01", "must be a time such as"),
        ("99999999999d", "must be a time such as"),
        ("0001-01-01T00:00+05:00", "must be a time such as"),
        ("2026-11-08..2026-11-01", "must end after it begins"),
        ("2026-11-25", "must begin in the past"),
        ("9999-12-31", "must begin in the past"),
    ],
)
def test_invalid_time_is_explained(said: str, complaint: str) -> None:
    with pytest.raises(ValueError, match=complaint):
        parse_time_range(said, NOW)


@pytest.mark.parametrize(
    ("said", "words"),
    [
        ("24h", "since 2026-11-23 10:02 UTC"),
        ("yesterday", "from 2026-11-23 00:00 to 2026-11-24 00:00 UTC"),
        ("..2026-11-01", "before 2026-11-02 00:00 UTC"),
        ("..", "ever"),
    ],
)
def test_time_range_is_described_in_words(said: str, words: str) -> None:
    assert parse_time_range(said, NOW).describe() == words


def test_days_are_utc_wherever_the_clock_is() -> None:
    tokyo = NOW.astimezone(datetime.fromisoformat("2026-11-24T00:00:00+09:00").tzinfo)

    assert parse_time_range("today", tokyo) == parse_time_range("today", NOW)
    assert parse_moment("2h", tokyo) == NOW - timedelta(hours=2)


@given(st.text("0123456789.-:TZhdwm+y ", max_size=30))
def test_any_text_is_parsed_or_refused_without_a_crash(said: str) -> None:
    try:
        time_range = parse_time_range(said, NOW)
    except ValueError:
        return
    assert time_range.since is None or time_range.since < NOW
