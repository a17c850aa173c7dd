"""Old finished data is deleted. Pending work and audit evidence are kept."""

from datetime import timedelta

from rigs.databases.stores import SqlStores
from rigs.fakes.store_values import ALICE, SHOP, action, message, record, request
from sqlalchemy import func, select, update

from bot.core.alerts import settings as alert_settings
from bot.core.alerts.incident import AlertState
from bot.core.alerts.settings import AlertRoute, Silence
from bot.core.ledger import ActionState
from bot.core.plan import Absent
from bot.core.reply import Button
from bot.core.schedules.due import list_due_slots
from bot.core.schedules.schedule import Schedule
from bot.core.schedules.subscriptions import Subscription, build_put_write
from bot.store import tables
from bot.store.engine import build_store
from bot.store.tables import actions, audit, buttons, inbox, outbox

TABLES = (inbox, outbox, buttons)
MONTH = timedelta(days=30)


async def count_rows(sql: SqlStores) -> dict[str, int]:
    async with sql.database.read() as connection:
        return {
            table.name: (await connection.execute(select(func.count()).select_from(table))).scalar_one()
            for table in (*TABLES, actions, audit)
        }


async def age_all_rows(sql: SqlStores) -> None:
    async with sql.database.write() as transaction:
        for table in TABLES:
            await transaction.execute(update(table).values(touched=table.c.touched - 40 * 86_400_000_000))


async def test_only_old_finished_data_is_deleted(sql: SqlStores) -> None:
    store = build_store(sql.database, outbox=True)
    await store.inbox.accept([request("old-done"), request("old-waiting")])
    [claimed, _] = await store.inbox.claim(9)
    await store.inbox.finish(claimed.id)
    await store.ledger.add_action(action("a1", ActionState.EXECUTING), record(), [message("posted")])
    for outgoing in await store.outbox.claim_due(9):
        await store.outbox.mark_posted(outgoing, "h1")
    await store.outbox.post(message("waits", "m2"))
    await store.ledger.store_buttons((Button("Undo", "undo myapp"),), "m1")
    await age_all_rows(sql)
    await store.inbox.accept([request("new")])
    await store.ledger.store_buttons((Button("Undo", "undo cart"),), "m3")

    gone = await store.prune(MONTH)

    assert gone == 3
    assert await count_rows(sql) == {"inbox": 2, "outbox": 1, "buttons": 1, "actions": 1, "audit": 1}
    assert await store.prune(MONTH) == 0


async def test_an_old_button_that_is_shown_again_is_as_new(sql: SqlStores) -> None:
    store = build_store(sql.database, outbox=True)
    (stored,) = await store.ledger.store_buttons((Button("Undo", "undo myapp"),), "m1")
    await age_all_rows(sql)
    await store.ledger.store_buttons((Button("Undo", "undo myapp"),), "m1")

    assert await store.prune(MONTH) == 0
    assert await store.ledger.get_button(stored.id) == stored


async def test_a_button_is_as_old_as_its_own_message(sql: SqlStores) -> None:
    ledger = build_store(sql.database, outbox=True).ledger
    for key in ("m1", "m2"):
        await ledger.store_buttons((Button("Undo", "undo myapp"),), key)

    async with sql.database.read() as connection:
        first, second = await connection.scalars(select(buttons.c.touched).order_by(buttons.c.id))

    assert first < second


async def test_pruning_continues_over_several_transactions(sql: SqlStores) -> None:
    store = build_store(sql.database, outbox=True)
    for start in range(0, 2_500, 500):
        await store.inbox.accept([request(f"r{number}") for number in range(start, start + 500)])
    async with sql.database.write() as transaction:
        await transaction.execute(update(inbox).values(state="done"))
    await age_all_rows(sql)

    assert await store.prune(MONTH) == 2_500


async def test_an_old_slot_goes_and_is_not_due_again(sql: SqlStores) -> None:
    store, day = build_store(sql.database, outbox=True), timedelta(days=1)
    now = await store.ledger.now()
    yearly = Subscription("s1", "C1", ALICE, SHOP, {}, Schedule("0 9 1 1 *", "UTC"), now, now - 1_000 * day)
    await store.subscriptions.apply(build_put_write(yearly, Absent(), from_now=False), "a1")
    [slot] = list_due_slots(await store.subscriptions.list_active(), now - 500 * day)
    claimed = await store.subscriptions.claim(slot)
    assert claimed is not None
    await store.subscriptions.finish(claimed, [])

    assert await store.prune(MONTH) == 1
    assert list_due_slots(await store.subscriptions.list_active(), slot.at + 300 * day) == ()


async def test_ended_alert_data_is_deleted_and_active_data_stays(sql: SqlStores) -> None:
    store, day = build_store(sql.database, outbox=True), timedelta(days=1)
    now = await store.ledger.now()
    route, silence = AlertRoute("r1", SHOP, ALICE, now, "C1"), Silence("s1", SHOP, ALICE, now, now + day)
    await store.alerts.apply(alert_settings.build_put_write(route), "a1")
    await store.alerts.apply(alert_settings.build_put_write(silence), "a2")
    await store.alerts.save_state(AlertState("dev"), [message(key="alert-1@C1")])
    async with sql.database.write() as transaction:
        earlier = tables.alert_messages.c.at - 40 * 86_400_000_000
        await transaction.execute(update(tables.alert_messages).values(at=earlier))
    await sql.pass_time(40 * 86_400)

    assert await store.prune(MONTH) == 2
    assert [alert_setting.id for alert_setting in await store.alerts.list_settings()] == ["r1"]
