"""`check`: best practices of an app or a namespace, with a score and what to do first."""

import asyncio
from collections.abc import Iterator
from dataclasses import replace
from typing import Annotated

from bot.core.alerts.settings import Route
from bot.core.args import AppRef, Arg, Opt, PlaceArgs
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.health.checks.fixes import fixable
from bot.core.health.checks.history import last_other
from bot.core.health.checks.inventory import Inventory, Objects
from bot.core.health.checks.reading import READ, read_inventories
from bot.core.health.checks.report import all_findings, details, single, summary
from bot.core.health.checks.score import CHECKS, Assessment, assess, known_check
from bot.core.health.checks.values import QUESTIONS
from bot.core.reply import Button, Buttons, Reply
from bot.core.rights import FIND
from bot.core.samples import DAY, Score
from bot.core.text.durations import age

_MOST_BUTTONS = 3
_COMPARED = 7 * DAY


class CheckArgs(PlaceArgs):
    """Check best practices, with a score: whether an app is ready for production."""

    app: Annotated[AppRef | None, Arg(help="only this app; without one, the whole namespace")] = None
    only: Annotated[str, Opt(help="one check, with all that fail it", metavar="check")] = ""
    details: Annotated[bool, Opt(help="every finding, with why it matters")] = False
    csv: Annotated[bool, Opt(help="every finding in full, for a spreadsheet")] = False


@query(
    "check",
    needs=(*FIND, *READ),
    examples=("check", "check myapp", "check --only memory-request", "check in shop on prod --csv"),
    aliases=("score",),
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
    checks = (known_check(args.only),) if args.only else CHECKS
    found = await inventory_here(ctx)
    if not found.applications:
        return Reply(f"There is no workload in {ctx.place} to check.", place=str(ctx.place))
    labels = [one.label for one in ctx.app.workloads] if ctx.target else []
    assessment = await asyncio.to_thread(assess, found, checks, labels)
    reply, buttons = await _reply(ctx, args, assessment), tuple(_buttons(ctx, args, found, assessment))
    return replace(reply.plus(Buttons(buttons)) if buttons and not args.csv else reply, place=str(ctx.place))


async def inventory_here(ctx: Context) -> Inventory:
    """Read the whole namespace, also for one app: it may share a disruption budget with others."""
    place = ctx.place
    listed = (*await ctx.reader.workloads.list(place.namespace), *(ctx.target.workloads if ctx.target else ()))
    if not listed:
        return Inventory((), Objects({}), ctx.now)
    found = await read_inventories(ctx.reader, list({one.label: one for one in listed}.values()), ctx.now)
    routes = [one.place for one in await ctx.alerts.settings() if isinstance(one, Route) and not one.paused]
    return replace(found[place.namespace], alerted=place in routes or replace(place, namespace="") in routes)


async def _reply(ctx: Context, args: CheckArgs, assessment: Assessment) -> Reply:
    what = str(args.app or ctx.place)
    if args.csv:
        return summary(assessment, what, all_findings(assessment))
    if args.only and assessment.findings:
        return single(assessment.findings[0], what)
    hours = await ctx.samples.hours(ctx.place.cluster, ctx.now - _COMPARED)
    then, before = last_other(hours, Score(ctx.place.namespace, str(args.app or ""), assessment.points)) or (
        ctx.now,
        (),
    )
    parts = details(assessment.findings) if args.details else ()
    return summary(assessment, what, *parts, before=before, ago=age(then, ctx.now))


def _buttons(ctx: Context, args: CheckArgs, found: Inventory, assessment: Assessment) -> Iterator[Button]:
    failed = [one.check for one in assessment.findings if one.failed]
    fix = f"check fix {args.app}" if args.app else "check fix"
    if able := fixable(assessment, found.by_label):
        label, said = ("Fix it", f"{fix} {args.only}") if args.only else (f"Fix {len(able)} of them", fix)
        yield Button(label, f"{said} {ctx.at()}")
    if args.app and failed and not (args.details or args.only):
        yield Button("Details", f"check {args.app} --details {ctx.at()}")
    if args.app or args.only:
        asked = [one.id for one in failed if one.id in QUESTIONS]
        yield from (Button(f"Set the {QUESTIONS[one].what}", f"{fix} {one} {ctx.at()}") for one in asked)
    elif failed:
        yield from (Button(f"Show {one.id}", f"check --only {one.id} {ctx.at()}") for one in failed[:_MOST_BUTTONS])
        yield Button("All as a file", f"check --csv {ctx.at()}")
