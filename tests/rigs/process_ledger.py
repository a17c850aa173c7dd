"""A ledger that lives as long as its process, and loses everything with it."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from fnmatch import fnmatchcase

from bot.core.errors import Late, NotFound, Stale, SteersmanError
from bot.core.ledger import NEWEST, TIMELY, ActionRecord, Record, RevisionFate, Span, State, leads
from bot.core.message import Message
from bot.core.plan import ObjectRef, Place
from bot.core.reply import Button


class MemoryLedger:
    """One process holds it, so nothing is ever taken over; what is said is not kept."""

    def __init__(self, now: Callable[[], datetime] = lambda: datetime.now(UTC)) -> None:
        self._now = now
        self._actions: dict[str, ActionRecord] = {}
        self._records: list[Record] = []
        self._fates: list[RevisionFate] = []
        self._buttons: dict[str, Button] = {}
        self._button_ids: dict[tuple[str, str, str], str] = {}

    async def begin(
        self,
        action: ActionRecord,
        record: Record | None = None,
        messages: Sequence[Message] = (),
        *,
        before: Record | None = None,
    ) -> ActionRecord:
        for line in (before, record):
            if line is not None:
                await self.note(line)
        self._actions[action.id] = action
        return action

    async def action(self, action_id: str) -> ActionRecord:
        try:
            return self._actions[action_id]
        except KeyError:
            raise NotFound(
                f"There is no action `{action_id}`.",
                hint="It may have been answered, or it expired. Run the command again.",
            ) from None

    async def advance(
        self,
        action: ActionRecord,
        to: State,
        record: Record | None = None,
        messages: Sequence[Message] = (),
        *,
        before: Record | None = None,
    ) -> ActionRecord:
        stored = self._actions[action.id]
        if stored.state is not action.state or not leads(stored.state, to):
            raise Stale(f"This action is already {stored.state.value}.")
        if action.state.undecided and stored.epoch != action.epoch:
            raise Stale("Another person decided at the same moment.")
        if stored.expires and stored.expires <= await self.now() and to in TIMELY:
            raise Late("This request has expired.")
        moved = replace(action, state=to, epoch=action.epoch + (to is State.PENDING))
        self._actions[action.id] = moved  # at once, so that of two at the same time one is refused
        try:
            for line in (before, record):
                if line is not None:
                    await self.note(line)
        except SteersmanError:
            self._actions[action.id] = stored
            raise
        return moved

    async def confirm_lease(self, action: ActionRecord) -> None:
        return None

    async def renew(self, actions: Collection[str]) -> None:
        return None

    async def orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        return ()

    async def release(self, action: ActionRecord) -> bool:
        return False

    async def now(self) -> datetime:
        return self._now()

    async def overdue(self, limit: int) -> tuple[ActionRecord, ...]:
        now = await self.now()
        waiting = [action for action in self._actions.values() if action.state.undecided]
        late = [(action.expires, action) for action in waiting if action.expires and action.expires <= now]
        return tuple(action for _, action in sorted(late, key=lambda pair: pair[0]))[:limit]

    async def told_of(self, key: str) -> ActionRecord | None:
        told = [action for action in self._actions.values() if key in (action.request, action.card)]
        return told[-1] if told else None

    async def pending(self, limit: int) -> tuple[ActionRecord, ...]:
        now = await self.now()
        waiting = (action for action in self._actions.values() if action.state is State.PENDING)
        return tuple(action for action in waiting if action.expires and action.expires > now)[:limit]

    async def unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        return tuple(action for action in self._actions.values() if action.review_is_due)[:limit]

    async def review(self, action: ActionRecord, record: Record, messages: Sequence[Message] = ()) -> None:
        stored = self._actions[action.id]
        if not stored.review_is_due or stored.state is not action.state:
            raise Stale("This was reviewed already, or it has not ended yet.")
        self._actions[action.id] = action
        await self.note(record, "", messages)

    async def note(self, record: Record, request: str = "", messages: Sequence[Message] = ()) -> None:
        self._records.append(record)

    async def fate(self, fate: RevisionFate) -> None:
        self._fates.append(fate)

    async def fates(self, workload_uid: str) -> tuple[RevisionFate, ...]:
        return tuple(fate for fate in self._fates if fate.uid == workload_uid)

    async def changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        wanted = replace(target, subresource="")
        found = [
            action
            for action in self._actions.values()
            if any(replace(ref, subresource="") == wanted for ref in action.targets)
        ]
        if newest:
            found = sorted((action for action in found if action.wrote), key=lambda action: action.ran)[-newest:]
        return tuple(found)

    async def store_buttons(self, buttons: Sequence[Button], key: str) -> tuple[Button, ...]:
        return tuple(self._stored(button, key) for button in buttons)

    def _stored(self, button: Button, key: str) -> Button:
        known = (key, button.label, button.line)
        if known not in self._button_ids:
            self._button_ids[known] = f"{key}.{len(self._button_ids) + 1}"
        stored = replace(button, id=self._button_ids[known])
        self._buttons[stored.id] = stored
        return stored

    async def button(self, button_id: str) -> Button:
        try:
            return self._buttons[button_id]
        except KeyError:
            raise NotFound("This button is no longer known.", hint="Type the command instead.") from None

    async def records(self, span: Span = NEWEST) -> tuple[Record, ...]:
        found = [record for record in self._records if _within(record, self._actions.get(record.action), span)]
        if span.whole:
            actions = {record.action for record in found if record.action}
            found = [record for record in self._records if record in found or record.action in actions]
        return tuple(found)[-span.limit :]


def _within(record: Record, action: ActionRecord | None, span: Span) -> bool:
    return (
        (span.since is None or record.at >= span.since)
        and (span.until is None or record.at < span.until)
        and (not span.actor or span.actor.lower() in (record.actor.id.lower(), record.actor.name.lower()))
        and span.action in ("", record.action)
        and (
            span.word.lower() in " ".join((record.line, *record.diff)).lower() or (action and span.word in action.names)
        )
        and (not span.places or any(_covers(place, record.place) for place in span.places))
    )


def _covers(wanted: Place, place: Place) -> bool:
    return fnmatchcase(place.cluster, wanted.cluster) and fnmatchcase(place.namespace, wanted.namespace or "*")
