"""The model of locks and freezes: plain values by their ids, and a clock that a test moves."""

from collections.abc import Callable, Collection
from dataclasses import replace
from datetime import UTC, datetime

from bot.core.locks import ChangeLock, StoredLock, apply_write, get_lock_id
from bot.core.plan import StateWrite


class MemoryLockStore:
    """One process holds them."""

    def __init__(self, now: Callable[[], datetime] = lambda: datetime.now(UTC)) -> None:
        self.now = now
        self._stored: dict[str, StoredLock] = {}
        self._write_count = 0

    async def list_active(self, clusters: Collection[str] = ()) -> tuple[ChangeLock, ...]:
        locks = [
            current for stored in self._stored.values() if stored.lock and (current := stored.lock.as_of(self.now()))
        ]
        locks = [lock for lock in locks if not clusters or lock.place.cluster in clusters]
        return tuple(sorted(locks, key=lambda lock: (lock.place, lock.name, lock.since, lock.id)))

    async def get(self, lock_id: str) -> StoredLock:
        stored = self._stored.get(lock_id, StoredLock(None))
        return replace(stored, lock=stored.lock and stored.lock.as_of(self.now()))

    async def apply(self, write: StateWrite, action_id: str) -> None:
        current = await self.get(get_lock_id(write))
        if current.action == action_id:
            return
        lock = apply_write(write, current.lock, self.now())
        self._write_count += 1
        self._stored[get_lock_id(write)] = StoredLock(lock and replace(lock, version=self._write_count), action_id)
