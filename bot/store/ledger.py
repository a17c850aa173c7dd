"""The ledger: actions and their life, what became of revisions, and the lines behind buttons."""

import hashlib
from collections.abc import Collection, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any, Final

from sqlalchemy import ColumnElement, Integer, Row, and_, bindparam, exists, insert, or_, select, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.actions.redacted_action import redact_action
from bot.core.audit.redaction import redact_record
from bot.core.codec import dumps
from bot.core.errors import Late, NotFound, Stale, SteersmanError, Superseded
from bot.core.ledger import BEGINNINGS, NEWEST, TIMELY, WROTE, ActionRecord, Record, RevisionFate, Span, State, leads
from bot.core.message import Message
from bot.core.plan import ObjectRef
from bot.core.reply import Button
from bot.store import audit, inbox, outbox
from bot.store.database import Database, Event
from bot.store.tables import actions, buttons, fates, micros, moment, targets

_UNDECIDED_ROWS: Final = actions.c.state.in_([state.value for state in State if state.undecided])
_WROTE_ROWS: Final = actions.c.state.in_([state.value for state in WROTE])
_HELD_ROWS: Final = actions.c.state.in_([state.value for state in State if state.held])
_ON_TARGET: Final = and_(targets.c.action == actions.c.seq, targets.c.target == bindparam("target"))
_NEWEST_CHANGES: Final = (
    select(actions)
    .join(targets, _ON_TARGET)
    .where(_WROTE_ROWS)
    .order_by(targets.c.action.desc())
    .limit(bindparam("count", type_=Integer))
)


class SqlLedger:
    """`bot.core.ledger.Ledger` on a database. `announces` tells whether messages are kept for a front end.

    In every transaction rows are locked in one order (action, request, message, the audit's head), so that two never
    wait for each other.
    """

    def __init__(self, database: Database, *, announces: bool) -> None:
        self._database = database
        self._announces = announces

    async def begin(
        self,
        action: ActionRecord,
        record: Record | None = None,
        messages: Sequence[Message] = (),
        *,
        before: Record | None = None,
    ) -> ActionRecord:
        if action.state not in BEGINNINGS:
            raise ValueError(f"no action begins as {action.state.value}")
        async with self._database.write() as transaction:
            row = {"id": action.id, "created": micros(action.created), **self._columns(action)}
            seq = (await transaction.execute(insert(actions).values(row).returning(actions.c.seq))).scalar_one()
            written = {_key(target) for target in action.targets}
            if written:
                rows = [{"target": target, "action": seq} for target in sorted(written)]
                await transaction.execute(insert(targets), rows)
            if action.request:
                await inbox.answer(self._database, transaction, action.request)
            await self._tell(transaction, record, messages, before)
        self._notice(action)
        return action

    async def action(self, action_id: str) -> ActionRecord:
        async with self._database.read() as connection:
            row = (await connection.execute(select(actions).where(actions.c.id == action_id))).first()
        if row is None:
            raise _unknown(action_id)
        return self._read(row)

    async def advance(
        self,
        action: ActionRecord,
        to: State,
        record: Record | None = None,
        messages: Sequence[Message] = (),
        *,
        before: Record | None = None,
    ) -> ActionRecord:
        if not leads(action.state, to):
            raise Stale(f"This action is already {action.state.value}.")
        moved = replace(action, state=to, epoch=action.epoch + (to is State.PENDING))
        here = actions.c.id == action.id
        async with self._database.write() as transaction:
            expired = and_(actions.c.expires > 0, actions.c.expires <= self._database.now).label("expired")
            stands = select(actions.c.request, actions.c.state, actions.c.epoch, expired).where(here).with_for_update()
            stored = (await transaction.execute(stands)).first()
            if stored is None:
                raise _unknown(action.id)
            if stored.state != action.state and action.state.undecided:
                raise Stale(f"This action is already {stored.state}.")
            if stored.epoch != action.epoch:
                raise _outpaced(action.state)
            if stored.state != action.state:
                raise Stale(f"This action is already {stored.state}.")
            if stored.expired and to in TIMELY:
                raise Late("This request has expired.")
            if action.request and action.request != stored.request:
                await inbox.answer(self._database, transaction, action.request)
            await transaction.execute(update(actions).where(here).values(self._columns(moved)))
            await self._tell(transaction, record, messages, before)
        self._notice(moved)
        return moved

    async def confirm_lease(self, action: ActionRecord) -> None:
        as_known = (actions.c.id == action.id, actions.c.epoch == action.epoch, actions.c.state == action.state)
        if not await self._lease(*as_known, content=dumps(action)):
            raise Superseded("Another process has taken this action over.")

    async def renew(self, held_by_us: Collection[str]) -> None:
        if held_by_us:
            await self._lease(actions.c.id.in_(held_by_us))

    async def orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        database = self._database
        free = and_(_HELD_ROWS, actions.c.lease_until <= database.now)
        async with database.write() as transaction:
            newer = {"epoch": actions.c.epoch + 1}
            rows = await database.take(transaction, actions, free, actions.c.seq, limit, newer)
        rows.sort(key=lambda row: int(row.seq))
        return tuple(_restore_action(action, row.epoch) for row, action in database.readable(ActionRecord, rows))

    async def release(self, action: ActionRecord) -> bool:
        mine = (_HELD_ROWS, self._mine, actions.c.id == action.id, actions.c.epoch == action.epoch)
        async with self._database.write() as transaction:
            await transaction.execute(update(actions).where(*mine).values(lease_until=0))
        return True

    async def now(self) -> datetime:
        async with self._database.read() as connection:
            return moment((await connection.execute(select(self._database.now))).scalar_one())

    async def told_of(self, key: str) -> ActionRecord | None:
        tells = or_(actions.c.request == key, actions.c.card == key)
        newest = select(actions).where(tells).order_by(actions.c.seq.desc()).limit(1)
        async with self._database.read() as connection:
            row = (await connection.execute(newest)).first()
        return self._read(row) if row else None

    async def pending(self, limit: int) -> tuple[ActionRecord, ...]:
        waits = and_(actions.c.state == State.PENDING.value, actions.c.expires > self._database.now)
        return await self._some(waits, actions.c.seq, limit)

    async def overdue(self, limit: int) -> tuple[ActionRecord, ...]:
        late = and_(_UNDECIDED_ROWS, actions.c.expires <= self._database.now)
        return await self._some(late, actions.c.expires, limit)

    async def unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        return await self._some(actions.c.review_due > 0, actions.c.seq, limit)

    async def review(self, action: ActionRecord, record: Record, messages: Sequence[Message] = ()) -> None:
        due = (actions.c.id == action.id, actions.c.epoch == action.epoch, actions.c.review_due > 0)
        async with self._database.write() as transaction:
            ended = actions.c.state == action.state.value
            reviewed = update(actions).where(*due, ended).values(review_due=0, content=dumps(action))
            if not (await transaction.execute(reviewed)).rowcount:
                raise Stale("This was reviewed already, or it has not ended yet.")
            await self._tell(transaction, record, messages)

    async def _some(
        self, which: ColumnElement[bool], first: ColumnElement[int], limit: int
    ) -> tuple[ActionRecord, ...]:
        async with self._database.read() as connection:
            rows = (await connection.execute(select(actions).where(which).order_by(first).limit(limit))).all()
        return tuple(_restore_action(action, row.epoch) for row, action in self._database.readable(ActionRecord, rows))

    async def note(self, record: Record, request: str = "", messages: Sequence[Message] = ()) -> None:
        async with self._database.write() as transaction:
            if request:
                await inbox.answer(self._database, transaction, request)
            await self._tell(transaction, record, messages)

    async def records(self, span: Span = NEWEST) -> tuple[Record, ...]:
        return tuple(map(redact_record, await audit.records(self._database, span)))

    async def changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        if newest:
            return await self._last_changes(_key(target), newest)
        of_target = select(targets.c.action).where(targets.c.target == _key(target))
        found = select(actions).where(actions.c.seq.in_(of_target)).order_by(actions.c.seq)
        async with self._database.read() as connection:
            return tuple(map(self._read, await connection.execute(found)))

    async def _last_changes(self, target: str, count: int) -> tuple[ActionRecord, ...]:
        """Of the actions that changed an object, return those that ran last, without reading all."""
        read = count
        while True:
            async with self._database.read() as connection:
                rows = list(await connection.execute(_NEWEST_CHANGES, {"target": target, "count": read}))
                since = rows[-1].created if len(rows) == read else 0
                if since:
                    # An older one can have run later if it waited for a decision: at most until it expired.
                    waited = and_(_WROTE_ROWS, actions.c.expires > since, actions.c.seq < rows[-1].seq)
                    older = select(actions).where(waited, exists().where(_ON_TARGET))
                    rows += await connection.execute(older, {"target": target})
            wrote = sorted((action for action in map(self._read, rows) if action.wrote), key=lambda one: one.ran)
            if not since or (len(wrote) >= count and micros(wrote[-count].ran) >= since):
                return tuple(wrote[-count:])
            read *= 4

    async def fate(self, fate: RevisionFate) -> None:
        async with self._database.write() as transaction:
            await transaction.execute(insert(fates).values(uid=fate.uid, content=dumps(fate)))

    async def fates(self, workload_uid: str) -> tuple[RevisionFate, ...]:
        of_workload = select(fates.c.content).where(fates.c.uid == workload_uid).order_by(fates.c.seq)
        async with self._database.read() as connection:
            contents = (await connection.execute(of_workload)).scalars().all()
        return tuple(self._database.value(RevisionFate, content) for content in contents)

    async def store_buttons(self, some: Sequence[Button], key: str) -> tuple[Button, ...]:
        if not some:
            return ()
        stored = tuple(replace(button, id=f"{key}.{_name(button)}") for button in some)
        new = self._database.insert(buttons).values(touched=self._database.now)
        newest = {"content": new.excluded.content, "touched": new.excluded.touched}
        newer = new.on_conflict_do_update(index_elements=[buttons.c.id], set_=newest)
        async with self._database.write() as transaction:
            await transaction.execute(newer, [{"id": button.id, "content": dumps(button)} for button in stored])
        return stored

    async def button(self, button_id: str) -> Button:
        async with self._database.read() as connection:
            row = (await connection.execute(select(buttons.c.content).where(buttons.c.id == button_id))).first()
        if row is None:
            raise NotFound("This button is no longer known.", hint="Type the command instead.")
        return self._database.value(Button, row.content)

    def _notice(self, action: ActionRecord) -> None:
        """Tell of an action that has ended."""
        if action.state.final:
            about = {"id": action.id, "command": action.command, "person": action.actor.id, "place": str(action.place)}
            self._database.notice(Event("action", action.state.value, about))

    def _columns(self, action: ActionRecord) -> dict[str, object]:
        """Return the columns that change with every step."""
        return {
            "request": action.request,
            "card": action.card,
            "epoch": action.epoch,
            "state": action.state.value,
            "owner": self._database.owner,
            "lease_until": self._database.until if action.state.held else 0,
            "expires": micros(action.expires) if action.expires else 0,
            "review_due": int(action.review_is_due),
            "content": dumps(action),
        }

    async def _tell(
        self,
        transaction: AsyncConnection,
        record: Record | None,
        messages: Sequence[Message],
        before: Record | None = None,
    ) -> None:
        if self._announces:
            await outbox.put(self._database, transaction, messages)
        for line in (before, record):
            if line is not None:
                await audit.append(transaction, line)

    async def _lease(self, *which: ColumnElement[bool], **changes: str) -> int:
        """Prolong leases of this process; returns how many it has of them."""
        async with self._database.write() as transaction:
            held = update(actions).where(_HELD_ROWS, self._mine, *which)
            return (await transaction.execute(held.values(lease_until=self._database.until, **changes))).rowcount

    @property
    def _mine(self) -> ColumnElement[bool]:
        return actions.c.owner == self._database.owner

    def _read(self, row: Row[Any]) -> ActionRecord:
        return _restore_action(self._database.value(ActionRecord, row.content), row.epoch)


def _restore_action(action: ActionRecord, epoch: int) -> ActionRecord:
    """Return a stored action with its summary and result redacted. Its line stays, because it is planned again."""
    return replace(redact_action(action), line=action.line, epoch=epoch)


def _key(target: ObjectRef) -> str:
    """Return an object's key, ignoring the subresource."""
    return dumps(replace(target, subresource=""))


def _outpaced(state: State) -> SteersmanError:
    if state.undecided:
        return Stale("Another person decided at the same moment.")
    return Superseded("Another process has taken this action over.")


def _unknown(action_id: str) -> NotFound:
    hint = "It may have been answered, or it expired. Run the command again."
    return NotFound(f"There is no action `{action_id}`.", hint=hint)


def _name(button: Button) -> str:
    """Derive an id from the content, so that it is the same on every call and in every process."""
    return hashlib.sha256(dumps([button.label, button.line]).encode()).hexdigest()[:12]
