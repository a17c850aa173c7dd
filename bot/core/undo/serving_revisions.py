"""Ask the cluster which earlier revisions still serve, and which workloads an undo must therefore take back."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeAlias

from bot.core.command import Context
from bot.core.diagnosis.faults import Fault
from bot.core.diagnosis.rollout_snapshot import inspect_rollout, pick_serving
from bot.core.diagnosis.stuck_rollout import find_blocking_pod
from bot.core.errors import Ambiguous, Choice, Forbidden
from bot.core.objects.revisions import group_by_version, has_same_template, runs_revision
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.suggest import join_names
from bot.core.undo.recent_changes import WorkloadHistory
from bot.core.workload import Revision


@dataclass(frozen=True, slots=True)
class ServingState:
    """The earlier revisions of a workload that have ready pods, newest first, and whether its rollout is stuck.

    `broken` are the earlier revisions with a broken pod. `blocker` is such a pod that a StatefulSet waits for.
    """

    revisions: tuple[Revision, ...] = ()
    stuck: bool = False
    broken: tuple[Revision, ...] = ()
    blocker: Fault | None = None


ServingByUid: TypeAlias = Mapping[str, ServingState]


async def read_serving(ctx: Context, history: WorkloadHistory) -> ServingState:
    """Read what serves. Pods are read only while a rollout is not complete."""
    workload = history.workload
    if compute_rollout_status(workload).rolled_out and workload.status.updated >= workload.replicas:
        return ServingState()
    failed = assess_workload(workload) is WorkloadHealth.STUCK
    try:
        snapshot = await inspect_rollout(ctx.reader, workload, ctx.now)
    except Forbidden:  # a ReplicaSet counts its ready pods; for the other kinds only the ledger is left
        ready = [
            revision for revision in history.revisions if revision.ready and not has_same_template(workload, revision)
        ]
        return ServingState(pick_serving(workload, ready), failed)
    stuck = failed or (snapshot.cause is not None and snapshot.cause.certain)
    blocking = find_blocking_pod(workload, snapshot.old, (), now=ctx.now)
    broken = snapshot.find_broken_revisions(ctx.now)
    return ServingState(snapshot.serving_revisions, stuck, broken, blocking.fault if blocking else None)


def is_only_restarting(history: WorkloadHistory, serving: ServingByUid) -> bool:
    """Return whether the pods that serve differ from the workload only by a restart."""
    return any(runs_revision(history.workload, revision) for revision in serving[history.workload.uid].revisions)


def ignore_restarts(histories: Sequence[WorkloadHistory], serving: ServingByUid) -> ServingByUid:
    """Return what serves for an undo of the version: pods from before a restart have that version too."""
    restarting = [history.workload.uid for history in histories if is_only_restarting(history, serving)]
    return {**serving, **{uid: replace(serving[uid], revisions=()) for uid in restarting}}


def find_unfinished(histories: Sequence[WorkloadHistory], serving: ServingByUid) -> list[WorkloadHistory]:
    """Return the workloads whose rollout is stuck or under way while earlier pods serve.

    An undo that is still under way is left out: its old pods are what was just taken back.
    """
    return [
        history
        for history in histories
        if serving[history.workload.uid].revisions
        and assess_workload(history.workload) in (WorkloadHealth.ROLLING, WorkloadHealth.STUCK)
        and (serving[history.workload.uid].stuck or not history.rolled_back_by or is_only_restarting(history, serving))
    ]


def add_companions(
    chosen: Sequence[WorkloadHistory], histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> list[WorkloadHistory]:
    """Return the chosen workloads together with those that got their version from the same action."""
    uids = {history.workload.uid for history in chosen}
    origin_ids = {
        origin.id
        for history in chosen
        if (origin := history.origin_action) and not is_only_restarting(history, serving)
    }
    return [
        history
        for history in histories
        if history.workload.uid in uids or ((origin := history.origin_action) and origin.id in origin_ids)
    ]


def check_newest(ctx: Context, to_undo: Sequence[WorkloadHistory], histories: Sequence[WorkloadHistory]) -> None:
    """Raise Ambiguous if another workload of the app got a new version after those whose rollout is unfinished."""
    restarts = [revision.created for history in to_undo for revision in history.current_revisions]
    since = max((*(history.since for history in to_undo), *restarts))
    newer = [
        history
        for history in histories
        if history not in to_undo
        and history.since > since
        and len(group_by_version(history.workload, history.revisions)) > 1
    ]
    if newer:
        unfinished, changed = ([history.workload.label for history in group] for group in (to_undo, newer))
        raise Ambiguous(
            f"The rollout of {join_names(unfinished)} has not finished, and {join_names(changed)} changed after it.",
            hint="Which one do you want to take back?",
            choices=[Choice(label, f"undo {label} {ctx.at()}") for label in (*unfinished, *changed)],
        )
