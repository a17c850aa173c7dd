"""`alerts`: what is wrong now; `alerts here` and `alerts off`: whether this channel is told of it."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Annotated, ClassVar, Final, Literal

from bot.core.alerts.incident import UNREACHABLE, AlertState, Incident
from bot.core.alerts.permissions import check_all_readable
from bot.core.alerts.settings import (
    Acknowledgement,
    AlertRoute,
    Setting,
    Silence,
    build_delete_write,
    build_put_write,
    build_setting_id,
    list_visible_subjects,
)
from bot.core.args import Arg, ChangeArgs, Opt, WidePlaceArgs
from bot.core.command import Context, action, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import Choice, Forbidden, NotFound, Refused, UsageError
from bot.core.listing import listing, pluralize
from bot.core.lock_messages import format_lock_place
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Part, Reply, Tone
from bot.core.severity import Severity
from bot.core.text.calendar import format_time, parse_zone
from bot.core.text.durations import format_age
from bot.core.text.suggest import find_nearest, format_did_you_mean
from commands.silence import build_unsilence_line

_UTC: Final = "UTC"
_MAX_BUTTONS: Final = 3
_ONLY_READABLE: Final = Note(f"{NOT_EVERYTHING} These are the alerts of the namespaces that you may read.", Tone.WARN)


class AlertsArgs(WidePlaceArgs):
    """List what is wrong now, since when, and who takes care of it."""

    cluster_is_whole: ClassVar[bool] = True


class AlertsHereArgs(ChangeArgs, WidePlaceArgs):
    """Post alerts to this channel: one message for each problem, edited until it is over."""

    cluster_is_whole: ClassVar[bool] = True

    least: Annotated[
        Literal["critical", "warning"], Arg(help="`critical` leaves out all that still works", metavar="critical")
    ] = "warning"
    mention: Annotated[str, Opt(help="a group of the policy that critical alerts notify", metavar="group")] = ""


class AlertsOffArgs(ChangeArgs, WidePlaceArgs):
    """Post no more alerts to this channel."""

    cluster_is_whole: ClassVar[bool] = True


@query(
    "alerts",
    needs=(list_("namespaces"),),
    examples=("alerts", "alerts on prod"),
    then="alerts here",
    group="Monitoring",
    synonyms=("incidents", "incident", "outage", "alarms", "whats firing", "firing"),
    keywords=(Keywords("", ("alert alarm firing incident page outage",), rank=1130),),
)
async def alerts(ctx: Context, args: AlertsArgs) -> Reply:
    state, settings = await ctx.alerts.get_state(ctx.place.cluster), await ctx.alerts.list_settings()
    places = await _list_readable_places(ctx, state, settings)
    incidents = [
        incident
        for incident in state.incidents
        if incident.resolved is None and list_visible_subjects(incident, places)
    ]
    incidents.sort(key=lambda incident: (-incident.severity, incident.since, incident.id))
    acknowledgements = {setting.id: setting for setting in settings if isinstance(setting, Acknowledgement)}
    silences = [setting for setting in settings if isinstance(setting, Silence)]
    rows = [_build_row(ctx, incident, places, acknowledgements.get(incident.id), silences) for incident in incidents]
    visible_silences = [silence for silence in silences if _is_inside(silence.place, places)]
    unacknowledged = [
        incident
        for incident in incidents
        if incident.id not in acknowledgements and _is_inside(incident.subject.place, places)
    ][:_MAX_BUTTONS]
    buttons = (
        *(
            Button(f"Acknowledge {incident.subject.label}", f"ack {incident.id} --cluster {state.cluster}")
            for incident in unacknowledged
        ),
        *(
            Button(f"Unsilence {silence.label or silence.place}", build_unsilence_line(silence))
            for silence in visible_silences[:_MAX_BUTTONS]
        ),
    )
    parts: tuple[Part, ...] = (
        *(Note(incident.main.sentence, Tone.WARN) for incident in incidents if incident.main.rule == UNREACHABLE),
        *(listing(("Id", "What", "Problem", "Since", "State"), rows, "Name a namespace to see fewer.") if rows else ()),
        *(_describe_silence(ctx, silence) for silence in visible_silences),
        *_describe_subscriptions(ctx, settings),
        *(() if ctx.place in places else (_ONLY_READABLE,)),
        *((Buttons(buttons),) if buttons else ()),
    )
    if state.first_observed is None:
        return Reply(f"I have not looked at {state.cluster} for alerts yet.", parts=parts, place=str(ctx.place))
    worst = max((incident.severity for incident in incidents), default=None)
    critical = sum(incident.severity is Severity.CRITICAL for incident in incidents)
    headline = (
        f"{pluralize(len(incidents), 'open alert')} in {ctx.place}"
        if incidents
        else f"There is no open alert in {ctx.place}"
    )
    tone = Tone.BAD if worst is Severity.CRITICAL else Tone.WARN if incidents else Tone.GOOD
    return Reply(f"{headline}{f', {critical} critical' if critical else ''}.", tone, parts, str(ctx.place))


@action(
    "alerts here",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("alerts here", "alerts here critical on prod", "alerts here critical in shop --mention oncall"),
    group="Monitoring",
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
async def here(ctx: Context, args: AlertsHereArgs) -> Plan:
    """The requester must be able to read the whole place, because the channel sees it with their rights."""
    await check_all_readable(ctx, ctx.place)
    if args.mention and args.mention not in ctx.permissions.groups:
        near = format_did_you_mean(find_nearest(args.mention, ctx.permissions.groups))
        raise UsageError(f"The policy has no group `{args.mention}`. {near}".strip(), field="mention")
    name = build_setting_id("alerts", ctx.channel, str(ctx.place))
    current = next(
        (
            alert_route
            for alert_route in _list_channel_routes(await ctx.alerts.list_settings(), ctx.channel)
            if alert_route.id == name
        ),
        None,
    )
    min_severity = Severity[args.least.upper()]
    if current and (current.min_severity, current.mention, current.paused) == (min_severity, args.mention, ""):
        return Plan(f"This channel gets {_describe_route(current)} already", (), Risk.LOW)
    new = AlertRoute(name, ctx.place, ctx.actor, ctx.now, ctx.channel, min_severity, args.mention)
    if current:
        new = replace(current, owner=ctx.actor, min_severity=min_severity, mention=args.mention, paused="")
    state = await ctx.alerts.get_state(ctx.place.cluster)
    now_open = [incident for incident in state.incidents if incident.resolved is None and new.matches(incident)]
    notes = (Note(f"{pluralize(len(now_open), 'alert')} of it {'is' if len(now_open) == 1 else 'are'} open now."),)
    return Plan(
        summary=f"Post {_describe_route(new)} to this channel",
        steps=(build_put_write(new, current),),
        risk=Risk.LOW,
        notes=notes if now_open else (),
        done=f"This channel gets {_describe_route(new)}",
        undo=_build_route_line(current)
        if current and not current.paused
        else f"alerts off{format_lock_place(new.place)}",
    )


@action(
    "alerts off",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("alerts off", "alerts off on prod"),
    group="Monitoring",
    keywords=(Keywords("", (("alert notification", "off disable stop unsubscribe"),), rank=630),),
    fillers=("post",),
)
async def off(ctx: Context, args: AlertsOffArgs) -> Plan:
    routes = _list_channel_routes(await ctx.alerts.list_settings(), ctx.channel)
    route = next((route for route in routes if route.place == ctx.place and not route.declared), None)
    if route is None:
        if any(route.place == ctx.place for route in routes):
            raise Refused(
                "These alerts are declared in the policy's file and cannot be changed here.",
                hint=f"An owner of the policy can change them there, under `channels`, `{ctx.channel}`.",
            )
        choices = [
            Choice(str(route.place), f"alerts off{format_lock_place(route.place)}")
            for route in routes
            if not route.declared
        ]
        if choices:
            message = f"This channel gets no alerts of {ctx.place}."
            raise NotFound(message, hint="It gets others: which do you mean?", choices=choices)
        return Plan(f"This channel gets no alerts of {ctx.place}", (), Risk.LOW)
    owner_notes = () if route.owner.id == ctx.actor.id else (Note(f"They were set up by @{route.owner.name}."),)
    return Plan(
        summary=f"Post no more alerts of {route.place} to this channel",
        steps=(build_delete_write(route),),
        risk=Risk.LOW,
        notes=owner_notes,
        done=f"This channel gets no more alerts of {route.place}",
        undo=_build_route_line(route),
    )


async def _list_readable_places(ctx: Context, state: AlertState, settings: Sequence[Setting]) -> Sequence[Place]:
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
    candidates = {
        subject.place
        for incident in state.incidents
        for subject in (incident.subject, *incident.affects)
        if subject.place.namespace
    }
    candidates |= {
        setting.place for setting in settings if setting.place.cluster == state.cluster and setting.place.namespace
    }
    places = []
    for place in sorted(candidates):
        try:
            await check_all_readable(ctx, place)
        except Forbidden:
            continue
        places.append(place)
    return places


def _build_row(
    ctx: Context,
    incident: Incident,
    places: Sequence[Place],
    acknowledgement: Acknowledgement | None,
    silences: Sequence[Silence],
) -> tuple[str, ...]:
    subject = list_visible_subjects(incident, places)[0]
    label = (
        subject.label
        if ctx.place.namespace or not subject.place.namespace
        else f"{subject.place.namespace} {subject.label}"
    )
    silence = next((silence for silence in silences if silence.covers(incident.subject, ctx.now)), None)
    states = [incident.severity.name.lower()]
    if acknowledgement:
        states.append(f"acknowledged by @{acknowledgement.owner.name}")
    if silence:
        states.append(f"silent until {format_time(silence.until, parse_zone(ctx.zone or _UTC), ctx.now)}")
    return (incident.id, label, incident.main.title, format_age(incident.since, ctx.now), ", ".join(states))


def _is_inside(place: Place, places: Sequence[Place]) -> bool:
    return any(place.cluster == scope.cluster and scope.namespace in ("", place.namespace) for scope in places)


def _describe_silence(ctx: Context, silence: Silence) -> Note:
    until = format_time(silence.until, parse_zone(ctx.zone or _UTC), ctx.now)
    reason = f": {silence.reason}" if silence.reason else ""
    return Note(
        f"{silence.label or f'All of {silence.place}'} is silent until {until} by @{silence.owner.name}{reason}"
    )


def _describe_subscriptions(ctx: Context, settings: Sequence[Setting]) -> Iterator[Note]:
    """Say what this channel is told, as far as it is about this cluster."""
    routes = [
        alert_route
        for alert_route in _list_channel_routes(settings, ctx.channel)
        if alert_route.place.cluster == ctx.place.cluster
    ]
    for route in routes:
        if route.paused:
            yield Note(f"This channel gets {_describe_route(route)} no more: {route.paused}", Tone.WARN)
    if descriptions := [_describe_route(route) for route in routes if not route.paused]:
        yield Note(f"This channel gets {' and '.join(descriptions)}.")
    elif not routes:
        yield Note(f"`{ctx.prefix} alerts here` posts new ones to this channel.")


def _list_channel_routes(settings: Sequence[Setting], channel: str) -> list[AlertRoute]:
    return [setting for setting in settings if isinstance(setting, AlertRoute) and setting.channel == channel]


def _describe_route(route: AlertRoute) -> str:
    """`critical alerts of dev/shop`, `alerts of prod`."""
    kind = "critical alerts" if route.min_severity is Severity.CRITICAL else "alerts"
    notified = f", critical ones with a mention of {route.mention}" if route.mention else ""
    return f"{kind} of {route.place}{notified}"


def _build_route_line(route: AlertRoute) -> str:
    """Return the line that sets a route up again."""
    mention = f" --mention {route.mention}" if route.mention else ""
    return f"alerts here {route.min_severity.name.lower()}{mention}{format_lock_place(route.place)}"
