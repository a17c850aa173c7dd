"""A year of slots in twelve time zones, with processes that die at any moment: each slot is posted exactly once.

Here only the weeks in which clocks change; the whole year with STEERSMAN_SOAK=1.
"""

import asyncio
import os
import random
from collections.abc import Iterator, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import UTC, datetime, time, timedelta
from pathlib import Path
from uuid import uuid4
from zoneinfo import ZoneInfo

import pytest
from rigs.databases.stores import MORE_THAN_A_LEASE, SqlStores, create_database, open_sql_stores
from rigs.fakes.clock import FakeClock
from rigs.fakes.store_values import ALICE, SHOP
from sqlalchemy import select

from bot.core.clock import Clock
from bot.core.outbox import Message
from bot.core.plan import Absent
from bot.core.reply import Reply
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.slot_poster import RenderedSlot, SlotPoster
from bot.core.schedules.subscriptions import Pause, Slot, Subscription, Subscriptions, build_put_write
from bot.store.database import Database
from bot.store.subscriptions import SqlSubscriptions
from bot.store.tables import outbox

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
YEAR = datetime(2027, 1, 1, tzinfo=UTC)
DAY, STEP = timedelta(days=1), timedelta(minutes=15)
MINUTE = timedelta(minutes=1)
DEATHS = ("claimed", "rendered", "posted", *[""] * 15)
# What is typed, and the same for the calendar: weekdays as Python numbers them, and the time.
EVERY_DAY, WEEKDAYS = range(7), range(5)
WANTED = [
    ("daily 02:30 Europe/Berlin", "Europe/Berlin", EVERY_DAY, time(2, 30)),
    ("daily 1:15am London", "Europe/London", EVERY_DAY, time(1, 15)),
    ("sundays 2am New York", "America/New_York", [6], time(2)),
    ("weekdays 8:30 America/Los_Angeles", "America/Los_Angeles", WEEKDAYS, time(8, 30)),
    ('cron "0 0 * * *" America/Havana', "America/Havana", EVERY_DAY, time(0)),
    ("daily 00:00 America/Santiago", "America/Santiago", EVERY_DAY, time(0)),
    ("every day at 2:15 Australia/Lord_Howe", "Australia/Lord_Howe", EVERY_DAY, time(2, 15)),
    ('cron "45 2 * * 0,1" Australia/Sydney', "Australia/Sydney", [6, 0], time(2, 45)),
    ("daily 02:45 Pacific/Chatham", "Pacific/Chatham", EVERY_DAY, time(2, 45)),
    ("saturdays and sundays 00:30 Africa/Cairo", "Africa/Cairo", [5, 6], time(0, 30)),
    ("mon-fri 9:00 Asia/Kolkata", "Asia/Kolkata", WEEKDAYS, time(9)),
    ("daily 23:45 UTC", "UTC", EVERY_DAY, time(23, 45)),
]


def list_expected_slots(zone: str, days: Sequence[int], at: time, begin: datetime, end: datetime) -> Iterator[datetime]:
    """Yield when the clocks of a zone first reach or pass a time, by looking at them every quarter of an hour."""
    furthest = (begin - DAY).astimezone(ZoneInfo(zone)).replace(tzinfo=None)
    moment = begin - DAY
    while moment < end:
        moment += STEP
        local_time = moment.astimezone(ZoneInfo(zone)).replace(tzinfo=None)
        wanted = datetime.combine(local_time.date(), at)
        if furthest < wanted <= local_time and local_time.weekday() in days and begin < moment <= end:
            yield moment
        furthest = max(furthest, local_time)


def list_test_periods() -> Iterator[tuple[datetime, datetime]]:
    """Yield the year, or only the days around the changes of clocks."""
    if SOAK:
        yield YEAR, YEAR + 365 * DAY
        return
    begin = None
    for day in (YEAR + number * DAY for number in range(367)):
        near = any(get_utc_offset(zone, day - DAY) != get_utc_offset(zone, day + DAY) for _, zone, _, _ in WANTED)
        if near and begin is None:
            begin = day
        elif not near and begin is not None:
            yield begin, day
            begin = None


def get_utc_offset(zone: str, moment: datetime) -> timedelta | None:
    return moment.astimezone(ZoneInfo(zone)).utcoffset()


class Killed(BaseException):
    """The process is gone: nothing that it would still do happens."""


class KillableSubscriptions(SqlSubscriptions):
    """The subscriptions as one process sees them, which is killed when it has `claimed`, `rendered` or `posted`."""

    def __init__(self, database: Database, killed_when: str = "") -> None:
        super().__init__(database)
        self.killed_when = killed_when

    async def claim(self, slot: Slot) -> Slot | None:
        claimed = await super().claim(slot)
        if claimed and self.killed_when == "claimed":
            raise Killed
        return claimed

    async def render(self, slot: Slot) -> RenderedSlot:
        if self.killed_when == "rendered":
            raise Killed
        reply = Reply(f"All is well, says {self._database.owner}.")  # another text would be another version
        return RenderedSlot([Message(slot.key, slot.subscription.channel, "alice", reply)])

    async def finish(self, slot: Slot, messages: Sequence[Message], pause: Pause | None = None) -> None:
        await super().finish(slot, messages, pause)
        if self.killed_when == "posted":
            raise Killed

    async def release(self, slot: Slot) -> None:
        if not self.killed_when:
            await super().release(slot)

    async def wake(self, clock: Clock) -> None:
        poster = SlotPoster(self, self.render, clock, wake_outbox=lambda: None, report=fail_on_report)
        try:
            await poster.post_due()
        except* Killed:
            pass


def fail_on_report(what: str, error: Exception) -> None:
    raise AssertionError(what) from error


async def create_subscriptions(store: Subscriptions, since: datetime) -> None:
    """Set all subscriptions up, or let them begin again at a later time."""
    for number, (typed, _, _, _) in enumerate(WANTED):
        known = (await store.get(f"s{number}")).subscription
        begins = Subscription(f"s{number}", "C1", ALICE, SHOP, {}, parse_schedule(typed), created=YEAR, since=since)
        await store.apply(
            build_put_write(begins, known.precondition if known else Absent(), from_now=False), f"{since}"
        )


async def wake_processes(stores: SqlStores, moment: datetime, deaths: Sequence[str]) -> None:
    """Wake a process for each death ("" for none), all at once."""
    processes = [KillableSubscriptions(replace(stores.database, owner=str(uuid4())), death) for death in deaths]
    await asyncio.gather(*(process.wake(FakeClock(moment)) for process in processes))


@pytest.mark.slow
@pytest.mark.timeout(3600 if SOAK else 120)
@pytest.mark.parametrize(("kind", "replicas"), [("sqlite", 1), pytest.param("postgres", 3, marks=pytest.mark.postgres)])
async def test_every_slot_is_posted_once_whatever_dies(kind: str, replicas: int, tmp_path: Path) -> None:
    chance = random.Random(14)  # noqa: S311 - the same deaths in every run
    expected: list[str] = []
    async with create_database(kind, tmp_path) as url, AsyncExitStack() as stack:
        stores = await stack.enter_async_context(open_sql_stores(url))
        for begin, end in list_test_periods():
            slots = [
                (f"s{number}", at)
                for number, (_, zone, days, wanted) in enumerate(WANTED)
                for at in list_expected_slots(zone, days, wanted, begin, end)
            ]
            expected += [f"{name}@{at:%Y-%m-%dT%H:%MZ}" for name, at in slots]
            await create_subscriptions(stores.of("me").subscriptions, begin)
            idle = {begin + chance.random() * (end - begin) for _ in range(len(slots) // 10)}
            for moment in sorted({at for _, at in slots} | idle):
                deaths = [chance.choice(DEATHS) for _ in range(replicas)]
                await wake_processes(stores, moment + chance.random() * MINUTE, deaths)
                if not any(deaths):
                    continue
                if kind == "sqlite":  # its one process is started again
                    await stack.aclose()
                    stores = await stack.enter_async_context(open_sql_stores(url))
                else:
                    await stores.pass_time(4 * MORE_THAN_A_LEASE)
                await wake_processes(stores, moment + 2 * MINUTE, [""] * replicas)
        async with stores.database.read() as connection:
            messages = (await connection.execute(select(outbox.c.key, outbox.c.version))).all()

    # A process that dies cannot tell what it posted, so the outbox is asked. A second post would be a second version.
    assert sorted(key for key, _ in messages) == sorted(expected)
    assert {version for _, version in messages} == {1}
