"""The demo's world at its start: two clusters with a past, and people with different rights."""

import uuid
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml
from rigs.clusters.virtual_cluster import DAEMONS, DEPLOYMENTS, SETS, STATEFUL

from bot.demo import seed
from bot.demo.access import Access, Attributes, User
from bot.demo.clusters import DemoClusters, SettableClock
from bot.demo.controllers.control_plane import ControlPlane
from bot.demo.controllers.delays import FAST
from bot.demo.objects import Json, get_annotations, get_labels, get_name, parse_time
from bot.demo.seed_people import BOT, CLUSTERS, PEOPLE
from bot.demo.status import Forbidden
from bot.demo.store import ObjectStore


def make_world() -> DemoClusters:
    return DemoClusters(delays=FAST, clock=lambda: datetime.now(UTC), new_uid=lambda: str(uuid.uuid4()))


@pytest.fixture(scope="module")
def stores() -> dict[str, ObjectStore]:
    """Return both clusters' objects as a visitor finds them."""
    return {name: build_seeded_store(name) for name in CLUSTERS}


def build_seeded_store(cluster: str, now: datetime | None = None) -> ObjectStore:
    dial = SettableClock(lambda: now or datetime.now(UTC))
    store = ObjectStore(dial, lambda: str(uuid.uuid4()))
    plane = ControlPlane(store, FAST)
    seed.replay_releases(store, plane, cluster, FAST, dial.set_time)
    assert plane.loop.failures == 0
    return store


def list_workloads(store: ObjectStore) -> list[Json]:
    return [obj for resource in (DEPLOYMENTS, STATEFUL, DAEMONS) for obj in store.list(resource)]


@pytest.mark.parametrize("cluster", CLUSTERS)
def test_everything_is_rolled_out(stores: dict[str, ObjectStore], cluster: str) -> None:
    for obj in list_workloads(stores[cluster]):
        status = obj["status"]
        assert status["observedGeneration"] == obj["metadata"]["generation"]
        ready = status.get("readyReplicas", status.get("numberReady"))
        assert ready == obj["spec"].get("replicas", status.get("desiredNumberScheduled")), get_name(obj)
    assert {pod["status"]["phase"] for pod in stores[cluster].list("pods")} == {"Running"}


def test_myapp_runs_as_v1_for_three_days_with_all_that_belongs_to_it(stores: dict[str, ObjectStore]) -> None:
    for store in stores.values():
        myapp = store.get(DEPLOYMENTS, "shop", "myapp")
        assert myapp["spec"]["template"]["spec"]["containers"][0]["image"] == "myapp:v1"
        since = parse_time(myapp["metadata"]["creationTimestamp"])
        assert (datetime.now(UTC) - since).days == 3
        for resource in ("services", "ingresses.networking.k8s.io", "horizontalpodautoscalers.autoscaling"):
            assert store.find(resource, "shop", "myapp") is not None
        assert store.get("persistentvolumeclaims", "shop", "myapp-data")["status"]["phase"] == "Bound"
        assert store.find("configmaps", "shop", "myapp-config") is not None
        assert store.find("secrets", "shop", "myapp-secrets") is not None
        assert store.get("services", "shop", "myapp")["status"]["loadBalancer"]["ingress"]


def test_some_apps_have_older_revisions_and_all_pods_are_older_than_an_hour(stores: dict[str, ObjectStore]) -> None:
    store = stores["prod"]
    revisions = {
        get_annotations(replica_set)["deployment.kubernetes.io/revision"]
        for replica_set in store.list(SETS, "payments")
        if get_labels(replica_set).get("app") == "payments"
    }
    assert revisions == {"1", "2", "3"}
    assert len(store.list("controllerrevisions.apps", "data")) == 2
    recent = datetime.now(UTC) - timedelta(hours=1)
    assert all(parse_time(pod["metadata"]["creationTimestamp"]) < recent for pod in store.list("pods"))


def test_one_app_is_in_dev_only_and_others_carry_owner_marks(stores: dict[str, ObjectStore]) -> None:
    dev, prod = stores["dev"], stores["prod"]
    assert dev.find(DEPLOYMENTS, "shop", "recommender") is not None
    assert prod.find(DEPLOYMENTS, "shop", "recommender") is None
    managers = {
        name: {entry["manager"] for entry in prod.get(DEPLOYMENTS, space, name)["metadata"]["managedFields"]}
        for space, name in (("ops", "grafana"), ("shop", "storefront"), ("shop", "cart-web"))
    }
    assert managers["grafana"] >= {"helm"}
    assert managers["storefront"] >= {"argocd-controller"}
    assert managers["cart-web"] >= {"kubectl-client-side-apply"}


@pytest.mark.parametrize("start", ["2026-12-25T16:21Z", "2026-12-26T00:00Z", "2026-12-31T23:59:59Z"])
def test_releases_have_the_same_age_whenever_the_demo_starts(start: str) -> None:
    now = datetime.fromisoformat(start)

    store = build_seeded_store("dev", now)

    created = {get_name(app): parse_time(app["metadata"]["creationTimestamp"]) for app in store.list(DEPLOYMENTS)}
    assert now - created["myapp"] == timedelta(days=3, minutes=48)
    assert now - created["mailer"] == timedelta(days=75, minutes=18)


PATCH_DEPLOYMENT = Attributes("patch", "apps", "deployments", "", "shop", "myapp")
LIST_PODS = Attributes("list", "", "pods", "", "shop")
GET_SECRET = Attributes("get", "", "secrets", "", "shop", "myapp-secrets")
CORDON = Attributes("patch", "", "nodes", "", "", "x")


@pytest.mark.parametrize(
    ("name", "cluster", "allowed"),
    [
        ("alice", "dev", {"cordon", "deploy", "look"}),
        ("alice", "prod", {"cordon", "deploy", "look"}),  # for which the policy asks an SRE
        ("bob", "dev", {"cordon", "deploy", "look", "secret"}),
        ("bob", "prod", {"cordon", "deploy", "look", "secret"}),
        ("carol", "dev", {"look"}),
        ("carol", "prod", {"look"}),
        ("eve", "dev", set()),
        ("eve", "prod", set()),
    ],
)
def test_each_person_has_the_expected_rights(
    stores: dict[str, ObjectStore], name: str, cluster: str, allowed: set[str]
) -> None:
    person = next(person for person in PEOPLE if person.name == name)
    user = User(name, person.groups.get(cluster, ()))
    wanted = {"deploy": PATCH_DEPLOYMENT, "look": LIST_PODS, "cordon": CORDON, "secret": GET_SECRET}
    access = Access(stores[cluster])
    assert {word for word, attributes in wanted.items() if access.decide(user, attributes).allowed} == allowed


@pytest.mark.parametrize(
    ("headers", "is_allowed"),
    [
        ([("Impersonate-User", "alice")], True),
        ([("Impersonate-User", "alice"), ("Impersonate-Group", "steersman:sre")], True),
        ([("Impersonate-User", "alice"), ("Impersonate-Group", "steersman:deployer")], True),
        ([("Impersonate-User", "alice"), ("Impersonate-Group", "steersman:nobody")], False),
        ([("Impersonate-User", "eve")], False),
        ([("Impersonate-User", "alice"), ("Impersonate-Group", "system:masters")], False),
        ([("Impersonate-User", "system:admin")], False),
        ([("Impersonate-User", "alice"), ("Impersonate-Uid", "1")], False),
    ],
)
def test_bot_may_impersonate_only_known_people(
    stores: dict[str, ObjectStore], headers: list[tuple[str, str]], is_allowed: bool
) -> None:
    access = Access(stores["prod"])
    if is_allowed:
        assert access.impersonate(User(BOT), headers).name == "alice"
    else:
        with pytest.raises(Forbidden):
            access.impersonate(User(BOT), headers)


def test_the_bot_itself_may_do_nothing(stores: dict[str, ObjectStore]) -> None:
    access = Access(stores["dev"])
    for attributes in (PATCH_DEPLOYMENT, LIST_PODS, GET_SECRET, CORDON):
        assert not access.decide(User(BOT), attributes).allowed


async def test_the_kubeconfig_has_a_context_for_each_cluster_and_is_private(tmp_path: Path) -> None:
    path = tmp_path / "config"
    async with make_world() as clusters:
        clusters.write_kubeconfig(path)
    written_config = yaml.safe_load(path.read_text())
    assert [context["name"] for context in written_config["contexts"]] == ["dev", "prod"]
    assert written_config["current-context"] == "dev"
    assert path.stat().st_mode & 0o077 == 0


def test_apply_time_matches_the_apps_newest_version(stores: dict[str, ObjectStore]) -> None:
    edits = stores["dev"].get(DEPLOYMENTS, "shop", "cart-web")["metadata"]["managedFields"]
    applied = next(edit for edit in edits if edit["manager"] == "kubectl-client-side-apply")
    assert timedelta(days=11) < datetime.now(UTC) - parse_time(applied["time"]) < timedelta(days=13)
