"""Read the past of an app's workloads, and say from the ledger which of them go back, and to which revision."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace

from bot.core.command import Context
from bot.core.config_maps.config_map import config_map_ref
from bot.core.config_maps.uses import config_maps_of
from bot.core.errors import Ambiguous, Choice, Refused
from bot.core.ledger import RevisionFate
from bot.core.objects.revisions import distinct, same_version
from bot.core.rollouts.recent_changes import WorkloadHistory
from bot.core.rollouts.undo_target import NoUndoTarget, UndoTarget, last_good
from bot.core.text.suggest import listed
from bot.core.workload import Revision, Workload


async def workload_history(ctx: Context, workload: Workload) -> WorkloadHistory:
    """Read what is known of a workload's past."""
    config_maps = [config_map_ref(workload.place, name) for name in config_maps_of(workload)]
    revisions, fates, found = await asyncio.gather(
        ctx.reader.workloads.revisions(workload),
        ctx.ledger.fates(workload.uid),
        asyncio.gather(*(ctx.ledger.changes(ref) for ref in (workload.ref, *config_maps))),
    )
    actions = {action.id: action for changes in found for action in changes}
    return WorkloadHistory(workload, revisions, fates, tuple(actions.values()))


def last_moved(
    app: str, histories: Sequence[WorkloadHistory], line: Callable[[str], str]
) -> tuple[WorkloadHistory, ...]:
    """Return the workloads whose present version the last of our actions on the app brought.

    Of several workloads only those go back that changed together: undoing a deploy of web and worker leaves the
    database of the same app alone. Raises Ambiguous, with `line` for each label, where another tool brought the last
    version, and Refused where no workload has an earlier one.
    """
    if len(histories) == 1:
        return tuple(histories)
    makers = [(history, history.maker) for history in histories]
    last = max((maker for _, maker in makers if maker), key=lambda maker: maker.ran, default=None)
    able = [history for history in histories if len(distinct(history.workload, history.revisions)) > 1]
    newer = [history for history in able if last and history.maker is None and history.since > last.ran]
    if last is None or newer:
        if not able:
            raise Refused(
                f"{app} cannot go back: its {len(histories)} workloads have no earlier version.",
                hint="Nothing was changed.",
            )
        if len(able) == 1:
            return tuple(able)
        why = f"Another tool changed {newer[0].workload.label} since" if newer else "I have made no change to it"
        raise Ambiguous(
            f"`{app}` is {listed([history.workload.label for history in histories])}, "
            "and what was changed last is not clear.",
            hint=f"{why}. Which one do you want to take back?",
            choices=[Choice(history.workload.label, line(history.workload.label)) for history in able],
        )
    return tuple(history for history, maker in makers if maker and maker.id == last.id)


def choose_target(history: WorkloadHistory, serving: Sequence[Revision] = ()) -> UndoTarget | NoUndoTarget:
    """Return the first of the revisions that serve, else the last good one.

    The result is `known` only if the ledger chooses the same version by itself.
    """
    rerun = _find_unseen_runs(history)
    choice = last_good(history.workload, history.revisions, current_outcomes(history), history.left - rerun)
    if not serving:
        return choice
    if isinstance(choice, UndoTarget) and same_version(history.workload, choice.to, serving[0]):
        return replace(choice, to=serving[0], serves=True)
    return UndoTarget(serving[0], known=False, rolled_out=None, healthy=None, skipped=(), serves=True)


def current_outcomes(history: WorkloadHistory) -> list[RevisionFate]:
    """Return the recorded outcomes, without those of versions that another tool has given a new run since."""
    rerun = _find_unseen_runs(history)
    return [fate for fate in history.fates if fate.revision not in rerun]


def _find_unseen_runs(history: WorkloadHistory) -> set[str]:
    """Return the revisions of versions that failed or were undone, and ran again later with no outcome recorded.

    The cluster gives each run a higher number than all before it.
    """
    left = history.left
    names: set[str] = set()
    for version in distinct(history.workload, history.revisions):
        own = {revision.name for revision in version}
        outcomes = [fate for fate in history.fates if fate.revision in own]
        ends = [fate.number for fate in outcomes[-1:] if not fate.fate.good]
        if version[-1].name in left:
            undos = {action.id for action in history.actions if action.takes_back and own & {*action.takes_back.left}}
            ends += [fate.number for fate in history.fates if fate.action in undos]
        if 0 < max(ends, default=0) < version[-1].number:
            names |= own
    return names
