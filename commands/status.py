"""`rollout status`: the state of a rollout, in kubectl's words, and why it does not move."""

import asyncio
from collections.abc import Sequence
from typing import ClassVar, Final

from bot.core.args import AppArgs
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot, inspect_rollout
from bot.core.diagnosis.stuck_rollout import Cause
from bot.core.following.messages import describe_cause
from bot.core.objects.lookup import PermittedReads
from bot.core.reply import Button, Buttons, Note, Part, Progress, Reply, Text, Tone
from bot.core.rights import FIND, FIND_OWNERS, PODS, REVISIONS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import format_app_version
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.suggest import join_names
from bot.core.undo.exact_option import write_serving_line

_TONES_BY_SEVERITY: Final = (Tone.GOOD, Tone.WAIT, Tone.WARN, Tone.BAD)


class StatusArgs(AppArgs):
    """Show the state of an app's rollout, and why it is stuck."""

    names_owner: ClassVar[bool] = True


@query(
    "rollout status",
    needs=(*FIND, *REVISIONS, *PODS),
    optional=FIND_OWNERS,
    examples=("status myapp", "rollout status sts/db -n data", "status myapp on prod"),
    aliases=("status",),
    group="Release",
    synonyms=(
        "is",
        "are",
        "did",
        "has",
        "how is",
        "hows",
        "how's",
        "how are",
        "health",
        "check",
        "check if",
        "check whether",
        "state",
    ),
    keywords=(
        Keywords("{app}", ("status rollout progress finish done complete through yet stuck ready live",), rank=1170),
    ),
)
async def rollout_status(ctx: Context, args: StatusArgs) -> Reply:
    if ctx.owners:
        return _point_to_why(ctx)
    workloads = ctx.app.workloads
    reads = PermittedReads()
    snapshots = await asyncio.gather(
        *(
            reads.get(inspect_rollout(ctx.reader, workload, ctx.now, reads), RolloutSnapshot(workload))
            for workload in workloads
        )
    )
    single_workload = len(workloads) == 1
    rolled_out = sum(compute_rollout_status(workload).rolled_out for workload in workloads)
    subject = f"{args.app} {format_app_version(ctx.app)}"
    if not single_workload:
        headline = f"{subject}: {rolled_out} of {len(workloads)} workloads rolled out."
    elif cause := _get_certain_cause(snapshots[0]):
        headline = f"{subject} is stuck: {cause.fault.title}."
    else:
        headline = f"{subject}: {compute_rollout_status(workloads[0]).message}"
    parts = tuple(
        part
        for index, snapshot in enumerate(snapshots)
        for part in _describe_workload(ctx, snapshot, snapshots[:index], single_workload=single_workload)
    )
    return Reply(
        headline,
        max(map(_choose_tone, snapshots), key=_TONES_BY_SEVERITY.index),
        (*parts, *reads.notes, _build_buttons(ctx, args, snapshots)),
        str(ctx.place),
    )


def _point_to_why(ctx: Context) -> Reply:
    """Answer for an owner of pods whose rollouts the bot cannot follow, such as an operator's object."""
    labels = [owner.label for owner in ctx.owners]
    pods = [pod for owner in ctx.owners for pod in owner.pods if not (pod.is_run or pod.has_ended or pod.deleting)]
    ready = sum(pod.ready for pod in pods)
    readiness = f" Ready pods: {ready} of {len(pods)}." if pods else ""
    buttons = tuple(Button(word.capitalize(), f"{word} {labels[0]} {ctx.at()}") for word in ("why", "pods"))
    return Reply(
        f"I cannot follow rollouts of {join_names(labels)}.{readiness} `why {labels[0]}` tells how it is doing.",
        Tone.WARN if ready < len(pods) else Tone.PLAIN,
        (Buttons(buttons),),
        str(ctx.place),
    )


def _get_certain_cause(snapshot: RolloutSnapshot) -> Cause | None:
    """Why it cannot go on by itself, where that is known."""
    return snapshot.cause if snapshot.cause is not None and snapshot.cause.certain else None


def _choose_tone(snapshot: RolloutSnapshot) -> Tone:
    rollout = compute_rollout_status(snapshot.workload)
    if rollout.rolled_out:
        return Tone.GOOD
    if _get_certain_cause(snapshot):
        return Tone.BAD
    if rollout.failed:  # of the other kinds kubectl only says that it cannot tell
        return Tone.BAD if snapshot.workload.kind.has_deadline else Tone.WARN
    return Tone.WARN if snapshot.workload.paused else Tone.WAIT


def _describe_workload(
    ctx: Context, snapshot: RolloutSnapshot, before: Sequence[RolloutSnapshot], *, single_workload: bool
) -> list[Part]:
    """Describe one workload. A cause already shown for a workload in `before` is only named."""
    workload, rollout = snapshot.workload, compute_rollout_status(snapshot.workload)
    cause = _get_certain_cause(snapshot)
    in_headline = single_workload and cause is None  # by the headline
    parts: list[Part] = (
        [] if in_headline else [Text(rollout.message if single_workload else f"{workload.label}: {rollout.message}")]
    )
    if snapshot.revision is not None and not rollout.rolled_out and workload.replicas:
        old = f"{len(snapshot.old)} old left" if snapshot.old else ""
        words = " · ".join(filter(None, (f"{snapshot.ready}/{workload.replicas} ready", old, snapshot.serving_text)))
        parts.append(Progress(snapshot.ready, workload.replicas, words))
    parts += change_warnings.warn_of_held_rollout(workload, ctx.prefix)
    if cause is not None:
        repeated = any(
            rollout_snapshot.cause is not None and rollout_snapshot.cause.fault.has_same_cause(cause.fault)
            for rollout_snapshot in before
        )
        parts += [Note(cause.fault.title, Tone.BAD)] if repeated else describe_cause(cause)
    elif snapshot.cause is not None:
        parts.append(Note(snapshot.cause.fault.explanation, Tone.WARN))
    return parts


def _build_buttons(ctx: Context, args: StatusArgs, snapshots: Sequence[RolloutSnapshot]) -> Buttons:
    """Offer Undo, and Pause or Resume for unfinished Deployments. A healthy app gets only informational buttons."""
    place_options = ctx.at()
    unfinished = [snapshot for snapshot in snapshots if not compute_rollout_status(snapshot.workload).rolled_out]
    rolling = [snapshot.workload for snapshot in unfinished]
    paused = any(workload.paused for workload in rolling)  # not to be rolled back before it is resumed
    # A workload that merely lacks pods does not go back together with one whose rollout is unfinished.
    to_undo = [snapshot for snapshot in unfinished if snapshot.serving_text] or unfinished
    buttons = (
        [Button("Undo", write_serving_line(str(args.app), to_undo, place_options))] if rolling and not paused else []
    )
    for workload in rolling:
        if workload.kind.pausable:
            word = "Resume" if workload.paused else "Pause"
            buttons.append(Button(word, f"rollout {word.lower()} {workload.label} {place_options}"))
    logs, history = (
        Button("Logs", f"logs {args.app} {place_options}"),
        Button("History", f"rollout history {args.app} {place_options}"),
    )
    return Buttons((*buttons, logs, history))
