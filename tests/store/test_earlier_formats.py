"""A database of each earlier format opens with all that it holds, on SQLite and on PostgreSQL.

`formats/` has a small SQLite file of each format, as SQL, written by a program of that time (`scripts.example_store`).
"""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import pytest
from alembic import command
from rigs.databases.stores import create_database, open_test_store
from rigs.fakes.store_values import ALICE, BOB, MYAPP, NOW, SHOP
from sqlalchemy import text
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.audit.hash_chain import ALTERED
from bot.core.audit.verify import ChainVerifier
from bot.core.ledger import ActionState, AuditQuery, RevisionOutcome, RevisionRecord
from bot.core.reply import Button
from bot.core.samples import Counts
from bot.store import schema
from bot.store.engine import Store

FORMATS: Final = {path.stem: path for path in Path(__file__).with_name("formats").glob("*.sql")}
APPROVALS: Final = "0002"
LOCKS: Final = "0003"
SUBSCRIPTIONS: Final = "0006"
SAMPLES: Final = "0007"


def test_every_earlier_format_is_kept_as_an_example() -> None:
    earlier = [f"{number:04}" for number in range(1, int(schema.HEAD))]

    assert sorted(FORMATS) == earlier, (
        "write the last one with scripts.example_store, on the commit before the migration"
    )


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgres", marks=pytest.mark.postgres)])
@pytest.mark.parametrize("version", sorted(FORMATS))
async def test_a_database_of_an_earlier_format_opens_whole(
    kind: str, version: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with create_database(kind, tmp_path, migrated=False) as url:
        with closing(sqlite3.connect(tmp_path / "written.db")) as old_database:
            old_database.executescript(FORMATS[version].read_text())
            old_database.execute(
                "UPDATE actions SET lease_until = 1 WHERE lease_until > 1"
            )  # its process has died since
            old_database.commit()
            if kind == "sqlite":
                path = Path(url.removeprefix("sqlite:///"))
                path.parent.mkdir()
                with closing(sqlite3.connect(path)) as file:
                    old_database.backup(file)
            else:
                with monkeypatch.context() as patch:
                    await copy_to_server(old_database, url, version, patch)

        async with open_test_store(url) as store:
            assert "upgraded; a copy from before is in" in store.database
            await assert_data_preserved(store, version)


async def copy_to_server(old_database: sqlite3.Connection, url: str, version: str, patch: pytest.MonkeyPatch) -> None:
    """Make the tables of a format on a server, and fill them with the rows of a file."""
    upgrade = command.upgrade
    patch.setattr(schema, "HEAD", version)
    patch.setattr(command, "upgrade", lambda config, _: upgrade(config, version))
    async with open_test_store(url) as store, store.audit.database.write() as transaction:
        await transaction.execute(text("DELETE FROM chain_head"))
        names = {str(name) for (name,) in old_database.execute("SELECT name FROM sqlite_schema WHERE type = 'table'")}
        for table in ("actions", *sorted(names - {"actions", "alembic_version"})):
            await copy_table(old_database, transaction, table)


async def copy_table(old_database: sqlite3.Connection, transaction: AsyncConnection, table: str) -> None:
    # Without those that the database makes from others.
    columns = [name for (name,) in old_database.execute("SELECT name FROM pragma_table_info(?)", [table])]
    rows = old_database.execute(f"SELECT {', '.join(columns)} FROM {table}")  # noqa: S608 - ours
    insert = f"INSERT INTO {table} ({', '.join(columns)}) VALUES ({', '.join(f':{name}' for name in columns)})"  # noqa: S608 - ours
    for row in rows:
        await transaction.execute(text(insert), dict(zip(columns, row, strict=True)))
    if "seq" in columns and table not in ("audit", "chain_head"):
        counter = f"SELECT setval(pg_get_serial_sequence('{table}', 'seq'), (SELECT max(seq) FROM {table}))"  # noqa: S608 - ours
        await transaction.execute(text(counter))


async def assert_data_preserved(store: Store, version: str) -> None:
    ledger = store.ledger
    done = await ledger.get_action("a1")
    assert (done.state, done.actor, done.result, done.targets) == (ActionState.DONE, ALICE, "rolled out", (MYAPP,))
    last = [action_record.id for action_record in await ledger.list_changes(MYAPP, newest=9)]
    assert sorted(last) == (["a1", "a2", "a4"] if version >= APPROVALS else ["a1", "a2"])
    assert [action_record.id for action_record in await ledger.claim_orphans(9)] == ["a2"]
    assert await ledger.list_revision_records("uid-1") == (
        RevisionRecord("uid-1", "myapp-1", RevisionOutcome.ROLLED_OUT, NOW, ALICE, "a1"),
    )
    button = await ledger.get_button("r1.f0d62926f1cd")
    assert button == Button("Undo", "undo myapp", id="r1.f0d62926f1cd")
    assert [request.id for request in await store.inbox.claim(9)] == ["r2", "r3"]
    [waits] = await store.outbox.claim_due(9)
    assert (waits.message.reply.headline, waits.handle) == ("✓ myapp v2 läuft.", "1700000000.000100 C1")

    records = await ledger.list_records()
    assert [(record.kind, record.actor) for record in records[:4]] == [
        ("STARTED", ALICE),
        ("DONE", ALICE),
        ("STARTED", ALICE),
        ("DENIED", BOB),
    ]
    chain = ChainVerifier(head=await store.audit.read_head())
    for entry in await store.audit.list_entries():
        chain.check_entry(entry)
    findings = chain.finish()
    assert [audit_record.kind for audit_record in await ledger.list_records(AuditQuery(actor="bob"))] == ["DENIED"]
    assert [
        audit_record.kind for audit_record in await ledger.list_records(AuditQuery(word="myapp", whole_actions=True))
    ] == [record.kind for record in records]
    assert (findings.total, findings.records) == (0, len(records))

    if version >= APPROVALS:
        [pending] = await ledger.list_pending(9)
        assert (pending.id, pending.approvers, pending.expires) == ("a3", "@bob", datetime(2099, 1, 1, tzinfo=UTC))
        assert [action_record.break_glass for action_record in await ledger.list_unreviewed(9)] == ["The shop is down."]
    if version >= LOCKS:
        assert [
            (change_lock.place, change_lock.name, change_lock.owner) for change_lock in await store.locks.list_active()
        ] == [(SHOP, "myapp", ALICE)]
    if version >= SUBSCRIPTIONS:
        assert [subscription.schedule.description for subscription in await store.subscriptions.list_active()] == [
            "daily at 09:00, Europe/Berlin"
        ]
    if version >= SAMPLES:
        assert [
            (sampled_hour.samples, sampled_hour.namespaces)
            for sampled_hour in await store.samples.list_hours("dev", NOW)
        ] == [(12, {"shop": Counts(3, 1)})]
    await ledger.append_record(records[0])
    assert (await store.audit.read_head()).seq == len(records) + 1


async def test_a_record_that_was_overwritten_keeps_no_database_from_opening(sqlite_url: str) -> None:
    path = Path(sqlite_url.removeprefix("sqlite:///"))
    path.parent.mkdir()
    with closing(sqlite3.connect(path)) as file:
        file.executescript(FORMATS[max(FORMATS)].read_text())
        file.executescript("DROP TRIGGER audit_no_update; UPDATE audit SET content = 'not json' WHERE seq = 2")

    async with open_test_store(sqlite_url) as store:
        altered = [entry.seq for entry in await store.audit.list_entries() if entry.record.kind == ALTERED]

    assert altered == [2]
