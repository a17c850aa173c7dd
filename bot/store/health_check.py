"""Whether a database can be written now, and what waits in it: asked every few seconds."""

from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Final

from sqlalchemy import func, select

from bot.core.ledger import ActionState
from bot.store.database import Database
from bot.store.disk import check_disk
from bot.store.error_messages import build_unavailable_error
from bot.store.inbox import DONE
from bot.store.tables import LEASE_FREE, actions, inbox, leases

_HEALTH_JOB: Final = "pulse"
_MIN_FREE_BYTES: Final = 10_000_000  # bytes


@dataclass(frozen=True, slots=True)
class Backlog:
    """How many actions wait for an approval, and how long the oldest request has waited for its answer."""

    approvals: int = 0
    oldest_request: timedelta = timedelta()


async def check_health(database: Database, path: Path | None) -> Backlog:
    """Write a row, and count what waits; `path` is a SQLite file. Raises StoreUnavailable."""
    if path is not None and not check_disk(path, _MIN_FREE_BYTES):
        hint = "Restart Steersman with a backup (`steersman restore`): what it writes now is lost when it stops."
        raise build_unavailable_error(str(path), "was deleted or moved while Steersman uses it", hint)
    own_lease = {"owner": database.owner, "lease_until": LEASE_FREE}
    probe = database.insert(leases).values(job=_HEALTH_JOB, **own_lease)
    approvals = select(func.count()).where(actions.c.state == ActionState.PENDING.value)
    oldest = select(database.now - func.min(inbox.c.touched)).where(inbox.c.state != DONE)
    async with database.write() as transaction:
        await transaction.execute(probe.on_conflict_do_update(index_elements=[leases.c.job], set_=own_lease))
        waited = (await transaction.execute(oldest)).scalar() or 0
        return Backlog((await transaction.execute(approvals)).scalar_one(), timedelta(microseconds=max(0, waited)))
