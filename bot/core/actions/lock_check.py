"""Which locks and freezes stop an action: those that cover one of its effects."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from bot.core.errors import Refused
from bot.core.ledger import ActionRecord
from bot.core.locks import ChangeLock, blocking_locks
from bot.core.people import Actor
from bot.core.plan import EVERY_APP, OURS, ObjectRef


@dataclass(frozen=True, slots=True)
class HeldUp:
    """The refusal of a change that locks or freezes block, and their owners."""

    refusal: Refused
    owners: tuple[Actor, ...]


def find_blocking_locks(record: ActionRecord, holds: Sequence[ChangeLock], now: datetime) -> tuple[ChangeLock, ...]:
    """Return the locks and freezes that stop an action now, in their order."""
    # Records of earlier versions have no effects, and writes to the bot's own state are never stopped.
    if not record.effects or all(target.api_version == OURS for target in record.targets):
        return blocking_locks(holds, record.targets, record.names, record.actor, now)
    found: set[ChangeLock] = set()
    for effect in record.effects:
        anything = ObjectRef(effect.place.cluster, "", "", "", effect.place.namespace, EVERY_APP)
        names = [hold.name for hold in holds] if EVERY_APP in effect.names else effect.names
        found.update(blocking_locks(holds, [anything], names, record.actor, now))
    return tuple(hold for hold in holds if hold in found)
