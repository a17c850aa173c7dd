"""Check a database's schema version, and migrate it to the newest."""

from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Final

from sqlalchemy import Connection, inspect, text
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.errors import StoreUnavailable
from bot.store.database import NO_DEADLINES, Database
from bot.store.error_messages import build_unavailable_error
from bot.store.tables import chain_head

HEAD: Final = "0009"
"""The newest migration. Their names grow with their order."""

# Any number, as long as no other program takes it for its own lock in this database.
_ADVISORY_LOCK: Final = 0x57EE25A4


async def check_version(database: Database) -> None:
    """Make sure that the schema is the one of this program. Raises StoreUnavailable, also for an older one."""
    async with database.read() as connection:
        version = await _read_version(database, connection)
    if version == HEAD:
        return
    if version > HEAD:
        raise build_unavailable_error(
            database.name,
            "was made by a newer version of Steersman",
            "Run that version, or give this one a database of its own: a newer schema cannot be taken back.",
        )
    raise SchemaOutdated(
        f"The database {database.name} has no tables of this version yet.",
        hint="Start Steersman once: it makes them.",
    )


async def migrate(database: Database, save: Callable[[AsyncConnection, str], Awaitable[str]]) -> str:
    """Bring the schema to the newest version: all of it or nothing, by one process while the others wait.

    It takes as long as it needs. `save` copies the database under a name before an upgrade changes it, and says where
    the copy is. Returns what was done, "" for nothing. Raises StoreUnavailable.
    """
    migration_note = ""
    try:
        await check_version(database)
    except SchemaOutdated:
        async with database.write(no_deadline=True) as transaction:
            if transaction.dialect.name == "postgresql":
                await _lock_for_migration(transaction, round(database.timeout.total_seconds() * 1000))
            version = await _read_version(database, transaction)
            if version < HEAD:  # another process may have done it while this one waited
                name = f"before_{HEAD}_{database.clock.now():%Y%m%d_%H%M%S}"
                migration_note = f"upgraded; {await save(transaction, name)}" if version else "new"
                await transaction.run_sync(_run_migrations)
        await check_version(database)
    return migration_note


async def _lock_for_migration(transaction: AsyncConnection, milliseconds: int) -> None:
    """Wait until no other process migrates this PostgreSQL, without any of the deadlines that it may have."""
    await transaction.execute(text(NO_DEADLINES))
    await transaction.execute(text(f"SELECT pg_advisory_xact_lock({_ADVISORY_LOCK})"))
    # Do not wait long for a table that another session locks: all its readers would wait behind us.
    await transaction.execute(text(f"SELECT set_config('lock_timeout', '{milliseconds}', true)"))


class SchemaOutdated(StoreUnavailable):
    """The schema is older than this program."""


async def _read_version(database: Database, connection: AsyncConnection) -> str:
    """The newest migration that the database has seen; "" for a new one. Raises StoreUnavailable for a foreign one."""
    tables = await connection.run_sync(lambda sync_connection: inspect(sync_connection).get_table_names())
    if not tables:
        return ""
    if chain_head.name not in tables:
        raise build_unavailable_error(
            database.name,
            "belongs to another program",
            "Give Steersman a database of its own, and name that in STEERSMAN_DATABASE_URL.",
        )
    return (await connection.execute(text("SELECT max(version_num) FROM alembic_version"))).scalar() or ""


def _run_migrations(connection: Connection) -> None:
    from alembic import command  # half a second, for the one start that needs it
    from alembic.config import Config

    config = Config()
    # Alembic reads `%` as the start of a variable.
    config.set_main_option("script_location", str(Path(__file__).with_name("migrations")).replace("%", "%%"))
    config.attributes["connection"] = connection
    command.upgrade(config, "head")
