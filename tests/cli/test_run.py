"""`steersman run`, from the first screen to an ordered end: the whole bot between Slack and the clusters."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, SHOP

from bot.demo.clusters import DemoClusters
from bot.settings import SlackMode


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        yield made


@pytest.mark.parametrize("mode", SlackMode)
async def test_a_command_typed_in_slack_is_answered_there(
    slack: SlackRig, world: DemoClusters, tmp_path: Path, mode: SlackMode
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path, slack_mode=mode):
        delivery = await slack.users.command("pods", ALICE.id, SHOP.id)
        answer = await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None)

    assert delivery.acked
    assert "myapp-" in answer[-1].words


async def test_a_deploy_typed_in_slack_is_followed_to_its_verdict_in_the_channel(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path):
        await slack.users.mention("deploy myapp v2", ALICE.id, SHOP.id)
        slack_message = await slack.until(lambda: slack.record.find("v2 rolled out", SHOP.id), within=30)
        home_view = await slack.users.open_home(ALICE.id)
        home = await slack.until(lambda: slack.record.homes.get(ALICE.id))

    assert len(slack_message.versions) > 1
    assert home_view.acked
    assert "some changes need approval" in str(home["blocks"])


async def test_a_mention_in_the_thread_of_a_deploy_means_its_app(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path):
        await slack.users.mention("deploy myapp v2", ALICE.id, SHOP.id)
        rollout_message = await slack.until(lambda: slack.record.find("v2 rolled out", SHOP.id), within=30)
        await slack.users.mention("status", ALICE.id, SHOP.id, thread_ts=rollout_message.ts)
        answers = await slack.until(
            lambda: (
                [
                    slack_message
                    for slack_message in slack.record.thread(SHOP.id, rollout_message.ts)
                    if slack_message.by_bot and slack_message.ts != rollout_message.ts
                ]
                or None
            )
        )

    assert "myapp" in answers[0].words
