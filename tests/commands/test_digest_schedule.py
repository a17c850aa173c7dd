"""A daily and a weekly digest in one channel."""

from collections.abc import AsyncIterator

import pytest
from rigs.bots.chat import Bot
from rigs.bots.whole_bot import run_small_world, run_whole_bot

from bot.core.schedules.parser import parse_schedule


@pytest.fixture
async def bot() -> AsyncIterator[Bot]:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        await whole_bot.bot.says("digest weekdays 9:00")
        yield whole_bot.bot


async def test_weekly_digest_joins_the_daily_one_and_each_is_replaced_by_its_kind(bot: Bot) -> None:
    assert "The one that comes weekdays at 09:00, UTC stays." in (await bot.says("digest monday 8:00")).all_text
    assert "This replaces the one that comes Mondays at 08:00" in (await bot.says("digest friday 16:00")).all_text
    assert "This replaces the one that comes weekdays at 09:00" in (await bot.says("digest daily 7:00")).all_text
    await bot.clicks("Undo")

    text = (await bot.says("digests")).text

    assert "This channel gets 2 digests." in text
    assert "weekdays at 09:00" in text
    assert "Fridays at 16:00" in text


async def test_digest_is_stopped_and_paused_by_its_kind(bot: Bot) -> None:
    assert "This channel gets no such digest." in (await bot.says("digest stop weekly")).text
    assert "`Mondays 08:00 UTC`" in (await bot.says("digest weekly 8:00")).text
    await bot.says("digest monday 8:00")

    assert "Which one do you mean?" in (await bot.says("digest stop")).text
    for line in ("digest pause weekly 3d", "digest pause 3d weekly"):
        assert "The weekly digest of dev/shop is paused; next" in (await bot.says(line)).text
    assert "The digest of dev/shop is stopped" in (await bot.says("digest stop daily")).text
    assert "comes Mondays at 07:00" in (await bot.says("digest monday 7:00")).text
    assert "This channel gets 1 digest." in (await bot.says("digests")).text


@pytest.mark.parametrize(
    ("text", "weekly"),
    [("monday 9:00 Berlin", True), ("@monthly", True), ("weekends 9:00", False), ('cron "0 9,17 * * 1"', False)],
)
def test_schedule_is_weekly_if_it_comes_once_a_week_at_most(text: str, weekly: bool) -> None:
    assert parse_schedule(text).is_weekly is weekly
