"""`versions`: what runs where, over all clusters that a person may see."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Annotated

from bot.core.apps import group_into_apps, match_workloads
from bot.core.args import AppRef, Arg, Args, Name
from bot.core.cluster import Reader
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.errors import Forbidden, NotFound, SteersmanError
from bot.core.listing import listing, pluralize
from bot.core.objects.limited_roles import note_limited_clusters
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Part, Reply, Tone
from bot.core.rights import FIND, explain_unlisted
from bot.core.rollouts.app_state import (
    WorkloadHealth,
    assess_app,
    format_app_version,
    format_ready_count,
    list_app_versions,
)
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.core.unread import collect_unread
from bot.core.workload import App, Workload

_TIMEOUT_SECONDS = 10
"""For one cluster: the others are not to wait for a slow one."""
_MAX_BUTTONS = 4
_ABSENT = "-"
_UNKNOWN = "?"


class VersionsArgs(Args):
    """Compare what runs where, over all clusters."""

    name: Annotated[Name | None, Arg(help="only this app", metavar="app")] = None


@dataclass(frozen=True, slots=True)
class _ClusterApps:
    """The apps of one cluster.

    `incomplete_reason` says why there may be more, "" where these are all; `unreachable`: no answer.
    """

    apps: tuple[App, ...] = ()
    incomplete_reason: str = ""
    unreachable: bool = False


@query(
    "versions",
    needs=FIND,
    examples=("versions", "versions myapp"),
    group="Release",
    synonyms=(
        "version drift",
        "compare versions",
        "compare dev and prod",
        "compare prod and dev",
        "compare clusters",
        "which version",
        "what version",
        "version",
        "compare",
        "what version is",
        "which version is",
    ),
    keywords=(
        Keywords(
            "[{app}]",
            ("version tag build differ difference different diff drift compare vs behind same sync",),
            rank=880,
        ),
    ),
)
async def versions(ctx: Context, args: VersionsArgs) -> Reply:
    answers = await asyncio.gather(*(_read_cluster_apps(reader) for reader in ctx.everywhere))
    answers_by_cluster = {reader.cluster: answer for reader, answer in zip(ctx.everywhere, answers, strict=True)}
    apps = [app for answer in answers for app in answer.apps]
    notes = tuple(Note(answer.incomplete_reason, Tone.WARN) for answer in answers if answer.incomplete_reason)
    notes += note_limited_clusters(ctx, versions)
    place = ", ".join(answers_by_cluster)
    if args.name:
        instances = _find_apps_by_name(args.name, apps)
        if not instances:
            return _reply_unknown_app(args.name, apps, answers, notes, place)
        return Reply(
            _build_app_headline(args.name, instances, complete=not notes),
            _choose_tone(notes),
            (*_build_place_table(instances), *notes, *_build_app_buttons(instances)),
            place,
        )
    if not apps:
        return Reply("There is no app that you may see.", _choose_tone(notes), notes, place)
    rows, differing = _compare_clusters(
        apps,
        tuple(answers_by_cluster),
        frozenset(name for name, answer in answers_by_cluster.items() if answer.incomplete_reason),
    )
    everywhere = "where I could look" if notes else "everywhere"
    headline = (
        f"{pluralize(len(rows), 'app')} on {pluralize(sum(not answer.unreachable for answer in answers), 'cluster')}; "
        + (f"{differing} not the same everywhere." if differing else f"the same versions {everywhere}.")
    )
    parts = listing(("App", *answers_by_cluster), rows, "Name an app: `versions myapp`.")
    return Reply(headline, _choose_tone(notes), (*parts, *notes), place)


async def _read_cluster_apps(reader: Reader) -> _ClusterApps:
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            with collect_unread() as unread:
                workloads = await reader.workloads.list(None)
            refusal = await explain_unlisted(reader, workloads, "", unread)
    except TimeoutError:
        reason = f"no answer within {_TIMEOUT_SECONDS} s."
        return _ClusterApps(incomplete_reason=f"{reader.cluster} does not answer: {reason}", unreachable=True)
    except Forbidden as error:
        return _ClusterApps(incomplete_reason=f"{error.message} {error.hint}")
    except SteersmanError as error:
        return _ClusterApps(incomplete_reason=f"{reader.cluster} does not answer: {error.message}", unreachable=True)
    places = sorted({workload.place for workload in workloads})
    apps = tuple(app for place in places for app in group_into_apps(place, [w for w in workloads if w.place == place]))
    return _ClusterApps(apps, f"{refusal.message} {refusal.hint}".strip() if refusal else "")


def _find_apps_by_name(name: str, apps: Sequence[App]) -> list[App]:
    """What the card of this name shows, at every place: an app, a part of one, or a single workload."""
    workloads_by_place: dict[Place, list[Workload]] = {}
    for app in apps:
        workloads_by_place.setdefault(app.place, []).extend(app.workloads)
    return [
        App(name, place, matching)
        for place, workloads in workloads_by_place.items()
        if (matching := match_workloads(AppRef(name), workloads))
    ]


def _compare_clusters(
    apps: list[App], clusters: tuple[str, ...], incomplete: frozenset[str]
) -> tuple[list[tuple[str, ...]], int]:
    """Return one row per app and one column per cluster, differing apps first, and the number that differ.

    An app may still exist on a cluster that was read only `incomplete` or not at all.
    """
    cells: dict[str, dict[str, App]] = {}
    for app in apps:
        cells.setdefault(f"{app.place.namespace}/{app.name}", {})[app.place.cluster] = app
    differing = {
        key
        for key, by_cluster in cells.items()
        if len({frozenset(list_app_versions(app)) for app in by_cluster.values()}) > 1
        or set(clusters) - incomplete - set(by_cluster)
    }
    rows = [
        (key, *(_format_cell(by_cluster.get(name), _UNKNOWN if name in incomplete else _ABSENT) for name in clusters))
        for key, by_cluster in sorted(cells.items(), key=lambda item: (item[0] not in differing, item[0]))
    ]
    return rows, len(differing)


def _format_cell(app: App | None, otherwise: str) -> str:
    if app is None:
        return otherwise
    state = assess_app(app)
    return format_app_version(app) if state is WorkloadHealth.UP else f"{format_app_version(app)} ({state.label})"


def _build_place_table(apps: list[App]) -> tuple[Part, ...]:
    rows = [(str(app.place), format_app_version(app), format_ready_count(app), assess_app(app).label) for app in apps]
    return listing(("Place", "Version", "Ready", "State"), rows, "")


def _build_app_headline(name: str, apps: list[App], *, complete: bool) -> str:
    """`complete`: all clusters were seen, so that it may be said to be nowhere else."""
    runs = dict.fromkeys(version for app in apps for version in list_app_versions(app))
    counts = [workload.status for app in apps for workload in app.workloads]
    old = sum(max(status.replicas - status.updated, 0) for status in counts)
    verb, old_pods_text = (
        ("is set to", f"; an older version still runs in {pluralize(old, 'pod')}") if old else ("runs", "")
    )
    if len(apps) == 1:
        place_text = f", in {apps[0].place} only" if complete else f" in {apps[0].place}"
        return f"{name} {verb} {format_app_version(apps[0])}{place_text}{old_pods_text}."
    versions_text = (
        f"{next(iter(runs))} {'everywhere' if complete else 'where I could look'}"
        if len(runs) == 1
        else f"{pluralize(len(runs), 'version')}: {', '.join(runs)}"
    )
    return f"{name} {verb} {versions_text}{old_pods_text}."


def _build_app_buttons(apps: list[App]) -> tuple[Part, ...]:
    buttons = (
        Button(str(app.place), f"app {app.name} --cluster {app.place.cluster} -n {app.place.namespace}")
        for app in apps[:_MAX_BUTTONS]
    )
    return (Buttons(tuple(buttons)),)


def _reply_unknown_app(
    name: str, apps: list[App], answers: Sequence[_ClusterApps], notes: tuple[Note, ...], place: str
) -> Reply:
    """Not found, as far as could be seen: a cluster that is silent, or that the person sees in part, may have it."""
    near = find_nearest(
        name, {app_name for app in apps for app_name in (app.name, *(each.name for each in app.workloads))}
    )
    if not notes:
        raise NotFound(f"There is no app `{name}` on any cluster that you may see.", hint=format_did_you_mean(near))
    place_text = "on the clusters that answer" if any(answer.unreachable for answer in answers) else "that you may see"
    return Reply(f"There is no app `{name}` {place_text}. {format_did_you_mean(near)}".strip(), Tone.WARN, notes, place)


def _choose_tone(notes: tuple[Note, ...]) -> Tone:
    return Tone.WARN if notes else Tone.PLAIN
