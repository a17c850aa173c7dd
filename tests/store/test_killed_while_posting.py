"""kill -9 of a process that posts a slot, at each stage: the channel gets one message."""

from datetime import timedelta

import pytest
from rigs.bots.child import run_child
from rigs.databases.stores import MORE_THAN_A_LEASE, open_sql_stores
from rigs.fakes.store_values import ALICE, SHOP

from bot.core.outbox import Message
from bot.core.plan import Absent
from bot.core.reply import Reply
from bot.core.schedules.schedule import Schedule
from bot.core.schedules.slot_poster import RenderedSlot, SlotPoster
from bot.core.schedules.subscriptions import Slot, Subscription, build_put_write
from bot.runtime.wiring import SystemClock

POSTS = """
import asyncio, sys
from rigs.databases.stores import open_test_store
from bot.runtime.wiring import SystemClock
from bot.core.outbox import Message
from bot.core.reply import Reply
from bot.core.schedules.slot_poster import RenderedSlot, SlotPoster
from bot.store.subscriptions import SqlSubscriptions

url, stage = sys.argv[1:]

async def reached(name):
    if name == stage:
        print(name, flush=True)
        await asyncio.Event().wait()

class Watched(SqlSubscriptions):
    async def finish(self, slot, messages, pause=None):
        await reached("rendered")
        await super().finish(slot, messages, pause)
        await reached("posted")

async def render(slot):
    await reached("claimed")
    return RenderedSlot([Message(slot.key, "C1", "alice", Reply("All is well."))])

async def main():
    async with open_test_store(url, "the killed one") as store:
        subscriptions = Watched(store.audit.database)
        poster = SlotPoster(subscriptions, render, SystemClock(), wake_outbox=lambda: None, report=print)
        await poster.post_due()

asyncio.run(main())
"""


async def render_slot(slot: Slot) -> RenderedSlot:
    return RenderedSlot([Message(slot.key, "C1", "alice", Reply("All is well."))])


@pytest.mark.parametrize("stage", ["claimed", "rendered", "posted"])
async def test_a_slot_whose_process_is_killed_is_posted_once(url: str, stage: str) -> None:
    async with open_sql_stores(url) as stores:
        me = stores.of("me")
        created = await me.ledger.now() - timedelta(days=400)
        yearly = Subscription("s1", "C1", ALICE, SHOP, {}, Schedule("0 0 1 1 *", "UTC"), created, created)
        await me.subscriptions.apply(build_put_write(yearly, Absent(), from_now=False), "a1")

    async with run_child(POSTS, url, stage) as posting:
        assert await posting.line() == stage
        await posting.kill()

    async with open_sql_stores(url) as stores:
        await stores.pass_time(4 * MORE_THAN_A_LEASE)
        heir = stores.of("heir")
        poster = SlotPoster(
            heir.subscriptions, render_slot, SystemClock(), wake_outbox=lambda: None, report=lambda *_: None
        )
        await poster.post_due()
        await poster.post_due()
        messages = await heir.outbox.claim_due(9)

    assert [outgoing.message.reply.headline for outgoing in messages] == ["All is well."]
