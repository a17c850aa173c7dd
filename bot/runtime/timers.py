"""Jobs that are repeated: APScheduler wakes each of them at whole multiples of its interval.

Its job store is memory. What must survive a restart, or happen once for all replicas, is in the database.
"""

import asyncio
import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Final

from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.triggers.interval import IntervalTrigger

_ALIGNMENT_ORIGIN: Final = datetime(2024, 1, 1, tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class Job:
    """Work to repeat, such as every minute at its beginning. It never overlaps with itself."""

    name: str
    interval: timedelta
    run: Callable[[], Awaitable[None]]


@asynccontextmanager
async def run_periodically(jobs: Sequence[Job], report: Callable[[str, Exception], None]) -> AsyncIterator[None]:
    """Repeat jobs while the block runs; at its end wait for those that run, which are cancelled.

    A job's exceptions go to `report`, and the job stays scheduled.
    """
    running: set[asyncio.Task[None]] = set()

    async def run(job: Job) -> None:
        task = asyncio.ensure_future(_run_and_report(job, report))
        running.add(task)
        task.add_done_callback(running.discard)
        with suppress(asyncio.CancelledError):  # at a stop; APScheduler would log it as an error
            await task

    logging.getLogger("apscheduler").setLevel(logging.WARNING)  # it has a line for every run
    # Without these it would drop a run that begins a second late.
    scheduler = AsyncIOScheduler(timezone=UTC, job_defaults={"coalesce": True, "misfire_grace_time": None})
    for job in jobs:
        trigger = IntervalTrigger(
            seconds=round(job.interval.total_seconds()), start_date=_ALIGNMENT_ORIGIN, timezone=UTC
        )
        scheduler.add_job(run, trigger, args=[job], name=job.name)
    scheduler.start()
    try:
        yield
    finally:
        scheduler.shutdown()
        for task in running:
            task.cancel()
        await asyncio.gather(*running, return_exceptions=True)


async def _run_and_report(job: Job, report: Callable[[str, Exception], None]) -> None:
    try:
        await job.run()
    except Exception as error:  # noqa: BLE001 - one bad run must not end the others
        report(job.name, error)
