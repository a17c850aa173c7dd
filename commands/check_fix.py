"""`check fix`: plan the fixes of findings, and ask for the values that some of them need."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from bot.core.checks.arguments import CheckFixArgs
from bot.core.checks.fix_values import FIX_VALUES, read_observed_usage
from bot.core.checks.fixes import build_fix_writes, build_template_write, find_fixable
from bot.core.checks.inventory import Application, Inventory
from bot.core.checks.reading import INVENTORY_RIGHTS
from bot.core.checks.report import render_finding_details
from bot.core.checks.score import CheckAssessment, compute_score, get_check, run_checks
from bot.core.command import Context, action, create, list_
from bot.core.command_words import Keywords
from bot.core.errors import Ambiguous, Choice, UsageError
from bot.core.listing import listing, pluralize
from bot.core.objects.amounts import check_amount
from bot.core.objects.diff import render_yaml_lines
from bot.core.plan import ClusterWrite, FollowTarget, Plan, Risk, Verb
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Text, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import choose_workload
from bot.core.text.tokenizer import quote, shorten
from commands.check import read_namespace_inventory

_MAX_BUTTONS: Final = 8


@action(
    "check fix",
    risk=Risk.CHANGE,
    needs=(*CHANGE_PODS, *INVENTORY_RIGHTS, list_("pods.metrics.k8s.io"), create("poddisruptionbudgets.policy")),
    examples=(
        "check fix myapp",
        "check fix myapp seccomp disruption-budget",
        "check fix seccomp",
        "check fix myapp memory-limit --value 512Mi",
    ),
    group="Monitoring",
    keywords=(
        Keywords("{app} disruption-budget", (("add create fix", "pdb budget"),), rank=730),
        Keywords("{app} [{name}]", ("harden", ("fix autofix", "finding check practice security seccomp")), rank=740),
    ),
)
async def check_fix(ctx: Context, args: CheckFixArgs) -> Plan | Reply:
    check_ids = [get_check(check).id for check in args.checks]
    needs_value = len(check_ids) == 1 and check_ids[0] in FIX_VALUES
    if (args.value or args.container) and not needs_value:
        raise UsageError("A value is for one finding.", hint=f"Name one of {', '.join(FIX_VALUES)}.", field="value")
    inventory = await read_namespace_inventory(ctx)
    if ctx.target is None:
        return _offer_fixable_workloads(ctx, args, inventory, await asyncio.to_thread(run_checks, inventory))
    label = choose_workload(ctx.app, ctx.app.workloads, lambda label: _build_line(ctx, args, label)).label
    app, assessment = inventory.by_label[label], await asyncio.to_thread(run_checks, inventory, labels=[label])
    if unknown := [check.id for check in assessment.not_assessed if check.id in check_ids]:
        unreadable = ", ".join(sorted(assessment.missing))
        return Reply(f"`{unknown[0]}` was not assessed: I could not list {unreadable} as you.", Tone.WARN)
    failed = [
        finding
        for finding in assessment.findings
        if finding.failed and (not check_ids or finding.check.id in check_ids)
    ]
    if needs_value and failed:
        return await _plan_fix_with_value(ctx, args, app)
    if chosen := [check for check in find_fixable(assessment, {label: app}) if not check_ids or check in check_ids]:
        unfixed = [check_finding for check_finding in failed if check_ids and check_finding.check.id not in chosen]
        notes = (
            Note(
                f"Not fixed by this: {check_finding.check.id}. {check_finding.check.format_fix(*check_finding.failed)}"
            )
            for check_finding in unfixed
        )
        return _build_plan(
            ctx, app, chosen, build_fix_writes(app, chosen), (_predict_score(args, assessment, chosen), *notes)
        )
    if not failed:
        return Reply(f"{args.app} has no {'such ' if check_ids else ''}finding.", Tone.GOOD)
    return Reply(
        f"I have no safe fix for {pluralize(len(failed), 'finding')} of {args.app}.",
        parts=render_finding_details(failed),
    )


def _build_line(ctx: Context, args: CheckFixArgs, label: str, container: str = "") -> str:
    options = {"container": container or args.container, "value": args.value, "reason": args.reason}
    option_words = (f"--{name} {quote(value)}" for name, value in options.items() if value)
    return " ".join(("check fix", label, *args.checks, *option_words, ctx.at()))


def _offer_fixable_workloads(
    ctx: Context, args: CheckFixArgs, inventory: Inventory, assessment: CheckAssessment
) -> Reply:
    """List the workloads that have a fix. Each is a change of its own, with its own rollout and undo."""
    labels_by_check = {
        check: labels
        for check, labels in find_fixable(assessment, inventory.by_label).items()
        if not args.checks or check in args.checks
    }
    for finding in assessment.findings:
        if finding.check.id in FIX_VALUES and finding.check.id in args.checks:
            labels_by_check[finding.check.id] = tuple(result.object for result in finding.failed)
    labels = sorted({label for labels in labels_by_check.values() for label in labels})
    if not labels:
        return Reply(f"I have no such fix for a workload in {ctx.place}.", parts=(Note("`check` lists all findings."),))
    rows = [
        (label, ", ".join(check for check in labels_by_check if label in labels_by_check[check])) for label in labels
    ]
    buttons = Buttons(tuple(Button(f"Fix {label}", _build_line(ctx, args, label)) for label in labels[:_MAX_BUTTONS]))
    table = listing(("Workload", "Findings"), rows, "`check --csv` lists all.")
    return Reply(f"I can fix {pluralize(len(labels), 'workload')}. Which one?", Tone.WAIT, (*table, buttons))


async def _plan_fix_with_value(ctx: Context, args: CheckFixArgs, app: Application) -> Plan | Reply:
    """A measured value goes into the line of a button: the plan must still be the same when it is approved."""
    [check] = args.checks
    fix_value = FIX_VALUES[check]
    unset_containers = fix_value.find_unset_containers(app)
    names = [name for name in unset_containers if not name or args.container in (None, name)]
    if len(names) != 1:
        choices = [Choice(name, _build_line(ctx, args, app.label, name)) for name in unset_containers]
        raise Ambiguous(f"Which container of {app.label} gets the {fix_value.name}?", choices=choices)
    [name] = names
    if args.container and not name:
        raise UsageError(f"The {fix_value.name} is set for the whole pod.", hint="Remove `--container`.")
    if not args.value:
        line = _build_line(ctx, args, app.label, name)
        amount, source = (
            await read_observed_usage(ctx.reader, app, name, fix_value.resource) if fix_value.resource else ("", "")
        )
        # Usage says how much a container needs, not how much it must never exceed.
        use = [Button(f"Request {amount}", f"{line} --value {amount}")] if amount and check != "memory-limit" else []
        prompt = f"{source} Enter {fix_value.format_hint}.".strip()
        buttons = Buttons((*use, Button("Enter a value", line, ask=prompt, form="value")))
        return Reply(f"Which {fix_value.name} for {app.label}?", Tone.WAIT, (Text(prompt), buttons))
    if fix_value.resource:
        check_amount(
            fix_value.resource,
            args.value,
            lambda value: _build_line(ctx, args.model_copy(update={"value": value}), app.label, name),
        )
    try:
        write = build_template_write(app, fix_value.patch(unset_containers[name], args.value))
    except ValueError as error:
        message = f"`{shorten(args.value)}` is not a {fix_value.name}."
        raise UsageError(message, hint=f"Enter {fix_value.format_hint}.", field="value") from error
    plan = _build_plan(ctx, app, [f"{check} in {name}" if len(unset_containers) > 1 else check], (write,), ())
    return plan.gated_by("resources") if isinstance(plan, Plan) and fix_value.resource else plan


def _build_plan(
    ctx: Context, app: Application, checks: Sequence[str], writes: tuple[ClusterWrite, ...], notes: tuple[Note, ...]
) -> Plan | Reply:
    workload = app.workload
    if workload.owner:
        manifest = "\n---\n".join("\n".join(render_yaml_lines(write.body)) for write in writes)
        parts: tuple[Part, ...] = (Code(manifest, "fix.yaml"), *change_warnings.warn_if_managed(workload))
        return Reply(f"Add this to the source of {app.label}.", Tone.WAIT, parts)
    restarts_pods = writes[0].verb is Verb.PATCH
    if restarts_pods:
        notes += change_warnings.warn_of_held_rollout(workload, ctx.prefix) or (Note("This replaces its pods."),)
    if len(writes) > 1:
        notes += (Note("An undo takes back the pod template and keeps the disruption budget."),)
    return Plan(
        summary=f"Fix {', '.join(checks)} of {workload.name}",
        steps=writes,
        risk=Risk.CHANGE,
        follow=(FollowTarget(workload.ref),) if restarts_pods else (),
        notes=notes,
        done=f"{workload.name} passes {', '.join(checks)}",
        undo=f"undo {app.label} {ctx.at()}" if restarts_pods else f"delete pdb/{workload.name} {ctx.at()}",
    )


def _predict_score(args: CheckFixArgs, current: CheckAssessment, chosen: Sequence[str]) -> Note:
    after = CheckAssessment(
        tuple(
            replace(finding, failed=(), passed=finding.passed + len(finding.failed))
            if finding.check.id in chosen
            else finding
            for finding in current.findings
        )
    )
    first, last = compute_score(current.points), compute_score(after.points)
    if first == last:
        return Note(f"The score of {args.app} stays at {first} while it has a danger.")
    return Note(f"The score of {args.app} rises from {first} to {last} or more.")
