"""The inbox: requests from before they are acknowledged until they are answered."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Final

from sqlalchemy import ColumnElement, and_, or_, select, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.codec import dumps
from bot.core.errors import StoreUnavailable, Superseded
from bot.core.request import Request
from bot.store.database import Database
from bot.store.tables import inbox

_WAITING: Final = "waiting"
_WORKING: Final = "working"
DONE: Final = "done"


@dataclass(slots=True)
class _Envelope:
    """One caller's requests and their result: the new ones, or the error.

    If the caller stops waiting, its requests are not stored later: the user was told to send them again.
    """

    requests: Sequence[Request]
    outcome: tuple[Request, ...] | Exception | None = None
    given_up: bool = False


class SqlInbox:
    """`bot.core.request.Inbox` on a database.

    Commits are batched: callers that arrive during a commit wait, and the first of them commits for all. So a burst
    costs only a few commits.
    """

    def __init__(self, database: Database) -> None:
        self._database = database
        self._arrived: list[_Envelope] = []
        self._committing = asyncio.Lock()

    async def accept(self, requests: Sequence[Request]) -> tuple[Request, ...]:
        if not requests:
            return ()
        mine = _Envelope(requests)
        self._arrived.append(mine)
        try:
            async with self._committing:
                if mine.outcome is None:
                    await self._carry_all()
        except asyncio.CancelledError:
            mine.given_up = True
            raise
        match mine.outcome:
            case StoreUnavailable() as failure:  # each caller raises its own copy
                raise StoreUnavailable(failure.message, hint=failure.hint) from failure
            case Exception() as failure:
                raise failure
            case new:
                return new or ()

    async def accept_claimed(self, request: Request) -> bool:
        database = self._database
        claimed = {"state": _WORKING, "owner": database.owner, "lease_until": database.until}
        return bool(await self._insert([replace(request, text="")], **claimed))

    async def _carry_all(self) -> None:
        batch, self._arrived = [envelope for envelope in self._arrived if not envelope.given_up], []
        # If a delivery appears twice in a batch, only the first is new.
        first: dict[str, tuple[_Envelope, Request]] = {}
        for envelope in batch:
            for request in envelope.requests:
                first.setdefault(request.id, (envelope, request))
        try:
            new = await self._insert(
                [request for _, request in first.values()], state=_WAITING, owner="", lease_until=0
            )
        except Exception as failure:  # noqa: BLE001 - each of the callers raises it
            for envelope in batch:
                envelope.outcome = failure
            return
        except asyncio.CancelledError:  # affects only this caller; the next one commits the rest
            self._arrived = batch + self._arrived
            raise
        for envelope in batch:
            envelope.outcome = tuple(
                request for bringer, request in first.values() if bringer is envelope and request.id in new
            )

    async def _insert(self, requests: Sequence[Request], **columns: object) -> frozenset[str]:
        rows = [{"id": request.id, "content": dumps(request)} for request in requests]
        new = self._database.insert(inbox).values(**columns, touched=self._database.now)
        added = new.on_conflict_do_nothing().returning(inbox.c.id)
        async with self._database.write(urgent=True) as transaction:  # Slack waits only three seconds
            return frozenset((await transaction.execute(added, rows)).scalars())

    async def claim(self, limit: int) -> tuple[Request, ...]:
        database = self._database
        left = and_(inbox.c.state == _WORKING, inbox.c.lease_until <= database.now)
        free = or_(inbox.c.state == _WAITING, left)
        async with database.write() as transaction:
            rows = await database.take(transaction, inbox, free, inbox.c.seq, limit, {"state": _WORKING})
        rows.sort(key=lambda row: int(row.seq))
        return tuple(request for _, request in database.readable(Request, rows))

    async def renew_leases(self, requests: Collection[str]) -> None:
        if requests:
            async with self._database.write() as transaction:
                renewed = update(inbox).where(inbox.c.id.in_(requests), _ours(self._database))
                await transaction.execute(renewed.values(lease_until=self._database.until))

    async def finish(self, request_id: str) -> None:
        async with self._database.write() as transaction:
            await _close(self._database, transaction, request_id, owner="", lease_until=0)

    async def route(self, request_id: str) -> str:
        async with self._database.read() as connection:
            stored = (await connection.execute(select(inbox.c.content).where(inbox.c.id == request_id))).scalar()
        return self._database.value(Request, stored).route if stored else ""

    async def give_back(self, *request_ids: str) -> None:
        async with self._database.write() as transaction:
            row = update(inbox).where(inbox.c.id.in_(request_ids), _ours(self._database))
            await transaction.execute(row.values(state=_WAITING, owner="", lease_until=0))


async def answer(database: Database, transaction: AsyncConnection, request_id: str) -> None:
    """Mark a request as answered within an action's transaction. Raises Superseded if another process holds it.

    Console requests never pass through the inbox, and have no owner.
    """
    if not await _close(database, transaction, request_id):
        known = await transaction.execute(select(inbox.c.seq).where(inbox.c.id == request_id))
        if known.first() is not None:
            raise Superseded("Another process has taken this request over.")


async def _close(database: Database, transaction: AsyncConnection, request_id: str, **changes: object) -> bool:
    """Mark a request of this process as answered, and delete what was typed: it may hold a secret.

    The rest stays, because later messages go where the request came from. Returns False if it is not this process's.
    """
    ours = (inbox.c.id == request_id, _ours(database))
    content = (await transaction.execute(select(inbox.c.content).where(*ours).with_for_update())).scalar()
    if content is None:
        return False
    kept = dumps(replace(database.value(Request, content), text="", attachment=""))
    await transaction.execute(update(inbox).where(*ours).values(state=DONE, content=kept, **changes))
    return True


async def owner(transaction: AsyncConnection, request_id: str) -> str | None:
    """Who works on a request, or had an action take it over; "" for nobody, None where it never came through an inbox.

    The answer holds until the transaction ends.
    """
    row = select(inbox.c.owner).where(inbox.c.id == request_id)
    return (await transaction.execute(row.with_for_update(read=True))).scalar()


def _ours(database: Database) -> ColumnElement[bool]:
    return and_(inbox.c.state == _WORKING, inbox.c.owner == database.owner)
