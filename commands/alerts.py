"""`alerts`: what is wrong now; `alerts here` and `alerts off`: whether this channel is told of it."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Annotated, ClassVar, Final, Literal

from bot.core.alerts.incident import UNREACHABLE, AlertState, Incident
from bot.core.alerts.settings import Acknowledgement, Route, Setting, Silence, concerned, drop, put, setting_id
from bot.core.args import Arg, ChangeArgs, Opt, WidePlaceArgs
from bot.core.command import Context, action, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import Choice, Forbidden, NotFound, Refused, UsageError
from bot.core.health.alerting.readable import check_all_readable
from bot.core.listing import counted, listing
from bot.core.lock_messages import at
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Part, Reply, Tone
from bot.core.severity import Severity
from bot.core.text.calendar import format_time, zone_named
from bot.core.text.durations import age
from bot.core.text.suggest import did_you_mean, nearest
from commands.silence import unsilence_line

_UTC: Final = "UTC"
_MOST_BUTTONS: Final = 3
_ONLY_READABLE: Final = Note(f"{NOT_EVERYTHING} These are the alerts of the namespaces that you may read.", Tone.WARN)


class AlertsArgs(WidePlaceArgs):
    """List what is wrong now, since when, and who takes care of it."""

    cluster_is_whole: ClassVar[bool] = True


class HereArgs(ChangeArgs, WidePlaceArgs):
    """Post alerts to this channel: one message for each problem, edited until it is over."""

    cluster_is_whole: ClassVar[bool] = True

    least: Annotated[
        Literal["critical", "warning"], Arg(help="`critical` leaves out all that still works", metavar="critical")
    ] = "warning"
    mention: Annotated[str, Opt(help="a group of the policy that critical alerts notify", metavar="group")] = ""


class OffArgs(ChangeArgs, WidePlaceArgs):
    """Post no more alerts to this channel."""

    cluster_is_whole: ClassVar[bool] = True


@query(
    "alerts",
    needs=(list_("namespaces"),),
    examples=("alerts", "alerts on prod"),
    then="alerts here",
    synonyms=("incidents", "incident", "outage", "alarms", "whats firing", "firing"),
    keywords=(Keywords("", ("alert alarm firing incident page outage",), rank=1130),),
)
async def alerts(ctx: Context, args: AlertsArgs) -> Reply:
    state, settings = await ctx.alerts.state(ctx.place.cluster), await ctx.alerts.settings()
    places = await _readable(ctx, state, settings)
    found = [one for one in state.incidents if one.resolved is None and concerned(one, places)]
    found.sort(key=lambda one: (-one.severity, one.since, one.id))
    cares = {one.id: one for one in settings if isinstance(one, Acknowledgement)}
    silences = [one for one in settings if isinstance(one, Silence)]
    rows = [_row(ctx, one, places, cares.get(one.id), silences) for one in found]
    quiet = [one for one in silences if _inside(one.place, places)]
    free = [one for one in found if one.id not in cares and _inside(one.about.place, places)][:_MOST_BUTTONS]
    buttons = (
        *(Button(f"Acknowledge {one.about.label}", f"ack {one.id} --cluster {state.cluster}") for one in free),
        *(Button(f"Unsilence {one.label or one.place}", unsilence_line(one)) for one in quiet[:_MOST_BUTTONS]),
    )
    parts: tuple[Part, ...] = (
        *(Note(one.main.sentence, Tone.WARN) for one in found if one.main.rule == UNREACHABLE),
        *(listing(("Id", "What", "Problem", "Since", "State"), rows, "Name a namespace to see fewer.") if rows else ()),
        *(_silent(ctx, one) for one in quiet),
        *_subscribed(ctx, settings),
        *(() if ctx.place in places else (_ONLY_READABLE,)),
        *((Buttons(buttons),) if buttons else ()),
    )
    if state.begun is None:
        return Reply(f"I have not looked at {state.cluster} for alerts yet.", parts=parts, place=str(ctx.place))
    worst = max((one.severity for one in found), default=None)
    critical = sum(one.severity is Severity.CRITICAL for one in found)
    headline = (
        f"{counted(len(found), 'open alert')} in {ctx.place}" if found else f"There is no open alert in {ctx.place}"
    )
    tone = Tone.BAD if worst is Severity.CRITICAL else Tone.WARN if found else Tone.GOOD
    return Reply(f"{headline}{f', {critical} critical' if critical else ''}.", tone, parts, str(ctx.place))


@action(
    "alerts here",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("alerts here", "alerts here critical on prod", "alerts here critical in shop --mention oncall"),
    keywords=(
        Keywords(
            "critical [--mention={person}]",
            (
                ("critical", "alert notification", "enable subscribe send post route channel here"),
                ("critical", "notify only"),
            ),
            rank=640,
        ),
        Keywords(
            "[--mention={person}]",
            (
                "notify",
                ("alert notification", "enable subscribe send post route channel here"),
                ("alert", "turn", "on"),
            ),
            rank=650,
        ),
    ),
    fillers=("ping",),
)
async def here(ctx: Context, args: HereArgs) -> Plan:
    """The requester must be able to read the whole place, because the channel sees it with their rights."""
    await check_all_readable(ctx, ctx.place)
    if args.mention and args.mention not in ctx.permissions.groups:
        near = did_you_mean(nearest(args.mention, ctx.permissions.groups))
        raise UsageError(f"The policy has no group `{args.mention}`. {near}".strip(), field="mention")
    name = setting_id("alerts", ctx.channel, str(ctx.place))
    known = next((one for one in _routes(await ctx.alerts.settings(), ctx.channel) if one.id == name), None)
    least = Severity[args.least.upper()]
    if known and (known.least, known.mention, known.paused) == (least, args.mention, ""):
        return Plan(f"This channel gets {_what(known)} already", (), Risk.LOW)
    new = Route(name, ctx.place, ctx.actor, ctx.now, ctx.channel, least, args.mention)
    if known:
        new = replace(known, owner=ctx.actor, least=least, mention=args.mention, paused="")
    state = await ctx.alerts.state(ctx.place.cluster)
    now_open = [one for one in state.incidents if one.resolved is None and new.wants(one)]
    notes = (Note(f"{counted(len(now_open), 'alert')} of it {'is' if len(now_open) == 1 else 'are'} open now."),)
    return Plan(
        summary=f"Post {_what(new)} to this channel",
        steps=(put(new, known),),
        risk=Risk.LOW,
        notes=notes if now_open else (),
        done=f"This channel gets {_what(new)}",
        undo=_line(known) if known and not known.paused else f"alerts off{at(new.place)}",
    )


@action(
    "alerts off",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("alerts off", "alerts off on prod"),
    keywords=(Keywords("", (("alert notification", "off disable stop unsubscribe"),), rank=630),),
    fillers=("post",),
)
async def off(ctx: Context, args: OffArgs) -> Plan:
    known = _routes(await ctx.alerts.settings(), ctx.channel)
    one = next((one for one in known if one.place == ctx.place and not one.declared), None)
    if one is None:
        if any(one.place == ctx.place for one in known):
            raise Refused(
                "These alerts are declared in the policy's file and cannot be changed here.",
                hint=f"An owner of the policy can change them there, under `channels`, `{ctx.channel}`.",
            )
        choices = [Choice(str(one.place), f"alerts off{at(one.place)}") for one in known if not one.declared]
        if choices:
            message = f"This channel gets no alerts of {ctx.place}."
            raise NotFound(message, hint="It gets others: which do you mean?", choices=choices)
        return Plan(f"This channel gets no alerts of {ctx.place}", (), Risk.LOW)
    whose = () if one.owner.id == ctx.actor.id else (Note(f"They were set up by @{one.owner.name}."),)
    return Plan(
        summary=f"Post no more alerts of {one.place} to this channel",
        steps=(drop(one),),
        risk=Risk.LOW,
        notes=whose,
        done=f"This channel gets no more alerts of {one.place}",
        undo=_line(one),
    )


async def _readable(ctx: Context, state: AlertState, settings: Sequence[Setting]) -> Sequence[Place]:
    """Return the places whose alerts this person may read. Raises Forbidden if a named place is not among them.

    Where all namespaces are asked for, those that may be read are enough.
    """
    try:
        await check_all_readable(ctx, ctx.place)
    except Forbidden:
        if ctx.place.namespace:
            raise
    else:
        return [ctx.place]
    named = {about.place for one in state.incidents for about in (one.about, *one.affects) if about.place.namespace}
    named |= {
        setting.place for setting in settings if setting.place.cluster == state.cluster and setting.place.namespace
    }
    places = []
    for place in sorted(named):
        try:
            await check_all_readable(ctx, place)
        except Forbidden:
            continue
        places.append(place)
    return places


def _row(
    ctx: Context,
    incident: Incident,
    places: Sequence[Place],
    care: Acknowledgement | None,
    silences: Sequence[Silence],
) -> tuple[str, ...]:
    about = concerned(incident, places)[0]
    what = about.label if ctx.place.namespace or not about.place.namespace else f"{about.place.namespace} {about.label}"
    silence = next((one for one in silences if one.covers(incident.about, ctx.now)), None)
    states = [incident.severity.name.lower()]
    if care:
        states.append(f"acknowledged by @{care.owner.name}")
    if silence:
        states.append(f"silent until {format_time(silence.until, zone_named(ctx.zone or _UTC), ctx.now)}")
    return (incident.id, what, incident.main.title, age(incident.since, ctx.now), ", ".join(states))


def _inside(place: Place, places: Sequence[Place]) -> bool:
    return any(place.cluster == one.cluster and one.namespace in ("", place.namespace) for one in places)


def _silent(ctx: Context, one: Silence) -> Note:
    until = format_time(one.until, zone_named(ctx.zone or _UTC), ctx.now)
    reason = f": {one.reason}" if one.reason else ""
    return Note(f"{one.label or f'All of {one.place}'} is silent until {until} by @{one.owner.name}{reason}")


def _subscribed(ctx: Context, settings: Sequence[Setting]) -> Iterator[Note]:
    """Say what this channel is told, as far as it is about this cluster."""
    routes = [one for one in _routes(settings, ctx.channel) if one.place.cluster == ctx.place.cluster]
    for one in routes:
        if one.paused:
            yield Note(f"This channel gets {_what(one)} no more: {one.paused}", Tone.WARN)
    if told := [_what(one) for one in routes if not one.paused]:
        yield Note(f"This channel gets {' and '.join(told)}.")
    elif not routes:
        yield Note(f"`{ctx.prefix} alerts here` posts new ones to this channel.")


def _routes(settings: Sequence[Setting], channel: str) -> list[Route]:
    return [one for one in settings if isinstance(one, Route) and one.channel == channel]


def _what(route: Route) -> str:
    """`critical alerts of dev/shop`, `alerts of prod`."""
    kind = "critical alerts" if route.least is Severity.CRITICAL else "alerts"
    notified = f", critical ones with a mention of {route.mention}" if route.mention else ""
    return f"{kind} of {route.place}{notified}"


def _line(route: Route) -> str:
    """Return the line that sets a route up again."""
    mention = f" --mention {route.mention}" if route.mention else ""
    return f"alerts here {route.least.name.lower()}{mention}{at(route.place)}"
