"""`autoscale`: let the load decide how many replicas a workload has, within bounds."""

import asyncio
from dataclasses import replace
from typing import Annotated, Final

from bot.core.args import AppArgs, AppRef, ChangeArgs, Opt
from bot.core.autoscaling.conflicts import find_conflicts
from bot.core.autoscaling.horizontal import (
    build_autoscaler_ref,
    build_scale_target,
    build_write,
    contains_values,
    describe_spec,
    with_scaling_behavior,
    with_target,
)
from bot.core.autoscaling.options import AtMost, Target, UsageTarget, Wait
from bot.core.autoscaling.vertical import list_vertical_autoscalers
from bot.core.cluster import Right
from bot.core.command import Context, action, get, list_, patch
from bot.core.command_words import Keywords
from bot.core.errors import Ambiguous, Choice, NotFound, Refused, UsageError
from bot.core.json_values import Json, JsonValue, get_int, get_mapping
from bot.core.ledger import ActionRecord
from bot.core.objects.amounts import check_amount
from bot.core.objects.lookup import PermittedReads
from bot.core.parsing.usage import format_line
from bot.core.plan import FieldChange, ObjectChange, ObjectRef, Plan, Risk
from bot.core.rights import FIND
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import choose_scalable_workload
from bot.core.workload import Workload

_RESOURCE: Final = "horizontalpodautoscalers"
_DEFAULT_TARGET: Final = UsageTarget(share=80)
"""What the API server takes where nothing is said."""
_HIGHEST_SHARE: Final = {"cpu": 200, "memory": 100}
"""Above this, a number without `%` is more likely an amount."""


class AutoscaleArgs(ChangeArgs, AppArgs):
    """Let the load decide the number of replicas."""

    min_: Annotated[int | None, Opt(help="never fewer replicas", metavar="n", ge=1, le=1000)] = None
    max_: Annotated[int | None, Opt(help="never more replicas", metavar="n", ge=1, le=1000)] = None
    cpu: Annotated[
        Target | None,
        Opt("--cpu-percent", help="how busy pods may be: 80 is 80% of their request; 500m, `off`", metavar="80"),
    ] = None
    memory: Annotated[Target | None, Opt(help="the same for memory: 80%, 1Gi, `off`", metavar="80")] = None
    down_after: Annotated[
        Wait | None, Opt(help="remove pods only after the load was low for this long", metavar="5m")
    ] = None
    down_by: Annotated[AtMost | None, Opt(help="remove at most so many pods in a time; `never`", metavar="1/m")] = None
    up_after: Annotated[Wait | None, Opt(help="add pods only after the load was high for this long", metavar="0s")] = (
        None
    )
    up_by: Annotated[AtMost | None, Opt(help="add at most so many pods in a time; `never`", metavar="4/m")] = None


async def _plan_undo(ctx: Context, change: ActionRecord) -> Plan:
    """Plan the undo: restore the previous autoscaler, or remove a new one."""
    [object_change] = change.previous_values
    [spec] = object_change.fields
    before, after = (get_mapping(state) or None for state in (spec.before, spec.after))
    workload = next(
        (
            workload
            for workload in ctx.app.workloads
            if build_scale_target(workload) == get_mapping(before or after, "scaleTargetRef")
        ),
        None,
    )
    if workload is None:
        raise Refused(f"{object_change.ref} no longer scales a part of {ctx.app.name}.", hint="Nothing was changed.")
    change_label = f"@{change.actor.name}'s {'undo' if change.undoes else 'autoscale'}"
    manifest = await _read_autoscaler(ctx, object_change.ref)
    if (manifest is None) != (after is None) or not contains_values(get_mapping(manifest, "spec"), after or {}):
        raise Refused(f"{object_change.ref} was changed again since {change_label}.", hint="Nothing was changed.")
    plan = _build_plan(workload, workload.name, object_change.ref, manifest, before)
    previous_text = describe_spec(before) if before else "no autoscaler"
    return replace(
        plan,
        summary=f"Undo {change_label} (back to {previous_text})",
        done=f"{workload.name} has {previous_text} again",
    )


@action(
    "autoscale",
    risk=Risk.CHANGE,
    needs=(
        *FIND,
        get(f"{_RESOURCE}.autoscaling"),
        list_(f"{_RESOURCE}.autoscaling"),
        Right("create", "autoscaling", _RESOURCE),
        patch(f"{_RESOURCE}.autoscaling"),
        Right("delete", "autoscaling", _RESOURCE),
        list_("verticalpodautoscalers.autoscaling.k8s.io"),
    ),
    examples=(
        "autoscale myapp --min 3 --max 10 --cpu 80 --memory 80",
        "autoscale myapp --max 12",
        "autoscale myapp --down-after 10m --down-by 1/m",
    ),
    plan_undo=_plan_undo,
    group="Capacity",
    keywords=(
        Keywords(
            "{app} --min={number} --max={number2} [--cpu={percent}]", ("autoscale autoscaler hpa between",), rank=130
        ),
        Keywords("{app} [--min={min}] --max={max} [--cpu={percent}]", ("autoscale autoscaler hpa min max",), rank=140),
        Keywords("{app} --min={min} [--cpu={percent}]", ("autoscale autoscaler hpa min",), rank=150),
        Keywords("{app} --cpu={percent}", (("autoscale autoscaler hpa target", "cpu"),), rank=160),
    ),
    fillers=("raise", "lower", "set"),
)
async def autoscale(ctx: Context, args: AutoscaleArgs) -> Plan:
    """Create a workload's autoscaler, or change the given settings of the existing one."""
    _check_target(ctx, args, "cpu", args.cpu)
    _check_target(ctx, args, "memory", args.memory)
    workload = choose_scalable_workload(ctx.app, lambda label: _build_line(ctx, args, label))
    reads = PermittedReads()
    scaler, vertical = await asyncio.gather(
        ctx.reader.workloads.find_autoscaler(workload), reads.get(list_vertical_autoscalers(ctx.reader, workload), ())
    )
    ref = build_autoscaler_ref(workload.place, scaler.name if scaler else workload.name)
    manifest = await _read_autoscaler(ctx, ref) if scaler else None
    name = str(args.app) if len(ctx.app.workloads) == 1 else workload.label
    spec = _apply_arguments(args, workload, get_mapping(manifest, "spec"))
    if manifest is not None and spec == get_mapping(manifest, "spec"):
        return Plan(f"{name} already has {describe_spec(spec)}", (), Risk.CHANGE)
    notes = (
        *find_conflicts(workload, spec, vertical, ctx.prefix),
        *change_warnings.warn_if_managed(workload),
        *reads.notes,
    )
    return replace(_build_plan(workload, name, ref, manifest, spec), notes=notes)


def _check_target(ctx: Context, args: AutoscaleArgs, resource: str, target: UsageTarget | None) -> None:
    """Raise Ambiguous for a target whose unit is almost surely missing or mistaken."""

    def build_corrected_line(value: str) -> str:
        return _build_line(ctx, args.model_copy(update={resource: UsageTarget.parse(value)}), str(args.app))

    if target is None:
        return
    check_amount(resource, target.amount, build_corrected_line)
    if target.unitless and target.share > _HIGHEST_SHARE[resource]:
        amount = f"{target.share}{'m' if resource == 'cpu' else 'Mi'}"
        raise Ambiguous(
            f"`--{resource} {target.share}` means {target.share}% of the request.",
            hint=f"Did you mean `{amount}`? Nothing was changed.",
            choices=[Choice(f"Use {value}", build_corrected_line(value)) for value in (amount, f"{target.share}%")],
        )


def _apply_arguments(args: AutoscaleArgs, workload: Workload, current_spec: Json) -> Json:
    """Apply the arguments to the spec. Raises UsageError if the result is not a valid autoscaler."""
    spec: dict[str, JsonValue] = (
        dict(current_spec) if current_spec else {"scaleTargetRef": build_scale_target(workload)}
    )
    if args.min_ is not None:
        spec["minReplicas"] = args.min_
    if args.max_ is not None:
        spec["maxReplicas"] = args.max_
    if "maxReplicas" not in spec:
        raise UsageError(f"{workload.label} has no autoscaler yet: a new one needs a maximum, such as `--max 10`.")
    min_replicas, max_replicas = get_int(spec, "minReplicas"), get_int(spec, "maxReplicas")
    if min_replicas > max_replicas:
        raise UsageError(
            f"The minimum of {min_replicas} is above the maximum of {max_replicas}.", hint="Say both: `--min`, `--max`."
        )
    cpu = _DEFAULT_TARGET if not current_spec and args.cpu is None and args.memory is None else args.cpu
    changed = with_target(with_target(spec, "cpu", cpu), "memory", args.memory)
    if changed.get("metrics") == []:
        raise UsageError("An autoscaler needs a metric: keep `--cpu` or `--memory`.")
    changed = with_scaling_behavior(changed, "scaleUp", args.up_after, args.up_by)
    return with_scaling_behavior(changed, "scaleDown", args.down_after, args.down_by)


def _build_plan(workload: Workload, name: str, ref: ObjectRef, manifest: Json | None, spec: Json | None) -> Plan:
    before = get_mapping(manifest, "spec") if manifest is not None else None
    description = describe_spec(spec) if spec is not None else ""
    return Plan(
        summary=f"Autoscale {name}: {description}",
        steps=(build_write(ref, manifest, spec),),
        risk=Risk.CHANGE,
        done=f"{name} scales by its load: {description}",
        previous_values=(ObjectChange(ref, (FieldChange("spec", before, spec),)),),
        concerns=(workload.ref,),
    ).gated_by("scale")


async def _read_autoscaler(ctx: Context, ref: ObjectRef) -> Json | None:
    try:
        return await ctx.reader.objects.get(ref)
    except NotFound:
        return None


def _build_line(ctx: Context, args: AutoscaleArgs, label: str) -> str:
    """Return the same command for another workload."""
    new_args = args.model_copy(update={"app": AppRef.parse(label), "reason": "", "break_glass": ""})
    return f"{format_line(autoscale, new_args)} {ctx.at()}"
