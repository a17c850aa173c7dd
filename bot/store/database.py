"""One open database: its transactions, deadlines and clock, and the leases by which a process holds rows.

What differs between SQLite and PostgreSQL is known here and where they are opened, and nowhere else.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from contextlib import asynccontextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Final, TypeVar

from sqlalchemy import BigInteger, ColumnElement, Row, Table, extract, func, literal, select, text, update
from sqlalchemy import cast as as_type
from sqlalchemy.dialects import postgresql, sqlite
from sqlalchemy.ext.asyncio import AsyncConnection, AsyncEngine

from bot.core.clock import Clock
from bot.core.codec import loads
from bot.store.error_messages import build_unavailable_error, translate_errors
from bot.store.tables import to_micros
from bot.store.write_queue import WriteQueue

T = TypeVar("T")

MAX_CONNECTIONS: Final = 15
"""How many one process opens at most. One is reserved for urgent writes."""

READ_ONLY_OPTION: Final = "steersman_reads"
"""The execution option of a transaction that only reads: on SQLite it waits for no writer."""

NO_DEADLINES: Final = """
SELECT set_config(name, '0', true) FROM pg_settings
WHERE name IN ('statement_timeout', 'lock_timeout', 'transaction_timeout')
"""
"""Frees a transaction of PostgreSQL from them. The last one exists from version 17 on."""


@dataclass(frozen=True, slots=True)
class CommitEvent:
    """Something that was committed, for the log and the metrics: `kind` is action, digest or alert.

    `details` names ids and places, never what a person typed.
    """

    kind: str
    result: str
    details: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Database:
    """An open database. `name` is for display, without a password; `owner` uniquely identifies this process.

    `on_commit` is told what this process committed.
    """

    engine: AsyncEngine
    name: str
    owner: str
    lease: timedelta
    timeout: timedelta
    clock: Clock
    write_queue: WriteQueue | None
    on_commit: Callable[[CommitEvent], None] = lambda _: None
    unreserved: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(MAX_CONNECTIONS - 1))

    @property
    def now(self) -> ColumnElement[int]:
        """The time for leases: the server's clock, so that replicas' clocks do not matter; local on SQLite."""
        if self.engine.dialect.name == "postgresql":
            return as_type(extract("epoch", func.clock_timestamp()) * 1_000_000, BigInteger)
        return literal(to_micros(self.clock.now()), BigInteger)

    @property
    def lease_end(self) -> ColumnElement[int]:
        """Return the end of a lease that begins now."""
        return self.now + to_micros(self.lease)

    @asynccontextmanager
    async def write(self, *, urgent: bool = False, no_deadline: bool = False) -> AsyncIterator[AsyncConnection]:
        """Make one transaction. Raises StoreUnavailable.

        `urgent` goes before the others. `no_deadline` has no deadline.
        """
        # SQLite's own busy waiting is not fair.
        turn = self.write_queue.acquire(urgent=urgent) if self.write_queue else nullcontext()
        deadline = asyncio.timeout(None if no_deadline else self.timeout.total_seconds())
        with translate_errors(self.name):
            async with deadline, turn, nullcontext() if urgent else self.unreserved, self.engine.begin() as transaction:
                yield transaction

    @asynccontextmanager
    async def read(self) -> AsyncIterator[AsyncConnection]:
        """One transaction that writes nothing. Raises StoreUnavailable."""
        with translate_errors(self.name):
            async with (
                asyncio.timeout(self.timeout.total_seconds()),
                self.unreserved,
                self.engine.connect() as connection,
            ):
                await connection.execution_options(**{READ_ONLY_OPTION: True})
                async with connection.begin():
                    yield connection

    @asynccontextmanager
    async def snapshot(self) -> AsyncIterator[AsyncConnection]:
        """One transaction that reads all tables as of one moment, without a deadline. Raises StoreUnavailable."""
        with translate_errors(self.name):
            async with self.engine.connect() as connection:
                await connection.execution_options(**{READ_ONLY_OPTION: True})
                if self.engine.dialect.name == "postgresql":
                    await connection.execution_options(isolation_level="REPEATABLE READ")
                async with connection.begin():
                    if self.engine.dialect.name == "postgresql":
                        await connection.execute(text(NO_DEADLINES))
                    yield connection

    def insert(self, table: Table) -> sqlite.Insert | postgresql.Insert:
        """An INSERT that knows ON CONFLICT, which is each dialect's own."""
        return postgresql.insert(table) if self.engine.dialect.name == "postgresql" else sqlite.insert(table)

    async def claim_rows(
        self,
        transaction: AsyncConnection,
        table: Table,
        is_free: ColumnElement[bool],
        order_by: ColumnElement[Any],
        limit: int,
        changes: Mapping[str, object],
    ) -> list[Row[Any]]:
        """Lease free rows to this process. Concurrent callers skip them."""
        chosen = (
            select(table.c.seq)
            .where(is_free)
            .order_by(order_by)
            .limit(limit)
            .with_for_update(skip_locked=True)
            .cte("chosen")
        )
        claimed = await transaction.execute(
            update(table)
            .where(table.c.seq.in_(select(chosen.c.seq)))
            .values(owner=self.owner, lease_until=self.lease_end, **changes)
            .returning(table)
        )
        return list(claimed)

    def decode(self, kind: type[T], content: str) -> T:
        """What a row holds. Raises StoreUnavailable where this program does not understand it."""
        try:
            return loads(kind, content)
        except ValueError as error:
            problem = f"holds a {kind.__name__} that this version of Steersman does not understand"
            hint = "A newer version wrote it, or it was edited: run the newest version that you have."
            raise build_unavailable_error(self.name, problem, hint) from error

    def decode_rows(self, kind: type[T], rows: Sequence[Row[Any]]) -> Iterator[tuple[Row[Any], T]]:
        """Rows with what they hold, without those that this program does not understand.

        Those stay with the process that took them until the lease ends, and then a newer program may take them.
        """
        for row in rows:
            with suppress(ValueError):
                yield row, loads(kind, row.content)
