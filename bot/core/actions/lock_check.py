"""Which locks and freezes stop an action: those that cover one of its effects."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from bot.core.errors import Refused
from bot.core.ledger import ActionRecord
from bot.core.locks import ChangeLock, select_blocking_locks
from bot.core.people import Actor
from bot.core.plan import EVERY_APP, INTERNAL_API_VERSION, ObjectRef


@dataclass(frozen=True, slots=True)
class BlockedByLocks:
    """The refusal of a change that locks or freezes block, and their owners."""

    refusal: Refused
    owners: tuple[Actor, ...]


def find_blocking_locks(record: ActionRecord, locks: Sequence[ChangeLock], now: datetime) -> tuple[ChangeLock, ...]:
    """Return the locks and freezes that stop an action now, in their order."""
    # Records of earlier versions have no effects, and writes to the bot's own state are never stopped.
    if not record.effects or all(target.api_version == INTERNAL_API_VERSION for target in record.targets):
        return select_blocking_locks(locks, record.targets, record.names, record.actor, now)
    blocking: set[ChangeLock] = set()
    for effect in record.effects:
        any_object = ObjectRef(effect.place.cluster, "", "", "", effect.place.namespace, EVERY_APP)
        names = [lock.name for lock in locks] if EVERY_APP in effect.names else effect.names
        blocking.update(select_blocking_locks(locks, [any_object], names, record.actor, now))
    return tuple(lock for lock in locks if lock in blocking)
