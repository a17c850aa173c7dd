"""`freeze` and `unfreeze`: a time on the calendar in which nobody changes anything at a place."""

from collections.abc import Callable
from typing import Annotated, ClassVar, TypeVar
from zoneinfo import ZoneInfo

from bot.core.args import Arg, ChangeArgs, Duration, Opt, WidePlaceArgs
from bot.core.command import Context, action, list_
from bot.core.command_words import Keywords
from bot.core.errors import Choice, NotFound, UsageError
from bot.core.lock_messages import format_lift_command, format_lock_place
from bot.core.locks import ChangeLock, LockKind, build_delete_write, build_put_write, describe_lock, make_freeze_id
from bot.core.parsing.usage import format_line
from bot.core.plan import Absent, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Reply, Text, Tone
from bot.core.text.calendar import (
    FUTURE_TIME_EXAMPLES,
    WeeklyWindow,
    build_weekly_window,
    describe_weekly_window,
    format_time,
    localize_to_utc,
    parse_future_time,
    parse_zone,
)
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.core.text.tokenizer import shorten

T = TypeVar("T")


class FreezeArgs(ChangeArgs, WidePlaceArgs):
    """Stop all changes at a place for a time: of a namespace, or of a whole cluster (`on prod`)."""

    cluster_is_whole: ClassVar[bool] = True

    until: Annotated[str, Opt(help=f"when it ends: {FUTURE_TIME_EXAMPLES}", metavar="time")] = ""
    for_: Annotated[Duration | None, Opt(help="how long it lasts, instead of `--until`", metavar="2h")] = None
    from_: Annotated[str, Opt(help="when it begins; now by default", metavar="time")] = ""
    zone: Annotated[str, Opt(help="the time zone of both, such as Europe/Berlin", metavar="zone")] = "UTC"
    weekly: Annotated[bool, Opt(help="every week again, on the same days at the same hours")] = False


class UnfreezeArgs(ChangeArgs, WidePlaceArgs):
    """End a freeze, or take one back that has not begun."""

    cluster_is_whole: ClassVar[bool] = True

    id: Annotated[str, Arg(help="the freeze's id, as `locks` shows it", metavar="id")]


@action(
    "freeze",
    risk=Risk.CHANGE,
    needs=(list_("namespaces"),),
    examples=(
        "freeze in shop --until 18:00 --reason 'the sale'",
        "freeze on prod --for 2h --reason 'the sale'",
        "freeze -A --from '2026-12-24 12:00' --until 2026-12-27T08:00 --zone Europe/Berlin --reason holidays",
        "freeze --from 'fri 16:00' --until 'mon 08:00' --weekly --zone Europe/Berlin --reason weekend",
    ),
    group="Teamwork",
    keywords=(
        Keywords("--for={span} [--reason={rest}]", ("freeze", ("block stop no", "deploy change deployment")), rank=590),
        Keywords(
            "--until={time} [--zone={zone}] [--reason={rest}]",
            (("freeze", "until till"), ("block stop no", "deploy change deployment")),
            rank=600,
        ),
        Keywords(
            "--from={time} --until={time2} [--zone={zone}] --weekly", (("freeze", "every weekly week"),), rank=610
        ),
        Keywords("--from={time} --until={time2} [--zone={zone}]", ("freeze",), rank=620),
    ),
    fillers=("next",),
)
async def freeze(ctx: Context, args: FreezeArgs) -> Plan | Reply:
    """Plan a freeze. The reply repeats its times in full, with the time zone."""
    zone = _parse_option("--zone", args.zone, lambda: parse_zone(args.zone))
    if bool(args.until) is (args.for_ is not None):
        raise UsageError(
            "`freeze` needs `--until` or `--for`, and takes only one of them.",
            hint="Say when it ends, `--until 18:00`, or how long it lasts, `--for 2h`.",
            field="until",
        )
    if args.weekly and not args.from_:
        raise UsageError(
            "A weekly freeze has a beginning and an end.", hint="Say it: `--from 'fri 16:00'`.", field="from_"
        )
    lock = _build_freeze(ctx, args, zone)
    if not args.reason:
        retry_line = format_line(freeze, args, ctx.registry.names) + format_lock_place(ctx.place)
        buttons = Buttons((Button("Say why", retry_line, form="reason", only=ctx.actor.id),))
        text = Text(f"Add the reason: {retry_line} --reason 'the holidays'")
        return Reply("Why? People who are stopped by the freeze will read it.", Tone.WAIT, (text, buttons))
    overlapping = [
        other
        for other in await ctx.locks.list_active((ctx.place.cluster,))
        if other.place.namespace == lock.place.namespace or not (other.place.namespace and lock.place.namespace)
    ]
    when = _describe_period(lock, zone, at_once=not args.from_)
    return Plan(
        summary=f"Freeze {lock.subject} {when}",
        steps=(build_put_write(lock, Absent(), from_now=not args.from_),),
        risk=Risk.CHANGE,
        notes=tuple(Note(f"{describe_lock(other, ctx.now)}.") for other in overlapping),
        done=f"{lock.subject} is frozen {when}: it cannot be changed through me",
        undo=format_lift_command(lock),
    )


@action(
    "unfreeze",
    risk=Risk.CHANGE,
    needs=(list_("namespaces"),),
    examples=("unfreeze 3fa91c07", "unfreeze 3fa91c07 in shop", "unfreeze 3fa91c07 on prod -A --reason 'hotfix'"),
    group="Teamwork",
    keywords=(Keywords("{id}", ("unfreeze thaw", ("freeze", "lift end remove cancel")), rank=530),),
)
async def unfreeze(ctx: Context, args: UnfreezeArgs) -> Plan:
    """Return the plan. To end another person's freeze is dangerous, and the plan says whose it is."""
    lock = await _find_freeze(ctx, args.id.lower())
    is_owner = lock.owner.id == ctx.actor.id
    warning = "" if is_owner else "This is not yours: "
    return Plan(
        summary=f"Unfreeze {lock.subject}",
        steps=(build_delete_write(lock),),
        risk=Risk.CHANGE if is_owner else Risk.DANGER,
        notes=(Note(f"{warning}{describe_lock(lock, ctx.now)}.", Tone.PLAIN if is_owner else Tone.WARN),),
        done=f"{lock.subject} is no longer frozen",
    )


def _build_freeze(ctx: Context, args: FreezeArgs, zone: ZoneInfo) -> ChangeLock:
    local_now = ctx.now.astimezone(zone).replace(tzinfo=None)
    begins = (
        _parse_option("--from", args.from_, lambda: parse_future_time(args.from_, local_now)) if args.from_ else None
    )
    first = begins or local_now
    ends = (
        first + args.for_
        if args.for_
        else _parse_option("--until", args.until, lambda: parse_future_time(args.until, first))
    )
    since = localize_to_utc(begins, zone) if begins else ctx.now
    until = localize_to_utc(ends, zone, late=True)
    week: WeeklyWindow | None = None
    if begins and args.weekly:
        week = _parse_option("--until", args.until, lambda: build_weekly_window(begins, ends))
        since, until = week.find_window(zone, ctx.now)  # include the current window
    return ChangeLock(
        id=make_freeze_id(ctx.place, since, until, ctx.actor),
        kind=LockKind.FREEZE,
        place=ctx.place,
        name="",
        owner=ctx.actor,
        reason=args.reason,
        since=since,
        until=until,
        zone=zone.key,
        week=week,
    )


def _describe_period(lock: ChangeLock, zone: ZoneInfo, *, at_once: bool) -> str:
    """Describe the freeze's period with full dates, even for today."""
    if lock.week:
        return describe_weekly_window(lock.week, zone)
    begins = "" if at_once else f"from {format_time(lock.since, zone)} "
    return f"{begins}until {format_time(lock.until, zone)}"


def _parse_option(option: str, text: str, read: Callable[[], T]) -> T:
    """Parse an option's text. Raises UsageError with the reason if it is invalid."""
    try:
        return read()
    except ValueError as error:
        raise UsageError(f"`{shorten(text)}` is not valid for {option}: it {error}.", field=option) from error


async def _find_freeze(ctx: Context, freeze_id: str) -> ChangeLock:
    """The freeze of this id here. Raises NotFound, with the place where it is if this person may lift it there."""
    command = ctx.registry.find("unfreeze")
    freezes = [
        lock
        for lock in await ctx.locks.list_active([cluster for cluster, _ in ctx.identities])
        if lock.kind is LockKind.FREEZE and command and ctx.permissions.permission_for(command, lock.place).allowed
    ]
    for lock in freezes:
        if lock.id == freeze_id and lock.place == ctx.place:
            return lock
    elsewhere = [Choice(str(lock.place), format_lift_command(lock)) for lock in freezes if lock.id == freeze_id]
    near = find_nearest(freeze_id, [lock.id for lock in freezes])
    raise NotFound(
        f"There is no freeze `{freeze_id}` in {ctx.place}.",
        hint="It is elsewhere." if elsewhere else format_did_you_mean(near) or "`locks -A` lists all of them.",
        choices=elsewhere,
    )
