"""What happens after the acknowledgement: a slow channel check, and the download of a file."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.faults import Fault
from rigs.slack.mentions import find_by_type
from rigs.slack.page import DOWNLOAD
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, SHARED, SHOP

MANIFEST = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: flags}\ndata: {colour: blue}\n"
SLOW = Fault(delay=0.5)


@pytest.fixture
async def room(slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[ChannelView]:
    monkeypatch.setattr("bot.slack.receive.workspace_check._EARLY_TIMEOUT", 0.01)
    async with run_small_world("myapp") as world, run_bot_in_slack(slack, world, tmp_path):
        yield ChannelView(slack)


async def test_first_command_on_a_slow_link_is_answered(room: ChannelView) -> None:
    room.slack.fault("conversations.info", SLOW)

    await room.types("pods")

    await room.sees_ephemeral(ALICE.id, "myapp-")


@pytest.mark.parametrize(
    ("channel", "fault", "reason"),
    [
        (SHARED.id, SLOW, "shared with another organisation"),
        (SHOP.id, Fault(delay=0.5, error="fatal_error"), "I cannot check who can read this channel"),
    ],
)
async def test_channel_that_fails_the_late_check_runs_no_command(room: ChannelView, channel, fault, reason) -> None:
    slack = room.slack
    slack.fault("conversations.info", fault, times=2)

    delivery = await slack.users.command("restart myapp in dev/shop", ALICE.id, channel)

    refusal = await slack.until(lambda: slack.record.find(reason))
    assert not delivery.payload
    assert refusal.seen_by == ALICE.id
    assert slack.record.messages() == [refusal]
    assert not slack.record.called("users.info")


async def test_file_is_downloaded_through_redirects_after_the_acknowledgement(room: ChannelView) -> None:
    room.slack.installation.file_redirects = 3
    room.slack.fault(DOWNLOAD, Fault(delay=1.0))

    await room.sends_file("apply --dry-run", MANIFEST)

    assert not room.slack.record.find("flags")
    await room.sees("flags", "blue")


async def test_download_errors_are_told_apart(room: ChannelView) -> None:
    slack = room.slack
    for status, reason in ((404, "no longer has this file"), (429, "rate limit"), (503, "status 503")):
        slack.fault(DOWNLOAD, Fault(status=status))
        await room.sends_file("apply", MANIFEST)
        assert "files:read" not in (await room.sees_ephemeral(ALICE.id, reason)).words

    await room.sends_file("apply", "\n")
    await room.sees_ephemeral(ALICE.id, "This file is empty.")
    slack.installation.file_redirects = 100
    await room.sends_file("apply", MANIFEST)
    await room.sees_ephemeral(ALICE.id, "it redirects again and again")
    slack.installation.scopes -= {"files:read"}
    await room.sends_file("apply", MANIFEST)
    await room.sees_ephemeral(ALICE.id, "Add the scope files:read")


async def test_refused_form_opens_without_its_file_input_at_the_next_press(room: ChannelView) -> None:
    slack = room.slack
    slack.installation.scopes -= {"files:read"}
    await room.types("apply")
    offer = await room.sees_ephemeral(ALICE.id)
    label = next(find_by_type(offer.blocks, "button"))["text"]["text"]

    await room.presses(label, ALICE.id)
    await room.sees_ephemeral(ALICE.id, "Press the button again.")
    await room.presses(label, ALICE.id)

    (view,) = await slack.until(lambda: slack.record.views)
    assert not list(find_by_type(view["blocks"], "file_input"))
    assert slack.record.called("views.open")[0].answer == "missing_scope"
    assert len({call.args["trigger_id"] for call in slack.record.called("views.open")}) == 2
