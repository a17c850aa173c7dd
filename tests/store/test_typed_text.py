"""What people type is in the inbox until it is answered, and no longer: a refused line may hold a secret."""

from dataclasses import replace
from uuid import uuid4

import pytest
from rigs.databases.stores import SqlStores
from rigs.fakes.store_values import action, record, request
from sqlalchemy import select

from bot.core.codec import loads
from bot.core.inbox import Request
from bot.store.engine import Store, build_store
from bot.store.tables import inbox

SECRET = uuid4().hex
TYPED = replace(request("r1"), text=f"config set myapp DB_PASSWORD={SECRET}", route="here")


async def read_inbox_contents(sql: SqlStores) -> list[str]:
    async with sql.database.read() as connection:
        return list((await connection.execute(select(inbox.c.content))).scalars())


async def finish_request(store: Store) -> None:
    await store.inbox.finish("r1")


async def start_action(store: Store) -> None:
    await store.ledger.add_action(action(request="r1"), record())


async def deny_request(store: Store) -> None:
    await store.ledger.append_record(record("DENIED", ""), "r1")


@pytest.mark.parametrize("answer", [finish_request, start_action, deny_request])
async def test_an_answered_line_is_deleted_and_its_route_stays(sql: SqlStores, answer) -> None:
    store = build_store(sql.database, outbox=True)
    await store.inbox.accept([TYPED])
    await store.inbox.claim(1)
    assert SECRET in "".join(await read_inbox_contents(sql))

    await answer(store)

    [stored_content] = await read_inbox_contents(sql)
    assert loads(Request, stored_content) == replace(TYPED, text="")
    assert await store.inbox.get_route("r1") == "here"
    assert await store.inbox.accept([TYPED]) == ()


async def test_a_line_that_is_given_back_is_there_for_the_next_try(sql: SqlStores) -> None:
    store = build_store(sql.database, outbox=True)
    await store.inbox.accept([TYPED])
    await store.inbox.claim(1)

    await store.inbox.release("r1")

    assert await store.inbox.claim(1) == (TYPED,)


async def test_the_value_of_a_form_is_not_stored_and_its_request_is_claimed_already(sql: SqlStores) -> None:
    store = build_store(sql.database, outbox=True)

    first, second = await store.inbox.accept_claimed(TYPED), await store.inbox.accept_claimed(TYPED)

    assert (first, second) == (True, False)
    assert SECRET not in "".join(await read_inbox_contents(sql))
    assert await store.inbox.claim(1) == ()
    await store.inbox.release("r1")
    assert await store.inbox.claim(1) == (replace(TYPED, text=""),)
