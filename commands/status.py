"""`rollout status`: the state of a rollout, in kubectl's words, and why it does not move."""

import asyncio
from collections.abc import Sequence
from typing import Final

from bot.core.args import AppArgs
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.objects.lookup import PermittedReads
from bot.core.reply import Button, Buttons, Note, Part, Progress, Reply, Text, Tone
from bot.core.rights import FIND, PODS, REVISIONS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import version
from bot.core.rollouts.diagnosis import Cause
from bot.core.rollouts.exact_undo import write_serving_line
from bot.core.rollouts.messages import cause_parts
from bot.core.rollouts.snapshot import RolloutSnapshot, examine
from bot.core.rollouts.status import status

_BY_GRAVITY: Final = (Tone.GOOD, Tone.WAIT, Tone.WARN, Tone.BAD)


class StatusArgs(AppArgs):
    """Show the state of an app's rollout, and why it is stuck."""


@query(
    "rollout status",
    needs=(*FIND, *REVISIONS, *PODS),
    examples=("status myapp", "rollout status sts/db -n data", "status myapp on prod"),
    aliases=("status",),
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
    workloads = ctx.app.workloads
    reads = PermittedReads()
    sights = await asyncio.gather(
        *(reads.get(examine(ctx.reader, one, ctx.now, reads), RolloutSnapshot(one)) for one in workloads)
    )
    alone = len(workloads) == 1
    rolled_out = sum(status(workload).rolled_out for workload in workloads)
    what = f"{args.app} {version(ctx.app)}"
    if not alone:
        headline = f"{what}: {rolled_out} of {len(workloads)} workloads rolled out."
    elif cause := _certain(sights[0]):
        headline = f"{what} is stuck: {cause.fault.title}."
    else:
        headline = f"{what}: {status(workloads[0]).message}"
    parts = tuple(part for at, sight in enumerate(sights) for part in _parts(ctx, sight, sights[:at], alone=alone))
    return Reply(
        headline,
        max(map(_tone, sights), key=_BY_GRAVITY.index),
        (*parts, *reads.notes, _buttons(ctx, args, sights)),
        str(ctx.place),
    )


def _certain(sight: RolloutSnapshot) -> Cause | None:
    """Why it cannot go on by itself, where that is known."""
    return sight.cause if sight.cause is not None and sight.cause.certain else None


def _tone(sight: RolloutSnapshot) -> Tone:
    now = status(sight.workload)
    if now.rolled_out:
        return Tone.GOOD
    if _certain(sight):
        return Tone.BAD
    if now.failed:  # of the other kinds kubectl only says that it cannot tell
        return Tone.BAD if sight.workload.kind.has_deadline else Tone.WARN
    return Tone.WARN if sight.workload.paused else Tone.WAIT


def _parts(ctx: Context, sight: RolloutSnapshot, before: Sequence[RolloutSnapshot], *, alone: bool) -> list[Part]:
    """Describe one workload. A cause already shown for a workload in `before` is only named."""
    workload, now = sight.workload, status(sight.workload)
    cause = _certain(sight)
    told = alone and cause is None  # by the headline
    parts: list[Part] = [] if told else [Text(now.message if alone else f"{workload.label}: {now.message}")]
    if sight.revision is not None and not now.rolled_out and workload.replicas:
        old = f"{len(sight.old)} old left" if sight.old else ""
        words = " · ".join(filter(None, (f"{sight.ready}/{workload.replicas} ready", old, sight.serving)))
        parts.append(Progress(sight.ready, workload.replicas, words))
    parts += change_warnings.held(workload, ctx.prefix)
    if cause is not None:
        repeated = any(one.cause is not None and one.cause.fault.same_cause(cause.fault) for one in before)
        parts += [Note(cause.fault.title, Tone.BAD)] if repeated else cause_parts(cause)
    elif sight.cause is not None:
        parts.append(Note(sight.cause.fault.sentence, Tone.WARN))
    return parts


def _buttons(ctx: Context, args: StatusArgs, snapshots: Sequence[RolloutSnapshot]) -> Buttons:
    """Offer Undo, and Pause or Resume for unfinished Deployments. A healthy app gets only informational buttons."""
    at = ctx.at()
    unfinished = [snapshot for snapshot in snapshots if not status(snapshot.workload).rolled_out]
    moving = [snapshot.workload for snapshot in unfinished]
    paused = any(workload.paused for workload in moving)  # not to be rolled back before it is resumed
    # A workload that merely lacks pods does not go back together with one whose rollout is unfinished.
    shown = [snapshot for snapshot in unfinished if snapshot.serving] or unfinished
    found = [Button("Undo", write_serving_line(str(args.app), shown, at))] if moving and not paused else []
    for workload in moving:
        if workload.kind.pausable:
            word = "Resume" if workload.paused else "Pause"
            found.append(Button(word, f"rollout {word.lower()} {workload.label} {at}"))
    logs, past = Button("Logs", f"logs {args.app} {at}"), Button("History", f"rollout history {args.app} {at}")
    return Buttons((*found, logs, past))
