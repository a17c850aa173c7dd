"""Open a SQLite file, with the locks that allow only one process to write at a time."""

import asyncio
import fcntl
import os
import sqlite3
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from datetime import timedelta
from pathlib import Path
from typing import Final
from urllib.parse import quote

import aiosqlite
from sqlalchemy import AsyncAdaptedQueuePool, Connection, event
from sqlalchemy.ext.asyncio import AsyncEngine, create_async_engine

from bot.core.errors import StoreUnavailable
from bot.store.database import READ_ONLY_OPTION

_BUSY_TIMEOUT: Final = timedelta(seconds=5)
"""How long a lock of another program is waited for."""
_POLL_INTERVAL: Final = 0.005
"""Seconds between two looks at the lock of another process."""


@contextmanager
def claim_file(path: Path, *, shared: bool) -> Iterator[None]:
    """Create the file and its folder if needed, and lock it for this process during the block.

    `shared` users exclude only those that are not `shared`. The kernel releases the lock when the process dies. Raises
    StoreUnavailable, OSError.
    """
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    lock = os.open(f"{path}.lock", os.O_RDWR | os.O_CREAT, 0o600)
    try:
        try:
            fcntl.flock(lock, (fcntl.LOCK_SH if shared else fcntl.LOCK_EX) | fcntl.LOCK_NB)
        except BlockingIOError as error:
            holder = os.read(lock, 20).decode(errors="replace").strip()
            raise StoreUnavailable(
                f"Another Steersman{f' (process {holder})' if holder else ''} is already using {path}.",
                hint="Stop that one first; to run several, let them share a PostgreSQL (STEERSMAN_DATABASE_URL).",
            ) from error
        os.ftruncate(lock, 0)
        if not shared:
            os.write(lock, f"{os.getpid()}\n".encode())
        # Opening and closing a file that is there would drop the locks that SQLite has on it in this process
        # (https://sqlite.org/howtocorrupt.html, 2.2).
        path.touch(mode=0o600)
        yield
    finally:
        os.close(lock)


@asynccontextmanager
async def exclude_other_writers(path: Path) -> AsyncIterator[None]:
    """Keep the other processes that share a file from writing to it during the block.

    SQLite's own lock ends with a commit, and the checkpoint that may follow has another. Up to version 3.51.2 a commit
    of one process during a checkpoint of another can damage the file (https://sqlite.org/wal.html#walresetbug).
    """
    async with AsyncExitStack() as turn:
        # One waiting process holds this lock, so that a busy writer cannot starve it.
        async with _lock_file(f"{path}.next"):
            await turn.enter_async_context(_lock_file(f"{path}.turn"))
        yield


@asynccontextmanager
async def _lock_file(path: str) -> AsyncIterator[None]:
    """Hold the lock of a file that serves for nothing else. The kernel releases it when the process dies."""
    file = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        while True:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                await asyncio.sleep(_POLL_INTERVAL)
        yield
    finally:
        os.close(file)


def create_engine(path: Path, *, readonly: bool) -> AsyncEngine:
    """The engine of a file that is there."""
    # In a folder that cannot be written SQLite opens a file without a log only if told that nobody changes it.
    immutable = readonly and not os.access(path.parent, os.W_OK) and not Path(f"{path}-wal").exists()

    async def connect() -> aiosqlite.Connection:
        connection = await aiosqlite.connect(
            f"file:{quote(str(path))}?mode={'ro' if readonly else 'rw'}{'&immutable=1' if immutable else ''}",
            uri=True,
            # The driver begins transactions late and as readers, which can then fail to upgrade. So we begin them
            # explicitly.
            isolation_level=None,
            timeout=_BUSY_TIMEOUT.total_seconds(),
        )
        try:
            if readonly:
                await connection.execute("PRAGMA query_only = ON")
            else:
                await _enable_wal(connection)
            await connection.execute("PRAGMA foreign_keys = ON")
        except BaseException:
            await connection.close()
            raise
        return connection

    async_engine = create_async_engine(
        "sqlite+aiosqlite://", async_creator=connect, poolclass=AsyncAdaptedQueuePool, hide_parameters=True
    )

    @event.listens_for(async_engine.sync_engine, "begin")
    def _on_begin(connection: Connection) -> None:
        reads = readonly or connection.get_execution_options().get(READ_ONLY_OPTION)
        connection.exec_driver_sql("BEGIN" if reads else "BEGIN IMMEDIATE")

    return async_engine


async def _enable_wal(connection: aiosqlite.Connection) -> None:
    """Readers and the writer do not wait for each other, and what is committed is on the disk."""
    async with asyncio.timeout(_BUSY_TIMEOUT.total_seconds()):
        while True:
            try:
                await connection.execute("PRAGMA journal_mode = WAL")
                break
            except sqlite3.OperationalError as error:
                # Several processes may set up a new file at once, and SQLite does not wait here.
                if error.sqlite_errorcode != sqlite3.SQLITE_BUSY:
                    raise
                await asyncio.sleep(_POLL_INTERVAL)
    await connection.execute("PRAGMA synchronous = FULL")
