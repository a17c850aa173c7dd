"""`digest daily 09:00`, `digest pause`, `resume` and `stop`: digests that are posted to a channel on a schedule."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Final

from bot.core.args import ChangeArgs
from bot.core.command import Context, action, list_
from bot.core.command_words import Keywords
from bot.core.digests.arguments import (
    DigestPauseArgs,
    OneDigestArgs,
    TimedScopeArgs,
    get_reader_for,
    resolve_digest_scope,
)
from bot.core.digests.subscriptions import (
    build_schedule_line,
    check_readable,
    compute_period_start,
    decode_scope,
    encode_scope,
    is_declared,
    is_digest,
    list_channel_digests,
    to_policy_place,
)
from bot.core.errors import Choice, Forbidden, NotFound, Refused, RefusedBy
from bot.core.health.reading import SNAPSHOT_RIGHTS
from bot.core.plan import Absent, Place, Plan, Risk
from bot.core.reply import Bullets, Note, Reply
from bot.core.rights import LIST_REPLICA_SETS
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.schedule import Schedule
from bot.core.schedules.subscriptions import (
    Pause,
    Subscription,
    build_delete_write,
    build_put_write,
    make_subscription_id,
)
from bot.core.text.calendar import format_time, parse_zone
from commands.digest import build_digest, build_digest_line

_UTC: Final = "UTC"
_MAX_PAUSE: Final = timedelta(days=365)


class DigestScheduleArgs(ChangeArgs, TimedScopeArgs):
    """Post a digest to this channel on a schedule. A daily and a weekly one can stand side by side."""


class DigestResumeArgs(OneDigestArgs):
    """Resume a paused digest."""


class DigestStopArgs(OneDigestArgs):
    """Stop a digest of this channel."""


@action(
    "digest schedule",
    risk=Risk.LOW,
    needs=(list_("namespaces"), *SNAPSHOT_RIGHTS),
    optional=(LIST_REPLICA_SETS,),
    examples=(
        "digest daily 09:00",
        "digest weekdays 8:30 Europe/Berlin",
        "digest every monday 9am in shop on prod",
        'digest cron "0 9 * * 1-5"',
        "digest daily 09:00 for myapp",
    ),
    group="Monitoring",
    keywords=(
        Keywords(
            "[{days}] {time} [{zone}] [--app={app}]", ("every schedule send post digest report summary",), rank=690
        ),
    ),
    fillers=("health",),
)
async def schedule(ctx: Context, args: DigestScheduleArgs) -> Plan:
    """The requester must be able to read the whole scope, because the channel sees it with their rights."""
    when = parse_schedule(" ".join(args.when), ctx.zone or _UTC)
    scope = await resolve_digest_scope(ctx, args, args.app)
    for place in scope.places:
        await _check_read_access(ctx, place)
    await ctx.services.workspace.require_postable(ctx.channel, ctx.actor.id)
    names = [make_subscription_id(ctx.channel, encode_scope(scope), number) for number in range(2)]
    subscriptions = {subscription.id: subscription for subscription in await ctx.subscriptions.list_active()}
    siblings = [subscriptions[name] for name in names if name in subscriptions]
    existing = next((sibling for sibling in siblings if sibling.schedule.is_weekly == when.is_weekly), None)
    name = existing.id if existing else next(name for name in names if name not in subscriptions)
    if existing and existing.schedule == when and existing.pause is None:
        return Plan(f"The digest of {scope} comes {when.description} already", (), Risk.LOW)
    new = Subscription(
        name, ctx.channel, ctx.actor, ctx.place, encode_scope(scope), when, created=ctx.now, since=ctx.now
    )
    if existing:
        new = replace(existing, owner=ctx.actor, schedule=when, pause=None)
    preview = await build_digest(ctx, scope, compute_period_start(new, ctx.now), when.zone)
    next_text = format_time(when.find_next_slot(ctx.now), parse_zone(when.zone))
    return Plan(
        summary=f"Post a digest of {scope} to this channel, {when.description}",
        steps=(build_put_write(new, existing.precondition if existing else Absent()),),
        risk=Risk.LOW,
        notes=(
            *_explain_time_zone(ctx, args, when),
            *(_describe_sibling(sibling, existing) for sibling in siblings if sibling.schedule != when),
            Note(f"Now it would say: {_format_digest_preview(preview.main)}"),
        ),
        done=f"The digest of {scope} comes {when.description}; next {next_text}",
        undo=build_schedule_line(existing) if existing else build_digest_line("Stop", new),
    )


@action(
    "digest pause",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("digest pause 3d", "digest pause"),
    group="Monitoring",
    keywords=(Keywords("[{span}]", (("digest report summary", "pause skip snooze mute"),), rank=670),),
)
async def pause(ctx: Context, args: DigestPauseArgs) -> Plan:
    subscription = await _select_subscription(ctx, args, "pause")
    until = ctx.now + min(args.length, _MAX_PAUSE) if args.length else None
    needs_owner = subscription.pause is not None and subscription.pause.needs_owner
    paused = replace(subscription, pause=Pause(until, args.reason, needs_owner))
    next_time = paused.find_next_slot(ctx.now)
    next_text = (
        f"; next {format_time(next_time, parse_zone(subscription.schedule.zone))}"
        if next_time
        else " until it is resumed"
    )
    return Plan(
        summary=f"Pause the {_name_digest(subscription)}",
        steps=(build_put_write(paused, subscription.precondition),),
        risk=Risk.LOW,
        notes=_note_other_owner(ctx, subscription),
        done=f"The {_name_digest(subscription)} is paused{next_text}",
        undo=build_digest_line("Resume", subscription),
    )


@action(
    "digest resume",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("digest resume",),
    group="Monitoring",
    keywords=(Keywords("", (("digest report summary", "resume unpause restart"),), rank=680),),
)
async def resume(ctx: Context, args: DigestResumeArgs) -> Plan:
    """Slots that were missed meanwhile are not posted. A digest that has lost its owner is taken over."""
    subscription = await _select_subscription(ctx, args, "resume")
    active_pause = subscription.get_active_pause(ctx.now)
    if active_pause is None:
        return Plan(f"The {_name_digest(subscription)} is not paused", (), Risk.LOW)
    await ctx.services.workspace.require_postable(subscription.channel, subscription.owner.id)
    resumed = replace(subscription, pause=None)
    if active_pause.needs_owner:
        for place in decode_scope(subscription).places:
            await _check_read_access(ctx, place)
        resumed = replace(resumed, owner=ctx.actor)
    next_text = format_time(subscription.schedule.find_next_slot(ctx.now), parse_zone(subscription.schedule.zone))
    return Plan(
        summary=f"{'Take over' if active_pause.needs_owner else 'Resume'} the {_name_digest(subscription)}",
        steps=(build_put_write(resumed, subscription.precondition),),
        risk=Risk.LOW,
        notes=_note_other_owner(ctx, subscription),
        done=f"The {_name_digest(subscription)} comes again; next {next_text}",
        undo=build_digest_line("Pause", subscription),
    )


@action(
    "digest stop",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("digest stop", "digest stop weekly", "digest stop in shop"),
    group="Monitoring",
    keywords=(Keywords("", (("digest report summary", "stop off disable cancel unsubscribe"),), rank=660),),
    fillers=("daily", "weekly"),
)
async def stop(ctx: Context, args: DigestStopArgs) -> Plan:
    subscription = await _select_subscription(ctx, args, "stop")
    return Plan(
        summary=f"Stop the {_name_digest(subscription)}",
        steps=(build_delete_write(subscription),),
        risk=Risk.LOW,
        notes=_note_other_owner(ctx, subscription),
        done=f"The {_name_digest(subscription)} is stopped",
        undo=build_schedule_line(subscription) if subscription.channel == ctx.channel else "",
    )


async def _check_read_access(ctx: Context, place: Place) -> None:
    """Raise Forbidden where this person may not read all that the digest would tell."""
    command = ctx.registry.find("digest")
    if command is None or not ctx.permissions.permission_for(command, to_policy_place(place)).allowed:
        hint = "" if place.namespace else "Name a namespace: `in shop`."
        message = f"A digest covers all of {place}, and the policy lets you read only a part of it."
        raise Forbidden(message, refused_by=RefusedBy.POLICY, hint=hint, at=(place.cluster, place.namespace))
    await check_readable(get_reader_for(ctx, place), place)


async def _select_subscription(ctx: Context, args: OneDigestArgs, verb: str) -> Subscription:
    """Return the digest that is meant: by its id, else that of this place, else the only one of the channel.

    Raises NotFound with lines that name one, Refused for one that the chat cannot change.
    """
    subscriptions = await ctx.subscriptions.list_active()
    candidates = list_channel_digests(subscriptions, ctx.channel)
    if args.id:
        candidates = tuple(
            candidate
            for candidate in subscriptions
            if is_digest(candidate) and candidate.id == args.id and _is_visible(ctx, candidate)
        )
    if args.which:
        candidates = tuple(
            candidate for candidate in candidates if candidate.schedule.is_weekly == (args.which == "weekly")
        )
    at_place = [candidate for candidate in candidates if candidate.place == ctx.place]
    if not candidates:
        raise NotFound("This channel gets no such digest.", hint="`digests` lists those that it gets.")
    if len(at_place) != 1:
        message = f"There {'are several digests' if at_place else 'is no digest'} of {ctx.place} here."
        choices = [
            Choice(_label_choice(candidate, candidates), build_digest_line(verb, candidate))
            for candidate in at_place or candidates
        ]
        raise NotFound(message, hint="Which one do you mean?", choices=choices)
    (subscription,) = at_place
    if is_declared(subscription):
        raise Refused(
            "This digest is declared in the policy's file and cannot be changed here.",
            hint=f"An owner of the policy can change it there, under `channels`, `{subscription.channel}`.",
        )
    return subscription


def _is_visible(ctx: Context, subscription: Subscription) -> bool:
    return subscription.channel == ctx.channel or subscription.owner.id == ctx.actor.id


def _note_other_owner(ctx: Context, subscription: Subscription) -> tuple[Note, ...]:
    return () if subscription.owner.id == ctx.actor.id else (Note(f"It was set up by @{subscription.owner.name}."),)


def _describe_sibling(sibling: Subscription, replaced: Subscription | None) -> Note:
    """Say what becomes of a digest of the same scope that the channel has."""
    if sibling is replaced:
        return Note(f"This replaces the one that comes {sibling.schedule.description}.")
    return Note(f"The one that comes {sibling.schedule.description} stays. `digests` lists both.")


def _label_choice(subscription: Subscription, candidates: Sequence[Subscription]) -> str:
    """Name a digest by its scope, and by its schedule where another has the same scope."""
    scope = decode_scope(subscription)
    is_shared = sum(decode_scope(candidate) == scope for candidate in candidates) > 1
    return f"{scope}, {subscription.schedule.description}" if is_shared else str(scope)


def _name_digest(subscription: Subscription) -> str:
    return f"{'weekly ' if subscription.schedule.is_weekly else ''}digest of {decode_scope(subscription)}"


def _explain_time_zone(ctx: Context, args: DigestScheduleArgs, when: Schedule) -> tuple[Note, ...]:
    """Say which time zone applies if the line named none."""
    if when == parse_schedule(" ".join(args.when), "Etc/GMT+12"):
        return ()
    if ctx.zone:
        return (Note(f"The time is in {ctx.zone}, your zone in Slack."),)
    return (Note("The time is UTC, as I do not know your zone. Add one after the time: `Europe/Berlin`."),)


def _format_digest_preview(reply: Reply) -> str:
    """Return a digest as a few lines."""
    lists = [f"{part.title.rstrip('.')}: {'; '.join(part.lines)}" for part in reply.parts if isinstance(part, Bullets)]
    return "\n".join([reply.headline, *lists])
