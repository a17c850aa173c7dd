"""Schedules as people type them, and what they read when one cannot be understood."""

import re
from typing import Annotated

import pytest

from bot.core.args import Arg, WidePlaceArgs
from bot.core.command import CommandRegistry, Context, Query
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.reply import Reply
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.schedule import Schedule

UNDERSTOOD = [
    ("daily 09:00", "daily at 09:00, Europe/Paris"),
    ("every day at 9", "daily at 09:00, Europe/Paris"),
    ("weekdays 8:30 Europe/Berlin", "weekdays at 08:30, Europe/Berlin"),
    ("every monday 9am", "Mondays at 09:00, Europe/Paris"),
    ("mondays and thursdays at 14:30", "Mondays and Thursdays at 14:30, Europe/Paris"),
    ("Mon, Wed,Fri 9 a.m.", "Mondays, Wednesdays and Fridays at 09:00, Europe/Paris"),
    ("weekly on tues 7 pm, utc", "Tuesdays at 19:00, UTC"),
    ("monday to friday at 17.15", "weekdays at 17:15, Europe/Paris"),
    ("Fri \u2013 Mon 10:00", "Mondays, Fridays, Saturdays and Sundays at 10:00, Europe/Paris"),
    ("weekends 10:00", "weekends at 10:00, Europe/Paris"),
    ("daily 12am", "daily at 00:00, Europe/Paris"),
    ("daily at noon", "daily at 12:00, Europe/Paris"),
    ("9:00 weekdays new york", "weekdays at 09:00, America/New_York"),
    ("daily 9:00 europe/berlin", "daily at 09:00, Europe/Berlin"),
    ("daily 9:00 (Berlin)", "daily at 09:00, Europe/Berlin"),
    ('cron "0 9 * * 1-5"', "weekdays at 09:00, Europe/Paris"),
    ("cron \u201c0 9 * * MON-FRI\u201d, Berlin", "weekdays at 09:00, Europe/Berlin"),
    ("cron 30 8 * * 7 Asia/Tokyo", "Sundays at 08:30, Asia/Tokyo"),
    ('cron "0 9,17 * * 1-5"', "at 09:00 and 17:00 on Monday through Friday, Europe/Paris"),
    ('cron "0 9 * * mon#1"', "at 09:00 on the first Monday of the month, Europe/Paris"),
    ("@daily", "daily at 00:00, Europe/Paris"),
]

NOT_UNDERSTOOD = [
    ("", "names no day"),
    ("daily", "names no time. Try `daily 09:00 Europe/Paris`."),
    ("9am", "names no day. Try `weekdays 09:00 Europe/Paris`."),
    ("mondays 9:00 and 17:00", "names 2 times"),
    ("fortnightly monday 9:00", "did not understand `fortnightly`"),
    ("every 2 weeks on monday 9:00", "did not understand `2 weeks`"),
    ("every 6h", "did not understand `6h`"),
    ("daily 25:00", "`25:00` is not a valid time"),
    ("daily 9:75", "`9:75` is not a valid time"),
    ("daily 13pm", "`13pm` is not a valid time"),
    ("weekdays 9:00 Europe/Berln", "`weekdays 09:00 Europe/Berlin`"),
    ("weekdays 9:00 EST", "`weekdays 09:00 America/New_York`"),
    ("cron", "five fields"),
    ('cron "0 0 9 * * 1-5"', "five fields"),
    ('cron "0 25 * * *"', "the hour is not valid"),
    ('cron "0 9 30 2 *"', "is not valid"),
    ('cron "*/5 * * * *"', "every 15 minutes at most"),
    ('cron "0 9 * * 1-5" CEST', "`weekdays 09:00 Europe/Berlin`"),
]


@pytest.mark.parametrize(("text", "words"), UNDERSTOOD)
def test_a_schedule_is_understood_as_people_write_it(text: str, words: str) -> None:
    assert parse_schedule(text, "Europe/Paris").description == words


@pytest.mark.parametrize("text", [text for text, _ in UNDERSTOOD])
def test_a_schedule_can_be_typed_again_as_it_is_shown(text: str) -> None:
    schedule = parse_schedule(text, "Europe/Paris")

    again = parse_schedule(schedule.command_text)

    assert (again.description, again.command_text) == (schedule.description, schedule.command_text)


@pytest.mark.parametrize(("text", "why"), NOT_UNDERSTOOD)
def test_an_error_says_why_and_every_schedule_that_it_suggests_works(text: str, why: str) -> None:
    with pytest.raises(UsageError) as refused:
        parse_schedule(text, "Europe/Paris")

    assert why in f"{refused.value.message} {refused.value.hint}"
    suggested = [suggestion for suggestion in re.findall("`([^`]+)`", refused.value.hint) if " " in suggestion]
    assert all(parse_schedule(suggestion) for suggestion in suggested)
    assert suggested or "`09:00`" in refused.value.hint


class DigestArgs(WidePlaceArgs):
    """Send a digest again and again."""

    takes_schedule = True
    schedule: Annotated[tuple[str, ...], Arg(help="when")] = ()


@pytest.mark.parametrize(
    ("line", "words", "places"),
    [
        ("digest every monday 9am in shop on prod", "Mondays at 09:00, UTC", ("shop", "prod")),
        ("digest mondays and thursdays at 14:30 on prod", "Mondays and Thursdays at 14:30, UTC", ("prod",)),
        ("digest weekdays at noon on prod", "weekdays at 12:00, UTC", ("prod",)),
        ("digest weekly on tuesday at 9 a.m. Europe/Berlin", "Tuesdays at 09:00, Europe/Berlin", ()),
        ("digest in monitoring monday to friday at 9", "weekdays at 09:00, UTC", ("monitoring",)),
        ('digest cron "0 9 * * 1-5" in shop', "weekdays at 09:00, UTC", ("shop",)),
        ("digest in sun daily 9:00", "daily at 09:00, UTC", ("sun",)),
    ],
)
def test_a_command_with_a_schedule_knows_times_from_places(line: str, words: str, places: tuple[str, ...]) -> None:
    async def never(_ctx: Context, _args: DigestArgs) -> Reply:
        raise AssertionError("it is only read")

    parser = CommandParser(CommandRegistry([Query("digest", DigestArgs, (), (), (), never)]))
    args = parser.parse(line).args

    assert isinstance(args, DigestArgs)
    assert parse_schedule(" ".join(args.schedule)).description == words
    assert args.where.words == places


@pytest.mark.parametrize(("line", "zone"), [("0 9 * *", "UTC"), ("0 9 * * 8", "UTC"), ("0 9 * * *", "Mars/Olympus")])
def test_a_schedule_that_does_not_exist_cannot_be_made(line: str, zone: str) -> None:
    with pytest.raises(ValueError, match=r"five|valid|zone"):
        Schedule(line, zone)
