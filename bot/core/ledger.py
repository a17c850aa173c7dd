"""What is stored: actions and their life, audit records, buttons, and what became of each revision.

A process holds the actions that it carries out by a lease. Once that runs out, others resume them, and it is refused.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Final, Protocol

from bot.core.json_values import ADDED
from bot.core.message import Message
from bot.core.people import Actor
from bot.core.plan import Effect, ObjectChange, ObjectRef, Place, Risk, TakenBack
from bot.core.reply import Button


class State(StrEnum):
    """The state of an action. The last members are final states; each action reaches exactly one."""

    WAITING = "waiting"  # for its requester's confirmation, or the value of a Secret
    PENDING = "pending"  # for the approval of others
    EXECUTING = "executing"
    FOLLOWING = "following"

    DONE = "done"
    FAILED = "failed"
    STALE = "stale"
    REFUSED = "refused"
    DENIED = "denied"
    CANCELLED = "cancelled"
    EXPIRED = "expired"
    UNKNOWN = "unknown"

    @property
    def final(self) -> bool:
        return self not in _EDGES

    @property
    def held(self) -> bool:
        """Whether a process works on it now, under a lease."""
        return self in (State.EXECUTING, State.FOLLOWING)

    @property
    def undecided(self) -> bool:
        """Tell whether it still waits for a decision."""
        return self in (State.WAITING, State.PENDING)


_DECIDED: Final = frozenset({State.EXECUTING, State.CANCELLED, State.EXPIRED, State.STALE, State.REFUSED})
_EDGES: dict[State, frozenset[State]] = {
    State.WAITING: _DECIDED,
    State.PENDING: _DECIDED | {State.PENDING, State.WAITING, State.DENIED},
    State.EXECUTING: frozenset({State.FOLLOWING, State.DONE, State.FAILED, State.STALE, State.UNKNOWN, State.REFUSED}),
    State.FOLLOWING: frozenset({State.DONE, State.FAILED, State.UNKNOWN}),
}

BEGINNINGS = frozenset({State.WAITING, State.PENDING, State.EXECUTING, State.REFUSED})
"""The states in which an action may enter the ledger."""
TIMELY: Final = frozenset({State.PENDING, State.WAITING, State.EXECUTING})
"""Where an action that waits may go only until it expires."""
WROTE: Final = frozenset({State.EXECUTING, State.FOLLOWING, State.DONE, State.FAILED, State.UNKNOWN})


def leads(here: State, to: State) -> bool:
    """Whether an action may go from one state to another."""
    return to in _EDGES.get(here, frozenset())


@dataclass(frozen=True, slots=True)
class Vote:
    """An approval: by whom, and when."""

    actor: Actor
    at: datetime


@dataclass(frozen=True, slots=True)
class ActionRecord:
    """One action: who requested what and when (`actor`, `created`), who approved (`votes`), and when it ran (`began`).

    `fingerprint` identifies the previewed plan. `request` is the request whose message reports the action (after a
    decision, the click's); `card` is the one whose message showed it while it waited. `work` is what another process
    needs to resume it. `epoch` increases with each lease holder and fences off earlier ones. For each write that may
    have been sent, `sent` has the action id that was on the object before.

    The policy judged it by `risk`, `names` (of the app and its workloads) and `restores`. It waits until `expires`, by
    the clock of the database; `approvers` says who was asked. `break_glass` is why nobody was asked, and `reviewed` who
    looked at it afterwards. `untouched`: it began and was refused before it wrote anything. All else is the plan's.
    """

    id: str
    line: str
    command: str
    actor: Actor
    place: Place
    state: State
    created: datetime
    summary: str = ""
    fingerprint: str = ""
    ended: datetime | None = None
    result: str = ""
    targets: tuple[ObjectRef, ...] = ()
    channel: str = ""
    request: str = ""
    card: str = ""
    work: str = ""
    epoch: int = 0
    began: datetime | None = None
    sent: tuple[str, ...] = ()
    risk: Risk = Risk.LOW
    names: tuple[str, ...] = ()
    restores: bool = False
    reason: str = ""
    approvers: str = ""
    expires: datetime | None = None
    votes: tuple[Vote, ...] = ()
    break_glass: str = ""
    reviewed: Vote | None = None
    former: tuple[ObjectChange, ...] = field(default=(), metadata=ADDED)
    takes_back: TakenBack | None = field(default=None, metadata=ADDED)
    gates_of: str = field(default="", metadata=ADDED)
    effects: tuple[Effect, ...] = field(default=(), metadata=ADDED)
    untouched: bool = field(default=False, metadata=ADDED)

    @property
    def wrote(self) -> bool:
        """Whether it changed something, or may have: what was only requested, denied or cancelled did not."""
        return self.state in WROTE and not self.untouched

    @property
    def makes(self) -> str:
        """Another command whose policy rules also apply, because this action makes the same kind of change."""
        return self.gates_of or (self.takes_back.makes if self.takes_back else "")

    @property
    def ran(self) -> datetime:
        """When it was carried out; for one that never was, when it was requested."""
        return self.began or self.created

    @property
    def approved_by(self) -> str:
        """`approved by @bob and @dave`, "" where nobody agreed."""
        names = " and ".join(f"@{vote.actor.name}" for vote in self.votes)
        return f"approved by {names}" if names else ""

    @property
    def review_is_due(self) -> bool:
        return bool(self.break_glass) and self.reviewed is None


@dataclass(frozen=True, slots=True)
class Record:
    """One line of the audit: append-only. `kind` is STARTED, DENIED, or the state that an action ended in.

    Actions that need approval also have ASKED, APPROVED (one per vote), BREAK-GLASS and REVIEWED records.

    `audit_ids` are those that the writes of a STARTED action carry, in their order: the clusters' own audit logs have
    the same ones. `diff` are the lines of the change as it was shown (never a Secret's value), `policy` names the
    version of the policy that judged.
    """

    at: datetime
    kind: str
    action: str
    actor: Actor
    identity: str
    line: str
    place: Place
    detail: str = ""
    audit_ids: tuple[str, ...] = ()
    diff: tuple[str, ...] = ()
    policy: str = ""


@dataclass(frozen=True, slots=True)
class Entry:
    """A record in the audit's chain. `seq` counts from 1 without a gap; `hash` also covers the previous hash."""

    seq: int
    record: Record
    hash: str


@dataclass(frozen=True, slots=True)
class Span:
    """Which records are asked for: from `since` (included) to `until` (not), the newest `limit` of them.

    `places` keeps those of these places (with `*` as a wildcard; no namespace = all), `action` those of one, `actor`
    those of a person by id or name, `word` those whose line holds it. `whole` adds all other records of their actions.
    """

    since: datetime | None = None
    until: datetime | None = None
    places: tuple[Place, ...] = ()
    actor: str = ""
    action: str = ""
    word: str = ""
    whole: bool = False
    limit: int = 1000


NEWEST: Final = Span()


class Fate(StrEnum):
    """The observed outcome of a revision."""

    HEALTHY_BEFORE = "healthy before"  # observed complete just before a change of ours
    ROLLED_OUT = "rolled out"
    STUCK = "stuck"
    FAILED = "failed"

    @property
    def good(self) -> bool:
        return self in (Fate.HEALTHY_BEFORE, Fate.ROLLED_OUT)


@dataclass(frozen=True, slots=True)
class RevisionFate:
    """The fate of one revision of one workload. `revision` is its stable name (ReplicaSet, ControllerRevision).

    `number` tells its runs apart: the cluster gives a revision a new number each time it returns. 0 if not known.
    """

    uid: str
    revision: str
    fate: Fate
    at: datetime
    actor: Actor | None = None
    action: str = ""
    number: int = field(default=0, metadata=ADDED)


class LedgerReader(Protocol):
    """What commands may read. Raises Unavailable where the store cannot be read."""

    async def fates(self, workload_uid: str) -> tuple[RevisionFate, ...]:
        """Newest last."""
        ...

    async def changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        """The actions on an object or a subresource, newest last; with `newest`, the last so many that changed it."""
        ...

    async def records(self, span: Span = NEWEST) -> tuple[Record, ...]:
        """Oldest first."""
        ...

    async def told_of(self, key: str) -> ActionRecord | None:
        """Return the newest action whose message or approval card has this key."""
        ...

    async def pending(self, limit: int) -> tuple[ActionRecord, ...]:
        """The actions that wait for an approval which may still be given, the longest waiting first."""
        ...

    async def unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        """Return the break-glass actions that still need a review, oldest first."""
        ...

    async def action(self, action_id: str) -> ActionRecord:
        """Raises NotFound."""
        ...

    async def button(self, button_id: str) -> Button:
        """Raises NotFound."""
        ...


class Ledger(LedgerReader, Protocol):
    """Every method is one transaction, and raises Unavailable where it could not be made."""

    async def begin(
        self,
        action: ActionRecord,
        record: Record | None = None,
        messages: Sequence[Message] = (),
        *,
        before: Record | None = None,
    ) -> ActionRecord:
        """Enter an action in its first state, its audit record (after `before`, if given) and its messages, atomically.

        Its request counts as answered from here on. Raises Superseded where another process has taken that over.
        """
        ...

    async def now(self) -> datetime:
        """Return the database's current time, which all processes share."""
        ...

    async def advance(
        self,
        action: ActionRecord,
        to: State,
        record: Record | None = None,
        messages: Sequence[Message] = (),
        *,
        before: Record | None = None,
    ) -> ActionRecord:
        """Move an action to its next state, with its audit record (after `before`) and its messages, atomically.

        `action` is the new content; its `state` and `epoch` are those expected in the ledger. One more vote for an
        action that stays PENDING counts its epoch up, so that of two at the same time one is refused. Raises Stale
        where it was moved already, Late (a Stale) where its time is over, Superseded where another process holds it.
        """
        ...

    async def confirm_lease(self, action: ActionRecord) -> None:
        """Just before a write, keep the action's content (`sent`). Raises Superseded if another process holds it."""
        ...

    async def renew(self, actions: Collection[str]) -> None:
        """Prolong the leases of the actions that this process works on."""
        ...

    async def orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        """Take over actions whose lease has run out: each comes with the new epoch and is this process's now."""
        ...

    async def release(self, action: ActionRecord) -> bool:
        """Release an action's lease, so that the next process resumes it at once. Return False if none ever will."""
        ...

    async def overdue(self, limit: int) -> tuple[ActionRecord, ...]:
        """Actions that still wait and whose time is over."""
        ...

    async def review(self, action: ActionRecord, record: Record, messages: Sequence[Message] = ()) -> None:
        """Keep who reviewed a break-glass action (`action.reviewed`). Raises Stale if it was reviewed before."""
        ...

    async def note(self, record: Record, request: str = "", messages: Sequence[Message] = ()) -> None:
        """Append a record that belongs to no action, with its messages, atomically. Marks `request` as answered.

        Raises Superseded where another process has taken that request over.
        """
        ...

    async def fate(self, fate: RevisionFate) -> None: ...

    async def store_buttons(self, buttons: Sequence[Button], key: str) -> tuple[Button, ...]:
        """Keep the lines behind the buttons of a message; returns them with their ids, the same for the same button."""
        ...


def last_fate(fates: Sequence[RevisionFate], revision: str) -> RevisionFate | None:
    """Return the latest recorded outcome of a revision."""
    return next((fate for fate in reversed(fates) if fate.revision == revision), None)
