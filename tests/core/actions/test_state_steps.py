"""Writes to the bot's own state: previews, preconditions, and completion exactly once after a crash."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import cast

import pytest
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.clock import FakeClock
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.subscriptions import MemorySubscriptions

from bot.core.actions.applied_writes import Overtaken
from bot.core.actions.executor import ConfirmLease, Executor, Interrupted
from bot.core.actions.step_handler import Resumption
from bot.core.cluster import Clusters, WriteIds
from bot.core.errors import Refused, Stale, StoreUnavailable, Superseded
from bot.core.locks import ChangeLock, LockKind, build_delete_write, build_put_write, make_lock_id
from bot.core.people import Actor, Impersonated
from bot.core.plan import Absent, FieldChange, ObjectRef, Place, Plan, Risk, StateWrite, Verb
from bot.core.schedules import subscriptions as subscription
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.subscriptions import Subscription

NOW = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)
SHOP = Place("dev", "shop")
ALICE, BOB, WHO = Actor("U1", "alice"), Actor("U2", "bob"), Impersonated("alice")
MINE = (WriteIds("a1", "audit-1"),)


class UnusedClusters:
    """Every cluster: none of this asks one anything."""


def make_executor(lock_store: MemoryLockStore, subscriptions: MemorySubscriptions | None = None) -> Executor:
    return Executor(
        cast(Clusters, UnusedClusters()),
        lock_store,
        subscriptions or MemorySubscriptions(),
        MemoryAlerts(),
        FakeClock(NOW),
    )


def make_lock(owner: Actor = ALICE) -> ChangeLock:
    until = NOW + timedelta(hours=1)
    return ChangeLock(make_lock_id(SHOP, "myapp"), LockKind.LOCK, SHOP, "myapp", owner, "migration", NOW, until)


def make_plan(*steps: StateWrite) -> Plan:
    return Plan("Lock myapp", steps or (build_put_write(make_lock(), Absent()),), Risk.LOW)


@pytest.fixture
def lock_store() -> MemoryLockStore:
    return MemoryLockStore(lambda: NOW)


def make_step_recorder(into: list[tuple[int, str]]) -> ConfirmLease:
    async def record_step(step: int, signature: str) -> None:
        into.append((step, signature))

    return record_step


async def fail_if_asked(target: ObjectRef) -> bool:
    raise AssertionError("the row itself says who wrote last")


def make_resumption(*sent: str, refusal: Refused | None = None) -> Resumption:
    return Resumption(refusal, sent, fail_if_asked)


async def test_preview_shows_the_result_and_writes_nothing(lock_store: MemoryLockStore) -> None:
    preview = await make_executor(lock_store).preview(make_plan(), WHO)

    [change] = preview.changes
    assert str(change.ref) == "lock/myapp"
    assert FieldChange("owner", None, "@alice") in change.fields
    assert await lock_store.list_active() == ()


async def test_preview_refuses_a_target_that_was_locked_meanwhile(lock_store: MemoryLockStore) -> None:
    await lock_store.apply(build_put_write(make_lock(BOB), Absent()), "b1")

    with pytest.raises(Stale, match="is locked by @bob"):
        await make_executor(lock_store).preview(make_plan(), WHO)


async def test_write_is_recorded_first_with_the_previous_signature(lock_store: MemoryLockStore) -> None:
    await lock_store.apply(build_put_write(make_lock(BOB), Absent()), "b1")
    [bobs] = await lock_store.list_active()
    held: list[tuple[int, str]] = []

    await make_executor(lock_store).run(make_plan(build_delete_write(bobs)), WHO, MINE, make_step_recorder(held))

    assert held == [(0, "b1")]
    assert await lock_store.list_active() == ()


async def test_superseded_process_writes_nothing(lock_store: MemoryLockStore) -> None:
    async def lose_lease(step: int, signature: str) -> None:
        raise Superseded("Another process has it.")

    with pytest.raises(Superseded):
        await make_executor(lock_store).run(make_plan(), WHO, MINE, lose_lease)
    assert await lock_store.list_active() == ()


async def test_a_lost_race_stops_the_plan_and_says_who_was_quicker(lock_store: MemoryLockStore) -> None:
    await lock_store.apply(build_put_write(make_lock(BOB), Absent()), "b1")

    with pytest.raises(Interrupted) as stop:
        await make_executor(lock_store).run(make_plan(), WHO, MINE, make_step_recorder([]))

    assert isinstance(stop.value.cause, Stale)
    assert not stop.value.unsure
    assert "locked by @bob" in stop.value.message


async def test_unsent_write_runs_on_resume(lock_store: MemoryLockStore) -> None:
    steps = await make_executor(lock_store).resume(make_plan(), WHO, MINE, make_step_recorder([]), make_resumption())

    assert len(steps) == 1
    assert [change_lock.owner for change_lock in await lock_store.list_active()] == [ALICE]


async def test_applied_write_is_not_repeated_on_resume(lock_store: MemoryLockStore) -> None:
    await lock_store.apply(build_put_write(make_lock(), Absent()), "a1")
    before = await lock_store.list_active()
    held: list[tuple[int, str]] = []

    await make_executor(lock_store).resume(
        make_plan(), WHO, MINE, make_step_recorder(held), make_resumption("", refusal=Refused("It is frozen."))
    )

    assert held == []
    assert await lock_store.list_active() == before


async def test_sent_but_unapplied_write_runs_on_resume(lock_store: MemoryLockStore) -> None:
    await make_executor(lock_store).resume(make_plan(), WHO, MINE, make_step_recorder([]), make_resumption(""))

    assert [change_lock.owner for change_lock in await lock_store.list_active()] == [ALICE]


async def test_outcome_is_unknown_after_another_writer_changed_the_row(lock_store: MemoryLockStore) -> None:
    await lock_store.apply(build_put_write(make_lock(), Absent()), "a1")
    [mine] = await lock_store.list_active()
    await lock_store.apply(build_delete_write(mine), "b1")

    with pytest.raises(Interrupted) as stop:
        await make_executor(lock_store).resume(make_plan(), WHO, MINE, make_step_recorder([]), make_resumption(""))

    assert isinstance(stop.value.cause, Overtaken)
    assert stop.value.unsure
    assert await lock_store.list_active() == ()


async def test_write_that_is_no_longer_permitted_does_not_run_on_resume(lock_store: MemoryLockStore) -> None:
    with pytest.raises(Interrupted) as stop:
        await make_executor(lock_store).resume(
            make_plan(), WHO, MINE, make_step_recorder([]), make_resumption(refusal=Refused("It is frozen."))
        )

    assert stop.value.cause.message == "It is frozen."
    assert await lock_store.list_active() == ()


async def test_resume_refuses_a_write_whose_secret_text_was_not_stored(lock_store: MemoryLockStore) -> None:
    bare = StateWrite(make_lock().ref, Verb.CREATE, {}, Absent())

    with pytest.raises(Interrupted) as stop:
        await make_executor(lock_store).resume(make_plan(bare), WHO, MINE, make_step_recorder([]), make_resumption())

    assert isinstance(stop.value.cause, Refused)


async def test_unavailable_store_leaves_the_work_to_the_next_process(lock_store: MemoryLockStore) -> None:
    async def away(write: StateWrite, action_id: str) -> None:
        raise StoreUnavailable("The database is away.")

    lock_store.apply = away

    with pytest.raises(StoreUnavailable):
        await make_executor(lock_store).run(make_plan(), WHO, MINE, make_step_recorder([]))


async def test_subscription_is_previewed_and_written_once_also_on_resume(lock_store: MemoryLockStore) -> None:
    scope = {"namespaces": ["shop"]}
    schedule = parse_schedule("weekdays 8:30 Berlin")
    digest = Subscription("s1", "C1", ALICE, SHOP, scope, schedule, created=NOW, since=NOW)
    subscribe, subscriptions = make_plan(subscription.build_put_write(digest, Absent())), MemorySubscriptions()

    preview = await make_executor(lock_store, subscriptions).preview(subscribe, WHO)
    assert await subscriptions.list_active() == ()
    await make_executor(lock_store, subscriptions).run(subscribe, WHO, MINE, make_step_recorder([]))
    await make_executor(lock_store, subscriptions).resume(
        subscribe, WHO, MINE, make_step_recorder([]), make_resumption("")
    )

    [change] = preview.changes
    assert FieldChange("schedule", None, "weekdays at 08:30, Europe/Berlin") in change.fields
    [stored] = await subscriptions.list_active()
    assert (stored.id, stored.version) == ("s1", 1)


async def test_state_write_of_an_unknown_kind_is_not_taken_for_a_lock(lock_store: MemoryLockStore) -> None:
    write = build_put_write(make_lock(), Absent())
    unknown = replace(write, target=replace(write.target, kind="Reminder"))

    with pytest.raises(KeyError, match="Reminder"):
        await make_executor(lock_store).run(make_plan(unknown), WHO, MINE, make_step_recorder([]))

    assert await lock_store.list_active() == ()
