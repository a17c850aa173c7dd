"""What is stored: actions and their life, audit records, buttons, and what became of each revision.

A process holds the actions that it carries out by a lease. Once that runs out, others resume them, and it is refused.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Final, Protocol

from bot.core.json_values import ADDED, stored_as
from bot.core.outbox import Message
from bot.core.people import Actor
from bot.core.plan import Effect, ObjectChange, ObjectRef, Place, Risk, UndoInfo
from bot.core.reply import Button


class ActionState(StrEnum):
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
    def is_final(self) -> bool:
        return self not in _TRANSITIONS

    @property
    def is_running(self) -> bool:
        """Whether a process works on it now, under a lease."""
        return self in (ActionState.EXECUTING, ActionState.FOLLOWING)

    @property
    def is_undecided(self) -> bool:
        """Tell whether it still waits for a decision."""
        return self in (ActionState.WAITING, ActionState.PENDING)


_STATES_AFTER_DECISION: Final = frozenset(
    {ActionState.EXECUTING, ActionState.CANCELLED, ActionState.EXPIRED, ActionState.STALE, ActionState.REFUSED}
)
_TRANSITIONS: dict[ActionState, frozenset[ActionState]] = {
    ActionState.WAITING: _STATES_AFTER_DECISION,
    ActionState.PENDING: _STATES_AFTER_DECISION | {ActionState.PENDING, ActionState.WAITING, ActionState.DENIED},
    ActionState.EXECUTING: frozenset(
        {
            ActionState.FOLLOWING,
            ActionState.DONE,
            ActionState.FAILED,
            ActionState.STALE,
            ActionState.UNKNOWN,
            ActionState.REFUSED,
        }
    ),
    ActionState.FOLLOWING: frozenset({ActionState.DONE, ActionState.FAILED, ActionState.UNKNOWN}),
}

INITIAL_STATES = frozenset({ActionState.WAITING, ActionState.PENDING, ActionState.EXECUTING, ActionState.REFUSED})
"""The states in which an action may enter the ledger."""
STATES_BEFORE_EXPIRY: Final = frozenset({ActionState.PENDING, ActionState.WAITING, ActionState.EXECUTING})
"""Where an action that waits may go only until it expires."""
WRITING_STATES: Final = frozenset(
    {ActionState.EXECUTING, ActionState.FOLLOWING, ActionState.DONE, ActionState.FAILED, ActionState.UNKNOWN}
)


def can_transition(current: ActionState, target: ActionState) -> bool:
    """Whether an action may go from one state to another."""
    return target in _TRANSITIONS.get(current, frozenset())


@dataclass(frozen=True, slots=True)
class Vote:
    """An approval: who gave it, and when."""

    actor: Actor
    at: datetime


@dataclass(frozen=True, slots=True)
class ActionRecord:
    """One action: who requested what and when (`actor`, `created`), who approved (`votes`), and when it ran (`began`).

    `fingerprint` identifies the previewed plan. `request` is the request whose message reports the action (after a
    decision, the click's); `card` is the one whose message showed it while it waited. `resume_state` is what another
    process needs to resume it. `epoch` increases with each lease holder and fences off earlier ones. For each write
    that may have been sent, `prior_action_ids` has the action id that was on the object before.

    The policy judged it by `risk`, `names` (of the app and its workloads) and `restores`. It waits until `expires`, by
    the clock of the database; `approvers` says who was asked. `break_glass` is why nobody was asked, and `reviewed` who
    looked at it afterwards. `untouched`: it began and was refused before it wrote anything. All else is the plan's.
    """

    id: str
    line: str
    command: str
    actor: Actor
    place: Place
    state: ActionState
    created: datetime
    summary: str = ""
    fingerprint: str = ""
    ended: datetime | None = None
    result: str = ""
    targets: tuple[ObjectRef, ...] = ()
    channel: str = ""
    request: str = ""
    card: str = ""
    resume_state: str = field(default="", metadata=stored_as("work"))
    epoch: int = 0
    began: datetime | None = None
    prior_action_ids: tuple[str, ...] = field(default=(), metadata=stored_as("sent"))
    risk: Risk = Risk.LOW
    names: tuple[str, ...] = ()
    restores: bool = False
    reason: str = ""
    approvers: str = ""
    expires: datetime | None = None
    votes: tuple[Vote, ...] = ()
    break_glass: str = ""
    reviewed: Vote | None = None
    previous_values: tuple[ObjectChange, ...] = field(default=(), metadata={**ADDED, **stored_as("former")})
    undoes: UndoInfo | None = field(default=None, metadata={**ADDED, **stored_as("takes_back")})
    also_gated_as: str = field(default="", metadata={**ADDED, **stored_as("gates_of")})
    effects: tuple[Effect, ...] = field(default=(), metadata=ADDED)
    untouched: bool = field(default=False, metadata=ADDED)

    @property
    def wrote(self) -> bool:
        """Whether it changed something, or may have: what was only requested, denied or cancelled did not."""
        return self.state in WRITING_STATES and not self.untouched

    @property
    def equivalent_command(self) -> str:
        """Another command whose policy rules also apply, because this action makes the same kind of change."""
        return self.also_gated_as or (self.undoes.also_gated_as if self.undoes else "")

    @property
    def ran_at(self) -> datetime:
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
class AuditRecord:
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
class AuditEntry:
    """A record in the audit's chain. `seq` counts from 1 without a gap; `hash` also covers the previous hash."""

    seq: int
    record: AuditRecord
    hash: str


@dataclass(frozen=True, slots=True)
class AuditQuery:
    """Which records are asked for: from `since` (included) to `until` (not), the newest `limit` of them.

    `places` keeps those of these places (with `*` as a wildcard; no namespace = all), `action` those of one, `actor`
    those of a person by id or name, `word` those whose line holds it. `whole_actions` adds all other records of their
    actions.
    """

    since: datetime | None = None
    until: datetime | None = None
    places: tuple[Place, ...] = ()
    actor: str = ""
    action: str = ""
    word: str = ""
    whole_actions: bool = False
    limit: int = 1000


NEWEST_RECORDS: Final = AuditQuery()


class RevisionOutcome(StrEnum):
    """The observed outcome of a revision."""

    HEALTHY_BEFORE = "healthy before"  # observed complete just before a change of ours
    ROLLED_OUT = "rolled out"
    STUCK = "stuck"
    FAILED = "failed"

    @property
    def is_good(self) -> bool:
        return self in (RevisionOutcome.HEALTHY_BEFORE, RevisionOutcome.ROLLED_OUT)


@dataclass(frozen=True, slots=True)
class RevisionRecord:
    """The outcome of one revision of one workload. `revision` is its stable name (ReplicaSet, ControllerRevision).

    `number` tells its runs apart: the cluster gives a revision a new number each time it returns. 0 if not known.
    """

    uid: str
    revision: str
    outcome: RevisionOutcome = field(metadata=stored_as("fate"))
    at: datetime
    actor: Actor | None = None
    action: str = ""
    number: int = field(default=0, metadata=ADDED)


class LedgerReader(Protocol):
    """What commands may read. Raises Unavailable where the store cannot be read."""

    async def list_revision_records(self, workload_uid: str) -> tuple[RevisionRecord, ...]:
        """Newest last."""
        ...

    async def list_changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        """The actions on an object or a subresource, newest last; with `newest`, the last so many that changed it."""
        ...

    async def list_records(self, query: AuditQuery = NEWEST_RECORDS) -> tuple[AuditRecord, ...]:
        """Oldest first."""
        ...

    async def find_action_by_message(self, key: str) -> ActionRecord | None:
        """Return the newest action whose message or approval card has this key."""
        ...

    async def list_pending(self, limit: int) -> tuple[ActionRecord, ...]:
        """The actions that wait for an approval which may still be given, the longest waiting first."""
        ...

    async def list_unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        """Return the break-glass actions that still need a review, oldest first."""
        ...

    async def get_action(self, action_id: str) -> ActionRecord:
        """Raises NotFound."""
        ...

    async def get_button(self, button_id: str) -> Button:
        """Raises NotFound."""
        ...


class Ledger(LedgerReader, Protocol):
    """Every method is one transaction, and raises Unavailable where it could not be made."""

    async def add_action(
        self,
        action: ActionRecord,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        """Enter an action in its first state, its audit record (after `before`, if given) and its messages, atomically.

        Its request counts as answered from here on. Raises Superseded where another process has taken that over.
        """
        ...

    async def now(self) -> datetime:
        """Return the database's current time, which all processes share."""
        ...

    async def advance_action(
        self,
        action: ActionRecord,
        to: ActionState,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        """Move an action to its next state, with its audit record (after `before`) and its messages, atomically.

        `action` is the new content; its `state` and `epoch` are those expected in the ledger. One more vote for an
        action that stays PENDING counts its epoch up, so that of two at the same time one is refused. Raises Stale
        where it was moved already, Late (a Stale) where its time is over, Superseded where another process holds it.
        """
        ...

    async def confirm_lease(self, action: ActionRecord) -> None:
        """Just before a write, keep the action's content (`prior_action_ids`).

        Raises Superseded if another process holds it.
        """
        ...

    async def renew_leases(self, actions: Collection[str]) -> None:
        """Prolong the leases of the actions that this process works on."""
        ...

    async def claim_orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        """Take over actions whose lease has run out: each comes with the new epoch and is this process's now."""
        ...

    async def release_lease(self, action: ActionRecord) -> bool:
        """Release an action's lease, so that the next process resumes it at once. Return False if none ever will."""
        ...

    async def list_overdue(self, limit: int) -> tuple[ActionRecord, ...]:
        """Actions that still wait and whose time is over."""
        ...

    async def record_review(self, action: ActionRecord, record: AuditRecord, messages: Sequence[Message] = ()) -> None:
        """Keep who reviewed a break-glass action (`action.reviewed`). Raises Stale if it was reviewed before."""
        ...

    async def append_record(self, record: AuditRecord, request: str = "", messages: Sequence[Message] = ()) -> None:
        """Append a record that belongs to no action, with its messages, atomically. Marks `request` as answered.

        Raises Superseded where another process has taken that request over.
        """
        ...

    async def record_revision(self, revision_record: RevisionRecord) -> None: ...

    async def store_buttons(self, buttons: Sequence[Button], key: str) -> tuple[Button, ...]:
        """Keep the lines behind the buttons of a message; returns them with their ids, the same for the same button."""
        ...


def find_last_revision_record(revision_records: Sequence[RevisionRecord], revision: str) -> RevisionRecord | None:
    """Return the latest recorded outcome of a revision."""
    return next(
        (revision_record for revision_record in reversed(revision_records) if revision_record.revision == revision),
        None,
    )
