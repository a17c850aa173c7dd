"""`scale`: how many replicas a Deployment or StatefulSet has."""

import asyncio
from dataclasses import replace
from typing import Annotated

from bot.core.args import AppArgs, Arg, ChangeArgs, Opt
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Choice, Forbidden, Refused
from bot.core.json_values import Json, number
from bot.core.ledger import ActionRecord
from bot.core.listing import counted
from bot.core.plan import (
    ClusterWrite,
    FieldChange,
    Followed,
    ObjectChange,
    ObjectRef,
    PatchType,
    Plan,
    Risk,
    Verb,
    same,
)
from bot.core.reply import Note, Tone
from bot.core.rights import FOLLOW
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import scalable
from bot.core.workload import Autoscaler, Kind, Workload


class ScaleArgs(ChangeArgs, AppArgs):
    """Change the number of replicas."""

    replicas: Annotated[int, Arg(help="how many, 0 to 1000", metavar="n", ge=0, le=1000)]
    current: Annotated[
        int | None, Opt("--current-replicas", help="refuse unless it is this many now", metavar="n", ge=0)
    ] = None
    more: Annotated[bool, Opt(help="add this many", excludes=("fewer",))] = False
    fewer: Annotated[bool, Opt(help="remove this many")] = False


async def _take_back(ctx: Context, change: ActionRecord) -> Plan:
    """Plan the undo of a scaling (or of its undo): restore the previous number of replicas."""
    [written] = change.former
    [replicas] = written.fields
    found = [one for one in ctx.app.workloads if one.ref == replace(written.ref, subresource="")]
    if not found or not isinstance(replicas.before, int):
        raise Refused(f"{written.ref} is no longer a part of {ctx.app.name}.", hint="Nothing was changed.")
    workload, before, after = found[0], replicas.before, replicas.after
    manifest, scaler = await _read(ctx, workload)
    what = f"@{change.actor.name}'s {'undo' if change.takes_back else 'scale'} from {before} to {after}"
    if (now := _wanted(manifest)) != after:
        raise Refused(
            f"{workload.label} was scaled again since {what}: it has {counted(now, 'replica')} now.",
            hint="Nothing was changed.",
        )
    plan = _plan(ctx, workload, workload.name, before, manifest, scaler)
    return replace(plan, summary=f"Undo {what}", done=f"{plan.done} again")


@action(
    "scale",
    risk=Risk.CHANGE,
    needs=(
        *FOLLOW,
        *(verb(f"{kind.full_name}/scale") for kind in Kind if kind.scalable for verb in (get, patch)),
        list_("horizontalpodautoscalers.autoscaling"),
    ),
    examples=("scale myapp 5", "scale deploy/myapp 10 --current 3 -n shop", "scale sts/db 3"),
    take_back=_take_back,
    synonyms=(
        "scale up",
        "scale down",
        "scale out",
        "scale in",
        "resize",
        "replicas",
        "copies",
        Synonyms(("add",), arguments="--more"),
        Synonyms(("remove",), arguments="--fewer"),
        Synonyms(("stop", "shut down", "turn off", "halt"), arguments="0"),
        Synonyms(("start", "turn on"), arguments="1", rank=2),
        Synonyms(("kill",), arguments="0", rank=1),
    ),
    keywords=(
        Keywords("{app} {number} --more", ("more add extra another additional", ("by", "up increase raise")), rank=170),
        Keywords("{app} {number} --fewer", ("fewer less remove", ("by", "down decrease reduce lower")), rank=180),
        Keywords(
            "{app} {number}", ("scale replica copies instance pod increase decrease reduce raise lower bump",), rank=190
        ),
    ),
    fillers=("run", "deploy", "update"),
)
async def scale(ctx: Context, args: ScaleArgs) -> Plan:
    step = " --more" if args.more else " --fewer" if args.fewer else ""
    workload = scalable(ctx.app, lambda label: f"{_line(ctx, label, args.replicas, args.current)}{step}")
    manifest, scaler = await _read(ctx, workload)
    now = _wanted(manifest)
    if args.more or args.fewer:
        wanted = max(0, now + (args.replicas if args.more else -args.replicas))
        args = args.model_copy(update={"replicas": wanted, "more": False, "fewer": False})
    if args.current is not None and args.current != now:
        raise Refused(
            f"Expected replicas to be {args.current}, was {now}.",
            hint="Nothing was changed.",
            choices=[Choice(f"Scale from {now} to {args.replicas}", _line(ctx, workload.label, args.replicas, now))],
        )
    name = _name(ctx, args, workload)
    if now == args.replicas:
        return Plan(f"{name} already has {counted(now, 'replica')}", (), Risk.CHANGE)
    return _plan(ctx, workload, name, args.replicas, manifest, scaler)


def _plan(
    ctx: Context, workload: Workload, name: str, replicas: int, manifest: Json, scaler: Autoscaler | Note | None
) -> Plan:
    """Plan the change from the number of replicas in `manifest`, the workload's Scale."""
    now, target = _wanted(manifest), _scale_of(workload)
    match scaler:
        case Note():
            notes: tuple[Note, ...] = (scaler,)
        case None:
            notes = ()
        case _:
            notes = change_warnings.autoscaled(workload, scaler, replicas, now)
    danger = replicas == 0 or (replicas < now and change_warnings.deletes_volumes(workload))
    return Plan(
        summary=f"Scale {name} from {now} to {replicas}",
        steps=(
            ClusterWrite(
                target,
                Verb.PATCH,
                {"spec": {"replicas": replicas}},
                PatchType.MERGE,
                same(workload.uid, {"spec": {"replicas": now}}, "spec.replicas"),
            ),
        ),
        risk=Risk.DANGER if danger else Risk.CHANGE,
        follow=(Followed(workload.ref),),
        notes=(*change_warnings.scaled_down(workload, replicas, now), *notes, *change_warnings.owned(workload)),
        done=_done(name, replicas, scaler),
        former=(ObjectChange(target, (FieldChange("spec.replicas", now, replicas),)),),
    )


async def _read(ctx: Context, workload: Workload) -> tuple[Json, Autoscaler | Note | None]:
    """Read the Scale itself, as kubectl does, and the autoscaler."""
    return await asyncio.gather(ctx.reader.objects.get(_scale_of(workload)), _autoscaler(ctx, workload))


def _scale_of(workload: Workload) -> ObjectRef:
    return workload.kind.ref(workload.place, workload.name, "scale")


def _wanted(manifest: Json) -> int:
    """The replicas of a Scale. The API leaves a 0 out of it, and the executor reads it back in."""
    return number(manifest, "spec.replicas")


def _done(name: str, replicas: int, scaler: Autoscaler | Note | None) -> str:
    """What is true after the write, also where an autoscaler takes it back."""
    if isinstance(scaler, Autoscaler) and replicas and not scaler.minimum <= replicas <= scaler.maximum:
        bound = scaler.minimum if replicas < scaler.minimum else scaler.maximum
        return f"{name} was scaled to {replicas}, and its autoscaler sets it back to {bound}"
    return f"{name} has {counted(replicas, 'replica')}"


async def _autoscaler(ctx: Context, workload: Workload) -> Autoscaler | Note | None:
    try:
        return await ctx.reader.workloads.autoscaler(workload)
    except Forbidden:
        return Note("You may not see autoscalers here: whether one owns the replicas is not known.", Tone.WARN)


def _name(ctx: Context, args: ScaleArgs, workload: Workload) -> str:
    """Return the name as typed, if it means only one workload."""
    return str(args.app) if len(ctx.app.workloads) == 1 else workload.label


def _line(ctx: Context, label: str, replicas: int, current: int | None = None) -> str:
    expected = "" if current is None else f" --current {current}"
    return f"scale {label} {replicas}{expected} {ctx.at()}"
