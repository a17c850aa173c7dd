"""Post the messages of the outbox, in order, each at least once."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final, Protocol

from bot.core.clock import Clock, sleep_or_wake
from bot.core.errors import SteersmanError, StoreUnavailable, TimedOut, TooManyRequests
from bot.core.outbox import Outbox, OutgoingMessage

_IDLE_POLL_SECONDS: Final = 0.5
_STORE_RETRY_SECONDS: Final = 1.0
_RETRY_SECONDS: Final = 2.0  # seconds, if the front end gives no delay
_MAX_CONCURRENT_POSTS: Final = 50
_ERROR_REPORT_INTERVAL: Final = timedelta(minutes=1)
_SHUTDOWN_SECONDS: Final = 5.0  # seconds for the posts that are under way when it is stopped


class PartlySent(SteersmanError):
    """A message was partly sent, under this handle. Retry the rest in `retry_in` seconds."""

    def __init__(self, message: str, *, handle: str, retry_in: float = _RETRY_SECONDS) -> None:
        super().__init__(message)
        self.handle = handle
        self.retry_in = retry_in


class Undeliverable(SteersmanError):
    """A message that can never be posted. The next messages of the channel do not wait for it."""


class Poster(Protocol):
    """The sending side of a front end, such as Slack."""

    async def post(self, outgoing: OutgoingMessage) -> str:
        """Post a message, or edit what was posted as `outgoing.handle`; returns the handle.

        It must not take as long as a lease. Raises TooManyRequests where it must wait, TimedOut where it may have
        arrived, Unfinished where it was partly sent, Undeliverable where no later try will do better, another
        SteersmanError where it could not be posted now.
        """
        ...


class OutboxWorker:
    """Posts until it is cancelled.

    `report` gets bugs and permanent failures; `on_temporary_error` gets temporary ones, once a minute. A message
    claimed longer ago than the outbox's `lease` belongs to another process and is skipped. Channels never wait for each
    other.
    """

    def __init__(
        self,
        outbox: Outbox,
        poster: Poster,
        clock: Clock,
        report: Callable[[str, Exception], None],
        *,
        on_temporary_error: Callable[[SteersmanError], None],
        lease: timedelta,
    ) -> None:
        self._outbox = outbox
        self._poster = poster
        self._clock = clock
        self._report = report
        self._on_temporary_error = on_temporary_error
        self._last_reported_at: datetime | None = None  # when each trouble was last reported
        self._lease = lease
        self._wake_event = asyncio.Event()
        self._post_tasks: set[asyncio.Task[None]] = set()
        # The handles of what is posted, by key and version, until the store has them: it may fail just then.
        self._unrecorded: dict[tuple[str, int], str] = {}

    def wake(self) -> None:
        """Wake the worker: a message waits."""
        self._wake_event.set()

    async def run(self) -> None:
        try:
            while True:
                await self._poll_outbox()
        finally:
            # A post that is not recorded would be repeated at the next start.
            if self._post_tasks:
                await asyncio.wait(self._post_tasks, timeout=_SHUTDOWN_SECONDS)
            for task in self._post_tasks:
                task.cancel()
            await asyncio.gather(*self._post_tasks, return_exceptions=True)

    async def _poll_outbox(self) -> None:
        self._wake_event.clear()
        claimed_at, free = self._clock.now(), _MAX_CONCURRENT_POSTS - len(self._post_tasks)
        try:
            due = await self._outbox.claim_due(free) if free else ()
        except StoreUnavailable:
            await self._clock.sleep(_STORE_RETRY_SECONDS)
            return
        except Exception as bug:  # noqa: BLE001 - the worker must go on after one failed read
            self._report("sender", bug)
            await self._clock.sleep(_STORE_RETRY_SECONDS)
            return
        for outgoing in due:
            task = asyncio.create_task(self._post_message(outgoing, claimed_at), name=f"post {outgoing.message.key}")
            self._post_tasks.add(task)
            task.add_done_callback(self._on_task_done)
        if len(due) < free or not free:
            await sleep_or_wake(self._clock, _IDLE_POLL_SECONDS, self._wake_event)

    def _on_task_done(self, task: "asyncio.Task[None]") -> None:
        self._post_tasks.discard(task)
        self._wake_event.set()  # the next message may be due now

    async def _post_message(self, outgoing: OutgoingMessage, claimed_at: datetime) -> None:
        if self._clock.now() - claimed_at >= self._lease:
            return
        key, version = outgoing.message.key, outgoing.version
        try:
            try:
                handle = self._unrecorded.get((key, version)) or await self._poster.post(outgoing)
            except TooManyRequests as error:
                await self._outbox.mark_failed(outgoing, error.retry_after)
            except TimedOut as error:
                self._report_temporary_error(error)
                await self._outbox.mark_failed(replace(outgoing, may_have_arrived=True), _RETRY_SECONDS)
            except PartlySent as error:
                await self._outbox.mark_failed(
                    replace(outgoing, handle=error.handle, may_have_arrived=False), error.retry_in
                )
            except Undeliverable as error:
                self._report(key, error)
                await self._outbox.mark_posted(outgoing, outgoing.handle)
            except Exception as error:  # noqa: BLE001 - one message that cannot be posted holds up no other
                if isinstance(error, SteersmanError):
                    self._report_temporary_error(error)
                else:
                    self._report(key, error)
                await self._outbox.mark_failed(outgoing, _RETRY_SECONDS)
            else:
                self._unrecorded[key, version] = handle
                await self._outbox.mark_posted(outgoing, handle)
                self._unrecorded.pop((key, version), None)
        except StoreUnavailable:
            return  # its lease runs out, and it is taken again then
        except Exception as bug:  # noqa: BLE001 - what became of it cannot be noted: its lease runs out
            self._report(key, bug)

    def _report_temporary_error(self, error: SteersmanError) -> None:
        now = self._clock.now()
        if self._last_reported_at is None or now - self._last_reported_at >= _ERROR_REPORT_INTERVAL:
            self._last_reported_at = now
            self._on_temporary_error(error)
