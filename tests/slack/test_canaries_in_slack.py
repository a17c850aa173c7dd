"""No secret reaches Slack: canaries wherever a cluster may hold one, and every word that Slack was ever sent."""

import asyncio
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.replicas.records import Records, read_records
from rigs.samples.app_with_secrets import (
    CANARIES,
    CHANGE_COMMANDS,
    READ_COMMANDS,
    change_password,
    create_app_with_secrets,
)
from rigs.slack.rates import relax_rate_limits
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import BotInSlack, run_bot_in_slack
from rigs.slack.workspace import BOB, SHOP


@pytest.mark.forbidden("get secrets", "list secrets")
async def test_slack_receives_no_secret(slack: SlackRig, tmp_path: Path) -> None:
    with relax_rate_limits():
        sent = await collect_sent_text(slack, tmp_path)

    assert "DB_PASSWORD" in sent
    assert "*** (before)" in sent
    assert "jwt.secret = ***1" in sent  # in the form
    assert CANARIES.find_in(sent) == []


async def collect_sent_text(slack: SlackRig, folder: Path) -> str:
    """Every word of a day on which everything is asked and done that might show a secret."""
    async with run_small_world() as world:
        for cluster in world.clusters.values():
            create_app_with_secrets(cluster.store)
        async with run_bot_in_slack(slack, world, folder) as bot:
            await run_line(slack, bot, "deploy bank v2")
            change_password(world)
            await asyncio.gather(*(run_line(slack, bot, line) for line in READ_COMMANDS))
            await wait_until_posted(bot)
            await slack.users.click("Edit app.properties", BOB.id, SHOP.id)
            await slack.until(lambda: slack.record.views)
            for line in (*CHANGE_COMMANDS, "audit --csv", "why bank"):
                await run_line(slack, bot, line)
            await wait_until_posted(bot)
            await slack.users.open_home(BOB.id)
            await slack.until(lambda: slack.record.homes.get(BOB.id))
    return "\n".join(slack.record.iter_all_texts())


async def run_line(slack: SlackRig, bot: BotInSlack, line: str) -> None:
    """Say it as bob, and wait until it is answered, and has its verdict or is stuck."""
    delivery = await slack.users.command(line, BOB.id, SHOP.id)
    key = f"tr:{delivery.envelope.payload['trigger_id']}"
    while (await read_bot_records(bot)).inbox.get(key) != "done":  # noqa: ASYNC110 - no event comes from a database
        await asyncio.sleep(0.1)
    await bot.bot.service.pipeline.wait_until_settled(key)


async def wait_until_posted(bot: BotInSlack) -> None:
    while any(waits for _, _, waits in (await read_bot_records(bot)).messages.values()):  # noqa: ASYNC110 - as above
        await asyncio.sleep(0.1)


async def read_bot_records(bot: BotInSlack) -> Records:
    return await read_records(bot.settings.database_url.get_secret_value())
