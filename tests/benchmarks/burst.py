"""A thousand requests at once into the inbox, each by a caller of its own: how long until they may be acknowledged."""

import asyncio
import statistics
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from benchmarks.figures import Figure, Unit, compute_percentile, format_spread
from rigs.databases.around_pytest import find_programs
from rigs.databases.postgres import run_own_server
from rigs.databases.stores import open_test_store

from bot.core.inbox import Inbox, Request

BURST: Final = 1_000
ROUNDS: Final = 9


async def measure() -> AsyncIterator[Figure]:
    with TemporaryDirectory(prefix="steersman-bench-") as folder:
        yield await _measure_burst("SQLite", f"sqlite:///{folder}/steersman.db")
    if find_programs() is None:
        what = f"{BURST:,} requests at once into the inbox, PostgreSQL"
        yield Figure(what, Unit.MILLISECONDS, None, None, "PostgreSQL is not installed on this machine")
        return
    with _run_postgres() as url:
        yield await _measure_burst("PostgreSQL", url)


@contextmanager
def _run_postgres() -> Iterator[str]:
    """A server of its own, that writes through to the disk."""
    with TemporaryDirectory(prefix="steersman-bench-") as name:
        folder = Path(name)
        folder.chmod(0o711)
        with run_own_server(folder) as server:
            yield server.url()


async def _measure_burst(kind: str, url: str) -> Figure:
    async with open_test_store(url) as store:
        single_times = [await _time_accept(store.inbox, f"alone-{number}") for number in range(200)]
        rounds = [
            await asyncio.gather(*(_time_accept(store.inbox, f"{turn}-{number}") for number in range(BURST)))
            for turn in range(ROUNDS)
        ]
    worst = [compute_percentile(times, 99) for times in rounds]
    single = Unit.MILLISECONDS.show(compute_percentile(single_times, 99))
    detail = f"p99 of {ROUNDS} bursts: {format_spread(worst, Unit.MILLISECONDS)}; one at a time: p99 {single}"
    what = f"{BURST:,} requests at once into the inbox, {kind}, p99 of the commit"
    return Figure(what, Unit.MILLISECONDS, statistics.median(worst), None, detail)


async def _time_accept(inbox: Inbox, name: str) -> float:
    began = time.perf_counter()
    await inbox.accept([Request(name, "alice", "C1", "deploy myapp v2")])
    return time.perf_counter() - began
