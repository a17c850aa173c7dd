"""`scale`: how many replicas a Deployment or StatefulSet has."""

import asyncio
from dataclasses import replace
from typing import Annotated

from bot.core.args import AppArgs, Arg, ChangeArgs, Opt
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Choice, Forbidden, Refused
from bot.core.json_values import Json, get_int
from bot.core.ledger import ActionRecord
from bot.core.listing import pluralize
from bot.core.plan import (
    ClusterWrite,
    FieldChange,
    FollowTarget,
    ObjectChange,
    ObjectRef,
    PatchType,
    Plan,
    Risk,
    Verb,
    expect_unchanged,
)
from bot.core.reply import Note, Tone
from bot.core.rights import FOLLOW
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import choose_scalable_workload
from bot.core.workload import Autoscaler, Workload, WorkloadKind


class ScaleArgs(ChangeArgs, AppArgs):
    """Change the number of replicas."""

    replicas: Annotated[int, Arg(help="how many, 0 to 1000", metavar="n", ge=0, le=1000)]
    current: Annotated[
        int | None, Opt("--current-replicas", help="refuse unless it is this many now", metavar="n", ge=0)
    ] = None
    more: Annotated[bool, Opt(help="add this many", excludes=("fewer",))] = False
    fewer: Annotated[bool, Opt(help="remove this many")] = False


async def _plan_undo(ctx: Context, change: ActionRecord) -> Plan:
    """Plan the undo of a scaling (or of its undo): restore the previous number of replicas."""
    [object_change] = change.previous_values
    [replicas] = object_change.fields
    workloads = [
        workload for workload in ctx.app.workloads if workload.ref == replace(object_change.ref, subresource="")
    ]
    if not workloads or not isinstance(replicas.before, int):
        raise Refused(f"{object_change.ref} is no longer a part of {ctx.app.name}.", hint="Nothing was changed.")
    workload, before, after = workloads[0], replicas.before, replicas.after
    manifest, scaler = await _read_scale(ctx, workload)
    change_label = f"@{change.actor.name}'s {'undo' if change.undoes else 'scale'} from {before} to {after}"
    if (current_replicas := _get_replicas(manifest)) != after:
        raise Refused(
            f"{workload.label} was scaled again since {change_label}: "
            f"it has {pluralize(current_replicas, 'replica')} now.",
            hint="Nothing was changed.",
        )
    plan = _build_plan(ctx, workload, workload.name, before, manifest, scaler)
    return replace(plan, summary=f"Undo {change_label}", done=f"{plan.done} again")


@action(
    "scale",
    risk=Risk.CHANGE,
    needs=(
        *FOLLOW,
        *(verb(f"{kind.full_name}/scale") for kind in WorkloadKind if kind.scalable for verb in (get, patch)),
        list_("horizontalpodautoscalers.autoscaling"),
    ),
    examples=("scale myapp 5", "scale deploy/myapp 10 --current 3 -n shop", "scale sts/db 3"),
    plan_undo=_plan_undo,
    group="Capacity",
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
    workload = choose_scalable_workload(
        ctx.app, lambda label: f"{_build_line(ctx, label, args.replicas, args.current)}{step}"
    )
    manifest, scaler = await _read_scale(ctx, workload)
    current_replicas = _get_replicas(manifest)
    if args.more or args.fewer:
        new_replicas = max(0, current_replicas + (args.replicas if args.more else -args.replicas))
        args = args.model_copy(update={"replicas": new_replicas, "more": False, "fewer": False})
    if args.current is not None and args.current != current_replicas:
        raise Refused(
            f"Expected replicas to be {args.current}, was {current_replicas}.",
            hint="Nothing was changed.",
            choices=[
                Choice(
                    f"Scale from {current_replicas} to {args.replicas}",
                    _build_line(ctx, workload.label, args.replicas, current_replicas),
                )
            ],
        )
    name = _format_name(ctx, args, workload)
    if current_replicas == args.replicas:
        return Plan(f"{name} already has {pluralize(current_replicas, 'replica')}", (), Risk.CHANGE)
    return _build_plan(ctx, workload, name, args.replicas, manifest, scaler)


def _build_plan(
    ctx: Context, workload: Workload, name: str, replicas: int, manifest: Json, scaler: Autoscaler | Note | None
) -> Plan:
    """Plan the change from the number of replicas in `manifest`, the workload's Scale."""
    current_replicas, target = _get_replicas(manifest), _build_scale_ref(workload)
    match scaler:
        case Note():
            notes: tuple[Note, ...] = (scaler,)
        case None:
            notes = ()
        case _:
            notes = change_warnings.warn_of_autoscaler(workload, scaler, replicas, current_replicas)
    danger = replicas == 0 or (replicas < current_replicas and change_warnings.deletes_volumes(workload))
    return Plan(
        summary=f"Scale {name} from {current_replicas} to {replicas}",
        steps=(
            ClusterWrite(
                target,
                Verb.PATCH,
                {"spec": {"replicas": replicas}},
                PatchType.MERGE,
                expect_unchanged(workload.uid, {"spec": {"replicas": current_replicas}}, "spec.replicas"),
            ),
        ),
        risk=Risk.DANGER if danger else Risk.CHANGE,
        follow=(FollowTarget(workload.ref),),
        notes=(
            *change_warnings.warn_of_scale_down(workload, replicas, current_replicas),
            *notes,
            *change_warnings.warn_if_managed(workload),
        ),
        done=_describe_result(name, replicas, scaler),
        previous_values=(ObjectChange(target, (FieldChange("spec.replicas", current_replicas, replicas),)),),
    )


async def _read_scale(ctx: Context, workload: Workload) -> tuple[Json, Autoscaler | Note | None]:
    """Read the Scale itself, as kubectl does, and the autoscaler."""
    return await asyncio.gather(ctx.reader.objects.get(_build_scale_ref(workload)), _read_autoscaler(ctx, workload))


def _build_scale_ref(workload: Workload) -> ObjectRef:
    return workload.kind.ref(workload.place, workload.name, "scale")


def _get_replicas(manifest: Json) -> int:
    """The replicas of a Scale. The API leaves a 0 out of it, and the executor reads it back in."""
    return get_int(manifest, "spec.replicas")


def _describe_result(name: str, replicas: int, scaler: Autoscaler | Note | None) -> str:
    """What is true after the write, also where an autoscaler takes it back."""
    if isinstance(scaler, Autoscaler) and replicas and not scaler.minimum <= replicas <= scaler.maximum:
        bound = scaler.minimum if replicas < scaler.minimum else scaler.maximum
        return f"{name} was scaled to {replicas}, and its autoscaler sets it back to {bound}"
    return f"{name} has {pluralize(replicas, 'replica')}"


async def _read_autoscaler(ctx: Context, workload: Workload) -> Autoscaler | Note | None:
    try:
        return await ctx.reader.workloads.find_autoscaler(workload)
    except Forbidden:
        return Note("You may not see autoscalers here: whether one owns the replicas is not known.", Tone.WARN)


def _format_name(ctx: Context, args: ScaleArgs, workload: Workload) -> str:
    """Return the name as typed, if it means only one workload."""
    return str(args.app) if len(ctx.app.workloads) == 1 else workload.label


def _build_line(ctx: Context, label: str, replicas: int, current: int | None = None) -> str:
    expected = "" if current is None else f" --current {current}"
    return f"scale {label} {replicas}{expected} {ctx.at()}"
