"""Delete old data: answered requests, posted messages and slots, stored buttons, and samples.

Expired alert settings are deleted too. Actions, the audit and revision outcomes are kept permanently.
"""

from datetime import timedelta
from typing import Final

from sqlalchemy import ColumnElement, Table, delete, select

from bot.core.samples import SAMPLE_RETENTION
from bot.store.database import Database
from bot.store.inbox import DONE
from bot.store.tables import alert_messages, alert_settings, buttons, inbox, outbox, samples, slots, to_micros

_BATCH_SIZE: Final = 1_000  # rows per transaction, so that others can write in between


async def prune(database: Database, max_age: timedelta) -> int:
    """Delete what nobody touched for so long; returns how many rows. Raises StoreUnavailable."""
    before = database.now - to_micros(max_age)
    deleted = await _delete_in_batches(database, inbox, inbox.c.id, (inbox.c.state == DONE, inbox.c.touched < before))
    deleted += await _delete_in_batches(
        database, outbox, outbox.c.key, (outbox.c.position.is_(None), outbox.c.touched < before)
    )
    deleted += await _delete_in_batches(database, buttons, buttons.c.id, (buttons.c.touched < before,))
    async with database.write() as transaction:
        too_old = database.now - to_micros(SAMPLE_RETENTION)
        deleted += (await transaction.execute(delete(samples).where(samples.c.hour < too_old))).rowcount
    deleted += await _delete_in_batches(database, alert_messages, alert_messages.c.key, (alert_messages.c.at < before,))
    has_ended = (alert_settings.c.ends > 0, alert_settings.c.ends < before)
    deleted += await _delete_in_batches(database, alert_settings, alert_settings.c.id, has_ended)
    async with database.write() as transaction:  # a subscription knows its newest slot itself
        return deleted + (await transaction.execute(delete(slots).where(slots.c.at < before))).rowcount


async def _delete_in_batches(
    database: Database, table: Table, key: ColumnElement[str], conditions: tuple[ColumnElement[bool], ...]
) -> int:
    deleted = 0
    while True:
        batch = select(key).where(*conditions).limit(_BATCH_SIZE)
        async with database.write() as transaction:
            rows = (await transaction.execute(delete(table).where(key.in_(batch)))).rowcount
        deleted += rows
        if rows < _BATCH_SIZE:
            return deleted
