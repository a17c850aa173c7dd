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


class Unreachable:
    """Every cluster: none of this asks one anything."""


def executor(holds: MemoryLockStore, subscriptions: MemorySubscriptions | None = None) -> Executor:
    return Executor(
        cast(Clusters, Unreachable()), holds, subscriptions or MemorySubscriptions(), MemoryAlerts(), FakeClock(NOW)
    )


def lock(owner: Actor = ALICE) -> ChangeLock:
    until = NOW + timedelta(hours=1)
    return ChangeLock(make_lock_id(SHOP, "myapp"), LockKind.LOCK, SHOP, "myapp", owner, "migration", NOW, until)


def plan(*steps: StateWrite) -> Plan:
    return Plan("Lock myapp", steps or (build_put_write(lock(), Absent()),), Risk.LOW)


@pytest.fixture
def holds() -> MemoryLockStore:
    return MemoryLockStore(lambda: NOW)


def noted(into: list[tuple[int, str]]) -> ConfirmLease:
    async def hold(step: int, signature: str) -> None:
        into.append((step, signature))

    return hold


async def never(target: ObjectRef) -> bool:
    raise AssertionError("the row itself says who wrote last")


def resumption(*sent: str, barred: Refused | None = None) -> Resumption:
    return Resumption(barred, sent, never)


async def test_preview_shows_the_result_and_writes_nothing(holds: MemoryLockStore) -> None:
    preview = await executor(holds).preview(plan(), WHO)

    [change] = preview.changes
    assert str(change.ref) == "lock/myapp"
    assert FieldChange("owner", None, "@alice") in change.fields
    assert await holds.list_active() == ()


async def test_preview_refuses_a_target_that_was_locked_meanwhile(holds: MemoryLockStore) -> None:
    await holds.apply(build_put_write(lock(BOB), Absent()), "b1")

    with pytest.raises(Stale, match="is locked by @bob"):
        await executor(holds).preview(plan(), WHO)


async def test_write_is_recorded_first_with_the_previous_signature(holds: MemoryLockStore) -> None:
    await holds.apply(build_put_write(lock(BOB), Absent()), "b1")
    [bobs] = await holds.list_active()
    held: list[tuple[int, str]] = []

    await executor(holds).run(plan(build_delete_write(bobs)), WHO, MINE, noted(held))

    assert held == [(0, "b1")]
    assert await holds.list_active() == ()


async def test_superseded_process_writes_nothing(holds: MemoryLockStore) -> None:
    async def lost(step: int, signature: str) -> None:
        raise Superseded("Another process has it.")

    with pytest.raises(Superseded):
        await executor(holds).run(plan(), WHO, MINE, lost)
    assert await holds.list_active() == ()


async def test_a_lost_race_stops_the_plan_and_says_who_was_quicker(holds: MemoryLockStore) -> None:
    await holds.apply(build_put_write(lock(BOB), Absent()), "b1")

    with pytest.raises(Interrupted) as stop:
        await executor(holds).run(plan(), WHO, MINE, noted([]))

    assert isinstance(stop.value.cause, Stale)
    assert not stop.value.unsure
    assert "locked by @bob" in stop.value.message


async def test_unsent_write_runs_on_resume(holds: MemoryLockStore) -> None:
    steps = await executor(holds).resume(plan(), WHO, MINE, noted([]), resumption())

    assert len(steps) == 1
    assert [change_lock.owner for change_lock in await holds.list_active()] == [ALICE]


async def test_applied_write_is_not_repeated_on_resume(holds: MemoryLockStore) -> None:
    await holds.apply(build_put_write(lock(), Absent()), "a1")
    before = await holds.list_active()
    held: list[tuple[int, str]] = []

    await executor(holds).resume(plan(), WHO, MINE, noted(held), resumption("", barred=Refused("It is frozen.")))

    assert held == []
    assert await holds.list_active() == before


async def test_sent_but_unapplied_write_runs_on_resume(holds: MemoryLockStore) -> None:
    await executor(holds).resume(plan(), WHO, MINE, noted([]), resumption(""))

    assert [change_lock.owner for change_lock in await holds.list_active()] == [ALICE]


async def test_outcome_is_unknown_after_another_writer_changed_the_row(holds: MemoryLockStore) -> None:
    await holds.apply(build_put_write(lock(), Absent()), "a1")
    [mine] = await holds.list_active()
    await holds.apply(build_delete_write(mine), "b1")

    with pytest.raises(Interrupted) as stop:
        await executor(holds).resume(plan(), WHO, MINE, noted([]), resumption(""))

    assert isinstance(stop.value.cause, Overtaken)
    assert stop.value.unsure
    assert await holds.list_active() == ()


async def test_write_that_is_no_longer_permitted_does_not_run_on_resume(holds: MemoryLockStore) -> None:
    with pytest.raises(Interrupted) as stop:
        await executor(holds).resume(plan(), WHO, MINE, noted([]), resumption(barred=Refused("It is frozen.")))

    assert stop.value.cause.message == "It is frozen."
    assert await holds.list_active() == ()


async def test_resume_refuses_a_write_whose_secret_text_was_not_stored(holds: MemoryLockStore) -> None:
    bare = StateWrite(lock().ref, Verb.CREATE, {}, Absent())

    with pytest.raises(Interrupted) as stop:
        await executor(holds).resume(plan(bare), WHO, MINE, noted([]), resumption())

    assert isinstance(stop.value.cause, Refused)


async def test_unavailable_store_leaves_the_work_to_the_next_process(holds: MemoryLockStore) -> None:
    async def away(write: StateWrite, action_id: str) -> None:
        raise StoreUnavailable("The database is away.")

    holds.apply = away

    with pytest.raises(StoreUnavailable):
        await executor(holds).run(plan(), WHO, MINE, noted([]))


async def test_subscription_is_previewed_and_written_once_also_on_resume(holds: MemoryLockStore) -> None:
    scope = {"namespaces": ["shop"]}
    schedule = parse_schedule("weekdays 8:30 Berlin")
    digest = Subscription("s1", "C1", ALICE, SHOP, scope, schedule, created=NOW, since=NOW)
    subscribe, subscriptions = plan(subscription.build_put_write(digest, Absent())), MemorySubscriptions()

    preview = await executor(holds, subscriptions).preview(subscribe, WHO)
    assert await subscriptions.list_active() == ()
    await executor(holds, subscriptions).run(subscribe, WHO, MINE, noted([]))
    await executor(holds, subscriptions).resume(subscribe, WHO, MINE, noted([]), resumption(""))

    [change] = preview.changes
    assert FieldChange("schedule", None, "weekdays at 08:30, Europe/Berlin") in change.fields
    [stored] = await subscriptions.list_active()
    assert (stored.id, stored.version) == ("s1", 1)


async def test_state_write_of_an_unknown_kind_is_not_taken_for_a_lock(holds: MemoryLockStore) -> None:
    write = build_put_write(lock(), Absent())
    unknown = replace(write, target=replace(write.target, kind="Reminder"))

    with pytest.raises(KeyError, match="Reminder"):
        await executor(holds).run(plan(unknown), WHO, MINE, noted([]))

    assert await holds.list_active() == ()
