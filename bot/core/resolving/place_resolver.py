"""Resolve the words of a command to a Place and an App.

If no place is given, use the channel's default, then the only match, then ask with buttons. A write defaults to
production only in a production channel. Nothing is read at a place until the policy has allowed it.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from bot.core.alerts.incident import Incident
from bot.core.apps import get_app_name, list_app_aliases, match_workloads
from bot.core.args import AppRef, TypedPlace
from bot.core.config.maps.config_map import build_config_map_ref
from bot.core.config.maps.uses import list_config_map_names
from bot.core.errors import Ambiguous, Choice, Forbidden, NotFound, SteersmanError, UsageError
from bot.core.fan_out import query_clusters
from bot.core.health.owner_lookup import find_pod_owners
from bot.core.parsing.place_words import UnknownPlace, split_place
from bot.core.plan import Place
from bot.core.pod import PodOwner
from bot.core.resolving.resolver_scope import ResolverScope
from bot.core.rights import explain_unlisted_kinds
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.core.workload import App, Workload

_MOST_CHOICES: Final = 8


class UnknownApp(NotFound):
    """No app of this name there; `known_names` are those that are.

    `may_be_hidden`: it may be one that the person may not see.
    """

    def __init__(
        self, name: str, known_names: Sequence[str], message: str, *, hint: str, may_be_hidden: bool = False
    ) -> None:
        super().__init__(message, hint=hint)
        self.name = name
        self.known_names = tuple(known_names)
        self.may_be_hidden = may_be_hidden


@dataclass(frozen=True, slots=True)
class ResolvedTarget:
    """The resolved place, and the app, the other owners of pods or the incident where the command names one."""

    place: Place
    app: App | None = None
    incident: Incident | None = None
    owners: tuple[PodOwner, ...] = ()


@dataclass(frozen=True, slots=True)
class PlaceQuery:
    """What is to be resolved: the words, the app if any, whether it writes, and how to say it again at a place."""

    where: TypedPlace
    app: AppRef | None
    writes: bool
    namespaced: bool
    format_line_at: Callable[[str, str], str]
    cluster_is_whole: bool = False
    names_config_map: bool = False
    names_owner: bool = False

    def may_match(self, workload: Workload) -> bool:
        return self.names_config_map or (self.app is not None and self.app.name in list_app_aliases(workload))

    def match_workloads(self, workloads: Sequence[Workload]) -> tuple[Workload, ...]:
        """Return the workloads that the app means; where it may be a ConfigMap and is no app, those that read it."""
        if self.app is None:
            return ()
        if (matching := match_workloads(self.app, workloads)) or not self.names_config_map or self.app.kind is not None:
            return matching
        return tuple(workload for workload in workloads if self.app.name in list_config_map_names(workload))


async def resolve_target(query: PlaceQuery, scope: ResolverScope) -> ResolvedTarget:
    """Find the place, then the app. Raises Ambiguous (with choices), NotFound (with the nearest names), Forbidden."""
    if not scope.visible_clusters:
        scope.require_permission(scope.default_place or Place("any cluster", ""))
        raise NotFound("There is no cluster that you may see.", hint="The owner of the policy can grant you a role.")
    typed_place = await _classify_place(query, scope)
    if not _may_be_permitted(typed_place.cluster, scope):
        home = scope.default_place or Place("any cluster", "")
        scope.require_permission(Place(typed_place.cluster or home.cluster, typed_place.namespace or home.namespace))
    if query.app is not None:
        return await _find_app(query, query.app, typed_place, scope)
    return ResolvedTarget(await _find_place(query, typed_place, scope))


@dataclass(frozen=True, slots=True)
class _ClassifiedPlace:
    """The typed place, with each word classified as a cluster or a namespace."""

    cluster: str = ""
    namespace: str = ""


async def _classify_place(query: PlaceQuery, scope: ResolverScope) -> _ClassifiedPlace:
    cluster, namespace = scope.replace_context(query.where.cluster), query.where.namespace
    if cluster:
        _require_cluster(cluster, scope)
    for word in map(scope.replace_context, query.where.words):
        first, second = (
            _split_place_word(word, query, scope)
            if "/" in word
            else await _classify_place_word(word, cluster, query, scope)
        )
        cluster, namespace = _merge_place_name(first, cluster, word), _merge_place_name(second, namespace, word)
    return _ClassifiedPlace(cluster, namespace)


def _split_place_word(word: str, query: PlaceQuery, scope: ResolverScope) -> tuple[str, str]:
    """Split a word at its slash. Raises Ambiguous if it names two places, UsageError for an unwanted namespace."""
    cluster, namespace = split_place(word, scope.visible_clusters)
    outer, _, inner = word.rpartition("/")
    if not namespace and outer in scope.visible_clusters and query.namespaced:
        raise Ambiguous(
            f"`{word}` is a cluster, and may be the namespace `{inner}` on `{outer}`.",
            hint="Which one do you mean?",
            choices=_build_place_choices(query, [Place(word, _get_default_namespace(scope)), Place(outer, inner)]),
        )
    if namespace and (query.where.everywhere or not query.namespaced):
        message = f"`{word}` names a namespace, and this is about a whole cluster."
        raise UsageError(message, hint="Name the cluster alone.", field="where")
    _require_cluster(cluster, scope)
    return cluster, namespace


def _may_be_permitted(cluster: str, scope: ResolverScope) -> bool:
    """Whether the command may be permitted on a cluster; "" = on any."""
    return cluster in scope.clusters if cluster else bool(scope.clusters)


async def _classify_place_word(word: str, cluster: str, query: PlaceQuery, scope: ResolverScope) -> tuple[str, str]:
    """Decide whether a word names a cluster or a namespace, and return it as that."""
    is_cluster = word in scope.visible_clusters
    if not query.namespaced:
        _require_cluster(word, scope)
        return word, ""
    if not _may_be_permitted(cluster, scope):  # nothing is read there, and it is going to be denied
        return (word, "") if is_cluster else ("", word)
    namespaces, errors = await _list_namespaces((cluster,) if cluster else scope.clusters, scope)
    clusters_with_namespace = [home for home, known_names in namespaces.items() if word in known_names]
    if is_cluster and clusters_with_namespace:
        raise Ambiguous(
            f"`{word}` is both a cluster and a namespace.",
            hint="Which one do you mean?",
            choices=_build_place_choices(
                query,
                [Place(word, _get_default_namespace(scope)), *(Place(home, word) for home in clusters_with_namespace)],
            ),
        )
    if not is_cluster and not clusters_with_namespace:
        if errors:  # it may be there
            raise errors[0]
        known_names = [*scope.visible_clusters, *(name for names in namespaces.values() for name in names)]
        message = f"There is no cluster or namespace `{word}` that you may see."
        raise UnknownPlace(word, known_names, message, hint=_suggest_names(word, known_names))
    return (word, "") if is_cluster else ("", word)


async def _find_place(query: PlaceQuery, typed_place: _ClassifiedPlace, scope: ResolverScope) -> Place:
    default = scope.default_place
    cluster = typed_place.cluster or _choose_default_cluster(query, typed_place, scope)
    if not query.namespaced or query.where.everywhere:
        scope.require_permission(Place(cluster, ""))
        return Place(cluster, "")
    if typed_place.namespace:
        place = Place(cluster, typed_place.namespace)
        scope.require_permission(place)
        await _require_namespace(place, scope)
        return place
    if typed_place.cluster and query.cluster_is_whole:
        scope.require_permission(Place(cluster, ""))
        return Place(cluster, "")
    if default is not None:
        place = Place(cluster, default.namespace)
        scope.require_permission(place)
        return place
    namespaces = await (await scope.get_reader(cluster)).list_namespaces()
    if len(namespaces) == 1:
        return Place(cluster, namespaces[0])
    raise Ambiguous(
        f"In which namespace of {cluster}?",
        hint=f"Say for example `in {namespaces[0]}`." if namespaces else "There is none that you may see.",
        choices=_build_place_choices(query, [Place(cluster, namespace) for namespace in namespaces]),
    )


def _choose_default_cluster(query: PlaceQuery, typed_place: _ClassifiedPlace, scope: ResolverScope) -> str:
    if scope.default_place is not None:
        return scope.default_place.cluster
    if len(scope.clusters) == 1:
        return scope.clusters[0]
    raise Ambiguous(
        "On which cluster?",
        choices=_build_place_choices(query, [Place(cluster, typed_place.namespace) for cluster in scope.clusters]),
    )


async def _find_app(
    query: PlaceQuery, ref: AppRef, typed_place: _ClassifiedPlace, scope: ResolverScope
) -> ResolvedTarget:
    first_place = _choose_first_place(ref, typed_place, scope)
    list_refusal: Forbidden | None = None
    if first_place is not None:
        scope.require_permission(first_place)
        reader = await scope.get_reader(first_place.cluster)
        if ref.kind is not None:
            with suppress(Forbidden):  # the whole list below explains a refusal or a missing name
                if matching := await reader.workloads.list_by_name(ref.kind, first_place.namespace, ref.name):
                    return ResolvedTarget(first_place, App(ref.name, first_place, matching))
        workloads = await reader.workloads.list(first_place.namespace, manifest_if=query.may_match)
        matching = query.match_workloads(workloads)
        # An Argo Rollout may take its template from a Deployment of the same name, which stays at 0.
        if query.names_owner and ref.kind is None and not any(workload.replicas for workload in matching):
            owners = (await find_pod_owners(reader, first_place.namespace, ref, workloads)).get(first_place, ())
            others = [owner for owner in owners if owner.label not in {workload.label for workload in matching}]
            if others and (not matching or any(not pod.is_run for owner in others for pod in owner.pods)):
                return ResolvedTarget(first_place, owners=owners)
        if matching:
            return ResolvedTarget(first_place, App(ref.name, first_place, matching))
        if query.names_config_map and ref.kind is None:
            with suppress(Forbidden, NotFound):  # a ConfigMap that no workload reads is still the nearest
                await reader.objects.get(build_config_map_ref(first_place, ref.name))
                return ResolvedTarget(first_place)
        if typed_place.namespace:
            await _require_namespace(first_place, scope)
            raise await _explain_unknown_app(query, ref, first_place, scope)
        list_refusal = await explain_unlisted_kinds(reader, workloads, first_place.namespace)
    clusters = (typed_place.cluster,) if typed_place.cluster else scope.clusters
    candidates, errors = await _search_app(query, ref.name, clusters, typed_place.namespace, scope)
    safe = [
        app
        for app in candidates
        if typed_place.cluster or not query.writes or not scope.is_production(app.place.cluster)
    ]
    errors += [list_refusal] if list_refusal and candidates else []
    if len(candidates) == 1 and safe and not errors:
        scope.require_permission(candidates[0].place)
        return ResolvedTarget(candidates[0].place, candidates[0])
    if candidates:
        place_list = " or ".join(str(app.place) for app in candidates[:_MOST_CHOICES])
        raise Ambiguous(
            f"`{ref}` is in {place_list}." if len(candidates) == 1 else f"`{ref}` is at several places: {place_list}.",
            hint=" ".join(
                ["Which one do you mean?", *(f"Not checked: {error.message} {error.hint}" for error in errors)]
            ),
            choices=_build_place_choices(query, [app.place for app in candidates]),
        )
    if errors:
        raise errors[0]
    may_be_owner = query.names_owner and ref.kind is None and first_place is None
    if may_be_owner and (target := await _search_owners(query, ref, clusters, typed_place, scope)):
        return target
    raise await _explain_unknown_app(query, ref, first_place or Place(clusters[0], ""), scope)


async def _search_owners(
    query: PlaceQuery, ref: AppRef, clusters: Sequence[str], typed_place: _ClassifiedPlace, scope: ResolverScope
) -> ResolvedTarget | None:
    """Find the one place with other owners of pods of this name. It lists all pods, so it is the last resort."""

    async def search_cluster(cluster: str) -> Mapping[Place, tuple[PodOwner, ...]]:
        reader, namespace = await scope.get_reader(cluster), typed_place.namespace or None
        workloads = await reader.workloads.list(namespace, manifest_if=query.may_match)
        return await find_pod_owners(reader, namespace, ref, workloads)

    matches, errors = await query_clusters(clusters, search_cluster)
    found = {place: owners for by_place in matches.values() for place, owners in by_place.items()}
    if not found:
        return None
    place = next(iter(found))
    if len(found) > 1 or errors or (query.writes and not typed_place.cluster and scope.is_production(place.cluster)):
        raise Ambiguous(
            f"`{ref}` is in {' and '.join(map(str, list(found)[:_MOST_CHOICES]))}.",
            hint="Which one do you mean?",
            choices=_build_place_choices(query, list(found)),
        )
    scope.require_permission(place)
    return ResolvedTarget(place, owners=found[place])


def _choose_first_place(ref: AppRef, typed_place: _ClassifiedPlace, scope: ResolverScope) -> Place | None:
    """The place to look at first: as said, completed by the app's home and the channel's default."""
    default = scope.default_place
    cluster = typed_place.cluster or (default.cluster if default else "")
    if not cluster and len(scope.clusters) == 1:
        cluster = scope.clusters[0]
    namespace = typed_place.namespace or scope.get_home_namespace(ref.name) or (default.namespace if default else "")
    return Place(cluster, namespace) if cluster and namespace else None


async def _search_app(
    query: PlaceQuery, name: str, clusters: Sequence[str], namespace: str, scope: ResolverScope
) -> tuple[list[App], list[SteersmanError]]:
    """Find every place that has the app. Failing clusters are reported separately and do not hide the others."""

    async def search_cluster(cluster: str) -> list[App]:
        reader = await scope.get_reader(cluster)
        workloads = await reader.workloads.list(namespace or None, manifest_if=query.may_match)
        places = dict.fromkeys(workload.place for workload in workloads)
        return [
            App(name, place, matches)
            for place in places
            if (matches := query.match_workloads([workload for workload in workloads if workload.place == place]))
        ]

    matches, errors = await query_clusters(clusters, search_cluster)
    return [app for apps in matches.values() for app in apps], errors


async def _explain_unknown_app(query: PlaceQuery, ref: AppRef, place: Place, scope: ResolverScope) -> UnknownApp:
    reader = await scope.get_reader(place.cluster)
    workloads = await reader.workloads.list(place.namespace or None)
    names = dict.fromkeys(
        [workload.label for workload in workloads if workload.kind is ref.kind]
        if ref.kind
        else [name for workload in workloads for name in (get_app_name(workload), workload.name)]
    )
    hint = format_did_you_mean(find_nearest(str(ref), list(names)))
    if ref.other_kind:  # the object may exist and own no pods
        message = f"I see no pod of `{ref}` in {place}."
        return UnknownApp(str(ref), tuple(names), message, hint=hint or "`pods` lists those that are there.")
    app_label = f"`{ref}`" if ref.kind else f"app `{ref}`"
    known_names = tuple(names)
    if not hint and (refusal := await explain_unlisted_kinds(reader, workloads, place.namespace)):
        message = f"I cannot tell whether there is an app `{ref}` in {place}. {refusal.message}"
        return UnknownApp(str(ref), known_names, message, hint=refusal.hint, may_be_hidden=True)
    elsewhere = [app.place for app in (await _search_app(query, ref.name, scope.clusters, "", scope))[0]]
    hint = f"It is in {' and '.join(map(str, elsewhere[:_MOST_CHOICES]))}." if elsewhere else hint
    error = UnknownApp(
        str(ref), known_names, f"There is no {app_label} in {place}.", hint=hint or "`apps` lists what is there."
    )
    error.choices = tuple(_build_place_choices(query, elsewhere))
    return error


async def _list_namespaces(
    clusters: Sequence[str], scope: ResolverScope
) -> tuple[dict[str, tuple[str, ...]], list[SteersmanError]]:
    """The namespaces within the person's reach, by cluster."""

    async def read_namespaces(cluster: str) -> tuple[str, ...]:
        return await (await scope.get_reader(cluster)).list_namespaces()

    return await query_clusters(clusters, read_namespaces)


def _require_cluster(cluster: str, scope: ResolverScope) -> None:
    if cluster not in scope.visible_clusters:
        message = f"There is no cluster `{cluster}` that you may see."
        raise UnknownPlace(
            cluster, scope.visible_clusters, message, hint=_suggest_names(cluster, scope.visible_clusters)
        )


async def _require_namespace(place: Place, scope: ResolverScope) -> None:
    namespaces = await (await scope.get_reader(place.cluster)).list_namespaces()
    if place.namespace not in namespaces:
        message = f"There is no namespace `{place.namespace}` on {place.cluster} that you may see."
        raise UnknownPlace(place.namespace, namespaces, message, hint=_suggest_names(place.namespace, namespaces))


def _get_default_namespace(scope: ResolverScope) -> str:
    return scope.default_place.namespace if scope.default_place else ""


def _merge_place_name(word: str, before: str, typed_word: str) -> str:
    if word and before and before != word:
        raise Ambiguous(f"You said both `{before}` and `{typed_word}`.", hint="Say the place once.")
    return word or before


def _build_place_choices(query: PlaceQuery, places: Sequence[Place]) -> list[Choice]:
    return [
        Choice(str(place), query.format_line_at(place.cluster, place.namespace))
        for place in dict.fromkeys(places[:_MOST_CHOICES])
    ]


def _suggest_names(word: str, known_names: Sequence[str]) -> str:
    """What to say instead: the nearest names, else the first few of those that there are."""
    names = list(dict.fromkeys(known_names))
    more = ", …" if len(names) > _MOST_CHOICES else "."
    suggestion = format_did_you_mean(find_nearest(word, names))
    return suggestion or (f"There are {', '.join(names[:_MOST_CHOICES])}{more}" if names else "You may see none.")
