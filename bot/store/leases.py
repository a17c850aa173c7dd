"""Leases on jobs that one process does for all: a row each."""

from sqlalchemy import or_, update

from bot.store.database import Database
from bot.store.tables import LEASE_FREE, leases


class SqlLeases:
    """`bot.core.schedules.leases.Leases` on a database."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def acquire(self, job: str) -> bool:
        database = self._database
        own_lease = {"owner": database.owner, "lease_until": database.lease_end}
        free = or_(leases.c.owner == database.owner, leases.c.lease_until <= database.now)
        claim = (
            database.insert(leases)
            .values(job=job, **own_lease)
            .on_conflict_do_update(index_elements=[leases.c.job], set_=own_lease, where=free)
            .returning(leases.c.job)
        )
        async with database.write() as transaction:
            return (await transaction.execute(claim)).first() is not None

    async def release(self, job: str) -> None:
        own_lease = update(leases).where(leases.c.job == job, leases.c.owner == self._database.owner)
        async with self._database.write() as transaction:
            await transaction.execute(own_lease.values(lease_until=LEASE_FREE))
