"""The contract of lock stores: the first writer wins, writes are idempotent, and the database's clock counts."""

import asyncio
import os
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from rigs.databases.stores import SqlStores, Stores, StoreView
from rigs.fakes.store_values import ALICE, BOB, SHOP
from sqlalchemy import update

from bot.core.errors import Stale, StoreUnavailable
from bot.core.locks import (
    ChangeLock,
    LockKind,
    QueueEntry,
    build_delete_write,
    build_put_write,
    make_freeze_id,
    make_lock_id,
)
from bot.core.people import Actor
from bot.core.plan import Absent, Place
from bot.core.text.calendar import WeeklyWindow
from bot.store.tables import locks

LOCKS = 300 if os.environ.get("STEERSMAN_SOAK") else 3
HOUR = timedelta(hours=1)
PROD = Place("prod", "shop")


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


@pytest.fixture
async def now(me: StoreView) -> datetime:
    return await me.ledger.now()


def make_lock(
    now: datetime, owner: Actor = ALICE, *queue: Actor, name: str = "myapp", place: Place = SHOP
) -> ChangeLock:
    waiting = tuple(QueueEntry(actor, "my turn", HOUR) for actor in queue)
    why = "Größe \0 und \ud800 halb"
    return ChangeLock(
        make_lock_id(place, name), LockKind.LOCK, place, name, owner, why, now, now + HOUR, waiting, ("myapp",)
    )


def make_freeze(now: datetime, place: Place = SHOP, week: WeeklyWindow | None = None) -> ChangeLock:
    name = make_freeze_id(place, now, now + HOUR, ALICE)
    return ChangeLock(name, LockKind.FREEZE, place, "", ALICE, "sale", now, now + HOUR, zone="Europe/Berlin", week=week)


async def put_lock(view: StoreView, new_lock: ChangeLock, action: str = "a1") -> ChangeLock:
    await view.locks.apply(build_put_write(new_lock, Absent()), action)
    return next(change_lock for change_lock in await view.locks.list_active() if change_lock.id == new_lock.id)


def list_owners(active_locks: Sequence[ChangeLock]) -> list[str]:
    return [change_lock.owner.name for change_lock in active_locks]


async def test_stored_lock_is_read_back_whole(me: StoreView, now: datetime) -> None:
    wanted = make_lock(now, ALICE, BOB)

    change_lock = await put_lock(me, wanted)

    assert replace(change_lock, version=0) == wanted
    stored_lock = await me.locks.get(wanted.id)
    assert (stored_lock.lock, stored_lock.action) == (change_lock, "a1")


async def test_empty_store_has_no_locks(me: StoreView) -> None:
    assert await me.locks.list_active() == ()
    assert (await me.locks.get("dev/shop/myapp")).lock is None


async def test_locks_are_listed_for_the_requested_clusters_widest_first(me: StoreView, now: datetime) -> None:
    for number, change_lock in enumerate(
        (make_lock(now), make_lock(now, place=PROD), make_freeze(now, Place("dev", "")), make_freeze(now))
    ):
        await put_lock(me, change_lock, f"a{number}")

    assert [(str(change_lock.place), change_lock.name) for change_lock in await me.locks.list_active(["dev"])] == [
        ("dev", ""),
        ("dev/shop", ""),
        ("dev/shop", "myapp"),
    ]
    assert len(await me.locks.list_active()) == 4
    assert await me.locks.list_active(["elsewhere"]) == ()


async def test_only_one_concurrent_lock_attempt_succeeds(stores: Stores, now: datetime) -> None:
    people = [Actor(f"U{number}", f"p{number}") for number in range(32)]

    for round_ in range(LOCKS):
        results = await asyncio.gather(
            *(
                stores.of(f"p{number % 4}").locks.apply(
                    build_put_write(make_lock(now, person, name=f"app{round_}"), Absent()), f"a{round_}.{number}"
                )
                for number, person in enumerate(people)
            ),
            return_exceptions=True,
        )

        assert sum(result is None for result in results) == 1
        assert sum(isinstance(result, Stale) for result in results) == 31
        change_lock = (await stores.of("me").locks.get(make_lock_id(SHOP, f"app{round_}"))).lock
        assert change_lock is not None
        assert change_lock.owner == people[results.index(None)]


async def test_only_one_concurrent_lock_update_succeeds(stores: Stores, now: datetime) -> None:
    change_lock = await put_lock(stores.of("me"), make_lock(now))
    people = [Actor(f"U{number}", f"p{number}") for number in range(8)]

    results = await asyncio.gather(
        *(
            stores.of(f"p{number % 4}").locks.apply(
                build_put_write(
                    replace(change_lock, queue=(QueueEntry(person, "next", HOUR),)), change_lock.precondition
                ),
                f"b{number}",
            )
            for number, person in enumerate(people)
        ),
        return_exceptions=True,
    )

    assert sum(result is None for result in results) == 1
    assert sum(isinstance(result, Stale) for result in results) == 7


async def test_repeated_action_does_nothing_although_its_lock_exists(stores: Stores, now: datetime) -> None:
    write = build_put_write(make_lock(now), Absent(), from_now=True)
    await stores.of("dead").locks.apply(write, "a1")
    [first] = await stores.of("me").locks.list_active()

    await stores.of("heir").locks.apply(write, "a1")

    assert await stores.of("me").locks.list_active() == (first,)


async def test_a_lock_that_was_lifted_is_free_and_says_who_lifted_it(me: StoreView, now: datetime) -> None:
    change_lock = await put_lock(me, make_lock(now))

    await me.locks.apply(build_delete_write(change_lock), "a2")
    await me.locks.apply(build_delete_write(change_lock), "a2")

    assert await me.locks.list_active() == ()
    stored_lock = await me.locks.get(change_lock.id)
    assert (stored_lock.lock, stored_lock.action) == (None, "a2")
    again = await put_lock(me, make_lock(now, BOB), "a3")
    assert again.version > change_lock.version


async def test_stale_unlock_does_not_lift_a_newer_lock(me: StoreView, now: datetime) -> None:
    old = await put_lock(me, make_lock(now))
    await me.locks.apply(build_delete_write(old), "a2")
    await put_lock(me, make_lock(now), "a3")

    with pytest.raises(Stale):
        await me.locks.apply(build_delete_write(old), "a4")

    assert list_owners(await me.locks.list_active()) == ["Alice"]


async def test_a_lock_expires_by_itself_and_passes_through_its_queue(
    stores: Stores, me: StoreView, now: datetime
) -> None:
    change_lock = await put_lock(me, make_lock(now, ALICE, BOB))

    await stores.pass_time(1.5 * HOUR.total_seconds())
    passed_on = await me.locks.list_active()
    with pytest.raises(Stale):  # Alice is too late to lift what is Bob's now
        await me.locks.apply(build_delete_write(change_lock), "a2")
    await stores.pass_time(HOUR.total_seconds())

    assert list_owners(passed_on) == ["Bob"]
    assert await me.locks.list_active() == ()
    assert list_owners([await put_lock(me, make_lock(await me.ledger.now(), ALICE), "a3")]) == ["Alice"]


async def test_lock_passed_through_its_queue_can_be_updated(stores: Stores, me: StoreView, now: datetime) -> None:
    await put_lock(me, make_lock(now, ALICE, BOB))
    await stores.pass_time(1.5 * HOUR.total_seconds())
    [bobs] = await me.locks.list_active()

    await me.locks.apply(build_put_write(replace(bobs, reason="still at it"), bobs.precondition), "a2")

    [change_lock] = await me.locks.list_active()
    assert (change_lock.owner, change_lock.reason, change_lock.queue) == (BOB, "still at it", ())


async def test_immediate_lock_starts_by_the_database_clock(me: StoreView, now: datetime) -> None:
    wrong = make_lock(now - timedelta(hours=3))  # a replica whose clock is slow

    await me.locks.apply(build_put_write(wrong, Absent(), from_now=True), "a1")

    [change_lock] = await me.locks.list_active()
    assert now <= change_lock.since <= await me.ledger.now()
    assert change_lock.until - change_lock.since == HOUR


async def test_a_weekly_freeze_comes_again_for_ever(stores: Stores, me: StoreView, now: datetime) -> None:
    week = WeeklyWindow(0, 60)
    since, until = week.find_window(ZoneInfo("Europe/Berlin"), now)
    await put_lock(me, replace(make_freeze(now, week=week), since=since, until=until))

    await stores.pass_time(timedelta(weeks=10).total_seconds())

    [change_lock] = await me.locks.list_active()
    assert change_lock.until > await me.ledger.now()


async def test_future_freeze_is_listed_before_it_begins_and_expires(
    stores: Stores, me: StoreView, now: datetime
) -> None:
    await put_lock(me, make_freeze(now + HOUR))

    assert len(await me.locks.list_active()) == 1
    await stores.pass_time(3 * HOUR.total_seconds())
    assert await me.locks.list_active() == ()


async def test_lock_of_a_newer_version_blocks_everyone(sql: SqlStores) -> None:
    me = sql.of("me")
    change_lock = await put_lock(me, make_lock(await me.ledger.now()))
    async with sql.database.write() as transaction:
        await transaction.execute(update(locks).values(content='{"of": "tomorrow"}'))

    for refused in (
        me.locks.list_active(),
        me.locks.get(change_lock.id),
        me.locks.apply(build_delete_write(change_lock), "a2"),
    ):
        with pytest.raises(StoreUnavailable, match="does not understand"):
            await refused
