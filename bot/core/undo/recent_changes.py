"""What changed an app last, as an undo sees it: by our own actions and by other tools; pure.

The cluster keeps a version as a revision. Of all other fields (replicas, configuration) a former value is known only
where an action of ours stored it. Restarts, pauses and resumes are nothing to go back to.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

from bot.core.ledger import ActionRecord, RevisionOutcome, RevisionRecord
from bot.core.objects.managed_fields import CONTROLLERS, OWN_FIELD_MANAGER, FieldsEdit, list_edits
from bot.core.objects.revisions import RESTARTED_AT, group_by_version, runs_revision
from bot.core.workload import Revision, Workload

SKIPPED_COMMANDS: Final = frozenset({"rollout restart", "rollout pause", "rollout resume"})
_VERSIONLESS_COMMANDS: Final = frozenset(
    {
        *SKIPPED_COMMANDS,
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
    revision_records: tuple[RevisionRecord, ...]
    actions: tuple[ActionRecord, ...]

    @property
    def current_revisions(self) -> tuple[Revision, ...]:
        """The revisions of the present version, the newest last: several, where it was restarted since."""
        versions = group_by_version(self.workload, self.revisions)
        return next((version for version in versions if runs_revision(self.workload, version[-1])), ())

    @property
    def origin_action(self) -> ActionRecord | None:
        """Our action that brought the present version; None where another tool did.

        An action without a recorded revision outcome counts too: nothing is observed while a workload has no replicas,
        is paused, or can no longer be followed. It counts until another tool changes the pod template.
        """
        names = {revision.name for revision in self.current_revisions}
        observed = [record for record in self.revision_records if record.outcome is not RevisionOutcome.HEALTHY_BEFORE]
        before = max((revision.number for revision in self.revisions if revision.name not in names), default=0)
        # An outcome with a lower number is of an earlier run: another version came in between.
        observing_actions = {
            record.action
            for record in observed
            if record.revision in names and (not record.number or record.number > before)
        }
        own_actions = [action for action in self.actions if _changes_version(action, self.workload)]
        edited = [edit.at for edit in self._foreign_template_edits if edit.at]
        latest = {action.id for action in own_actions if all(at <= action.ran_at for at in edited)}
        unobserved = latest - {record.action for record in observed}
        candidates = [action for action in own_actions if names and action.id in observing_actions | unobserved]
        return max(candidates, key=lambda action: action.ran_at, default=None)

    @property
    def since(self) -> datetime:
        """Since when it has the present version."""
        if origin := self.origin_action:
            return origin.ran_at
        current_numbers = {revision.number for revision in self.current_revisions}
        before = max(
            (revision.number for revision in self.revisions if revision.number not in current_numbers), default=0
        )
        # A restart creates a revision, but not a new version.
        created = min(
            (revision.created for revision in self.current_revisions if revision.number > before),
            default=self.workload.created,
        )
        if not any(revision.created > created for revision in self.revisions if revision.number <= before):
            return created
        return max((created, *(edit.at for edit in self._foreign_template_edits if edit.at)))  # an old one came back

    @property
    def rolled_back_by(self) -> str:
        """Who went back to the present version: `@bob`, `kubectl rollout`; "" where it was the newest when it came."""
        if origin := self.origin_action:
            return f"@{origin.actor.name}" if is_undo(origin, self.actions) else ""
        newest = max(
            self._foreign_template_edits, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, default=None
        )
        return newest.tool_name if newest and newest.manager == "kubectl-rollout" else ""

    @property
    def undone_revisions(self) -> frozenset[str]:
        """The names of the revisions that an undo has left, and that did not run since."""
        undone: dict[str, datetime] = {}
        for action in self.actions:
            if _changes_version(action, self.workload) and action.undoes and is_undo(action, self.actions):
                # How a revision ran is remembered once more right before the undo writes.
                undone |= dict.fromkeys(action.undoes.left, action.ended or _NOT_YET)
        last_run = {record.revision: record.at for record in self.revision_records}
        names = {name for name, at in undone.items() if name not in last_run or last_run[name] <= at}
        if self.rolled_back_by and not names:  # by another tool, or before this was stored: it was the one before
            versions = group_by_version(self.workload, self.revisions)
            names.update(revision.name for version in versions[-2:-1] for revision in version)
        return frozenset(names)

    @property
    def _foreign_template_edits(self) -> list[FieldsEdit]:
        """Who else holds fields of the pod template, restarts aside."""
        return [
            edit for edit in _list_foreign_edits(self.workload) if any(_is_template_path(path) for path in edit.fields)
        ]


def is_undo(action: ActionRecord, actions: Sequence[ActionRecord]) -> bool:
    """Return whether an action took a change back, and did not bring one back that was undone before."""
    if action.undoes is None:
        return action.command in _UNDOES  # older records have no more detail
    undone = next((candidate for candidate in actions if candidate.id == action.undoes.action), None)
    return undone is None or undone.id == action.id or not is_undo(undone, actions)


def find_newest_value_change(histories: Sequence[WorkloadHistory]) -> ActionRecord | FieldsEdit | None:
    """Return the last change of replicas or configuration if it is newer than every version; else None.

    A change that was taken back counts no more, but the undo of it does.
    """
    since = max(history.since for history in histories)
    own_actions = drop_undone_actions(
        [action for history in histories for action in history.actions if _changes_values(action)]
    )
    foreign_edits = [
        edit for history in histories for edit in _list_foreign_edits(history.workload) if _owns_only_replicas(edit)
    ]
    last = max(foreign_edits, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, default=None)
    newest = own_actions[0] if own_actions and _is_newer(own_actions[0], since, histories) else None
    # managedFields know whole seconds. Within one second the field's present holder was the last to write it.
    if last and last.at and last.at >= (newest.ran_at if newest else since).replace(microsecond=0):
        return last
    return newest


def _is_newer(action: ActionRecord, since: datetime, histories: Sequence[WorkloadHistory]) -> bool:
    """Tell whether no other version came after an action. One that began during an apply is that apply's own."""
    during = "apply" in (action.command, action.equivalent_command) and (action.ended or _NOT_YET) > since
    return action.ran_at > since or (
        during
        and not any(history.origin_action and history.origin_action.ran_at > action.ran_at for history in histories)
    )


def drop_undone_actions(actions: Sequence[ActionRecord]) -> list[ActionRecord]:
    """Return the actions, newest first, without those that a later one has taken back."""
    remaining: dict[str, ActionRecord] = {}
    gone: set[str] = set()
    for action in sorted(actions, key=lambda action: action.ran_at, reverse=True):
        if action.id in gone:
            continue
        remaining[action.id] = action
        if action.undoes:
            gone.add(action.undoes.action)
    return list(remaining.values())


def write_change_undo_line(app: str, change: ActionRecord | None, at: str) -> str:
    """Return the line for a button that takes back exactly this change, the last one that a message shows.

    What cannot be taken back (a restart), what is an undo itself, and what another tool did is left to a plain `undo`.
    """
    if (
        change is None
        or change.undoes
        or (not change.previous_values and change.command in _VERSIONLESS_COMMANDS | _UNDOES)
    ):
        return f"undo {app} {at}"
    return f"undo {app} --change {change.id} {at}"


def is_handled_by_undo(action: ActionRecord, history: WorkloadHistory) -> bool:
    """Tell whether `undo` itself deals with an action: a version, a change with stored former values, or an undo."""
    recorded = any(action.id == other.id for other in history.actions)
    stored = action.previous_values or action.undoes or action.command == "scale"  # old scalings have no former values
    return recorded and bool(stored or _changes_version(action, history.workload))


def _changes_values(action: ActionRecord) -> bool:
    return action.wrote and bool(action.previous_values)


def _changes_version(action: ActionRecord, workload: Workload) -> bool:
    """Return whether an action changed the version. An undo that left no revision only reverted a restart."""
    if action.previous_values or action.command in _VERSIONLESS_COMMANDS or (action.undoes and not action.undoes.left):
        return False
    return action.wrote and workload.ref in action.targets


def _list_foreign_edits(workload: Workload) -> list[FieldsEdit]:
    return [
        edit
        for edit in list_edits(workload.manifest)
        if edit.at and edit.manager != OWN_FIELD_MANAGER and edit.manager not in CONTROLLERS
    ]


def _is_template_path(path: str) -> bool:
    return path.startswith("spec.template.") and RESTARTED_AT not in path


def _owns_only_replicas(edit: FieldsEdit) -> bool:
    """Return whether this writer owns only the replicas. If it owns more, its last change is unknown."""
    return "spec.replicas" in edit.fields and not any(_is_template_path(path) for path in edit.fields)
