"""The end of a process: what it is answering is answered, and what waits is left to the next one."""

import asyncio

from rigs.clusters.apiserver import eventually
from rigs.databases.stores import MemoryStores

from bot.core.inbox import Conversation, Request
from bot.core.requests.inbox_worker import InboxWorker
from bot.runtime.wiring import SystemClock


class SlowPipeline:
    """Answers when it is let."""

    def __init__(self) -> None:
        self.begun: list[str] = []
        self.answered: list[str] = []
        self.may = asyncio.Event()

    async def handle(self, request: Request, conversation: Conversation) -> bool:
        self.begun.append(request.id)
        await self.may.wait()
        self.answered.append(request.id)
        return True

    async def run_maintenance(self, conversation: Conversation) -> None:
        """Nothing is under way but requests."""


async def test_a_worker_that_drains_finishes_what_it_began_and_begins_nothing() -> None:
    view, road = MemoryStores().of("me"), SlowPipeline()
    bugs: list[Exception] = []
    worker = InboxWorker(
        view.inbox,
        view.outbox,
        road,
        SystemClock(),
        concurrency=8,
        maintenance_interval=1.0,
        wake_outbox=lambda: None,
        report=lambda _reference, error: bugs.append(error),
    )
    working = asyncio.create_task(worker.run())
    await view.inbox.accept([Request("first", "U01ALICE", "C01SHOP", "pods")])
    worker.wake()
    await eventually(lambda: road.begun == ["first"])

    draining = asyncio.create_task(worker.drain(5.0))
    await asyncio.sleep(0)
    await view.inbox.accept([Request("second", "U01ALICE", "C01SHOP", "pods")])
    worker.wake()
    road.may.set()
    await draining
    working.cancel()
    await asyncio.gather(working, return_exceptions=True)

    assert road.answered == ["first"]
    assert [request.id for request in await view.inbox.claim(5)] == ["second"]
    assert not bugs
