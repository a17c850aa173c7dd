"""Take requests from the inbox and run them through the pipeline, several at once.

The worker also renews this process's leases, and resumes work that other processes abandoned.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final, Protocol

from bot.core.clock import Clock, sleep_or_wake
from bot.core.errors import StoreUnavailable, Superseded
from bot.core.inbox import Conversation, Inbox, Request
from bot.core.outbox import Message, Outbox
from bot.core.requests.fair_shares import FairShares

_IDLE_POLL_SECONDS: Final = 0.5  # seconds between idle polls: another process may have accepted a request
_STORE_RETRY_SECONDS: Final = 1.0
_QUEUE_FACTOR: Final = 16
"""So many times what is answered at once may wait in this process for the share of its person or channel."""


class RequestHandler(Protocol):
    """The pipeline, as far as a worker needs it."""

    async def handle(self, request: Request, conversation: Conversation) -> bool: ...

    async def run_maintenance(self, conversation: Conversation) -> None: ...


@dataclass(frozen=True, slots=True)
class OutboxConversation:
    """A Conversation whose messages wait in the outbox until they are posted."""

    outbox: Outbox
    wake_outbox: Callable[[], None]

    async def post(self, message: Message) -> None:
        await self.outbox.post(message)
        self.wake_outbox()


class InboxWorker:
    """Works until it is cancelled; `maintenance_interval` is in seconds, and several times shorter than a lease.

    `wake_outbox` is called when a message waits in the outbox. Errors go to `report`; one failing request does not stop
    the others.
    """

    def __init__(
        self,
        inbox: Inbox,
        outbox: Outbox,
        handler: RequestHandler,
        clock: Clock,
        *,
        concurrency: int,
        maintenance_interval: float,
        wake_outbox: Callable[[], None],
        report: Callable[[str, Exception], None],
    ) -> None:
        self._inbox = inbox
        self._handler = handler
        self._clock = clock
        self._concurrency = concurrency
        self._maintenance_interval = maintenance_interval
        self._conversation = OutboxConversation(outbox, wake_outbox)
        self._report = report
        self._wake_event = asyncio.Event()
        self._active_ids: set[str] = set()  # the ids of the requests that are being answered
        self._tasks: set[asyncio.Task[None]] = set()
        self._queued: dict[str, asyncio.Task[None]] = {}  # those that wait for their share, by request id
        self._dropped: list[str] = []  # claimed, and to be given back
        self._unrecorded: set[str] = set()  # answered, but not yet marked so in the store
        self._shares = FairShares(concurrency)
        self._draining = False

    def wake(self) -> None:
        """Wake the worker: a request has arrived."""
        self._wake_event.set()

    def start_answering(self, request: Request) -> None:
        """Start to answer a request that this process has claimed."""
        self._active_ids.add(request.id)
        task = asyncio.create_task(self._answer_request(request), name=f"answer {request.id}")
        self._tasks.add(task)
        self._queued[request.id] = task
        task.add_done_callback(self._on_task_done)

    async def drain(self, time_limit: float) -> None:
        """Give back the requests that have not begun, and wait up to this many seconds for the others.

        A request that is cut off between its reply and its end would be answered again by the next process.
        """
        self._draining = True
        await asyncio.sleep(0)  # those that have a free share begin now
        await self._cancel_and_release(list(self._queued.values()))
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=time_limit)

    async def run(self) -> None:
        """Claim and answer requests until cancelled. Unanswered ones are released then."""
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self._repeat_forever(self._claim_requests), name="claim")
                group.create_task(self._repeat_forever(self._run_maintenance), name="keep")
        finally:
            await self._cancel_and_release(list(self._tasks))

    async def _cancel_and_release(self, tasks: Sequence["asyncio.Task[None]"]) -> None:
        """Cancel these tasks, and release their requests in one transaction."""
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        dropped, self._dropped = self._dropped, []
        if dropped:
            with suppress(StoreUnavailable):  # their leases run out
                await self._inbox.release(*dropped)

    async def _repeat_forever(self, step: Callable[[], Awaitable[None]]) -> None:
        """Repeat a step for ever, and wait while the store is unavailable."""
        while True:
            try:
                await step()
            except StoreUnavailable:
                await self._clock.sleep(_STORE_RETRY_SECONDS)
            except Exception as bug:  # noqa: BLE001 - the worker must go on after one failed read
                self._report("worker", bug)
                await self._clock.sleep(_STORE_RETRY_SECONDS)

    async def _claim_requests(self) -> None:
        self._wake_event.clear()
        answering = len(self._tasks) - self._shares.waiting
        free = min(self._concurrency - answering, self._concurrency * _QUEUE_FACTOR - self._shares.waiting)
        free = 0 if self._draining else max(0, free)
        requests = await self._inbox.claim(free) if free else ()
        for request in requests:
            if request.id in self._active_ids:
                continue  # its lease expired and we claimed it again; it is still running here
            if self._draining:
                self._dropped.append(request.id)
            else:
                self.start_answering(request)
        await asyncio.sleep(0)  # let requests over their share start waiting and free their slots
        if len(requests) < free or not free:
            await sleep_or_wake(self._clock, _IDLE_POLL_SECONDS, self._wake_event)

    async def _run_maintenance(self) -> None:
        await self._inbox.renew_leases(frozenset(self._active_ids))
        await self._handler.run_maintenance(self._conversation)
        await self._clock.sleep(self._maintenance_interval)

    async def _answer_request(self, request: Request) -> None:
        try:
            # If this fails, the request is retried when its lease expires, which avoids a busy loop.
            async with self._shares.acquire_slot(request.actor_id, request.channel):
                self._queued.pop(request.id, None)
                if request.id in self._unrecorded or await self._handler.handle(request, self._conversation):
                    self._unrecorded.add(request.id)
                    await self._inbox.finish(request.id)
                    self._unrecorded.discard(request.id)
        except asyncio.CancelledError:
            self._queued.pop(request.id, None)
            self._dropped.append(request.id)
            raise
        except (StoreUnavailable, Superseded):
            return
        except Exception as bug:  # noqa: BLE001 - not even the failure could be said
            self._report(request.id, bug)
        finally:
            self._active_ids.discard(request.id)

    def _on_task_done(self, task: "asyncio.Task[None]") -> None:
        self._tasks.discard(task)
        self._wake_event.set()  # a slot is free
