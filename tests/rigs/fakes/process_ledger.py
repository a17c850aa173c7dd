"""A ledger that lives as long as its process, and loses everything with it."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from fnmatch import fnmatchcase

from bot.core.errors import DeadlinePassed, NotFound, Stale, SteersmanError
from bot.core.ledger import (
    NEWEST_RECORDS,
    STATES_BEFORE_EXPIRY,
    ActionRecord,
    ActionState,
    AuditQuery,
    AuditRecord,
    RevisionRecord,
    can_transition,
)
from bot.core.outbox import Message
from bot.core.plan import ObjectRef, Place
from bot.core.reply import Button


class ProcessLedger:
    """One process holds it, so nothing is ever taken over; what is said is not kept."""

    def __init__(self, now: Callable[[], datetime] = lambda: datetime.now(UTC)) -> None:
        self._now = now
        self._actions: dict[str, ActionRecord] = {}
        self._records: list[AuditRecord] = []
        self._outcomes: list[RevisionRecord] = []
        self._buttons: dict[str, Button] = {}
        self._button_ids: dict[tuple[str, str, str], str] = {}

    async def add_action(
        self,
        action: ActionRecord,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        for line in (before, record):
            if line is not None:
                await self.append_record(line)
        self._actions[action.id] = action
        return action

    async def get_action(self, action_id: str) -> ActionRecord:
        try:
            return self._actions[action_id]
        except KeyError:
            raise NotFound(
                f"There is no action `{action_id}`.",
                hint="It may have been answered, or it expired. Run the command again.",
            ) from None

    async def advance_action(
        self,
        action: ActionRecord,
        to: ActionState,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        stored = self._actions[action.id]
        if stored.state is not action.state or not can_transition(stored.state, to):
            raise Stale(f"This action is already {stored.state.value}.")
        if action.state.is_undecided and stored.epoch != action.epoch:
            raise Stale("Another person decided at the same moment.")
        if stored.expires and stored.expires <= await self.now() and to in STATES_BEFORE_EXPIRY:
            raise DeadlinePassed("This request has expired.")
        moved = replace(action, state=to, epoch=action.epoch + (to is ActionState.PENDING))
        self._actions[action.id] = moved  # at once, so that of two at the same time one is refused
        try:
            for line in (before, record):
                if line is not None:
                    await self.append_record(line)
        except SteersmanError:
            self._actions[action.id] = stored
            raise
        return moved

    async def confirm_lease(self, action: ActionRecord) -> None:
        return None

    async def renew_leases(self, actions: Collection[str]) -> None:
        return None

    async def claim_orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        return ()

    async def release_lease(self, action: ActionRecord) -> bool:
        return False

    async def now(self) -> datetime:
        return self._now()

    async def list_overdue(self, limit: int) -> tuple[ActionRecord, ...]:
        now = await self.now()
        waiting = [action for action in self._actions.values() if action.state.is_undecided]
        late = [(action.expires, action) for action in waiting if action.expires and action.expires <= now]
        return tuple(action for _, action in sorted(late, key=lambda pair: pair[0]))[:limit]

    async def find_action_by_message(self, key: str) -> ActionRecord | None:
        actions = [action for action in self._actions.values() if key in (action.request, action.card)]
        return actions[-1] if actions else None

    async def list_pending(self, limit: int) -> tuple[ActionRecord, ...]:
        now = await self.now()
        waiting = (action for action in self._actions.values() if action.state is ActionState.PENDING)
        return tuple(action for action in waiting if action.expires and action.expires > now)[:limit]

    async def list_unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        return tuple(action for action in self._actions.values() if action.review_is_due)[:limit]

    async def record_review(self, action: ActionRecord, record: AuditRecord, messages: Sequence[Message] = ()) -> None:
        stored = self._actions[action.id]
        if not stored.review_is_due or stored.state is not action.state:
            raise Stale("This was reviewed already, or it has not ended yet.")
        self._actions[action.id] = action
        await self.append_record(record, "", messages)

    async def append_record(self, record: AuditRecord, request: str = "", messages: Sequence[Message] = ()) -> None:
        self._records.append(record)

    async def record_revision(self, revision_record: RevisionRecord) -> None:
        self._outcomes.append(revision_record)

    async def list_revision_records(self, workload_uid: str) -> tuple[RevisionRecord, ...]:
        return tuple(revision_record for revision_record in self._outcomes if revision_record.uid == workload_uid)

    async def list_changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        whole_object = replace(target, subresource="")
        actions = [
            action
            for action in self._actions.values()
            if any(replace(ref, subresource="") == whole_object for ref in action.targets)
        ]
        if newest:
            actions = sorted((action for action in actions if action.wrote), key=lambda action: action.ran_at)[-newest:]
        return tuple(actions)

    async def store_buttons(self, buttons: Sequence[Button], key: str) -> tuple[Button, ...]:
        return tuple(self._store_button(button, key) for button in buttons)

    def _store_button(self, button: Button, key: str) -> Button:
        button_key = (key, button.label, button.line)
        if button_key not in self._button_ids:
            self._button_ids[button_key] = f"{key}.{len(self._button_ids) + 1}"
        stored = replace(button, id=self._button_ids[button_key])
        self._buttons[stored.id] = stored
        return stored

    async def get_button(self, button_id: str) -> Button:
        try:
            return self._buttons[button_id]
        except KeyError:
            raise NotFound("This button is no longer known.", hint="Type the command instead.") from None

    async def list_records(self, query: AuditQuery = NEWEST_RECORDS) -> tuple[AuditRecord, ...]:
        records = [
            record for record in self._records if _matches_query(record, self._actions.get(record.action), query)
        ]
        if query.whole_actions:
            actions = {record.action for record in records if record.action}
            records = [record for record in self._records if record in records or record.action in actions]
        return tuple(records)[-query.limit :]


def _matches_query(record: AuditRecord, action: ActionRecord | None, query: AuditQuery) -> bool:
    return (
        (query.since is None or record.at >= query.since)
        and (query.until is None or record.at < query.until)
        and (not query.actor or query.actor.lower() in (record.actor.id.lower(), record.actor.name.lower()))
        and query.action in ("", record.action)
        and (
            query.word.lower() in " ".join((record.line, *record.diff)).lower()
            or (action and query.word in action.names)
        )
        and (not query.places or any(_covers(place, record.place) for place in query.places))
    )


def _covers(pattern: Place, place: Place) -> bool:
    return fnmatchcase(place.cluster, pattern.cluster) and fnmatchcase(place.namespace, pattern.namespace or "*")
