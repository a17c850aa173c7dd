"""What every store of subscriptions does: a change is made once, and a slot is posted by one process."""

import asyncio
from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.databases.stores import MORE_THAN_A_LEASE, SqlStores, Stores, StoreView
from rigs.fakes.store_values import ALICE, SHOP, message

from bot.core.errors import Stale, StoreUnavailable, Superseded
from bot.core.plan import Absent
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.subscriptions import (
    Pause,
    Slot,
    Subscription,
    build_delete_write,
    build_put_write,
    make_subscription_id,
)

SCOPE = {"namespaces": ["shop", "Größe \0"]}
MORE_THAN_A_CLAIM = 4 * MORE_THAN_A_LEASE


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


async def add_subscription(view: StoreView, channel: str = "C1", action_id: str = "a1") -> Subscription:
    now = await view.ledger.now()
    schedule = parse_schedule("daily 09:00 Europe/Berlin")
    name = make_subscription_id(channel, SCOPE)
    await view.subscriptions.apply(
        build_put_write(Subscription(name, channel, ALICE, SHOP, SCOPE, schedule, created=now, since=now), Absent()),
        action_id,
    )
    return await read_subscription(view, name)


async def read_subscription(view: StoreView, name: str) -> Subscription:
    current = (await view.subscriptions.get(name)).subscription
    assert current is not None
    return current


def make_slot(subscription: Subscription, days: int = 1) -> Slot:
    return Slot(subscription, subscription.schedule.find_next_slot(subscription.since + timedelta(days=days)))


async def claim_due_keys(view: StoreView) -> list[str]:
    return [outgoing.message.key for outgoing in await view.outbox.claim_due(9)]


async def test_a_subscription_is_read_back_whole_by_every_process(stores: Stores, me: StoreView) -> None:
    stored = await add_subscription(me)

    assert (stored.channel, stored.owner, stored.place, stored.scope) == ("C1", ALICE, SHOP, SCOPE)
    assert stored.schedule.description == "daily at 09:00, Europe/Berlin"
    assert await stores.of("other").subscriptions.list_active() == (stored,)


async def test_the_same_action_again_changes_nothing(stores: Stores, me: StoreView) -> None:
    stored = await add_subscription(me)
    later = build_put_write(replace(stored, channel="C2"), stored.precondition)

    await me.subscriptions.apply(later, "a2")
    await stores.of("heir").subscriptions.apply(later, "a2")

    assert (await read_subscription(me, stored.id)).version == stored.version + 1


async def test_only_one_concurrent_subscription_update_succeeds(stores: Stores, me: StoreView) -> None:
    stored = await add_subscription(me)
    pauses = [
        build_put_write(replace(stored, pause=Pause(None, why)), stored.precondition) for why in ("quiet", "holidays")
    ]

    results = await asyncio.gather(
        *(stores.of(f"p{number}").subscriptions.apply(write, f"b{number}") for number, write in enumerate(pauses)),
        return_exceptions=True,
    )

    assert sorted(type(result).__name__ for result in results) == ["NoneType", "Stale"]


async def test_a_stopped_subscription_is_gone_and_can_be_set_up_again(me: StoreView) -> None:
    stored = await add_subscription(me)

    await me.subscriptions.apply(build_delete_write(stored), "a2")

    assert await me.subscriptions.list_active() == ()
    assert (await me.subscriptions.get(stored.id)).action == "a2"
    again = await add_subscription(me, action_id="a3")
    assert again.version > stored.version
    with pytest.raises(Stale):
        await me.subscriptions.apply(build_delete_write(stored), "a4")


async def test_only_one_process_claims_a_slot_and_posts_its_message(stores: Stores, me: StoreView) -> None:
    due = make_slot(await add_subscription(me))
    views = [stores.of(f"p{number}") for number in range(8)]

    claims = await asyncio.gather(*(view.subscriptions.claim(due) for view in views))

    [(view, claimed)] = [(view, claim) for view, claim in zip(views, claims, strict=True) if claim]
    await view.subscriptions.finish(claimed, [message(key=claimed.key)])
    assert await me.subscriptions.claim(due) is None
    assert (await read_subscription(me, due.subscription.id)).last_posted == due.at
    assert await claim_due_keys(me) == [due.key]


async def test_what_a_slot_told_is_kept_without_outdating_a_planned_change(me: StoreView) -> None:
    before = await add_subscription(me)
    claimed = await me.subscriptions.claim(make_slot(before))

    await me.subscriptions.finish(replace(claimed, subscription=replace(before, told=("a1", "b2"))), [])

    after = await read_subscription(me, before.id)
    assert (after.told, after.precondition) == (("a1", "b2"), before.precondition)


async def test_a_slot_whose_process_died_is_taken_over_and_the_dead_process_can_post_no_more(
    stores: Stores, me: StoreView
) -> None:
    due = make_slot(await add_subscription(me))
    dead = stores.of("dead")
    lost_claim = await dead.subscriptions.claim(due)
    assert lost_claim is not None
    assert await me.subscriptions.claim(due) is None

    await stores.pass_time(MORE_THAN_A_CLAIM)
    taken = await me.subscriptions.claim(due)

    assert taken is not None
    assert taken.epoch == 2
    with pytest.raises(Superseded):
        await dead.subscriptions.finish(lost_claim, [message(key="from the dead")])
    await me.subscriptions.finish(taken, [message(key=taken.key)])
    assert await claim_due_keys(me) == [due.key]


async def test_a_slot_that_is_given_back_can_be_claimed_at_once(stores: Stores, me: StoreView) -> None:
    claimed = await me.subscriptions.claim(make_slot(await add_subscription(me)))
    assert claimed is not None

    await me.subscriptions.release(claimed)

    assert await stores.of("other").subscriptions.claim(claimed) is not None


async def test_an_older_slot_is_not_claimed_behind_a_newer_one(stores: Stores, me: StoreView) -> None:
    stored = await add_subscription(me)

    assert await me.subscriptions.claim(make_slot(stored, days=2)) is not None
    assert await stores.of("slow clock").subscriptions.claim(make_slot(stored, days=1)) is None


async def test_subscription_changed_during_rendering_is_not_posted(me: StoreView) -> None:
    stored = await add_subscription(me)
    claimed = await me.subscriptions.claim(make_slot(stored))
    assert claimed is not None

    await me.subscriptions.apply(build_delete_write(stored), "a2")

    with pytest.raises(Superseded):
        await me.subscriptions.finish(claimed, [message()])
    assert await me.subscriptions.claim(make_slot(stored, days=2)) is None
    assert await claim_due_keys(me) == []


async def test_a_slot_that_cannot_be_served_pauses_its_subscription_and_says_so_once(me: StoreView) -> None:
    stored = await add_subscription(me)
    claimed = await me.subscriptions.claim(make_slot(stored))
    assert claimed is not None

    await me.subscriptions.finish(claimed, [message(key="told")], Pause(None, "the channel is archived"))

    paused = await read_subscription(me, stored.id)
    assert paused.pause == Pause(None, "the channel is archived")
    assert paused.last_posted == claimed.at
    assert await claim_due_keys(me) == ["told"]


async def test_one_process_holds_a_job_until_it_dies_or_gives_it_back(stores: Stores, me: StoreView) -> None:
    other = stores.of("other")
    assert [await me.leases.acquire("samples"), await other.leases.acquire("samples")] == [True, False]
    assert [await me.leases.acquire("samples"), await other.leases.acquire("alerts")] == [True, True]

    await stores.pass_time(MORE_THAN_A_LEASE)
    assert [await other.leases.acquire("samples"), await me.leases.acquire("samples")] == [True, False]

    await me.leases.release("samples")  # it is not this process's any more
    assert not await me.leases.acquire("samples")
    await other.leases.release("samples")
    assert await me.leases.acquire("samples")


async def test_a_subscription_of_a_newer_version_is_left_to_it(sql: SqlStores) -> None:
    me = sql.of("me")
    newer, known = await add_subscription(me), await add_subscription(me, "C2")
    async with sql.database.write() as transaction:
        await transaction.exec_driver_sql(f"UPDATE subscriptions SET content = '{{}}' WHERE id = '{newer.id}'")  # noqa: S608 - ours

    assert await me.subscriptions.list_active() == (known,)
    with pytest.raises(StoreUnavailable, match="does not understand"):
        await me.subscriptions.get(newer.id)
