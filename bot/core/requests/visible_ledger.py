"""The ledger as one person may read it. The filter is part of each query, so a limit counts only what they may see."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.actions.redacted_action import redact_action
from bot.core.command import CommandRegistry, Permissions
from bot.core.errors import NotFound
from bot.core.ledger import NEWEST_RECORDS, ActionRecord, AuditQuery, AuditRecord, LedgerReader, RevisionRecord
from bot.core.people import Actor
from bot.core.plan import ObjectRef, Place
from bot.core.policy.engine import Policy
from bot.core.policy.visibility import Visibility, find_visibility
from bot.core.reply import Button
from bot.core.requests.permissions import PolicyPermissions

_WITHHELD: Final = "details withheld: it also changes places that you may not see"


@dataclass(frozen=True, slots=True)
class VisibleLedger(LedgerReader):
    """A `LedgerReader` of the places that a person may read, and of the actions that they asked for or decide on."""

    ledger: LedgerReader
    visibility: Visibility
    permissions: Permissions

    async def list_records(self, query: AuditQuery = NEWEST_RECORDS) -> tuple[AuditRecord, ...]:
        if self.visibility.is_unlimited:
            return await self.ledger.list_records(query)
        if query.action and (action := await self._find_action(query.action)) and self._is_participant(action):
            return await self.ledger.list_records(query)
        places = self.visibility.narrow_places(query.places)
        at_places = await self.ledger.list_records(replace(query, places=places)) if places else ()
        records = await self._withhold_details([record for record in at_places if self.visibility.covers(record.place)])
        if own := await self._read_own_elsewhere(query):
            records = sorted((*records, *own), key=lambda record: record.at)
        return tuple(records[-query.limit :])

    async def get_action(self, action_id: str) -> ActionRecord:
        action = await self._find_action(action_id)
        if action is None or not self._may_see(action):
            raise _build_unknown_action_error(action_id)
        return self._redact_partly_visible(action)

    async def require_decidable(self, action_id: str) -> None:
        """Raise NotFound for a decided action of others: the answer "this is done already" would quote it."""
        action = await self.ledger.get_action(action_id)
        if not (action.state.is_undecided or self._may_see_all(action) or self.permissions.may_review(action)):
            raise _build_unknown_action_error(action_id)

    async def list_changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        return self._filter_visible(await self.ledger.list_changes(target, newest))

    async def find_action_by_message(self, key: str) -> ActionRecord | None:
        action = await self.ledger.find_action_by_message(key)
        return self._redact_partly_visible(action) if action and self._may_see(action) else None

    async def list_pending(self, limit: int) -> tuple[ActionRecord, ...]:
        return await self._read_first(self.ledger.list_pending, limit)

    async def list_unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        return await self._read_first(self.ledger.list_unreviewed, limit)

    async def list_revision_records(self, workload_uid: str) -> tuple[RevisionRecord, ...]:
        """Only a person who has read a workload knows its uid."""
        return await self.ledger.list_revision_records(workload_uid)

    async def get_button(self, button_id: str) -> Button:
        """A button says itself who may press it."""
        return await self.ledger.get_button(button_id)

    async def _read_own_elsewhere(self, query: AuditQuery) -> list[AuditRecord]:
        """Return the person's own records at places that they may not read; `whole_actions` adds the related ones."""
        actor, covers = self.visibility.actor, self.visibility.covers
        if query.actor.lower() not in ("", actor.id.lower(), actor.name.lower()):
            return []
        if query.places and all(map(covers, query.places)):
            return []
        records = await self.ledger.list_records(replace(query, actor=actor.id))
        actions = {record.action for record in records if record.action and record.actor.id == actor.id}
        own = (record for record in records if record.actor.id == actor.id or record.action in actions)
        return [record for record in own if not covers(record.place)]

    async def _withhold_details(self, records: Sequence[AuditRecord]) -> list[AuditRecord]:
        """Blank the records of actions on several objects, of which some are at places that may not be read."""
        withheld = set()
        for action_id in {record.action for record in records if _count_objects(record) > 1}:
            if (action := await self._find_action(action_id)) and not self._may_see_all(action):
                withheld.add(action_id)
        return [
            replace(record, detail=_WITHHELD, diff=()) if record.action in withheld else record for record in records
        ]

    async def _read_first(
        self, read: Callable[[int], Awaitable[tuple[ActionRecord, ...]]], limit: int
    ) -> tuple[ActionRecord, ...]:
        """Read on until `limit` visible actions are found. The database cannot tell who may approve one."""
        count = limit
        while True:
            actions = await read(count)
            visible = self._filter_visible(actions)
            if len(visible) >= limit or len(actions) < count:
                return visible[:limit]
            count *= 4

    async def _find_action(self, action_id: str) -> ActionRecord | None:
        try:
            return await self.ledger.get_action(action_id)
        except NotFound:
            return None

    def _filter_visible(self, actions: Sequence[ActionRecord]) -> tuple[ActionRecord, ...]:
        return tuple(self._redact_partly_visible(action) for action in actions if self._may_see(action))

    def _redact_partly_visible(self, action: ActionRecord) -> ActionRecord:
        """Leave out the words of an action that is only partly visible. Undo still knows that it happened."""
        action = redact_action(action)  # an earlier version may have let a secret in
        if self._may_see_all(action):
            return action
        return replace(action, summary=f"{action.command} ({_WITHHELD})", result="", reason="")

    def _may_see(self, action: ActionRecord) -> bool:
        return any(map(self.visibility.covers, _list_places(action))) or self._is_participant(action)

    def _may_see_all(self, action: ActionRecord) -> bool:
        return all(map(self.visibility.covers, _list_places(action))) or self._is_participant(action)

    def _is_participant(self, action: ActionRecord) -> bool:
        """Tell whether the person asked for an action, has approved it, or is asked to approve or review it."""
        return (
            self.visibility.actor.id in (action.actor.id, *(vote.actor.id for vote in action.votes))
            or (action.state.is_undecided and self.permissions.may_approve(action))
            or (bool(action.break_glass) and self.permissions.may_review(action))
        )


def restrict_ledger(ledger: LedgerReader, policy: Policy, actor: Actor, registry: CommandRegistry) -> VisibleLedger:
    """Return the ledger as a person may read it where no command has a place: the Home tab, a decision."""
    return VisibleLedger(ledger, find_visibility(policy, actor, registry), PolicyPermissions(policy, actor, registry))


def _build_unknown_action_error(action_id: str) -> NotFound:
    hint = "It may have been answered, or it expired. Run the command again."
    return NotFound(f"There is no action `{action_id}`.", hint=hint)


def _list_places(action: ActionRecord) -> set[Place]:
    return {action.place, *(target.place for target in action.targets)}


def _count_objects(record: AuditRecord) -> int:
    """Count the titles of a record's diff: the lines without a sign."""
    return sum(1 for line in record.diff if line and line[1:2] != " ")
