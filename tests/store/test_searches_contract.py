"""What every ledger finds: records by time, place, person and word, and the last changes of an object."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.example_store import FAR
from rigs.store_values import ALICE, BOB, MYAPP, NOW, SHOP, action, record
from rigs.stores import Stores, View

from bot.core.ledger import ActionRecord, Span, State
from bot.core.plan import Place


@pytest.fixture
def me(stores: Stores) -> View:
    return stores.of("me")


async def test_the_last_changes_are_those_that_ran_last_and_changed_something(me: View) -> None:
    def at(action_id: str, minute: int, state: State = State.EXECUTING) -> ActionRecord:
        return replace(action(action_id, state, MYAPP), created=NOW + timedelta(minutes=minute))

    waited = await me.ledger.begin(replace(at("a1", 0, State.PENDING), expires=FAR))
    for number in (2, 3, 4):
        await me.ledger.begin(at(f"a{number}", number))
    await me.ledger.begin(at("a5", 5, State.REFUSED))
    await me.ledger.advance(replace(waited, began=NOW + timedelta(minutes=9)), State.EXECUTING)

    assert [one.id for one in await me.ledger.changes(MYAPP, newest=3)] == ["a3", "a4", "a1"]


async def test_whole_actions_are_found_by_a_word_or_by_who_took_part(me: View) -> None:
    mine, yours = replace(record("STARTED", "a1")), replace(record("ASKED", "a2"), line="scale cart 3")
    for one in (mine, yours, replace(yours, kind="APPROVED", actor=BOB), replace(yours, kind="DONE"), record("DONE")):
        await me.ledger.note(replace(one, at=NOW + timedelta(minutes=len(await me.ledger.records()))))
    await me.ledger.note(replace(record("DENIED", ""), actor=BOB, line="deploy cart v2"))

    async def kinds(span: Span) -> str:
        return " ".join(line.kind for line in await me.ledger.records(span))

    assert await kinds(Span(actor="BOB")) == "APPROVED DENIED"
    assert await kinds(Span(actor="Bob", whole=True)) == "ASKED APPROVED DONE DENIED"
    assert await kinds(Span(word="myapp")) == "STARTED DONE"
    assert await kinds(Span(word="Cart", whole=True)) == "ASKED APPROVED DONE DENIED"
    assert await kinds(Span(until=NOW + timedelta(seconds=1), whole=True)) == "STARTED DONE DENIED"


async def test_records_are_found_by_time_place_and_person_and_the_newest_come(me: View) -> None:
    for minute in range(6):
        line = replace(record(f"K{minute}"), at=NOW + timedelta(minutes=minute))
        line = replace(line, actor=BOB if minute % 2 else ALICE)
        await me.ledger.note(replace(line, place=Place("prod" if minute > 3 else "dev", f"n{minute % 3}")))

    async def kinds(span: Span) -> str:
        return " ".join(line.kind for line in await me.ledger.records(span))

    def at(minute: int) -> timedelta:
        return timedelta(minutes=minute)

    assert await kinds(Span()) == "K0 K1 K2 K3 K4 K5"
    assert await kinds(Span(limit=2)) == "K4 K5"
    assert await kinds(Span(since=NOW + at(1), until=NOW + at(3))) == "K1 K2"
    assert await kinds(Span(actor="bob")) == "K1 K3 K5"
    assert await kinds(Span(places=(Place("prod", ""), Place("dev", "n0")))) == "K0 K3 K4 K5"
    assert await kinds(Span(places=(SHOP,))) == ""
    assert await kinds(Span(since=NOW + at(1), actor="bob", places=(Place("dev", ""),), limit=1)) == "K3"


async def test_records_are_found_by_the_app_of_their_action(me: View) -> None:
    await me.ledger.begin(
        replace(action("a1", State.EXECUTING, MYAPP), names=("store", "myapp")), record("STARTED", "a1")
    )
    await me.ledger.begin(action("a2", State.EXECUTING, MYAPP), record("STARTED", "a2"))

    assert [found.action for found in await me.ledger.records(Span(word="store"))] == ["a1"]
