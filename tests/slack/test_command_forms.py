"""A command's form in Slack: a modal with typeahead, whose line takes the pipeline like a typed one."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, Json

from bot.demo.clusters import DemoClusters
from bot.settings import SlackMode


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp", "cart") as made:
        yield made


async def open_form(room: ChannelView, line: str, label: str) -> dict[str, Json]:
    """Type a line, press its form's button, and return the inputs by their ids."""
    await room.slack.until(lambda: not room.slack.record.views)
    await room.types(line)
    await room.sees_ephemeral(ALICE.id, label)
    await room.presses(label, ALICE.id)
    [view] = await room.slack.until(lambda: room.slack.record.views)
    return {block["block_id"]: block for block in view["blocks"] if block["type"] == "input"}


def read_spec(world: DemoClusters, cluster: str) -> Json:
    return world.clusters[cluster].store.get("deployments.apps", "shop", "myapp")["spec"]


async def test_form_suggests_names_shows_errors_at_their_field_and_meets_the_gate(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path):
        room, users = ChannelView(slack), slack.users
        inputs = await open_form(room, "scale myapp", "scale myapp…")

        apps, places = await users.list_options(ALICE.id, "app"), await users.list_options(ALICE.id, "where", "prod/sh")
        wrong = await users.submit(ALICE.id, {"replicas": "many"})
        clash = await users.submit(ALICE.id, {"replicas": "4", "switches:0": ["more", "fewer"]})
        right = await users.submit(ALICE.id, {"replicas": "4", "where": "prod/shop"}, copies=2)
        await room.sees("Scale myapp from 3 to 4", "Approve")
        before = read_spec(world, "prod")["replicas"]
        await room.presses("Approve", BOB.id)
        await room.sees("myapp", "4", predicate=lambda _: read_spec(world, "prod")["replicas"] == 4)

    assert list(inputs) == ["app", "replicas", "where", "current", "reason", "break_glass", "switches:0"]
    assert inputs["app"]["element"]["initial_option"]["value"] == "myapp"
    assert "Empty means dev/shop." in inputs["where"]["hint"]["text"]
    assert (apps, places) == (["cart", "myapp"], ["prod/shop", "prod/sh"])
    assert wrong.payload["errors"] == {"replicas": "many is not valid for Replicas: it must be a whole number."}
    assert list(clash.payload["errors"]) == ["switches:0"]
    assert not right.payload
    assert (before, read_spec(world, "dev")["replicas"]) == (3, 3)


async def test_form_writes_values_exactly_and_stores_no_secret(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    value = 'it\'s "new" &amp; <@U02BOB>, in prod --dry-run? '
    async with run_bot_in_slack(slack, world, tmp_path):
        room = ChannelView(slack)
        await open_form(room, "env set myapp", "env set myapp…")

        secret = await slack.users.submit(ALICE.id, {"variables": "A=1\nDB_PASSWORD=hunter2-canary"})
        await slack.users.submit(ALICE.id, {"variables": f"TEXT={value}\n\nB=2"})
        await room.sees("myapp runs with TEXT=")

    assert "DB_PASSWORD looks like a secret" in secret.payload["errors"]["variables"]
    variables = read_spec(world, "dev")["template"]["spec"]["containers"][0]["env"]
    assert variables == [{"name": "TEXT", "value": value}, {"name": "B", "value": "2"}]
    assert not any(b"hunter2-canary" in path.read_bytes() for path in tmp_path.glob("steersman.db*"))  # noqa: ASYNC240


async def test_form_over_http_takes_typed_names_until_slack_has_asked_for_options(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path, slack_mode=SlackMode.HTTP):
        room = ChannelView(slack)
        old_app = await open_form(room, "scale", "scale…")
        empty = await slack.users.submit(ALICE.id, {"replicas": "2"})
        await slack.users.submit(ALICE.id, {"app:typed": " myapp ", "replicas": "2"})
        await room.sees("myapp", predicate=lambda _: read_spec(world, "dev")["replicas"] == 2)

        await open_form(room, "deploy myapp", "Another version…")
        versions = await slack.users.list_options(ALICE.id, "version")
        await slack.users.close(ALICE.id)
        new_app = await open_form(room, "scale cart", "scale cart…")

    assert old_app["app"]["optional"]
    assert empty.payload["errors"] == {"app:typed": "App is needed."}
    assert versions == ["v1"]
    assert "app:typed" not in new_app
    assert not new_app["app"]["optional"]
