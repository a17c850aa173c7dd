"""Leases on jobs that one replica does for all, such as watching the clusters."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from datetime import timedelta
from typing import Final, Protocol

from bot.core.clock import Clock
from bot.core.errors import StoreUnavailable

_RENEWALS_PER_LEASE: Final = 5


class Leases(Protocol):
    """Every method is one transaction, and raises StoreUnavailable."""

    async def acquire(self, job: str) -> bool:
        """Take the lease on a job, or renew it; return False while another process holds it."""
        ...

    async def release(self, job: str) -> None:
        """End this process's lease, so that another may take the job at once."""
        ...


async def run_as_leader(
    leases: Leases, job: str, lease: timedelta, clock: Clock, run: Callable[[], Awaitable[None]]
) -> None:
    """Run a job for ever, but only while this process holds the lease on it: of all replicas one runs it.

    `run` is cancelled in time when the lease cannot be renewed. Its exceptions propagate.
    """
    pause = lease / _RENEWALS_PER_LEASE
    valid_until = clock.now()
    task: asyncio.Future[None] | None = None
    try:
        while True:
            requested_at = clock.now()
            with suppress(StoreUnavailable):  # the lease outlasts a short store outage
                valid_until = requested_at + lease - pause if await leases.acquire(job) else requested_at
            if task and (task.done() or clock.now() >= valid_until):
                await _cancel_and_wait(task)
                task = None
            elif task is None and clock.now() < valid_until:
                task = asyncio.ensure_future(run())
            await clock.sleep(pause.total_seconds())
    finally:
        if task:
            await _cancel_and_wait(task)
            with suppress(StoreUnavailable):
                await leases.release(job)


async def _cancel_and_wait(task: "asyncio.Future[None]") -> None:
    """Cancel a run and wait until it has stopped. If it had failed, raise its exception."""
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task
