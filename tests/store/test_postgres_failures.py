"""PostgreSQL ends a session, refuses one or hands over to its standby: the store says so, and then it goes on."""

import asyncio

import pytest
from rigs.databases.postgres import get_shared_server, run_own_server, run_standby
from rigs.databases.stores import open_sql_stores, open_test_store
from rigs.fakes.store_values import record
from sqlalchemy.exc import DBAPIError
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.errors import StoreUnavailable

pytestmark = pytest.mark.postgres

# Each means that the database cannot do it now, or that this server, disk or user cannot do it at all: never a bug.
NO_BUG = (
    *("08000", "08003", "08006", "08P01", "22P05", "25006", "25P03", "25P04", "28P01", "3D000", "3F000", "40001"),
    *("40P01", "42501", "53000", "53100", "53200", "53300", "55P03", "57014", "57P01", "57P02", "57P03", "57P04"),
    *("57P05", "58030", "XX000", "XX001"),
)


async def test_server_errors_are_classified_as_unavailable_or_bug(postgres_url: str) -> None:
    async def answers(code: str) -> None:
        async with stores.database.write() as transaction:
            await transaction.exec_driver_sql(f"DO $$ BEGIN RAISE EXCEPTION USING ERRCODE = '{code}'; END $$")

    async with open_sql_stores(postgres_url) as stores:
        for code in NO_BUG:
            with pytest.raises(StoreUnavailable) as refused:
                await answers(code)
            assert refused.value.hint, code
        for code in ("23505", "25P02", "42601", "42P01"):
            with pytest.raises(DBAPIError):
                await answers(code)


async def test_a_session_that_is_ended_in_the_middle_of_a_transaction_keeps_none_of_it(postgres_url: str) -> None:
    async def ended_by_an_administrator(transaction: AsyncConnection) -> None:
        await transaction.exec_driver_sql("INSERT INTO buttons (id, content) VALUES ('b1', '{}')")
        pid = (await transaction.exec_driver_sql("SELECT pg_backend_pid()")).scalar_one()
        await (await get_shared_server()).sql(f"SELECT pg_terminate_backend({pid}, 10000)")
        await transaction.exec_driver_sql("SELECT 1")

    async with open_sql_stores(postgres_url) as stores:
        with pytest.raises(StoreUnavailable, match="ended the connection"):
            async with stores.database.write() as transaction:
                await ended_by_an_administrator(transaction)
        async with stores.database.read() as connection:
            assert (await connection.exec_driver_sql("SELECT count(*) FROM buttons")).scalar_one() == 0


async def test_deadlock_asks_one_transaction_to_retry(postgres_url: str) -> None:
    async def lock(first: str, second: str) -> None:
        async with stores.database.write() as transaction:
            await transaction.exec_driver_sql(f"LOCK TABLE {first}")
            await both.wait()
            await transaction.exec_driver_sql(f"LOCK TABLE {second}")

    both = asyncio.Barrier(2)
    async with open_sql_stores(postgres_url) as stores:
        outcomes = await asyncio.gather(lock("inbox", "outbox"), lock("outbox", "inbox"), return_exceptions=True)

    [refused] = [outcome for outcome in outcomes if outcome is not None]
    assert isinstance(refused, StoreUnavailable)
    assert refused.hint == "Try again."


async def test_server_without_free_connections_is_reported(postgres_url: str) -> None:
    server, guest = await get_shared_server(), f"guest_of_{postgres_url.rpartition('/')[2]}"
    await server.sql(f"CREATE ROLE {guest} LOGIN PASSWORD '{server.password}' CONNECTION LIMIT 0")
    try:
        with pytest.raises(StoreUnavailable, match="has no connection left") as refused:
            async with open_test_store(postgres_url.replace("//steersman:", f"//{guest}:")):
                pass
    finally:
        await server.sql(f"DROP ROLE {guest}")

    assert "max_connections" in refused.value.hint


async def test_the_store_follows_to_the_standby_that_takes_over() -> None:
    with run_own_server() as primary, run_standby(primary) as standby:
        hosts = f"host=127.0.0.1:{primary.port}&host=127.0.0.1:{standby.port}"
        login = f"steersman:{primary.password}"
        async with open_test_store(f"postgresql://{login}@/postgres?{hosts}&target_session_attrs=read-write") as store:
            await store.ledger.append_record(record("BEFORE"))
            [[wal_position]] = await primary.sql("SELECT pg_current_wal_lsn()")
            await standby.until(f"pg_last_wal_replay_lsn() >= '{wal_position}'")
            primary.stop()
            with pytest.raises(StoreUnavailable, match=f"postgres on 127.0.0.1:{primary.port} or 127.0.0.1"):
                await store.ledger.append_record(record("LOST"))
            standby.run("pg_ctl", "promote", "--wait", "--pgdata=data")
            await store.ledger.append_record(record("AFTER"))

            assert [line.kind for line in await store.ledger.list_records()] == ["BEFORE", "AFTER"]
