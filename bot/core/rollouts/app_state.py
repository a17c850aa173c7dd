"""An app's state, from its workloads alone: version, ready pods, health, and last change."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import IntEnum
from typing import Final

from bot.core.image import version_of
from bot.core.ledger import ActionRecord
from bot.core.objects.managed_fields import CONTROLLERS, OURSELVES, tool
from bot.core.reply import Tone
from bot.core.rollouts.deploy_targets import obvious
from bot.core.rollouts.status import status
from bot.core.text.durations import ago
from bot.core.workload import App, Container, Kind, Workload


class Health(IntEnum):
    """A workload's health, ordered from best to worst. An app has the health of its worst workload."""

    UP = 0
    STOPPED = 1
    PAUSED = 2
    OUTDATED = 3
    """All pods are ready, and some run an older version until they are deleted (OnDelete, a partition)."""
    ROLLING = 4
    DEGRADED = 5
    STUCK = 6
    DOWN = 7

    @property
    def word(self) -> str:
        return _WORDS[self]

    @property
    def tone(self) -> Tone:
        match self:
            case Health.UP:
                return Tone.GOOD
            case Health.STOPPED | Health.PAUSED:
                return Tone.PLAIN
            case Health.ROLLING:
                return Tone.WAIT
            case Health.DEGRADED | Health.OUTDATED:
                return Tone.WARN
            case Health.STUCK | Health.DOWN:
                return Tone.BAD

    @property
    def fine(self) -> bool:
        return self < Health.DEGRADED


_WORDS: Final = {
    Health.UP: "up",
    Health.STOPPED: "at 0 pods",
    Health.PAUSED: "paused",
    Health.OUTDATED: "not fully updated",
    Health.ROLLING: "rolling out",
    Health.DEGRADED: "degraded",
    Health.STUCK: "stuck",
    Health.DOWN: "down",
}


_MOST_VERSIONS: Final = 3


@dataclass(frozen=True, slots=True)
class LastChange:
    """Who changed an app last: by our ledger, else by what the object itself tells (a tool's name, not a person's).

    `action` is set where it was one of ours.
    """

    at: datetime
    who: str
    what: str = ""
    action: ActionRecord | None = None

    def when(self, now: datetime) -> str:
        return f"{ago(self.at, now)} by {self.who}"

    def words(self, now: datetime) -> str:
        return f"{self.when(now)}{f': {self.what}' if self.what else ''}"


def health(workload: Workload) -> Health:
    """The word for one workload. Whether it rolls out is judged as `kubectl rollout status` does."""
    now = status(workload)
    if now.failed and workload.kind.has_deadline:
        return Health.STUCK
    if workload.replicas == 0 and workload.status.replicas == 0:
        return Health.STOPPED
    if not now.done and not _rolled_out_before(workload):
        return Health.PAUSED if workload.paused else Health.ROLLING
    if workload.status.ready < workload.replicas:
        return Health.DEGRADED if workload.status.ready else Health.DOWN
    if not workload.kind.has_replica_sets and workload.status.updated < workload.replicas:
        return Health.OUTDATED
    return Health.PAUSED if workload.paused else Health.UP


def app_health(app: App, stuck: Collection[str] = ()) -> Health:
    """The app's health; `stuck` are the uids of workloads whose pods have a certain cause not to become ready."""
    return max(Health.STUCK if workload.uid in stuck else health(workload) for workload in app.workloads)


def ready(app: App) -> str:
    """Ready of wanted pods, `3/3`, over all workloads."""
    wanted = sum(workload.replicas for workload in app.workloads)
    return f"{sum(workload.status.ready for workload in app.workloads)}/{wanted}"


def version(app: App) -> str:
    """Return the workloads' desired version. If they differ, list a few versions or give their count."""
    found = versions(app)
    return ", ".join(found) if len(found) <= _MOST_VERSIONS else f"{len(found)} versions"


def versions(app: App) -> tuple[str, ...]:
    """The different versions that the workloads are to run."""
    return tuple(dict.fromkeys(version_of(main_container(workload, app.name).image) for workload in app.workloads))


def main_container(workload: Workload, app: str) -> Container:
    """The container that a deploy would change, else the first."""
    if len(workload.containers) == 1:
        return workload.containers[0]
    return obvious(workload, app) or next(container for container in workload.containers if not container.init)


def last_change(app: App, actions: Sequence[ActionRecord]) -> LastChange | None:
    """The newest of our own actions and of the writers that managedFields name; None where nothing is known.

    Actions are ordered by when they ran; those that never ran are ignored. Our own writes appear in both sources, and
    the ledger's record is preferred because it says more.
    """
    acted = max(
        (LastChange(action.ran, f"@{action.actor.name}", action.summary, action) for action in actions if action.wrote),
        key=lambda change: change.at,
        default=None,
    )
    edited = max(
        (
            LastChange(edit.at, tool(edit.manager))
            for workload in app.workloads
            for edit in workload.edits
            if edit.at is not None and edit.manager not in CONTROLLERS and not (acted and edit.manager == OURSELVES)
        ),
        key=lambda change: change.at,
        default=None,
    )
    if acted is None or edited is None:
        return acted or edited
    return max(acted, edited, key=lambda change: change.at)


def _rolled_out_before(workload: Workload) -> bool:
    """Whether the present template was rolled out once already, so that missing pods are a fault and no progress."""
    match workload.kind:
        case Kind.DEPLOYMENT:
            progressing = workload.status.condition("Progressing")
            return (
                workload.generation <= workload.status.observed_generation
                and progressing is not None
                and progressing.reason == "NewReplicaSetAvailable"
            )
        case Kind.STATEFUL_SET:
            now = workload.status
            return workload.generation <= now.observed_generation and now.current_revision == now.update_revision
        case Kind.DAEMON_SET:
            now = workload.status
            return workload.generation <= now.observed_generation and now.updated >= now.replicas
