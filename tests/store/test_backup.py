"""A backup made under load has all that was confirmed and fits both kinds of database; incomplete copies are known."""

import asyncio
import os
import re
import shutil
import sqlite3
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, closing
from pathlib import Path

import pytest
from rigs.databases.stores import create_database, open_test_store
from rigs.fakes.store_values import action, record, request

from bot.core.audit.verify import ChainVerifier
from bot.core.errors import StoreUnavailable
from bot.core.ledger import ActionState
from bot.runtime.wiring import SystemClock
from bot.store.backup import back_up, restore
from bot.store.engine import Store
from bot.store.postgres import save_before_upgrade
from scripts.example_store import fill_store

KINDS = ["sqlite", pytest.param("postgres", marks=pytest.mark.postgres)]
CLOCK = SystemClock()
EARLIER = max(Path(__file__).with_name("formats").glob("*.sql"))


@pytest.fixture(params=KINDS)
async def restore_url(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[str]:
    """A new database for what is restored."""
    async with create_database(request.param, tmp_path / "elsewhere") as url:
        yield url


async def test_a_backup_under_load_has_all_that_was_confirmed(url: str, restore_url: str, tmp_path: Path) -> None:
    confirmed: list[str] = []
    enough = asyncio.Event()

    async def write_records(store: Store, worker: int) -> None:
        for number in range(1_000_000):
            name = f"w{worker}-{number}"
            await store.inbox.accept([request(name)])
            await store.ledger.add_action(action(name), record("STARTED", name))
            confirmed.append(name)
            if len(confirmed) == 20:
                enough.set()

    async with open_test_store(url) as store:
        await fill_store(store)
        async with asyncio.TaskGroup() as group:
            writers = [group.create_task(write_records(store, worker)) for worker in range(4)]
            await enough.wait()
            before = tuple(confirmed)
            await back_up(url, tmp_path / "backup.db", CLOCK)
            for writer in writers:
                writer.cancel()
    await restore(tmp_path / "backup.db", restore_url, CLOCK)

    async with open_test_store(restore_url, "another") as store:
        walk = ChainVerifier((), None, await store.audit.read_head())
        async for entry in store.audit.iter_entries():
            walk.check_entry(entry)
        assert walk.finish().total == 0
        started = {
            audit_record.action for audit_record in await store.ledger.list_records() if audit_record.kind == "STARTED"
        }
        assert set(before) <= started
        for name in (before[0], before[-1]):
            assert (await store.ledger.get_action(name)).state is ActionState.EXECUTING
        assert (await store.ledger.get_action("a3")).state is ActionState.PENDING
        assert [lock.reason for lock in await store.locks.list_active()] == ["a demo"]
        assert not await store.inbox.accept([request(name) for name in before])
        await store.ledger.add_action(action("later"), record("STARTED", "later"))  # its number is free


async def test_database_replaced_by_a_restore_is_kept_with_its_log(sqlite_url: str, tmp_path: Path) -> None:
    async with open_test_store(sqlite_url) as store:
        await store.ledger.append_record(record("SAVED"))
    await back_up(sqlite_url, tmp_path / "backup.db", CLOCK)
    async with open_test_store(sqlite_url) as store:
        await store.ledger.append_record(record("LATER"))
        with pytest.raises(StoreUnavailable, match="is already using"):
            await restore(tmp_path / "backup.db", sqlite_url, CLOCK)

    _, old = await restore(tmp_path / "backup.db", sqlite_url, CLOCK)

    async with open_test_store(sqlite_url) as store:
        assert [audit_record.kind for audit_record in await store.ledger.list_records()] == ["SAVED"]
    async with open_test_store(f"sqlite:///{old}") as store:
        assert {audit_record.kind for audit_record in await store.ledger.list_records()} == {"SAVED", "LATER"}


@pytest.mark.postgres
async def test_non_empty_server_is_not_overwritten(postgres_url: str, tmp_path: Path) -> None:
    async with open_test_store(postgres_url) as store:
        await fill_store(store)
    await back_up(postgres_url, tmp_path / "backup.db", CLOCK)

    with pytest.raises(StoreUnavailable, match="is not empty") as refused:
        await restore(tmp_path / "backup.db", postgres_url, CLOCK)

    assert "createdb" in refused.value.hint


async def test_a_file_that_was_copied_without_its_log_is_refused(sqlite_url: str, tmp_path: Path) -> None:
    file, copy = Path(sqlite_url.removeprefix("sqlite:///")), tmp_path / "copy.db"
    for life in range(2):  # new, and opened again
        async with open_test_store(sqlite_url) as store:
            await store.ledger.append_record(record(f"LIFE {life}"))
            shutil.copy(file, copy)
        for readonly in (False, True):
            with pytest.raises(
                StoreUnavailable, match=r"was copied while it was in use, without copy\.db-wal"
            ) as refused:
                async with open_test_store(f"sqlite:///{copy}", readonly=readonly):
                    pass
            assert "steersman backup" in refused.value.hint
        with pytest.raises(StoreUnavailable, match="without copy"):
            await restore(copy, f"sqlite:///{tmp_path}/restored.db", CLOCK)

    shutil.copy(file, copy)  # nobody has it open
    async with open_test_store(f"sqlite:///{copy}") as store:
        assert len(await store.ledger.list_records()) == 2


async def test_a_reader_that_stays_longer_than_the_bot_makes_no_copy_of_it(sqlite_url: str) -> None:
    reading = AsyncExitStack()
    async with open_test_store(sqlite_url) as store:
        await store.ledger.append_record(record("SEEN"))
        reader = await reading.enter_async_context(open_test_store(sqlite_url, readonly=True))
        await reader.ledger.list_records()
    await reading.aclose()

    async with open_test_store(sqlite_url) as store:
        assert [audit_record.kind for audit_record in await store.ledger.list_records()] == ["SEEN"]


async def test_the_database_of_another_program_is_refused(sqlite_url: str) -> None:
    file = Path(sqlite_url.removeprefix("sqlite:///"))
    file.parent.mkdir()
    with closing(sqlite3.connect(file)) as theirs:
        theirs.executescript(
            "CREATE TABLE alembic_version (version_num TEXT); INSERT INTO alembic_version VALUES ('0001')"
        )

    for readonly in (False, True):
        with pytest.raises(StoreUnavailable, match="belongs to another program"):
            async with open_test_store(sqlite_url, readonly=readonly):
                pass


async def test_a_copy_is_made_before_an_upgrade(sqlite_url: str) -> None:
    file = Path(sqlite_url.removeprefix("sqlite:///"))
    file.parent.mkdir()
    with closing(sqlite3.connect(file)) as older:
        older.executescript(EARLIER.read_text())

    async with open_test_store(sqlite_url) as store:
        copy = re.fullmatch(rf"{file} \(upgraded; a copy from before is in (.+)\)", store.database)
    async with open_test_store(sqlite_url) as store:
        assert store.database == str(file)

    assert copy
    with closing(sqlite3.connect(copy[1])) as backup_connection:
        assert backup_connection.execute("SELECT version_num FROM alembic_version").fetchall() == [(EARLIER.stem,)]
        assert backup_connection.execute("SELECT count(*) FROM audit").fetchone() > (0,)


@pytest.mark.postgres
async def test_the_copy_on_a_server_can_be_backed_up(postgres_url: str, tmp_path: Path) -> None:
    async with open_test_store(postgres_url) as store:
        await store.ledger.append_record(record("BEFORE"))
        async with store.audit.database.write() as transaction:
            backup_result = await save_before_upgrade(transaction, "before")
        await store.ledger.append_record(record("LATER"))

    await back_up(f"{postgres_url}?options=-csearch_path%3Dbefore", tmp_path / "backup.db", CLOCK)

    assert backup_result == "a copy from before is in the schema before"
    async with open_test_store(f"sqlite:///{tmp_path}/backup.db") as store:
        assert [audit_record.kind for audit_record in await store.ledger.list_records()] == ["BEFORE"]


async def test_a_copy_in_a_folder_that_cannot_be_written_is_read(
    sqlite_url: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file, copy = Path(sqlite_url.removeprefix("sqlite:///")), tmp_path / "shelf" / "copy.db"
    async with open_test_store(sqlite_url) as store:
        await store.ledger.append_record(record("SEEN"))
    copy.parent.mkdir()
    shutil.copy(file, copy)
    with closing(sqlite3.connect(copy)) as older:  # earlier versions left their files so
        older.execute("PRAGMA application_id = 0")
        older.execute("PRAGMA journal_mode = WAL")
    monkeypatch.setattr(os, "access", lambda *_: False)

    async with open_test_store(f"sqlite:///{copy}", readonly=True) as store:
        assert [audit_record.kind for audit_record in await store.ledger.list_records()] == ["SEEN"]
        sibling_files = list(copy.parent.iterdir())

    assert sibling_files == [copy]
