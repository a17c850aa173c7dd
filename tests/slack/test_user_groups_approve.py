"""A Slack user group in the policy: the card mentions it, its members can approve, and former members cannot."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import POLICY, BotInSlack, run_bot_in_slack
from rigs.slack.workspace import BOB, CAROL, SRE

BY_GROUP = (
    POLICY.replace("people: [U02BOB, U03CAROL], within", "groups: [sre, gone], within")
    + f"groups: {{sre: {SRE.id}, gone: S77GONE}}\n"
    + "break-glass: [{people: [U01ALICE], clusters: [prod], namespaces: [shop]}]\n"
)


@pytest.fixture
async def bot(slack: SlackRig, tmp_path: Path) -> AsyncIterator[BotInSlack]:
    async with run_small_world("myapp") as world, run_bot_in_slack(slack, world, tmp_path, policy=BY_GROUP) as running:
        yield running


@pytest.fixture
def room(slack: SlackRig, bot: BotInSlack) -> ChannelView:
    return ChannelView(slack)


async def test_the_card_calls_the_group_and_its_member_approves(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")
    assert f"<!subteam^{SRE.id}>" in card.text
    assert f"<@{BOB.id}>" not in card.text

    await room.presses("Approve", CAROL.id, card.ts)
    await room.sees_ephemeral(CAROL.id, "You are not among those who may approve this.", "Ask @bob.")
    await room.presses("Approve", BOB.id, card.ts)

    await room.sees("myapp v2 rolled out", "approved by @bob")


async def test_former_group_member_cannot_approve(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")
    room.slack.installation.change(replace(SRE, users=(CAROL.id,)))

    await room.presses("Approve", BOB.id, card.ts)

    await room.sees_ephemeral(BOB.id, "You are not among those who may approve this.", "Ask @carol.")


async def test_approvers_are_mentioned_on_an_emergency_override(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod --break-glass 'customers are down'")

    loud = await room.sees("BREAK-GLASS by @alice")

    assert any(f"<!subteam^{SRE.id}>" in version.text for version in loud.versions)


async def test_a_group_that_slack_does_not_have_is_named_at_the_start(bot: BotInSlack) -> None:
    assert any("the user group gone: Slack knows no S77GONE" in line for line in bot.printed)
