"""One store as several processes see it, in memory, in a SQLite file or on PostgreSQL, and time passing there."""

from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path
from typing import Final, Protocol

from rigs.databases.postgres import get_shared_server
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.ledger import LEASE as LEASE_SECONDS
from rigs.fakes.ledger import START_TIME, MemoryInbox, MemoryLedger, MemoryOutbox, SharedMemory
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.subscriptions import MemoryLeases, MemorySubscriptions, SubscriptionTables
from sqlalchemy import select, update

from bot.core.alerts.store import AlertStore
from bot.core.codec import dumps, loads
from bot.core.inbox import Inbox
from bot.core.ledger import Ledger
from bot.core.locks import ChangeLock, LockStore
from bot.core.outbox import Outbox
from bot.core.schedules.leases import Leases
from bot.core.schedules.subscriptions import Subscriptions
from bot.runtime.wiring import SystemClock
from bot.store.database import Database
from bot.store.engine import Store, build_store, open_store
from bot.store.tables import actions, alert_settings, inbox, leases, locks, outbox, slots, to_micros

LEASE: Final = timedelta(seconds=LEASE_SECONDS)
MOST_OF_A_LEASE: Final = 0.8 * LEASE_SECONDS
MORE_THAN_A_LEASE: Final = 1.2 * LEASE_SECONDS


@dataclass(frozen=True, slots=True)
class StoreView:
    """The store as one process sees it."""

    ledger: Ledger
    locks: LockStore
    inbox: Inbox
    outbox: Outbox
    subscriptions: Subscriptions
    alerts: AlertStore
    leases: Leases


class Stores(Protocol):
    """One store, seen by as many processes as a test names."""

    def of(self, owner: str) -> StoreView: ...

    async def pass_time(self, seconds: float) -> None:
        """Let that much time pass, for leases and for what is due later."""
        ...


class MemoryStores:
    """The model."""

    def __init__(self) -> None:
        self._memory = SharedMemory()
        self._tables = SubscriptionTables()
        self._alerts = MemoryAlerts(self._memory)
        self._locks = MemoryLockStore(lambda: START_TIME + timedelta(seconds=self._memory.now))

    def of(self, owner: str) -> StoreView:
        memory = self._memory
        return StoreView(
            MemoryLedger(memory, owner),
            self._locks,
            MemoryInbox(memory, owner),
            MemoryOutbox(memory, owner),
            MemorySubscriptions(memory, self._tables, owner),
            self._alerts,
            MemoryLeases(memory, self._tables, owner),
        )

    async def pass_time(self, seconds: float) -> None:
        self._memory.now += seconds


class SqlStores:
    """A database. Its time passes by moving what is written there into the past: no test waits for a lease."""

    def __init__(self, database: Database) -> None:
        self.database = database

    def of(self, owner: str) -> StoreView:
        store = build_store(replace(self.database, owner=owner), outbox=True)
        return StoreView(
            store.ledger, store.locks, store.inbox, store.outbox, store.subscriptions, store.alerts, store.leases
        )

    async def pass_time(self, seconds: float) -> None:
        ago = to_micros(timedelta(seconds=seconds))
        async with self.database.write() as transaction:
            for column in (
                actions.c.expires,
                actions.c.lease_until,
                inbox.c.lease_until,
                outbox.c.lease_until,
                outbox.c.due,
                slots.c.lease_until,
                leases.c.lease_until,
                alert_settings.c.ends,
            ):
                earlier = update(column.table).where(column > 0).values({column: column - ago})
                await transaction.execute(earlier)
            for row in (await transaction.execute(select(locks).where(locks.c.content != ""))).all():
                lock, elapsed = loads(ChangeLock, row.content), timedelta(seconds=seconds)
                shifted = replace(lock, since=lock.since - elapsed, until=lock.until - elapsed)
                ends = to_micros(shifted.queue_ends_at) if shifted.queue_ends_at else 0
                changed = update(locks).where(locks.c.id == row.id).values(content=dumps(shifted), ends=ends)
                await transaction.execute(changed)


@asynccontextmanager
async def create_database(kind: str, folder: Path, *, migrated: bool = True) -> AsyncIterator[str]:
    """The address of a database that nobody has used; a server's has its tables already, unless `migrated` is off."""
    if kind == "sqlite":
        yield f"sqlite:///{folder}/state/steersman.db"
        return
    async with (await get_shared_server()).database(migrated=migrated) as url:
        yield url


def open_test_store(
    url: str,
    owner: str = "me",
    *,
    within: float = 60,
    outbox: bool = True,
    readonly: bool = False,
    shared: bool = False,
) -> AbstractAsyncContextManager[Store]:
    """The store at an address, as the bot opens it; `within` in seconds."""
    return open_store(
        url,
        owner=owner,
        lease=LEASE,
        outbox=outbox,
        clock=SystemClock(),
        readonly=readonly,
        shared=shared,
        time_limit=timedelta(seconds=within),
    )


@asynccontextmanager
async def open_sql_stores(url: str) -> AsyncIterator[SqlStores]:
    """The database at an address, as several processes see it."""
    async with open_test_store(url) as store:
        yield SqlStores(store.audit.database)
