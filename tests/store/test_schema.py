"""The schema is created once, by one of many processes. Newer schemas and newer values are refused."""

import asyncio
import time
from pathlib import Path

import pytest
from alembic.autogenerate import compare_metadata
from alembic.config import Config
from alembic.migration import MigrationContext
from alembic.script import ScriptDirectory
from rigs.bots.child import run_child
from rigs.databases.postgres import get_shared_server
from rigs.databases.stores import MORE_THAN_A_LEASE, SqlStores, open_sql_stores, open_test_store
from rigs.fakes.store_values import action, message, record, request
from sqlalchemy import Connection, text
from sqlalchemy.util import await_only

from bot.core.errors import StoreUnavailable
from bot.store import schema
from bot.store.tables import metadata

MIGRATIONS = Path(schema.__file__).with_name("migrations")


async def test_migrations_match_the_table_definitions(sql: SqlStores) -> None:
    def differences(connection: Connection) -> list[object]:
        return list(compare_metadata(MigrationContext.configure(connection), metadata))

    async with sql.database.read() as connection:
        assert await connection.run_sync(differences) == []


def test_the_newest_migration_is_the_one_that_the_program_looks_for() -> None:
    config = Config()
    config.set_main_option("script_location", str(MIGRATIONS))
    revisions = [migration.revision for migration in ScriptDirectory.from_config(config).walk_revisions()]

    assert revisions[0] == schema.HEAD
    assert revisions == sorted(revisions, reverse=True)


STARTS = """
import asyncio, sys
from rigs.databases.stores import open_test_store

async def main():
    async with open_test_store(sys.argv[1]):
        print("alembic" in sys.modules)

asyncio.run(main())
"""


async def test_a_usual_start_does_not_even_load_the_migrations(sqlite_url: str) -> None:
    loaded = []
    for _ in range(2):
        async with run_child(STARTS, sqlite_url) as start:
            loaded.append(await start.line())

    assert loaded == ["True", "False"]


@pytest.mark.postgres
async def test_only_one_concurrent_start_migrates_an_empty_server() -> None:
    async def start(owner: str) -> None:
        async with open_test_store(url, owner) as store:
            await store.ledger.append_record(record(owner))

    async with (await get_shared_server()).database(migrated=False) as url:
        await asyncio.gather(*(start(f"p{n}") for n in range(6)))

        async with open_test_store(url) as store:
            assert len(await store.ledger.list_records()) == 6


async def test_only_one_process_migrates_a_new_shared_file(sqlite_url: str) -> None:
    async def start(owner: str) -> None:
        async with open_test_store(sqlite_url, owner, shared=True) as store:
            await store.ledger.append_record(record(owner))

    await asyncio.gather(*(start(f"p{n}") for n in range(6)))

    async with open_test_store(sqlite_url) as store:
        assert len(await store.ledger.list_records()) == 6


async def test_a_migration_that_breaks_off_leaves_nothing_behind(
    sqlite_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def breaks_off(connection: Connection) -> None:
        upgrade(connection)
        raise OSError(28, "No space left on device")

    upgrade = schema._run_migrations
    with monkeypatch.context() as patch:
        patch.setattr(schema, "_run_migrations", breaks_off)
        with pytest.raises(StoreUnavailable, match="disk is full"):
            async with open_test_store(sqlite_url):
                pass

    async with open_test_store(sqlite_url) as store:
        assert await store.ledger.list_records() == ()


async def test_a_migration_may_take_longer_than_any_deadline_and_the_others_wait_for_it(
    new_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def slow(connection: Connection) -> None:
        if connection.dialect.name == "sqlite":
            driver = connection.connection.driver_connection
            await_only(driver.create_function("pg_sleep", 1, time.sleep))
        connection.exec_driver_sql("SELECT pg_sleep(1.5)")  # a deadline passes by time alone
        upgrade(connection)

    async def start(owner: str) -> None:
        async with open_test_store(new_url, owner, shared=True, within=1) as store:
            await store.ledger.append_record(record(owner))

    upgrade = schema._run_migrations
    monkeypatch.setattr(schema, "_run_migrations", slow)
    if new_url.startswith("postgresql"):
        for setting in ("statement_timeout = 500", "lock_timeout = 500"):
            name = new_url.rpartition("/")[2]
            await (await get_shared_server()).sql(f"ALTER DATABASE {name} SET {setting}")

    await asyncio.gather(start("p1"), start("p2"))

    async with open_test_store(new_url) as store:
        assert len(await store.ledger.list_records()) == 2


@pytest.mark.postgres
async def test_a_migration_does_not_wait_for_long_for_a_table_that_another_session_locks(
    postgres_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Everybody who reads the table would wait behind it.
    monkeypatch.setattr(schema, "_run_migrations", lambda connection: connection.exec_driver_sql("DROP TABLE audit"))
    async with open_sql_stores(postgres_url) as stores:
        async with stores.database.write() as transaction:
            await transaction.execute(text("UPDATE alembic_version SET version_num = '0000'"))
        async with stores.database.write() as transaction:
            await transaction.execute(text("SELECT * FROM audit"))
            with pytest.raises(StoreUnavailable, match="is locked by another session"):
                async with open_test_store(postgres_url, within=1):
                    pass


async def test_a_newer_schema_is_refused_by_writers_and_readers(url: str) -> None:
    async with open_sql_stores(url) as stores, stores.database.write() as transaction:
        await transaction.execute(text("UPDATE alembic_version SET version_num = '9999'"))

    for readonly in (False, True):
        with pytest.raises(StoreUnavailable, match="made by a newer version of Steersman") as refused:
            async with open_test_store(url, readonly=readonly):
                pass
        assert "Run that version" in refused.value.hint


async def test_an_older_schema_is_not_touched_by_a_reader(url: str) -> None:
    async with open_sql_stores(url) as stores, stores.database.write() as transaction:
        await transaction.execute(text("UPDATE alembic_version SET version_num = '0000'"))

    with pytest.raises(StoreUnavailable, match="has no tables of this version yet"):
        async with open_test_store(url, readonly=True):
            pass


async def test_a_reader_reads_while_the_bot_runs_and_writes_nothing(url: str) -> None:
    async with open_test_store(url) as store, open_test_store(url, readonly=True) as reader:
        await store.ledger.append_record(record("SEEN"))

        assert [line.kind for line in await reader.ledger.list_records()] == ["SEEN"]
        with pytest.raises(StoreUnavailable, match="read-only"):
            await reader.ledger.append_record(record())


async def test_values_of_a_newer_version_are_left_alone(sql: SqlStores) -> None:
    me = sql.of("me")
    await me.ledger.add_action(action("a1"))
    await me.ledger.add_action(action("a2"))
    await me.inbox.accept([request("r1"), request("r2")])
    await me.outbox.post(message(key="r8", channel="C1"))
    await me.outbox.post(message(key="r9", channel="C2"))
    async with sql.database.write() as transaction:
        for table, row in (("actions", "id = 'a1'"), ("inbox", "id = 'r1'"), ("outbox", "key = 'r8'")):
            newer = f"UPDATE {table} SET content = '{{\"later\":1,' || substr(content, 2) WHERE {row}"  # noqa: S608 - ours
            await transaction.exec_driver_sql(newer)
    await sql.pass_time(MORE_THAN_A_LEASE)

    assert [action_record.id for action_record in await me.ledger.claim_orphans(9)] == ["a2"]
    assert [request.id for request in await me.inbox.claim(9)] == ["r2"]
    assert [outgoing_message.message.key for outgoing_message in await me.outbox.claim_due(9)] == ["r9"]
    with pytest.raises(StoreUnavailable, match="does not understand") as refused:
        await me.ledger.get_action("a1")
    assert "newest version" in refused.value.hint
