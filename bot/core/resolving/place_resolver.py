"""Resolve the words of a command to a Place and an App.

If no place is given, use the channel's default, then the only match, then ask with buttons. A write defaults to
production only in a production channel. Nothing is read at a place until the policy has allowed it.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from bot.core.alerts.incident import Incident
from bot.core.apps import app_name, app_names, match
from bot.core.args import AppRef, Where
from bot.core.config_maps.config_map import config_map_ref
from bot.core.config_maps.uses import config_maps_of
from bot.core.errors import Ambiguous, Choice, Forbidden, NotFound, SteersmanError, UsageError
from bot.core.fan_out import ask_all
from bot.core.parsing.place_words import UnknownPlace, split_place
from bot.core.plan import Place
from bot.core.resolving.resolver_scope import ResolverScope
from bot.core.rights import unlisted
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.workload import App, Workload

_MOST_CHOICES: Final = 8


class UnknownApp(NotFound):
    """No app of this name there; `known` are those that are. `hidden`: it may be one that the person may not see."""

    def __init__(self, name: str, known: Sequence[str], message: str, *, hint: str, hidden: bool = False) -> None:
        super().__init__(message, hint=hint)
        self.name = name
        self.known = tuple(known)
        self.hidden = hidden


@dataclass(frozen=True, slots=True)
class Target:
    """The resolved place, and the app or the incident where the command names one."""

    place: Place
    app: App | None = None
    incident: Incident | None = None


@dataclass(frozen=True, slots=True)
class PlaceQuery:
    """What is to be resolved: the words, the app if any, whether it writes, and how to say it again at a place."""

    where: Where
    app: AppRef | None
    writes: bool
    namespaced: bool
    line_at: Callable[[str, str], str]
    cluster_is_whole: bool = False
    names_config_map: bool = False

    def may_match(self, workload: Workload) -> bool:
        return self.names_config_map or (self.app is not None and self.app.name in app_names(workload))

    def match(self, workloads: Sequence[Workload]) -> tuple[Workload, ...]:
        """Return the workloads that the app means; where it may be a ConfigMap and is no app, those that read it."""
        if self.app is None:
            return ()
        if (found := match(self.app, workloads)) or not self.names_config_map or self.app.kind is not None:
            return found
        return tuple(workload for workload in workloads if self.app.name in config_maps_of(workload))


async def resolve(wish: PlaceQuery, grounds: ResolverScope) -> Target:
    """Find the place, then the app. Raises Ambiguous (with choices), NotFound (with the nearest names), Forbidden."""
    if not grounds.seen:
        grounds.permit(grounds.default or Place("any cluster", ""))
        raise NotFound("There is no cluster that you may see.", hint="The owner of the policy can grant you a role.")
    said = await _said(wish, grounds)
    if not _open(said.cluster, grounds):
        home = grounds.default or Place("any cluster", "")
        grounds.permit(Place(said.cluster or home.cluster, said.namespace or home.namespace))
    if wish.app is not None:
        return await _find_app(wish, wish.app, said, grounds)
    return Target(await _find_place(wish, said, grounds))


@dataclass(frozen=True, slots=True)
class _Said:
    """The typed place, with each word classified as a cluster or a namespace."""

    cluster: str = ""
    namespace: str = ""


async def _said(wish: PlaceQuery, grounds: ResolverScope) -> _Said:
    cluster, namespace = wish.where.cluster, wish.where.namespace
    if cluster:
        _known_cluster(cluster, grounds)
    for word in wish.where.words:
        first, second = _split(word, wish, grounds) if "/" in word else await _read_word(word, cluster, wish, grounds)
        cluster, namespace = _once(first, cluster, word), _once(second, namespace, word)
    return _Said(cluster, namespace)


def _split(word: str, wish: PlaceQuery, grounds: ResolverScope) -> tuple[str, str]:
    """Split a word at its slash. Raises Ambiguous if it names two places, UsageError for an unwanted namespace."""
    cluster, namespace = split_place(word, grounds.seen)
    outer, _, inner = word.rpartition("/")
    if not namespace and outer in grounds.seen and wish.namespaced:
        raise Ambiguous(
            f"`{word}` is a cluster, and may be the namespace `{inner}` on `{outer}`.",
            hint="Which one do you mean?",
            choices=_choices(wish, [Place(word, _default_namespace(grounds)), Place(outer, inner)]),
        )
    if namespace and (wish.where.everywhere or not wish.namespaced):
        about = f"`{word}` names a namespace, and this is about a whole cluster."
        raise UsageError(about, hint="Name the cluster alone.", field="where")
    _known_cluster(cluster, grounds)
    return cluster, namespace


def _open(cluster: str, grounds: ResolverScope) -> bool:
    """Whether the command may be permitted on a cluster; "" = on any."""
    return cluster in grounds.clusters if cluster else bool(grounds.clusters)


async def _read_word(word: str, cluster: str, wish: PlaceQuery, grounds: ResolverScope) -> tuple[str, str]:
    """Decide whether a word names a cluster or a namespace, and return it as that."""
    is_cluster = word in grounds.seen
    if not wish.namespaced:
        _known_cluster(word, grounds)
        return word, ""
    if not _open(cluster, grounds):  # nothing is read there, and it is going to be denied
        return (word, "") if is_cluster else ("", word)
    namespaces, failed = await _namespaces((cluster,) if cluster else grounds.clusters, grounds)
    homes = [home for home, known in namespaces.items() if word in known]
    if is_cluster and homes:
        raise Ambiguous(
            f"`{word}` is both a cluster and a namespace.",
            hint="Which one do you mean?",
            choices=_choices(wish, [Place(word, _default_namespace(grounds)), *(Place(home, word) for home in homes)]),
        )
    if not is_cluster and not homes:
        if failed:  # it may be there
            raise failed[0]
        known = [*grounds.seen, *(name for names in namespaces.values() for name in names)]
        message = f"There is no cluster or namespace `{word}` that you may see."
        raise UnknownPlace(word, known, message, hint=_nearest_or_all(word, known))
    return (word, "") if is_cluster else ("", word)


async def _find_place(wish: PlaceQuery, said: _Said, grounds: ResolverScope) -> Place:
    default = grounds.default
    cluster = said.cluster or _default_cluster(wish, said, grounds)
    if not wish.namespaced or wish.where.everywhere:
        grounds.permit(Place(cluster, ""))
        return Place(cluster, "")
    if said.namespace:
        place = Place(cluster, said.namespace)
        grounds.permit(place)
        await _known_namespace(place, grounds)
        return place
    if said.cluster and wish.cluster_is_whole:
        grounds.permit(Place(cluster, ""))
        return Place(cluster, "")
    if default is not None:
        place = Place(cluster, default.namespace)
        grounds.permit(place)
        return place
    namespaces = await (await grounds.reader(cluster)).namespaces()
    if len(namespaces) == 1:
        return Place(cluster, namespaces[0])
    raise Ambiguous(
        f"In which namespace of {cluster}?",
        hint=f"Say for example `in {namespaces[0]}`." if namespaces else "There is none that you may see.",
        choices=_choices(wish, [Place(cluster, namespace) for namespace in namespaces]),
    )


def _default_cluster(wish: PlaceQuery, said: _Said, grounds: ResolverScope) -> str:
    if grounds.default is not None:
        return grounds.default.cluster
    if len(grounds.clusters) == 1:
        return grounds.clusters[0]
    raise Ambiguous(
        "On which cluster?",
        choices=_choices(wish, [Place(cluster, said.namespace) for cluster in grounds.clusters]),
    )


async def _find_app(wish: PlaceQuery, ref: AppRef, said: _Said, grounds: ResolverScope) -> Target:
    near = _near(ref, said, grounds)
    hidden: Forbidden | None = None
    if near is not None:
        grounds.permit(near)
        reader = await grounds.reader(near.cluster)
        if ref.kind is not None:
            with suppress(Forbidden):  # the whole list below explains a refusal or a missing name
                if found := await reader.workloads.named(ref.kind, near.namespace, ref.name):
                    return Target(near, App(ref.name, near, found))
        workloads = await reader.workloads.list(near.namespace, manifest_if=wish.may_match)
        if found := wish.match(workloads):
            return Target(near, App(ref.name, near, found))
        if wish.names_config_map and ref.kind is None:
            with suppress(Forbidden, NotFound):  # a ConfigMap that no workload reads is still the nearest
                await reader.objects.get(config_map_ref(near, ref.name))
                return Target(near)
        if said.namespace:
            await _known_namespace(near, grounds)
            raise await _no_app(wish, ref, near, grounds)
        hidden = await unlisted(reader, workloads, near.namespace)
    clusters = (said.cluster,) if said.cluster else grounds.clusters
    candidates, failed = await _search(wish, ref.name, clusters, said.namespace, grounds)
    safe = [app for app in candidates if said.cluster or not wish.writes or not grounds.production(app.place.cluster)]
    failed += [hidden] if hidden and candidates else []
    if len(candidates) == 1 and safe and not failed:
        grounds.permit(candidates[0].place)
        return Target(candidates[0].place, candidates[0])
    if candidates:
        where = " or ".join(str(app.place) for app in candidates[:_MOST_CHOICES])
        raise Ambiguous(
            f"`{ref}` is in {where}." if len(candidates) == 1 else f"`{ref}` is at several places: {where}.",
            hint=" ".join(
                ["Which one do you mean?", *(f"Not checked: {error.message} {error.hint}" for error in failed)]
            ),
            choices=_choices(wish, [app.place for app in candidates]),
        )
    if failed:
        raise failed[0]
    raise await _no_app(wish, ref, near or Place(clusters[0], ""), grounds)


def _near(ref: AppRef, said: _Said, grounds: ResolverScope) -> Place | None:
    """The place to look at first: as said, completed by the app's home and the channel's default."""
    default = grounds.default
    cluster = said.cluster or (default.cluster if default else "")
    if not cluster and len(grounds.clusters) == 1:
        cluster = grounds.clusters[0]
    namespace = said.namespace or grounds.home(ref.name) or (default.namespace if default else "")
    return Place(cluster, namespace) if cluster and namespace else None


async def _search(
    wish: PlaceQuery, name: str, clusters: Sequence[str], namespace: str, grounds: ResolverScope
) -> tuple[list[App], list[SteersmanError]]:
    """Find every place that has the app. Failing clusters are reported separately and do not hide the others."""

    async def look(cluster: str) -> list[App]:
        reader = await grounds.reader(cluster)
        workloads = await reader.workloads.list(namespace or None, manifest_if=wish.may_match)
        places = dict.fromkeys(workload.place for workload in workloads)
        return [
            App(name, place, found)
            for place in places
            if (found := wish.match([workload for workload in workloads if workload.place == place]))
        ]

    found, failed = await ask_all(clusters, look)
    return [app for apps in found.values() for app in apps], failed


async def _no_app(wish: PlaceQuery, ref: AppRef, place: Place, grounds: ResolverScope) -> UnknownApp:
    reader = await grounds.reader(place.cluster)
    workloads = await reader.workloads.list(place.namespace or None)
    names = dict.fromkeys(
        [workload.label for workload in workloads if workload.kind is ref.kind]
        if ref.kind
        else [name for workload in workloads for name in (app_name(workload), workload.name)]
    )
    hint = did_you_mean(nearest(str(ref), list(names)))
    what = f"`{ref}`" if ref.kind else f"app `{ref}`"
    known = tuple(names)
    if not hint and (refusal := await unlisted(reader, workloads, place.namespace)):
        message = f"I cannot tell whether there is an app `{ref}` in {place}. {refusal.message}"
        return UnknownApp(str(ref), known, message, hint=refusal.hint, hidden=True)
    elsewhere = [app.place for app in (await _search(wish, ref.name, grounds.clusters, "", grounds))[0]]
    hint = f"It is in {' and '.join(map(str, elsewhere[:_MOST_CHOICES]))}." if elsewhere else hint
    error = UnknownApp(str(ref), known, f"There is no {what} in {place}.", hint=hint or "`apps` lists what is there.")
    error.choices = tuple(_choices(wish, elsewhere))
    return error


async def _namespaces(
    clusters: Sequence[str], grounds: ResolverScope
) -> tuple[dict[str, tuple[str, ...]], list[SteersmanError]]:
    """The namespaces within the person's reach, by cluster."""

    async def look(cluster: str) -> tuple[str, ...]:
        return await (await grounds.reader(cluster)).namespaces()

    return await ask_all(clusters, look)


def _known_cluster(cluster: str, grounds: ResolverScope) -> None:
    if cluster not in grounds.seen:
        message = f"There is no cluster `{cluster}` that you may see."
        raise UnknownPlace(cluster, grounds.seen, message, hint=_nearest_or_all(cluster, grounds.seen))


async def _known_namespace(place: Place, grounds: ResolverScope) -> None:
    namespaces = await (await grounds.reader(place.cluster)).namespaces()
    if place.namespace not in namespaces:
        message = f"There is no namespace `{place.namespace}` on {place.cluster} that you may see."
        raise UnknownPlace(place.namespace, namespaces, message, hint=_nearest_or_all(place.namespace, namespaces))


def _default_namespace(grounds: ResolverScope) -> str:
    return grounds.default.namespace if grounds.default else ""


def _once(word: str, before: str, said: str) -> str:
    if word and before and before != word:
        raise Ambiguous(f"You said both `{before}` and `{said}`.", hint="Say the place once.")
    return word or before


def _choices(wish: PlaceQuery, places: Sequence[Place]) -> list[Choice]:
    return [
        Choice(str(place), wish.line_at(place.cluster, place.namespace))
        for place in dict.fromkeys(places[:_MOST_CHOICES])
    ]


def _nearest_or_all(word: str, known: Sequence[str]) -> str:
    """What to say instead: the nearest names, else the first few of those that there are."""
    names = list(dict.fromkeys(known))
    more = ", …" if len(names) > _MOST_CHOICES else "."
    near = did_you_mean(nearest(word, names))
    return near or (f"There are {', '.join(names[:_MOST_CHOICES])}{more}" if names else "You may see none.")
