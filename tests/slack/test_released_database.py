"""A database of the released version opens whole: what waits, what is locked, buttons in Slack, and the audit.

`released/` was written by `steersman run` of commit 84fa6eb: cart was deployed and locked, and a production deploy of
myapp waits for approval. Only the times at which the approval and the lock end were moved to the year 2126.
"""

import asyncio
import sqlite3
import time
from pathlib import Path

import pytest
from click.testing import CliRunner
from rigs.bots.whole_bot import make_deployment, run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import BOB, BOT_TOKEN, SHOP
from slack_sdk.web.async_client import AsyncWebClient

from bot.__main__ import cli
from bot.demo import admission

RELEASED = Path(__file__).with_name("released")
CARD = "1797553581.000005"
"""Where the card stood in Slack."""


def open_released(path, card=CARD):
    """Write the database, with its messages and buttons young enough to be kept, and the card where it is now."""
    with sqlite3.connect(path) as connection:
        connection.executescript((RELEASED / "database.sql").read_text().replace(CARD, card))
        for table in ("buttons", "inbox", "outbox"):
            connection.execute(f"UPDATE {table} SET touched = ?", (int(time.time() * 1e6),))  # noqa: S608 - our tables
        [(approve,)] = connection.execute('SELECT id FROM buttons WHERE content LIKE \'%"label":"Approve"%\'')
    connection.close()
    return {
        "type": "button",
        "action_id": "steersman:press:0",
        "text": {"type": "plain_text", "text": "Approve"},
        "value": approve,
    }


@pytest.fixture
async def world():
    """The clusters of then: an approval counts for the very object that it was asked for."""
    async with run_small_world() as clusters:
        for name, cluster in clusters.clusters.items():
            new_uid = cluster.store._new_uid
            for app in ("myapp", "cart"):
                cluster.store._new_uid = f"{name}-{app}".__str__
                admission.create(cluster.store, "deployments.apps", make_deployment(app, 1))
            cluster.store._new_uid = new_uid
        yield clusters


async def post_card(slack, button):
    """Post a message with the old button, as Slack still shows it."""
    client = AsyncWebClient(token=BOT_TOKEN, base_url=slack.api_url)
    blocks = [{"type": "actions", "block_id": "b3", "elements": [button]}]
    return (await client.chat_postMessage(channel=SHOP.id, text="needs approval", blocks=blocks))["ts"]


async def test_released_database_keeps_its_approvals_locks_and_verifiable_audit(slack, world, tmp_path, monkeypatch):
    path = tmp_path / "steersman.db"
    approve = open_released(path)
    card = await post_card(slack, approve)
    path.unlink()
    open_released(path, card)

    async with run_bot_in_slack(slack, world, tmp_path):
        room = ChannelView(slack)
        await room.presses("Approve", BOB.id, card)
        await room.sees("myapp v2 rolled out", "prod/shop")
        await room.types("deploy cart v3 in dev", by=BOB.id)
        await room.sees_ephemeral(BOB.id, "cart", "locked by @alice", "stocktaking")

    monkeypatch.setenv("STEERSMAN_DATABASE_URL", f"sqlite:///{path}")
    proof = ("--checkpoints", RELEASED / "checkpoints.jsonl", "--public-key", RELEASED / "audit.pub")
    verified = await asyncio.to_thread(CliRunner().invoke, cli, ["audit", "verify", *map(str, proof)])
    assert verified.exit_code == 0, verified.output
    assert "proved" in verified.output
