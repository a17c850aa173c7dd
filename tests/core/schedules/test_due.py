"""Which slots are to be posted now: new ones, one catch-up after a downtime, none of what is paused."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

from rigs.fakes.store_values import ALICE, SHOP

from bot.core.schedules.due import list_due_slots
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.subscriptions import Pause, Subscription

MONDAY = datetime(2026, 11, 23, tzinfo=UTC)
HOUR = timedelta(hours=1)


def make_daily_subscription(time: str = "09:00", name: str = "s1") -> Subscription:
    schedule = parse_schedule(f"daily {time} UTC")
    return Subscription(name, "C1", ALICE, SHOP, {}, schedule, created=MONDAY, since=MONDAY)


def summarize_due_slots(subscriptions: list[Subscription], now: datetime) -> list[tuple[str, str, timedelta]]:
    return [(slot.subscription.id, f"{slot.at:%a %H:%M}", slot.late) for slot in list_due_slots(subscriptions, now)]


def test_a_slot_is_due_at_its_minute_and_not_before() -> None:
    assert summarize_due_slots([make_daily_subscription()], MONDAY + 9 * HOUR - timedelta(seconds=1)) == []
    assert summarize_due_slots([make_daily_subscription()], MONDAY + 9 * HOUR) == [("s1", "Mon 09:00", timedelta(0))]


def test_a_posted_slot_is_not_due_again() -> None:
    posted = replace(make_daily_subscription(), last_posted=MONDAY + 9 * HOUR)

    assert summarize_due_slots([posted], MONDAY + 20 * HOUR) == []
    assert summarize_due_slots([posted], MONDAY + 33 * HOUR) == [("s1", "Tue 09:00", timedelta(0))]


def test_after_a_downtime_only_the_newest_slot_is_due_and_says_how_late_it_is() -> None:
    posted = replace(make_daily_subscription(), last_posted=MONDAY + 9 * HOUR)

    assert summarize_due_slots([posted], MONDAY + timedelta(days=3, hours=11)) == [("s1", "Thu 09:00", 2 * HOUR)]


def test_a_slot_before_the_subscription_was_set_up_is_not_due() -> None:
    assert summarize_due_slots([replace(make_daily_subscription(), since=MONDAY + 10 * HOUR)], MONDAY + 12 * HOUR) == []


def test_slots_during_a_pause_are_skipped_also_when_it_is_over() -> None:
    paused = replace(make_daily_subscription(), pause=Pause(MONDAY + 34 * HOUR))

    assert summarize_due_slots([paused], MONDAY + 9 * HOUR) == []
    assert summarize_due_slots([paused], MONDAY + 35 * HOUR) == []
    assert summarize_due_slots([paused], MONDAY + 57 * HOUR) == [("s1", "Wed 09:00", timedelta(0))]


def test_a_pause_without_an_end_lasts() -> None:
    paused = replace(make_daily_subscription(), pause=Pause(None, "the channel is archived"))

    assert summarize_due_slots([paused], MONDAY + timedelta(days=365)) == []
    assert paused.find_next_slot(MONDAY) is None


def test_the_next_time_is_the_first_after_a_pause() -> None:
    paused = replace(make_daily_subscription(), pause=Pause(MONDAY + 34 * HOUR))

    assert make_daily_subscription().find_next_slot(MONDAY) == MONDAY + 9 * HOUR
    assert paused.find_next_slot(MONDAY) == MONDAY + 57 * HOUR


def test_the_oldest_slot_comes_first() -> None:
    both = [make_daily_subscription("10:00", "later"), make_daily_subscription("08:00", "earlier")]

    assert [name for name, _, _ in summarize_due_slots(both, MONDAY + 11 * HOUR)] == ["earlier", "later"]
