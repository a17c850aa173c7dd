"""Alerts in Slack: asked for in a channel, one message for what breaks, acknowledged by its button, and its end."""

import os
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.clusters.apiserver import eventually
from rigs.slack.channel import ChannelView
from rigs.slack.faults import make_rate_limit_fault
from rigs.slack.mentions import find_by_type
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import POLICY, run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, OPS, SHOP

from bot.core.alerts.timing import AlertTiming

HASTE = 60


@pytest.fixture
async def room(slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[ChannelView]:
    monkeypatch.setattr("bot.runtime.alert_loop.AlertTiming", lambda: AlertTiming().speed_up(HASTE))
    async with run_small_world("myapp") as world, run_bot_in_slack(slack, world, tmp_path):
        yield ChannelView(slack)


async def test_incident_is_one_message_from_start_to_end(room: ChannelView) -> None:
    await room.types("alerts here")
    await room.sees("This channel gets alerts of dev/shop")

    await room.types("deploy myapp v-bad")
    slack_message = await room.sees("deploy/myapp: image cannot be pulled", "Deploy myapp v-bad")
    await room.presses("Acknowledge", BOB.id, slack_message.ts)
    await room.sees("Acknowledged by", "@bob", predicate=lambda message: message.ts == slack_message.ts)
    reply = await room.sees_ephemeral(BOB.id, "You take care of deploy/myapp")
    assert "acknowledged by" not in reply.words
    assert [message for message in room.slack.record.messages(SHOP.id) if "ake care of" in message.words] == [reply]
    await room.types("undo myapp")

    await room.sees("deploy/myapp: resolved after", predicate=lambda message: message.ts == slack_message.ts)


async def test_an_alert_in_another_channel_leads_to_the_message_of_the_deploy(room: ChannelView) -> None:
    slack = room.slack
    await slack.users.command("alerts here in dev/shop", ALICE.id, OPS.id)
    await slack.until(lambda: slack.record.find("This channel gets alerts of dev/shop"))

    await room.types("deploy myapp v-bad")
    alert = await slack.until(lambda: slack.record.find("deploy/myapp: image cannot be pulled"))

    assert alert.channel == OPS.id
    (link,) = find_by_type(alert.blocks, "link")
    deploy = slack.record.posts(SHOP.id)[0]
    assert link["url"] == f"https://acme.slack.com/archives/{SHOP.id}/p{deploy.ts.replace('.', '')}"


async def test_alerts_of_a_person_who_lost_their_role_are_taken_over_as_they_were(
    room: ChannelView, tmp_path: Path
) -> None:
    await room.types("alerts here for myapp")
    await room.sees("This channel gets alerts of myapp in dev/shop")
    (tmp_path / "policy.yaml").write_text(POLICY.replace("[U01ALICE, U02BOB, U03CAROL]", "[U02BOB, U03CAROL]"))
    await room.types("deploy myapp v-bad", by=BOB.id)

    notice = await room.sees("This channel no longer gets alerts of myapp in dev/shop.")
    await room.presses("Take over", ALICE.id, notice.ts)
    await room.sees_ephemeral(ALICE.id, "You may not")
    await room.presses("Take over", BOB.id, notice.ts)

    await room.sees("This channel gets alerts of myapp in dev/shop", predicate=lambda message: message.ts > notice.ts)
    await room.sees("deploy/myapp: image cannot be pulled")


async def test_an_alert_outlasts_a_rate_limit_and_is_posted_once(room: ChannelView) -> None:
    slack, (pause, times) = room.slack, (30, 10) if os.environ.get("STEERSMAN_SOAK") else (1, 3)
    await room.types("deploy myapp v-bad")
    await room.sees("please look at this")
    slack.fault("chat.postMessage", make_rate_limit_fault(pause), times=times)

    await slack.users.command("alerts here in dev/shop", ALICE.id, OPS.id)
    await eventually(lambda: slack.record.find("deploy/myapp: image cannot be pulled"), 2 * pause * times + 40)

    alerts = [
        slack_message
        for slack_message in slack.record.posts(OPS.id)
        if "deploy/myapp: image cannot be pulled" in slack_message.words
    ]
    assert len(alerts) == 1
