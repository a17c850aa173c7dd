"""Read the past of an app's workloads, and say from the ledger which of them go back, and to which revision."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace

from bot.core.command import Context
from bot.core.config.maps.config_map import build_config_map_ref
from bot.core.config.maps.uses import list_config_map_names
from bot.core.errors import Ambiguous, Choice, Refused
from bot.core.ledger import RevisionRecord
from bot.core.objects.revisions import group_by_version, is_same_version
from bot.core.text.suggest import join_names
from bot.core.undo.recent_changes import WorkloadHistory
from bot.core.undo.target_revision import NoUndoTarget, UndoTarget, find_last_good
from bot.core.workload import Revision, Workload


async def read_workload_history(ctx: Context, workload: Workload) -> WorkloadHistory:
    """Read what is known of a workload's past."""
    config_maps = [build_config_map_ref(workload.place, name) for name in list_config_map_names(workload)]
    revisions, records, action_lists = await asyncio.gather(
        ctx.reader.workloads.list_revisions(workload),
        ctx.ledger.list_revision_records(workload.uid),
        asyncio.gather(*(ctx.ledger.list_changes(ref) for ref in (workload.ref, *config_maps))),
    )
    actions = {action.id: action for changes in action_lists for action in changes}
    return WorkloadHistory(workload, revisions, records, tuple(actions.values()))


def select_last_changed(
    app: str, histories: Sequence[WorkloadHistory], line: Callable[[str], str]
) -> tuple[WorkloadHistory, ...]:
    """Return the workloads whose present version the last of our actions on the app brought.

    Of several workloads only those go back that changed together: undoing a deploy of web and worker leaves the
    database of the same app alone. Raises Ambiguous, with `line` for each label, where another tool brought the last
    version, and Refused where no workload has an earlier one.
    """
    if len(histories) == 1:
        return tuple(histories)
    origins = [(history, history.origin_action) for history in histories]
    last = max((origin for _, origin in origins if origin), key=lambda origin: origin.ran_at, default=None)
    undoable = [history for history in histories if len(group_by_version(history.workload, history.revisions)) > 1]
    newer = [history for history in undoable if last and history.origin_action is None and history.since > last.ran_at]
    if last is None or newer:
        if not undoable:
            raise Refused(
                f"{app} cannot go back: its {len(histories)} workloads have no earlier version.",
                hint="Nothing was changed.",
            )
        if len(undoable) == 1:
            return tuple(undoable)
        reason = f"Another tool changed {newer[0].workload.label} since" if newer else "I have made no change to it"
        raise Ambiguous(
            f"`{app}` is {join_names([history.workload.label for history in histories])}, "
            "and what was changed last is not clear.",
            hint=f"{reason}. Which one do you want to take back?",
            choices=[Choice(history.workload.label, line(history.workload.label)) for history in undoable],
        )
    return tuple(history for history, origin in origins if origin and origin.id == last.id)


def choose_target(history: WorkloadHistory, serving: Sequence[Revision] = ()) -> UndoTarget | NoUndoTarget:
    """Return the first of the revisions that serve, else the last good one.

    The result is `known_good` only if the ledger chooses the same version by itself.
    """
    rerun = _find_unseen_runs(history)
    choice = find_last_good(
        history.workload, history.revisions, list_current_outcomes(history), history.undone_revisions - rerun
    )
    if not serving:
        return choice
    if isinstance(choice, UndoTarget) and is_same_version(history.workload, choice.revision, serving[0]):
        return replace(choice, revision=serving[0], serves=True)
    return UndoTarget(serving[0], known_good=False, rolled_out_at=None, healthy_for=None, skipped=(), serves=True)


def list_current_outcomes(history: WorkloadHistory) -> list[RevisionRecord]:
    """Return the recorded outcomes, without those of versions that another tool has given a new run since."""
    rerun = _find_unseen_runs(history)
    return [record for record in history.revision_records if record.revision not in rerun]


def _find_unseen_runs(history: WorkloadHistory) -> set[str]:
    """Return the revisions of versions that failed or were undone, and ran again later with no outcome recorded.

    The cluster gives each run a higher number than all before it.
    """
    undone = history.undone_revisions
    names: set[str] = set()
    for version in group_by_version(history.workload, history.revisions):
        version_names = {revision.name for revision in version}
        outcomes = [record for record in history.revision_records if record.revision in version_names]
        ends = [record.number for record in outcomes[-1:] if not record.outcome.is_good]
        if version[-1].name in undone:
            undos = {action.id for action in history.actions if action.undoes and version_names & {*action.undoes.left}}
            ends += [record.number for record in history.revision_records if record.action in undos]
        if 0 < max(ends, default=0) < version[-1].number:
            names |= version_names
    return names
