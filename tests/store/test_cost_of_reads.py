"""The cost of a read depends on the size of its result, not on how much is stored."""

from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.databases.query_steps import append_records, count_query_steps
from rigs.databases.stores import SqlStores, open_sql_stores
from rigs.fakes.store_values import BOB, MYAPP, NOW, action, record
from sqlalchemy import text

from bot.core.ledger import ActionState, AuditQuery
from bot.store.audit import AuditChain

OLD = replace(record("OLD", "old"), at=NOW - timedelta(days=9))
MATCHING_RECORDS = [replace(record("FOUND", f"a{number}"), actor=BOB) for number in range(20)]


async def read_last_hour(stores: SqlStores) -> int:
    return len([entry async for entry in AuditChain(stores.database).iter_entries(AuditQuery(since=NOW))])


async def read_one_person(stores: SqlStores) -> int:
    return len(await stores.of("me").ledger.list_records(AuditQuery(actor="bob", whole_actions=True)))


async def read_one_action(stores: SqlStores) -> int:
    return 20 * len(await stores.of("me").ledger.list_records(AuditQuery(action="a7")))


async def read_last_day(stores: SqlStores) -> int:
    return len(await stores.of("me").ledger.list_records(AuditQuery(since=NOW - timedelta(days=1), whole_actions=True)))


@pytest.mark.parametrize("read", [read_last_hour, read_one_person, read_one_action, read_last_day])
async def test_records_are_found_in_a_long_audit_as_in_a_short_one(
    sqlite_url: str, read: Callable[[SqlStores], Awaitable[int]]
) -> None:
    async def cost() -> int:
        with count_query_steps(stores.database) as step_counter:
            assert await read(stores) == len(MATCHING_RECORDS)
        return step_counter.tens

    async with open_sql_stores(sqlite_url) as stores:
        await append_records(stores.database, [OLD] * 20 + MATCHING_RECORDS)
        short = await cost()
        await append_records(stores.database, [OLD] * 5_000)

        assert await cost() < 2 * short


MANY = (
    "WITH RECURSIVE n(i) AS (SELECT 9 UNION ALL SELECT i - 1 FROM n WHERE i > -3000) "
    "INSERT INTO actions (seq, id, request, card, state, created, epoch, owner, lease_until, expires, content) "
    "SELECT i - 10, i, '', '', state, created - 1000000 * (10 - i), 0, '', 0, 0, content FROM actions, n WHERE seq = 1",
    "INSERT INTO targets SELECT target, actions.seq FROM targets, actions WHERE action = 1 AND actions.seq < 1",
)


async def test_the_last_changes_of_an_object_are_found_in_a_long_past_as_in_a_short_one(sqlite_url: str) -> None:
    async def cost() -> int:
        with count_query_steps(stores.database) as step_counter:
            assert [action_record.id for action_record in await ledger.list_changes(MYAPP, newest=3)] == [
                "a7",
                "a8",
                "a9",
            ]
        return step_counter.tens

    async with open_sql_stores(sqlite_url) as stores:
        ledger = stores.of("me").ledger
        for number in range(10):
            at = NOW + timedelta(minutes=number)
            await ledger.add_action(replace(action(f"a{number}", ActionState.EXECUTING, MYAPP), created=at))
        short = await cost()
        async with stores.database.write() as transaction:
            for statement in MANY:
                await transaction.execute(text(statement))

        assert len(await ledger.list_changes(MYAPP)) > 3_000
        assert await cost() < 2 * short
