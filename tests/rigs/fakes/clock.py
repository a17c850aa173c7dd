"""Clocks for tests: one that stands still, one that follows real time, and one that schedules concurrent sleeps."""

import asyncio
import heapq
import itertools
import math
from collections.abc import Awaitable
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Final, TypeVar

T = TypeVar("T")

START: Final = datetime(2026, 11, 23, 9, 0, tzinfo=UTC)


class FakeClock:
    """Moves only when a test advances it or a task sleeps. A sleep returns at once and is recorded in `slept`."""

    def __init__(self, at: datetime = START) -> None:
        self.at = at
        self.slept: list[float] = []
        self._start = at

    def now(self) -> datetime:
        return self.at

    async def sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        self.advance(seconds=seconds)
        await asyncio.sleep(0)

    def advance(self, **duration: float) -> None:
        """Move forward; takes the keywords of `timedelta`."""
        self.at += timedelta(**duration)

    @property
    def elapsed(self) -> float:
        """The seconds since its start."""
        return (self.at - self._start).total_seconds()


@dataclass
class ShiftedClock:
    """Real time plus `by`. A sleep takes real time, at most `max_sleep` seconds."""

    by: timedelta = timedelta()
    max_sleep: float = math.inf

    def now(self) -> datetime:
        return datetime.now(UTC) + self.by

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(min(seconds, self.max_sleep))


@dataclass
class SimulatedClock:
    """For tasks that sleep side by side: under `run`, it jumps to the next wake-up time once all of them wait."""

    at: datetime = START
    _sleepers: list[tuple[datetime, int, asyncio.Future[None]]] = field(default_factory=list)
    _order: "itertools.count[int]" = field(default_factory=itertools.count)

    def now(self) -> datetime:
        return self.at

    async def sleep(self, seconds: float) -> None:
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        heapq.heappush(self._sleepers, (self.at + timedelta(seconds=seconds), next(self._order), waiter))
        await waiter

    async def run(self, work: Awaitable[T]) -> T:
        task = asyncio.ensure_future(work)
        try:
            while not task.done():
                for _ in range(40):  # more turns than any chain of tasks here needs to come to rest
                    await asyncio.sleep(0)
                if not task.done():
                    self._forward()
            return await task
        finally:
            task.cancel()

    def _forward(self) -> None:
        while self._sleepers:
            due, _, waiter = heapq.heappop(self._sleepers)
            if not waiter.done():
                self.at = max(self.at, due)
                waiter.set_result(None)
                return
        raise AssertionError("every task waits for something that never happens")
