"""A process is killed while it locks: the next process finishes it, once, and says so."""

from datetime import UTC, datetime, timedelta

import pytest
from rigs.databases.stores import open_test_store
from rigs.replicas.fleet import Fleet, FleetFactory
from rigs.replicas.main import Crash
from rigs.replicas.records import wait_until_quiet

from bot.core.ledger import ActionState
from bot.core.locks import ChangeLock, LockKind, build_put_write
from bot.core.people import Actor
from bot.core.plan import Absent, Place

pytestmark = [pytest.mark.slow, pytest.mark.timeout(120)]

STRIKES = [
    Crash(point, after=after)
    for point in ("ledger.begin", "ledger.confirm_lease", "holds.apply", "ledger.advance")
    for after in (False, True)
]


async def list_active_locks(fleet: Fleet) -> tuple[ChangeLock, ...]:
    async with open_test_store(fleet.config.database, "a look", readonly=True) as store:
        return await store.locks.list_active()


async def test_a_lock_is_taken_once_wherever_its_process_dies(fleets: FleetFactory) -> None:
    apps = [f"app{number}" for number in range(len(STRIKES))]
    async with fleets.of(1, fleets.sqlite, apps) as fleet:
        for app, strike in zip(apps, STRIKES, strict=True):
            await fleet.replicas[0].arm(strike)
            request_id = fleet.ask(f"lock {app} --reason migration")
            await fleet.replicas[0].ends()
            await fleet.start(0)
            records = await wait_until_quiet(fleet)

            [action] = [action for action in records.actions if f"lock {app} " in action.line]
            assert (action.state, strike) == (ActionState.DONE, strike)
            assert [
                change_lock.owner.name for change_lock in await list_active_locks(fleet) if change_lock.name == app
            ] == ["alice"]
            posts = [post for post in fleet.posts if post["key"] == request_id]
            assert posts[-1]["headline"].startswith(f"{app} in dev/shop is yours until")


async def test_an_unlock_is_done_once_wherever_its_process_dies(fleets: FleetFactory) -> None:
    apps = [f"app{number}" for number in range(len(STRIKES))]
    async with fleets.of(1, fleets.sqlite, apps) as fleet:
        for app in apps:
            fleet.ask(f"lock {app} --reason migration")
        await wait_until_quiet(fleet)
        for app in apps:
            fleet.ask(f"lock {app} --queue --reason hotfix", by="bob")
        await wait_until_quiet(fleet)
        for app, strike in zip(apps, STRIKES, strict=True):
            await fleet.replicas[0].arm(strike)
            fleet.ask(f"unlock {app}")
            await fleet.replicas[0].ends()
            await fleet.start(0)
            records = await wait_until_quiet(fleet)

            [action] = [action for action in records.actions if action.line.startswith(f"unlock {app} ")]
            assert (action.state, strike) == (ActionState.DONE, strike)
            assert [
                (change_lock.owner.name, change_lock.queue)
                for change_lock in await list_active_locks(fleet)
                if change_lock.name == app
            ] == [("bob", ())]


async def test_change_is_not_resumed_after_a_crash_if_a_freeze_began(fleets: FleetFactory) -> None:
    async with fleets.of(1, fleets.sqlite, ["web"]) as fleet:
        await fleet.replicas[0].arm(Crash("writer.send"))
        request_id = fleet.ask("deploy web v2")
        await fleet.replicas[0].ends()
        now, bob = datetime.now(UTC), Actor("bob", "bob")
        freeze = ChangeLock(
            "f1", LockKind.FREEZE, Place("dev", "shop"), "", bob, "the sale", now, now + timedelta(hours=1)
        )
        async with open_test_store(fleet.config.database) as store:
            await store.locks.apply(build_put_write(freeze, Absent()), "somebody's")

        await fleet.start(0)
        records = await wait_until_quiet(fleet)

        [action] = records.actions
        assert not action.state.is_undecided
        assert action.state is not ActionState.DONE
        web = fleet.cluster.store.get("deployments.apps", "shop", "web")
        assert web["spec"]["template"]["spec"]["containers"][0]["image"] == "web:v1"
        assert "frozen by @bob" in next(post for post in reversed(fleet.posts) if post["key"] == request_id)["headline"]
