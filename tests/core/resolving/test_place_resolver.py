"""Resolve a command's place and app from its words, the channel and the person's rights."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import cast

import pytest

from bot.core.apps import group_into_apps, match_workloads
from bot.core.args import AppRef, TypedPlace
from bot.core.cluster import Access, Reader, Right
from bot.core.errors import Ambiguous, Forbidden, NotFound, RefusedBy, Unavailable, UsageError
from bot.core.plan import Place
from bot.core.resolving.place_resolver import PlaceQuery, UnknownApp, resolve_target
from bot.core.workload import Strategy, Workload, WorkloadKind, WorkloadStatus


def make_workload(
    place: str, name: str, labels: Mapping[str, str] | None = None, kind: WorkloadKind = WorkloadKind.DEPLOYMENT
) -> Workload:
    cluster, _, namespace = place.partition("/")
    at = Place(cluster, namespace)
    return Workload(
        kind=kind,
        ref=kind.ref(at, name),
        uid=f"{place}/{name}",
        generation=1,
        created=datetime(2026, 11, 1, tzinfo=UTC),
        labels=labels or {},
        annotations={},
        selector="",
        replicas=1,
        containers=(),
        strategy=Strategy(),
        status=WorkloadStatus(),
        paused=False,
        owner=None,
        edits=(),
        manifest={},
    )


class FakeReader:
    """Reads the workloads it was given; `broken` makes every read fail."""

    def __init__(self, cluster: str, workloads: list[Workload], namespaces: tuple[str, ...], broken: bool) -> None:
        self.cluster = cluster
        self.workloads = self
        self._workloads = workloads
        self._namespaces = namespaces
        self._broken = broken
        self.reads: list[str | None] = []
        self.unlisted: frozenset[str] = frozenset()

    async def review_access(self, right: Right, namespace: str, name: str = "") -> Access:
        return Access(right.resource not in self.unlisted, "")

    async def list_by_name(self, kind, namespace, name) -> tuple[Workload, ...]:
        return tuple(
            workload for workload in await self.list(namespace) if (workload.kind, workload.name) == (kind, name)
        )

    async def list(self, namespace: str | None, *, manifest_if=None) -> tuple[Workload, ...]:
        self.reads.append(namespace)
        if self._broken:
            raise Unavailable(f"{self.cluster} is down.")
        return tuple(item for item in self._workloads if namespace in (None, item.place.namespace))

    async def list_namespaces(self) -> tuple[str, ...]:
        if self._broken:
            raise Unavailable(f"{self.cluster} is down.")
        return self._namespaces


@dataclass
class FakeResolverContext:
    backends: Mapping[str, FakeReader]
    default_place: Place | None = None
    production_clusters: tuple[str, ...] = ("prod",)
    denied: tuple[str, ...] = ()
    closed: tuple[str, ...] = ()  # clusters that one sees, and may not do this on
    homes: Mapping[str, str] = field(default_factory=dict)

    def replace_context(self, word: str) -> str:
        return word

    def get_home_namespace(self, app: str) -> str:
        return self.homes.get(app, "")

    @property
    def clusters(self) -> tuple[str, ...]:
        return tuple(name for name in self.backends if name not in self.closed)

    @property
    def visible_clusters(self) -> tuple[str, ...]:
        return tuple(self.backends)

    async def get_reader(self, cluster: str) -> Reader:
        return cast("Reader", self.backends[cluster])

    def is_production(self, cluster: str) -> bool:
        return cluster in self.production_clusters

    def require_permission(self, place: Place) -> None:
        if str(place) in self.denied or place.cluster in self.closed:
            raise Forbidden(f"You may not see anything in {place}.", refused_by=RefusedBy.POLICY)


def make_context(
    *places_and_names: str, default: str = "", broken: tuple[str, ...] = (), denied: tuple[str, ...] = ()
) -> FakeResolverContext:
    """`dev/shop:myapp` puts a Deployment there; a bare `dev/shop` only the namespace."""
    workloads: dict[str, list[Workload]] = {}
    namespaces: dict[str, dict[str, None]] = {}
    for item in places_and_names:
        place_text, _, name = item.partition(":")
        cluster, _, namespace = place_text.partition("/")
        namespaces.setdefault(cluster, {})[namespace] = None
        workloads.setdefault(cluster, []).extend([make_workload(place_text, name)] if name else [])
    backends = {
        cluster: FakeReader(cluster, workloads[cluster], tuple(names), cluster in broken)
        for cluster, names in namespaces.items()
    }
    cluster, _, namespace = default.partition("/")
    return FakeResolverContext(backends, Place(cluster, namespace) if default else None, denied=denied)


NOWHERE = TypedPlace()


def make_query(
    app: str = "", typed_place: TypedPlace = NOWHERE, *, writes: bool = False, namespaced: bool = True
) -> PlaceQuery:
    return PlaceQuery(
        typed_place, AppRef.parse(app) if app else None, writes, namespaced, lambda c, n: f"line --cluster {c} -n {n}"
    )


async def test_an_app_is_found_in_the_channels_default_place() -> None:
    target = await resolve_target(
        make_query("myapp"), make_context("dev/shop:myapp", "prod/shop:myapp", default="dev/shop")
    )

    assert target.place == Place("dev", "shop")
    assert target.app is not None
    assert [item.name for item in target.app.workloads] == ["myapp"]


async def test_explicit_cluster_keeps_the_default_namespace() -> None:
    typed_place = TypedPlace(words=("prod",))

    target = await resolve_target(
        make_query("myapp", typed_place), make_context("dev/shop:myapp", "prod/shop:myapp", default="dev/shop")
    )

    assert target.place == Place("prod", "shop")


async def test_an_app_that_the_policy_gives_a_home_is_looked_for_there_first() -> None:
    context = make_context("dev/shop:db", "dev/data:db", default="dev/shop")
    context.homes = {"db": "data"}

    assert (await resolve_target(make_query("db"), context)).place == Place("dev", "data")
    assert (await resolve_target(make_query("db", TypedPlace(words=("shop",))), context)).place == Place("dev", "shop")


async def test_explicit_namespace_keeps_the_default_cluster() -> None:
    target = await resolve_target(
        make_query("db", TypedPlace(words=("data",))),
        make_context("dev/shop:db", "dev/data:db", "prod/x:y", default="dev/shop"),
    )

    assert target.place == Place("dev", "data")


async def test_an_app_that_is_elsewhere_is_found_if_it_is_the_only_match() -> None:
    target = await resolve_target(
        make_query("agent", writes=True), make_context("dev/shop:myapp", "dev/ops:agent", default="dev/shop")
    )

    assert target.place == Place("dev", "ops")


async def test_a_write_never_falls_on_production_by_default() -> None:
    with pytest.raises(Ambiguous) as asked:
        await resolve_target(
            make_query("ledger", writes=True), make_context("dev/shop:myapp", "prod/shop:ledger", default="dev/shop")
        )

    assert [choice.line for choice in asked.value.choices] == ["line --cluster prod -n shop"]


async def test_a_write_may_fall_on_production_where_the_channel_is_productions_own() -> None:
    target = await resolve_target(
        make_query("ledger", writes=True), make_context("prod/shop:ledger", "dev/a:b", default="prod/shop")
    )

    assert target.place == Place("prod", "shop")


async def test_reading_may_fall_on_production() -> None:
    target = await resolve_target(
        make_query("ledger"), make_context("dev/shop:myapp", "prod/shop:ledger", default="dev/shop")
    )

    assert target.place == Place("prod", "shop")


async def test_several_matches_become_choices() -> None:
    with pytest.raises(Ambiguous) as asked:
        await resolve_target(
            make_query("db"), make_context("dev/data:db", "dev/ops:db", "dev/shop:x", default="dev/shop")
        )

    assert [choice.label for choice in asked.value.choices] == ["dev/data", "dev/ops"]


async def test_an_app_may_be_of_a_kind_that_the_person_may_not_list() -> None:
    """A list leaves such kinds out: then neither "there is none" nor "it is elsewhere" is known to be true."""
    places = make_context("dev/shop:agent", "prod/shop:myapp", default="dev/shop")
    places.backends["dev"].unlisted = frozenset({"statefulsets"})

    with pytest.raises(Ambiguous, match=r"`myapp` is in prod/shop\.") as asked:
        await resolve_target(make_query("myapp"), places)
    with pytest.raises(UnknownApp, match="I cannot tell whether there is an app `queue` in dev/shop") as unknown:
        await resolve_target(make_query("queue"), places)

    assert "Not checked: You may not list statefulsets in dev/shop." in asked.value.hint
    assert unknown.value.may_be_hidden


async def test_a_word_that_is_a_cluster_and_a_namespace_is_asked_about() -> None:
    with pytest.raises(Ambiguous, match="both a cluster and a namespace"):
        await resolve_target(
            make_query("myapp", TypedPlace(words=("prod",))), make_context("dev/prod:myapp", "prod/shop:myapp")
        )


async def test_an_unknown_app_gets_the_nearest_names() -> None:
    with pytest.raises(UnknownApp) as missing:
        await resolve_target(make_query("myap"), make_context("dev/shop:myapp", "dev/shop:cart", default="dev/shop"))

    assert missing.value.hint == "Did you mean `myapp`?"
    assert "cart" in missing.value.known_names


@pytest.mark.parametrize(
    ("where", "message"),
    [
        (TypedPlace(cluster="prd"), "no cluster `prd`"),
        (TypedPlace(namespace="shpo"), "no namespace `shpo` on dev"),
        (TypedPlace(words=("shpo",)), "no cluster or namespace `shpo`"),
        (TypedPlace(words=("dev/shpo",)), "no namespace `shpo` on dev"),
    ],
)
async def test_an_unknown_place_gets_the_nearest_names(where: TypedPlace, message: str) -> None:
    with pytest.raises(NotFound, match=message) as missing:
        await resolve_target(
            make_query("myapp", where), make_context("dev/shop:myapp", "prod/shop:x", default="dev/shop")
        )

    assert "Did you mean" in missing.value.hint


async def test_two_conflicting_places_are_refused() -> None:
    with pytest.raises(Ambiguous, match="You said both"):
        await resolve_target(
            make_query("x", TypedPlace(cluster="dev", words=("prod",))), make_context("dev/a:x", "prod/a:x")
        )


@pytest.mark.parametrize(
    ("where", "namespaced"),
    [(TypedPlace(words=("dev/a",)), False), (TypedPlace(words=("dev/a",), everywhere=True), True)],
)
async def test_a_namespace_is_refused_where_a_whole_cluster_is_meant(where: TypedPlace, namespaced: bool) -> None:
    with pytest.raises(UsageError, match="`dev/a` names a namespace, and this is about a whole cluster"):
        await resolve_target(make_query(typed_place=where, namespaced=namespaced), make_context("dev/a:x"))


EKS = "arn:aws:eks:eu-west-1:123456789012:cluster/shop-dev"
OPENSHIFT = "shop/api-corp:6443/alice"


def make_named_clusters(*names: str) -> FakeResolverContext:
    """Clusters called as these contexts, each with an app `x` in the namespaces `shop` and `data`."""
    readers = {
        name: FakeReader(
            name,
            [replace(make_workload("c/shop", "x"), ref=WorkloadKind.DEPLOYMENT.ref(Place(name, "shop"), "x"))],
            ("shop",),
            False,
        )
        for name in names
    }
    return FakeResolverContext(readers)


@pytest.mark.parametrize("name", [EKS, OPENSHIFT, "team/prod", "gke_proj_europe-west1_shop", "admin@prod.corp"])
@pytest.mark.parametrize("others", [(), ("dev",), ("arn:aws:eks:eu-west-1:123456789012:cluster/shop-prod", "dev")])
async def test_a_cluster_may_be_called_as_any_context(name: str, others: tuple[str, ...]) -> None:
    context = make_named_clusters(name, *others)
    place = Place(name, "shop")

    for place_words in ((str(place),), (name, "shop"), ("shop", name)):
        assert (await resolve_target(make_query("x", TypedPlace(words=place_words)), context)).place == place
    assert (
        await resolve_target(make_query(typed_place=TypedPlace(words=(name,)), namespaced=False), context)
    ).place == Place(name, "")


@pytest.mark.parametrize(
    ("said", "unknown"),
    [
        (f"{EKS[:-1]}w", f"{EKS[:-1]}w"),
        (f"{EKS[:-1]}w/shop", f"{EKS[:-1]}w"),
        ("dve/shop", "dve/shop"),
    ],
)
async def test_an_unknown_cluster_with_slashes_is_named_whole(said: str, unknown: str) -> None:
    with pytest.raises(NotFound) as missing:
        await resolve_target(make_query("x", TypedPlace(words=(said,))), make_named_clusters(EKS))

    assert missing.value.message == f"There is no cluster `{unknown}` that you may see."
    assert EKS in missing.value.hint


async def test_a_word_that_is_a_cluster_and_a_place_on_another_is_asked_about() -> None:
    with pytest.raises(Ambiguous, match="`team/shop` is a cluster, and may be the namespace `shop` on `team`") as asked:
        await resolve_target(
            make_query("x", TypedPlace(words=("team/shop",))), make_named_clusters("team", "team/shop")
        )

    assert [choice.line for choice in asked.value.choices] == [
        "line --cluster team/shop -n ",
        "line --cluster team -n shop",
    ]


async def test_denied_place_is_not_read() -> None:
    where = make_context("dev/shop:myapp", default="dev/shop", denied=("dev/shop",))

    with pytest.raises(Forbidden):
        await resolve_target(make_query("myapp"), where)

    assert where.backends["dev"].reads == []


@pytest.mark.parametrize("words", [("prod",), ("prod/shop",), ("prod", "shop"), ("shop", "prod")])
@pytest.mark.parametrize("closed", [("prod",), ("prod", "dev")])
async def test_a_cluster_that_one_sees_and_may_not_act_on_is_denied_and_not_unknown(
    words: tuple[str, ...], closed: tuple[str, ...]
) -> None:
    where = make_context("dev/shop:myapp", "prod/shop:myapp", default="dev/shop")
    where.closed = closed

    with pytest.raises(Forbidden, match="in prod/shop"):
        await resolve_target(make_query("myapp", TypedPlace(words=words)), where)

    assert where.backends["prod"].reads == []


async def test_a_broken_cluster_does_not_hide_the_others() -> None:
    with pytest.raises(Ambiguous) as asked:
        await resolve_target(make_query("myapp"), make_context("dev/shop:myapp", "old/shop:x", broken=("old",)))

    assert [choice.label for choice in asked.value.choices] == ["dev/shop"]


async def test_missing_visible_cluster_is_reported() -> None:
    with pytest.raises(NotFound, match="no cluster that you may see"):
        await resolve_target(make_query("myapp"), FakeResolverContext({}))


async def test_a_list_for_all_namespaces_has_no_namespace() -> None:
    target = await resolve_target(
        make_query(typed_place=TypedPlace(everywhere=True)), make_context("dev/shop:x", default="dev/shop")
    )

    assert target.place == Place("dev", "")


def test_an_app_is_several_workloads_with_one_label() -> None:
    web = make_workload("dev/shop", "cart-web", {"app.kubernetes.io/part-of": "cart", "app": "cart-web"})
    worker = make_workload("dev/shop", "cart-worker", {"app.kubernetes.io/part-of": "cart"})
    single_workload = make_workload("dev/shop", "myapp")

    apps = group_into_apps(Place("dev", "shop"), [web, worker, single_workload])

    assert [(app.name, len(app.workloads)) for app in apps] == [("cart", 2), ("myapp", 1)]
    assert match_workloads(AppRef("cart"), [web, worker, single_workload]) == (web, worker)
    assert match_workloads(AppRef("cart-web"), [web, worker, single_workload]) == (web,)
    assert match_workloads(AppRef("cart-web", WorkloadKind.DEPLOYMENT), [web, worker, single_workload]) == (web,)
    assert match_workloads(AppRef("cart-web", WorkloadKind.STATEFUL_SET), [web, worker, single_workload]) == ()


def test_an_app_is_whole_by_its_name_though_its_workloads_carry_it_in_different_labels() -> None:
    web = make_workload("dev/shop", "blog", {"app.kubernetes.io/name": "blog"})
    database = make_workload("dev/shop", "blog-db", {"app": "blog"})

    (app,) = group_into_apps(Place("dev", "shop"), [web, database])

    assert match_workloads(AppRef("blog"), [web, database]) == app.workloads == (web, database)
