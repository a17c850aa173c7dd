"""The `Clock` protocol. Time is passed in, so that tests can control it."""

import asyncio
from datetime import datetime
from typing import Protocol


class Clock(Protocol):
    """Provides the current time, with its zone, and sleeps."""

    def now(self) -> datetime: ...

    async def sleep(self, seconds: float) -> None: ...


async def sleep_or_wake(clock: Clock, seconds: float, wake_event: asyncio.Event) -> None:
    """Sleep until the time is up or the event is set, then clear the event."""
    waits = [asyncio.ensure_future(clock.sleep(seconds)), asyncio.ensure_future(wake_event.wait())]
    try:
        await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for wait in waits:
            wait.cancel()
        await asyncio.gather(*waits, return_exceptions=True)
    wake_event.clear()


def clamp_pause(bounds: tuple[float, float], seconds: float) -> float:
    """Clamp a pause to its bounds."""
    return min(max(bounds[0], seconds), bounds[1])
