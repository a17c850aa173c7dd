"""The audit in the database: records are appended to one chain, and read as that chain or by who, where and when."""

import re
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Final

from sqlalchemy import ColumnElement, Row, and_, exists, func, insert, or_, select, union, update
from sqlalchemy.ext.asyncio import AsyncConnection

from bot.core.audit.checkpoints import ChainHead
from bot.core.audit.hash_chain import ALTERED, compute_record_hash
from bot.core.codec import dumps, loads
from bot.core.ledger import NEWEST_RECORDS, AuditEntry, AuditQuery, AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place
from bot.store.database import Database
from bot.store.tables import actions, audit, chain_head, escape_for_database, to_micros

_PAGE_SIZE: Final = 1000
_UNKNOWN_TIME: Final = datetime.min.replace(tzinfo=UTC)
_MAX_UNNAMED: Final = 200  # records in a row that are searched for a name


async def append_record(transaction: AsyncConnection, record: AuditRecord) -> None:
    """Put a record at the end of the chain. Nobody else can until the transaction ends, so do it last."""
    head = (await transaction.execute(select(chain_head).with_for_update())).one()
    seq = int(head.seq) + 1
    entry_hash = compute_record_hash(head.hash, seq, record)
    row = {"seq": seq, "content": dumps(record), "hash": entry_hash, **_build_search_columns(record)}
    await transaction.execute(insert(audit).values(row))
    await transaction.execute(update(chain_head).values(seq=seq, hash=entry_hash))


@dataclass(frozen=True, slots=True)
class AuditChain:
    """The chain, for verification, export and signing."""

    database: Database

    async def read_head(self) -> ChainHead:
        """Return the end of the chain as the database tells it."""
        async with self.database.read() as connection:
            row = (await connection.execute(select(chain_head))).one()
            return ChainHead(int(row.seq), str(row.hash))

    async def iter_entries(self, query: AuditQuery = NEWEST_RECORDS) -> AsyncIterator[AuditEntry]:
        """Yield all entries of a span in order, whatever its limit is; pages of them are read, and nothing else."""
        # `+ 0`: PostgreSQL would else walk along the numbers from the first one, until a record is new enough.
        numbers = select(func.min(audit.c.seq + 0), func.max(audit.c.seq + 0)).where(*_build_conditions(query))
        async with self.database.read() as connection:
            first, last = (await connection.execute(numbers)).one()
        if first is None:
            return
        conditions = [audit.c.seq >= first, audit.c.seq <= last, *_build_conditions(query)]
        page = await self.list_entries(None, _PAGE_SIZE, *conditions)
        while page:
            for entry in page:
                yield entry
            page = await self.list_entries(page[-1].seq, _PAGE_SIZE, *conditions)

    async def list_entries(
        self, after_seq: int | None = None, limit: int = _PAGE_SIZE, *conditions: ColumnElement[bool]
    ) -> tuple[AuditEntry, ...]:
        """Return the entries after this one, in order; without one, from the first row, whatever its number is.

        A row that Steersman cannot have written comes as a record of the kind ALTERED, which no hash seals.
        """
        rows = select(audit).where(*conditions).order_by(audit.c.seq).limit(limit)
        if after_seq is not None:
            rows = rows.where(audit.c.seq > after_seq)
        async with self.database.read() as connection:
            return tuple(
                AuditEntry(int(row.seq), _read_genuine_record(row) or _build_altered_record(row), str(row.hash))
                for row in await connection.execute(rows)
            )


async def list_records(database: Database, query: AuditQuery) -> tuple[AuditRecord, ...]:
    """The newest records of a span, oldest first."""
    async with database.read() as connection:
        selection = select(audit.c.seq, audit.c.action).where(*_build_conditions(query))
        if query.actor:
            selection = selection.where(audit.c.actor.in_(await _find_actor_ids(connection, query.actor)))
        matches = selection.order_by(audit.c.at.desc(), audit.c.seq.desc()).limit(query.limit).cte("matches")
        is_selected = audit.c.seq.in_(select(matches.c.seq))
        if query.whole_actions:
            ids = select(matches.c.action).where(matches.c.action != "")
            is_selected = audit.c.seq.in_(
                union(select(matches.c.seq), select(audit.c.seq).where(audit.c.action.in_(ids)))
            )
        newest = select(audit.c.content).where(is_selected).order_by(audit.c.seq.desc()).limit(query.limit)
        contents = (await connection.execute(newest)).scalars().all()
    return tuple(database.decode(AuditRecord, content) for content in reversed(contents))


async def _find_actor_ids(connection: AsyncConnection, person: str) -> list[str]:
    """Return the ids of the people who have this id, or had this name last, in any case."""
    # From one id to the next along the index: there are few people and many records.
    first = select(func.min(audit.c.actor).label("id")).cte("people", recursive=True)
    following = select(func.min(audit.c.actor)).where(audit.c.actor > first.c.id).scalar_subquery()
    people = first.union_all(select(following).where(first.c.id.is_not(None)))
    last = select(audit.c.content).where(audit.c.actor == people.c.id).order_by(audit.c.at.desc()).limit(1)
    rows = await connection.execute(select(people.c.id, last.scalar_subquery()).where(people.c.id.is_not(None)))
    ids = []
    for actor_id, content in rows.all():
        is_unnamed = _has_name(content, actor_id)
        named_content = await _read_named_record(connection, actor_id) if is_unnamed else content
        if actor_id.lower() == person.lower() or _has_name(named_content, person):
            ids.append(actor_id)
    return ids


async def _read_named_record(connection: AsyncConnection, actor_id: str) -> str:
    """Return the last record with a person's name, or "". One who is refused before a lookup has only their id."""
    newest = select(audit.c.content).where(audit.c.actor == actor_id).order_by(audit.c.at.desc()).limit(_MAX_UNNAMED)
    return next((content for content in await connection.scalars(newest) if not _has_name(content, actor_id)), "")


def _has_name(content: str, name: str) -> bool:
    return f'"name":{dumps(name)}}}'.lower() in content.lower()


def _build_conditions(query: AuditQuery) -> list[ColumnElement[bool]]:
    conditions: list[ColumnElement[bool]] = []
    if query.since is not None:
        conditions.append(audit.c.at >= to_micros(query.since))
    if query.until is not None:
        conditions.append(audit.c.at < to_micros(query.until))
    if query.action:
        conditions.append(audit.c.action == query.action)
    if query.word:
        action_has_word = exists().where(
            actions.c.id == audit.c.action, actions.c.content.contains(dumps(query.word), autoescape=True)
        )
        conditions.append(or_(audit.c.content.icontains(query.word, autoescape=True), action_has_word))
    if query.places:
        conditions.append(or_(*(_match_place(place) for place in query.places)))
    return conditions


def _match_place(place: Place) -> ColumnElement[bool]:
    in_cluster = _match_pattern(audit.c.cluster, place.cluster)
    return and_(in_cluster, _match_pattern(audit.c.namespace, place.namespace)) if place.namespace else in_cluster


def _match_pattern(column: ColumnElement[str], pattern: str) -> ColumnElement[bool]:
    """Compare with a name, or with a pattern of the policy, in which `*` stands for any text."""
    if "*" not in pattern:
        return column == pattern
    return column.like(re.sub(r"[%_!]", r"!\g<0>", pattern).replace("*", "%"), escape="!")


def _build_search_columns(record: AuditRecord) -> dict[str, object]:
    """What a query selects by."""
    return {
        "at": to_micros(record.at),
        "actor": escape_for_database(record.actor.id),
        "cluster": escape_for_database(record.place.cluster),
        "namespace": escape_for_database(record.place.namespace),
    }


def _read_genuine_record(row: Row[Any]) -> AuditRecord | None:
    """Return a row's record only if every column matches exactly what would be written for it."""
    try:
        record = loads(AuditRecord, row.content)
    except (ValueError, TypeError):
        return None
    stored_columns = {name: getattr(row, name) for name in _build_search_columns(record)}
    return record if dumps(record) == row.content and _build_search_columns(record) == stored_columns else None


def _build_altered_record(row: Row[Any]) -> AuditRecord:
    return AuditRecord(_UNKNOWN_TIME, ALTERED, "", Actor("", ""), "", "", Place("", ""), str(row.content))
