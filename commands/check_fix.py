"""`check fix`: plan the fixes of findings, and ask for the values that some of them need."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from bot.core.command import Context, action, create, list_
from bot.core.command_words import Keywords
from bot.core.errors import Ambiguous, Choice, UsageError
from bot.core.health.checks.arguments import CheckFixArgs
from bot.core.health.checks.fixes import fixable, fixes, template_write
from bot.core.health.checks.inventory import Application, Inventory
from bot.core.health.checks.reading import READ
from bot.core.health.checks.report import details
from bot.core.health.checks.score import Assessment, assess, known_check, score
from bot.core.health.checks.values import QUESTIONS, observed
from bot.core.listing import counted, listing
from bot.core.objects.amounts import check_amount
from bot.core.objects.diff import yaml_lines
from bot.core.plan import ClusterWrite, Followed, Plan, Risk, Verb
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Text, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import only
from bot.core.text.tokenizer import quote, short
from commands.check import inventory_here

_MOST_BUTTONS: Final = 8


@action(
    "check fix",
    risk=Risk.CHANGE,
    needs=(*CHANGE_PODS, *READ, list_("pods.metrics.k8s.io"), create("poddisruptionbudgets.policy")),
    examples=(
        "check fix myapp",
        "check fix myapp seccomp disruption-budget",
        "check fix seccomp",
        "check fix myapp memory-limit --value 512Mi",
    ),
    keywords=(
        Keywords("{app} disruption-budget", (("add create fix", "pdb budget"),), rank=730),
        Keywords("{app} [{name}]", ("harden", ("fix autofix", "finding check practice security seccomp")), rank=740),
    ),
)
async def check_fix(ctx: Context, args: CheckFixArgs) -> Plan | Reply:
    named = [known_check(check).id for check in args.checks]
    asks = len(named) == 1 and named[0] in QUESTIONS
    if (args.value or args.container) and not asks:
        raise UsageError("A value is for one finding.", hint=f"Name one of {', '.join(QUESTIONS)}.", field="value")
    found = await inventory_here(ctx)
    if ctx.target is None:
        return _offer(ctx, args, found, await asyncio.to_thread(assess, found))
    label = only(ctx.app, ctx.app.workloads, lambda label: _line(ctx, args, label)).label
    app, assessment = found.by_label[label], await asyncio.to_thread(assess, found, labels=[label])
    if unknown := [one.id for one in assessment.not_assessed if one.id in named]:
        lacking = ", ".join(sorted(assessment.missing))
        return Reply(f"`{unknown[0]}` was not assessed: I could not list {lacking} as you.", Tone.WARN)
    failed = [one for one in assessment.findings if one.failed and (not named or one.check.id in named)]
    if asks and failed:
        return await _with_value(ctx, args, app)
    if chosen := [check for check in fixable(assessment, {label: app}) if not named or check in named]:
        left = [one for one in failed if named and one.check.id not in chosen]
        notes = (Note(f"Not fixed by this: {one.check.id}. {one.check.cure_of(*one.failed)}") for one in left)
        return _planned(ctx, app, chosen, fixes(app, chosen), (_promise(args, assessment, chosen), *notes))
    if not failed:
        return Reply(f"{args.app} has no {'such ' if named else ''}finding.", Tone.GOOD)
    return Reply(f"I have no safe fix for {counted(len(failed), 'finding')} of {args.app}.", parts=details(failed))


def _line(ctx: Context, args: CheckFixArgs, label: str, container: str = "") -> str:
    options = {"container": container or args.container, "value": args.value, "reason": args.reason}
    said = (f"--{name} {quote(value)}" for name, value in options.items() if value)
    return " ".join(("check fix", label, *args.checks, *said, ctx.at()))


def _offer(ctx: Context, args: CheckFixArgs, found: Inventory, assessment: Assessment) -> Reply:
    """List the workloads that have a fix. Each is a change of its own, with its own rollout and undo."""
    able = {
        check: labels
        for check, labels in fixable(assessment, found.by_label).items()
        if not args.checks or check in args.checks
    }
    for one in assessment.findings:
        if one.check.id in QUESTIONS and one.check.id in args.checks:
            able[one.check.id] = tuple(bad.object for bad in one.failed)
    labels = sorted({label for labels in able.values() for label in labels})
    if not labels:
        return Reply(f"I have no such fix for a workload in {ctx.place}.", parts=(Note("`check` lists all findings."),))
    rows = [(label, ", ".join(check for check in able if label in able[check])) for label in labels]
    buttons = Buttons(tuple(Button(f"Fix {label}", _line(ctx, args, label)) for label in labels[:_MOST_BUTTONS]))
    table = listing(("Workload", "Findings"), rows, "`check --csv` lists all.")
    return Reply(f"I can fix {counted(len(labels), 'workload')}. Which one?", Tone.WAIT, (*table, buttons))


async def _with_value(ctx: Context, args: CheckFixArgs, app: Application) -> Plan | Reply:
    """A measured value goes into the line of a button: the plan must still be the same when it is approved."""
    [check] = args.checks
    question = QUESTIONS[check]
    lacking = question.lacking(app)
    names = [name for name in lacking if not name or args.container in (None, name)]
    if len(names) != 1:
        choices = [Choice(name, _line(ctx, args, app.label, name)) for name in lacking]
        raise Ambiguous(f"Which container of {app.label} gets the {question.what}?", choices=choices)
    [name] = names
    if args.container and not name:
        raise UsageError(f"The {question.what} is set for the whole pod.", hint="Remove `--container`.")
    if not args.value:
        line = _line(ctx, args, app.label, name)
        amount, source = await observed(ctx.reader, app, name, question.resource) if question.resource else ("", "")
        # Usage says how much a container needs, not how much it must never exceed.
        use = [Button(f"Request {amount}", f"{line} --value {amount}")] if amount and check != "memory-limit" else []
        how = f"{source} Enter {question.form}.".strip()
        buttons = Buttons((*use, Button("Enter a value", line, ask=how, form="value")))
        return Reply(f"Which {question.what} for {app.label}?", Tone.WAIT, (Text(how), buttons))
    if question.resource:
        check_amount(
            question.resource,
            args.value,
            lambda meant: _line(ctx, args.model_copy(update={"value": meant}), app.label, name),
        )
    try:
        write = template_write(app, question.patch(lacking[name], args.value))
    except ValueError as error:
        wrong = f"`{short(args.value)}` is not a {question.what}."
        raise UsageError(wrong, hint=f"Enter {question.form}.", field="value") from error
    plan = _planned(ctx, app, [f"{check} in {name}" if len(lacking) > 1 else check], (write,), ())
    return plan.gated_by("resources") if isinstance(plan, Plan) and question.resource else plan


def _planned(
    ctx: Context, app: Application, checks: Sequence[str], writes: tuple[ClusterWrite, ...], notes: tuple[Note, ...]
) -> Plan | Reply:
    workload = app.workload
    if workload.owner:
        manifest = "\n---\n".join("\n".join(yaml_lines(write.body)) for write in writes)
        parts: tuple[Part, ...] = (Code(manifest, "fix.yaml"), *change_warnings.owned(workload))
        return Reply(f"Add this to the source of {app.label}.", Tone.WAIT, parts)
    rolls = writes[0].verb is Verb.PATCH
    if rolls:
        notes += change_warnings.held(workload, ctx.prefix) or (Note("This replaces its pods."),)
    if len(writes) > 1:
        notes += (Note("An undo takes back the pod template and keeps the disruption budget."),)
    return Plan(
        summary=f"Fix {', '.join(checks)} of {workload.name}",
        steps=writes,
        risk=Risk.CHANGE,
        follow=(Followed(workload.ref),) if rolls else (),
        notes=notes,
        done=f"{workload.name} passes {', '.join(checks)}",
        undo=f"undo {app.label} {ctx.at()}" if rolls else f"delete pdb/{workload.name} {ctx.at()}",
    )


def _promise(args: CheckFixArgs, now: Assessment, chosen: Sequence[str]) -> Note:
    after = Assessment(
        tuple(
            replace(one, failed=(), passed=one.passed + len(one.failed)) if one.check.id in chosen else one
            for one in now.findings
        )
    )
    first, last = score(now.points), score(after.points)
    if first == last:
        return Note(f"The score of {args.app} stays at {first} while it has a danger.")
    return Note(f"The score of {args.app} rises from {first} to {last} or more.")
