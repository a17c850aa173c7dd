"""`freeze` and `unfreeze`: a time on the calendar in which nobody changes anything at a place."""

from collections.abc import Callable
from typing import Annotated, ClassVar, TypeVar
from zoneinfo import ZoneInfo

from bot.core.args import Arg, ChangeArgs, Duration, Opt, WidePlaceArgs
from bot.core.command import Context, action, list_
from bot.core.command_words import Keywords
from bot.core.errors import Choice, NotFound, UsageError
from bot.core.lock_messages import at, lifting_line
from bot.core.locks import ChangeLock, HoldKind, drop, freeze_id, put, sentence
from bot.core.parsing.usage import line
from bot.core.plan import Absent, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Reply, Text, Tone
from bot.core.text.calendar import HOW, Week, coming, format_time, instant, told_week, weekly, zone_named
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.text.tokenizer import short

T = TypeVar("T")


class FreezeArgs(ChangeArgs, WidePlaceArgs):
    """Stop all changes at a place for a time: of a namespace, or of a whole cluster (`on prod`)."""

    cluster_is_whole: ClassVar[bool] = True

    until: Annotated[str, Opt(help=f"when it ends: {HOW}", metavar="time")] = ""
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
    zone = _fits("--zone", args.zone, lambda: zone_named(args.zone))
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
    hold = _planned(ctx, args, zone)
    if not args.reason:
        again = line(freeze, args, ctx.registry.names) + at(ctx.place)
        ask = Buttons((Button("Say why", again, form="reason", only=ctx.actor.id),))
        text = Text(f"Add the reason: {again} --reason 'the holidays'")
        return Reply("Why? People who are stopped by the freeze will read it.", Tone.WAIT, (text, ask))
    around = [
        other
        for other in await ctx.locks.standing((ctx.place.cluster,))
        if other.place.namespace == hold.place.namespace or not (other.place.namespace and hold.place.namespace)
    ]
    when = _when(hold, zone, at_once=not args.from_)
    return Plan(
        summary=f"Freeze {hold.what} {when}",
        steps=(put(hold, Absent(), from_now=not args.from_),),
        risk=Risk.CHANGE,
        notes=tuple(Note(f"{sentence(other, ctx.now)}.") for other in around),
        done=f"{hold.what} is frozen {when}: it cannot be changed through me",
        undo=lifting_line(hold),
    )


@action(
    "unfreeze",
    risk=Risk.CHANGE,
    needs=(list_("namespaces"),),
    examples=("unfreeze 3fa91c07", "unfreeze 3fa91c07 in shop", "unfreeze 3fa91c07 on prod -A --reason 'hotfix'"),
    keywords=(Keywords("{id}", ("unfreeze thaw", ("freeze", "lift end remove cancel")), rank=530),),
)
async def unfreeze(ctx: Context, args: UnfreezeArgs) -> Plan:
    """Return the plan. To end another person's freeze is dangerous, and the plan says whose it is."""
    hold = await _found(ctx, args.id.lower())
    mine = hold.owner.id == ctx.actor.id
    whose = "" if mine else "This is not yours: "
    return Plan(
        summary=f"Unfreeze {hold.what}",
        steps=(drop(hold),),
        risk=Risk.CHANGE if mine else Risk.DANGER,
        notes=(Note(f"{whose}{sentence(hold, ctx.now)}.", Tone.PLAIN if mine else Tone.WARN),),
        done=f"{hold.what} is no longer frozen",
    )


def _planned(ctx: Context, args: FreezeArgs, zone: ZoneInfo) -> ChangeLock:
    there = ctx.now.astimezone(zone).replace(tzinfo=None)
    begins = _fits("--from", args.from_, lambda: coming(args.from_, there)) if args.from_ else None
    first = begins or there
    ends = first + args.for_ if args.for_ else _fits("--until", args.until, lambda: coming(args.until, first))
    since = instant(begins, zone) if begins else ctx.now
    until = instant(ends, zone, late=True)
    week: Week | None = None
    if begins and args.weekly:
        week = _fits("--until", args.until, lambda: weekly(begins, ends))
        since, until = week.window(zone, ctx.now)  # include the current window
    return ChangeLock(
        id=freeze_id(ctx.place, since, until, ctx.actor),
        kind=HoldKind.FREEZE,
        place=ctx.place,
        name="",
        owner=ctx.actor,
        reason=args.reason,
        since=since,
        until=until,
        zone=zone.key,
        week=week,
    )


def _when(hold: ChangeLock, zone: ZoneInfo, *, at_once: bool) -> str:
    """Describe the freeze's period with full dates, even for today."""
    if hold.week:
        return told_week(hold.week, zone)
    begins = "" if at_once else f"from {format_time(hold.since, zone)} "
    return f"{begins}until {format_time(hold.until, zone)}"


def _fits(option: str, text: str, read: Callable[[], T]) -> T:
    """Parse an option's text. Raises UsageError with the reason if it is invalid."""
    try:
        return read()
    except ValueError as error:
        raise UsageError(f"`{short(text)}` is not valid for {option}: it {error}.", field=option) from error


async def _found(ctx: Context, freeze_id: str) -> ChangeLock:
    """The freeze of this id here. Raises NotFound, with the place where it is if this person may lift it there."""
    command = ctx.registry.find("unfreeze")
    freezes = [
        hold
        for hold in await ctx.locks.standing([cluster for cluster, _ in ctx.identities])
        if hold.kind is HoldKind.FREEZE and command and ctx.permissions.ruling(command, hold.place).allowed
    ]
    for hold in freezes:
        if hold.id == freeze_id and hold.place == ctx.place:
            return hold
    elsewhere = [Choice(str(hold.place), lifting_line(hold)) for hold in freezes if hold.id == freeze_id]
    near = nearest(freeze_id, [hold.id for hold in freezes])
    raise NotFound(
        f"There is no freeze `{freeze_id}` in {ctx.place}.",
        hint="It is elsewhere." if elsewhere else did_you_mean(near) or "`locks -A` lists all of them.",
        choices=elsewhere,
    )
