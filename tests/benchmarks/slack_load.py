"""The whole bot connected to Slack: how soon commands are acknowledged, and what ten thousand leave in memory.

The local Slack, the rig before it and the embedded cluster share the machine with the bot.
"""

import asyncio
import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Final

import psutil
from benchmarks.figures import Figure, Unit, compute_percentile, print_progress
from benchmarks.server import run_server
from rigs.replicas.main import ReplicaConfig
from rigs.replicas.process import Replica, run_fork_server
from rigs.slack.receiver_rig import make_command_envelope
from rigs.slack.rig import SlackRig, run_slack_rig
from rigs.slack.running_bot import POLICY, make_environment, start_bot_process

RATE: Final = 200  # a second
SECONDS: Final = 10
MANY: Final = 10_000
FEW: Final = 128
AT_ONCE: Final = 64
WARM: Final = 1_000
"""So many are answered before memory is looked at for the first time."""


async def measure() -> AsyncIterator[Figure]:
    async with _run_unlimited_bot() as (slack, _):
        yield await _measure_steady_load(slack)
    async with _run_unlimited_bot() as (slack, _), _load_all_cores():
        yield await _measure_steady_load(slack, ", while other programs keep every core busy")
    async with run_slack_rig() as slack, run_server("world") as folder:
        (folder / "policy.yaml").write_text(POLICY)
        yield await _measure_process_memory(slack, folder)


async def measure_memory() -> AsyncIterator[Figure]:
    async with _run_unlimited_bot() as (slack, bot):
        yield await _measure_memory_growth(slack, bot)


@asynccontextmanager
async def _run_unlimited_bot() -> AsyncIterator[tuple[SlackRig, Replica]]:
    """Run a bot that ignores Slack's rate limits. It is killed at the end, whatever it has still to answer."""
    with run_fork_server() as nursery:
        async with run_slack_rig() as slack, run_server("world") as folder:
            (folder / "policy.yaml").write_text(POLICY)
            config = ReplicaConfig(
                database=f"sqlite:///{folder}/steersman.db",
                kubeconfig=str(folder / "bot"),
                clusters=("dev", "prod"),
                policy=str(folder / "policy.yaml"),
                posts=os.devnull,
                log=str(folder / "bot.log"),
                lease=15.0,
                follow_limit=60.0,
                slack=slack.api_url,
            )
            bot = await Replica.spawn(nursery, config)
            try:
                await bot.ready.wait()
                await slack.sockets.wait_until_open(2)
                yield slack, bot
            finally:
                await bot.kill()


@asynccontextmanager
async def _load_all_cores() -> AsyncIterator[None]:
    """Run one computing process for each core, a minute at most."""
    spin = "import signal\nsignal.alarm(60)\nwhile True: pass"
    others = [await asyncio.create_subprocess_exec(sys.executable, "-c", spin) for _ in range(os.cpu_count() or 1)]
    try:
        yield
    finally:
        for other in others:
            with suppress(ProcessLookupError):
                other.kill()
            await other.wait()


async def _measure_steady_load(slack: SlackRig, when: str = "") -> Figure:
    """Commands at a steady rate, whether the ones before them are answered or not."""
    loop = asyncio.get_running_loop()
    began, sent = loop.time(), []
    for number in range(RATE * SECONDS):
        await asyncio.sleep(max(0.0, began + number / RATE - loop.time()))
        sent.append(asyncio.create_task(slack.deliveries.send(make_command_envelope("pods"))))
    deliveries = await asyncio.gather(*sent)
    took = [delivery.ack_ms / 1000 for delivery in deliveries if delivery.acked]
    lost_count = len(deliveries) - len(took)
    detail = f"{len(took):,} commands, worst {Unit.MILLISECONDS.show(max(took))}, {lost_count} not within 3 s"
    return Figure(
        f"acknowledgement at {RATE} commands/s{when}, p99", Unit.MILLISECONDS, compute_percentile(took, 99), 0.5, detail
    )


async def _measure_memory_growth(slack: SlackRig, bot: Replica) -> Figure:
    """What the process holds after many commands more than after a few."""
    for _ in range(WARM // AT_ONCE):
        await _send_batch(slack)
    before = _read_rss_megabytes(bot.pid)
    for _ in range(MANY // AT_ONCE):
        await _send_batch(slack)
    after = _read_rss_megabytes(bot.pid)
    detail = f"{before:.0f} MB before them, {after:.0f} MB after"
    return Figure(f"memory: growth over {MANY:,} commands", Unit.MEGABYTES, after - before, 10, detail)


async def _measure_process_memory(slack: SlackRig, folder: Path) -> Figure:
    """What `steersman run` itself holds, at the pace that Slack allows to a bot."""
    bot = await start_bot_process(make_environment(slack, folder, "bot"), folder, asyncio.subprocess.DEVNULL)
    try:
        await slack.sockets.wait_until_open(2, within=60)
        began, worked = _read_rss_megabytes(bot.pid), _read_cpu_time(bot.pid)
        for _ in range(FEW // AT_ONCE):
            await _send_batch(slack)
        after, worked = _read_rss_megabytes(bot.pid), _read_cpu_time(bot.pid) - worked
    finally:
        bot.terminate()
        await bot.wait()
    cost = Unit.MILLISECONDS.show(worked / FEW)
    detail = f"{began:.0f} MB at its start, {after:.0f} MB after {FEW} commands, each {cost} of a processor"
    return Figure("memory of the whole process: `steersman run`", Unit.MEGABYTES, after, 150, detail)


async def _send_batch(slack: SlackRig) -> None:
    calls_before = len(slack.record.calls)
    sent = await asyncio.gather(*(slack.deliveries.send(make_command_envelope("pods")) for _ in range(AT_ONCE)))
    taken = sum(
        delivery.acked and not delivery.payload for delivery in sent
    )  # a refusal comes within the acknowledgement
    if taken < AT_ONCE:
        print_progress(f"slack: {AT_ONCE - taken} commands were not taken, so the next figure is too low")
    await _wait_for_answers(slack, calls_before, taken)


async def _wait_for_answers(slack: SlackRig, since: int, count: int) -> None:
    """Wait for so many answers among the calls to Slack from the number `since` on."""
    calls = slack.record.calls
    await slack.record.until(
        lambda: (
            len(calls) >= since + count
            and sum(method_call.method == "chat.postEphemeral" for method_call in calls[since:]) >= count
        ),
        within=120,
    )


def _read_rss_megabytes(pid: int) -> float:
    return psutil.Process(pid).memory_info().rss / 2**20


def _read_cpu_time(pid: int) -> float:
    """The processor time of a process so far, in seconds."""
    times = psutil.Process(pid).cpu_times()
    return times.user + times.system
