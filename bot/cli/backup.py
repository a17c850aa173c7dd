"""`steersman backup` and `steersman restore`: the whole database to a file, and back."""

import asyncio
from pathlib import Path

from bot.core.errors import UsageError
from bot.runtime.wiring import SystemClock
from bot.store.backup import back_up, restore


def run_backup(url: str, file: Path) -> str:
    """Copy a database to a new file, and return a summary. Raises UsageError, StoreUnavailable."""
    if file.exists():
        raise UsageError(f"{file} exists already.", hint="Name a new file for the backup.")
    if not file.absolute().parent.is_dir():
        raise UsageError(f"There is no folder {file.parent}.", hint="Create it, or name another one.")
    name = asyncio.run(back_up(url, file, SystemClock()))
    return f"{file} has all that the database {name} holds ({file.stat().st_size / 1e6:.1f} MB)."


def run_restore(url: str, file: Path) -> str:
    """Replace a database with a backup, and return a summary. Raises StoreUnavailable."""
    name, old = asyncio.run(restore(file, url, SystemClock()))
    old_file_note = f"\nWhat was there before is in {old}. Delete it when you do not need it any more." if old else ""
    return f"The database {name} now has what {file} holds.{old_file_note}"
