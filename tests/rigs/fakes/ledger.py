"""What a store does, in plain dictionaries: several owners on one memory, leases, and a clock that a test moves.

The databases are compared with it, and the core's tests run on it when one process must take over from another.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from rigs.fakes.process_ledger import ProcessLedger

from bot.core.errors import DeadlinePassed, Stale, Superseded
from bot.core.inbox import Request
from bot.core.ledger import INITIAL_STATES, STATES_BEFORE_EXPIRY, ActionRecord, ActionState, AuditRecord, can_transition
from bot.core.outbox import Message, OutgoingMessage

START_TIME = datetime(2026, 1, 1, tzinfo=UTC)
"""When the memory's clock is at 0."""

LEASE = 1_000.0
"""In seconds, and long: in these tests time passes by order, and what a slow machine takes must not count."""


@dataclass(slots=True)
class Lease:
    owner: str = ""
    until: float = 0.0


@dataclass(slots=True)
class OutboxRow:
    """A message on its way out. `position` is its place among those that wait, None when it is out."""

    message: Message
    position: int | None
    version: int = 1
    handle: str = ""
    due: float = 0.0
    lease: Lease = field(default_factory=Lease)
    again: bool = False


@dataclass(slots=True)
class InboxRow:
    request: Request
    state: str = "waiting"
    lease: Lease = field(default_factory=Lease)


@dataclass(slots=True)
class SharedMemory:
    """What all owners see. `now` in seconds, moved by the test."""

    now: float = 0.0
    ledger: ProcessLedger = field(default_factory=ProcessLedger)
    leases: dict[str, Lease] = field(default_factory=dict)
    requests: dict[str, InboxRow] = field(default_factory=dict)
    outbox: dict[str, OutboxRow] = field(default_factory=dict)

    def lease(self, owner: str) -> Lease:
        return Lease(owner, self.now + LEASE)

    def answer(self, owner: str, request_id: str) -> None:
        """An action takes a request over."""
        row = self.requests.get(request_id)
        if row is None:
            return
        if row.state != "working" or row.lease.owner != owner:
            raise Superseded("Another process has taken this request over.")
        row.state = "done"

    def put(self, messages: Iterable[Message]) -> None:
        for message in messages:
            row = self.outbox.get(message.key)
            if row is None:
                self.outbox[message.key] = OutboxRow(message, self.end())
            elif row.message != message:
                row.message = message
                row.version += 1
                row.position = row.position or self.end()

    def end(self) -> int:
        """The place behind all that wait."""
        return max((row.position or 0 for row in self.outbox.values()), default=0) + 1


class MemoryLedger(ProcessLedger):
    """The ledger as one owner sees it."""

    def __init__(self, memory: SharedMemory | None = None, owner: str = "me") -> None:
        self.memory = memory or SharedMemory()
        self.owner = owner
        ledger = self.memory.ledger
        self._actions, self._records, self._outcomes = ledger._actions, ledger._records, ledger._outcomes
        self._buttons, self._button_ids = ledger._buttons, ledger._button_ids

    async def add_action(
        self,
        action: ActionRecord,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        if action.state not in INITIAL_STATES:
            raise ValueError(f"no action begins as {action.state.value}")
        self.memory.answer(self.owner, action.request)
        if before is not None:
            await self.append_record(before)
        return await self._store_action(action, record, messages)

    async def advance_action(
        self,
        action: ActionRecord,
        to: ActionState,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        stored = await self.get_action(action.id)
        if not can_transition(action.state, to):
            raise Stale(f"This action is already {action.state.value}.")
        if action.state is not stored.state and action.state.is_undecided:
            raise Stale(f"This action is already {stored.state.value}.")
        if action.epoch != stored.epoch:
            if action.state.is_undecided:
                raise Stale("Another person decided at the same moment.")
            raise Superseded("Another process has taken this action over.")
        if action.state is not stored.state:
            raise Stale(f"This action is already {stored.state.value}.")
        if stored.expires and stored.expires <= await self.now() and to in STATES_BEFORE_EXPIRY:
            raise DeadlinePassed("This request has expired.")
        if action.request != stored.request:
            self.memory.answer(self.owner, action.request)
        moved = replace(action, state=to, epoch=action.epoch + (to is ActionState.PENDING))
        if before is not None:
            await self.append_record(before)
        return await self._store_action(moved, record, messages)

    async def now(self) -> datetime:
        return START_TIME + timedelta(seconds=self.memory.now)

    async def record_review(self, action: ActionRecord, record: AuditRecord, messages: Sequence[Message] = ()) -> None:
        await super().record_review(action, record)
        self.memory.put(messages)

    async def _store_action(
        self, action: ActionRecord, record: AuditRecord | None, messages: Sequence[Message]
    ) -> ActionRecord:
        if record is not None:
            await self.append_record(record)
        self._actions[action.id] = action
        lease = self.memory.lease(self.owner)
        self.memory.leases[action.id] = lease if action.state.is_running else Lease(self.owner)
        self.memory.put(messages)
        return action

    async def append_record(self, record: AuditRecord, request: str = "", messages: Sequence[Message] = ()) -> None:
        self.memory.answer(self.owner, request)
        await super().append_record(record)
        self.memory.put(messages)

    async def confirm_lease(self, action: ActionRecord) -> None:
        stored = self._actions[action.id]
        if not self._is_owned(action.id) or (stored.epoch, stored.state) != (action.epoch, action.state):
            raise Superseded("Another process has taken this action over.")
        self._actions[action.id] = action
        self.memory.leases[action.id] = self.memory.lease(self.owner)

    async def renew_leases(self, actions: Collection[str]) -> None:
        for action_id in filter(self._is_owned, actions):
            self.memory.leases[action_id] = self.memory.lease(self.owner)

    async def claim_orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        orphans = [
            replace(action, epoch=action.epoch + 1)
            for action in self._actions.values()
            if action.state.is_running and self.memory.leases[action.id].until <= self.memory.now
        ][:limit]
        for action in orphans:
            self._actions[action.id] = action
            self.memory.leases[action.id] = self.memory.lease(self.owner)
        return tuple(orphans)

    async def release_lease(self, action: ActionRecord) -> bool:
        if self._is_owned(action.id) and self._actions[action.id].epoch == action.epoch:
            self.memory.leases[action.id] = Lease(self.owner)
        return True

    def _is_owned(self, action_id: str) -> bool:
        action = self._actions.get(action_id)
        return action is not None and action.state.is_running and self.memory.leases[action_id].owner == self.owner


class MemoryInbox:
    """The inbox as one owner sees it."""

    def __init__(self, memory: SharedMemory, owner: str) -> None:
        self.memory = memory
        self.owner = owner

    async def accept(self, requests: Sequence[Request]) -> tuple[Request, ...]:
        new = {request.id: request for request in requests if request.id not in self.memory.requests}
        self.memory.requests |= {request_id: InboxRow(request) for request_id, request in new.items()}
        return tuple(new.values())

    async def claim(self, limit: int) -> tuple[Request, ...]:
        free = [row for row in self.memory.requests.values() if self._is_claimable(row)][:limit]
        for row in free:
            row.state, row.lease = "working", self.memory.lease(self.owner)
        return tuple(row.request for row in free)

    def _is_claimable(self, row: InboxRow) -> bool:
        return row.state == "waiting" or (row.state == "working" and row.lease.until <= self.memory.now)

    async def renew_leases(self, requests: Collection[str]) -> None:
        for row in map(self._find_owned, requests):
            if row is not None:
                row.lease = self.memory.lease(self.owner)

    async def finish(self, request_id: str) -> None:
        if (row := self._find_owned(request_id)) is not None:
            row.state, row.lease = "done", Lease()

    async def get_route(self, request_id: str) -> str:
        row = self.memory.requests.get(request_id)
        return row.request.route if row else ""

    async def release(self, *request_ids: str) -> None:
        for row in filter(None, map(self._find_owned, request_ids)):
            row.state, row.lease = "waiting", Lease()

    def _find_owned(self, request_id: str) -> InboxRow | None:
        row = self.memory.requests.get(request_id)
        return row if row is not None and row.state == "working" and row.lease.owner == self.owner else None


class MemoryOutbox:
    """The outbox as one owner sees it."""

    def __init__(self, memory: SharedMemory, owner: str) -> None:
        self.memory = memory
        self.owner = owner

    async def post(self, message: Message) -> None:
        if self._find_owner(message.key) not in (None, self.owner):
            raise Superseded("Another process has taken over the work behind this message.")
        self.memory.put([message])

    def _find_owner(self, key: str) -> str | None:
        action_ids = [action.id for action in self.memory.ledger._actions.values() if action.request == key]
        if action_ids:
            return self.memory.leases[action_ids[-1]].owner
        row = self.memory.requests.get(key)
        return None if row is None else row.lease.owner

    async def claim_due(self, limit: int) -> tuple[OutgoingMessage, ...]:
        waiting = [(row.position, row) for row in self.memory.outbox.values() if row.position is not None]
        waiting.sort(key=lambda pair: pair[0])
        first: dict[str, OutboxRow] = {}
        for _, row in waiting:
            if not row.handle and not row.message.private:
                first.setdefault(row.message.channel, row)
        free = {key for key, row in self.memory.outbox.items() if row.handle or row.message.private}
        heads = [row for _, row in waiting if row.message.key in free or first[row.message.channel] is row]
        now = self.memory.now
        taken = [row for row in heads if row.lease.until <= now and row.due <= now][:limit]
        for row in taken:
            row.again, row.lease = row.again or row.lease.until > 0, self.memory.lease(self.owner)
        return tuple(OutgoingMessage(row.message, row.version, row.handle, row.again) for row in taken)

    async def mark_posted(self, outgoing: OutgoingMessage, handle: str) -> None:
        row = self.memory.outbox[outgoing.message.key]
        if row.lease.owner == self.owner:
            newer = row.version != outgoing.version
            row.handle, row.due, row.lease, row.again = handle, 0.0, Lease(self.owner), False
            row.position = self.memory.end() if newer else None
        else:
            row.version += 1
            row.position = row.position or self.memory.end()

    async def get_handle(self, key: str) -> str:
        row = self.memory.outbox.get(key)
        return row.handle if row else ""

    async def find_key(self, channel: str, message_id: str) -> str:
        here = (key for key, row in self.memory.outbox.items() if row.message.channel == channel)
        return next((key for key in here if self.memory.outbox[key].handle.startswith(f"{message_id} ")), "")

    async def mark_failed(self, outgoing: OutgoingMessage, retry_in: float) -> None:
        row = self.memory.outbox[outgoing.message.key]
        if row.lease.owner == self.owner:
            row.handle, row.again = outgoing.handle, outgoing.may_have_arrived
            row.due, row.lease = self.memory.now + retry_in, Lease(self.owner)
