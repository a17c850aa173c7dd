"""`apps`: what runs at a place; `app`: the card of one app."""

import asyncio
from collections import Counter
from collections.abc import Iterable, Sequence
from datetime import timedelta
from itertools import groupby
from operator import attrgetter
from typing import Final

from bot.core.apps import group_into_apps, list_app_aliases
from bot.core.args import AppArgs, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot, take_snapshot
from bot.core.following.messages import describe_cause
from bot.core.health.owner_lookup import list_other_owners
from bot.core.ledger import ActionRecord
from bot.core.listing import ROWS, listing, pluralize
from bot.core.lock_notes import describe_locks, list_active_locks
from bot.core.objects.events import list_workload_events
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import Place
from bot.core.pod import Event, PodOwner
from bot.core.reply import Button, Buttons, Note, Part, Reply, Table, Text, Tone, fields
from bot.core.rights import FIND, PODS, REVISIONS, explain_unlisted
from bot.core.rollouts.app_state import (
    LastChange,
    WorkloadHealth,
    assess_app,
    assess_workload,
    find_last_change,
    find_main_container,
    format_app_version,
    format_ready_count,
)
from bot.core.rollouts.change_warnings import warn_of_held_rollout
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.durations import format_age, format_ago
from bot.core.text.suggest import join_names
from bot.core.undo.exact_option import find_named_revision, write_serving_line
from bot.core.undo.recent_changes import write_change_undo_line
from bot.core.unread import collect_unread
from bot.core.workload import App, Autoscaler, Workload, WorkloadKind

_MAX_BUTTONS: Final = 4
_NAMESPACE: Final = attrgetter("ref.namespace")
_MAX_EXAMINED: Final = 5
_RECENT: Final = timedelta(hours=1)
"""As long as a cluster remembers events."""


class AppsArgs(WidePlaceArgs):
    """List the apps: version, ready pods, health."""


@query(
    "apps",
    needs=(*FIND, *REVISIONS, *PODS),
    examples=("apps", "apps in shop", "apps -A"),
    group="Troubleshoot",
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
    kinds: list[WorkloadKind] = []
    with collect_unread() as unread:
        workloads = await ctx.reader.workloads.list(ctx.namespace, manifest_if=_is_unhealthy, on_listed=kinds.append)
    app_list = _group_into_apps(workloads)
    reads = PermittedReads()
    if refusal := await explain_unlisted(ctx.reader, workloads, ctx.namespace or "", unread, kinds):
        reads.add(refusal)
    others = await list_other_owners(ctx.reader, ctx.namespace) if ctx.namespace else ()
    if others and not app_list:
        return _add_other_owners(ctx, Reply("", parts=reads.notes, place=str(ctx.place)), others)
    if not app_list:
        return await _reply_no_apps(ctx, reads)
    healths = [assess_app(app) for app in app_list]
    unhealthy = (
        workload
        for app, state in zip(app_list, healths, strict=True)
        if state is not WorkloadHealth.UP
        for workload in app.workloads
    )
    if stuck := _list_stuck_uids(await _take_snapshots(ctx, unhealthy, reads)):
        healths = [assess_app(app, stuck) for app in app_list]
    # The ledger has what managedFields lack: the person, and the time of a scale.
    edits = [find_last_change(app, await _read_last_changes(ctx, app)) for app in app_list[:ROWS]]
    edits += [find_last_change(app, ()) for app in app_list[ROWS:]]
    everywhere = ctx.namespace is None
    rows = [
        (
            *((app.place.namespace,) if everywhere else ()),
            app.name,
            format_app_version(app),
            format_ready_count(app),
            state.label,
            format_age(edit.at, ctx.now) if edit else "",
        )
        for app, state, edit in zip(app_list[:ROWS], healths, edits, strict=False)
    ]
    columns = ("App", "Version", "Ready", "State", "Changed")
    parts = listing(
        ("Namespace", *columns) if everywhere else columns,
        rows,
        "Name a namespace: `apps in shop`.",
        total=len(app_list),
    )
    unhealthy_apps = [app for app, state in zip(app_list, healths, strict=True) if not state.is_ok]
    buttons = tuple(
        Button(app.name, f"app {app.name} {_format_place_options(app.place)}") for app in unhealthy_apps[:_MAX_BUTTONS]
    )
    newest = "" if unhealthy_apps else _describe_newest_change(ctx, app_list, edits)
    reply = Reply(
        _build_headline(ctx, healths, unhealthy_apps, stuck, complete=not (reads.notes or _list_unready(others)))
        + newest,
        Tone.WARN if unhealthy_apps else Tone.PLAIN if reads.notes else Tone.GOOD,
        (*parts, *reads.notes, *((Buttons(buttons),) if buttons else ())),
        str(ctx.place),
    )
    return _add_other_owners(ctx, reply, others) if others else reply


def _list_unready(owners: Sequence[PodOwner]) -> list[PodOwner]:
    return [owner for owner in owners if not all(pod.ready for pod in owner.pods)]


def _add_other_owners(ctx: Context, reply: Reply, owners: Sequence[PodOwner]) -> Reply:
    """Add what runs at the place besides apps, those with pods that are not ready first."""
    unready = _list_unready(owners)
    ordered = [*unready, *(owner for owner in owners if owner not in unready)]
    rows = [(owner.label, f"{sum(pod.ready for pod in owner.pods)}/{len(owner.pods)}") for owner in ordered[:ROWS]]
    trouble = f", {len(unready)} with pods that are not ready" if unready else ""
    count = pluralize(len(owners), "workload")
    lead = f"{reply.headline} Also here: {count}" if reply.headline else f"{ctx.place.namespace}: {count}"
    parts = (
        *(part for part in reply.parts if not isinstance(part, Buttons)),
        *listing(("Other workload", "Ready"), rows, "`pods` lists their pods.", total=len(owners)),
        Note(f"`{ctx.prefix} why {ordered[0].label}` tells how it is doing."),
        *(part for part in reply.parts if isinstance(part, Buttons)),
    )
    return Reply(f"{lead} of another kind{trouble}.", Tone.WARN if unready else reply.tone, parts, reply.place)


class AppCardArgs(AppArgs):
    """Show one app: version, health, last change, owner."""


@query(
    "app",
    needs=(*FIND, *REVISIONS, *PODS, list_("horizontalpodautoscalers.autoscaling")),
    examples=("app myapp",),
    group="Troubleshoot",
    synonyms=("where is", "open"),
    keywords=(Keywords("{app}", ("own owner about detail info",), rank=1200),),
)
async def card(ctx: Context, args: AppCardArgs) -> Reply:
    app = ctx.app
    reads = PermittedReads()
    # Events are the most expensive read, and a warning that was overcome is no news.
    unhealthy = app.workloads if assess_app(app) is not WorkloadHealth.UP else ()
    scalers, events, changes, snapshots = await asyncio.gather(
        asyncio.gather(*(reads.get(ctx.reader.workloads.find_autoscaler(each), None) for each in app.workloads)),
        reads.get(list_workload_events(ctx.reader, ctx.place.namespace, unhealthy, reads, warnings=True), ()),
        _read_last_changes(ctx, app),
        _take_snapshots(ctx, app.workloads, reads),
    )
    change = find_last_change(app, changes)
    images = dict.fromkeys(find_main_container(workload, app.name).image for workload in app.workloads)
    detail_fields = fields(
        [
            ("Changed", change.describe(ctx.now) if change else None),
            ("Image", "\n".join(images)),
            ("Autoscaler", "\n".join(_describe_autoscaler(scaler) for scaler in scalers if scaler)),
            ("Owned by", ", ".join(dict.fromkeys(_list_owners(app)))),
        ]
    )
    stuck = _list_stuck_uids(snapshots)
    state = assess_app(app, stuck)
    explained = {snapshot.cause.fault.pod for snapshot in snapshots.values() if snapshot.cause}
    warning = (
        ()
        if stuck
        else _describe_newest_warning(ctx, state, [event for event in events if event.name not in explained])
    )
    buttons = _build_buttons(
        ctx, args, state, change, [snapshot for snapshot in snapshots.values() if snapshot.serving_text]
    )
    names = [name for workload in app.workloads for name in list_app_aliases(workload)]
    locks = describe_locks(ctx, await list_active_locks(ctx, app.place, names))
    parts = (
        detail_fields,
        *_build_workload_table(app, stuck),
        *_describe_faults(ctx, app, snapshots),
        *warning,
        *locks,
        *reads.notes,
        buttons,
    )
    # Of several workloads the headline is about the one in trouble.
    headline_app = app if state.is_ok else App(app.name, app.place, (_find_worst_workload(app, stuck),))
    serving = [
        snapshots[workload.uid].serving_text
        for workload in headline_app.workloads
        if workload.uid in snapshots and snapshots[workload.uid].serving_text
    ]
    numbers = (
        f"{format_app_version(headline_app)}; {serving[0]}"
        if serving
        else f"{format_app_version(headline_app)}, {format_ready_count(headline_app)} ready"
    )
    subject = app.name if state.is_ok else _format_unhealthy_name(app, stuck)
    return Reply(f"{subject} is {state.label}: {numbers}.", state.tone, parts, str(app.place))


def _group_into_apps(workloads: Iterable[Workload]) -> tuple[App, ...]:
    groups = (list(members) for _, members in groupby(sorted(workloads, key=_NAMESPACE), _NAMESPACE))
    return tuple(app for group in groups for app in group_into_apps(group[0].place, group))


def _is_unhealthy(workload: Workload) -> bool:
    """Whether a workload is examined for faults, which needs its manifest."""
    return assess_workload(workload) >= WorkloadHealth.PAUSED


async def _reply_no_apps(ctx: Context, reads: PermittedReads) -> Reply:
    """Reply that the place has no apps, and point to namespaces that do."""
    elsewhere = (
        await PermittedReads().get(ctx.reader.workloads.list(None, manifest_if=lambda _: False), ())
        if ctx.namespace
        else ()
    )
    counts = Counter(app.place.namespace for app in _group_into_apps(elsewhere)).most_common(_MAX_BUTTONS)
    if not counts:
        return Reply(
            f"There are no apps in {ctx.place} that you may see.",
            parts=(*reads.notes, Text("`whoami` tells what you may see.")),
        )
    buttons = tuple(
        Button(f"{namespace} ({count})", f"apps {_format_place_options(Place(ctx.place.cluster, namespace))}")
        for namespace, count in counts
    )
    return Reply(
        f"There are no apps in {ctx.place}{' that you may see' if reads.notes else ''}. "
        f"Elsewhere on {ctx.place.cluster} there are.",
        parts=(*reads.notes, Buttons(buttons)),
    )


def _format_unhealthy_name(app: App, stuck: list[str]) -> str:
    """The app, or of several workloads the one that is in trouble."""
    if len(app.workloads) == 1:
        return app.name
    return f"{app.name} ({_find_worst_workload(app, stuck).label})"


def _find_worst_workload(app: App, stuck: list[str]) -> Workload:
    return max(app.workloads, key=lambda workload: (workload.uid in stuck, assess_workload(workload)))


def _build_headline(
    ctx: Context, healths: list[WorkloadHealth], unhealthy_apps: list[App], stuck: list[str], *, complete: bool
) -> str:
    """`complete`: all apps and their pods were seen, so that the place may be called fine."""
    place_text = ctx.place.namespace or ctx.place.cluster
    count = pluralize(len(healths), "app")
    if unhealthy_apps:
        names = join_names([_format_unhealthy_name(app, stuck) for app in unhealthy_apps[:_MAX_BUTTONS]])
        return f"{place_text}: {len(unhealthy_apps)} of {count} in trouble: {names}."
    up = " up" if all(state is WorkloadHealth.UP for state in healths) else ""
    place_text = f"{place_text} is fine" if complete else place_text
    return f"{place_text}: {count}{up}."


def _describe_newest_change(ctx: Context, app_list: tuple[App, ...], edits: Sequence[LastChange | None]) -> str:
    """Return the sentence that follows the headline of a healthy place, or ""."""
    changed = [(edit, app) for app, edit in zip(app_list, edits, strict=True) if edit]
    if not changed:
        return ""
    change, newest = max(changed, key=lambda pair: pair[0].at)
    description = change.summary or newest.name  # what another tool changed is not known: it may not be the version
    return f" Last change: {description}, {change.describe_origin(ctx.now)}."


async def _take_snapshots(
    ctx: Context, workloads: Iterable[Workload], reads: PermittedReads
) -> dict[str, RolloutSnapshot]:
    """Take snapshots of the unhealthy workloads, by uid.

    Pods show a fault long before the progress deadline passes, and show which version still serves.
    """
    unhealthy = [workload for workload in workloads if _is_unhealthy(workload)][:_MAX_EXAMINED]
    snapshots = await asyncio.gather(
        *(
            reads.get(take_snapshot(ctx.reader, workload, now=ctx.now, since=ctx.now - _RECENT, reads=reads), None)
            for workload in unhealthy
        )
    )
    return {snapshot.workload.uid: snapshot for snapshot in snapshots if snapshot}


def _list_stuck_uids(snapshots: dict[str, RolloutSnapshot]) -> list[str]:
    return [uid for uid, snapshot in snapshots.items() if snapshot.cause and snapshot.cause.certain]


async def _read_last_changes(ctx: Context, app: App) -> list[ActionRecord]:
    per_workload = await asyncio.gather(
        *(ctx.ledger.list_changes(workload.ref, newest=1) for workload in app.workloads)
    )
    return [action for members in per_workload for action in members]


def _describe_autoscaler(scaler: Autoscaler) -> str:
    return (
        f"{scaler.name}: {scaler.minimum} to {scaler.maximum} replicas, {scaler.current} now, {scaler.desired} wanted"
    )


def _list_owners(app: App) -> list[str]:
    return [f"{each.owner.tool} ({each.owner.name})" for each in app.workloads if each.owner]


def _build_workload_table(app: App, stuck: list[str]) -> tuple[Part, ...]:
    """A row each, where the app is more than one."""
    if len(app.workloads) == 1:
        return ()
    singles = [App(app.name, app.place, (workload,)) for workload in app.workloads]
    rows = tuple(
        (
            single.workloads[0].label,
            format_app_version(single),
            format_ready_count(single),
            assess_app(single, stuck).label,
        )
        for single in singles
    )
    return (Table(("Workload", "Version", "Ready", "State"), rows),)


def _describe_faults(ctx: Context, app: App, snapshots: dict[str, RolloutSnapshot]) -> tuple[Part, ...]:
    """What is the matter: the first cause in full, others by name; where no cause is known, kubectl's sentence."""
    full: tuple[Part, ...] = ()
    notes: list[Part] = []
    for workload in app.workloads:
        cause = snapshots[workload.uid].cause if workload.uid in snapshots else None
        if cause is not None and not full:
            full = describe_cause(cause)
        elif cause is not None:
            notes.append(Note(f"{workload.label}: {cause.fault.title}", Tone.BAD))
        elif (state := assess_workload(workload)) in (WorkloadHealth.PAUSED, WorkloadHealth.OUTDATED):
            notes += warn_of_held_rollout(workload, ctx.prefix)
        elif state not in (WorkloadHealth.UP, WorkloadHealth.STOPPED):
            notes.append(Note(f"{workload.label}: {compute_rollout_status(workload).message}", state.tone))
    return (*full, *notes)


def _describe_newest_warning(ctx: Context, state: WorkloadHealth, warnings: Sequence[Event]) -> tuple[Part, ...]:
    if not warnings:
        return ()
    newest = warnings[-1]
    description = f"{newest.kind.lower()}/{newest.name} {newest.reason}, {format_ago(newest.last, ctx.now)}"
    text = f"{description}: {newest.message}"
    # Old warnings do not matter once the app is healthy again.
    return (Note(text, Tone.PLAIN if state.is_ok else Tone.WARN),)


def _build_buttons(
    ctx: Context,
    args: AppCardArgs,
    state: WorkloadHealth,
    change: LastChange | None,
    serving: Sequence[RolloutSnapshot],
) -> Buttons:
    place_options = ctx.at()
    paused = [workload for workload in ctx.app.workloads if workload.paused]
    return Buttons(
        (
            Button("Deploy…", f"deploy {args.app} {place_options}"),
            Button("Logs", f"logs {args.app} {place_options}"),
            *(Button("Resume", f"rollout resume {workload.label} {place_options}") for workload in paused[:1]),
            *(() if paused else (_build_undo_button(ctx, args, state, change, serving),)),
            Button("Status", f"status {args.app} {place_options}"),
        )
    )


def _build_undo_button(
    ctx: Context,
    args: AppCardArgs,
    state: WorkloadHealth,
    change: LastChange | None,
    serving: Sequence[RolloutSnapshot],
) -> Button:
    """Return the Undo button: to the version that still serves, else for the card's change.

    For a healthy app it asks for confirmation.
    """
    action = change.action if change else None
    question = f"Put {args.app} in {ctx.place} back to the version before?"
    if any(map(find_named_revision, serving)):
        return Button("Undo", write_serving_line(str(args.app), serving, ctx.at()), ask=question if state.is_ok else "")
    if change and action and action.previous_values:
        question = f"Take back what {change.author} did: {change.summary}?"
    return Button("Undo", write_change_undo_line(str(args.app), action, ctx.at()), ask=question if state.is_ok else "")


def _format_place_options(place: Place) -> str:
    return f"--cluster {place.cluster} -n {place.namespace}"
