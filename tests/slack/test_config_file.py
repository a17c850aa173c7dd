"""A text that is too long for a form: it comes as a file, and back with a mention."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.clusters.config_maps import create_config_map, read_data
from rigs.slack.channel import ChannelView
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE

from bot.demo.clusters import DemoClusters

LONG = "".join(f"key{number}=value\n" for number in range(400))


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        create_config_map(made, "settings", {"app.properties": f"password=hunter2\n{LONG}"})  # pragma: allowlist secret
        yield made


@pytest.fixture
async def room(slack: SlackRig, world: DemoClusters, tmp_path: Path) -> AsyncIterator[ChannelView]:
    async with run_bot_in_slack(slack, world, tmp_path):
        yield ChannelView(slack)


async def test_a_long_text_comes_as_a_file_and_is_saved_when_it_is_sent_back(
    room: ChannelView, world: DemoClusters
) -> None:
    await room.types("config edit settings")
    slack_message = await room.sees_ephemeral(ALICE.id, "app.properties is too long for a form, so it comes as a file.")
    line = next(words for words in slack_message.words.splitlines() if " --draft " in words)
    file = await room.slack.until(lambda: next((file for file in room.slack.record.files.values() if file.data), None))
    text = file.data.decode()

    await room.sends_file(line, text.replace("key7=value", "key7=other"))

    await room.sees("settings saved with the edited app.properties", "+ key7=other")
    assert (file.name, text) == ("app.properties", f"password=***1\n{LONG}")
    assert read_data(world, "settings")["app.properties"] == "password=hunter2\n" + LONG.replace(
        "key7=value", "key7=other"
    )


async def test_unsavable_file_is_reported_and_changes_nothing(room: ChannelView, world: DemoClusters) -> None:
    await room.types("config edit settings")
    slack_message = await room.sees_ephemeral(ALICE.id, "too long for a form")
    line = next(words for words in slack_message.words.splitlines() if " --draft " in words)
    before = read_data(world, "settings")

    await room.sends_file(line, "password=hunter3\n")

    await room.sees_ephemeral(ALICE.id, "Line 1 looks like a secret")
    assert read_data(world, "settings") == before
