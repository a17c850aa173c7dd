"""The form of `config edit` in Slack: what cannot be saved stays in it, and nothing that was typed is lost."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.clusters.config_maps import create_config_map, read_data
from rigs.slack.channel import ChannelView
from rigs.slack.deliveries import Delivery
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, Json

from bot.demo.clusters import DemoClusters

YAML = "server:\n  port: 8080\nlevel: info\n"


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        create_config_map(made, "settings", {"app.yaml": YAML})
        yield made


@pytest.fixture
async def room(slack: SlackRig, world: DemoClusters, tmp_path: Path) -> AsyncIterator[ChannelView]:
    async with run_bot_in_slack(slack, world, tmp_path):
        yield ChannelView(slack)


async def open_form(room: ChannelView, label: str = "Edit app.yaml") -> Json:
    """Press a button and read the text field of its form."""
    await room.sees_ephemeral(ALICE.id, label)
    await room.presses(label, ALICE.id)
    [view] = await room.slack.until(lambda: room.slack.record.views)
    return next(block for block in view["blocks"] if block["type"] == "input")


async def submit_form(room: ChannelView, text: str, copies: int = 1) -> Delivery:
    return await room.slack.users.submit(ALICE.id, {"steersman:answer": text}, copies=copies)


async def test_invalid_yaml_and_secrets_are_reported_in_the_open_form(room: ChannelView, world: DemoClusters) -> None:
    await room.types("config edit settings")
    field = await open_form(room)

    invalid = await submit_form(room, "server:\n port: 1\n  host: x")
    secret = await submit_form(room, "password: hunter2")

    assert field["label"]["text"] == "app.yaml"
    assert field["element"]["initial_value"] == YAML.rstrip()
    assert invalid.payload["response_action"] == secret.payload["response_action"] == "errors"
    assert "app.yaml would not be valid. Line 3:" in invalid.payload["errors"]["text"]
    assert "Line 1 looks like a secret" in secret.payload["errors"]["text"]
    assert read_data(world, "settings") == {"app.yaml": YAML}


async def test_a_form_that_is_submitted_twice_is_one_change(room: ChannelView, world: DemoClusters) -> None:
    await room.types("config edit settings")
    await open_form(room)
    await submit_form(room, YAML.replace("info", "debug"), copies=3)
    await room.sees("settings saved with the edited app.yaml")

    await open_form(room)
    await submit_form(room, YAML.replace("info", "debug"))

    await room.sees_ephemeral(ALICE.id, "app.yaml in settings already has this text.")
    assert read_data(world, "settings") == {"app.yaml": YAML.replace("info", "debug")}


async def test_a_text_that_was_changed_in_between_opens_again_with_both_changes(
    room: ChannelView, world: DemoClusters
) -> None:
    await room.types("config edit settings")
    await open_form(room)
    store = world.clusters["dev"].store
    store.update(
        "configmaps",
        {**store.get("configmaps", "shop", "settings"), "data": {"app.yaml": YAML.replace("8080", "9090")}},
    )

    await submit_form(room, YAML.replace("info", "debug"))
    await room.sees_ephemeral(ALICE.id, "was changed while you edited it", "9090", "debug")
    field = await open_form(room, "Edit with both changes")
    await submit_form(room, field["element"]["initial_value"])

    await room.sees("settings saved with the edited app.yaml")
    assert read_data(world, "settings") == {"app.yaml": "server:\n  port: 9090\nlevel: debug\n"}
