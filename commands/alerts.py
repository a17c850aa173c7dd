"""`alerts`: what is wrong now; `alerts here` and `alerts off`: whether this channel is told of it."""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Annotated, Final, Literal

from bot.core.alerts.incident import UNREACHABLE, AlertState, Incident, PastAlert
from bot.core.alerts.mention_group import resolve_group
from bot.core.alerts.past_alerts import Period, render_past_alerts
from bot.core.alerts.permissions import check_all_readable, may_read_all
from bot.core.alerts.route_line import build_off_line, build_route_line
from bot.core.alerts.selection import Selection
from bot.core.alerts.selection_arguments import EndingArgs, SelectionArgs, note_unmatched_labels
from bot.core.alerts.settings import (
    AlertRoute,
    IgnoredRule,
    Setting,
    Silence,
    build_delete_write,
    build_put_write,
    build_route_id,
    find_acknowledgement,
    find_silence,
    list_selected_subjects,
    name_alert,
)
from bot.core.args import Arg, ChangeArgs, Opt
from bot.core.command import Context, action, list_, query
from bot.core.command_words import Keywords
from bot.core.digests.sections import find_new_problems
from bot.core.errors import Choice, Forbidden, NotFound, Refused, Unavailable
from bot.core.health.grouping import group_problems
from bot.core.health.reading import SNAPSHOT_RIGHTS, read_snapshot
from bot.core.health.tuning import TagIndex, assess_with_settings, build_workload_tags
from bot.core.listing import listing, pluralize
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place, Plan, Risk
from bot.core.reply import Bullets, Button, Buttons, Note, Part, Reply, Tone
from bot.core.rights import FIND
from bot.core.severity import Severity
from bot.core.text.calendar import format_time, parse_zone
from bot.core.text.durations import format_age
from bot.core.text.suggest import join_names
from bot.core.text.time_range import TIME_RANGE_EXAMPLES
from commands.alerts_ignore import build_unignore_line
from commands.silence import build_unsilence_line

_UTC: Final = "UTC"
_MAX_BUTTONS: Final = 3
_MAX_PROBLEMS: Final = 5
_LOOK_TIMEOUT: Final = 3.0  # seconds; the open alerts are known without the cluster
_ONLY_READABLE: Final = Note(f"{NOT_EVERYTHING} These are the alerts of the namespaces that you may read.", Tone.WARN)


class AlertsArgs(SelectionArgs):
    """List what is wrong now, since when, and who takes care of it; or the alerts of a time in the past."""

    period: Annotated[Period | None, Arg(help=f"past alerts: {TIME_RANGE_EXAMPLES}", metavar="7d")] = None


class AlertsHereArgs(ChangeArgs, SelectionArgs):
    """Post alerts to this channel: one message for each problem, edited until it is over."""

    least: Annotated[
        Literal["critical", "warning"], Arg(help="`critical` leaves out all that still works", metavar="critical")
    ] = "warning"
    mention: Annotated[str, Opt(help="a group of the policy that critical alerts notify", metavar="group")] = ""


class AlertsOffArgs(ChangeArgs, EndingArgs):
    """Post no more alerts to this channel: of a place, of an app, or by labels."""

    scope: Annotated[Literal["all"] | None, Arg(help="also those of the cluster's other namespaces", metavar="all")] = (
        None
    )


@query(
    "alerts",
    needs=(list_("namespaces"), *SNAPSHOT_RIGHTS),
    examples=("alerts", "alerts on prod", "alerts for myapp", "alerts 7d", "alerts yesterday"),
    then="alerts here",
    group="Monitoring",
    synonyms=("incidents", "incident", "outage", "alarms", "whats firing", "firing"),
    keywords=(Keywords("[{span}] [--for={app}]", ("alert alarm firing incident page outage",), rank=1130),),
)
async def alerts(ctx: Context, args: AlertsArgs) -> Reply:
    state, settings = await ctx.alerts.get_state(ctx.place.cluster), await ctx.alerts.list_settings()
    places = await _list_readable_places(ctx, state, settings)
    names_causes = may_read_all(ctx, Place(state.cluster, ""))
    if args.period:
        reply = render_past_alerts(
            state, args.period, ctx.place, places, args.selection, ctx.now, names_causes=names_causes
        )
        return reply if ctx.place in places else reply.plus(_ONLY_READABLE)
    incidents = [
        incident
        for incident in state.incidents
        if incident.resolved is None and list_selected_subjects(incident, places, args.selection)
    ]
    incidents.sort(key=lambda incident: (-incident.severity, incident.since, incident.id))
    acknowledgements = {incident.id: find_acknowledgement(incident, settings) for incident in incidents}
    related = await _drop_settings_of_others(ctx, settings, args.selection)
    silences = [setting for setting in related if isinstance(setting, Silence)]
    rows = [
        _build_row(ctx, incident, places, args.selection, settings, names_cause=names_causes) for incident in incidents
    ]
    app_labels = {"", *ctx.subject_labels, *(incident.subject.label for incident in incidents)}
    visible_silences = [
        silence
        for silence in silences
        if _is_inside(silence.place, places) and (not args.app or silence.label in app_labels)
    ]
    ignored_rules = [
        setting for setting in related if isinstance(setting, IgnoredRule) and _applies_to(setting.place, places)
    ]
    is_quiet = state.first_observed is not None and not incidents
    unalerted = await _list_unalerted_problems(ctx, settings, args.selection) if is_quiet else ()
    unacknowledged = [
        incident
        for incident in incidents
        if not acknowledgements[incident.id] and (names_causes or _is_inside(incident.subject.place, places))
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
        *(
            Button(
                f"Unignore {setting.rule} {setting.selection.app or setting.selection.selector}".strip(),
                build_unignore_line(setting),
            )
            for setting in ignored_rules[:_MAX_BUTTONS]
        ),
    )
    parts: tuple[Part, ...] = (
        *(Note(incident.main.sentence, Tone.WARN) for incident in incidents if incident.main.rule == UNREACHABLE),
        *(listing(("Id", "What", "Problem", "Since", "State"), rows, "Name a namespace to see fewer.") if rows else ()),
        *((Bullets("Problems that are no alert here yet", unalerted),) if unalerted else ()),
        *(_describe_silence(ctx, silence) for silence in visible_silences),
        *(_describe_ignored_rule(ctx, setting) for setting in ignored_rules),
        *_describe_subscriptions(ctx, settings),
        *(() if ctx.place in places else (_ONLY_READABLE,)),
        *((Buttons(buttons),) if buttons else ()),
    )
    if state.first_observed is None:
        return Reply(f"I have not looked at {state.cluster} for alerts yet.", parts=parts, place=str(ctx.place))
    worst = max((incident.severity for incident in incidents), default=None)
    critical = sum(incident.severity is Severity.CRITICAL for incident in incidents)
    scope = f"{'for' if args.app else 'in'} {args.selection.describe(ctx.place)}"
    headline = f"{pluralize(len(incidents), 'open alert')} {scope}" if incidents else f"There is no open alert {scope}"
    tone = Tone.BAD if worst is Severity.CRITICAL else Tone.WARN if incidents or unalerted else Tone.GOOD
    return Reply(f"{headline}{f', {critical} critical' if critical else ''}.", tone, parts, str(ctx.place))


@action(
    "alerts here",
    risk=Risk.LOW,
    needs=(list_("namespaces"), *FIND),
    examples=(
        "alerts here",
        "alerts here for myapp",
        "alerts here -l team=payments",
        "alerts here critical on prod",
        "alerts here critical in shop --mention oncall",
    ),
    group="Monitoring",
    keywords=(
        Keywords(
            "critical [--app={app}] [--mention={person}]",
            (
                ("critical", "alert notification", "enable subscribe send post route channel here"),
                ("critical", "notify only"),
            ),
            rank=640,
        ),
        Keywords(
            "[--app={app}] [--mention={person}]",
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
    await ctx.services.workspace.require_postable(ctx.channel, ctx.actor.id)
    mention = await resolve_group(ctx, args.mention)
    name = build_route_id("alerts", ctx.channel, ctx.place, args.selection)
    routes = _list_channel_routes(await ctx.alerts.list_settings(), ctx.channel)
    current = next((route for route in routes if route.id == name), None)
    min_severity = Severity[args.least.upper()]
    if current and (current.min_severity, current.mention, current.paused) == (min_severity, mention, ""):
        return Plan(f"This channel gets {_describe_route(current)} already", (), Risk.LOW)
    new = AlertRoute(name, ctx.place, ctx.actor, ctx.now, ctx.channel, min_severity, mention, selection=args.selection)
    if current:
        new = replace(current, owner=ctx.actor, min_severity=min_severity, mention=mention, paused="")
    state = await ctx.alerts.get_state(ctx.place.cluster)
    now_open = [incident for incident in state.incidents if incident.resolved is None and new.matches(incident)]
    open_note = Note(f"{pluralize(len(now_open), 'alert')} of it {'is' if len(now_open) == 1 else 'are'} open now.")
    wider_notes = (
        Note(f"This channel also gets all {route.description}. To get fewer: `{build_off_line(route)}`.")
        for route in routes
        if new.selection
        and not (route.selection or route.paused or route.declared)
        and _is_inside(new.place, [route.place])
    )
    return Plan(
        summary=f"Post {_describe_route(new)} to this channel",
        steps=(build_put_write(new, current),),
        risk=Risk.LOW,
        notes=(*((open_note,) if now_open else ()), *wider_notes, *await note_unmatched_labels(ctx, args.selection)),
        done=f"This channel gets {_describe_route(new)}",
        undo=build_route_line(current) if current and not current.paused else build_off_line(new),
    )


@action(
    "alerts off",
    risk=Risk.LOW,
    needs=(list_("namespaces"),),
    examples=("alerts off", "alerts off for myapp", "alerts off -l team=payments", "alerts off all on prod"),
    group="Monitoring",
    keywords=(Keywords("[--for={app}]", (("alert notification", "off disable stop unsubscribe"),), rank=630),),
    fillers=("post",),
)
async def off(ctx: Context, args: AlertsOffArgs) -> Plan:
    """Without an app or labels, it ends all routes of the place."""
    routes = _list_channel_routes(await ctx.alerts.list_settings(), ctx.channel)
    meant = [route for route in routes if _is_meant(route, ctx.place, args)]
    ended = [route for route in meant if not route.declared]
    if not ended:
        if meant:
            raise Refused(
                "These alerts are declared in the policy's file and cannot be changed here.",
                hint=f"An owner of the policy can change them there, under `channels`, `{ctx.channel}`.",
            )
        message = f"This channel gets no alerts of {args.selection.describe(ctx.place)}"
        if not routes:
            return Plan(message, (), Risk.LOW)
        choices = [
            Choice(route.selection.describe(route.place).replace("`", ""), build_off_line(route))
            for route in routes
            if not route.declared
        ]
        if args.selection:
            message = f"This channel has no subscription just for {args.selection.describe(ctx.place)}"
        gets = f"It gets {' and '.join(route.description for route in routes)}."
        raise NotFound(f"{message}.", hint=f"{gets} Which do you mean?" if choices else gets, choices=choices)
    description = " and ".join(route.description for route in ended)
    owners = sorted({f"@{route.owner.name}" for route in ended if route.owner.id != ctx.actor.id})
    left = [route.description for route in routes if route not in ended and not route.paused]
    lines = [build_route_line(route) for route in ended]
    notes = (
        f"They were set up by {' and '.join(owners)}." if owners else "",
        f"This channel still gets {' and '.join(left)}." if left else "",
        f"To get them again: {join_names(lines)}." if len(lines) > 1 else "",
    )
    return Plan(
        summary=f"Post no more {description} to this channel",
        steps=tuple(map(build_delete_write, ended)),
        risk=Risk.LOW,
        notes=tuple(Note(text) for text in notes if text),
        done=f"This channel gets no more {description}",
        undo=lines[0] if len(lines) == 1 else "",
    )


def _is_meant(route: AlertRoute, place: Place, args: AlertsOffArgs) -> bool:
    """An app is looked for in the whole cluster unless the line names a place, as `alerts here` does."""
    anywhere = args.scope == "all" or (args.for_ is not None and not args.where)
    at_place = route.place.cluster == place.cluster if anywhere else route.place == place
    return at_place and args.id in ("", route.id) and (not args.selection or args.selection == route.selection)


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
    known_alerts: tuple[Incident | PastAlert, ...] = (*state.incidents, *state.past)
    candidates = {
        subject.place
        for alert in known_alerts
        for subject in (alert.subject, *alert.affects)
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
    selection: Selection,
    settings: Sequence[Setting],
    *,
    names_cause: bool,
) -> tuple[str, ...]:
    subjects = list_selected_subjects(incident, places, selection)
    label = name_alert(incident, subjects, ctx.place, names_cause=names_cause)
    silence = find_silence(incident, subjects, settings, ctx.now)
    states = [incident.severity.name.lower(), *(("recovering",) if incident.healthy_since else ())]
    if acknowledgement := find_acknowledgement(incident, settings):
        states.append(f"acknowledged by @{acknowledgement.owner.name}")
    if silence:
        states.append(f"silent until {format_time(silence.until, parse_zone(ctx.zone or _UTC), ctx.now)}")
    return (incident.id, label, incident.main.title, format_age(incident.since, ctx.now), ", ".join(states))


def _is_inside(place: Place, places: Sequence[Place]) -> bool:
    return any(place.cluster == scope.cluster and scope.namespace in ("", place.namespace) for scope in places)


def _applies_to(place: Place, places: Sequence[Place]) -> bool:
    """Tell whether a setting of a place has an effect in one of these."""
    return _is_inside(place, places) or any(_is_inside(scope, [place]) for scope in places)


async def _drop_settings_of_others(
    ctx: Context, settings: Sequence[Setting], selection: Selection
) -> Sequence[Setting]:
    """Leave out the silences and ignored rules that are known to concern only workloads outside a selection."""
    if not selection or not any(isinstance(setting, Silence | IgnoredRule) for setting in settings):
        return settings
    try:
        async with asyncio.timeout(_LOOK_TIMEOUT):
            workloads = await ctx.reader.workloads.list(ctx.namespace)
    except (Unavailable, Forbidden, TimeoutError):
        return settings
    tagged = [(workload, build_workload_tags(workload)) for workload in workloads]

    def is_of_others(setting: Setting) -> bool:
        concerned = [
            tags
            for workload, tags in tagged
            if (isinstance(setting, Silence) and (setting.place, setting.label) == (workload.place, workload.label))
            or (isinstance(setting, IgnoredRule) and setting.selection and setting.selection.matches(tags))
        ]
        return bool(concerned) and not any(map(selection.matches, concerned))

    return [setting for setting in settings if not is_of_others(setting)]


async def _list_unalerted_problems(ctx: Context, settings: Sequence[Setting], selection: Selection) -> tuple[str, ...]:
    """Return the problems that a digest would name now, so that "no open alert" never hides one of them."""
    try:
        async with asyncio.timeout(_LOOK_TIMEOUT):
            snapshot = await read_snapshot(ctx.reader, ctx.namespace)
    except (Unavailable, Forbidden, TimeoutError):
        return ()
    assessment, tags = assess_with_settings(snapshot, ctx.now, settings).assessment, TagIndex(snapshot, ctx.now)
    groups = [group for group in group_problems(assessment) if group.severity > Severity.INFO]
    lines = [
        f"`{_format_label(ctx, problem.subject.place, problem.subject.label)}`: {problem.title}"
        for problem in (*(group.main for group in groups), *find_new_problems(assessment, groups))
        if any(map(selection.matches, tags.list_tags(problem.subject)))
    ]
    return (*lines[:_MAX_PROBLEMS], *((f"and {len(lines) - _MAX_PROBLEMS} more",) if lines[_MAX_PROBLEMS:] else ()))


def _format_label(ctx: Context, place: Place, label: str) -> str:
    return label if ctx.place.namespace or not place.namespace else f"{place.namespace} {label}"


def _describe_ignored_rule(ctx: Context, setting: IgnoredRule) -> Note:
    until = format_time(setting.until, parse_zone(ctx.zone or _UTC), ctx.now)
    return Note(f"{setting.description} is ignored until {until} by @{setting.owner.name}: {setting.reason}")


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
            pause = f"This channel gets {_describe_route(route)} no more: {route.paused}"
            yield Note(f"{pause} This may have changed since. `{build_route_line(route)}` restarts them.", Tone.WARN)
    if descriptions := [_describe_route(route) for route in routes if not route.paused]:
        yield Note(f"This channel gets {' and '.join(descriptions)}.")
    elif not routes:
        yield Note(f"`{ctx.prefix} alerts here` posts new ones to this channel.")


def _list_channel_routes(settings: Sequence[Setting], channel: str) -> list[AlertRoute]:
    return [setting for setting in settings if isinstance(setting, AlertRoute) and setting.channel == channel]


def _describe_route(route: AlertRoute) -> str:
    """`critical alerts of dev/shop`, `alerts of prod`."""
    notified = f", critical ones with a mention of {route.mention}" if route.mention else ""
    return f"{route.description}{notified}"
