"""An in-memory model of subscriptions, slots and job leases, shared by all simulated processes."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from rigs.fakes.ledger import START_TIME, Lease, SharedMemory

from bot.core.errors import Superseded
from bot.core.outbox import Message
from bot.core.plan import StateWrite
from bot.core.schedules.subscriptions import Pause, Slot, StoredSubscription, Subscription, apply_write


@dataclass(slots=True)
class SubscriptionRow:
    content: Subscription | None = None
    version: int = 0
    posted: datetime | None = None
    action: str = ""

    @property
    def current(self) -> Subscription | None:
        return self.content and replace(self.content, version=self.version, last_posted=self.posted)

    def write(self, subscription: Subscription | None, action_id: str) -> None:
        self.content, self.version, self.action = subscription, self.version + 1, action_id


@dataclass(slots=True)
class Claim:
    epoch: int
    lease: Lease
    posted: bool = False


@dataclass(slots=True)
class SubscriptionTables:
    rows: defaultdict[str, SubscriptionRow] = field(default_factory=lambda: defaultdict(SubscriptionRow))
    slots: dict[tuple[str, datetime], Claim] = field(default_factory=dict)
    jobs: dict[str, Lease] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class MemorySubscriptions:
    """`bot.core.schedules.subscriptions.Subscriptions`, as one process sees it."""

    memory: SharedMemory = field(default_factory=SharedMemory)
    tables: SubscriptionTables = field(default_factory=SubscriptionTables)
    owner: str = "me"

    async def list_active(self) -> tuple[Subscription, ...]:
        subscriptions = [current for row in self.tables.rows.values() if (current := row.current)]
        return tuple(
            sorted(
                subscriptions, key=lambda subscription: (subscription.channel, subscription.created, subscription.id)
            )
        )

    async def get(self, subscription_id: str) -> StoredSubscription:
        row = self.tables.rows[subscription_id]
        return StoredSubscription(row.current, row.action)

    async def apply(self, write: StateWrite, action_id: str) -> None:
        row = self.tables.rows[write.target.name]
        if row.action != action_id:
            row.write(apply_write(write, row.current, START_TIME + timedelta(seconds=self.memory.now)), action_id)

    async def claim(self, slot: Slot) -> Slot | None:
        name, slots = slot.subscription.id, self.tables.slots
        row, claim = self.tables.rows[name], slots.get((name, slot.at), Claim(0, Lease()))
        newer = any(at > slot.at for other, at in slots if other == name)
        taken = claim.posted or claim.lease.until > self.memory.now
        if not row.content or row.version != slot.subscription.version or newer or taken:
            return None
        slots[name, slot.at] = Claim(claim.epoch + 1, self.memory.lease(self.owner))
        return replace(slot, epoch=claim.epoch + 1)

    async def finish(self, slot: Slot, messages: Sequence[Message], pause: Pause | None = None) -> None:
        row, claim = self.tables.rows[slot.subscription.id], self._find_own_claim(slot)
        if claim is None or row.version != slot.subscription.version:
            raise Superseded("Another process has taken this slot over, or its subscription was changed.")
        claim.posted, row.content = True, slot.subscription
        row.posted = max(slot.at, row.posted or slot.at)
        if pause:
            row.write(replace(slot.subscription, pause=pause), slot.key)
        self.memory.put(messages)

    async def release(self, slot: Slot) -> None:
        if claim := self._find_own_claim(slot):
            claim.lease = Lease()

    def _find_own_claim(self, slot: Slot) -> Claim | None:
        claim = self.tables.slots.get((slot.subscription.id, slot.at))
        is_owned = claim and not claim.posted and (claim.lease.owner, claim.epoch) == (self.owner, slot.epoch)
        return claim if is_owned else None


@dataclass(frozen=True, slots=True)
class MemoryLeases:
    """`bot.core.schedules.leases.Leases`, as one process sees it."""

    memory: SharedMemory
    tables: SubscriptionTables
    owner: str

    async def acquire(self, job: str) -> bool:
        lease = self.tables.jobs.get(job, Lease())
        if lease.owner != self.owner and lease.until > self.memory.now:
            return False
        self.tables.jobs[job] = self.memory.lease(self.owner)
        return True

    async def release(self, job: str) -> None:
        if self.tables.jobs.get(job, Lease()).owner == self.owner:
            del self.tables.jobs[job]
