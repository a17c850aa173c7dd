"""Answers arrive where people look: beside a message with replies, on Enterprise Grid, past a failing URL."""

import json
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.faults import Fault
from rigs.slack.page import RESPONSE_URL
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, CAROL, SHOP, UNINVITED

from bot.settings import MessageForm
from bot.slack.receive.payloads import INVESTIGATE, parse_press

ENTERPRISE = "E01ACME"


@pytest.fixture
async def room(slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[ChannelView]:
    monkeypatch.setattr("bot.core.requests.outbox_worker._RETRY_SECONDS", 0.01)
    monkeypatch.setattr("bot.core.requests.outbox_worker._IDLE_POLL_SECONDS", 0.05)
    slack.installation.enterprise = ENTERPRISE
    async with run_small_world("myapp") as world, run_bot_in_slack(slack, world, tmp_path):
        yield ChannelView(slack)


async def test_private_answer_about_a_message_with_replies_is_shown_in_the_channel(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")
    await room.slack.users.mention("whoami", CAROL.id, SHOP.id, thread_ts=card.ts)

    await room.presses("Approve", ALICE.id, card.ts)
    await room.slack.users.shortcut(INVESTIGATE, BOB.id, SHOP.id, card.ts)

    assert (await room.sees_ephemeral(ALICE.id)).thread_ts == ""
    assert (await room.sees_ephemeral(BOB.id)).thread_ts == ""


async def test_shortcut_on_a_card_answers_for_the_place_of_the_card(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")

    await room.slack.users.shortcut(INVESTIGATE, BOB.id, SHOP.id, card.ts)

    assert "prod/shop" in (await room.sees_ephemeral(BOB.id)).words


async def test_shortcut_answers_for_each_place_that_a_message_names(room: ChannelView) -> None:
    slack = room.slack
    message = await slack.users.say("myapp works in dev, but is down in prod!", CAROL.id, SHOP.id)

    await slack.users.shortcut(INVESTIGATE, BOB.id, SHOP.id, message.ts)

    await slack.until(lambda: slack.record.ephemerals(BOB.id)[1:] or None)
    answers = slack.record.ephemerals(BOB.id)
    assert sorted(("dev/shop" in answer.words, "prod/shop" in answer.words) for answer in answers) == [
        (False, True),
        (True, False),
    ]


@pytest.mark.parametrize(
    ("message", "thread", "answered_below"),
    [
        ({}, "", "2.0"),
        ({"thread_ts": "2.0"}, "", "2.0"),
        ({"thread_ts": "1.0"}, "1.0", "2.0"),
        ({"thread_ts": "1.0", "subtype": "thread_broadcast"}, "", "1.0"),
    ],
)
def test_click_is_in_a_thread_only_if_its_message_is_shown_nowhere_else(message, thread, answered_below) -> None:
    payload = {"user": {"id": ALICE.id}, "trigger_id": "1", "container": {"message_ts": "2.0"}, "message": message}

    route = parse_press(payload).route

    assert (route.thread, route.message) == (thread, answered_below)


async def test_approval_from_a_sibling_workspace_counts_and_an_outsider_is_told(room: ChannelView) -> None:
    room.slack.installation.change(
        replace(BOB, team="T02SIBLING", enterprise=ENTERPRISE), replace(CAROL, team="T99OTHER", enterprise="E99OTHER")
    )
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")

    await room.presses("Approve", CAROL.id, card.ts)
    await room.sees_ephemeral(CAROL.id, "belongs to another organisation")
    await room.presses("Approve", BOB.id, card.ts)

    await room.sees("myapp v2 rolled out", "@bob")


async def test_response_url_that_refuses_a_table_with_500_gets_a_simpler_form(room: ChannelView) -> None:
    slack = room.slack
    slack.installation.refused, slack.installation.refusal = frozenset({"table"}), "internal_error"

    await slack.users.command("pods in dev/shop", ALICE.id, UNINVITED.id)

    answer = await slack.until(lambda: slack.record.find("myapp-", UNINVITED.id))
    assert answer.seen_by == ALICE.id


@pytest.mark.parametrize("status", [500, 503])
async def test_answer_comes_as_a_direct_message_when_the_response_url_fails(room: ChannelView, status: int) -> None:
    slack = room.slack
    slack.fault(RESPONSE_URL, Fault(status=status), times=100)

    await slack.users.command("pods in dev/shop", ALICE.id, UNINVITED.id)

    answer = await slack.until(lambda: slack.record.find("myapp-"))
    assert slack.record.direct_channels[answer.channel] == ALICE.id
    assert sum("myapp-" in payload for payload in slack.record.other_payloads) <= 5


async def test_setting_caps_the_form_of_answers(slack: SlackRig, tmp_path: Path) -> None:
    async with (
        run_small_world("myapp") as world,
        run_bot_in_slack(slack, world, tmp_path, slack_message_form=MessageForm.TEXT),
    ):
        await slack.users.command("pods", ALICE.id, SHOP.id)
        answer = await slack.until(lambda: slack.record.find("myapp-"))

    assert answer.blocks == ()


def test_setup_page_names_the_shortcut_and_the_optional_scopes_as_the_manifest_does() -> None:
    root = Path(__file__).parents[2]
    manifest = json.loads((root / "deploy/slack-manifest.json").read_text())
    page = (root / "docs/slack.md").read_text()

    assert f"*{manifest['features']['shortcuts'][0]['name']}*" in page
    assert [scope for scope in manifest["oauth_config"]["scopes"]["bot_optional"] if f"`{scope}`" not in page] == []
