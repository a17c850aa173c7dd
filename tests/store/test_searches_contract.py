"""What every ledger finds: records by time, place, person and word, and the last changes of an object."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.databases.stores import Stores, StoreView
from rigs.fakes.store_values import ALICE, BOB, MYAPP, NOW, SHOP, action, record

from bot.core.ledger import ActionRecord, ActionState, AuditQuery
from bot.core.plan import Place
from scripts.example_store import FAR_FUTURE


@pytest.fixture
def me(stores: Stores) -> StoreView:
    return stores.of("me")


async def test_the_last_changes_are_those_that_ran_last_and_changed_something(me: StoreView) -> None:
    def at(action_id: str, minute: int, state: ActionState = ActionState.EXECUTING) -> ActionRecord:
        return replace(action(action_id, state, MYAPP), created=NOW + timedelta(minutes=minute))

    waited = await me.ledger.add_action(replace(at("a1", 0, ActionState.PENDING), expires=FAR_FUTURE))
    for number in (2, 3, 4):
        await me.ledger.add_action(at(f"a{number}", number))
    await me.ledger.add_action(at("a5", 5, ActionState.REFUSED))
    await me.ledger.advance_action(replace(waited, began=NOW + timedelta(minutes=9)), ActionState.EXECUTING)

    assert [action_record.id for action_record in await me.ledger.list_changes(MYAPP, newest=3)] == ["a3", "a4", "a1"]


async def test_whole_actions_are_found_by_a_word_or_by_who_took_part(me: StoreView) -> None:
    mine, yours = replace(record("STARTED", "a1")), replace(record("ASKED", "a2"), line="scale cart 3")
    for audit_record in (
        mine,
        yours,
        replace(yours, kind="APPROVED", actor=BOB),
        replace(yours, kind="DONE"),
        record("DONE"),
    ):
        await me.ledger.append_record(
            replace(audit_record, at=NOW + timedelta(minutes=len(await me.ledger.list_records())))
        )
    await me.ledger.append_record(replace(record("DENIED", ""), actor=BOB, line="deploy cart v2"))

    async def kinds(audit_query: AuditQuery) -> str:
        return " ".join(line.kind for line in await me.ledger.list_records(audit_query))

    assert await kinds(AuditQuery(actor="BOB")) == "APPROVED DENIED"
    assert await kinds(AuditQuery(actor="Bob", whole_actions=True)) == "ASKED APPROVED DONE DENIED"
    assert await kinds(AuditQuery(word="myapp")) == "STARTED DONE"
    assert await kinds(AuditQuery(word="Cart", whole_actions=True)) == "ASKED APPROVED DONE DENIED"
    assert await kinds(AuditQuery(until=NOW + timedelta(seconds=1), whole_actions=True)) == "STARTED DONE DENIED"


async def test_records_are_found_by_time_place_and_person_and_the_newest_come(me: StoreView) -> None:
    for minute in range(6):
        line = replace(record(f"K{minute}"), at=NOW + timedelta(minutes=minute))
        line = replace(line, actor=BOB if minute % 2 else ALICE)
        await me.ledger.append_record(replace(line, place=Place("prod" if minute > 3 else "dev", f"n{minute % 3}")))

    async def kinds(audit_query: AuditQuery) -> str:
        return " ".join(line.kind for line in await me.ledger.list_records(audit_query))

    def at(minute: int) -> timedelta:
        return timedelta(minutes=minute)

    assert await kinds(AuditQuery()) == "K0 K1 K2 K3 K4 K5"
    assert await kinds(AuditQuery(limit=2)) == "K4 K5"
    assert await kinds(AuditQuery(since=NOW + at(1), until=NOW + at(3))) == "K1 K2"
    assert await kinds(AuditQuery(actor="bob")) == "K1 K3 K5"
    assert await kinds(AuditQuery(places=(Place("prod", ""), Place("dev", "n0")))) == "K0 K3 K4 K5"
    assert await kinds(AuditQuery(places=(SHOP,))) == ""
    assert await kinds(AuditQuery(since=NOW + at(1), actor="bob", places=(Place("dev", ""),), limit=1)) == "K3"


async def test_records_are_found_by_the_app_of_their_action(me: StoreView) -> None:
    await me.ledger.add_action(
        replace(action("a1", ActionState.EXECUTING, MYAPP), names=("store", "myapp")), record("STARTED", "a1")
    )
    await me.ledger.add_action(action("a2", ActionState.EXECUTING, MYAPP), record("STARTED", "a2"))

    assert [audit_record.action for audit_record in await me.ledger.list_records(AuditQuery(word="store"))] == ["a1"]
