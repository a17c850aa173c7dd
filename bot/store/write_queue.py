"""A queue for writes, because SQLite allows one writer. First come, first served; urgent writes go first."""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext


class WriteQueue:
    """Admits one writer at a time, in order. Each also enters `process_lock`, the lock between processes."""

    def __init__(self, process_lock: Callable[[], AbstractAsyncContextManager[None]] = nullcontext) -> None:
        self._process_lock = process_lock
        self._busy = False
        self._urgent: deque[asyncio.Future[None]] = deque()
        self._normal: deque[asyncio.Future[None]] = deque()

    @asynccontextmanager
    async def acquire(self, *, urgent: bool) -> AsyncIterator[None]:
        """Hold the queue during the block. `urgent` writes go before all others that wait."""
        if self._busy:
            waiter = asyncio.get_running_loop().create_future()
            (self._urgent if urgent else self._normal).append(waiter)
            try:
                await waiter
            except asyncio.CancelledError:
                if not waiter.cancelled():  # the turn was granted just as the wait was cancelled
                    self._wake_next()
                raise
        self._busy = True
        try:
            async with self._process_lock():
                yield
        finally:
            self._wake_next()

    def _wake_next(self) -> None:
        """Hand the turn directly to the next waiter, so that no newcomer can jump the queue."""
        for queue in (self._urgent, self._normal):
            while queue:
                next_waiter = queue.popleft()
                if not next_waiter.done():
                    next_waiter.set_result(None)
                    return
        self._busy = False
