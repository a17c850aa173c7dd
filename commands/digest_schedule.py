"""`digest daily 09:00`, `digest pause`, `resume` and `stop`: digests that are posted to a channel on a schedule."""

from dataclasses import replace
from datetime import timedelta
from typing import Annotated, Final

from bot.core.args import Arg, ChangeArgs, Duration, Opt, WidePlaceArgs
from bot.core.command import Context, action, list_
from bot.core.command_words import Keywords
from bot.core.errors import Choice, Forbidden, Judge, NotFound, Refused
from bot.core.health.digest.arguments import TimedScopeArgs, reader_at, scope_of_line
from bot.core.health.digest.subscribed import (
    check_readable,
    digests_of,
    is_declared,
    is_digest,
    scope_of,
    since_last,
    stored,
    whole,
)
from bot.core.health.reading import SEEN
from bot.core.plan import Absent, Place, Plan, Risk
from bot.core.reply import Bullets, Note, Reply
from bot.core.schedules.schedule import Schedule
from bot.core.schedules.subscriptions import Pause, Subscription, drop, put, subscription_id
from bot.core.schedules.typed import parse_schedule
from bot.core.text.calendar import format_time, zone_named
from commands.digest import digest_now, line_for

_UTC: Final = "UTC"
_LONGEST: Final = timedelta(days=365)
_MOST_BUTTONS: Final = 3


class ScheduleArgs(ChangeArgs, TimedScopeArgs):
    """Post a digest to this channel on a schedule."""


class OneDigestArgs(ChangeArgs, WidePlaceArgs):
    """Change a digest of this channel."""

    id: Annotated[str, Opt(help="which, where this channel has several: `digests` shows the ids")] = ""


class PauseArgs(OneDigestArgs):
    """Pause a digest of this channel, for a time or until it is resumed."""

    length: Annotated[Duration | None, Arg(help="for how long", metavar="3d")] = None


class ResumeArgs(OneDigestArgs):
    """Resume a paused digest."""


class StopArgs(OneDigestArgs):
    """Stop a digest of this channel."""


@action(
    "digest schedule",
    risk=Risk.LOW,
    needs=(list_("namespaces"), *SEEN),
    examples=(
        "digest daily 09:00",
        "digest weekdays 8:30 Europe/Berlin",
        "digest every monday 9am in shop on prod",
        'digest cron "0 9 * * 1-5"',
        "digest daily 09:00 for myapp",
    ),
    keywords=(
        Keywords(
            "[{days}] {time} [{zone}] [--app={app}]", ("every schedule send post digest report summary",), rank=690
        ),
    ),
    fillers=("health",),
)
async def schedule(ctx: Context, args: ScheduleArgs) -> Plan:
    """The requester must be able to read the whole scope, because the channel sees it with their rights."""
    when = parse_schedule(" ".join(args.when), ctx.zone or _UTC)
    scope = await scope_of_line(ctx, args, args.app)
    for place in scope.places:
        await _check_right(ctx, place)
    name = subscription_id(ctx.channel, stored(scope))
    standing = {one.id: one for one in await ctx.subscriptions.standing()}
    known = standing.get(name)
    if known and known.schedule == when and known.pause is None:
        return Plan(f"The digest of {scope} comes {when.words} already", (), Risk.LOW)
    new = Subscription(name, ctx.channel, ctx.actor, ctx.place, stored(scope), when, created=ctx.now, since=ctx.now)
    if known:
        new = replace(known, owner=ctx.actor, schedule=when, pause=None)
    now = await digest_now(ctx, scope, since_last(new, ctx.now))
    coming = format_time(when.next(ctx.now), zone_named(when.zone))
    return Plan(
        summary=f"Post a digest of {scope} to this channel, {when.words}",
        steps=(put(new, known.expects if known else Absent()),),
        risk=Risk.LOW,
        notes=(*_zone_notes(ctx, args, when), Note(f"Now it would say: {_words(now.main)}")),
        done=f"The digest of {scope} comes {when.words}; next {coming}",
        undo=line_for("Stop", new) if known is None else f"digest schedule {known.schedule.typed}{scope.options}",
    )


@action(
    "digest pause",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("digest pause 3d", "digest pause"),
    keywords=(Keywords("[{span}]", (("digest report summary", "pause skip snooze mute"),), rank=670),),
)
async def pause(ctx: Context, args: PauseArgs) -> Plan:
    one = await _chosen(ctx, args, "pause")
    until = ctx.now + min(args.length, _LONGEST) if args.length else None
    paused = replace(one, pause=Pause(until, args.reason))
    later = paused.next(ctx.now)
    comes = f"; next {format_time(later, zone_named(one.schedule.zone))}" if later else " until it is resumed"
    return Plan(
        summary=f"Pause the digest of {scope_of(one)}",
        steps=(put(paused, one.expects),),
        risk=Risk.LOW,
        notes=_whose(ctx, one),
        done=f"The digest of {scope_of(one)} is paused{comes}",
        undo=line_for("Resume", one),
    )


@action(
    "digest resume",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("digest resume",),
    keywords=(Keywords("", (("digest report summary", "resume unpause restart"),), rank=680),),
)
async def resume(ctx: Context, args: ResumeArgs) -> Plan:
    """Slots that were missed meanwhile are not posted."""
    one = await _chosen(ctx, args, "resume")
    if one.paused(ctx.now) is None:
        return Plan(f"The digest of {scope_of(one)} is not paused", (), Risk.LOW)
    coming = format_time(one.schedule.next(ctx.now), zone_named(one.schedule.zone))
    return Plan(
        summary=f"Resume the digest of {scope_of(one)}",
        steps=(put(replace(one, pause=None), one.expects),),
        risk=Risk.LOW,
        notes=_whose(ctx, one),
        done=f"The digest of {scope_of(one)} comes again; next {coming}",
        undo=line_for("Pause", one),
    )


@action(
    "digest stop",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("digest stop", "digest stop in shop"),
    keywords=(Keywords("", (("digest report summary", "stop off disable cancel unsubscribe"),), rank=660),),
    fillers=("daily", "weekly"),
)
async def stop(ctx: Context, args: StopArgs) -> Plan:
    one = await _chosen(ctx, args, "stop")
    return Plan(
        summary=f"Stop the digest of {scope_of(one)}",
        steps=(drop(one),),
        risk=Risk.LOW,
        notes=_whose(ctx, one),
        done=f"The digest of {scope_of(one)} is stopped",
        undo=f"digest schedule {one.schedule.typed}{scope_of(one).options}" if one.channel == ctx.channel else "",
    )


async def _check_right(ctx: Context, place: Place) -> None:
    """Raise Forbidden where this person may not read all that the digest would tell."""
    command = ctx.registry.find("digest")
    if command is None or not ctx.permissions.ruling(command, whole(place)).allowed:
        hint = "" if place.namespace else "Name a namespace: `in shop`."
        why = f"A digest covers all of {place}, and the policy lets you read only a part of it."
        raise Forbidden(why, judge=Judge.POLICY, hint=hint, at=(place.cluster, place.namespace))
    await check_readable(reader_at(ctx, place), place)


async def _chosen(ctx: Context, args: OneDigestArgs, verb: str) -> Subscription:
    """Return the digest that is meant: by its id, else that of this place, else the only one of the channel.

    Raises NotFound with lines that name one, Refused for one that the chat cannot change.
    """
    standing = await ctx.subscriptions.standing()
    known = digests_of(standing, ctx.channel)
    if args.id:
        known = tuple(one for one in standing if is_digest(one) and one.id == args.id and _sees(ctx, one))
    here = [one for one in known if one.place == ctx.place]
    if not known:
        raise NotFound("This channel gets no such digest.", hint="`digests` lists those that it gets.")
    if len(here) != 1:
        why = f"There {'are several digests' if here else 'is no digest'} of {ctx.place} here."
        choices = [Choice(str(scope_of(one)), line_for(verb, one)) for one in here or known]
        raise NotFound(why, hint="Which one do you mean?", choices=choices)
    (found,) = here
    if is_declared(found):
        raise Refused(
            "This digest is declared in the policy's file and cannot be changed here.",
            hint=f"An owner of the policy can change it there, under `channels`, `{found.channel}`.",
        )
    return found


def _sees(ctx: Context, one: Subscription) -> bool:
    return one.channel == ctx.channel or one.owner.id == ctx.actor.id


def _whose(ctx: Context, one: Subscription) -> tuple[Note, ...]:
    return () if one.owner.id == ctx.actor.id else (Note(f"It was set up by @{one.owner.name}."),)


def _zone_notes(ctx: Context, args: ScheduleArgs, when: Schedule) -> tuple[Note, ...]:
    """Say which time zone applies if the line named none."""
    if when == parse_schedule(" ".join(args.when), "Etc/GMT+12"):
        return ()
    if ctx.zone:
        return (Note(f"The time is in {ctx.zone}, your zone in Slack."),)
    return (Note("The time is UTC, as I do not know your zone. Add one after the time: `Europe/Berlin`."),)


def _words(reply: Reply) -> str:
    """Return a digest as a few lines."""
    lists = [f"{part.title.rstrip('.')}: {'; '.join(part.lines)}" for part in reply.parts if isinstance(part, Bullets)]
    return "\n".join([reply.headline, *lists])
