"""Whether a start would find its database in order, without changing anything there."""

from datetime import timedelta
from typing import Final

from sqlalchemy import text

from bot.core.clock import Clock
from bot.store.disk import check_disk
from bot.store.engine import find_sqlite_path, open_store
from bot.store.error_messages import build_unavailable_error
from bot.store.schema import SchemaOutdated

_MIN_FREE_BYTES: Final = 100_000_000  # bytes

_WRITABLE: Final = text("SELECT NOT pg_is_in_recovery() AND current_setting('default_transaction_read_only') = 'off'")


async def check_database(url: str, clock: Clock) -> str:
    """Say which database it is, and what the next start does to it. Raises StoreUnavailable."""
    path = find_sqlite_path(url)
    if path is not None and not check_disk(path, _MIN_FREE_BYTES):
        return f"{path} does not exist yet: the first start creates it."
    opening = open_store(url, owner="check", lease=timedelta(), outbox=False, clock=clock, readonly=True)
    try:
        async with opening as store:
            if path is None:
                async with store.audit.database.read() as connection:
                    if not await connection.scalar(_WRITABLE):
                        name = store.audit.database.name
                        raise build_unavailable_error(
                            name, "is read-only", "Name the primary server in STEERSMAN_DATABASE_URL."
                        )
            return f"{store.database} is in order."
    except SchemaOutdated as error:
        return f"{error.message} The next start makes them, after a copy of what is there."
