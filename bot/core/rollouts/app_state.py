"""An app's state, from its workloads alone: version, ready pods, health, and last change."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import IntEnum
from typing import Final

from bot.core.image import format_version
from bot.core.ledger import ActionRecord
from bot.core.objects.managed_fields import CONTROLLERS, OWN_FIELD_MANAGER, name_tool
from bot.core.reply import Tone
from bot.core.rollouts.deploy_targets import find_default_container
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.durations import format_ago
from bot.core.workload import App, Container, Workload, WorkloadKind


class WorkloadHealth(IntEnum):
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
    def label(self) -> str:
        return _WORDS[self]

    @property
    def tone(self) -> Tone:
        match self:
            case WorkloadHealth.UP:
                return Tone.GOOD
            case WorkloadHealth.STOPPED | WorkloadHealth.PAUSED:
                return Tone.PLAIN
            case WorkloadHealth.ROLLING:
                return Tone.WAIT
            case WorkloadHealth.DEGRADED | WorkloadHealth.OUTDATED:
                return Tone.WARN
            case WorkloadHealth.STUCK | WorkloadHealth.DOWN:
                return Tone.BAD

    @property
    def is_ok(self) -> bool:
        return self < WorkloadHealth.DEGRADED


_WORDS: Final = {
    WorkloadHealth.UP: "up",
    WorkloadHealth.STOPPED: "at 0 pods",
    WorkloadHealth.PAUSED: "paused",
    WorkloadHealth.OUTDATED: "not fully updated",
    WorkloadHealth.ROLLING: "rolling out",
    WorkloadHealth.DEGRADED: "degraded",
    WorkloadHealth.STUCK: "stuck",
    WorkloadHealth.DOWN: "down",
}


_MOST_VERSIONS: Final = 3


@dataclass(frozen=True, slots=True)
class LastChange:
    """Who changed an app last: by our ledger, else by what the object itself tells (a tool's name, not a person's).

    `action` is set where it was one of ours.
    """

    at: datetime
    author: str
    summary: str = ""
    action: ActionRecord | None = None

    def describe_origin(self, now: datetime) -> str:
        return f"{format_ago(self.at, now)} by {self.author}"

    def describe(self, now: datetime) -> str:
        return f"{self.describe_origin(now)}{f': {self.summary}' if self.summary else ''}"


def assess_workload(workload: Workload) -> WorkloadHealth:
    """The word for one workload. Whether it rolls out is judged as `kubectl rollout status` does."""
    rollout = compute_rollout_status(workload)
    if rollout.failed and workload.kind.has_deadline:
        return WorkloadHealth.STUCK
    if workload.replicas == 0 and workload.status.replicas == 0:
        return WorkloadHealth.STOPPED
    if not rollout.done and not _was_rolled_out(workload):
        return WorkloadHealth.PAUSED if workload.paused else WorkloadHealth.ROLLING
    if workload.status.ready < workload.replicas:
        return WorkloadHealth.DEGRADED if workload.status.ready else WorkloadHealth.DOWN
    if not workload.kind.has_replica_sets and workload.status.updated < workload.replicas:
        return WorkloadHealth.OUTDATED
    return WorkloadHealth.PAUSED if workload.paused else WorkloadHealth.UP


def assess_app(app: App, stuck: Collection[str] = ()) -> WorkloadHealth:
    """The app's health; `stuck` are the uids of workloads whose pods have a certain cause not to become ready."""
    return max(
        WorkloadHealth.STUCK if workload.uid in stuck else assess_workload(workload) for workload in app.workloads
    )


def format_ready_count(app: App) -> str:
    """Ready of wanted pods, `3/3`, over all workloads."""
    desired = sum(workload.replicas for workload in app.workloads)
    return f"{sum(workload.status.ready for workload in app.workloads)}/{desired}"


def format_app_version(app: App) -> str:
    """Return the workloads' desired version. If they differ, list a few versions or give their count."""
    app_versions = list_app_versions(app)
    return ", ".join(app_versions) if len(app_versions) <= _MOST_VERSIONS else f"{len(app_versions)} versions"


def list_app_versions(app: App) -> tuple[str, ...]:
    """The different versions that the workloads are to run."""
    return tuple(
        dict.fromkeys(format_version(find_main_container(workload, app.name).image) for workload in app.workloads)
    )


def find_main_container(workload: Workload, app: str) -> Container:
    """The container that a deploy would change, else the first."""
    if len(workload.containers) == 1:
        return workload.containers[0]
    return find_default_container(workload, app) or next(
        container for container in workload.containers if not container.init
    )


def find_last_change(app: App, actions: Sequence[ActionRecord]) -> LastChange | None:
    """The newest of our own actions and of the writers that managedFields name; None where nothing is known.

    Actions are ordered by when they ran; those that never ran are ignored. Our own writes appear in both sources, and
    the ledger's record is preferred because it says more.
    """
    own_change = max(
        (
            LastChange(action.ran_at, f"@{action.actor.name}", action.summary, action)
            for action in actions
            if action.wrote
        ),
        key=lambda change: change.at,
        default=None,
    )
    foreign_change = max(
        (
            LastChange(edit.at, name_tool(edit.manager))
            for workload in app.workloads
            for edit in workload.edits
            if edit.at is not None
            and edit.manager not in CONTROLLERS
            and not (own_change and edit.manager == OWN_FIELD_MANAGER)
        ),
        key=lambda change: change.at,
        default=None,
    )
    if own_change is None or foreign_change is None:
        return own_change or foreign_change
    return max(own_change, foreign_change, key=lambda change: change.at)


def _was_rolled_out(workload: Workload) -> bool:
    """Whether the present template was rolled out once already, so that missing pods are a fault and no progress."""
    match workload.kind:
        case WorkloadKind.DEPLOYMENT:
            progressing = workload.status.find_condition("Progressing")
            return (
                workload.generation <= workload.status.observed_generation
                and progressing is not None
                and progressing.reason == "NewReplicaSetAvailable"
            )
        case WorkloadKind.STATEFUL_SET:
            workload_status = workload.status
            return (
                workload.generation <= workload_status.observed_generation
                and workload_status.current_revision == workload_status.update_revision
            )
        case WorkloadKind.DAEMON_SET:
            workload_status = workload.status
            return (
                workload.generation <= workload_status.observed_generation
                and workload_status.updated >= workload_status.replicas
            )
