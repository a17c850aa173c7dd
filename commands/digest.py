"""`digest`: the health of a place and what happened there, now or on a schedule; `digests` lists the schedules."""

import asyncio
from dataclasses import replace
from datetime import datetime
from typing import Annotated, Final

from bot.core.args import Arg, Args, Opt
from bot.core.command import Context, query
from bot.core.command_words import TROUBLE_CUES, Keywords, Synonyms
from bot.core.digests.arguments import DigestApp, ScopeArgs, get_reader_for, resolve_digest_scope
from bot.core.digests.message import Digest, render_digest
from bot.core.digests.report import DAY, WEEK, ReportSources, gather_report
from bot.core.digests.scope import DigestScope
from bot.core.digests.sections import PlaceSummary, summarize_report
from bot.core.digests.subscriptions import decode_scope, is_declared, is_digest, list_channel_digests, to_policy_place
from bot.core.health.reading import SNAPSHOT_RIGHTS
from bot.core.listing import listing, pluralize
from bot.core.lock_messages import format_lock_place
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rights import LIST_REPLICA_SETS
from bot.core.schedules.subscriptions import Subscription
from bot.core.text.calendar import format_time, parse_zone

_UTC: Final = "UTC"
_MAX_BUTTONS: Final = 3


class DigestArgs(ScopeArgs):
    """Show how a place or an app is now; `digest daily 09:00` posts that to this channel every day."""

    app: Annotated[DigestApp, Arg(help="only this app", metavar="app")] = None
    week: Annotated[bool, Opt(help="the last week, compared with the one before")] = False
    details: Annotated[bool, Opt(help="everything in full sentences")] = False


class DigestsArgs(Args):
    """List the digests of this channel, and yours in others: when they come next, and whose they are."""


@query(
    "digest",
    needs=SNAPSHOT_RIGHTS,
    optional=(LIST_REPLICA_SETS,),
    examples=("digest", "digest on prod -A", "digest myapp", "digest on dev and prod"),
    aliases=("health", "cluster status"),
    then="digest schedule",
    group="Monitoring",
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
    scope = await resolve_digest_scope(ctx, args, args.app)
    rendered = await build_digest(ctx, scope, ctx.now - (WEEK if args.week else DAY))
    if rendered.details is None:
        return rendered.main
    if args.details:
        return rendered.details
    return rendered.main.plus(Buttons((Button("Details", f"{scope.line}{' --week' if args.week else ''} --details"),)))


@query(
    "digests",
    examples=("digests",),
    open_to_all=True,
    group="Monitoring",
    keywords=(Keywords("", (("digest report summary", "schedule next list which when"),), rank=700),),
)
async def digests(ctx: Context, args: DigestsArgs) -> Reply:
    subscriptions = [
        subscription
        for subscription in await ctx.subscriptions.list_active()
        if subscription.owner.id == ctx.actor.id or _can_run(ctx, "digest", subscription)
    ]
    channel_digests = list_channel_digests(subscriptions, ctx.channel)
    others = [
        subscription
        for subscription in subscriptions
        if is_digest(subscription) and subscription.channel != ctx.channel and subscription.owner.id == ctx.actor.id
    ]
    if not channel_digests and not others:
        hint = Note("`digest weekdays 9:00` posts one to this channel every working day.")
        return Reply("This channel gets no digests that you may see.", parts=(hint,), place="digests")
    rows = [
        (*_build_row(ctx, subscription), "here" if subscription in channel_digests else subscription.channel)
        for subscription in (*channel_digests, *others)
    ]
    columns = ("Id", "About", "Comes", "Next", "Owner", "Channel")
    manageable = [
        subscription
        for subscription in channel_digests
        if not is_declared(subscription) and _can_run(ctx, "digest pause", subscription)
    ][:_MAX_BUTTONS]
    buttons = tuple(
        Button(
            f"{_get_toggle_verb(ctx, subscription)}: {decode_scope(subscription)}"
            f"{', weekly' if subscription.schedule.is_weekly else ''}",
            build_digest_line(_get_toggle_verb(ctx, subscription), subscription),
        )
        for subscription in manageable
    )
    parts = (*listing(columns, rows, "The others are in other channels."), *((Buttons(buttons),) if buttons else ()))
    return Reply(f"This channel gets {pluralize(len(channel_digests), 'digest')}.", parts=parts, place="digests")


async def build_digest(ctx: Context, scope: DigestScope, since: datetime, zone: str = "") -> Digest:
    """Return the digest of the time since then as the requester may see it, by default in their zone."""

    async def summarize_place(place: Place) -> PlaceSummary:
        sources = ReportSources(get_reader_for(ctx, place), ctx.samples, ctx.ledger, ctx.locks, ctx.alerts, ctx.channel)
        report = await gather_report(sources, place, since, ctx.now, scope.app)
        whole = ctx.permissions.permission_for(digest, to_policy_place(place)).allowed
        hint = "Your roles do not give them."
        summary = summarize_report(report, parse_zone(zone or ctx.zone or _UTC), hint, whole=whole)
        if whole or place == ctx.place:
            return summary  # the pipeline marks a part of the request's own place
        note = Note(f"{NOT_EVERYTHING} Your roles cover only some namespaces of {place}.", Tone.WARN)
        return replace(summary, notes=(*summary.notes, note))

    return render_digest(await asyncio.gather(*map(summarize_place, scope.places)))


def _can_run(ctx: Context, name: str, subscription: Subscription) -> bool:
    """Return whether this person may run a command in a digest's scope. Digests they may not read are hidden."""
    command = ctx.registry.find(name)
    return command is not None and all(
        ctx.permissions.permission_for(command, place).allowed for place in decode_scope(subscription).places
    )


def _get_toggle_verb(ctx: Context, subscription: Subscription) -> str:
    return "Resume" if subscription.get_active_pause(ctx.now) else "Pause"


def _build_row(ctx: Context, subscription: Subscription) -> tuple[str, ...]:
    pause, next_time = subscription.get_active_pause(ctx.now), subscription.find_next_slot(ctx.now)
    next_text = format_time(next_time, parse_zone(subscription.schedule.zone)) if next_time else "paused"
    owner = "policy.yaml" if is_declared(subscription) else f"@{subscription.owner.name}"
    return (
        subscription.id,
        str(decode_scope(subscription)),
        subscription.schedule.description,
        f"{next_text} (paused)" if pause and next_time else next_text,
        owner,
    )


def build_digest_line(verb: str, subscription: Subscription) -> str:
    """Return the line that pauses, resumes or stops a digest."""
    return f"digest {verb.lower()} --id {subscription.id}{format_lock_place(subscription.place)}"


# Former names, which command files may import.
digest_now = build_digest
line_for = build_digest_line
