"""Locks and freezes: what may not be changed now, who set it, why, and until when.

A "hold" is either of the two. A lock blocks everyone but its owner; a freeze blocks everyone. Both expire by the
database's clock, and an expired lock passes to the next person in its queue.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final, Protocol, Self

from bot.core import codec
from bot.core.errors import Stale
from bot.core.json_values import Json, digest
from bot.core.people import Actor
from bot.core.plan import OURS, Absent, ObjectRef, Place, Precondition, Same, StateWrite, Verb
from bot.core.text.calendar import Week, format_time, lasting, told_week, zone_named

_EVERYTHING: Final = "*"


class HoldKind(StrEnum):
    LOCK = "lock"
    FREEZE = "freeze"


@dataclass(frozen=True, slots=True)
class Waiting:
    """A person in the queue for a lock: why, and for how long they want it."""

    actor: Actor
    reason: str
    length: timedelta


@dataclass(frozen=True, slots=True)
class ChangeLock:
    """A lock or a freeze. An empty `name` is everything in the place, an empty namespace the whole cluster.

    `workloads` are the app's workloads at the time of locking. A freeze has a time `zone`. With `week` it repeats, and
    `since` and `until` are its current or next window. `version` counts the writes to it.
    """

    id: str
    kind: HoldKind
    place: Place
    name: str
    owner: Actor
    reason: str
    since: datetime
    until: datetime
    queue: tuple[Waiting, ...] = ()
    workloads: tuple[str, ...] = ()
    zone: str = "UTC"
    week: Week | None = None
    version: int = 0

    @property
    def ref(self) -> ObjectRef:
        """The hold as the target of a step."""
        name = self.id if self.kind is HoldKind.FREEZE else self.name or _EVERYTHING
        return ObjectRef(self.place.cluster, OURS, self.kind.title(), f"{self.kind}s", self.place.namespace, name)

    @property
    def what(self) -> str:
        """`myapp in prod/shop`, or only the place if all of it is covered."""
        return f"{self.name} in {self.place}" if self.name else str(self.place)

    @property
    def expects(self) -> Same:
        """The precondition that the hold has not been changed, and has not passed to the next in the queue."""
        seen = [self.version, self.owner.id, "" if self.week else self.until.isoformat()]
        return Same(self.id, ("version", "owner", "until"), digest(seen))

    @property
    def ends(self) -> datetime | None:
        """When the last queued person's turn ends; None for a weekly freeze."""
        return None if self.week else self.until + sum((one.length for one in self.queue), timedelta())

    def at(self, now: datetime) -> Self | None:
        """Return the hold at a given time: passed on along the queue if it has expired, None if it is over."""
        if self.week is not None:
            since, until = self.week.window(zone_named(self.zone), max(now, self.since))
            return replace(self, since=since, until=until)
        if self.until > now:
            return self
        return handed_on.at(now) if (handed_on := self.handed_on(self.until)) else None

    def handed_on(self, now: datetime) -> Self | None:
        """Return the lock with the first person in the queue as its owner; None if the queue is empty."""
        if not self.queue:
            return None
        first, *rest = self.queue
        return replace(
            self, owner=first.actor, reason=first.reason, since=now, until=now + first.length, queue=tuple(rest)
        )

    def covers(self, target: ObjectRef, names: Collection[str]) -> bool:
        """Return whether the hold applies to an object, directly or through any name of its app."""
        if target.cluster != self.place.cluster or self.place.namespace not in ("", target.namespace):
            return False
        return not self.name or bool({self.name, *self.workloads} & {target.name, *names})

    def overlaps(self, place: Place, names: Collection[str]) -> bool:
        """Return whether the hold covers any of these apps and workloads; without names, anything in the place."""
        anything = ObjectRef(place.cluster, "", "", "", place.namespace, _EVERYTHING)
        return self.covers(anything, names or (self.name,))


@dataclass(frozen=True, slots=True)
class Kept:
    """A stored hold (None if it has ended) and the action that last wrote it ("" for none)."""

    hold: ChangeLock | None
    action: str = ""


class HoldsReader(Protocol):
    """What commands may read. Raises StoreUnavailable."""

    async def standing(self, clusters: Collection[str] = ()) -> tuple[ChangeLock, ...]:
        """Return the active and future holds of these clusters; of all clusters if none is given.

        They are evaluated at the database's time, and sorted with the widest scope first.
        """
        ...


class Holds(HoldsReader, Protocol):
    """Every method is one transaction. Raises StoreUnavailable."""

    async def kept(self, hold_id: str) -> Kept: ...

    async def apply(self, write: StateWrite, action_id: str) -> None:
        """Apply one write of an action. Repeating it for the same action does nothing.

        Raises Stale where the hold is no longer what the write expects.
        """
        ...


def lock_id(place: Place, name: str) -> str:
    """Return the id of a target's lock. It depends only on the target, so the first writer wins."""
    return f"{place}/{name or _EVERYTHING}"


def freeze_id(place: Place, since: datetime, until: datetime, actor: Actor) -> str:
    """Return an id that is short enough to type, and stable when the freeze is planned again."""
    return digest([str(place), since.isoformat(), until.isoformat(), actor.id])[:8]


def id_of(write: StateWrite) -> str:
    target = write.target
    if target.kind.lower() == HoldKind.FREEZE:
        return target.name
    return lock_id(target.place, target.name.removeprefix(_EVERYTHING))


def put(hold: ChangeLock, expects: Precondition, *, from_now: bool = False) -> StateWrite:
    """Return the write that stores a hold. With `from_now` it starts at the database's time of the write."""
    verb = Verb.CREATE if isinstance(expects, Absent) else Verb.PATCH
    return StateWrite(hold.ref, verb, {"hold": codec.encode(hold), "from_now": from_now}, expects)


def drop(hold: ChangeLock) -> StateWrite:
    """The write that ends a hold."""
    return StateWrite(hold.ref, Verb.DELETE, {}, hold.expects)


def after(write: StateWrite, stands: ChangeLock | None, now: datetime) -> ChangeLock | None:
    """Return the hold after a write, or None if the write ends it. Raises Stale if the precondition fails."""
    match write.expects:
        case Absent() if stands is not None:
            raise Stale(f"{sentence(stands, now)}.", hint="Another user changed it first. You changed nothing.")
        case Same() as expected if stands is None or expected != stands.expects:
            raise Stale(
                f"The {write.target.kind.lower()} was changed by another user meanwhile.",
                hint="Nothing was changed. `locks` shows the current state.",
            )
    if write.verb is Verb.DELETE:
        return None
    hold = wanted(write)
    if write.body["from_now"]:
        # A lock has a duration; a freeze has a fixed end time.
        until = now + (hold.until - hold.since) if hold.kind is HoldKind.LOCK else hold.until
        hold = replace(hold, since=now, until=until)
    if hold.week is None and hold.until <= now:
        raise Stale("That end time is in the past.", hint="Nothing was changed. Say a later time.")
    return hold


def wanted(write: StateWrite) -> ChangeLock:
    """Decode the hold in a write. Raises ValueError for an unknown format."""
    return codec.decode(ChangeLock, write.body["hold"])


def blocking_locks(
    holds: Sequence[ChangeLock], targets: Sequence[ObjectRef], names: Collection[str], actor: Actor, now: datetime
) -> tuple[ChangeLock, ...]:
    """Which of the holds stop this person's change of these objects; `names` are the app's and its workloads'.

    A lock blocks everyone but its owner; a freeze blocks everyone. Writes to the bot's own state are never blocked, or
    a freeze could not be lifted.
    """
    objects = [target for target in targets if target.api_version != OURS]
    return tuple(
        hold
        for hold in holds
        if hold.since <= now < hold.until
        and not (hold.kind is HoldKind.LOCK and hold.owner.id == actor.id)
        and any(hold.covers(target, names) for target in objects)
    )


def sentence(hold: ChangeLock, now: datetime) -> str:
    """`myapp in prod/shop is locked by @carol until 14:00 UTC: database migration`; no full stop."""
    zone = zone_named(hold.zone)
    until = format_time(hold.until, zone, now)
    if hold.kind is HoldKind.LOCK:
        return f"{hold.what} is locked by @{hold.owner.name} until {until}: {hold.reason}"
    again = f", {told_week(hold.week, zone)}" if hold.week else ""
    if hold.since > now:
        begins = format_time(hold.since, zone, now)
        return f"{hold.what} will be frozen by @{hold.owner.name} from {begins} until {until}{again}: {hold.reason}"
    return f"{hold.what} is frozen by @{hold.owner.name} until {until}{again}: {hold.reason}"


def shown(hold: ChangeLock | None) -> Json | None:
    """Return a hold's fields for a preview."""
    if hold is None:
        return None
    zone = zone_named(hold.zone)
    times: Json = (
        {"for": lasting(hold.until - hold.since)}
        if hold.kind is HoldKind.LOCK
        else {"weekly": told_week(hold.week, zone)}
        if hold.week
        else {"from": format_time(hold.since, zone), "until": format_time(hold.until, zone)}
    )
    queue: Json = {"queue": [f"@{one.actor.name}" for one in hold.queue]} if hold.queue else {}
    return {"owner": f"@{hold.owner.name}", "reason": hold.reason, **times, **queue}
