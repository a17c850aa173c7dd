"""Repeated jobs: woken again and again, also after a failure, never overlapping, and stopped at the end."""

import asyncio
from datetime import UTC, datetime, timedelta

from rigs.clusters.apiserver import eventually

from bot.runtime.timers import Job, run_periodically

SECOND = timedelta(seconds=1)


async def test_a_job_runs_at_whole_multiples_of_its_interval_also_after_it_failed() -> None:
    runs: list[datetime] = []
    failures: list[str] = []

    async def run() -> None:
        runs.append(datetime.now(UTC))
        raise ZeroDivisionError

    async with run_periodically([Job("digests", SECOND, run)], lambda name, _: failures.append(name)):
        await eventually(lambda: len(runs) == 2)

    assert failures == ["digests", "digests"]
    assert runs[0].replace(microsecond=0) < runs[1].replace(microsecond=0)


async def test_a_long_job_does_not_overlap_with_itself_and_is_stopped_at_the_end() -> None:
    happened: list[str] = []

    async def long() -> None:
        happened.append("began")
        try:
            await asyncio.Event().wait()
        finally:
            happened.append("stopped")

    async def short() -> None:
        happened.append("short")

    async with run_periodically([Job("long", SECOND, long), Job("short", SECOND, short)], lambda *_: None):
        await eventually(lambda: happened.count("short") == 2)

    assert [entry for entry in happened if entry != "short"] == ["began", "stopped"]
