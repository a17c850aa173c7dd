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
from bot.core.errors import DeadlinePassed, NotFound, Stale, SteersmanError, Superseded
from bot.core.ledger import (
    INITIAL_STATES,
    NEWEST_RECORDS,
    STATES_BEFORE_EXPIRY,
    WRITING_STATES,
    ActionRecord,
    ActionState,
    AuditQuery,
    AuditRecord,
    Ledger,
    RevisionRecord,
    can_transition,
)
from bot.core.outbox import Message
from bot.core.plan import ObjectRef
from bot.core.reply import Button
from bot.store import audit, inbox, outbox
from bot.store.database import CommitEvent, Database
from bot.store.tables import actions, buttons, from_micros, revision_records, targets, to_micros

_UNDECIDED_ROWS: Final = actions.c.state.in_([state.value for state in ActionState if state.is_undecided])
_WROTE_ROWS: Final = actions.c.state.in_([state.value for state in WRITING_STATES])
_LEASED_ROWS: Final = actions.c.state.in_([state.value for state in ActionState if state.is_running])
_ON_TARGET: Final = and_(targets.c.action == actions.c.seq, targets.c.target == bindparam("target"))
_NEWEST_CHANGES: Final = (
    select(actions)
    .join(targets, _ON_TARGET)
    .where(_WROTE_ROWS)
    .order_by(targets.c.action.desc())
    .limit(bindparam("count", type_=Integer))
)


class SqlLedger(Ledger):
    """`bot.core.ledger.Ledger` on a database. `stores_messages` tells whether messages are kept for a front end.

    In every transaction rows are locked in one order (action, request, message, the audit's head), so that two never
    wait for each other.
    """

    def __init__(self, database: Database, *, stores_messages: bool) -> None:
        self._database = database
        self._stores_messages = stores_messages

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
        async with self._database.write() as transaction:
            row = {"id": action.id, "created": to_micros(action.created), **self._build_columns(action)}
            seq = (await transaction.execute(insert(actions).values(row).returning(actions.c.seq))).scalar_one()
            target_keys = {_build_target_key(target) for target in action.targets}
            if target_keys:
                rows = [{"target": target, "action": seq} for target in sorted(target_keys)]
                await transaction.execute(insert(targets), rows)
            if action.request:
                await inbox.mark_answered(self._database, transaction, action.request)
            await self._write_messages_and_audit(transaction, record, messages, before)
        self._report_if_final(action)
        return action

    async def get_action(self, action_id: str) -> ActionRecord:
        async with self._database.read() as connection:
            row = (await connection.execute(select(actions).where(actions.c.id == action_id))).first()
        if row is None:
            raise _build_not_found_error(action_id)
        return self._decode_action(row)

    async def advance_action(
        self,
        action: ActionRecord,
        to: ActionState,
        record: AuditRecord | None = None,
        messages: Sequence[Message] = (),
        *,
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        if not can_transition(action.state, to):
            raise Stale(f"This action is already {action.state.value}.")
        advanced = replace(action, state=to, epoch=action.epoch + (to is ActionState.PENDING))
        is_action = actions.c.id == action.id
        async with self._database.write() as transaction:
            expired = and_(actions.c.expires > 0, actions.c.expires <= self._database.now).label("expired")
            query = (
                select(actions.c.request, actions.c.state, actions.c.epoch, expired).where(is_action).with_for_update()
            )
            stored = (await transaction.execute(query)).first()
            if stored is None:
                raise _build_not_found_error(action.id)
            if stored.state != action.state and action.state.is_undecided:
                raise Stale(f"This action is already {stored.state}.")
            if stored.epoch != action.epoch:
                raise _build_conflict_error(action.state)
            if stored.state != action.state:
                raise Stale(f"This action is already {stored.state}.")
            if stored.expired and to in STATES_BEFORE_EXPIRY:
                raise DeadlinePassed("This request has expired.")
            if action.request and action.request != stored.request:
                await inbox.mark_answered(self._database, transaction, action.request)
            await transaction.execute(update(actions).where(is_action).values(self._build_columns(advanced)))
            await self._write_messages_and_audit(transaction, record, messages, before)
        self._report_if_final(advanced)
        return advanced

    async def confirm_lease(self, action: ActionRecord) -> None:
        conditions = (actions.c.id == action.id, actions.c.epoch == action.epoch, actions.c.state == action.state)
        if not await self._extend_leases(*conditions, content=dumps(action)):
            raise Superseded("Another process has taken this action over.")

    async def renew_leases(self, action_ids: Collection[str]) -> None:
        if action_ids:
            await self._extend_leases(actions.c.id.in_(action_ids))

    async def claim_orphans(self, limit: int) -> tuple[ActionRecord, ...]:
        database = self._database
        free = and_(_LEASED_ROWS, actions.c.lease_until <= database.now)
        async with database.write() as transaction:
            newer = {"epoch": actions.c.epoch + 1}
            rows = await database.claim_rows(transaction, actions, free, actions.c.seq, limit, newer)
        rows.sort(key=lambda row: int(row.seq))
        return tuple(_restore_action(action, row.epoch) for row, action in database.decode_rows(ActionRecord, rows))

    async def release_lease(self, action: ActionRecord) -> bool:
        conditions = (_LEASED_ROWS, self._is_own_row, actions.c.id == action.id, actions.c.epoch == action.epoch)
        async with self._database.write() as transaction:
            await transaction.execute(update(actions).where(*conditions).values(lease_until=0))
        return True

    async def now(self) -> datetime:
        async with self._database.read() as connection:
            return from_micros((await connection.execute(select(self._database.now))).scalar_one())

    async def find_action_by_message(self, key: str) -> ActionRecord | None:
        has_message = or_(actions.c.request == key, actions.c.card == key)
        newest = select(actions).where(has_message).order_by(actions.c.seq.desc()).limit(1)
        async with self._database.read() as connection:
            row = (await connection.execute(newest)).first()
        return self._decode_action(row) if row else None

    async def list_pending(self, limit: int) -> tuple[ActionRecord, ...]:
        is_pending = and_(actions.c.state == ActionState.PENDING.value, actions.c.expires > self._database.now)
        return await self._list_actions(is_pending, actions.c.seq, limit)

    async def list_overdue(self, limit: int) -> tuple[ActionRecord, ...]:
        is_overdue = and_(_UNDECIDED_ROWS, actions.c.expires <= self._database.now)
        return await self._list_actions(is_overdue, actions.c.expires, limit)

    async def list_unreviewed(self, limit: int) -> tuple[ActionRecord, ...]:
        return await self._list_actions(actions.c.review_due > 0, actions.c.seq, limit)

    async def record_review(self, action: ActionRecord, record: AuditRecord, messages: Sequence[Message] = ()) -> None:
        due = (actions.c.id == action.id, actions.c.epoch == action.epoch, actions.c.review_due > 0)
        async with self._database.write() as transaction:
            ended = actions.c.state == action.state.value
            reviewed = update(actions).where(*due, ended).values(review_due=0, content=dumps(action))
            if not (await transaction.execute(reviewed)).rowcount:
                raise Stale("This was reviewed already, or it has not ended yet.")
            await self._write_messages_and_audit(transaction, record, messages)

    async def _list_actions(
        self, condition: ColumnElement[bool], order_by: ColumnElement[int], limit: int
    ) -> tuple[ActionRecord, ...]:
        async with self._database.read() as connection:
            rows = (await connection.execute(select(actions).where(condition).order_by(order_by).limit(limit))).all()
        return tuple(
            _restore_action(action, row.epoch) for row, action in self._database.decode_rows(ActionRecord, rows)
        )

    async def append_record(self, record: AuditRecord, request: str = "", messages: Sequence[Message] = ()) -> None:
        async with self._database.write() as transaction:
            if request:
                await inbox.mark_answered(self._database, transaction, request)
            await self._write_messages_and_audit(transaction, record, messages)

    async def list_records(self, query: AuditQuery = NEWEST_RECORDS) -> tuple[AuditRecord, ...]:
        return tuple(map(redact_record, await audit.list_records(self._database, query)))

    async def list_changes(self, target: ObjectRef, newest: int = 0) -> tuple[ActionRecord, ...]:
        if newest:
            return await self._list_last_changes(_build_target_key(target), newest)
        of_target = select(targets.c.action).where(targets.c.target == _build_target_key(target))
        query = select(actions).where(actions.c.seq.in_(of_target)).order_by(actions.c.seq)
        async with self._database.read() as connection:
            return tuple(map(self._decode_action, await connection.execute(query)))

    async def _list_last_changes(self, target: str, count: int) -> tuple[ActionRecord, ...]:
        """Of the actions that changed an object, return those that ran last, without reading all."""
        row_limit = count
        while True:
            async with self._database.read() as connection:
                rows = list(await connection.execute(_NEWEST_CHANGES, {"target": target, "count": row_limit}))
                since = rows[-1].created if len(rows) == row_limit else 0
                if since:
                    # An older one can have run later if it waited for a decision: at most until it expired.
                    waited = and_(_WROTE_ROWS, actions.c.expires > since, actions.c.seq < rows[-1].seq)
                    older = select(actions).where(waited, exists().where(_ON_TARGET))
                    rows += await connection.execute(older, {"target": target})
            wrote = sorted(
                (action for action in map(self._decode_action, rows) if action.wrote),
                key=lambda action_record: action_record.ran_at,
            )
            if not since or (len(wrote) >= count and to_micros(wrote[-count].ran_at) >= since):
                return tuple(wrote[-count:])
            row_limit *= 4

    async def record_revision(self, revision_record: RevisionRecord) -> None:
        async with self._database.write() as transaction:
            await transaction.execute(
                insert(revision_records).values(uid=revision_record.uid, content=dumps(revision_record))
            )

    async def list_revision_records(self, workload_uid: str) -> tuple[RevisionRecord, ...]:
        of_workload = (
            select(revision_records.c.content)
            .where(revision_records.c.uid == workload_uid)
            .order_by(revision_records.c.seq)
        )
        async with self._database.read() as connection:
            contents = (await connection.execute(of_workload)).scalars().all()
        return tuple(self._database.decode(RevisionRecord, content) for content in contents)

    async def store_buttons(self, new_buttons: Sequence[Button], key: str) -> tuple[Button, ...]:
        if not new_buttons:
            return ()
        stored = tuple(replace(button, id=f"{key}.{_hash_button(button)}") for button in new_buttons)
        new = self._database.insert(buttons).values(touched=self._database.now)
        newest = {"content": new.excluded.content, "touched": new.excluded.touched}
        newer = new.on_conflict_do_update(index_elements=[buttons.c.id], set_=newest)
        async with self._database.write() as transaction:
            await transaction.execute(newer, [{"id": button.id, "content": dumps(button)} for button in stored])
        return stored

    async def get_button(self, button_id: str) -> Button:
        async with self._database.read() as connection:
            row = (await connection.execute(select(buttons.c.content).where(buttons.c.id == button_id))).first()
        if row is None:
            raise NotFound("This button is no longer known.", hint="Type the command instead.")
        return self._database.decode(Button, row.content)

    def _report_if_final(self, action: ActionRecord) -> None:
        """Tell of an action that has ended."""
        if action.state.is_final:
            details = {
                "id": action.id,
                "command": action.command,
                "person": action.actor.id,
                "place": str(action.place),
            }
            self._database.on_commit(CommitEvent("action", action.state.value, details))

    def _build_columns(self, action: ActionRecord) -> dict[str, object]:
        """Return the columns that change with every step."""
        return {
            "request": action.request,
            "card": action.card,
            "epoch": action.epoch,
            "state": action.state.value,
            "owner": self._database.owner,
            "lease_until": self._database.lease_end if action.state.is_running else 0,
            "expires": to_micros(action.expires) if action.expires else 0,
            "review_due": int(action.review_is_due),
            "content": dumps(action),
        }

    async def _write_messages_and_audit(
        self,
        transaction: AsyncConnection,
        record: AuditRecord | None,
        messages: Sequence[Message],
        before: AuditRecord | None = None,
    ) -> None:
        if self._stores_messages:
            await outbox.put_messages(self._database, transaction, messages)
        for line in (before, record):
            if line is not None:
                await audit.append_record(transaction, line)

    async def _extend_leases(self, *conditions: ColumnElement[bool], **changes: str) -> int:
        """Prolong leases of this process; returns how many it has of them."""
        async with self._database.write() as transaction:
            statement = update(actions).where(_LEASED_ROWS, self._is_own_row, *conditions)
            return (
                await transaction.execute(statement.values(lease_until=self._database.lease_end, **changes))
            ).rowcount

    @property
    def _is_own_row(self) -> ColumnElement[bool]:
        return actions.c.owner == self._database.owner

    def _decode_action(self, row: Row[Any]) -> ActionRecord:
        return _restore_action(self._database.decode(ActionRecord, row.content), row.epoch)


def _restore_action(action: ActionRecord, epoch: int) -> ActionRecord:
    """Return a stored action with its summary and result redacted. Its line stays, because it is planned again."""
    return replace(redact_action(action), line=action.line, epoch=epoch)


def _build_target_key(target: ObjectRef) -> str:
    """Return an object's key, ignoring the subresource."""
    return dumps(replace(target, subresource=""))


def _build_conflict_error(state: ActionState) -> SteersmanError:
    if state.is_undecided:
        return Stale("Another person decided at the same moment.")
    return Superseded("Another process has taken this action over.")


def _build_not_found_error(action_id: str) -> NotFound:
    hint = "It may have been answered, or it expired. Run the command again."
    return NotFound(f"There is no action `{action_id}`.", hint=hint)


def _hash_button(button: Button) -> str:
    """Derive an id from the content, so that it is the same on every call and in every process."""
    return hashlib.sha256(dumps([button.label, button.line]).encode()).hexdigest()[:12]
