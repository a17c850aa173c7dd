"""`digest`: the health of a place and what happened there, now or on a schedule; `digests` lists the schedules."""

import asyncio
from dataclasses import replace
from datetime import datetime
from typing import Annotated, Final

from bot.core.args import Arg, Args, Opt
from bot.core.command import Context, query
from bot.core.command_words import TROUBLE_CUES, Keywords, Synonyms
from bot.core.health.digest.arguments import DigestApp, ScopeArgs, reader_at, scope_of_line
from bot.core.health.digest.findings import Findings, findings
from bot.core.health.digest.message import Digest, digest_message
from bot.core.health.digest.report import DAY, WEEK, Sources, gather
from bot.core.health.digest.scope import DigestScope
from bot.core.health.digest.subscribed import digests_of, is_declared, is_digest, scope_of, whole
from bot.core.health.reading import SEEN
from bot.core.listing import counted, listing
from bot.core.lock_messages import at
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.schedules.subscriptions import Subscription
from bot.core.text.calendar import format_time, zone_named

_UTC: Final = "UTC"
_MOST_BUTTONS: Final = 3


class DigestArgs(ScopeArgs):
    """Show how a place or an app is now; `digest daily 09:00` posts that to this channel every day."""

    app: Annotated[DigestApp, Arg(help="only this app", metavar="app")] = None
    week: Annotated[bool, Opt(help="the last week, compared with the one before")] = False
    details: Annotated[bool, Opt(help="everything in full sentences")] = False


class DigestsArgs(Args):
    """List the digests of this channel, and yours in others: when they come next, and whose they are."""


@query(
    "digest",
    needs=SEEN,
    examples=("digest", "digest on prod -A", "digest myapp", "digest on dev and prod"),
    aliases=("health", "cluster status"),
    then="digest schedule",
    synonyms=(
        "whats broken",
        "what is broken",
        "what's broken",
        "anything broken",
        "broken",
        "everything ok",
        "all ok",
        "everything fine",
        "any problems",
        "any issues",
        "problems",
        "issues",
        "whats down",
        "what is down",
        "what's down",
        "overview",
        "summary",
        "report",
        "unhealthy apps",
        "broken apps",
        "failing apps",
        "status of the cluster",
        "how is the cluster",
        "is the cluster healthy",
        "how is everything",
        "how are we doing",
        "whats failing",
        "what is failing",
        "what's failing",
        "unhealthy",
        Synonyms(("what is wrong", "whats wrong", "what's wrong"), fallback=True),
    ),
    keywords=(
        Keywords("[{app}] --week", (("weekly", "digest report summary"),), rank=1160),
        Keywords("[--also={cluster2}]", (*TROUBLE_CUES, "digest health healthy summary overview report"), rank=1190),
    ),
)
async def digest(ctx: Context, args: DigestArgs) -> Reply:
    """Read the cluster as the person who asks."""
    scope = await scope_of_line(ctx, args, args.app)
    shown = await digest_now(ctx, scope, ctx.now - (WEEK if args.week else DAY))
    if shown.details is None:
        return shown.main
    if args.details:
        return shown.details
    return shown.main.plus(Buttons((Button("Details", f"{scope.line}{' --week' if args.week else ''} --details"),)))


@query(
    "digests",
    examples=("digests",),
    open_to_all=True,
    keywords=(Keywords("", (("digest report summary", "schedule next list which when"),), rank=700),),
)
async def digests(ctx: Context, args: DigestsArgs) -> Reply:
    standing = [one for one in await ctx.subscriptions.standing() if _may(ctx, "digest", one)]
    here = digests_of(standing, ctx.channel)
    others = [one for one in standing if is_digest(one) and one.channel != ctx.channel and one.owner.id == ctx.actor.id]
    if not here and not others:
        hint = Note("`digest weekdays 9:00` posts one to this channel every working day.")
        return Reply("This channel gets no digests.", parts=(hint,), place="digests")
    rows = [(*_row(ctx, one), "here" if one in here else one.channel) for one in (*here, *others)]
    columns = ("Id", "About", "Comes", "Next", "Owner", "Channel")
    mine = [one for one in here if not is_declared(one) and _may(ctx, "digest pause", one)][:_MOST_BUTTONS]
    buttons = tuple(
        Button(f"{_next_step(ctx, one)}: {scope_of(one)}", line_for(_next_step(ctx, one), one)) for one in mine
    )
    parts = (*listing(columns, rows, "The others are in other channels."), *((Buttons(buttons),) if buttons else ()))
    return Reply(f"This channel gets {counted(len(here), 'digest')}.", parts=parts, place="digests")


async def digest_now(ctx: Context, scope: DigestScope, since: datetime) -> Digest:
    """Return the digest of the time since then as the person who asks may see it."""

    async def read(place: Place) -> Findings:
        sources = Sources(reader_at(ctx, place), ctx.samples, ctx.ledger, ctx.locks, ctx.alerts, ctx.channel)
        report = await gather(sources, place, since, ctx.now, scope.app)
        found = findings(report, zone_named(ctx.zone or _UTC), cure="Your roles do not give them.")
        if place == ctx.place or ctx.permissions.ruling(digest, whole(place)).allowed:
            return found  # the pipeline marks a part of the request's own place
        note = Note(f"{NOT_EVERYTHING} Your roles cover only some namespaces of {place}.", Tone.WARN)
        return replace(found, tone=Tone.PLAIN if found.tone is Tone.GOOD else found.tone, notes=(*found.notes, note))

    return digest_message(await asyncio.gather(*map(read, scope.places)))


def _may(ctx: Context, name: str, one: Subscription) -> bool:
    """Return whether this person may run a command in a digest's scope. Digests they may not read are hidden."""
    command = ctx.registry.find(name)
    return command is not None and all(ctx.permissions.ruling(command, place).allowed for place in scope_of(one).places)


def _next_step(ctx: Context, one: Subscription) -> str:
    return "Resume" if one.paused(ctx.now) else "Pause"


def _row(ctx: Context, one: Subscription) -> tuple[str, ...]:
    pause, later = one.paused(ctx.now), one.next(ctx.now)
    coming = format_time(later, zone_named(one.schedule.zone)) if later else "paused"
    owner = "policy.yaml" if is_declared(one) else f"@{one.owner.name}"
    return (one.id, str(scope_of(one)), one.schedule.words, f"{coming} (paused)" if pause and later else coming, owner)


def line_for(verb: str, one: Subscription) -> str:
    """Return the line that pauses, resumes or stops a digest."""
    return f"digest {verb.lower()} --id {one.id}{at(one.place)}"
