"""Which slots of which subscriptions are to be posted now."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Final

from bot.core.schedules.subscriptions import Slot, Subscription

_LATE_AFTER: Final = timedelta(minutes=5)  # allows time to take over from a dead process


def list_due_slots(subscriptions: Iterable[Subscription], now: datetime) -> tuple[Slot, ...]:
    """Return the slots to post now, the oldest first, and at most one for each subscription.

    After a downtime that is the newest that was missed, and it says how late it is.
    """
    slots = [
        slot
        for subscription in subscriptions
        if subscription.get_active_pause(now) is None and (slot := _find_newest_slot(subscription, now))
    ]
    return tuple(sorted(slots, key=lambda slot: slot.at))


def _find_newest_slot(subscription: Subscription, now: datetime) -> Slot | None:
    handled_times = [subscription.since, subscription.last_posted, subscription.pause and subscription.pause.until]
    at = subscription.schedule.find_last_slot(now)
    if at <= max(moment for moment in handled_times if moment):
        return None
    return Slot(subscription, at, now - at if now - at >= _LATE_AFTER else timedelta(0))
