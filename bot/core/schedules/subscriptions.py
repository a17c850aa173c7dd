"""Subscriptions: what a channel is sent on a schedule, and who owns it. Also the protocol of their store."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Final, Protocol

from bot.core import codec
from bot.core.errors import Stale
from bot.core.json_values import ADDED, Json, compute_digest, stored_as
from bot.core.outbox import Message
from bot.core.people import Actor
from bot.core.plan import INTERNAL_API_VERSION, Absent, ObjectRef, Place, Precondition, StateWrite, Unchanged, Verb
from bot.core.schedules.schedule import Schedule
from bot.core.text.calendar import format_time, parse_zone

KIND: Final = "Subscription"
"""The kind of a subscription as the target of a step."""


@dataclass(frozen=True, slots=True)
class Pause:
    """Why a subscription is paused, and until when; None where a person must resume it.

    If it `needs_owner`, its owner may no longer read it, and the person who resumes it takes it over.
    """

    until: datetime | None
    reason: str = ""
    needs_owner: bool = field(default=False, metadata=ADDED)


@dataclass(frozen=True, slots=True)
class Subscription:
    """What a channel is sent on a schedule, with the rights of its owner.

    `scope` is what it reports about, in the words of the part that renders it; `place` is where the policy decides
    about changes to it. Slots after `since`, the time of its last change, are due. `version` counts the changes, and
    `last_posted` is its newest slot that was posted; both come from the store. `told` is what its last
    message need not say again, in the words of the part that renders it.
    """

    id: str
    channel: str
    owner: Actor
    place: Place
    scope: Json
    schedule: Schedule
    created: datetime
    since: datetime
    pause: Pause | None = None
    version: int = 0
    last_posted: datetime | None = field(default=None, metadata=stored_as("posted"))
    told: tuple[str, ...] = field(default=(), metadata=ADDED)

    @property
    def ref(self) -> ObjectRef:
        """The subscription as the target of a step."""
        return ObjectRef(
            self.place.cluster, INTERNAL_API_VERSION, KIND, f"{KIND.lower()}s", self.place.namespace, self.id
        )

    @property
    def precondition(self) -> Unchanged:
        """The precondition that it was not changed since it was read."""
        return Unchanged(self.id, ("version",), compute_digest([self.version]))

    def get_active_pause(self, now: datetime) -> Pause | None:
        """Return the pause that it is in."""
        return self.pause if self.pause and (self.pause.until is None or now < self.pause.until) else None

    def find_next_slot(self, now: datetime) -> datetime | None:
        """Return when it comes next; None while it is paused without an end."""
        pause = self.get_active_pause(now)
        if pause is None:
            return self.schedule.find_next_slot(now)
        return self.schedule.find_next_slot(pause.until) if pause.until else None


@dataclass(frozen=True, slots=True)
class Slot:
    """One moment at which a subscription is due. `late` is how long ago that was, and zero where it is on time.

    `epoch` is the number of the claim under which a process works on it, 0 before it is claimed.
    """

    subscription: Subscription
    at: datetime
    late: timedelta = timedelta(0)
    epoch: int = 0

    @property
    def key(self) -> str:
        """The key of the message for this slot: a second message under it edits the first."""
        return f"{self.subscription.id}@{self.at:%Y-%m-%dT%H:%MZ}"


@dataclass(frozen=True, slots=True)
class StoredSubscription:
    """A stored subscription (None if it was stopped) and the action that last wrote it ("" for none)."""

    subscription: Subscription | None
    action: str = ""


class SubscriptionsReader(Protocol):
    """The subscriptions, for commands. Raises StoreUnavailable."""

    async def list_active(self) -> tuple[Subscription, ...]:
        """Return all that were not stopped, paused ones too, by channel and age."""
        ...


class Subscriptions(SubscriptionsReader, Protocol):
    """The subscriptions and their slots. Every method is one transaction, and raises StoreUnavailable."""

    async def get(self, subscription_id: str) -> StoredSubscription: ...

    async def apply(self, write: StateWrite, action_id: str) -> None:
        """Carry out one write for an action; the same write again by the same action does nothing.

        Raises Stale where the subscription is no longer what the write expects.
        """
        ...

    async def claim(self, slot: Slot) -> Slot | None:
        """Take a slot to post it, for as long as a lease lasts.

        Return None where another process has it, where this slot or a newer one is posted, or where the subscription
        was changed since it was read.
        """
        ...

    async def finish(self, slot: Slot, messages: Sequence[Message], pause: Pause | None = None) -> None:
        """Hand over the messages of a slot for posting, and close it for good; pause its subscription if need be.

        What the slot's subscription has as `told` is kept for the next slot.
        Raises Superseded where another process has taken the slot over: nothing is posted then.
        """
        ...

    async def release(self, slot: Slot) -> None:
        """Give a slot back, so that any process may claim it at once."""
        ...


def make_subscription_id(channel: str, scope: Json, number: int = 0) -> str:
    """Return the id of a channel's first subscription for a scope, or of a further one; short enough to be typed."""
    return compute_digest([channel, codec.encode(scope), *([number] if number else [])])[:8]


def build_put_write(subscription: Subscription, expects: Precondition, *, from_now: bool = True) -> StateWrite:
    """Return the write that stores a subscription.

    Slots before the write are not due then; without `from_now`, `since` stays as it is.
    """
    verb = Verb.CREATE if isinstance(expects, Absent) else Verb.PATCH
    body: Json = {"subscription": codec.encode(replace(subscription, last_posted=None, told=())), "from_now": from_now}
    return StateWrite(subscription.ref, verb, body, expects)


def build_delete_write(subscription: Subscription) -> StateWrite:
    """Return the write that stops a subscription."""
    return StateWrite(subscription.ref, Verb.DELETE, {}, subscription.precondition)


def apply_write(write: StateWrite, current: Subscription | None, now: datetime) -> Subscription | None:
    """Return the subscription after a write. Raises Stale if the precondition fails."""
    match write.expects:
        case Absent() if current is not None:
            raise Stale("This channel has this subscription already.", hint="Nothing was changed.")
        case Unchanged() as expected if current is None or expected != current.precondition:
            raise Stale("This subscription was changed meanwhile.", hint="Nothing was changed. Look at it again.")
    if write.verb is Verb.DELETE:
        return None
    planned = codec.decode(Subscription, write.body["subscription"])
    return replace(planned, since=now) if write.body["from_now"] else planned


def preview_fields(subscription: Subscription | None) -> Json | None:
    """Return a subscription's fields for a preview."""
    if subscription is None:
        return None
    pause = subscription.pause
    until = pause and (
        format_time(pause.until, parse_zone(subscription.schedule.zone)) if pause.until else "someone resumes it"
    )
    return {
        "schedule": subscription.schedule.description,
        "scope": subscription.scope,
        "owner": f"@{subscription.owner.name}",
        **({"paused until": until} if until else {}),
    }
