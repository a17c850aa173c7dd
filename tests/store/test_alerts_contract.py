"""What every store of alerts does: a setting is changed once, and of several processes one tells what is new."""

import asyncio
from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.databases.stores import SqlStores, Stores, StoreView
from rigs.fakes.store_values import ALICE, BOB, NOW, SHOP, message

from bot.core.alerts.incident import AlertFinding, AlertState, AlertSubject, Incident, IncidentPost
from bot.core.alerts.settings import AlertRoute, Setting, Silence, build_delete_write, build_put_write
from bot.core.errors import Stale, StoreUnavailable, Superseded
from bot.core.outbox import Notice
from bot.core.severity import Severity

HOUR = timedelta(hours=1)
ROUTE = AlertRoute("r1", SHOP, ALICE, NOW, "C1", Severity.CRITICAL, mention="Größe \0")


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


async def read_setting(view: StoreView, name: str) -> Setting:
    current = (await view.alerts.get(name)).setting
    assert current is not None
    return current


def make_crash_incident(name: str = "web") -> Incident:
    values = (("restarts", "17"),)
    finding = AlertFinding("crash-loop", Severity.CRITICAL, "crashes", "It crashes.", "logs web", NOW, HOUR, values)
    post = IncidentPost("C1", "alert-1@C1", NOW, Severity.CRITICAL, content_hash="f")
    return Incident(name, AlertSubject(SHOP, f"deploy/{name}"), Severity.CRITICAL, (finding,), NOW, NOW, posts=(post,))


async def test_a_setting_is_read_back_whole_by_every_process(stores: Stores, me: StoreView) -> None:
    await me.alerts.apply(build_put_write(ROUTE), "a1")

    stored = await read_setting(me, "r1")

    assert replace(stored, version=0) == replace(ROUTE, mention=stored.mention)
    assert await stores.of("other").alerts.list_settings() == (stored,)
    assert (await me.alerts.get("r1")).action == "a1"
    assert (await me.alerts.get("r2")).setting is None


async def test_the_same_action_again_changes_nothing(stores: Stores, me: StoreView) -> None:
    await me.alerts.apply(build_put_write(ROUTE), "a1")

    await stores.of("heir").alerts.apply(build_put_write(ROUTE), "a1")

    assert (await read_setting(me, "r1")).version == 1


async def test_only_one_concurrent_setting_update_succeeds(stores: Stores, me: StoreView) -> None:
    await me.alerts.apply(build_put_write(ROUTE), "a1")
    stored = await read_setting(me, "r1")
    writes = [build_put_write(replace(stored, owner=BOB), stored), build_delete_write(stored)]

    results = await asyncio.gather(
        *(stores.of(f"p{number}").alerts.apply(write, f"b{number}") for number, write in enumerate(writes)),
        return_exceptions=True,
    )

    assert sorted(type(result).__name__ for result in results) == ["NoneType", "Stale"]


async def test_an_ended_setting_is_gone_and_can_be_made_again(me: StoreView) -> None:
    await me.alerts.apply(build_put_write(ROUTE), "a1")
    stored = await read_setting(me, "r1")

    await me.alerts.apply(build_delete_write(stored), "a2")

    assert await me.alerts.list_settings() == ()
    await me.alerts.apply(build_put_write(ROUTE), "a3")
    assert (await read_setting(me, "r1")).version > stored.version
    with pytest.raises(Stale):
        await me.alerts.apply(build_delete_write(stored), "a4")


async def test_a_silence_is_over_at_its_time_and_another_may_begin(stores: Stores, me: StoreView) -> None:
    now = await me.ledger.now()
    silence = Silence("s1", SHOP, ALICE, now, now + HOUR, "deploy/web", "a migration")
    await me.alerts.apply(build_put_write(silence), "a1")
    assert len(await me.alerts.list_settings()) == 1

    await stores.pass_time(2 * HOUR.total_seconds())

    assert await me.alerts.list_settings() == ()
    await me.alerts.apply(build_put_write(replace(silence, until=now + 3 * HOUR)), "a2")
    assert len(await me.alerts.list_settings()) == 1


async def test_incidents_are_read_back_whole_by_every_process(stores: Stores, me: StoreView) -> None:
    assert await me.alerts.get_state("dev") == AlertState("dev")
    state = AlertState("dev", (make_crash_incident(),), first_observed=NOW)

    await me.alerts.save_state(state, [])

    assert await stores.of("other").alerts.get_state("dev") == replace(state, version=1)
    assert await me.alerts.get_state("prod") == AlertState("prod")


@pytest.mark.parametrize("looks", [0, 1])
async def test_only_one_process_announces_an_incident(stores: Stores, me: StoreView, looks: int) -> None:
    for _ in range(looks):
        await me.alerts.save_state(await me.alerts.get_state("dev"), [])
    state = await me.alerts.get_state("dev")
    views = [stores.of(f"p{number}") for number in range(5)]

    results = await asyncio.gather(
        *(
            view.alerts.save_state(
                replace(state, incidents=(make_crash_incident(f"web-{number}"),)), [message(key=f"m{number}")]
            )
            for number, view in enumerate(views)
        ),
        return_exceptions=True,
    )

    [winner] = [number for number, result in enumerate(results) if result is None]
    assert [type(result) for result in results if result is not None] == [Superseded] * 4
    assert [incident.id for incident in (await me.alerts.get_state("dev")).incidents] == [f"web-{winner}"]
    assert [outgoing.message.key for outgoing in await me.outbox.claim_due(9)] == [f"m{winner}"]


async def test_messages_that_appear_in_a_channel_are_counted_once(me: StoreView) -> None:
    start = await me.ledger.now()
    first, line = message(key="alert-1@C1"), message(key="alert-1@C1~2")
    loud = replace(message(key="alert-1@C1~3"), notice=Notice.CHANNEL)
    edited, elsewhere = message("Resolved.", "alert-1@C1"), message(key="alert-1@C2", channel="C2")

    for messages in ([first, line], [loud, edited, elsewhere]):
        await me.alerts.save_state(await me.alerts.get_state("dev"), messages)

    assert await me.alerts.count_posted("C1", start) == 2
    assert await me.alerts.count_posted("C2", start) == 1
    assert await me.alerts.count_posted("C1", await me.ledger.now() + HOUR) == 0


async def test_values_of_a_newer_version_are_left_alone(sql: SqlStores) -> None:
    me = sql.of("me")
    await me.alerts.apply(build_put_write(ROUTE), "a1")
    await me.alerts.apply(build_put_write(replace(ROUTE, id="r2")), "a2")
    await me.alerts.save_state(AlertState("dev"), [])
    async with sql.database.write() as transaction:
        for table, row in (("alert_settings", "id = 'r1'"), ("alert_states", "cluster = 'dev'")):
            await transaction.exec_driver_sql(f"UPDATE {table} SET content = '{{}}' WHERE {row}")  # noqa: S608 - ours

    assert [alert_setting.id for alert_setting in await me.alerts.list_settings()] == ["r2"]
    with pytest.raises(StoreUnavailable, match="does not understand"):
        await me.alerts.get("r1")
    with pytest.raises(StoreUnavailable, match="does not understand"):
        await me.alerts.get_state("dev")
