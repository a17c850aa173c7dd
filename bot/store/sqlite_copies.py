"""Copies of a SQLite file: make one while the file is in use, and recognise one that was copied without its log."""

import asyncio
import os
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Final
from urllib.parse import quote

from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.errors import StoreUnavailable

_APPLICATION_ID: Final = int.from_bytes(b"Strs")
"""The `application_id` of a file whose write-ahead log is moved into it when Steersman closes it.

Its `user_version` is the file's own number on its disk, which a copy does not have.
"""


def check_log(path: Path) -> None:
    """Raise StoreUnavailable for a file that was copied while it was in use, without its write-ahead log."""
    if not path.exists() or Path(f"{path}-wal").exists():
        return
    with path.open("rb") as file:
        header = file.read(72)
    # https://sqlite.org/fileformat.html: the version to write with is 2 for a file with a log.
    uses_wal, marks = header[18:19] == b"\2", (int.from_bytes(header[68:72]), int.from_bytes(header[60:64]))
    if uses_wal and marks[0] == _APPLICATION_ID and marks != _compute_marks(path):
        log = f"{path.name}-wal"
        raise StoreUnavailable(
            f"The database {path} was copied while it was in use, without {log}: its newest changes are missing.",
            hint="Copy both files, or make the copy with `steersman backup`. If another program has moved the log into "
            f"the file since, `touch {log}` lets Steersman start.",
        )


@contextmanager
def merge_log_on_exit(path: Path) -> Iterator[Callable[[], None]]:
    """Move the log into the file when its one process closes it. Enter it before the engine connects.

    The yielded function marks the file as in use, so that `check_log` can tell an incomplete copy from a closed file.
    """

    def mark_in_use() -> None:
        with suppress(sqlite3.OperationalError):  # another program is in the way: then copies are not checked
            names, marks = ("application_id", "user_version"), _compute_marks(path)
            if tuple(connection.execute(f"PRAGMA {name}").fetchone()[0] for name in names) != marks:
                for name, value in zip(names, marks, strict=True):
                    connection.execute(f"PRAGMA {name} = {value}")
                connection.execute("PRAGMA wal_checkpoint")  # a copy of the file alone shall have the marks

    with closing(sqlite3.connect(path, isolation_level=None)) as connection:
        try:
            yield mark_in_use
        finally:
            with suppress(sqlite3.Error):  # a reader is connected, or the disk is full: the log stays beside the file
                connection.execute("PRAGMA journal_mode = DELETE")


def _compute_marks(path: Path) -> tuple[int, int]:
    return _APPLICATION_ID, path.stat().st_ino & 0x7FFF_FFFF


def copy_file(source: Path, target: Path) -> None:
    """Copy what is committed in a file to a new one, also while others write. Raises sqlite3.Error, OSError."""
    os.close(os.open(target, os.O_CREAT | os.O_EXCL, 0o600))
    try:
        with (
            closing(sqlite3.connect(f"file:{quote(str(source))}?mode=ro", uri=True)) as old,
            closing(sqlite3.connect(target, isolation_level=None)) as new,
        ):
            old.backup(new)
            new.execute("PRAGMA journal_mode = DELETE")
            new.execute("PRAGMA application_id = 0")
    except BaseException:
        target.unlink()
        raise


async def save_before_upgrade(path: Path, _transaction: AsyncConnection, name: str) -> str:
    """Copy a file beside itself; says where."""
    copy = path.with_name(f"{path.stem}_{name}{path.suffix}")
    await asyncio.to_thread(copy_file, path, copy)
    return f"a copy from before is in {copy}"
