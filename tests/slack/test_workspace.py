"""Subscriptions in Slack: the channel is checked at once, direct messages work, and a picked group is understood."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack import scopes
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import POLICY, run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, HIDDEN_CHANNEL, OPS, SHOP, SRE, UNINVITED

from bot.core.alerts.timing import AlertTiming

WITH_GROUPS = POLICY + f"groups: {{oncall: {SRE.id}, leads: [U03CAROL]}}\n"
SUBSCRIPTIONS = ("alerts here in dev/shop", "digest daily 09:00 in dev/shop")


@pytest.fixture(autouse=True)
async def bot(slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[None]:
    monkeypatch.setattr("bot.runtime.alert_loop.AlertTiming", lambda: AlertTiming().speed_up(60))
    async with run_small_world("myapp") as world, run_bot_in_slack(slack, world, tmp_path, policy=WITH_GROUPS):
        yield


async def ask(slack: SlackRig, line: str, channel: str, *, encoded: bool = False) -> str:
    """Type a command as alice, and return the answer."""
    count = len(slack.record.messages())
    delivery = await slack.users.command(line, ALICE.id, channel, encoded=encoded)
    return (
        delivery.payload["text"]
        if delivery.payload
        else (await slack.until(lambda: slack.record.messages()[count:]))[0].words
    )


async def test_subscription_before_the_invitation_is_refused_and_works_after_it(slack: SlackRig) -> None:
    for channel in (UNINVITED, HIDDEN_CHANNEL):
        for line in SUBSCRIPTIONS:
            answer = await ask(slack, line, channel.id)
            assert "I am not in this channel, so nothing was set up." in answer
            assert "/invite @steersman" in answer

    slack.installation.change(replace(UNINVITED, with_app=True))
    await slack.users.command(SUBSCRIPTIONS[0], ALICE.id, UNINVITED.id)

    confirmation = await slack.until(lambda: slack.record.find("This channel gets alerts of dev/shop", UNINVITED.id))
    assert "already" not in confirmation.words


@pytest.mark.parametrize("granted", [scopes.DEFAULT, scopes.MANIFEST], ids=["without im:read", "with im:read"])
async def test_alert_arrives_in_a_direct_message(slack: SlackRig, granted: frozenset[str]) -> None:
    slack.installation.scopes = granted
    direct = await slack.users.direct_channel(ALICE.id)
    await slack.users.dm(SUBSCRIPTIONS[0], ALICE.id)
    await slack.until(lambda: slack.record.find("This channel gets alerts of dev/shop", direct))

    await slack.users.command("deploy myapp v-bad", ALICE.id, SHOP.id)

    assert await slack.until(lambda: slack.record.find("deploy/myapp: image cannot be pulled", direct))


async def test_subscription_in_another_conversation_than_the_one_with_the_bot_is_refused(slack: SlackRig) -> None:
    other = await slack.users.direct_channel(BOB.id)

    for line in SUBSCRIPTIONS:
        assert "I cannot post in this conversation, so nothing was set up." in await ask(slack, line, other)


async def test_group_message_names_the_missing_scope_and_works_with_it(slack: SlackRig) -> None:
    slack.installation.change(replace(OPS, name="mpdm-alice--bob-1", private=True))

    refusal = await ask(slack, SUBSCRIPTIONS[0], OPS.id)
    slack.installation.scopes = scopes.MANIFEST
    await slack.users.command(SUBSCRIPTIONS[0], ALICE.id, OPS.id)

    assert "lacks the scope mpim:read" in refusal
    assert "Try again" not in refusal
    assert await slack.until(lambda: slack.record.find("This channel gets alerts of dev/shop", OPS.id))


async def test_picked_group_is_understood(slack: SlackRig) -> None:
    await slack.users.command("alerts here --mention oncall", ALICE.id, SHOP.id)
    await slack.until(lambda: slack.record.find("with a mention of oncall"))

    for typed in ("@oncall", "@OnCall", "@sre", f"<!subteam^{SRE.id}>", f"<!subteam^{SRE.id}|@sre>"):
        assert "mention of oncall already" in await ask(slack, f"alerts here --mention {typed}", SHOP.id, encoded=True)
    for typed in ("@developers", "<!subteam^S02DEV>", "<!here>"):
        assert "The policy has no group" in await ask(slack, f"alerts here --mention {typed}", SHOP.id, encoded=True)
    assert "Did you mean" in await ask(slack, "alerts here --mention @leeds", SHOP.id)
