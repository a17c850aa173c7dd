"""What changed an app last, as an undo sees it: by our own actions and by other tools; pure.

The cluster keeps a version as a revision. Of all other fields (replicas, configuration) a former value is known only
where an action of ours stored it. Restarts, pauses and resumes are nothing to go back to.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

from bot.core.ledger import ActionRecord, Fate, RevisionFate
from bot.core.objects.managed_fields import CONTROLLERS, OURSELVES, FieldsEdit, edits
from bot.core.objects.revisions import RESTARTED_AT, distinct, runs
from bot.core.workload import Revision, Workload

SKIPPED: Final = frozenset({"rollout restart", "rollout pause", "rollout resume"})
_NO_WAY_BACK: Final = frozenset(
    {
        *SKIPPED,
        "config set",
        "config unset",
        "config edit",
        "secret set",
        "secret unset",
    }
)
"""What brings no version. Of configuration there is a way back where the former values are stored."""
_NOT_YET: Final = datetime.max.replace(tzinfo=UTC)
_UNDOES: Final = frozenset({"undo", "rollout undo"})


@dataclass(frozen=True, slots=True)
class WorkloadHistory:
    """One workload with its revisions, what became of them, and our actions on it."""

    workload: Workload
    revisions: tuple[Revision, ...]
    fates: tuple[RevisionFate, ...]
    actions: tuple[ActionRecord, ...]

    @property
    def now(self) -> tuple[Revision, ...]:
        """The revisions of the present version, the newest last: several, where it was restarted since."""
        versions = distinct(self.workload, self.revisions)
        return next((version for version in versions if runs(self.workload, version[-1])), ())

    @property
    def maker(self) -> ActionRecord | None:
        """Our action that brought the present version; None where another tool did.

        An action without a recorded revision outcome counts too: nothing is observed while a workload has no replicas,
        is paused, or can no longer be followed. It counts until another tool changes the pod template.
        """
        names = {revision.name for revision in self.now}
        seen = [fate for fate in self.fates if fate.fate is not Fate.HEALTHY_BEFORE]
        before = max((revision.number for revision in self.revisions if revision.name not in names), default=0)
        # An outcome with a lower number is of an earlier run: another version came in between.
        saw = {fate.action for fate in seen if fate.revision in names and (not fate.number or fate.number > before)}
        ours = [action for action in self.actions if _changes_version(action, self.workload)]
        edited = [edit.at for edit in self._others_versions if edit.at]
        latest = {action.id for action in ours if all(at <= action.ran for at in edited)}
        silent = latest - {fate.action for fate in seen}
        brought = [action for action in ours if names and action.id in saw | silent]
        return max(brought, key=lambda action: action.ran, default=None)

    @property
    def since(self) -> datetime:
        """Since when it has the present version."""
        if maker := self.maker:
            return maker.ran
        now = {revision.number for revision in self.now}
        before = max((one.number for one in self.revisions if one.number not in now), default=0)
        # A restart creates a revision, but not a new version.
        created = min((one.created for one in self.now if one.number > before), default=self.workload.created)
        if not any(revision.created > created for revision in self.revisions if revision.number <= before):
            return created
        return max((created, *(edit.at for edit in self._others_versions if edit.at)))  # an old one came back

    @property
    def rolled_back_by(self) -> str:
        """Who went back to the present version: `@bob`, `kubectl rollout`; "" where it was the newest when it came."""
        if maker := self.maker:
            return f"@{maker.actor.name}" if is_undo(maker, self.actions) else ""
        newest = max(self._others_versions, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, default=None)
        return newest.who if newest and newest.manager == "kubectl-rollout" else ""

    @property
    def left(self) -> frozenset[str]:
        """The names of the revisions that an undo has left, and that did not run since."""
        undone: dict[str, datetime] = {}
        for action in self.actions:
            if _changes_version(action, self.workload) and action.takes_back and is_undo(action, self.actions):
                # How a revision ran is remembered once more right before the undo writes.
                undone |= dict.fromkeys(action.takes_back.left, action.ended or _NOT_YET)
        ran = {fate.revision: fate.at for fate in self.fates}
        found = {name for name, at in undone.items() if name not in ran or ran[name] <= at}
        if self.rolled_back_by and not found:  # by another tool, or before this was stored: it was the one before
            versions = distinct(self.workload, self.revisions)
            found.update(revision.name for version in versions[-2:-1] for revision in version)
        return frozenset(found)

    @property
    def _others_versions(self) -> list[FieldsEdit]:
        """Who else holds fields of the pod template, restarts aside."""
        return [edit for edit in _by_others(self.workload) if any(_of_template(path) for path in edit.fields)]


def is_undo(action: ActionRecord, actions: Sequence[ActionRecord]) -> bool:
    """Return whether an action took a change back, and did not bring one back that was undone before."""
    if action.takes_back is None:
        return action.command in _UNDOES  # older records have no more detail
    undone = next((one for one in actions if one.id == action.takes_back.action), None)
    return undone is None or undone.id == action.id or not is_undo(undone, actions)


def newest_values(histories: Sequence[WorkloadHistory]) -> ActionRecord | FieldsEdit | None:
    """Return the last change of replicas or configuration if it is newer than every version; else None.

    A change that was taken back counts no more, but the undo of it does.
    """
    since = max(history.since for history in histories)
    ours = effective([action for history in histories for action in history.actions if _changes_values(action)])
    theirs = [edit for history in histories for edit in _by_others(history.workload) if _scales(edit)]
    last = max(theirs, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, default=None)
    newest = ours[0] if ours and _is_newer(ours[0], since, histories) else None
    # managedFields know whole seconds. Within one second the field's present holder was the last to write it.
    if last and last.at and last.at >= (newest.ran if newest else since).replace(microsecond=0):
        return last
    return newest


def _is_newer(action: ActionRecord, since: datetime, histories: Sequence[WorkloadHistory]) -> bool:
    """Tell whether no other version came after an action. One that began during an apply is that apply's own."""
    during = "apply" in (action.command, action.makes) and (action.ended or _NOT_YET) > since
    return action.ran > since or (during and not any(one.maker and one.maker.ran > action.ran for one in histories))


def effective(actions: Sequence[ActionRecord]) -> list[ActionRecord]:
    """Return the actions, newest first, without those that a later one has taken back."""
    found: dict[str, ActionRecord] = {}
    gone: set[str] = set()
    for action in sorted(actions, key=lambda action: action.ran, reverse=True):
        if action.id in gone:
            continue
        found[action.id] = action
        if action.takes_back:
            gone.add(action.takes_back.action)
    return list(found.values())


def undo_line(app: str, change: ActionRecord | None, at: str) -> str:
    """Return the line for a button that takes back exactly this change, the last one that a message shows.

    What cannot be taken back (a restart), what is an undo itself, and what another tool did is left to a plain `undo`.
    """
    if change is None or change.takes_back or (not change.former and change.command in _NO_WAY_BACK | _UNDOES):
        return f"undo {app} {at}"
    return f"undo {app} --change {change.id} {at}"


def is_in_reach(action: ActionRecord, history: WorkloadHistory) -> bool:
    """Tell whether `undo` itself deals with an action: a version, a change with stored former values, or an undo."""
    known = any(action.id == other.id for other in history.actions)
    stored = action.former or action.takes_back or action.command == "scale"  # old scalings have no former values
    return known and bool(stored or _changes_version(action, history.workload))


def _changes_values(action: ActionRecord) -> bool:
    return action.wrote and bool(action.former)


def _changes_version(action: ActionRecord, workload: Workload) -> bool:
    """Return whether an action changed the version. An undo that left no revision only reverted a restart."""
    if action.former or action.command in _NO_WAY_BACK or (action.takes_back and not action.takes_back.left):
        return False
    return action.wrote and workload.ref in action.targets


def _by_others(workload: Workload) -> list[FieldsEdit]:
    return [
        edit
        for edit in edits(workload.manifest)
        if edit.at and edit.manager != OURSELVES and edit.manager not in CONTROLLERS
    ]


def _of_template(path: str) -> bool:
    return path.startswith("spec.template.") and RESTARTED_AT not in path


def _scales(edit: FieldsEdit) -> bool:
    """Return whether this writer owns only the replicas. If it owns more, its last change is unknown."""
    return "spec.replicas" in edit.fields and not any(_of_template(path) for path in edit.fields)
