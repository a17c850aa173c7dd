"""What was deleted through the bot, by the audit: the cluster keeps no trace of it."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from bot.core.apps import app_names
from bot.core.config_maps.uses import config_maps_of
from bot.core.json_values import items, text
from bot.core.ledger import ActionRecord, LedgerReader, Span
from bot.core.plan import Place
from bot.core.workload import Workload

_REMEMBERED: Final = timedelta(days=30)
_MOST_READ: Final = 100


@dataclass(frozen=True, slots=True)
class Deletion:
    """One `delete` that wrote. `values` are those in the spec of its object, such as a selector or a scale target."""

    action: ActionRecord
    values: frozenset[str]

    def concerns(self, workload: Workload) -> bool:
        """Tell whether the workload used the object, or the object named the workload or its app."""
        target, names = self.action.targets[0], set(app_names(workload))
        match target.kind:
            case "ConfigMap":
                return target.name in config_maps_of(workload)
            case "PersistentVolumeClaim":
                volumes = items(workload.manifest, "spec.template.spec.volumes")
                return any(text(volume, "persistentVolumeClaim.claimName") == target.name for volume in volumes)
            case _:
                return bool(names & {*self.action.names, *self.values})


async def list_deletions(ledger: LedgerReader, place: Place, now: datetime) -> tuple[Deletion, ...]:
    """Return the deletions of the last 30 days at a place, newest first."""
    records = await ledger.records(Span(now - _REMEMBERED, places=(place,), word="delete ", limit=_MOST_READ))
    found = [
        Deletion(await ledger.action(record.action), frozenset(line.rpartition(": ")[2] for line in record.diff))
        for record in reversed(records)
        if record.kind == "STARTED" and record.line.startswith("delete ")
    ]
    return tuple(deletion for deletion in found if deletion.action.wrote)
