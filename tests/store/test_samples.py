"""Samples in a database: each hour is one row, read back whole, and gone after two weeks."""

from datetime import timedelta

from rigs.databases.stores import SqlStores
from rigs.fakes.store_values import NOW
from rigs.samples.digests import make_samples

from bot.core.samples import SAMPLE_RETENTION, Counts, SampledProblem
from bot.store.engine import build_store

DAY = timedelta(days=1)


async def test_hours_are_read_back_whole_and_in_order(sql: SqlStores) -> None:
    samples = build_store(sql.database, outbox=False).samples
    night = SampledProblem("shop", "deploy/web", "crash-loop", "crashes", 3, NOW, NOW, 7)
    known = make_samples(NOW, days=1, problems=(night,), restarts={"uid/main": 3}, healthy_revisions={"uid": "web-1"})
    for hour in reversed(known):
        await samples.save_hour(hour)

    assert await samples.list_hours("lab", NOW - 2 * DAY) == tuple(known)
    assert await samples.list_hours("lab", known[-1].hour) == (known[-1],)
    assert await samples.list_hours("other", NOW - 2 * DAY) == ()


async def test_an_hour_takes_the_place_of_what_was_stored_of_it(sql: SqlStores) -> None:
    samples = build_store(sql.database, outbox=False).samples
    (*_, first) = make_samples(NOW, days=1)
    (*_, second) = make_samples(NOW, days=1, samples=5, namespaces={"shop": Counts(2, 1)})

    await samples.save_hour(first)
    await samples.save_hour(second)

    assert await samples.list_hours("lab", NOW - DAY) == (second,)


async def test_old_hours_are_deleted(sql: SqlStores) -> None:
    store = build_store(sql.database, outbox=False)
    now = await store.ledger.now()
    for hour in make_samples(now, days=SAMPLE_RETENTION.days + 1):
        await store.samples.save_hour(hour)

    await store.prune(timedelta(days=90))

    left = await store.samples.list_hours("lab", now - 30 * DAY)
    assert SAMPLE_RETENTION - timedelta(hours=2) < now - left[0].hour <= SAMPLE_RETENTION
