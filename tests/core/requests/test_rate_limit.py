"""One person or channel cannot keep the others waiting, and a script that runs wild is stopped with a sentence."""

import asyncio
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

import pytest
from rigs.clusters.apiserver import eventually
from rigs.databases.stores import MemoryStores
from rigs.fakes.clock import ShiftedClock

from bot.core.errors import TooManyRequests
from bot.core.inbox import Conversation, Request
from bot.core.requests.inbox_worker import InboxWorker
from bot.core.requests.rate_limit import RateLimit

NOW = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)


@dataclass
class SlowPipeline:
    """Answers to nobody before `released` is set, and notes who is being answered."""

    begun: list[str] = field(default_factory=list)
    released: asyncio.Event = field(default_factory=asyncio.Event)

    async def handle(self, request: Request, conversation: Conversation) -> bool:
        self.begun.append(request.actor_id)
        await self.released.wait()
        return True

    async def run_maintenance(self, conversation: Conversation) -> None: ...


@pytest.mark.parametrize(("flood", "places"), [("person", 4), ("channel", 8)])
async def test_the_others_are_answered_while_one_floods(flood: str, places: int) -> None:
    view, answers = MemoryStores().of("me"), SlowPipeline()
    worker = InboxWorker(
        view.inbox,
        view.outbox,
        answers,
        ShiftedClock(),
        concurrency=16,
        maintenance_interval=1.0,
        wake_outbox=lambda: None,
        report=lambda what, error: pytest.fail(f"{what}: {error}"),
    )
    flooding = [
        Request(f"r{number}", "mallory" if flood == "person" else f"m{number}", "C1", "pods") for number in range(100)
    ]
    await view.inbox.accept([*flooding, Request("last", "alice", "C2", "pods")])
    running = asyncio.create_task(worker.run())

    await eventually(lambda: "alice" in answers.begun)

    assert len(answers.begun) == places + 1
    answers.released.set()
    await eventually(lambda: len(answers.begun) == 101)
    running.cancel()
    await asyncio.gather(running, return_exceptions=True)


def test_rate_limited_user_learns_when_to_retry() -> None:
    limit = RateLimit(3)
    typed = [Request(f"r{number}", "alice", "C1", "pods") for number in range(4)]
    for number, request in enumerate(typed[:3]):
        limit.check(request, NOW + timedelta(seconds=number))

    with pytest.raises(TooManyRequests, match="3 commands within a minute") as refused:
        limit.check(typed[3], NOW + timedelta(seconds=10))

    assert refused.value.hint.startswith("Try again in 50 s.")
    limit.check(typed[2], NOW + timedelta(seconds=10))  # delivered again
    limit.check(replace(typed[3], button="b1"), NOW + timedelta(seconds=10))
    limit.check(replace(typed[3], actor_id="bob"), NOW + timedelta(seconds=10))
    limit.check(typed[3], NOW + timedelta(seconds=61))
