"""Startup errors give one sentence, a fix and an exit code. Shutdown is orderly."""

import asyncio
import signal
from collections.abc import AsyncIterator
from pathlib import Path

import aiohttp
import pytest
from pydantic import SecretStr
from rigs.bots.whole_bot import run_small_world
from rigs.slack.faults import Fault
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import make_environment, prepare_world, run_bot_in_slack, start_bot_process
from rigs.slack.workspace import ALICE, APP_TOKEN, BOT_TOKEN, SHOP, SIGNING_SECRET

from bot.core.errors import UsageError
from bot.demo.clusters import DemoClusters
from bot.settings import Settings, read_secret


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        yield made


@pytest.fixture
def environment(slack: SlackRig, world: DemoClusters, tmp_path: Path) -> dict[str, str]:
    """With which `steersman run` starts."""
    prepare_world(world, tmp_path)
    return make_environment(slack, tmp_path)


async def read_startup_error(environment: dict[str, str], folder: Path) -> str:
    """What it says when it does not start."""
    process = await start_bot_process(environment, folder)
    async with asyncio.timeout(30):
        _, stderr = await process.communicate()
    assert process.returncode == 2, stderr.decode()
    return stderr.decode()


@pytest.mark.parametrize(
    ("name", "value", "told", "cure"),
    [
        ("SLACK_BOT_TOKEN", "", "STEERSMAN_SLACK_BOT_TOKEN is not set.", "OAuth & Permissions"),
        ("SLACK_BOT_TOKEN", APP_TOKEN, "holds an app-level token (xapp-…).", "OAuth & Permissions"),
        ("SLACK_BOT_TOKEN", "xoxp-1", "STEERSMAN_SLACK_BOT_TOKEN holds no bot token.", "OAuth & Permissions"),
        ("SLACK_BOT_TOKEN", "xoxb-wrong", "Slack does not know the token in STEERSMAN_SLACK_BOT_TOKEN", "xoxb-…"),
        ("SLACK_APP_TOKEN", "", "STEERSMAN_SLACK_APP_TOKEN is not set", "connections:write"),
        ("SLACK_APP_TOKEN", BOT_TOKEN, "STEERSMAN_SLACK_APP_TOKEN holds no app-level token", "connections:write"),
        ("SLACK_APP_TOKEN", "xapp-wrong", "Slack does not know the token in STEERSMAN_SLACK_APP_TOKEN", "xapp-…"),
        ("SLACK_WORKSPACE", "T99OTHER", "The bot token belongs to the workspace", "nothing was started"),
        ("SLACK_APP", "A99OTHER", "The bot token belongs to the app", "nothing was started"),
        ("SLACK_MODE", "http", "STEERSMAN_SLACK_SIGNING_SECRET is not set", "Basic Information"),
        ("SLACK_API_URL", "http://127.0.0.1:1/api/", "Slack cannot be reached", "Check the network"),
    ],
)
async def test_wrong_setting_gives_one_sentence_with_its_fix(
    environment: dict[str, str], tmp_path: Path, name: str, value: str, told: str, cure: str
) -> None:
    error_text = await read_startup_error(environment | {f"STEERSMAN_{name}": value}, tmp_path)

    sentence, hint = error_text.splitlines()[-2:]
    assert told in sentence
    assert cure in hint
    assert "Traceback" not in error_text


async def test_a_missing_scope_names_the_reinstall(
    slack: SlackRig, environment: dict[str, str], tmp_path: Path
) -> None:
    slack.installation.scopes = slack.installation.scopes - {"files:write", "im:write"}

    error_text = await read_startup_error(environment, tmp_path)

    assert "lacks the scopes files:write, im:write." in error_text
    assert "Reinstall to Workspace" in error_text


def test_a_token_may_be_in_a_mounted_file(tmp_path: Path) -> None:
    (tmp_path / "token").write_text(f"{BOT_TOKEN}\n")
    mounted = Settings.model_construct(slack_bot_token_file=tmp_path / "token")

    assert read_secret(mounted, "slack_bot_token") == BOT_TOKEN
    with pytest.raises(UsageError, match="cannot be read"):
        read_secret(Settings.model_construct(slack_bot_token_file=tmp_path / "none"), "slack_bot_token")
    with pytest.raises(UsageError, match="are both set"):
        read_secret(mounted.model_copy(update={"slack_bot_token": SecretStr(BOT_TOKEN)}), "slack_bot_token")


async def test_bot_serves_until_it_is_stopped(slack: SlackRig, environment: dict[str, str], tmp_path: Path) -> None:
    # What other frameworks take for a wish to serve many workspaces changes nothing here.
    more = {"SLACK_CLIENT_ID": "1.2", "SLACK_CLIENT_SECRET": "x", "SLACK_SIGNING_SECRET": SIGNING_SECRET}
    process = await start_bot_process(environment | more, tmp_path)
    try:
        await slack.sockets.wait_until_open(2, within=30)
        await slack.users.command("pods", ALICE.id, SHOP.id)
        await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None, within=20)
        process.send_signal(signal.SIGTERM)
        async with asyncio.timeout(20):
            out, stderr = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()

    error_text = stderr.decode()
    assert process.returncode == 0, error_text
    assert "serves Acme (T01ACME) as @steersman" in error_text
    assert "clusters   dev, prod" in error_text
    assert f"database   {tmp_path}/steersman.db (new)" in error_text
    assert "missing    a checkpoint key" in error_text
    assert "Traceback" not in error_text
    assert BOT_TOKEN not in error_text + out.decode()
    assert APP_TOKEN not in error_text + out.decode()


async def test_the_probes_tell_whether_it_is_ready_and_what_it_counted(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    async with run_bot_in_slack(slack, world, tmp_path) as running, aiohttp.ClientSession() as session:

        async def probe(path: str) -> tuple[int, str]:
            async with session.get(running.bot.probes_url + path) as answer:
                return answer.status, await answer.text()

        healthy, ready = await probe("/healthz"), await probe("/readyz")
        await slack.users.command("pods", ALICE.id, SHOP.id)
        _, metrics_text = await probe("/metrics")
        slack.sockets.on = False
        slack.fault("apps.connections.open", Fault(status=500), times=99)
        slack.sockets.cut()
        await slack.until(lambda: not slack.sockets.links or None) if slack.sockets.links else None
        unready = await probe("/readyz")

    assert healthy == (200, "alive\n")
    assert ready == (200, "ready\n")
    assert 'steersman_slack_received_total{outcome="taken",way="command"} 1.0' in metrics_text
    assert "steersman_slack_ack_seconds_count 1.0" in metrics_text
    assert 'steersman_slack_sent_total{event="whispered"}' in metrics_text
    assert unready == (503, "not ready: Slack\n")
