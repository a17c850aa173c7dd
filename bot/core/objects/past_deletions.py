"""What was deleted through the bot, by the audit: the cluster keeps no trace of it."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from bot.core.apps import list_app_aliases
from bot.core.config.maps.uses import list_config_map_names
from bot.core.json_values import get_items, get_text
from bot.core.ledger import ActionRecord, AuditQuery, LedgerReader
from bot.core.plan import Place
from bot.core.workload import Workload

_REMEMBERED: Final = timedelta(days=30)
_MOST_READ: Final = 100


@dataclass(frozen=True, slots=True)
class Deletion:
    """One `delete` that wrote. `values` are those in the spec of its object, such as a selector or a scale target."""

    action: ActionRecord
    values: frozenset[str]

    def concerns_workload(self, workload: Workload) -> bool:
        """Tell whether the workload used the object, or the object named the workload or its app."""
        target, names = self.action.targets[0], set(list_app_aliases(workload))
        match target.kind:
            case "ConfigMap":
                return target.name in list_config_map_names(workload)
            case "PersistentVolumeClaim":
                volumes = get_items(workload.manifest, "spec.template.spec.volumes")
                return any(get_text(volume, "persistentVolumeClaim.claimName") == target.name for volume in volumes)
            case _:
                return bool(names & {*self.action.names, *self.values})


async def list_deletions(ledger: LedgerReader, place: Place, now: datetime) -> tuple[Deletion, ...]:
    """Return the deletions of the last 30 days at a place, newest first."""
    records = await ledger.list_records(
        AuditQuery(now - _REMEMBERED, places=(place,), word="delete ", limit=_MOST_READ)
    )
    deletions = [
        Deletion(await ledger.get_action(record.action), frozenset(line.rpartition(": ")[2] for line in record.diff))
        for record in reversed(records)
        if record.kind == "STARTED" and record.line.startswith("delete ")
    ]
    return tuple(deletion for deletion in deletions if deletion.action.wrote)
