"""What a running bot says of itself: /readyz, the metrics and the log tell the truth within seconds, and no secret."""

import asyncio
import json
import shutil
import signal
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace

import aiohttp
import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.network.faulty_proxy import FaultyProxy
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import make_environment, prepare_world, run_bot_in_slack, start_bot_process
from rigs.slack.workspace import ALICE, APP_TOKEN, BOT_TOKEN, SHOP
from structlog.testing import capture_logs

from bot.demo.clusters import DemoClusters
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.seed_people import BOT
from bot.rbac import selfaudit
from bot.runtime import backend


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        yield made


@pytest.fixture
async def proxies(world: DemoClusters, tmp_path: Path) -> AsyncIterator[dict[str, FaultyProxy]]:
    """What stands between the bot and each cluster."""
    async with AsyncExitStack() as stack:
        skies = {
            name: await stack.enter_async_context(FaultyProxy(cluster)) for name, cluster in world.clusters.items()
        }
        entries = [
            KubeconfigEntry(name, sky.url, sky.ca_pem, world.clusters[name].issue_token(BOT), "steersman")
            for name, sky in skies.items()
        ]
        write_kubeconfig(tmp_path / "through-weather", entries)
        yield skies


async def test_the_probe_and_the_log_tell_what_does_not_work(
    slack: SlackRig,
    world: DemoClusters,
    proxies: dict[str, FaultyProxy],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(backend, "_MONITOR_INTERVAL", timedelta(seconds=1))
    kubeconfig = tmp_path / "through-weather"
    with capture_logs() as log:
        async with (
            run_bot_in_slack(slack, world, tmp_path, kubeconfig=kubeconfig) as running,
            aiohttp.ClientSession(running.bot.probes_url) as session,
        ):

            async def until(status: int, text: str) -> None:
                async with asyncio.timeout(30):
                    while True:
                        async with session.get("/readyz") as answer:
                            if (answer.status, await answer.text()) == (status, f"{text}\n"):
                                return
                        await asyncio.sleep(0.1)

            await until(200, "ready")
            await proxies["prod"].down()
            await until(200, "ready, but not reachable: prod")
            await proxies["dev"].down()
            await until(503, "not ready: clusters")
            for sky in proxies.values():
                await sky.up()
            await until(200, "ready")
            with monkeypatch.context() as full:
                full.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=4096))
                await until(503, "not ready: database")
            await until(200, "ready")

    log_events = [(line["event"], line["what"]) for line in log if line["event"] in ("does not work", "works again")]
    assert log_events[0] == ("does not work", "prod")
    assert log_events[-2:] == [("does not work", "the database"), ("works again", "the database")]
    assert len(log_events) == 6, log_events
    assert any("MB left on its disk" in line.get("why", "") for line in log)


async def test_a_bot_is_not_ready_while_it_refuses_all_clusters_although_they_answer(
    slack: SlackRig, world: DemoClusters, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(selfaudit, "_CHECK_TIMEOUT", 0.0)  # the check of its own permissions runs out of time

    async with (
        run_bot_in_slack(slack, world, tmp_path) as running,
        aiohttp.request("GET", f"{running.bot.probes_url}/readyz") as answer,
    ):
        assert (answer.status, await answer.text()) == (503, "not ready: clusters\n")


async def test_the_metrics_count_what_has_ended_and_what_waits(
    slack: SlackRig, world: DemoClusters, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(backend, "_MONITOR_INTERVAL", timedelta(seconds=1))
    async with (
        run_bot_in_slack(slack, world, tmp_path) as running,
        aiohttp.ClientSession(running.bot.probes_url) as session,
    ):
        await slack.users.mention("deploy myapp v2", ALICE.id, SHOP.id)
        await slack.until(lambda: slack.record.find("v2 rolled out", SHOP.id))
        await slack.users.mention("deploy myapp v2 to prod", ALICE.id, SHOP.id)
        async with asyncio.timeout(30):
            metrics_text = ""
            while "steersman_waiting_approvals 1.0" not in metrics_text:
                async with session.get("/metrics") as answer:
                    metrics_text = await answer.text()
                await asyncio.sleep(0.1)

    for line in (
        'steersman_actions_total{result="done"} 1.0',
        'steersman_cluster_reachable{cluster="prod"} 1.0',
        "steersman_database_writable 1.0",
        "steersman_inbox_oldest_seconds 0.0",
        'steersman_digests_total{result="failed"} 0.0',
        'steersman_alerts_total{result="failed"} 0.0',
    ):
        assert line in metrics_text
    assert 'steersman_build_info{version="' in metrics_text


async def test_a_log_of_json_is_json_on_every_line_and_has_no_secret_and_nothing_that_was_typed(
    slack: SlackRig, world: DemoClusters, tmp_path: Path
) -> None:
    prepare_world(world, tmp_path)
    environment = make_environment(slack, tmp_path) | {"STEERSMAN_LOG_FORMAT": "json", "STEERSMAN_LOG_LEVEL": "debug"}
    process = await start_bot_process(environment, tmp_path)
    try:
        await slack.sockets.wait_until_open(2, within=30)
        await slack.users.command("pods zebrafish", ALICE.id, SHOP.id)
        await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None)
        await slack.users.mention('deploy myapp v2 --reason "zebrafish"', ALICE.id, SHOP.id)
        await slack.until(lambda: slack.record.find("v2 rolled out", SHOP.id))
        process.send_signal(signal.SIGTERM)
        async with asyncio.timeout(30):
            _, stderr = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()

    lines = [json.loads(line) for line in stderr.decode().splitlines()]
    ended = [line for line in lines if line["event"] == "action"]
    assert [(line["command"], line["result"], line["place"]) for line in ended] == [("deploy", "done", "dev/shop")]
    for forbidden_text in ("zebrafish", BOT_TOKEN, APP_TOKEN, "response", "Traceback"):
        assert forbidden_text not in stderr.decode()
