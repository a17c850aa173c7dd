"""Locks and freezes, one row each, timed by the database's clock. Expired rows stay until they are reused."""

from collections.abc import Collection
from dataclasses import replace
from datetime import datetime
from typing import Any

from sqlalchemy import Row, or_, select, update

from bot.core.codec import dumps
from bot.core.locks import ChangeLock, LockStore, StoredLock, apply_write, get_lock_id
from bot.core.plan import StateWrite
from bot.store.database import Database
from bot.store.tables import from_micros, locks, to_micros


class SqlLockStore(LockStore):
    """`bot.core.locks.LockStore` on a database. One that cannot be read is an error, never ignored."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def list_active(self, clusters: Collection[str] = ()) -> tuple[ChangeLock, ...]:
        database = self._database
        in_clusters = (locks.c.cluster.in_(clusters),) if clusters else ()
        query = select(database.now, locks).where(or_(locks.c.ends == 0, locks.c.ends > database.now), *in_clusters)
        async with database.read() as connection:
            rows = (await connection.execute(query)).all()
        active_locks = [lock for row in rows if (lock := self._read_active_lock(row, from_micros(row[0])))]
        return tuple(sorted(active_locks, key=lambda lock: (lock.place, lock.name, lock.since, lock.id)))

    async def get(self, lock_id: str) -> StoredLock:
        async with self._database.read() as connection:
            row = (await connection.execute(select(self._database.now, locks).where(locks.c.id == lock_id))).first()
        return (
            StoredLock(None)
            if row is None
            else StoredLock(self._read_active_lock(row, from_micros(row[0])), row.action)
        )

    async def apply(self, write: StateWrite, action_id: str) -> None:
        database, is_target = self._database, locks.c.id == get_lock_id(write)
        async with database.write() as transaction:
            # Create the row first so that it can be locked: concurrent writers then wait for each other.
            blank = {
                "id": get_lock_id(write),
                "cluster": write.target.cluster,
                "version": 0,
                "action": "",
                "ends": _ALREADY_ENDED,
            }
            await transaction.execute(database.insert(locks).values(**blank, content="").on_conflict_do_nothing())
            row = (await transaction.execute(select(locks).where(is_target).with_for_update())).one()
            if row.action == action_id:
                return
            now = from_micros((await transaction.execute(select(database.now))).scalar_one())
            lock = apply_write(write, self._read_active_lock(row, now), now)
            changed = (
                {"ends": _ALREADY_ENDED, "content": ""}
                if lock is None
                else {"ends": _encode_end_time(lock), "content": dumps(lock)}
            )
            await transaction.execute(
                update(locks).where(is_target).values(version=row.version + 1, action=action_id, **changed)
            )

    def _read_active_lock(self, row: Row[Any], now: datetime) -> ChangeLock | None:
        """Raises StoreUnavailable where this program does not understand the row."""
        if not row.content:
            return None
        return replace(self._database.decode(ChangeLock, row.content), version=row.version).as_of(now)


_ALREADY_ENDED = 1  # long ago; 0 is never


def _encode_end_time(lock: ChangeLock) -> int:
    return to_micros(lock.queue_ends_at) if lock.queue_ends_at else 0
