"""Connect to a PostgreSQL server, and set for each transaction what its database may set differently by default."""

from datetime import timedelta
from typing import Final

from sqlalchemy import URL, Connection, ExceptionContext, event, inspect, text
from sqlalchemy.ext.asyncio import AsyncConnection, AsyncEngine, create_async_engine

from bot.core.errors import StoreUnavailable
from bot.store.database import MAX_CONNECTIONS

_READ_ONLY: Final = "25006"


def create_engine(url: URL, *, readonly: bool, timeout: timedelta) -> AsyncEngine:
    """Return the engine for a server. Raises StoreUnavailable if the driver is not installed."""
    try:
        import psycopg  # noqa: F401 - SQLAlchemy's driver; it is an extra, so asked for by name
    except ImportError as error:
        raise StoreUnavailable(
            "PostgreSQL needs a driver that is not installed.", hint="pip install 'steersman[postgres]'"
        ) from error
    async_engine = create_async_engine(
        url.set(drivername="postgresql+psycopg"),
        connect_args={
            # Behind PgBouncer a prepared statement may meet a server connection that does not know it.
            "prepare_threshold": None,
            "connect_timeout": max(2, round(timeout.total_seconds())),
            # A peer that vanished without a word is noticed within seconds, not hours.
            "keepalives_idle": 10,
            "keepalives_interval": 5,
            "keepalives_count": 3,
            "application_name": "steersman",
            # The database's own may be ASCII or Latin 1.
            "client_encoding": "UTF8",
        },
        # Rows are locked before they are changed. A stricter level, which a database may have by default, would refuse
        # the second of two writers instead of letting it wait.
        isolation_level="READ COMMITTED",
        # Set for readers only. A writer takes the database's default, so that a server can refuse all writes.
        execution_options={"postgresql_readonly": True} if readonly else {},
        pool_size=MAX_CONNECTIONS,
        max_overflow=0,  # overflow is closed after each use, and logging in again costs most when the load is highest
        pool_pre_ping=True,
        pool_timeout=timeout.total_seconds(),
        hide_parameters=True,
    )

    # Set per transaction, so that it also works behind a pooler. The server disconnects a client that stalls in a
    # transaction (a frozen process, a lost machine), which frees its locks.
    milliseconds = round(timeout.total_seconds() * 1000)
    deadlines = ", ".join(
        f"set_config('{name}', '{milliseconds}', true)"
        for name in ("statement_timeout", "idle_in_transaction_session_timeout")
    )

    @event.listens_for(async_engine.sync_engine, "begin")
    def _on_begin(connection: Connection) -> None:
        connection.exec_driver_sql(f"SELECT {deadlines}")

    @event.listens_for(async_engine.sync_engine, "handle_error")
    def _on_error(context: ExceptionContext) -> None:
        # After a failover the open connections may lead to a server that is now a standby, and a session keeps the
        # defaults that it began with: only new connections can write again.
        if getattr(context.original_exception, "sqlstate", None) == _READ_ONLY:
            context.is_disconnect = True

    return async_engine


async def save_before_upgrade(transaction: AsyncConnection, name: str) -> str:
    """Copy all tables into a new schema of the same database; says where they are, or why there is no copy."""
    if not await transaction.scalar(text("SELECT has_database_privilege(current_database(), 'CREATE')")):
        return "there is no copy of it as it was, because its user may not create a schema"
    tables = await transaction.run_sync(lambda sync_connection: inspect(sync_connection).get_table_names())
    await transaction.execute(text(f'CREATE SCHEMA "{name}"'))
    for table in tables:
        await transaction.execute(text(f'CREATE TABLE "{name}"."{table}" AS TABLE "{table}"'))
    return f"a copy from before is in the schema {name}"
