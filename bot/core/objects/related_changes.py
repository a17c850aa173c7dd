"""Find our actions on the objects around a workload, such as its Service or its claims, by their stored effects."""

from collections.abc import Collection
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Final

from bot.core.errors import NotFound
from bot.core.ledger import ActionRecord, AuditQuery, LedgerReader
from bot.core.plan import INTERNAL_API_VERSION, Place
from bot.core.workload import WORKLOAD_KINDS

_REMEMBERED: Final = timedelta(days=30)
_MOST_READ: Final = 100


async def list_related_changes(
    ledger: LedgerReader, place: Place, names: Collection[str], now: datetime
) -> tuple[ActionRecord, ...]:
    """Return the recent actions that wrote and that concern an app or workload of one of these names."""
    started: dict[str, None] = {}
    for name in sorted(names):
        # The whole cluster: an apply may write to another namespace than that of its request.
        audit_query = AuditQuery(now - _REMEMBERED, places=(Place(place.cluster, ""),), word=name, limit=_MOST_READ)
        started |= dict.fromkeys(
            record.action for record in await ledger.list_records(audit_query) if record.kind == "STARTED"
        )
    actions = []
    for action_id in started:
        with suppress(NotFound):
            actions.append(await ledger.get_action(action_id))
    return tuple(action for action in actions if action.wrote and _is_related(action, place, names))


def _is_related(action: ActionRecord, place: Place, names: Collection[str]) -> bool:
    """Pods come back, locks and silences change no object, and a workload that exists has a history of its own."""
    ignored = {"Pod", *(() if action.command == "delete" else WORKLOAD_KINDS)}
    if not any(
        ref.place == place and ref.api_version != INTERNAL_API_VERSION and ref.kind not in ignored
        for ref in action.targets
    ):
        return False
    affected = [name for effect in action.effects if effect.place == place for name in effect.names]
    return any(name in names for name in affected or action.names)
