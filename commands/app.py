"""`apps`: what runs at a place; `app`: the card of one app."""

import asyncio
from collections import Counter
from collections.abc import Iterable, Sequence
from datetime import timedelta
from itertools import groupby
from operator import attrgetter
from typing import Final

from bot.core.apps import app_names, apps_of
from bot.core.args import AppArgs, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.ledger import ActionRecord
from bot.core.listing import ROWS, counted, listing
from bot.core.objects.events import events_of
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import Place
from bot.core.pod import Event
from bot.core.reply import Button, Buttons, Note, Part, Reply, Table, Text, Tone, fields
from bot.core.rights import FIND, PODS, REVISIONS, explain_unlisted
from bot.core.rollouts.app_state import (
    Health,
    LastChange,
    app_health,
    health,
    last_change,
    main_container,
    ready,
    version,
    versions,
)
from bot.core.rollouts.change_warnings import held
from bot.core.rollouts.exact_undo import find_named_revision, write_serving_line
from bot.core.rollouts.lock_notes import describe_locks, list_active_locks
from bot.core.rollouts.messages import cause_parts
from bot.core.rollouts.recent_changes import undo_line
from bot.core.rollouts.snapshot import RolloutSnapshot, take_snapshot
from bot.core.rollouts.status import status
from bot.core.text.durations import age, ago
from bot.core.text.suggest import listed
from bot.core.unread import collect_unread
from bot.core.workload import App, Autoscaler, Kind, Workload

_MOST_BUTTONS: Final = 4
_NAMESPACE: Final = attrgetter("ref.namespace")
_MOST_EXAMINED: Final = 5
_RECENT: Final = timedelta(hours=1)
"""As long as a cluster remembers events."""


class AppsArgs(WidePlaceArgs):
    """List the apps: version, ready pods, health."""


@query(
    "apps",
    needs=(*FIND, *REVISIONS, *PODS),
    examples=("apps", "apps in shop", "apps -A"),
    synonyms=(
        "what is deployed",
        "whats deployed",
        "what's deployed",
        "applications",
        "what is running",
        "what's running",
        "whats running",
        "deployments",
        "list",
    ),
    keywords=(Keywords("", ("app application service everything workload",), rank=1220),),
)
async def apps(ctx: Context, args: AppsArgs) -> Reply:
    kinds: list[Kind] = []
    with collect_unread() as unread:
        workloads = await ctx.reader.workloads.list(ctx.namespace, manifest_if=_unwell, on_listed=kinds.append)
    found = _apps(workloads)
    reads = PermittedReads()
    if refusal := await explain_unlisted(ctx.reader, workloads, ctx.namespace or "", unread, kinds):
        reads.add(refusal)
    if not found:
        return await _none(ctx, reads)
    healths = [app_health(app) for app in found]
    unwell = (one for app, how in zip(found, healths, strict=True) if how is not Health.UP for one in app.workloads)
    if stuck := _stuck(await _sights(ctx, unwell, reads)):
        healths = [app_health(app, stuck) for app in found]
    edits = [last_change(app, ()) for app in found]
    everywhere = ctx.namespace is None
    rows = [
        (
            *((app.place.namespace,) if everywhere else ()),
            app.name,
            version(app),
            ready(app),
            how.word,
            age(edit.at, ctx.now) if edit else "",
        )
        for app, how, edit in zip(found[:ROWS], healths, edits, strict=False)
    ]
    columns = ("App", "Version", "Ready", "State", "Changed")
    parts = listing(
        ("Namespace", *columns) if everywhere else columns, rows, "Name a namespace: `apps in shop`.", total=len(found)
    )
    troubled = [app for app, how in zip(found, healths, strict=True) if not how.fine]
    buttons = tuple(Button(app.name, f"app {app.name} {_at(app.place)}") for app in troubled[:_MOST_BUTTONS])
    newest = "" if troubled else await _newest_change(ctx, found, edits)
    return Reply(
        _headline(ctx, healths, troubled, stuck, whole=not reads.notes) + newest,
        Tone.WARN if troubled else Tone.PLAIN if reads.notes else Tone.GOOD,
        (*parts, *reads.notes, *((Buttons(buttons),) if buttons else ())),
        str(ctx.place),
    )


class AppCardArgs(AppArgs):
    """Show one app: version, health, last change, owner."""


@query(
    "app",
    needs=(*FIND, *REVISIONS, *PODS, list_("horizontalpodautoscalers.autoscaling")),
    examples=("app myapp",),
    synonyms=("where is", "open"),
    keywords=(Keywords("{app}", ("own owner about detail info",), rank=1200),),
)
async def card(ctx: Context, args: AppCardArgs) -> Reply:
    app = ctx.app
    reads = PermittedReads()
    # Events are the most expensive read, and a warning that was overcome is no news.
    unwell = app.workloads if app_health(app) is not Health.UP else ()
    scalers, events, changes, sights = await asyncio.gather(
        asyncio.gather(*(reads.get(ctx.reader.workloads.autoscaler(each), None) for each in app.workloads)),
        reads.get(events_of(ctx.reader, ctx.place.namespace, unwell, reads, warnings=True), ()),
        _changes(ctx, app),
        _sights(ctx, app.workloads, reads),
    )
    change = last_change(app, changes)
    images = dict.fromkeys(main_container(workload, app.name).image for workload in app.workloads)
    facts = fields(
        [
            ("Changed", change.words(ctx.now) if change else None),
            ("Image", "\n".join(images)),
            ("Autoscaler", "\n".join(_bounds(scaler) for scaler in scalers if scaler)),
            ("Owned by", ", ".join(dict.fromkeys(_owners(app)))),
        ]
    )
    stuck = _stuck(sights)
    how = app_health(app, stuck)
    explained = {sight.cause.fault.pod for sight in sights.values() if sight.cause}
    warning = () if stuck else _warning(ctx, how, [event for event in events if event.name not in explained])
    buttons = _buttons(ctx, args, how, change, [snapshot for snapshot in sights.values() if snapshot.serving])
    names = [name for workload in app.workloads for name in app_names(workload)]
    locks = describe_locks(ctx, await list_active_locks(ctx, app.place, names))
    parts = (facts, *_workloads(app, stuck), *_words(ctx, app, sights), *warning, *locks, *reads.notes, buttons)
    # Of several workloads the headline is about the one in trouble.
    told = app if how.fine else App(app.name, app.place, (_worst(app, stuck),))
    serving = [sights[one.uid].serving for one in told.workloads if one.uid in sights and sights[one.uid].serving]
    numbers = f"{version(told)}; {serving[0]}" if serving else f"{version(told)}, {ready(told)} ready"
    subject = app.name if how.fine else _trouble(app, stuck)
    return Reply(f"{subject} is {how.word}: {numbers}.", how.tone, parts, str(app.place))


def _apps(workloads: Iterable[Workload]) -> tuple[App, ...]:
    groups = (list(some) for _, some in groupby(sorted(workloads, key=_NAMESPACE), _NAMESPACE))
    return tuple(app for group in groups for app in apps_of(group[0].place, group))


def _unwell(workload: Workload) -> bool:
    """Whether a workload is examined for faults, which needs its manifest."""
    return health(workload) >= Health.PAUSED


async def _none(ctx: Context, reads: PermittedReads) -> Reply:
    """Reply that the place has no apps, and point to namespaces that do."""
    elsewhere = (
        await PermittedReads().get(ctx.reader.workloads.list(None, manifest_if=lambda _: False), ())
        if ctx.namespace
        else ()
    )
    counts = Counter(app.place.namespace for app in _apps(elsewhere)).most_common(_MOST_BUTTONS)
    if not counts:
        return Reply(
            f"There are no apps in {ctx.place} that you may see.",
            parts=(*reads.notes, Text("`whoami` tells what you may see.")),
        )
    buttons = tuple(
        Button(f"{namespace} ({count})", f"apps {_at(Place(ctx.place.cluster, namespace))}")
        for namespace, count in counts
    )
    return Reply(
        f"There are no apps in {ctx.place}{' that you may see' if reads.notes else ''}. "
        f"Elsewhere on {ctx.place.cluster} there are.",
        parts=(*reads.notes, Buttons(buttons)),
    )


def _trouble(app: App, stuck: list[str]) -> str:
    """The app, or of several workloads the one that is in trouble."""
    if len(app.workloads) == 1:
        return app.name
    return f"{app.name} ({_worst(app, stuck).label})"


def _worst(app: App, stuck: list[str]) -> Workload:
    return max(app.workloads, key=lambda workload: (workload.uid in stuck, health(workload)))


def _headline(ctx: Context, healths: list[Health], troubled: list[App], stuck: list[str], *, whole: bool) -> str:
    """`whole`: all apps and their pods were seen, so that the place may be called fine."""
    where = ctx.place.namespace or ctx.place.cluster
    count = counted(len(healths), "app")
    if troubled:
        names = listed([_trouble(app, stuck) for app in troubled[:_MOST_BUTTONS]])
        return f"{where}: {len(troubled)} of {count} in trouble: {names}."
    up = " up" if all(how is Health.UP for how in healths) else ""
    where = f"{where} is fine" if whole else where
    return f"{where}: {count}{up}."


async def _newest_change(ctx: Context, found: tuple[App, ...], edits: Sequence[LastChange | None]) -> str:
    """Return the sentence that follows the headline of a healthy place, or ""."""
    changed = [(edit, app) for app, edit in zip(found, edits, strict=True) if edit]
    if not changed:
        return ""
    edit, newest = max(changed, key=lambda pair: pair[0].at)
    change = last_change(newest, await _changes(ctx, newest)) or edit
    # Of several versions the change brought one, and the table has them all.
    what = f"{newest.name} {version(newest)}" if len(versions(newest)) == 1 else newest.name
    return f" Last change: {what}, {change.when(ctx.now)}."


async def _sights(ctx: Context, workloads: Iterable[Workload], reads: PermittedReads) -> dict[str, RolloutSnapshot]:
    """Take snapshots of the unhealthy workloads, by uid.

    Pods show a fault long before the progress deadline passes, and show which version still serves.
    """
    unwell = [workload for workload in workloads if _unwell(workload)][:_MOST_EXAMINED]
    sights = await asyncio.gather(
        *(
            reads.get(take_snapshot(ctx.reader, workload, now=ctx.now, since=ctx.now - _RECENT, reads=reads), None)
            for workload in unwell
        )
    )
    return {sight.workload.uid: sight for sight in sights if sight}


def _stuck(sights: dict[str, RolloutSnapshot]) -> list[str]:
    return [uid for uid, sight in sights.items() if sight.cause and sight.cause.certain]


async def _changes(ctx: Context, app: App) -> list[ActionRecord]:
    found = await asyncio.gather(*(ctx.ledger.changes(workload.ref, newest=1) for workload in app.workloads))
    return [action for some in found for action in some]


def _bounds(scaler: Autoscaler) -> str:
    return (
        f"{scaler.name}: {scaler.minimum} to {scaler.maximum} replicas, {scaler.current} now, {scaler.desired} wanted"
    )


def _owners(app: App) -> list[str]:
    return [f"{each.owner.tool} ({each.owner.name})" for each in app.workloads if each.owner]


def _workloads(app: App, stuck: list[str]) -> tuple[Part, ...]:
    """A row each, where the app is more than one."""
    if len(app.workloads) == 1:
        return ()
    singles = [App(app.name, app.place, (workload,)) for workload in app.workloads]
    rows = tuple((one.workloads[0].label, version(one), ready(one), app_health(one, stuck).word) for one in singles)
    return (Table(("Workload", "Version", "Ready", "State"), rows),)


def _words(ctx: Context, app: App, sights: dict[str, RolloutSnapshot]) -> tuple[Part, ...]:
    """What is the matter: the first cause in full, others by name; where no cause is known, kubectl's sentence."""
    full: tuple[Part, ...] = ()
    notes: list[Part] = []
    for workload in app.workloads:
        cause = sights[workload.uid].cause if workload.uid in sights else None
        if cause is not None and not full:
            full = cause_parts(cause)
        elif cause is not None:
            notes.append(Note(f"{workload.label}: {cause.fault.title}", Tone.BAD))
        elif (how := health(workload)) in (Health.PAUSED, Health.OUTDATED):
            notes += held(workload, ctx.prefix)
        elif how not in (Health.UP, Health.STOPPED):
            notes.append(Note(f"{workload.label}: {status(workload).message}", how.tone))
    return (*full, *notes)


def _warning(ctx: Context, how: Health, warnings: Sequence[Event]) -> tuple[Part, ...]:
    if not warnings:
        return ()
    newest = warnings[-1]
    what = f"{newest.kind.lower()}/{newest.name} {newest.reason}, {ago(newest.last, ctx.now)}"
    text = f"{what}: {newest.message}"
    # Old warnings do not matter once the app is healthy again.
    return (Note(text, Tone.PLAIN if how.fine else Tone.WARN),)


def _buttons(
    ctx: Context, args: AppCardArgs, how: Health, change: LastChange | None, serving: Sequence[RolloutSnapshot]
) -> Buttons:
    at = ctx.at()
    paused = [workload for workload in ctx.app.workloads if workload.paused]
    return Buttons(
        (
            Button("Deploy…", f"deploy {args.app} {at}"),
            Button("Logs", f"logs {args.app} {at}"),
            *(Button("Resume", f"rollout resume {workload.label} {at}") for workload in paused[:1]),
            *(() if paused else (_undo(ctx, args, how, change, serving),)),
            Button("Status", f"status {args.app} {at}"),
        )
    )


def _undo(
    ctx: Context, args: AppCardArgs, how: Health, change: LastChange | None, serving: Sequence[RolloutSnapshot]
) -> Button:
    """Return the Undo button: to the version that still serves, else for the card's change.

    For a healthy app it asks for confirmation.
    """
    action = change.action if change else None
    ask = f"Put {args.app} in {ctx.place} back to the version before?"
    if any(map(find_named_revision, serving)):
        return Button("Undo", write_serving_line(str(args.app), serving, ctx.at()), ask=ask if how.fine else "")
    if change and action and action.former:
        ask = f"Take back what {change.who} did: {change.what}?"
    return Button("Undo", undo_line(str(args.app), action, ctx.at()), ask=ask if how.fine else "")


def _at(place: Place) -> str:
    return f"--cluster {place.cluster} -n {place.namespace}"
