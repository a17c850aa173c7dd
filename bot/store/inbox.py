"""The inbox: requests from before they are acknowledged until they are answered."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Final

from sqlalchemy import ColumnElement, and_, or_, select, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.codec import dumps
from bot.core.errors import StoreUnavailable, Superseded
from bot.core.inbox import Request
from bot.store.database import Database
from bot.store.tables import inbox

_WAITING: Final = "waiting"
_WORKING: Final = "working"
DONE: Final = "done"


@dataclass(slots=True)
class _Submission:
    """One caller's requests and their result: the new ones, or the error.

    If the caller stops waiting, its requests are not stored later: the user was told to send them again.
    """

    requests: Sequence[Request]
    outcome: tuple[Request, ...] | Exception | None = None
    cancelled: bool = False


class SqlInbox:
    """`bot.core.inbox.Inbox` on a database.

    Commits are batched: callers that arrive during a commit wait, and the first of them commits for all. So a burst
    costs only a few commits.
    """

    def __init__(self, database: Database) -> None:
        self._database = database
        self._pending: list[_Submission] = []
        self._commit_lock = asyncio.Lock()

    async def accept(self, requests: Sequence[Request]) -> tuple[Request, ...]:
        if not requests:
            return ()
        own_submission = _Submission(requests)
        self._pending.append(own_submission)
        try:
            async with self._commit_lock:
                if own_submission.outcome is None:
                    await self._commit_batch()
        except asyncio.CancelledError:
            own_submission.cancelled = True
            raise
        match own_submission.outcome:
            case StoreUnavailable() as failure:  # each caller raises its own copy
                raise StoreUnavailable(failure.message, hint=failure.hint) from failure
            case Exception() as failure:
                raise failure
            case new:
                return new or ()

    async def accept_claimed(self, request: Request) -> bool:
        database = self._database
        claimed = {"state": _WORKING, "owner": database.owner, "lease_until": database.lease_end}
        return bool(await self._insert_new([replace(request, text="")], **claimed))

    async def _commit_batch(self) -> None:
        batch, self._pending = [submission for submission in self._pending if not submission.cancelled], []
        # If a delivery appears twice in a batch, only the first is new.
        first: dict[str, tuple[_Submission, Request]] = {}
        for submission in batch:
            for request in submission.requests:
                first.setdefault(request.id, (submission, request))
        try:
            new = await self._insert_new(
                [request for _, request in first.values()], state=_WAITING, owner="", lease_until=0
            )
        except Exception as failure:  # noqa: BLE001 - each of the callers raises it
            for submission in batch:
                submission.outcome = failure
            return
        except asyncio.CancelledError:  # affects only this caller; the next one commits the rest
            self._pending = batch + self._pending
            raise
        for submission in batch:
            submission.outcome = tuple(
                request
                for first_submission, request in first.values()
                if first_submission is submission and request.id in new
            )

    async def _insert_new(self, requests: Sequence[Request], **columns: object) -> frozenset[str]:
        rows = [{"id": request.id, "content": dumps(request)} for request in requests]
        new = self._database.insert(inbox).values(**columns, touched=self._database.now)
        added = new.on_conflict_do_nothing().returning(inbox.c.id)
        async with self._database.write(urgent=True) as transaction:  # Slack waits only three seconds
            return frozenset((await transaction.execute(added, rows)).scalars())

    async def claim(self, limit: int) -> tuple[Request, ...]:
        database = self._database
        abandoned = and_(inbox.c.state == _WORKING, inbox.c.lease_until <= database.now)
        free = or_(inbox.c.state == _WAITING, abandoned)
        async with database.write() as transaction:
            rows = await database.claim_rows(transaction, inbox, free, inbox.c.seq, limit, {"state": _WORKING})
        rows.sort(key=lambda row: int(row.seq))
        return tuple(request for _, request in database.decode_rows(Request, rows))

    async def renew_leases(self, requests: Collection[str]) -> None:
        if requests:
            async with self._database.write() as transaction:
                renewed = update(inbox).where(inbox.c.id.in_(requests), _match_own_rows(self._database))
                await transaction.execute(renewed.values(lease_until=self._database.lease_end))

    async def finish(self, request_id: str) -> None:
        async with self._database.write() as transaction:
            await _close_request(self._database, transaction, request_id, owner="", lease_until=0)

    async def get_route(self, request_id: str) -> str:
        async with self._database.read() as connection:
            stored = (await connection.execute(select(inbox.c.content).where(inbox.c.id == request_id))).scalar()
        return self._database.decode(Request, stored).route if stored else ""

    async def release(self, *request_ids: str) -> None:
        async with self._database.write() as transaction:
            row = update(inbox).where(inbox.c.id.in_(request_ids), _match_own_rows(self._database))
            await transaction.execute(row.values(state=_WAITING, owner="", lease_until=0))


async def mark_answered(database: Database, transaction: AsyncConnection, request_id: str) -> None:
    """Mark a request as answered within an action's transaction. Raises Superseded if another process holds it.

    Console requests never pass through the inbox, and have no owner.
    """
    if not await _close_request(database, transaction, request_id):
        existing = await transaction.execute(select(inbox.c.seq).where(inbox.c.id == request_id))
        if existing.first() is not None:
            raise Superseded("Another process has taken this request over.")


async def _close_request(database: Database, transaction: AsyncConnection, request_id: str, **changes: object) -> bool:
    """Mark a request of this process as answered, and delete what was typed: it may hold a secret.

    The rest stays, because later messages go where the request came from. Returns False if it is not this process's.
    """
    conditions = (inbox.c.id == request_id, _match_own_rows(database))
    content = (await transaction.execute(select(inbox.c.content).where(*conditions).with_for_update())).scalar()
    if content is None:
        return False
    cleared_content = dumps(replace(database.decode(Request, content), text="", attachment=""))
    await transaction.execute(update(inbox).where(*conditions).values(state=DONE, content=cleared_content, **changes))
    return True


async def find_owner(transaction: AsyncConnection, request_id: str) -> str | None:
    """Who works on a request, or had an action take it over; "" for nobody, None where it never came through an inbox.

    The answer holds until the transaction ends.
    """
    row = select(inbox.c.owner).where(inbox.c.id == request_id)
    return (await transaction.execute(row.with_for_update(read=True))).scalar()


def _match_own_rows(database: Database) -> ColumnElement[bool]:
    return and_(inbox.c.state == _WORKING, inbox.c.owner == database.owner)
