"""The demo's empty database is migrated once a worker: hundreds of tests begin with one."""

from collections.abc import Callable

from sqlalchemy import Connection

from bot.store import schema


def migrate_once() -> None:
    """From now on, in this process, the demo's database is migrated once."""
    schema._run_migrations = _cache_upgrade(schema._run_migrations)


def _cache_upgrade(upgrade: Callable[[Connection], None]) -> Callable[[Connection], None]:
    """Migrate the demo's first database, and give the later ones the same tables and rows. Others are migrated."""
    statements: list[tuple[str, tuple[object, ...]]] = []

    def replay(connection: Connection) -> None:
        run = connection.exec_driver_sql
        if connection.dialect.name != "sqlite" or not run("PRAGMA database_list").all()[0].file.endswith("/demo.db"):
            upgrade(connection)
        elif statements:
            for statement in statements:
                run(*statement)
        else:
            upgrade(connection)
            statements[:] = _dump_database(connection)

    return replay


def _dump_database(connection: Connection) -> list[tuple[str, tuple[object, ...]]]:
    run = connection.exec_driver_sql
    schema_rows = run("SELECT type, name, sql FROM sqlite_master WHERE name NOT LIKE 'sqlite_%' ORDER BY rowid").all()
    rows = [
        (entry.name, tuple(row))
        for entry in schema_rows
        if entry.type == "table"
        for row in run(f"SELECT * FROM {entry.name}")  # noqa: S608 - our own tables
    ]
    inserts = [(f"INSERT INTO {table} VALUES ({', '.join('?' * len(row))})", row) for table, row in rows]  # noqa: S608 - as above
    return [*((entry.sql, ()) for entry in schema_rows), *inserts]
