"""A digest of a whole cluster: how long it takes, how much it asks, and what its samples take up in a database."""

import statistics
import time
from collections.abc import AsyncIterator, Iterable
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from benchmarks.chats import connect_user, record_response_sizes
from benchmarks.figures import Figure, Unit
from benchmarks.server import APPS, run_server
from rigs.clusters.health import build_snapshot
from rigs.samples.digests import build_large_report

from bot.core.digests.hourly_sample import add_sample
from bot.core.samples import DAY, HOUR, SAMPLE_INTERVAL, SAMPLE_RETENTION, SampledHour
from bot.runtime.wiring import SystemClock
from bot.store.engine import open_store

NAMESPACES: Final = 20
ROUNDS: Final = 5
_SERVER: Final = "The server is the embedded one, in Python and in a process of its own: most of the time is its."


async def measure() -> AsyncIterator[Figure]:
    for figure in await _measure_digest():
        yield figure
    yield await _measure_day_of_samples()


async def _measure_day_of_samples() -> Figure:
    """Sample a cluster with 500 workloads, 20 of them broken, every five minutes of a day."""
    cluster = build_large_report()
    snapshot = build_snapshot(cluster.objects)
    hour: SampledHour | None = None
    with TemporaryDirectory() as folder:
        file = Path(folder) / "steersman.db"

        async def measure_stored_size(hours: Iterable[SampledHour]) -> int:
            async with open_store(
                f"sqlite:///{file}", owner="bench", lease=HOUR, outbox=False, clock=SystemClock()
            ) as store:
                for hour in hours:
                    await store.samples.save_hour(hour)
            return file.stat().st_size

        empty = await measure_stored_size(())
        day: dict[datetime, SampledHour] = {}
        for number in range(DAY // SAMPLE_INTERVAL):
            if hour := add_sample(hour, snapshot, cluster.now + number * SAMPLE_INTERVAL):
                day[hour.hour] = hour
        # Only the newest hour keeps what the next sample is compared with.
        past = [
            replace(sampled_hour, restarts={}, healthy_revisions={})
            for sampled_hour in day.values()
            if sampled_hour is not hour
        ]
        size = await measure_stored_size([*past, *([hour] if hour else [])]) - empty
    detail = f"{len(day)} rows, kept for {SAMPLE_RETENTION.days} days"
    return Figure("a day of samples of 500 workloads in the database", Unit.KILOBYTES, size / 1024, None, detail)


async def _measure_digest() -> list[Figure]:
    walls, own, counts = [], [], []
    async with run_server("apps", str(NAMESPACES)) as folder, connect_user(folder / "bot", "dev") as alice:
        for _ in range(ROUNDS + 1):
            processor = time.process_time()
            with record_response_sizes() as sizes:
                heard = await alice.send_line("digest -A")
            walls.append(heard.last)
            own.append(time.process_time() - processor)
            counts.append(len(sizes))
            if f"All is well: all {APPS // 100}" not in heard.reply.headline:
                raise AssertionError(heard.reply.headline)
    what = f"digest of {APPS} workloads in {NAMESPACES} namespaces"
    detail = f"{Unit.SECONDS.show(statistics.median(own[1:]))} of the bot's own processor time"
    return [
        Figure(what, Unit.SECONDS, statistics.median(walls[1:]), 2.0, detail, _SERVER),
        Figure(f"{what}: API requests", Unit.COUNT, max(counts[1:]), 30),
    ]
