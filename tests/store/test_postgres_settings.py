"""What a database or its provider may set for all its sessions: the bot works all the same, or says what to change."""

import asyncio

import pytest
from rigs.databases.postgres import get_shared_server
from rigs.databases.stores import open_test_store
from rigs.fakes.store_values import record

from bot.core.errors import StoreUnavailable
from bot.store.engine import Store

pytestmark = pytest.mark.postgres


async def set_for_all(url: str, setting: str) -> None:
    """Set a default for the sessions that begin from now on."""
    await (await get_shared_server()).sql(f"ALTER DATABASE {url.rpartition('/')[2]} SET {setting}")


@pytest.mark.parametrize("level", ["repeatable read", "serializable"])
async def test_writers_at_once_need_no_retries_whatever_isolation_is_usual_there(postgres_url: str, level: str) -> None:
    await set_for_all(postgres_url, f"default_transaction_isolation = '{level}'")
    async with open_test_store(postgres_url, "one") as store, open_test_store(postgres_url, "two") as two:
        await asyncio.gather(*(store.ledger.append_record(record()) for store in (store, two) * 20))

        assert len(await store.ledger.list_records()) == 40


async def test_a_database_that_is_read_only_for_a_while_is_written_again_without_a_restart(postgres_url: str) -> None:
    # Providers do so while the disk is nearly full; after a failover the connections may lead to the former primary.
    async with open_test_store(postgres_url) as store:
        await store.ledger.append_record(record("BEFORE"))
        await set_for_all(postgres_url, "default_transaction_read_only = on")
        await end_all_sessions(postgres_url)
        with pytest.raises(StoreUnavailable, match="the server is read-only") as refused:
            await store.ledger.append_record(record("LOST"))
        await set_for_all(postgres_url, "default_transaction_read_only = off")
        await store.ledger.append_record(record("AFTER"))

        assert [line.kind for line in await store.ledger.list_records()] == ["BEFORE", "AFTER"]
    assert "default_transaction_read_only" in refused.value.hint


async def end_all_sessions(url: str) -> None:
    everyone = "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '{}'"
    await (await get_shared_server()).sql(everyone.format(url.rpartition("/")[2]))


async def test_text_is_kept_in_a_database_without_an_encoding_and_by_a_session_with_another() -> None:
    server = await get_shared_server()
    for made, session in (("SQL_ASCII", "SQL_ASCII"), ("UTF8", "LATIN1")):
        async with server.database(migrated=False, encoding=made) as url:
            await set_for_all(url, f"client_encoding = {session}")
            async with open_test_store(url) as store:
                await store.ledger.append_record(record("Größe 🚀"))

                assert [line.kind for line in await store.ledger.list_records()] == ["Größe 🚀"]


async def test_a_new_database_that_cannot_keep_all_text_is_refused_at_the_start() -> None:
    async with (await get_shared_server()).database(migrated=False, encoding="LATIN1") as url:
        with pytest.raises(StoreUnavailable, match="its encoding is not UTF8") as refused:
            async with open_test_store(url):
                pass

    assert "createdb --encoding=UTF8" in refused.value.hint


async def test_user_without_a_schema_is_reported() -> None:
    async with (await get_shared_server()).database(migrated=False) as url:
        await set_for_all(url, "search_path = ''")
        with pytest.raises(StoreUnavailable, match="has no schema") as refused:
            async with open_test_store(url):
                pass

    assert "search_path" in refused.value.hint


async def test_lock_timeout_setting_is_reported(postgres_url: str) -> None:
    await set_for_all(postgres_url, "lock_timeout = 50")
    async with open_test_store(postgres_url) as holder, open_test_store(postgres_url) as store:
        async with holder.audit.database.write() as transaction:
            await transaction.exec_driver_sql("LOCK TABLE audit")
            with pytest.raises(StoreUnavailable, match="is locked by another session") as locked:
                await store.ledger.append_record(record())
        await store.ledger.append_record(record())

    assert "pg_stat_activity" in locked.value.hint


async def test_idle_transaction_timeout_is_reported_and_recovered_from(postgres_url: str) -> None:
    async with open_test_store(postgres_url, within=1) as store:
        with pytest.raises(StoreUnavailable, match="ended a transaction that took too long"):
            await stall_transaction(store)
        await store.ledger.append_record(record())


async def stall_transaction(store: Store) -> None:
    async with store.audit.database.write(no_deadline=True) as transaction:
        session = (await transaction.exec_driver_sql("SELECT pg_backend_pid()")).scalar_one()
        await (await get_shared_server()).until(f"NOT EXISTS (SELECT FROM pg_stat_activity WHERE pid = {session})")
        await transaction.exec_driver_sql("SELECT 1")


async def test_a_session_that_was_ended_while_it_was_idle_is_replaced(postgres_url: str) -> None:
    async with open_test_store(postgres_url) as store:
        await store.ledger.append_record(record("BEFORE"))
        await end_all_sessions(postgres_url)
        await store.ledger.append_record(record("AFTER"))

        assert [line.kind for line in await store.ledger.list_records()] == ["BEFORE", "AFTER"]
