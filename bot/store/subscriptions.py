"""Subscriptions and their slots: a row for each slot makes sure that one of many processes posts it."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final

from sqlalchemy import Row, Update, and_, func, select, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.codec import dumps
from bot.core.errors import Superseded
from bot.core.outbox import Message
from bot.core.plan import StateWrite
from bot.core.schedules.subscriptions import Pause, Slot, StoredSubscription, Subscription, Subscriptions, apply_write
from bot.store import outbox
from bot.store.database import Database
from bot.store.tables import LEASE_FREE, from_micros, slots, subscriptions, to_micros

_CLAIMED: Final = "claimed"
_POSTED: Final = "posted"


class SqlSubscriptions(Subscriptions):
    """`bot.core.schedules.subscriptions.Subscriptions` on a database.

    Every transaction locks the subscription first, then the slot, then messages, so that two never wait for each other.
    """

    def __init__(self, database: Database) -> None:
        self._database = database

    async def list_active(self) -> tuple[Subscription, ...]:
        async with self._database.read() as connection:
            rows = (await connection.execute(select(subscriptions).where(subscriptions.c.content != ""))).all()
        active = [
            _with_row_state(row, subscription) for row, subscription in self._database.decode_rows(Subscription, rows)
        ]
        return tuple(
            sorted(active, key=lambda subscription: (subscription.channel, subscription.created, subscription.id))
        )

    async def get(self, subscription_id: str) -> StoredSubscription:
        async with self._database.read() as connection:
            row = (await connection.execute(select(subscriptions).where(subscriptions.c.id == subscription_id))).first()
        return (
            StoredSubscription(None) if row is None else StoredSubscription(self._decode_subscription(row), row.action)
        )

    async def apply(self, write: StateWrite, action_id: str) -> None:
        database, name = self._database, write.target.name
        async with database.write() as transaction:
            # Create the row first so that it can be locked: concurrent writers then wait for each other.
            blank = {"id": name, "version": 0, "action": "", "posted": 0, "content": ""}
            await transaction.execute(database.insert(subscriptions).values(blank).on_conflict_do_nothing())
            row = await _lock_row(transaction, name)
            if row is None or row.action == action_id:
                return
            now = from_micros((await transaction.execute(select(database.now))).scalar_one())
            await _write_subscription(
                transaction, row, apply_write(write, self._decode_subscription(row), now), action_id
            )

    async def claim(self, slot: Slot) -> Slot | None:
        database, at = self._database, to_micros(slot.at)
        # Rendering asks whole clusters, and so takes longer than most of what a lease is for.
        own_lease = {"owner": database.owner, "lease_until": database.now + 4 * to_micros(database.lease)}
        slot_key = {"subscription": slot.subscription.id, "at": at}
        claim_statement = (
            database.insert(slots)
            .values(state=_CLAIMED, epoch=1, **slot_key, **own_lease)
            .on_conflict_do_update(
                index_elements=[slots.c.subscription, slots.c.at],
                set_={"epoch": slots.c.epoch + 1, **own_lease},
                where=and_(slots.c.state == _CLAIMED, slots.c.lease_until <= database.now),
            )
            .returning(slots.c.epoch)
        )
        newest = select(func.max(slots.c.at)).where(slots.c.subscription == slot.subscription.id)
        async with database.write() as transaction:
            row = await _lock_row(transaction, slot.subscription.id)
            if row is None or not row.content or row.version != slot.subscription.version:
                return None
            if ((await transaction.execute(newest)).scalar() or 0) > at:
                return None
            epoch = (await transaction.execute(claim_statement)).scalar()
        return None if epoch is None else replace(slot, epoch=epoch)

    async def finish(self, slot: Slot, messages: Sequence[Message], pause: Pause | None = None) -> None:
        async with self._database.write() as transaction:
            row = await _lock_row(transaction, slot.subscription.id)
            done = await transaction.execute(self._update_own_slot(slot).values(state=_POSTED, lease_until=LEASE_FREE))
            if row is None or row.version != slot.subscription.version or not done.rowcount:
                raise Superseded("Another process has taken this slot over, or its subscription was changed.")
            newest = update(subscriptions).where(subscriptions.c.id == row.id)
            # This keeps `told`. The version stays, so a change that was planned meanwhile is still valid.
            content = dumps(replace(slot.subscription, version=0, last_posted=None))
            await transaction.execute(newest.values(posted=max(row.posted, to_micros(slot.at)), content=content))
            if pause:
                await _write_subscription(transaction, row, replace(slot.subscription, pause=pause), slot.key)
            await outbox.put_messages(self._database, transaction, messages)

    async def release(self, slot: Slot) -> None:
        async with self._database.write() as transaction:
            await transaction.execute(self._update_own_slot(slot).values(lease_until=LEASE_FREE))

    def _update_own_slot(self, slot: Slot) -> Update:
        """Change the row of a slot as long as this process has it."""
        return update(slots).where(
            slots.c.subscription == slot.subscription.id,
            slots.c.at == to_micros(slot.at),
            slots.c.state == _CLAIMED,
            slots.c.owner == self._database.owner,
            slots.c.epoch == slot.epoch,
        )

    def _decode_subscription(self, row: Row[Any]) -> Subscription | None:
        """Raises StoreUnavailable where this program does not understand the row."""
        return _with_row_state(row, self._database.decode(Subscription, row.content)) if row.content else None


def _with_row_state(row: Row[Any], content: Subscription) -> Subscription:
    return replace(content, version=row.version, last_posted=from_micros(row.posted) if row.posted else None)


async def _lock_row(transaction: AsyncConnection, subscription_id: str) -> Row[Any] | None:
    """Return the row of a subscription, which nobody else changes until the transaction ends."""
    row = select(subscriptions).where(subscriptions.c.id == subscription_id).with_for_update()
    return (await transaction.execute(row)).first()


async def _write_subscription(
    transaction: AsyncConnection, row: Row[Any], subscription: Subscription | None, action_id: str
) -> None:
    content = "" if subscription is None else dumps(replace(subscription, version=0, last_posted=None))
    changed = update(subscriptions).where(subscriptions.c.id == row.id)
    await transaction.execute(changed.values(version=row.version + 1, action=action_id, content=content))
