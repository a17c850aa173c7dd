"""`versions`: what runs where, over all clusters that a person may see."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Annotated

from bot.core.apps import apps_of, match
from bot.core.args import AppRef, Arg, Args, Name
from bot.core.cluster import Reader
from bot.core.command import Context, query
from bot.core.command_words import Keywords
from bot.core.errors import Forbidden, NotFound, SteersmanError
from bot.core.listing import counted, listing
from bot.core.objects.limited_roles import note_limited_clusters
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Part, Reply, Tone
from bot.core.rights import FIND, explain_unlisted
from bot.core.rollouts.app_state import Health, app_health, ready, version
from bot.core.rollouts.app_state import versions as versions_of
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.unread import collect_unread
from bot.core.workload import App, Workload

_PATIENCE_SECONDS = 10
"""For one cluster: the others are not to wait for a slow one."""
_MOST_BUTTONS = 4
_ABSENT = "-"
_UNKNOWN = "?"


class VersionsArgs(Args):
    """Compare what runs where, over all clusters."""

    name: Annotated[Name | None, Arg(help="only this app", metavar="app")] = None


@dataclass(frozen=True, slots=True)
class _Seen:
    """The apps of one cluster. `missing` says why there may be more, "" where these are all; `silent`: no answer."""

    apps: tuple[App, ...] = ()
    missing: str = ""
    silent: bool = False


@query(
    "versions",
    needs=FIND,
    examples=("versions", "versions myapp"),
    group="Explain",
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
    answers = await asyncio.gather(*(_look(reader) for reader in ctx.everywhere))
    found = {reader.cluster: answer for reader, answer in zip(ctx.everywhere, answers, strict=True)}
    apps = [app for answer in answers for app in answer.apps]
    notes = tuple(Note(answer.missing, Tone.WARN) for answer in answers if answer.missing)
    notes += note_limited_clusters(ctx, versions)
    place = ", ".join(found)
    if args.name:
        here = _named(args.name, apps)
        if not here:
            return _unknown(args.name, apps, answers, notes, place)
        return Reply(
            _one(args.name, here, whole=not notes), _tone(notes), (*_places(here), *notes, *_cards(here)), place
        )
    if not apps:
        return Reply("There is no app that you may see.", _tone(notes), notes, place)
    rows, differing = _compare(apps, tuple(found), frozenset(name for name, answer in found.items() if answer.missing))
    everywhere = "where I could look" if notes else "everywhere"
    headline = f"{counted(len(rows), 'app')} on {counted(sum(not one.silent for one in answers), 'cluster')}; " + (
        f"{differing} not the same everywhere." if differing else f"the same versions {everywhere}."
    )
    parts = listing(("App", *found), rows, "Name an app: `versions myapp`.")
    return Reply(headline, _tone(notes), (*parts, *notes), place)


async def _look(reader: Reader) -> _Seen:
    try:
        async with asyncio.timeout(_PATIENCE_SECONDS):
            with collect_unread() as unread:
                workloads = await reader.workloads.list(None)
            refusal = await explain_unlisted(reader, workloads, "", unread)
    except TimeoutError:
        why = f"no answer within {_PATIENCE_SECONDS} s."
        return _Seen(missing=f"{reader.cluster} does not answer: {why}", silent=True)
    except Forbidden as error:
        return _Seen(missing=f"{error.message} {error.hint}")
    except SteersmanError as error:
        return _Seen(missing=f"{reader.cluster} does not answer: {error.message}", silent=True)
    places = sorted({workload.place for workload in workloads})
    apps = tuple(app for place in places for app in apps_of(place, [w for w in workloads if w.place == place]))
    return _Seen(apps, f"{refusal.message} {refusal.hint}".strip() if refusal else "")


def _named(name: str, apps: Sequence[App]) -> list[App]:
    """What the card of this name shows, at every place: an app, a part of one, or a single workload."""
    there: dict[Place, list[Workload]] = {}
    for app in apps:
        there.setdefault(app.place, []).extend(app.workloads)
    return [App(name, place, found) for place, workloads in there.items() if (found := match(AppRef(name), workloads))]


def _compare(apps: list[App], clusters: tuple[str, ...], partly: frozenset[str]) -> tuple[list[tuple[str, ...]], int]:
    """Return one row per app and one column per cluster, differing apps first, and the number that differ.

    An app may still exist on a cluster that was read only `partly` or not at all.
    """
    cells: dict[str, dict[str, App]] = {}
    for app in apps:
        cells.setdefault(f"{app.place.namespace}/{app.name}", {})[app.place.cluster] = app
    differing = {
        key
        for key, by_cluster in cells.items()
        if len({frozenset(versions_of(app)) for app in by_cluster.values()}) > 1
        or set(clusters) - partly - set(by_cluster)
    }
    rows = [
        (key, *(_cell(by_cluster.get(name), _UNKNOWN if name in partly else _ABSENT) for name in clusters))
        for key, by_cluster in sorted(cells.items(), key=lambda item: (item[0] not in differing, item[0]))
    ]
    return rows, len(differing)


def _cell(app: App | None, otherwise: str) -> str:
    if app is None:
        return otherwise
    how = app_health(app)
    return version(app) if how is Health.UP else f"{version(app)} ({how.word})"


def _places(apps: list[App]) -> tuple[Part, ...]:
    rows = [(str(app.place), version(app), ready(app), app_health(app).word) for app in apps]
    return listing(("Place", "Version", "Ready", "State"), rows, "")


def _one(name: str, apps: list[App], *, whole: bool) -> str:
    """`whole`: all clusters were seen, so that it may be said to be nowhere else."""
    runs = dict.fromkeys(one for app in apps for one in versions_of(app))
    counts = [workload.status for app in apps for workload in app.workloads]
    old = sum(max(now.replicas - now.updated, 0) for now in counts)
    has, still = ("is set to", f"; an older version still runs in {counted(old, 'pod')}") if old else ("runs", "")
    if len(apps) == 1:
        where = f", in {apps[0].place} only" if whole else f" in {apps[0].place}"
        return f"{name} {has} {version(apps[0])}{where}{still}."
    same = (
        f"{next(iter(runs))} {'everywhere' if whole else 'where I could look'}"
        if len(runs) == 1
        else f"{counted(len(runs), 'version')}: {', '.join(runs)}"
    )
    return f"{name} {has} {same}{still}."


def _cards(apps: list[App]) -> tuple[Part, ...]:
    buttons = (
        Button(str(app.place), f"app {app.name} --cluster {app.place.cluster} -n {app.place.namespace}")
        for app in apps[:_MOST_BUTTONS]
    )
    return (Buttons(tuple(buttons)),)


def _unknown(name: str, apps: list[App], answers: Sequence[_Seen], notes: tuple[Note, ...], place: str) -> Reply:
    """Not found, as far as could be seen: a cluster that is silent, or that the person sees in part, may have it."""
    near = nearest(name, {known for app in apps for known in (app.name, *(each.name for each in app.workloads))})
    if not notes:
        raise NotFound(f"There is no app `{name}` on any cluster that you may see.", hint=did_you_mean(near))
    where = "on the clusters that answer" if any(answer.silent for answer in answers) else "that you may see"
    return Reply(f"There is no app `{name}` {where}. {did_you_mean(near)}".strip(), Tone.WARN, notes, place)


def _tone(notes: tuple[Note, ...]) -> Tone:
    return Tone.WARN if notes else Tone.PLAIN
