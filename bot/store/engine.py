"""Open the database at an address. Other packages use nothing else of this one."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import ExitStack, asynccontextmanager
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Final

from sqlalchemy import URL, make_url, update
from sqlalchemy.exc import ArgumentError

from bot.core.alerts.store import AlertStore
from bot.core.clock import Clock
from bot.core.errors import StoreUnavailable
from bot.core.inbox import Inbox
from bot.core.ledger import Ledger
from bot.core.locks import LockStore
from bot.core.outbox import Outbox
from bot.core.samples import SampleStore
from bot.core.schedules.leases import Leases
from bot.core.schedules.subscriptions import Subscriptions
from bot.core.services import WritableServices
from bot.store import postgres, schema, sqlite, sqlite_copies, tables
from bot.store.alerts import SqlAlertStore
from bot.store.audit import AuditChain
from bot.store.database import CommitEvent, Database
from bot.store.error_messages import translate_errors
from bot.store.health_check import Backlog, check_health
from bot.store.inbox import SqlInbox
from bot.store.leases import SqlLeases
from bot.store.ledger import SqlLedger
from bot.store.locks import SqlLockStore
from bot.store.outbox import SqlOutbox
from bot.store.pruning import prune
from bot.store.samples import SqlSampleStore
from bot.store.subscriptions import SqlSubscriptions
from bot.store.write_queue import WriteQueue

_URL_HINT: Final = "It looks like sqlite:////folder/file.db or postgresql://user:[password]@host/name."


@dataclass(frozen=True, slots=True)
class Store:
    """All stores on one database, each behind its own Protocol."""

    ledger: Ledger
    locks: LockStore
    subscriptions: Subscriptions
    alerts: AlertStore
    leases: Leases
    samples: SampleStore
    inbox: Inbox
    outbox: Outbox
    audit: AuditChain
    database: str
    """Where it is, and whether it is new or was upgraded, for the start screen."""
    check_health: Callable[[], Awaitable[Backlog]]
    """Make sure that it can be written, and count what waits. Raises StoreUnavailable."""
    prune: Callable[[timedelta], Awaitable[int]]
    """Delete answered requests, posted messages and buttons that are older; returns how many rows."""

    @property
    def services(self) -> WritableServices:
        return WritableServices(self.ledger, self.locks, self.subscriptions, self.alerts, self.samples)


@asynccontextmanager
async def open_store(
    url: str,
    *,
    owner: str,
    lease: timedelta,
    outbox: bool,
    clock: Clock,
    readonly: bool = False,
    shared: bool = False,
    time_limit: timedelta = timedelta(seconds=10),
    on_commit: Callable[[CommitEvent], None] = lambda _: None,
) -> AsyncIterator[Store]:
    """Open the database at an address, made and brought to the newest schema where it needs to be.

    `owner` names this process and no other, past ones included; `lease` is how long it may be silent before others take
    its work up; without `outbox` (a console) the messages of a step are not kept. `time_limit` is the deadline of each
    transaction. `readonly` changes nothing and takes no lock. `shared` lets several processes of one machine use a
    SQLite file, as they always may a PostgreSQL. `on_commit` is told what this process committed. Raises
    StoreUnavailable with a hint.
    """
    address = _parse_url(url)
    write_queue: WriteQueue | None = None
    mark_in_use: Callable[[], None] | None = None
    save = postgres.save_before_upgrade
    with ExitStack() as claims:
        match address.get_backend_name():
            case "sqlite":
                path = _get_file_path(address)
                name = str(path)
                with translate_errors(name):
                    if readonly:
                        require_file(path)
                    else:
                        claims.enter_context(sqlite.claim_file(path, shared=shared))
                    sqlite_copies.check_log(path)
                    if not readonly and not shared:
                        mark_in_use = claims.enter_context(sqlite_copies.merge_log_on_exit(path))
                save = partial(sqlite_copies.save_before_upgrade, path)
                engine = sqlite.create_engine(path, readonly=readonly)
                write_queue = WriteQueue(partial(sqlite.exclude_other_writers, path)) if shared else WriteQueue()
            case "postgresql" | "postgres":
                hosts = address.host or " or ".join(address.normalized_query.get("host", ())) or "this machine"
                name = f"{address.database or ''} on {hosts}".strip()
                engine = postgres.create_engine(address, readonly=readonly, timeout=time_limit)
            case other:
                raise StoreUnavailable(
                    f"Steersman keeps things in SQLite or PostgreSQL, not in {other}.", hint=_URL_HINT
                )
        try:
            database = Database(engine, name, owner, lease, time_limit, clock, write_queue, on_commit)
            migration_note = ""
            if readonly:
                await schema.check_version(database)
            else:
                migration_note = await schema.migrate(database, save)
                if mark_in_use:
                    await _expire_old_leases(database)
                    mark_in_use()
            yield build_store(database, outbox=outbox, migration_note=migration_note)
        finally:
            await engine.dispose()


def build_store(database: Database, *, outbox: bool, migration_note: str = "") -> Store:
    """Build the stores on an open database."""
    path = Path(database.name) if database.engine.dialect.name == "sqlite" else None
    ledger = SqlLedger(database, stores_messages=outbox)
    return Store(
        ledger,
        SqlLockStore(database),
        SqlSubscriptions(database),
        SqlAlertStore(database),
        SqlLeases(database),
        SqlSampleStore(database),
        SqlInbox(database),
        SqlOutbox(database),
        AuditChain(database),
        f"{database.name} ({migration_note})" if migration_note else database.name,
        partial(check_health, database, path),
        partial(prune, database),
    )


def find_sqlite_path(url: str) -> Path | None:
    """The file of a SQLite address, None for a server. Raises StoreUnavailable for an address that cannot be read."""
    address = _parse_url(url)
    return _get_file_path(address) if address.get_backend_name() == "sqlite" else None


async def _expire_old_leases(database: Database) -> None:
    """End the leases of earlier processes: only one process at a time uses this file, so they are gone."""
    async with database.write() as transaction:
        for table in (tables.actions, tables.inbox, tables.outbox, tables.slots, tables.leases):
            await transaction.execute(
                update(table).where(table.c.lease_until > 0).values(lease_until=tables.LEASE_EXPIRED)
            )


def _parse_url(url: str) -> URL:
    try:
        return make_url(url)
    except (ArgumentError, ValueError):
        # Not even as the cause: its message repeats the address, and a password with it.
        raise StoreUnavailable("The address of the database cannot be read.", hint=_URL_HINT) from None


def _get_file_path(address: URL) -> Path:
    if not address.database or address.database == ":memory:":
        raise StoreUnavailable("The address of the database names no file.", hint=_URL_HINT)
    return Path(address.database).expanduser().absolute()


def require_file(path: Path) -> None:
    """Raise StoreUnavailable where there is no file."""
    if not path.exists():
        hint = "Steersman makes it when it first starts. Is STEERSMAN_DATABASE_URL the one that it runs with?"
        raise StoreUnavailable(f"There is no database at {path} yet.", hint=hint)
