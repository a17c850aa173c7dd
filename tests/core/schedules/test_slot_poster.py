"""Posting due slots: one message each, whatever fails or dies in between."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import timedelta

import pytest
from rigs.clusters.apiserver import eventually
from rigs.databases.stores import MORE_THAN_A_LEASE, MemoryStores
from rigs.fakes.clock import FakeClock
from rigs.fakes.ledger import START_TIME
from rigs.fakes.store_values import ALICE, SHOP
from rigs.fakes.subscriptions import MemorySubscriptions

from bot.core.errors import StoreUnavailable, Unavailable
from bot.core.outbox import Message
from bot.core.plan import Absent
from bot.core.reply import Reply
from bot.core.schedules.leases import run_as_leader
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.slot_poster import RenderedSlot, SlotOutcome, SlotPoster
from bot.core.schedules.subscriptions import Pause, Slot, Subscription, build_put_write

LEASE = timedelta(seconds=15)


@dataclass
class Replica:
    """One of several processes that post; `renders` may be replaced by a test."""

    stores: MemoryStores
    name: str = "me"
    clock: FakeClock = field(default_factory=lambda: FakeClock(START_TIME + timedelta(hours=9)))
    rendered: list[Slot] = field(default_factory=list)
    reported_errors: list[str] = field(default_factory=list)
    outcomes: list[SlotOutcome] = field(default_factory=list)
    renders: Callable[[Slot], RenderedSlot] = lambda slot: RenderedSlot(
        [Message(slot.key, "C1", "alice", Reply("All is well."))]
    )

    async def wake(self) -> None:
        async def render(slot: Slot) -> RenderedSlot:
            self.rendered.append(slot)
            await asyncio.sleep(0)
            return self.renders(slot)

        subscriptions = self.stores.of(self.name).subscriptions
        poster = SlotPoster(
            subscriptions,
            render,
            self.clock,
            wake_outbox=lambda: None,
            report=lambda what, _: self.reported_errors.append(what),
            on_outcome=lambda _, outcome: self.outcomes.append(outcome),
        )
        await poster.post_due()

    async def list_posted(self) -> list[str]:
        return [
            outgoing_message.message.reply.headline
            for outgoing_message in await self.stores.of("door").outbox.claim_due(9)
        ]


@pytest.fixture
async def stores() -> MemoryStores:
    stores = MemoryStores()
    schedule = parse_schedule("daily 09:00 UTC")
    daily = Subscription("s1", "C1", ALICE, SHOP, {}, schedule, created=START_TIME, since=START_TIME)
    await stores.of("me").subscriptions.apply(build_put_write(daily, Absent()), "a1")
    return stores


async def test_several_replicas_that_wake_at_once_post_one_message(stores: MemoryStores) -> None:
    replicas = [Replica(stores, f"p{number}") for number in range(3)]

    await asyncio.gather(*(replica.wake() for replica in replicas))
    await asyncio.gather(*(replica.wake() for replica in replicas))

    assert sum(len(replica.rendered) for replica in replicas) == 1
    assert await replicas[0].list_posted() == ["All is well."]


async def test_failed_rendering_is_retried(stores: MemoryStores) -> None:
    def away(slot: Slot) -> RenderedSlot:
        raise Unavailable("Slack does not answer.")

    replica = Replica(stores, renders=away)
    await replica.wake()
    assert await replica.list_posted() == []

    other = Replica(stores, "other")
    await other.wake()

    assert await other.list_posted() == ["All is well."]
    assert (replica.outcomes, other.outcomes) == ([SlotOutcome.FAILED], [SlotOutcome.POSTED])


async def test_slot_due_during_a_store_outage_is_posted_afterwards(
    stores: MemoryStores, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def away(_: MemorySubscriptions) -> tuple[Subscription, ...]:
        raise StoreUnavailable("The database does not answer.")

    replica = Replica(stores)
    with monkeypatch.context() as patch:
        patch.setattr(MemorySubscriptions, "list_active", away)
        await replica.wake()
    assert replica.reported_errors == []

    await replica.wake()

    assert await replica.list_posted() == ["All is well."]


async def test_channel_sees_only_the_reference_of_a_bug(stores: MemoryStores) -> None:
    def breaks(slot: Slot) -> RenderedSlot:
        raise ZeroDivisionError("a secret")

    replica = Replica(stores, renders=breaks)
    await replica.wake()
    await replica.wake()

    [outgoing] = await stores.of("door").outbox.claim_due(9)
    assert "s1@2026-01-01T09:00Z" in str(outgoing.message.reply)
    assert "secret" not in str(outgoing.message.reply)
    assert replica.reported_errors == ["s1@2026-01-01T09:00Z"]
    assert replica.outcomes == [SlotOutcome.FAILED]


async def test_a_renderer_can_pause_the_subscription(stores: MemoryStores) -> None:
    replica = Replica(stores, renders=lambda _: RenderedSlot([], Pause(None, "the channel is archived")))

    await replica.wake()
    replica.clock.at += timedelta(days=3)
    await replica.wake()

    assert len(replica.rendered) == 1
    [paused] = await stores.of("me").subscriptions.list_active()
    assert paused.pause == Pause(None, "the channel is archived")
    assert replica.outcomes == [SlotOutcome.PAUSED]


async def test_a_process_that_is_stopped_while_it_renders_gives_the_slot_back(stores: MemoryStores) -> None:
    stopped, heir = Replica(stores, "stopped"), Replica(stores, "heir")
    waking = asyncio.create_task(stopped.wake())
    await eventually(lambda: bool(stopped.rendered))

    waking.cancel()
    await asyncio.gather(waking, return_exceptions=True)
    await heir.wake()

    assert await heir.list_posted() == ["All is well."]


async def test_one_replica_runs_a_job_and_another_takes_it_over(stores: MemoryStores) -> None:
    running: list[str] = []

    def replica(name: str) -> asyncio.Task[None]:
        async def run() -> None:
            running.append(name)
            try:
                await asyncio.Event().wait()
            finally:
                running.remove(name)

        return asyncio.create_task(run_as_leader(stores.of(name).leases, "watch", LEASE, FakeClock(), run))

    first, second = replica("first"), replica("second")
    await eventually(lambda: running == ["first"])

    first.cancel()
    await eventually(lambda: running == ["second"])

    await stores.pass_time(MORE_THAN_A_LEASE)  # as if the second could not renew its lease
    assert await stores.of("third").leases.acquire("watch")
    await eventually(lambda: running == [])
    second.cancel()
    await asyncio.gather(first, second, return_exceptions=True)
