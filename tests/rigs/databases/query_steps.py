"""Fill an audit at once, and count what SQLite does for a query: the steps grow with the rows that it reads."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Final

from sqlalchemy import event, insert, select, update

from bot.core.audit.hash_chain import compute_record_hash
from bot.core.codec import dumps
from bot.core.ledger import AuditRecord
from bot.store import tables
from bot.store.audit import _build_search_columns
from bot.store.database import Database

_STEPS: Final = 10


@dataclass
class StepCounter:
    """What was done so far, in tens of steps."""

    tens: int = 0

    def count_steps(self) -> int:
        """Count on; 0 lets the query go on."""
        self.tens += 1
        return 0


@contextmanager
def count_query_steps(database: Database) -> Iterator[StepCounter]:
    """Count the work of all queries from enter to exit."""
    counter = StepCounter()

    def on_checkout(connection: Any, *_: object) -> None:
        connection.run_async(lambda driver: driver.set_progress_handler(counter.count_steps, _STEPS))

    event.listen(database.engine.sync_engine, "checkout", on_checkout)
    yield counter
    event.remove(database.engine.sync_engine, "checkout", on_checkout)


async def append_records(database: Database, records: Sequence[AuditRecord]) -> None:
    """Append records to the audit in one statement."""
    async with database.write() as transaction:
        seq, chain_hash = (await transaction.execute(select(tables.chain_head.c.seq, tables.chain_head.c.hash))).one()
        rows = []
        for record in records:
            seq += 1
            chain_hash = compute_record_hash(chain_hash, seq, record)
            rows.append({"seq": seq, "content": dumps(record), "hash": chain_hash, **_build_search_columns(record)})
        await transaction.execute(insert(tables.audit), rows)
        await transaction.execute(update(tables.chain_head).values(seq=seq, hash=chain_hash))
