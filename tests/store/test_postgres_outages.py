"""PostgreSQL locked, read-only, beside a frozen process, killed: one sentence each, nothing confirmed lost."""

import asyncio
import signal

import pytest
from rigs.bots.child import run_child
from rigs.clusters.apiserver import eventually
from rigs.databases.postgres import get_shared_server, run_own_server
from rigs.databases.stores import open_sql_stores, open_test_store
from rigs.fakes.store_values import action, record, request

from bot.core.errors import StoreUnavailable
from bot.store.engine import Store

pytestmark = pytest.mark.postgres

WAIT_FOR_A_LOCK = (
    "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
)


async def test_read_only_server_is_reported(postgres_url: str) -> None:
    name = postgres_url.rpartition("/")[2]
    await (await get_shared_server()).sql(f"ALTER DATABASE {name} SET default_transaction_read_only = on")
    async with open_test_store(postgres_url) as store:
        with pytest.raises(StoreUnavailable, match="the server is read-only") as refused:
            await store.ledger.append_record(record())

    assert "primary" in refused.value.hint


async def test_lock_timeout_is_reported_and_recovered_from(postgres_url: str) -> None:
    async with open_sql_stores(postgres_url) as holder, open_test_store(postgres_url, within=0.5) as store:
        async with holder.database.write() as transaction:
            await transaction.exec_driver_sql("LOCK TABLE audit")
            with pytest.raises(StoreUnavailable, match="did not answer in time"):
                await store.ledger.append_record(record())
        await store.ledger.append_record(record())

        assert len(await store.ledger.list_records()) == 1


async def test_cancelled_wait_leaves_a_working_connection(postgres_url: str) -> None:
    async with open_sql_stores(postgres_url) as holder, open_test_store(postgres_url) as store:
        async with holder.database.write() as transaction:
            await transaction.exec_driver_sql("LOCK TABLE audit")
            waiting = [asyncio.create_task(store.ledger.append_record(record("LOST"))) for _ in range(8)]
            await (await get_shared_server()).until(f"({WAIT_FOR_A_LOCK}) = 8", postgres_url.rpartition("/")[2])
            for task in waiting:
                task.cancel()
            await asyncio.gather(*waiting, return_exceptions=True)
        await store.ledger.append_record(record("KEPT"))

        assert [line.kind for line in await store.ledger.list_records()] == ["KEPT"]


FREEZES_WITH_THE_CHAIN = """
import asyncio, sys, time
from rigs.databases.stores import open_test_store

async def main():
    async with open_test_store(sys.argv[1], "frozen", within=1) as store, store.audit.database.write() as transaction:
        await transaction.exec_driver_sql("SELECT * FROM chain_head FOR UPDATE")
        print("held", flush=True)
        time.sleep(60)

asyncio.run(main())
"""


async def test_frozen_process_does_not_block_the_others(postgres_url: str) -> None:
    async with run_child(FREEZES_WITH_THE_CHAIN, postgres_url) as frozen, open_test_store(postgres_url) as store:
        assert await frozen.line() == "held"
        frozen.process.send_signal(signal.SIGSTOP)

        await store.ledger.append_record(record())

        assert len(await store.ledger.list_records()) == 1


async def test_a_server_that_is_killed_under_load_loses_nothing_that_was_confirmed() -> None:
    confirmed: set[str] = set()
    refused: list[StoreUnavailable] = []

    async def load(store: Store, worker: int) -> None:
        number = 0
        while True:
            number += 1
            name = f"{worker}-{number}"
            try:
                await store.inbox.accept([request(name)])
                await store.ledger.add_action(action(name), record("STARTED", name))
            except StoreUnavailable as error:
                refused.append(error)
                await asyncio.sleep(0.01)
            else:
                confirmed.add(name)

    async def more_of(some: set[str] | list[StoreUnavailable], count: int = 1) -> None:
        enough = len(some) + count
        await eventually(lambda: len(some) >= enough, 30)

    with run_own_server() as server:
        await server.sql("CREATE DATABASE steersman")
        url = server.url("steersman")
        async with open_test_store(url) as store:
            loads = [asyncio.create_task(load(store, worker)) for worker in range(8)]
            for end in (server.kill, server.kill, server.stop):
                await more_of(confirmed, 20)
                await asyncio.to_thread(end)
                await more_of(refused)
                await asyncio.to_thread(server.start)
            await more_of(confirmed, 20)
            for task in loads:
                task.cancel()
            ends = await asyncio.gather(*loads, return_exceptions=True)

        assert all(isinstance(end, asyncio.CancelledError) for end in ends)
        async with open_test_store(url) as store:
            lines = await store.ledger.list_records()
            begun = [line.action for line in lines]
            assert confirmed <= set(begun)
            assert len(begun) == len(set(begun))
            assert confirmed <= {request.id for request in await store.inbox.claim(len(begun) + 100)}
            assert (await store.audit.read_head()).seq == len(lines)
        for error in refused:
            assert error.message.startswith("The database steersman on 127.0.0.1 ")
            assert error.hint
