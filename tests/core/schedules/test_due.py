"""Which slots are to be posted now: new ones, one catch-up after a downtime, none of what is paused."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

from rigs.fakes.store_values import ALICE, SHOP

from bot.core.schedules.due import list_due_slots
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.subscriptions import Pause, Subscription

MONDAY = datetime(2026, 11, 23, tzinfo=UTC)
HOUR = timedelta(hours=1)


def daily(time: str = "09:00", name: str = "s1") -> Subscription:
    schedule = parse_schedule(f"daily {time} UTC")
    return Subscription(name, "C1", ALICE, SHOP, {}, schedule, created=MONDAY, since=MONDAY)


def told(subscriptions: list[Subscription], now: datetime) -> list[tuple[str, str, timedelta]]:
    return [(slot.subscription.id, f"{slot.at:%a %H:%M}", slot.late) for slot in list_due_slots(subscriptions, now)]


def test_a_slot_is_due_at_its_minute_and_not_before() -> None:
    assert told([daily()], MONDAY + 9 * HOUR - timedelta(seconds=1)) == []
    assert told([daily()], MONDAY + 9 * HOUR) == [("s1", "Mon 09:00", timedelta(0))]


def test_a_posted_slot_is_not_due_again() -> None:
    posted = replace(daily(), last_posted=MONDAY + 9 * HOUR)

    assert told([posted], MONDAY + 20 * HOUR) == []
    assert told([posted], MONDAY + 33 * HOUR) == [("s1", "Tue 09:00", timedelta(0))]


def test_after_a_downtime_only_the_newest_slot_is_due_and_says_how_late_it_is() -> None:
    posted = replace(daily(), last_posted=MONDAY + 9 * HOUR)

    assert told([posted], MONDAY + timedelta(days=3, hours=11)) == [("s1", "Thu 09:00", 2 * HOUR)]


def test_a_slot_before_the_subscription_was_set_up_is_not_due() -> None:
    assert told([replace(daily(), since=MONDAY + 10 * HOUR)], MONDAY + 12 * HOUR) == []


def test_slots_during_a_pause_are_skipped_also_when_it_is_over() -> None:
    paused = replace(daily(), pause=Pause(MONDAY + 34 * HOUR))

    assert told([paused], MONDAY + 9 * HOUR) == []
    assert told([paused], MONDAY + 35 * HOUR) == []
    assert told([paused], MONDAY + 57 * HOUR) == [("s1", "Wed 09:00", timedelta(0))]


def test_a_pause_without_an_end_lasts() -> None:
    paused = replace(daily(), pause=Pause(None, "the channel is archived"))

    assert told([paused], MONDAY + timedelta(days=365)) == []
    assert paused.find_next_slot(MONDAY) is None


def test_the_next_time_is_the_first_after_a_pause() -> None:
    paused = replace(daily(), pause=Pause(MONDAY + 34 * HOUR))

    assert daily().find_next_slot(MONDAY) == MONDAY + 9 * HOUR
    assert paused.find_next_slot(MONDAY) == MONDAY + 57 * HOUR


def test_the_oldest_slot_comes_first() -> None:
    both = [daily("10:00", "later"), daily("08:00", "earlier")]

    assert [name for name, _, _ in told(both, MONDAY + 11 * HOUR)] == ["earlier", "later"]
