"""Post the messages of the outbox, in order, each at least once."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final, Protocol

from bot.core.clock import Clock, sleep_or_wake
from bot.core.errors import SteersmanError, StoreUnavailable, TimedOut, TooManyRequests
from bot.core.message import Outbox, Outgoing

_IDLE: Final = 0.5
_AWAY: Final = 1.0
_TRY_AGAIN: Final = 2.0  # seconds, if the front end gives no delay
_AT_ONCE: Final = 50
_TOLD_EVERY: Final = timedelta(minutes=1)
_LAST_POSTS: Final = 5.0  # seconds for the posts that are under way when it is stopped


class Unfinished(SteersmanError):
    """A message was partly sent, under this handle. Retry the rest in `retry_in` seconds."""

    def __init__(self, message: str, *, handle: str, retry_in: float = _TRY_AGAIN) -> None:
        super().__init__(message)
        self.handle = handle
        self.retry_in = retry_in


class Undeliverable(SteersmanError):
    """A message that can never be posted. The next messages of the channel do not wait for it."""


class Poster(Protocol):
    """The sending side of a front end, such as Slack."""

    async def post(self, outgoing: Outgoing) -> str:
        """Post a message, or edit what was posted as `outgoing.handle`; returns the handle.

        It must not take as long as a lease. Raises TooManyRequests where it must wait, TimedOut where it may have
        arrived, Unfinished where it was partly sent, Undeliverable where no later try will do better, another
        SteersmanError where it could not be posted now.
        """
        ...


class OutboxWorker:
    """Posts until it is cancelled.

    `report` gets bugs and permanent failures; `trouble` gets temporary ones, once a minute. A message claimed longer
    ago than the outbox's `lease` belongs to another process and is skipped. Channels never wait for each other.
    """

    def __init__(
        self,
        outbox: Outbox,
        door: Poster,
        clock: Clock,
        report: Callable[[str, Exception], None],
        *,
        trouble: Callable[[SteersmanError], None],
        lease: timedelta,
    ) -> None:
        self._outbox = outbox
        self._door = door
        self._clock = clock
        self._report = report
        self._trouble = trouble
        self._told: datetime | None = None  # when each trouble was last reported
        self._lease = lease
        self._called = asyncio.Event()
        self._posting: set[asyncio.Task[None]] = set()
        # The handles of what is posted, by key and version, until the store has them: it may fail just then.
        self._unrecorded: dict[tuple[str, int], str] = {}

    def call(self) -> None:
        """Wake the worker: a message waits."""
        self._called.set()

    async def run(self) -> None:
        try:
            while True:
                await self._look()
        finally:
            # A post that is not recorded would be repeated at the next start.
            if self._posting:
                await asyncio.wait(self._posting, timeout=_LAST_POSTS)
            for task in self._posting:
                task.cancel()
            await asyncio.gather(*self._posting, return_exceptions=True)

    async def _look(self) -> None:
        self._called.clear()
        taken, free = self._clock.now(), _AT_ONCE - len(self._posting)
        try:
            due = await self._outbox.due(free) if free else ()
        except StoreUnavailable:
            await self._clock.sleep(_AWAY)
            return
        except Exception as bug:  # noqa: BLE001 - the worker must go on after one failed read
            self._report("sender", bug)
            await self._clock.sleep(_AWAY)
            return
        for outgoing in due:
            task = asyncio.create_task(self._post(outgoing, taken), name=f"post {outgoing.message.key}")
            self._posting.add(task)
            task.add_done_callback(self._posted)
        if len(due) < free or not free:
            await sleep_or_wake(self._clock, _IDLE, self._called)

    def _posted(self, task: "asyncio.Task[None]") -> None:
        self._posting.discard(task)
        self._called.set()  # the next message may be due now

    async def _post(self, outgoing: Outgoing, taken: datetime) -> None:
        if self._clock.now() - taken >= self._lease:
            return
        key, version = outgoing.message.key, outgoing.version
        try:
            try:
                handle = self._unrecorded.get((key, version)) or await self._door.post(outgoing)
            except TooManyRequests as error:
                await self._outbox.failed(outgoing, error.retry_after)
            except TimedOut as error:
                self._tell(error)
                await self._outbox.failed(replace(outgoing, again=True), _TRY_AGAIN)
            except Unfinished as error:
                await self._outbox.failed(replace(outgoing, handle=error.handle, again=False), error.retry_in)
            except Undeliverable as error:
                self._report(key, error)
                await self._outbox.posted(outgoing, outgoing.handle)
            except Exception as error:  # noqa: BLE001 - one message that cannot be posted holds up no other
                if isinstance(error, SteersmanError):
                    self._tell(error)
                else:
                    self._report(key, error)
                await self._outbox.failed(outgoing, _TRY_AGAIN)
            else:
                self._unrecorded[key, version] = handle
                await self._outbox.posted(outgoing, handle)
                self._unrecorded.pop((key, version), None)
        except StoreUnavailable:
            return  # its lease runs out, and it is taken again then
        except Exception as bug:  # noqa: BLE001 - what became of it cannot be noted: its lease runs out
            self._report(key, bug)

    def _tell(self, error: SteersmanError) -> None:
        now = self._clock.now()
        if self._told is None or now - self._told >= _TOLD_EVERY:
            self._told = now
            self._trouble(error)
