"""`check`: best practices of an app or a namespace, with a score and what to do first."""

import asyncio
from collections.abc import Iterator
from dataclasses import replace
from typing import Annotated

from bot.core.alerts.settings import AlertRoute
from bot.core.args import AppRef, Arg, Opt, PlaceArgs
from bot.core.checks.fix_values import FIX_VALUES
from bot.core.checks.fixes import find_fixable
from bot.core.checks.history import find_last_different_score
from bot.core.checks.inventory import Inventory, ObjectLists
from bot.core.checks.reading import INVENTORY_RIGHTS, read_inventories
from bot.core.checks.report import (
    export_findings_csv,
    render_finding_details,
    render_score_summary,
    render_single_check,
)
from bot.core.checks.score import CHECKS, CheckAssessment, get_check, run_checks
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.health.tuning import build_workload_tags
from bot.core.reply import Button, Buttons, Reply
from bot.core.rights import FIND
from bot.core.samples import DAY, Score
from bot.core.text.durations import format_age

_MAX_BUTTONS = 3
_COMPARISON_WINDOW = 7 * DAY


class CheckArgs(PlaceArgs):
    """Check best practices, with a score: whether an app is ready for production."""

    app: Annotated[AppRef | None, Arg(help="only this app; without one, the whole namespace")] = None
    only: Annotated[str, Opt(help="one check, with all that fail it", metavar="check")] = ""
    details: Annotated[bool, Opt(help="every finding, with why it matters")] = False
    csv: Annotated[bool, Opt(help="every finding in full, for a spreadsheet")] = False


@query(
    "check",
    needs=(*FIND, *INVENTORY_RIGHTS),
    examples=("check", "check myapp", "check --only memory-request", "check in shop on prod --csv"),
    aliases=("score",),
    group="Monitoring",
    synonyms=("production ready", "ready for production"),
    keywords=(
        Keywords("--only=memory-limit", (("no missing without", "memory", "limit"),), rank=750),
        Keywords("--only=readiness-probe", (("no missing without", "probe"),), rank=760),
        Keywords("--only=disruption-budget", (("no missing without", "pdb budget"),), rank=770),
        Keywords(
            "[{app}]",
            (
                "check scan practice score secure security compliance compliant lint probe risk readiness",
                ("production", "ready"),
                ("missing without", "limit"),
            ),
            rank=920,
        ),
    ),
)
async def check(ctx: Context, args: CheckArgs) -> Reply:
    checks = (get_check(args.only),) if args.only else CHECKS
    inventory = await read_namespace_inventory(ctx)
    if not inventory.applications:
        return Reply(f"There is no workload in {ctx.place} to check.", place=str(ctx.place))
    labels = [workload.label for workload in ctx.app.workloads] if ctx.target else []
    assessment = await asyncio.to_thread(run_checks, inventory, checks, labels)
    reply, buttons = await _build_reply(ctx, args, assessment), tuple(_build_buttons(ctx, args, inventory, assessment))
    return replace(reply.plus(Buttons(buttons)) if buttons and not args.csv else reply, place=str(ctx.place))


async def read_namespace_inventory(ctx: Context) -> Inventory:
    """Read the whole namespace, also for one app: it may share a disruption budget with others."""
    place = ctx.place
    workloads = (*await ctx.reader.workloads.list(place.namespace), *(ctx.target.workloads if ctx.target else ()))
    if not workloads:
        return Inventory((), ObjectLists({}), ctx.now)
    inventories = await read_inventories(
        ctx.reader, list({workload.label: workload for workload in workloads}.values()), ctx.now
    )
    selections = [
        setting.selection
        for setting in await ctx.alerts.list_settings()
        if isinstance(setting, AlertRoute)
        and not setting.paused
        and setting.place in (place, replace(place, namespace=""))
    ]
    alerted = frozenset(
        workload.label
        for workload in workloads
        if any(selection.matches(build_workload_tags(workload)) for selection in selections)
    )
    return replace(inventories[place.namespace], alerted=alerted)


async def _build_reply(ctx: Context, args: CheckArgs, assessment: CheckAssessment) -> Reply:
    subject = str(args.app or ctx.place)
    if args.csv:
        return render_score_summary(assessment, subject, export_findings_csv(assessment))
    if args.only and assessment.findings:
        return render_single_check(assessment.findings[0], subject)
    hours = await ctx.samples.list_hours(ctx.place.cluster, ctx.now - _COMPARISON_WINDOW)
    then, before = find_last_different_score(
        hours, Score(ctx.place.namespace, str(args.app or ""), assessment.points)
    ) or (
        ctx.now,
        (),
    )
    parts = render_finding_details(assessment.findings) if args.details else ()
    return render_score_summary(assessment, subject, *parts, before=before, ago=format_age(then, ctx.now))


def _build_buttons(
    ctx: Context, args: CheckArgs, inventory: Inventory, assessment: CheckAssessment
) -> Iterator[Button]:
    failed = [finding.check for finding in assessment.findings if finding.failed]
    fix = f"check fix {args.app}" if args.app else "check fix"
    if fixable_checks := find_fixable(assessment, inventory.by_label):
        label, line = ("Fix it", f"{fix} {args.only}") if args.only else (f"Fix {len(fixable_checks)} of them", fix)
        yield Button(label, f"{line} {ctx.at()}")
    if args.app and failed and not (args.details or args.only):
        yield Button("Details", f"check {args.app} --details {ctx.at()}")
    if args.app or args.only:
        needing_value = [check.id for check in failed if check.id in FIX_VALUES]
        yield from (
            Button(f"Set the {FIX_VALUES[value_name].name}", f"{fix} {value_name} {ctx.at()}")
            for value_name in needing_value
        )
    elif failed:
        yield from (
            Button(f"Show {check.id}", f"check --only {check.id} {ctx.at()}") for check in failed[:_MAX_BUTTONS]
        )
        yield Button("All as a file", f"check --csv {ctx.at()}")


# Former names, which command files may import.
inventory_here = read_namespace_inventory
