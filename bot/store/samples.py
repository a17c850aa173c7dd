"""Samples of clusters: a row for each hour."""

from datetime import datetime

from sqlalchemy import select

from bot.core.codec import dumps
from bot.core.samples import SampledHour, SampleStore
from bot.store.database import Database
from bot.store.tables import samples, to_micros


class SqlSampleStore(SampleStore):
    """`bot.core.samples.SampleStore` on a database."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def list_hours(self, cluster: str, since: datetime) -> tuple[SampledHour, ...]:
        query = select(samples).where(samples.c.cluster == cluster, samples.c.hour >= to_micros(since))
        async with self._database.read() as connection:
            rows = (await connection.execute(query.order_by(samples.c.hour))).all()
        return tuple(hour for _, hour in self._database.decode_rows(SampledHour, rows))

    async def save_hour(self, hour: SampledHour) -> None:
        row = {"cluster": hour.cluster, "hour": to_micros(hour.hour), "content": dumps(hour)}
        new = self._database.insert(samples).values(row)
        newest = {"content": new.excluded.content}
        async with self._database.write() as transaction:
            await transaction.execute(
                new.on_conflict_do_update(index_elements=[samples.c.cluster, samples.c.hour], set_=newest)
            )
