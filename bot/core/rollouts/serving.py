"""Ask the cluster which earlier revisions still serve, and which workloads an undo must therefore take back."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeAlias

from bot.core.command import Context
from bot.core.errors import Ambiguous, Choice, Forbidden
from bot.core.objects.revisions import distinct, matches, runs
from bot.core.rollouts.app_state import Health, health
from bot.core.rollouts.diagnosis import find_blocking_pod
from bot.core.rollouts.faults import Fault
from bot.core.rollouts.recent_changes import WorkloadHistory
from bot.core.rollouts.snapshot import examine, pick_serving
from bot.core.rollouts.status import status
from bot.core.text.suggest import listed
from bot.core.workload import Revision


@dataclass(frozen=True, slots=True)
class Serving:
    """The earlier revisions of a workload that have ready pods, newest first, and whether its rollout is stuck.

    `broken` are the earlier revisions with a broken pod. `blocker` is such a pod that a StatefulSet waits for.
    """

    revisions: tuple[Revision, ...] = ()
    stuck: bool = False
    broken: tuple[Revision, ...] = ()
    blocker: Fault | None = None


ServingByUid: TypeAlias = Mapping[str, Serving]


async def read_serving(ctx: Context, history: WorkloadHistory) -> Serving:
    """Read what serves. Pods are read only while a rollout is not complete."""
    workload = history.workload
    if status(workload).rolled_out and workload.status.updated >= workload.replicas:
        return Serving()
    failed = health(workload) is Health.STUCK
    try:
        snapshot = await examine(ctx.reader, workload, ctx.now)
    except Forbidden:  # a ReplicaSet counts its ready pods; for the other kinds only the ledger is left
        ready = [revision for revision in history.revisions if revision.ready and not matches(workload, revision)]
        return Serving(pick_serving(workload, ready), failed)
    stuck = failed or (snapshot.cause is not None and snapshot.cause.certain)
    blocking = find_blocking_pod(workload, snapshot.old, (), now=ctx.now)
    broken = snapshot.find_broken_revisions(ctx.now)
    return Serving(snapshot.serving_revisions, stuck, broken, blocking.fault if blocking else None)


def is_only_restarting(history: WorkloadHistory, serving: ServingByUid) -> bool:
    """Return whether the pods that serve differ from the workload only by a restart."""
    return any(runs(history.workload, revision) for revision in serving[history.workload.uid].revisions)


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
        and health(history.workload) in (Health.ROLLING, Health.STUCK)
        and (serving[history.workload.uid].stuck or not history.rolled_back_by or is_only_restarting(history, serving))
    ]


def add_companions(
    chosen: Sequence[WorkloadHistory], histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> list[WorkloadHistory]:
    """Return the chosen workloads together with those that got their version from the same action."""
    uids = {history.workload.uid for history in chosen}
    makers = {maker.id for history in chosen if (maker := history.maker) and not is_only_restarting(history, serving)}
    return [
        history
        for history in histories
        if history.workload.uid in uids or ((maker := history.maker) and maker.id in makers)
    ]


def check_newest(ctx: Context, moved: Sequence[WorkloadHistory], histories: Sequence[WorkloadHistory]) -> None:
    """Raise Ambiguous if another workload of the app got a new version after those whose rollout is unfinished."""
    restarts = [revision.created for history in moved for revision in history.now]
    since = max((*(history.since for history in moved), *restarts))
    newer = [
        history
        for history in histories
        if history not in moved and history.since > since and len(distinct(history.workload, history.revisions)) > 1
    ]
    if newer:
        unfinished, changed = ([history.workload.label for history in group] for group in (moved, newer))
        raise Ambiguous(
            f"The rollout of {listed(unfinished)} has not finished, and {listed(changed)} changed after it.",
            hint="Which one do you want to take back?",
            choices=[Choice(label, f"undo {label} {ctx.at()}") for label in (*unfinished, *changed)],
        )
