"""Edits notify nobody, so an ending that its requester may miss is told to them in a new message."""

from collections.abc import AsyncIterator
from datetime import timedelta

import pytest
from rigs.bots.chat import as_text
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually

from bot.demo.controllers.delays import Delays

UNHURRIED = Delays(
    pull=0.15, ready=0.2, slow=0.7, crash=0.1, back_off=0.5, back_off_cap=2.0, stop=0.1, init=0.05, retry=0.2, probe=0.3
)


@pytest.fixture
async def whole_bot() -> AsyncIterator[WholeBot]:
    async with run_small_world("myapp", delays=UNHURRIED) as world, run_whole_bot(world) as whole_bot:
        yield whole_bot


def list_notices(whole_bot: WholeBot) -> list[str]:
    return [as_text(message.reply) for message in whole_bot.bot.recorder.notices]


async def test_a_quick_deploy_that_ends_well_notifies_nobody(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("deploy myapp v2")

    assert list_notices(whole_bot) == []


async def test_an_end_after_more_than_a_minute_mentions_the_requester(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("deploy myapp v2", settle=False)
    whole_bot.clock.by = timedelta(minutes=2)
    await eventually(lambda: all(state.is_final for state in whole_bot.ledger.states))

    [notice] = list_notices(whole_bot)
    assert "myapp v2 rolled out (2 min)" in notice
    assert "@alice your change is done." in notice


async def test_a_stuck_rollout_mentions_its_requester_once_however_long_it_stays_stuck(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("deploy myapp v-bad")
    await whole_bot.bot.says("undo myapp", by="bob")
    await eventually(lambda: all(state.is_final for state in whole_bot.ledger.states))

    keys = {message.key for message in whole_bot.bot.recorder.notices}
    assert len(keys) == 1, "what comes later edits the same message"
    assert "myapp v-bad is stuck: image cannot be pulled" in list_notices(whole_bot)[0]
    assert "myapp v-bad failed and was rolled back to v1 by @bob" in list_notices(whole_bot)[-1]


async def test_a_rollout_that_was_undone_keeps_its_cause_and_no_longer_advises_an_undo(whole_bot: WholeBot) -> None:
    deploy = await whole_bot.bot.says("deploy myapp v-bad")
    stuck = deploy.text

    await whole_bot.bot.says("undo myapp")
    await eventually(lambda: "rolled back" in deploy.text)

    assert "Next:" in stuck
    assert "The registry has no image" in deploy.text
    assert "Next:" not in deploy.text
