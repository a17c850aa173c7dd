"""The SQLite file: private to its owner, one process at a time, safe against kill -9, with clear errors."""

import asyncio
import os
import sqlite3
import stat
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, closing
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.child import run_child
from rigs.databases.stores import SqlStores, open_sql_stores, open_test_store
from rigs.fakes.store_values import action, record, request
from sqlalchemy import event
from sqlalchemy.engine.interfaces import DBAPIConnection
from sqlalchemy.util import await_only

from bot.core.errors import StoreUnavailable
from bot.store import sqlite

KILLS = 30 if os.environ.get("STEERSMAN_SOAK") else 3


def get_path(url: str) -> Path:
    return Path(url.removeprefix("sqlite:///"))


async def test_the_file_and_its_folder_are_its_owners_alone(sqlite_url: str) -> None:
    async with open_test_store(sqlite_url) as store:
        await store.ledger.append_record(record())
        folder = get_path(sqlite_url).parent
        modes = {path.name: stat.S_IMODE(path.stat().st_mode) for path in (folder, *folder.iterdir())}

    assert modes.pop("state") == 0o700
    assert {"steersman.db", "steersman.db-wal", "steersman.db.lock"} <= modes.keys()
    assert set(modes.values()) == {0o600}


async def test_confirmed_write_is_on_disk(sqlite_url: str) -> None:
    async with open_sql_stores(sqlite_url) as stores, stores.database.read() as connection:
        pragmas = [
            (await connection.exec_driver_sql(f"PRAGMA {name}")).scalar_one()
            for name in ("journal_mode", "synchronous", "foreign_keys", "busy_timeout")
        ]

    assert pragmas == ["wal", 2, 1, 5000]  # 2: FULL


WRITES_UNTIL_KILLED = """
import asyncio, sys
from rigs.fakes.store_values import action, record, request
from rigs.databases.stores import open_test_store

async def main(url, life):
    async with open_test_store(url, life) as store:
        async def work(worker):
            number = 0
            while True:
                number += 1
                name = f"{life}-{worker}-{number}"
                await store.inbox.accept([request(name)])
                await store.ledger.add_action(action(name), record("STARTED", name))
                print(name, flush=True)
        await asyncio.gather(*(work(worker) for worker in range(4)))

asyncio.run(main(*sys.argv[1:]))
"""


async def test_kill_9_loses_nothing_that_was_confirmed(sqlite_url: str) -> None:
    confirmed: list[str] = []
    for life in range(KILLS):
        async with run_child(WRITES_UNTIL_KILLED, sqlite_url, str(life)) as writer:
            confirmed += [await writer.line() for _ in range(10 + life % 7)]
            confirmed += await writer.kill()

    async with open_test_store(sqlite_url) as store:
        begun = [line.action for line in await store.ledger.list_records()]
        assert set(confirmed) <= set(begun)
        assert len(begun) == len(set(begun)) == (await store.audit.read_head()).seq
        assert set(confirmed) <= {request.id for request in await store.inbox.claim(100_000)}
        assert set(begun) == {action_record.id for action_record in await store.ledger.claim_orphans(100_000)}


HOLDS_THE_FILE = """
import asyncio, sys, time
from rigs.databases.stores import open_test_store

async def main():
    async with open_test_store(sys.argv[1], "first"):
        print("open", flush=True)
        time.sleep(60)

asyncio.run(main())
"""


async def test_a_second_process_on_one_file_is_refused_until_the_first_is_dead(sqlite_url: str) -> None:
    async with run_child(HOLDS_THE_FILE, sqlite_url) as first:
        assert await first.line() == "open"
        with pytest.raises(StoreUnavailable) as refused:
            async with open_test_store(sqlite_url):
                pass
        assert f"Another Steersman (process {first.pid}) is already using" in refused.value.message
        assert "PostgreSQL" in refused.value.hint

        async with open_test_store(sqlite_url, readonly=True) as reader:
            assert await reader.ledger.list_records() == ()

    async with open_test_store(sqlite_url):
        pass


async def test_processes_that_share_a_file_admit_only_each_other(sqlite_url: str) -> None:
    async with (
        open_test_store(sqlite_url, "one", shared=True) as store,
        open_test_store(sqlite_url, "two", shared=True) as two,
    ):
        held = await store.ledger.add_action(action())
        await asyncio.gather(*(store.ledger.append_record(record()) for store in (store, two) * 10))
        with pytest.raises(StoreUnavailable, match="Another Steersman is already using"):
            async with open_test_store(sqlite_url):
                pass
        async with open_test_store(sqlite_url, "three", shared=True) as three:
            assert await three.ledger.claim_orphans(9) == ()  # the living keep what they hold
        await store.ledger.confirm_lease(held)

    async with open_test_store(sqlite_url):
        with pytest.raises(StoreUnavailable, match=f"process {os.getpid()}"):
            async with open_test_store(sqlite_url, shared=True):
                pass


async def test_a_process_that_shares_a_file_writes_only_when_the_checkpoint_of_another_is_over(sqlite_url: str) -> None:
    # SQLite itself would let it write: its lock ends with the commit.
    async with open_test_store(sqlite_url, shared=True, within=0.3) as store:
        async with sqlite.exclude_other_writers(get_path(sqlite_url)):
            with pytest.raises(StoreUnavailable, match="did not answer in time"):
                await store.ledger.append_record(record("LOST"))
        await store.ledger.append_record(record("KEPT"))

        assert [line.kind for line in await store.ledger.list_records()] == ["KEPT"]


async def test_a_file_is_still_its_writers_alone_when_the_commit_is_done(sqlite_url: str) -> None:
    async def is_free() -> bool:
        try:
            async with asyncio.timeout(0), sqlite.exclude_other_writers(get_path(sqlite_url)):
                return True
        except TimeoutError:
            return False

    free: list[bool] = []
    async with open_test_store(sqlite_url, shared=True) as store:
        engine = store.audit.database.engine.sync_engine
        event.listen(engine, "checkin", lambda *_: free.append(await_only(is_free())))
        await store.ledger.append_record(record())
        free_count = len(free)

        assert free_count
        assert not any(free)
        assert await is_free()


SHARES_UNTIL_KILLED = WRITES_UNTIL_KILLED.replace(
    "open_test_store(url, life)", "open_test_store(url, life, shared=True)"
)


async def test_a_shared_file_is_whole_after_all_its_processes_were_killed(sqlite_url: str) -> None:
    async with open_test_store(sqlite_url):
        pass
    confirmed: list[str] = []
    async with AsyncExitStack() as stack:
        writers = [
            await stack.enter_async_context(run_child(SHARES_UNTIL_KILLED, sqlite_url, str(n))) for n in range(2)
        ]
        for writer in writers:
            confirmed += [await writer.line() for _ in range(10)]
        for writer in writers:
            confirmed += await writer.kill()

    with closing(sqlite3.connect(get_path(sqlite_url))) as connection:
        assert connection.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    async with open_test_store(sqlite_url) as store:
        assert set(confirmed) <= {line.action for line in await store.ledger.list_records()}


async def test_a_second_store_in_one_process_does_not_release_what_the_first_has_locked(sqlite_url: str) -> None:
    reader_script = (
        "import sqlite3, sys; print(sqlite3.connect(sys.argv[1]).execute('SELECT count(*) FROM audit').fetchone())"
    )
    async with open_test_store(sqlite_url, shared=True) as store:
        async with open_test_store(sqlite_url, shared=True):
            await store.ledger.append_record(record())
        async with run_child(reader_script, str(get_path(sqlite_url))) as visitor:
            assert await visitor.line() == "(1,)"
            await visitor.process.wait()

        # A visitor that finds no lock believes that it is the last one, and removes the log.
        assert get_path(f"{sqlite_url}-wal").exists()


async def test_leases_of_a_dead_process_are_free_at_once(sqlite_url: str) -> None:
    async with open_test_store(sqlite_url, "dead") as store:
        await store.ledger.add_action(action())
        await store.inbox.accept([request("r1")])
        await store.inbox.claim(1)

    async with open_test_store(sqlite_url, "alive") as store:
        assert [action_record.id for action_record in await store.ledger.claim_orphans(9)] == ["a1"]
        assert await store.inbox.claim(9) == (request("r1"),)


async def test_file_locked_by_another_program_is_reported(sqlite_url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sqlite, "_BUSY_TIMEOUT", timedelta(milliseconds=50))
    async with open_test_store(sqlite_url) as store:
        with closing(sqlite3.connect(get_path(sqlite_url))) as other:
            other.execute("BEGIN IMMEDIATE")
            with pytest.raises(StoreUnavailable, match="locked by another program") as locked:
                await store.inbox.accept([request()])
            other.rollback()
        assert await store.inbox.accept([request()]) == (request(),)

    assert "Close whatever else" in locked.value.hint


async def test_unwritable_file_is_reported(sqlite_url: str) -> None:
    async with open_sql_stores(sqlite_url) as stores:
        readonly = sqlite.create_engine(get_path(sqlite_url), readonly=True)
        me = SqlStores(replace(stores.database, engine=readonly)).of("me")
        with pytest.raises(StoreUnavailable, match="it is read-only") as refused:
            await me.ledger.append_record(record())
        await readonly.dispose()

    assert "rights" in refused.value.hint


@asynccontextmanager
async def limit_pages(pages: int, stores: SqlStores) -> AsyncIterator[None]:
    """A disk that is full when the file has so many pages."""

    def limited(connection: DBAPIConnection, _: object) -> None:
        connection.cursor().execute(f"PRAGMA max_page_count = {pages}")

    engine = stores.database.engine
    event.listen(engine.sync_engine, "connect", limited)
    await engine.dispose()  # the next connections are limited
    yield
    event.remove(engine.sync_engine, "connect", limited)
    await engine.dispose()


async def test_full_disk_is_reported_and_loses_no_confirmed_write(sqlite_url: str) -> None:
    async with open_sql_stores(sqlite_url) as stores:
        me = stores.of("me")
        confirmed: list[str] = []

        async def fill() -> None:
            for number in range(1000):
                await me.ledger.add_action(action(f"a{number}"), record("STARTED", f"a{number}"))
                confirmed.append(f"a{number}")

        async with limit_pages(40, stores):
            with pytest.raises(StoreUnavailable, match="the disk is full") as full:
                await fill()
            assert "Make room" in full.value.hint
            assert confirmed
            assert [line.action for line in await me.ledger.list_records()] == confirmed
        await me.ledger.append_record(record("AFTER", "after"))

        assert [line.action for line in await me.ledger.list_records()] == [*confirmed, "after"]
        assert (await me.ledger.get_action(confirmed[-1])).id == confirmed[-1]


def overwrite_file(path: Path) -> None:
    path.write_bytes(os.urandom(path.stat().st_size))


def overwrite_all_but_the_head(path: Path) -> None:
    content = path.read_bytes()
    path.write_bytes(content[:4096] + os.urandom(len(content) - 4096))


def truncate_file(path: Path) -> None:
    os.truncate(path, 5 * 4096)


@pytest.mark.parametrize("damage", [overwrite_file, overwrite_all_but_the_head, truncate_file])
async def test_damaged_file_is_reported(sqlite_url: str, damage: Callable[[Path], None]) -> None:
    async with open_test_store(sqlite_url) as store:
        await asyncio.gather(*(store.ledger.append_record(record(f"K{number}")) for number in range(200)))
    damage(get_path(sqlite_url))

    with pytest.raises(StoreUnavailable, match="is damaged") as damaged:
        await read_all(sqlite_url)

    assert "backup" in damaged.value.hint


async def read_all(url: str) -> None:
    async with open_test_store(url) as store:
        await store.ledger.list_records()
