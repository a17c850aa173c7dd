"""`check exempt` and `check unexempt`: let a finding of one workload not count for a time, with a reason."""

from typing import Annotated, Final

from bot.core.args import AppArgs, Arg, ChangeArgs, Day, Opt
from bot.core.checks.exemptions import Exemption, build_exemption_key, parse_exemptions
from bot.core.checks.score import get_check
from bot.core.command import Context, action, get, patch
from bot.core.command_words import Keywords
from bot.core.errors import NotFound, UsageError
from bot.core.plan import ClusterWrite, PatchType, Plan, Risk, Verb, expect_unchanged
from bot.core.rights import FIND
from bot.core.rollouts.deploy_targets import choose_workload
from bot.core.text.tokenizer import quote
from bot.core.workload import WORKLOAD_RESOURCES, Workload

_NEEDS: Final = (*FIND, *map(get, WORKLOAD_RESOURCES), *map(patch, WORKLOAD_RESOURCES))


class CheckExemptArgs(ChangeArgs, AppArgs):
    """Exempt an app from a check until a date, with a reason. Every report lists it."""

    check: Annotated[str, Arg(help="the finding, as `check` names it, such as `writable-root`")]
    until: Annotated[Day, Opt(help="the last day on which it does not count", metavar="date")]
    reason: Annotated[str, Opt(help="why; every report and the audit show it", metavar="why")]


class CheckUnexemptArgs(ChangeArgs, AppArgs):
    """Let a finding of an app count again."""

    check: Annotated[str, Arg(help="the finding, as `check` names it")]


@action(
    "check exempt",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("check exempt myapp writable-root --until 2027-01-31 --reason 'the vendor changes its image'",),
    group="Monitoring",
    keywords=(Keywords("{app} {name} --until={date}", ("exempt waive ignore exception",), rank=710),),
)
async def check_exempt(ctx: Context, args: CheckExemptArgs) -> Plan:
    """The undo brings back an exemption that this one replaces."""
    check, today = get_check(args.check).id, ctx.now.date()
    if args.until < today:
        raise UsageError(f"{args.until} is over.", hint="Say a day that is still to come.", field="until")
    options = f"{check} --until {args.until} --reason {quote(args.reason)}"
    workload = choose_workload(ctx.app, ctx.app.workloads, lambda label: f"check exempt {label} {options} {ctx.at()}")
    exemption, current = Exemption(args.until, args.reason), parse_exemptions(workload.annotations).get(check)
    if exemption == current:
        return Plan(f"{workload.label} is exempt from {check} until {args.until} already", (), Risk.CHANGE)
    undo = f"check unexempt {workload.label} {check} {ctx.at()}"
    if current is not None and current.until >= today and current.reason:
        previous_options = f"{check} --until {current.until} --reason {quote(current.reason)}"
        undo = f"check exempt {workload.label} {previous_options} {ctx.at()}"
    return Plan(
        summary=f"Exempt {workload.label} from {check} until {args.until}",
        steps=(_build_annotation_write(workload, check, str(exemption)),),
        risk=Risk.CHANGE,
        done=f"{check} of {workload.label} does not count until {args.until}",
        undo=undo,
    )


@action(
    "check unexempt",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("check unexempt myapp writable-root",),
    group="Monitoring",
    keywords=(Keywords("{app} {name}", ("unexempt", ("exemption exception", "remove revoke drop end")), rank=720),),
)
async def check_unexempt(ctx: Context, args: CheckUnexemptArgs) -> Plan:
    check = get_check(args.check).id
    workload = choose_workload(ctx.app, ctx.app.workloads, lambda label: f"check unexempt {label} {check} {ctx.at()}")
    current = parse_exemptions(workload.annotations).get(check)
    if current is None:
        raise NotFound(f"{workload.label} is not exempt from {check}.", hint=f"`check {workload.label}` lists what is.")
    options = f"{check} --until {current.until} --reason {quote(current.reason)}"
    return Plan(
        summary=f"Let {check} of {workload.label} count again",
        steps=(_build_annotation_write(workload, check, None),),
        risk=Risk.CHANGE,
        done=f"{check} of {workload.label} counts again",
        undo=f"check exempt {workload.label} {options} {ctx.at()}"
        if current.until >= ctx.now.date() and current.reason
        else "",
    )


def _build_annotation_write(workload: Workload, check: str, value: str | None) -> ClusterWrite:
    key = build_exemption_key(check)
    expects = expect_unchanged(workload.uid, workload.manifest, f'metadata.annotations."{key}"')
    body = {"metadata": {"annotations": {key: value}}}
    return ClusterWrite(workload.ref, Verb.PATCH, body, PatchType.MERGE, expects)
