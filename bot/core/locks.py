"""Locks and freezes: what may not be changed now, who set it, why, and until when.

A lock blocks everyone but its owner; a freeze blocks everyone. Both expire by the
database's clock, and an expired lock passes to the next person in its queue.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final, Protocol, Self

from bot.core import codec
from bot.core.errors import Stale
from bot.core.json_values import Json, compute_digest, stored_as
from bot.core.people import Actor
from bot.core.plan import INTERNAL_API_VERSION, Absent, ObjectRef, Place, Precondition, StateWrite, Unchanged, Verb
from bot.core.text.calendar import WeeklyWindow, describe_weekly_window, format_duration, format_time, parse_zone

_EVERYTHING: Final = "*"


class LockKind(StrEnum):
    LOCK = "lock"
    FREEZE = "freeze"


@dataclass(frozen=True, slots=True)
class QueueEntry:
    """A person in the queue for a lock: why, and for how long they want it."""

    actor: Actor
    reason: str
    duration: timedelta = field(metadata=stored_as("length"))


@dataclass(frozen=True, slots=True)
class ChangeLock:
    """A lock or a freeze. An empty `name` is everything in the place, an empty namespace the whole cluster.

    `workloads` are the app's workloads at the time of locking. A freeze has a time `zone`. With `week` it repeats, and
    `since` and `until` are its current or next window. `version` counts the writes to it.
    """

    id: str
    kind: LockKind
    place: Place
    name: str
    owner: Actor
    reason: str
    since: datetime
    until: datetime
    queue: tuple[QueueEntry, ...] = ()
    workloads: tuple[str, ...] = ()
    zone: str = "UTC"
    week: WeeklyWindow | None = None
    version: int = 0

    @property
    def ref(self) -> ObjectRef:
        """The lock as the target of a step."""
        name = self.id if self.kind is LockKind.FREEZE else self.name or _EVERYTHING
        return ObjectRef(
            self.place.cluster, INTERNAL_API_VERSION, self.kind.title(), f"{self.kind}s", self.place.namespace, name
        )

    @property
    def subject(self) -> str:
        """`myapp in prod/shop`, or only the place if all of it is covered."""
        return f"{self.name} in {self.place}" if self.name else str(self.place)

    @property
    def precondition(self) -> Unchanged:
        """The precondition that the lock has not been changed, and has not passed to the next in the queue."""
        compared = [self.version, self.owner.id, "" if self.week else self.until.isoformat()]
        return Unchanged(self.id, ("version", "owner", "until"), compute_digest(compared))

    @property
    def queue_ends_at(self) -> datetime | None:
        """When the last queued person's turn ends; None for a weekly freeze."""
        return (
            None if self.week else self.until + sum((queue_entry.duration for queue_entry in self.queue), timedelta())
        )

    def as_of(self, now: datetime) -> Self | None:
        """Return the lock at a given time: passed on along the queue if it has expired, None if it is over."""
        if self.week is not None:
            since, until = self.week.find_window(parse_zone(self.zone), max(now, self.since))
            return replace(self, since=since, until=until)
        if self.until > now:
            return self
        return passed_on.as_of(now) if (passed_on := self.pass_to_next(self.until)) else None

    def pass_to_next(self, now: datetime) -> Self | None:
        """Return the lock with the first person in the queue as its owner; None if the queue is empty."""
        if not self.queue:
            return None
        first, *rest = self.queue
        return replace(
            self, owner=first.actor, reason=first.reason, since=now, until=now + first.duration, queue=tuple(rest)
        )

    def covers(self, target: ObjectRef, names: Collection[str]) -> bool:
        """Return whether the lock applies to an object, directly or through any name of its app."""
        if target.cluster != self.place.cluster or self.place.namespace not in ("", target.namespace):
            return False
        return not self.name or bool({self.name, *self.workloads} & {target.name, *names})

    def overlaps(self, place: Place, names: Collection[str]) -> bool:
        """Return whether the lock covers any of these apps and workloads; without names, anything in the place."""
        any_object = ObjectRef(place.cluster, "", "", "", place.namespace, _EVERYTHING)
        return self.covers(any_object, names or (self.name,))


@dataclass(frozen=True, slots=True)
class StoredLock:
    """A stored lock (None if it has ended) and the action that last wrote it ("" for none)."""

    lock: ChangeLock | None
    action: str = ""


class LockReader(Protocol):
    """What commands may read. Raises StoreUnavailable."""

    async def list_active(self, clusters: Collection[str] = ()) -> tuple[ChangeLock, ...]:
        """Return the active and future locks of these clusters; of all clusters if none is given.

        They are evaluated at the database's time, and sorted with the widest scope first.
        """
        ...


class LockStore(LockReader, Protocol):
    """Every method is one transaction. Raises StoreUnavailable."""

    async def get(self, lock_id: str) -> StoredLock: ...

    async def apply(self, write: StateWrite, action_id: str) -> None:
        """Apply one write of an action. Repeating it for the same action does nothing.

        Raises Stale where the lock is no longer what the write expects.
        """
        ...


def make_lock_id(place: Place, name: str) -> str:
    """Return the id of a target's lock. It depends only on the target, so the first writer wins."""
    return f"{place}/{name or _EVERYTHING}"


def make_freeze_id(place: Place, since: datetime, until: datetime, actor: Actor) -> str:
    """Return an id that is short enough to type, and stable when the freeze is planned again."""
    return compute_digest([str(place), since.isoformat(), until.isoformat(), actor.id])[:8]


def get_lock_id(write: StateWrite) -> str:
    target = write.target
    if target.kind.lower() == LockKind.FREEZE:
        return target.name
    return make_lock_id(target.place, target.name.removeprefix(_EVERYTHING))


def build_put_write(lock: ChangeLock, expects: Precondition, *, from_now: bool = False) -> StateWrite:
    """Return the write that stores a lock. With `from_now` it starts at the database's time of the write."""
    verb = Verb.CREATE if isinstance(expects, Absent) else Verb.PATCH
    return StateWrite(lock.ref, verb, {"hold": codec.encode(lock), "from_now": from_now}, expects)


def build_delete_write(lock: ChangeLock) -> StateWrite:
    """The write that ends a lock."""
    return StateWrite(lock.ref, Verb.DELETE, {}, lock.precondition)


def apply_write(write: StateWrite, current: ChangeLock | None, now: datetime) -> ChangeLock | None:
    """Return the lock after a write, or None if the write ends it. Raises Stale if the precondition fails."""
    match write.expects:
        case Absent() if current is not None:
            raise Stale(f"{describe_lock(current, now)}.", hint="Another user changed it first. You changed nothing.")
        case Unchanged() as expected if current is None or expected != current.precondition:
            raise Stale(
                f"The {write.target.kind.lower()} was changed by another user meanwhile.",
                hint="Nothing was changed. `locks` shows the current state.",
            )
    if write.verb is Verb.DELETE:
        return None
    lock = decode_lock(write)
    if write.body["from_now"]:
        # A lock has a duration; a freeze has a fixed end time.
        until = now + (lock.until - lock.since) if lock.kind is LockKind.LOCK else lock.until
        lock = replace(lock, since=now, until=until)
    if lock.week is None and lock.until <= now:
        raise Stale("That end time is in the past.", hint="Nothing was changed. Say a later time.")
    return lock


def decode_lock(write: StateWrite) -> ChangeLock:
    """Decode the lock in a write. Raises ValueError for an unknown format."""
    return codec.decode(ChangeLock, write.body["hold"])


def select_blocking_locks(
    locks: Sequence[ChangeLock], targets: Sequence[ObjectRef], names: Collection[str], actor: Actor, now: datetime
) -> tuple[ChangeLock, ...]:
    """Which of the locks stop this person's change of these objects; `names` are the app's and its workloads'.

    A lock blocks everyone but its owner; a freeze blocks everyone. Writes to the bot's own state are never blocked, or
    a freeze could not be lifted.
    """
    objects = [target for target in targets if target.api_version != INTERNAL_API_VERSION]
    return tuple(
        lock
        for lock in locks
        if lock.since <= now < lock.until
        and not (lock.kind is LockKind.LOCK and lock.owner.id == actor.id)
        and any(lock.covers(target, names) for target in objects)
    )


def describe_lock(lock: ChangeLock, now: datetime) -> str:
    """`myapp in prod/shop is locked by @carol until 14:00 UTC: database migration`; no full stop."""
    zone = parse_zone(lock.zone)
    until = format_time(lock.until, zone, now)
    if lock.kind is LockKind.LOCK:
        return f"{lock.subject} is locked by @{lock.owner.name} until {until}: {lock.reason}"
    recurrence = f", {describe_weekly_window(lock.week, zone)}" if lock.week else ""
    if lock.since > now:
        begins = format_time(lock.since, zone, now)
        return (
            f"{lock.subject} will be frozen by @{lock.owner.name} from {begins} until {until}{recurrence}: "
            f"{lock.reason}"
        )
    return f"{lock.subject} is frozen by @{lock.owner.name} until {until}{recurrence}: {lock.reason}"


def preview_fields(lock: ChangeLock | None) -> Json | None:
    """Return a lock's fields for a preview."""
    if lock is None:
        return None
    zone = parse_zone(lock.zone)
    times: Json = (
        {"for": format_duration(lock.until - lock.since)}
        if lock.kind is LockKind.LOCK
        else {"weekly": describe_weekly_window(lock.week, zone)}
        if lock.week
        else {"from": format_time(lock.since, zone), "until": format_time(lock.until, zone)}
    )
    queue: Json = {"queue": [f"@{queue_entry.actor.name}" for queue_entry in lock.queue]} if lock.queue else {}
    return {"owner": f"@{lock.owner.name}", "reason": lock.reason, **times, **queue}
