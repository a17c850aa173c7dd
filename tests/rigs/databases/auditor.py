"""Read a database as an auditor would, while another process uses it."""

from datetime import timedelta
from pathlib import Path

from bot.core.ledger import AuditRecord
from bot.runtime.wiring import SystemClock
from bot.store.engine import open_store


async def read_audit_records(database: Path) -> list[AuditRecord]:
    """All records of the audit, oldest first. Raises StoreUnavailable where there is no database."""
    store_context = open_store(
        f"sqlite:///{database}",
        owner="auditor",
        lease=timedelta(seconds=1),
        outbox=False,
        clock=SystemClock(),
        readonly=True,
    )
    async with store_context as store:
        return list(await store.ledger.list_records())
