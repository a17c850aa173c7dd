"""Backup and restore: one SQLite file with all rows, whichever database they come from and go to.

So a backup also moves a bot from SQLite to PostgreSQL, and `steersman audit` reads it like any other database.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

from sqlalchemy import Column, Select, Table, delete, func, insert, select, text

from bot.core.clock import Clock
from bot.core.errors import StoreUnavailable
from bot.store import sqlite
from bot.store.database import NO_DEADLINES, Database
from bot.store.engine import find_sqlite_path, open_store, require_file
from bot.store.error_messages import translate_errors
from bot.store.sqlite_copies import check_log, copy_file
from bot.store.tables import chain_head, metadata

_BATCH_SIZE: Final = 1_000  # rows


async def back_up(url: str, file: Path, clock: Clock) -> str:
    """Write all that a database holds now to a new file, also while Steersman runs. Returns the database's name.

    Raises StoreUnavailable.
    """
    path = find_sqlite_path(url)
    with translate_errors(str(file)):
        if path is not None:
            require_file(path)
            check_log(path)
            await asyncio.to_thread(copy_file, path, file)
            return str(path)
        with TemporaryDirectory(prefix=".backup-", dir=file.parent) as folder:
            temporary_copy = Path(folder, "copy.db")
            async with _open_database(url, clock, readonly=True) as source:
                async with _open_database(f"sqlite:///{temporary_copy}", clock) as target:
                    await _copy_rows(source, target)
                copy_file(temporary_copy, file)
                return source.name


async def restore(file: Path, url: str, clock: Clock) -> tuple[str, Path | None]:
    """Replace a database with a backup. A PostgreSQL database must be new or empty.

    Returns the database's name and where the SQLite file is that was there. Raises StoreUnavailable; then the database
    is as it was.
    """
    path = find_sqlite_path(url)
    with translate_errors(str(file)):
        check_log(file)
        if path is not None:
            path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with TemporaryDirectory(prefix=".restore-", dir=path and path.parent) as folder:
            copy = Path(folder, "copy.db")
            await asyncio.to_thread(copy_file, file, copy)
            async with _open_database(f"sqlite:///{copy}", clock) as source:  # which also upgrades it
                if path is None:
                    async with _open_database(url, clock) as target:
                        await _copy_rows(source, target)
                        return target.name, None
            return str(path), _replace_file(path, copy, f"{clock.now():%Y%m%d_%H%M%S}")


def _replace_file(path: Path, copy: Path, now: str) -> Path | None:
    """Put a file in the place of another one, which is kept with its log. Returns where that is, if there was one."""
    with sqlite.claim_file(path, shared=False):
        old = path.with_name(f"{path.stem}_before_restore_{now}{path.suffix}")
        has_content = path.stat().st_size > 0
        if has_content:
            path.rename(old)
        for suffix in ("-wal", "-shm"):  # SQLite would read a log that is left as that of the new file
            with suppress(FileNotFoundError):
                Path(f"{path}{suffix}").rename(f"{old}{suffix}")
        copy.replace(path)
        return old if has_content else None


async def _copy_rows(source: Database, target: Database) -> None:
    """Copy all tables of one moment into an empty database, in one transaction."""
    async with source.snapshot() as old, target.write(no_deadline=True) as new:
        if target.engine.dialect.name == "postgresql":
            await new.execute(text(NO_DEADLINES))
        for table in metadata.sorted_tables:
            if table is chain_head:
                await new.execute(delete(table))  # a new database already has its first row
            elif (await new.execute(select(table).limit(1))).first():
                raise StoreUnavailable(
                    f"The database {target.name} is in use: its table {table.name} is not empty.",
                    hint="Create a new one (createdb), and name that in STEERSMAN_DATABASE_URL.",
                )
            columns = [column for column in table.columns if column.computed is None]
            rows = await old.stream(select(*columns))
            async for batch in rows.mappings().partitions(_BATCH_SIZE):
                await new.execute(insert(table), [dict(row) for row in batch])
            if target.engine.dialect.name == "postgresql" and (counter := table.autoincrement_column) is not None:
                await new.execute(_advance_sequence(table, counter))


def _advance_sequence(table: Table, column: Column[Any]) -> Select[Any]:
    """Advance PostgreSQL's sequences past the copied rows."""
    return select(func.setval(func.pg_get_serial_sequence(table.name, column.name), func.max(column)))


@asynccontextmanager
async def _open_database(url: str, clock: Clock, *, readonly: bool = False) -> AsyncIterator[Database]:
    opening = open_store(url, owner="backup", lease=timedelta(), outbox=False, clock=clock, readonly=readonly)
    async with opening as store:
        yield store.audit.database
