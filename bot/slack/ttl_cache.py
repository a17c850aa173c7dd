"""A cache for Slack data that seldom changes. Simultaneous lookups of one key share one call."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from typing import Final, Generic, TypeVar

from bot.core.clock import Clock

V = TypeVar("V")

_CLEANUP_THRESHOLD: Final = 10_000


class TtlCache(Generic[V]):
    """Caches the results of `fetch` by key. Its exceptions reach all waiting callers and are not cached."""

    def __init__(self, fetch: Callable[[str], Awaitable[V]], clock: Clock, ttl: timedelta) -> None:
        self._fetch = fetch
        self._clock = clock
        self._ttl = ttl
        self._entries: dict[str, tuple[datetime, V]] = {}
        self._lookups: dict[str, tuple[datetime, asyncio.Task[V]]] = {}

    async def get(self, key: str, ttl: timedelta | None = None) -> V:
        """Return the cached value if it is younger than `ttl`, else fetch it. With 0 it is always fetched."""
        now, ttl = self._clock.now(), self._ttl if ttl is None else ttl
        if (entry := self._entries.get(key)) and now - entry[0] < ttl:
            return entry[1]
        if (running := self._lookups.get(key)) and now - running[0] < ttl:
            lookup = running[1]
        else:
            lookup = asyncio.create_task(self._fetch_and_store(key, now), name=f"look up {key}")
            self._lookups[key] = now, lookup
            lookup.add_done_callback(lambda task: self._on_lookup_done(key, task))
        return await asyncio.shield(lookup)  # a cancelled caller must not cancel the shared call

    def forget(self, key: str) -> None:
        """Forget a key, because its answer has changed."""
        self._entries.pop(key, None)
        self._lookups.pop(key, None)

    async def _fetch_and_store(self, key: str, requested_at: datetime) -> V:
        value = await self._fetch(key)
        if self._get_running_lookup(key) is asyncio.current_task():
            if len(self._entries) >= _CLEANUP_THRESHOLD:
                self._entries = {
                    cached_key: entry
                    for cached_key, entry in self._entries.items()
                    if requested_at - entry[0] < self._ttl
                }
            self._entries[key] = (requested_at, value)
        return value

    def _get_running_lookup(self, key: str) -> "asyncio.Task[V] | None":
        return self._lookups[key][1] if key in self._lookups else None

    def _on_lookup_done(self, key: str, task: "asyncio.Task[V]") -> None:
        if self._get_running_lookup(key) is task:
            del self._lookups[key]
        if not task.cancelled():
            task.exception()  # the caller may have gone meanwhile
