"""The work queue that runs the controllers: every change becomes keys, every key is looked at once, timers wake.

As in client-go: a key that is queued twice is worked once, a controller that fails is asked again later, and nobody
polls. The loop works in two ways: ``run`` works in real time, and ``fast_forward`` fast-forwards a manual clock, to
replay a seed's history.
"""

from __future__ import annotations

import asyncio
import heapq
import logging
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime, timedelta
from typing import Protocol

from bot.demo.status import ApiError
from bot.demo.store import ObjectStore, StoreEvent

log = logging.getLogger(__name__)

Key = tuple[str, str]  # namespace, name

_TIME_SLICE = 0.01  # seconds of work before others get their turn on the event loop


class Controller(Protocol):
    """The reconciler of one kind. The store is its only source of truth."""

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        """Return the keys that must be looked at because of this change."""

    def reconcile(self, key: Key) -> float | None:
        """Do the next step for the key; return the seconds after which to look again without being told to."""


class ControllerLoop:
    """Runs the controllers of one store; ``failures`` counts unexpected exceptions.

    It goes on after a failure, as real controllers do: one strange object must not stop the cluster.
    """

    def __init__(self, store: ObjectStore, controllers: Sequence[Controller], *, retry: float) -> None:
        self._store = store
        self._controllers = tuple(controllers)
        self._retry = retry
        self._changes = store.subscribe()
        self._queued: dict[tuple[int, Key], None] = {}  # a set that keeps its order
        self._due: dict[tuple[int, Key], datetime] = {}
        self._timers: list[tuple[datetime, tuple[int, Key]]] = []
        self.failures = 0

    async def run(self) -> None:
        """Work until cancelled."""
        try:
            while True:
                self._enqueue_due()
                if self._queued:
                    deadline = asyncio.get_running_loop().time() + _TIME_SLICE
                    self._process_queue(lambda: asyncio.get_running_loop().time() < deadline)  # noqa: B023 - called here only
                    await asyncio.sleep(0)
                    continue
                try:
                    async with asyncio.timeout(self._compute_idle_seconds()):
                        self._enqueue_event(await anext(self._changes))
                except TimeoutError:
                    continue
        finally:
            self._changes.close()

    def fast_forward(self, until: datetime, set_time: Callable[[datetime], None]) -> None:
        """Fast-forward to ``until``; ``set_time`` sets the clock that the store reads."""
        while True:
            self._enqueue_due()
            if self._queued:
                self._process_queue(lambda: True)
                continue
            due = self._find_next_due()
            if due is None or due > until:
                break
            set_time(max(due, self._store.now))
        set_time(until)

    def _enqueue_due(self) -> None:
        for event in self._changes.drain():
            self._enqueue_event(event)
        now = self._store.now
        while (due := self._find_next_due()) is not None and due <= now:
            _, item = heapq.heappop(self._timers)
            del self._due[item]
            self._queued[item] = None

    def _enqueue_event(self, event: StoreEvent) -> None:
        for index, controller in enumerate(self._controllers):
            try:
                for key in controller.map_to_keys(event):
                    self._queued[index, key] = None
            except Exception:
                self.failures += 1
                log.exception("%s failed on %s", type(controller).__name__, event.resource)

    def _process_queue(self, has_time: Callable[[], bool]) -> None:
        """Work off what is queued now, at least one key, for as long as there is time."""
        for item in list(self._queued):
            del self._queued[item]
            self._due.pop(item, None)
            seconds = self._reconcile(item)
            if seconds is not None:
                due = self._store.now + timedelta(seconds=seconds)
                self._due[item] = due
                heapq.heappush(self._timers, (due, item))
            if not has_time():
                return

    def _reconcile(self, item: tuple[int, Key]) -> float | None:
        index, key = item
        controller = self._controllers[index]
        try:
            return controller.reconcile(key)
        except ApiError as refusal:
            log.debug("%s %s will be tried again: %s", type(controller).__name__, key, refusal)
        except Exception:
            self.failures += 1
            log.exception("%s failed on %s", type(controller).__name__, key)
        return self._retry

    def _find_next_due(self) -> datetime | None:
        """Return when the next timer is due, forgetting those that were replaced."""
        while self._timers and self._due.get(self._timers[0][1]) != self._timers[0][0]:
            heapq.heappop(self._timers)
        return self._timers[0][0] if self._timers else None

    def _compute_idle_seconds(self) -> float | None:
        due = self._find_next_due()
        return None if due is None else max(0.0, (due - self._store.now).total_seconds())
