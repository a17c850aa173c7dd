"""The audit in the database: records are appended to one chain, and read as that chain or by who, where and when."""

import re
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Final

from sqlalchemy import ColumnElement, Row, and_, exists, func, insert, or_, select, union, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.audit.checkpoints import Head
from bot.core.audit.hash_chain import ALTERED, link
from bot.core.codec import dumps, loads
from bot.core.ledger import NEWEST, Entry, Record, Span
from bot.core.people import Actor
from bot.core.plan import Place
from bot.store.database import Database
from bot.store.tables import actions, audit, chain_head, micros, plain

_PAGE: Final = 1000
_UNTOLD: Final = datetime.min.replace(tzinfo=UTC)


async def append(transaction: AsyncConnection, record: Record) -> None:
    """Put a record at the end of the chain. Nobody else can until the transaction ends, so do it last."""
    head = (await transaction.execute(select(chain_head).with_for_update())).one()
    seq = int(head.seq) + 1
    sealed = link(head.hash, seq, record)
    row = {"seq": seq, "content": dumps(record), "hash": sealed, **_columns(record)}
    await transaction.execute(insert(audit).values(row))
    await transaction.execute(update(chain_head).values(seq=seq, hash=sealed))


@dataclass(frozen=True, slots=True)
class Audit:
    """The chain, for verification, export and signing."""

    database: Database

    async def head(self) -> Head:
        """Return the end of the chain as the database tells it."""
        async with self.database.read() as connection:
            row = (await connection.execute(select(chain_head))).one()
            return Head(int(row.seq), str(row.hash))

    async def walk(self, span: Span = NEWEST) -> AsyncIterator[Entry]:
        """Yield all entries of a span in order, whatever its limit is; pages of them are read, and nothing else."""
        # `+ 0`: PostgreSQL would else walk along the numbers from the first one, until a record is new enough.
        numbers = select(func.min(audit.c.seq + 0), func.max(audit.c.seq + 0)).where(*_within(span))
        async with self.database.read() as connection:
            first, last = (await connection.execute(numbers)).one()
        if first is None:
            return
        within = [audit.c.seq >= first, audit.c.seq <= last, *_within(span)]
        page = await self.entries(None, _PAGE, *within)
        while page:
            for entry in page:
                yield entry
            page = await self.entries(page[-1].seq, _PAGE, *within)

    async def entries(
        self, after_seq: int | None = None, limit: int = _PAGE, *within: ColumnElement[bool]
    ) -> tuple[Entry, ...]:
        """Return the entries after this one, in order; without one, from the first row, whatever its number is.

        A row that Steersman cannot have written comes as a record of the kind ALTERED, which no hash seals.
        """
        rows = select(audit).where(*within).order_by(audit.c.seq).limit(limit)
        if after_seq is not None:
            rows = rows.where(audit.c.seq > after_seq)
        async with self.database.read() as connection:
            return tuple(
                Entry(int(row.seq), _genuine(row) or _altered(row), str(row.hash))
                for row in await connection.execute(rows)
            )


async def records(database: Database, span: Span) -> tuple[Record, ...]:
    """The newest records of a span, oldest first."""
    async with database.read() as connection:
        found = select(audit.c.seq, audit.c.action).where(*_within(span))
        if span.actor:
            found = found.where(audit.c.actor.in_(await _ids(connection, span.actor)))
        matches = found.order_by(audit.c.at.desc(), audit.c.seq.desc()).limit(span.limit).cte("matches")
        here = audit.c.seq.in_(select(matches.c.seq))
        if span.whole:
            ids = select(matches.c.action).where(matches.c.action != "")
            here = audit.c.seq.in_(union(select(matches.c.seq), select(audit.c.seq).where(audit.c.action.in_(ids))))
        newest = select(audit.c.content).where(here).order_by(audit.c.seq.desc()).limit(span.limit)
        contents = (await connection.execute(newest)).scalars().all()
    return tuple(database.value(Record, content) for content in reversed(contents))


async def _ids(connection: AsyncConnection, person: str) -> list[str]:
    """Return the ids of the people who have this id, or had this name last, in any case."""
    # From one id to the next along the index: there are few people and many records.
    first = select(func.min(audit.c.actor).label("id")).cte("people", recursive=True)
    following = select(func.min(audit.c.actor)).where(audit.c.actor > first.c.id).scalar_subquery()
    people = first.union_all(select(following).where(first.c.id.is_not(None)))
    last = select(audit.c.content).where(audit.c.actor == people.c.id).order_by(audit.c.at.desc()).limit(1)
    rows = await connection.execute(select(people.c.id, last.scalar_subquery()).where(people.c.id.is_not(None)))
    named = f'"name":{dumps(person)}}}'.lower()
    return [id_ for id_, content in rows if id_.lower() == person.lower() or named in content.lower()]


def _within(span: Span) -> list[ColumnElement[bool]]:
    conditions: list[ColumnElement[bool]] = []
    if span.since is not None:
        conditions.append(audit.c.at >= micros(span.since))
    if span.until is not None:
        conditions.append(audit.c.at < micros(span.until))
    if span.action:
        conditions.append(audit.c.action == span.action)
    if span.word:
        named = exists().where(
            actions.c.id == audit.c.action, actions.c.content.contains(dumps(span.word), autoescape=True)
        )
        conditions.append(or_(audit.c.content.icontains(span.word, autoescape=True), named))
    if span.places:
        conditions.append(or_(*(_covers(place) for place in span.places)))
    return conditions


def _covers(place: Place) -> ColumnElement[bool]:
    whole = _match(audit.c.cluster, place.cluster)
    return and_(whole, _match(audit.c.namespace, place.namespace)) if place.namespace else whole


def _match(column: ColumnElement[str], pattern: str) -> ColumnElement[bool]:
    """Compare with a name, or with a pattern of the policy, in which `*` stands for any text."""
    if "*" not in pattern:
        return column == pattern
    return column.like(re.sub(r"[%_!]", r"!\g<0>", pattern).replace("*", "%"), escape="!")


def _columns(record: Record) -> dict[str, object]:
    """What a query selects by."""
    return {
        "at": micros(record.at),
        "actor": plain(record.actor.id),
        "cluster": plain(record.place.cluster),
        "namespace": plain(record.place.namespace),
    }


def _genuine(row: Row[Any]) -> Record | None:
    """Return a row's record only if every column matches exactly what would be written for it."""
    try:
        record = loads(Record, row.content)
    except (ValueError, TypeError):
        return None
    said = {name: getattr(row, name) for name in _columns(record)}
    return record if dumps(record) == row.content and _columns(record) == said else None


def _altered(row: Row[Any]) -> Record:
    return Record(_UNTOLD, ALTERED, "", Actor("", ""), "", "", Place("", ""), str(row.content))
