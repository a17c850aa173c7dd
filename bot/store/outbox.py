"""The outbox: the newest text of each message, in order in its channel, until it is posted."""

from collections.abc import Iterable
from datetime import timedelta
from typing import Final

from sqlalchemy import ColumnElement, and_, case, exists, func, null, select, tuple_, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.codec import dumps
from bot.core.errors import Superseded
from bot.core.outbox import Message, OutgoingMessage
from bot.store import inbox
from bot.store.database import Database
from bot.store.tables import LEASE_EXPIRED, LEASE_FREE, actions, outbox, to_micros

_MAY_HAVE_ARRIVED: Final = -1  # in `due` while a process holds it: the last holder never reported its result


class SqlOutbox:
    """`bot.core.outbox.Outbox` on a database.

    Each channel is a queue. A newer text replaces a waiting one in place; otherwise it goes to the end. The lease on a
    new message also blocks later new messages in its channel. Edits and private messages block nothing.
    """

    def __init__(self, database: Database) -> None:
        self._database = database

    async def post(self, message: Message) -> None:
        async with self._database.write() as transaction:
            if await self._is_superseded(transaction, message.key):
                raise Superseded("Another process has taken over the work behind this message.")
            await put_messages(self._database, transaction, [message])

    async def _is_superseded(self, transaction: AsyncConnection, key: str) -> bool:
        """Return whether another process was the last holder.

        That counts even if it has finished: its text is final.
        """
        newest = select(actions.c.owner).where(actions.c.request == key).order_by(actions.c.seq.desc()).limit(1)
        owner = (await transaction.execute(newest.with_for_update(read=True))).scalar()
        if owner is None:
            owner = await inbox.find_owner(transaction, key)
        return owner not in (None, self._database.owner)

    async def claim_due(self, limit: int) -> tuple[OutgoingMessage, ...]:
        database = self._database
        before = outbox.alias("before")
        ahead = exists().where(
            outbox.c.handle == "",
            before.c.handle == "",
            outbox.c.queue != "",
            before.c.queue == outbox.c.queue,
            tuple_(before.c.position, before.c.seq) < tuple_(outbox.c.position, outbox.c.seq),
        )
        free = and_(
            outbox.c.position.is_not(null()), outbox.c.lease_until <= database.now, outbox.c.due <= database.now, ~ahead
        )
        changes = {"due": case((outbox.c.lease_until != LEASE_FREE, _MAY_HAVE_ARRIVED), else_=0)}
        async with database.write() as transaction:
            rows = await database.claim_rows(transaction, outbox, free, outbox.c.position, limit, changes)
        rows.sort(key=lambda row: (int(row.position), int(row.seq)))
        return tuple(
            OutgoingMessage(message, int(row.version), row.handle, may_have_arrived=int(row.due) == _MAY_HAVE_ARRIVED)
            for row, message in database.decode_rows(Message, rows)
        )

    async def mark_posted(self, outgoing: OutgoingMessage, handle: str) -> None:
        newest = outbox.c.version == outgoing.version
        async with self._database.write() as transaction:
            row = update(outbox).where(self._match_own_row(outgoing))
            end = case((newest, null()), else_=_select_next_position())
            result = await transaction.execute(row.values(handle=handle, position=end, due=0, lease_until=LEASE_FREE))
            if not result.rowcount:
                # Another process has taken over, and our post may have overwritten its newer text. So post it again.
                requeue = update(outbox).where(outbox.c.key == outgoing.message.key)
                place = func.coalesce(outbox.c.position, _select_next_position())
                await transaction.execute(requeue.values(version=outbox.c.version + 1, position=place))

    async def get_handle(self, key: str) -> str:
        """Return a message's handle; "" if it is unknown or not posted yet."""
        async with self._database.read() as connection:
            return (await connection.execute(select(outbox.c.handle).where(outbox.c.key == key))).scalar() or ""

    async def find_key(self, channel: str, message_id: str) -> str:
        has_prefix = outbox.c.handle.startswith(f"{message_id} ", autoescape=True)
        async with self._database.read() as connection:
            row = select(outbox.c.key).where(outbox.c.channel == channel, has_prefix).limit(1)
            return (await connection.execute(row)).scalar() or ""

    async def mark_failed(self, outgoing: OutgoingMessage, retry_in: float) -> None:
        due = self._database.now + to_micros(timedelta(seconds=retry_in))
        async with self._database.write() as transaction:
            row = update(outbox).where(self._match_own_row(outgoing))
            lease = LEASE_EXPIRED if outgoing.may_have_arrived else LEASE_FREE
            await transaction.execute(row.values(handle=outgoing.handle, due=due, lease_until=lease))

    def _match_own_row(self, outgoing: OutgoingMessage) -> ColumnElement[bool]:
        return and_(outbox.c.key == outgoing.message.key, outbox.c.owner == self._database.owner)


async def put_messages(database: Database, transaction: AsyncConnection, messages: Iterable[Message]) -> None:
    """Replace the texts of messages; where the text is the same, nothing is to be posted."""
    for message in messages:
        new = database.insert(outbox).values(
            key=message.key,
            channel=message.channel,
            queue="" if message.private else message.channel,
            version=1,
            handle="",
            position=_select_next_position(),
            due=0,
            owner="",
            lease_until=0,
            touched=database.now,
            content=dumps(message),
        )
        newer = new.on_conflict_do_update(
            index_elements=[outbox.c.key],
            set_={
                "channel": new.excluded.channel,
                "queue": new.excluded.queue,
                "version": outbox.c.version + 1,
                "position": func.coalesce(outbox.c.position, new.excluded.position),
                "touched": new.excluded.touched,
                "content": new.excluded.content,
            },
            where=outbox.c.content != new.excluded.content,
        )
        await transaction.execute(newer)


def _select_next_position() -> ColumnElement[int]:
    """Return the position behind all waiting messages."""
    waiting = outbox.alias("waiting")
    return select(func.coalesce(func.max(waiting.c.position), 0) + 1).scalar_subquery()
