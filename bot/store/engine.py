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

from bot.core.alerts.store import Alerts
from bot.core.clock import Clock
from bot.core.errors import StoreUnavailable
from bot.core.ledger import Ledger
from bot.core.locks import Holds
from bot.core.message import Outbox
from bot.core.request import Inbox
from bot.core.samples import Samples
from bot.core.schedules.leases import Leases
from bot.core.schedules.subscriptions import Subscriptions
from bot.core.services import WritableServices
from bot.store import postgres, schema, sqlite, sqlite_copies, tables
from bot.store.alerts import SqlAlerts
from bot.store.audit import Audit
from bot.store.database import Database, Event
from bot.store.error_messages import translated
from bot.store.inbox import SqlInbox
from bot.store.leases import SqlLeases
from bot.store.ledger import SqlLedger
from bot.store.locks import SqlHolds
from bot.store.outbox import SqlOutbox
from bot.store.pruning import prune
from bot.store.pulse import Waiting, take_pulse
from bot.store.samples import SqlSamples
from bot.store.subscriptions import SqlSubscriptions
from bot.store.write_queue import WriteQueue

_SHAPES: Final = "It looks like sqlite:////folder/file.db or postgresql://user:[password]@host/name."


@dataclass(frozen=True, slots=True)
class Store:
    """All stores on one database, each behind its own Protocol."""

    ledger: Ledger
    holds: Holds
    subscriptions: Subscriptions
    alerts: Alerts
    leases: Leases
    samples: Samples
    inbox: Inbox
    outbox: Outbox
    audit: Audit
    database: str
    """Where it is, and whether it is new or was upgraded, for the start screen."""
    pulse: Callable[[], Awaitable[Waiting]]
    """Make sure that it can be written, and count what waits. Raises StoreUnavailable."""
    prune: Callable[[timedelta], Awaitable[int]]
    """Delete answered requests, posted messages and buttons that are older; returns how many rows."""

    @property
    def services(self) -> WritableServices:
        return WritableServices(self.ledger, self.holds, self.subscriptions, self.alerts, self.samples)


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
    within: timedelta = timedelta(seconds=10),
    notice: Callable[[Event], None] = lambda _: None,
) -> AsyncIterator[Store]:
    """Open the database at an address, made and brought to the newest schema where it needs to be.

    `owner` names this process and no other, past ones included; `lease` is how long it may be silent before others take
    its work up; without `outbox` (a console) the messages of a step are not kept. `within` is the deadline of each
    transaction. `readonly` changes nothing and takes no lock. `shared` lets several processes of one machine use a
    SQLite file, as they always may a PostgreSQL. `notice` is told what this process committed. Raises StoreUnavailable
    with a hint.
    """
    address = _parsed(url)
    turn: WriteQueue | None = None
    mark: Callable[[], None] | None = None
    save = postgres.save_before_upgrade
    with ExitStack() as claims:
        match address.get_backend_name():
            case "sqlite":
                path = _path(address)
                name = str(path)
                with translated(name):
                    if readonly:
                        must_exist(path)
                    else:
                        claims.enter_context(sqlite.claimed(path, shared=shared))
                    sqlite_copies.check_log(path)
                    if not readonly and not shared:
                        mark = claims.enter_context(sqlite_copies.log_merged_at_end(path))
                save = partial(sqlite_copies.save_before_upgrade, path)
                engine = sqlite.engine(path, readonly=readonly)
                turn = WriteQueue(partial(sqlite.alone, path)) if shared else WriteQueue()
            case "postgresql" | "postgres":
                hosts = address.host or " or ".join(address.normalized_query.get("host", ())) or "this machine"
                name = f"{address.database or ''} on {hosts}".strip()
                engine = postgres.engine(address, readonly=readonly, within=within)
            case other:
                raise StoreUnavailable(f"Steersman keeps things in SQLite or PostgreSQL, not in {other}.", hint=_SHAPES)
        try:
            database = Database(engine, name, owner, lease, within, clock, turn, notice)
            done = ""
            if readonly:
                await schema.check(database)
            else:
                done = await schema.migrate(database, save)
                if mark:
                    await _free_the_dead(database)
                    mark()
            yield store_on(database, outbox=outbox, done=done)
        finally:
            await engine.dispose()


def store_on(database: Database, *, outbox: bool, done: str = "") -> Store:
    """Build the stores on an open database."""
    path = Path(database.name) if database.engine.dialect.name == "sqlite" else None
    ledger = SqlLedger(database, announces=outbox)
    return Store(
        ledger,
        SqlHolds(database),
        SqlSubscriptions(database),
        SqlAlerts(database),
        SqlLeases(database),
        SqlSamples(database),
        SqlInbox(database),
        SqlOutbox(database),
        Audit(database),
        f"{database.name} ({done})" if done else database.name,
        partial(take_pulse, database, path),
        partial(prune, database),
    )


def sqlite_path(url: str) -> Path | None:
    """The file of a SQLite address, None for a server. Raises StoreUnavailable for an address that cannot be read."""
    address = _parsed(url)
    return _path(address) if address.get_backend_name() == "sqlite" else None


async def _free_the_dead(database: Database) -> None:
    """End the leases of earlier processes: only one process at a time uses this file, so they are gone."""
    async with database.write() as transaction:
        for table in (tables.actions, tables.inbox, tables.outbox, tables.slots, tables.leases):
            await transaction.execute(update(table).where(table.c.lease_until > 0).values(lease_until=tables.RAN_OUT))


def _parsed(url: str) -> URL:
    try:
        return make_url(url)
    except (ArgumentError, ValueError):
        # Not even as the cause: its message repeats the address, and a password with it.
        raise StoreUnavailable("The address of the database cannot be read.", hint=_SHAPES) from None


def _path(address: URL) -> Path:
    if not address.database or address.database == ":memory:":
        raise StoreUnavailable("The address of the database names no file.", hint=_SHAPES)
    return Path(address.database).expanduser().absolute()


def must_exist(path: Path) -> None:
    """Raise StoreUnavailable where there is no file."""
    if not path.exists():
        hint = "Steersman makes it when it first starts. Is STEERSMAN_DATABASE_URL the one that it runs with?"
        raise StoreUnavailable(f"There is no database at {path} yet.", hint=hint)
