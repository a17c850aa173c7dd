"""No secret reaches Slack: canaries wherever a cluster may hold one, and every word that Slack was ever sent."""

import asyncio
from pathlib import Path

import pytest
from rigs.app_with_secrets import DEEDS, FLOCK, LOOKS, change_password, settle_in
from rigs.replica_records import Books, books
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import BOB, SHOP
from rigs.slack_bot import Running, bot_in_slack
from rigs.slack_rates import unhurried
from rigs.whole_bot import small_world


@pytest.mark.forbidden("get secrets", "list secrets")
async def test_of_all_that_slack_receives_nothing_is_a_secret(slack: SlackRig, tmp_path: Path) -> None:
    with unhurried():
        sent = await all_that_was_sent(slack, tmp_path)

    assert "DB_PASSWORD" in sent
    assert "*** (before)" in sent
    assert "jwt.secret = ***1" in sent  # in the form
    assert FLOCK.found_in(sent) == []


async def all_that_was_sent(slack: SlackRig, folder: Path) -> str:
    """Every word of a day on which everything is asked and done that might show a secret."""
    async with small_world() as world:
        for cluster in world.clusters.values():
            settle_in(cluster.store)
        async with bot_in_slack(slack, world, folder) as bot:
            await does(slack, bot, "deploy bank v2")
            change_password(world)
            await asyncio.gather(*(does(slack, bot, line) for line in LOOKS))
            await until_posted(bot)
            await slack.hands.click("Edit app.properties", BOB.id, SHOP.id)
            await slack.until(lambda: slack.record.views)
            for line in (*DEEDS, "audit --csv", "why bank"):
                await does(slack, bot, line)
            await until_posted(bot)
            await slack.hands.open_home(BOB.id)
            await slack.until(lambda: slack.record.homes.get(BOB.id))
    return "\n".join(slack.record.everything())


async def does(slack: SlackRig, bot: Running, line: str) -> None:
    """Say it as bob, and wait until it is answered, and has its verdict or is stuck."""
    delivery = await slack.hands.command(line, BOB.id, SHOP.id)
    key = f"tr:{delivery.envelope.payload['trigger_id']}"
    while (await found(bot)).inbox.get(key) != "done":  # noqa: ASYNC110 - no event comes from a database
        await asyncio.sleep(0.1)
    await bot.standing.service.pipeline.settled(key)


async def until_posted(bot: Running) -> None:
    while any(waits for _, _, waits in (await found(bot)).said.values()):  # noqa: ASYNC110 - as above
        await asyncio.sleep(0.1)


async def found(bot: Running) -> Books:
    return await books(bot.settings.database_url.get_secret_value())
