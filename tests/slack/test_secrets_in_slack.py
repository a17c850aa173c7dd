"""A secret that is typed in Slack reaches neither the database nor the log."""

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE

PASSWORD = "Xk29fjq0Zr7w"  # pragma: allowlist secret


@pytest.fixture
async def world():
    async with run_small_world("myapp") as made:
        yield made


@pytest.mark.parametrize("line", ["env set myapp PGPASSWORD=§", "evn set myapp PGPASSWORD=§ in nowhere"])
async def test_a_typed_secret_is_in_neither_database_nor_log(slack, world, tmp_path, capfd, line):
    room = ChannelView(slack)
    async with run_bot_in_slack(slack, world, tmp_path):
        await room.types(line.replace("§", PASSWORD))
        await room.sees_ephemeral(ALICE.id, "PGPASSWORD looks like a secret")

        stored = b"".join(file.read_bytes() for file in tmp_path.glob("steersman.db*"))

    assert b"PGPASSWORD" in stored  # the answer is kept, and found by this search
    assert PASSWORD.encode() not in stored
    assert PASSWORD not in "".join(capfd.readouterr())
