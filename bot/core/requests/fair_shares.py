"""Share the concurrent request slots, so that one person or channel cannot take them all."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from weakref import WeakValueDictionary


class FairShares:
    """Limits one person to a quarter of the slots, and one channel to half. `waiting` counts requests without one."""

    def __init__(self, slots: int) -> None:
        self._person_limit = max(1, slots // 4)
        self._channel_limit = max(1, slots // 2)
        # Each lives as long as a request holds or awaits it.
        self._semaphores: WeakValueDictionary[tuple[str, str], asyncio.Semaphore] = WeakValueDictionary()
        self.waiting = 0

    @asynccontextmanager
    async def acquire_slot(self, person: str, channel: str) -> AsyncIterator[None]:
        """Wait for a slot and hold it during the block; first come, first served."""
        person_semaphore = self._get_semaphore("person", person, self._person_limit)
        channel_semaphore = self._get_semaphore(
            "channel", channel or person, self._channel_limit
        )  # a form has no channel
        self.waiting += 1
        entered = False
        try:
            async with person_semaphore, channel_semaphore:
                self.waiting -= 1
                entered = True
                yield
        finally:
            self.waiting -= not entered

    def _get_semaphore(self, kind: str, name: str, slots: int) -> asyncio.Semaphore:
        semaphore = self._semaphores.get((kind, name))
        if semaphore is None:
            semaphore = self._semaphores[kind, name] = asyncio.Semaphore(slots)
        return semaphore
