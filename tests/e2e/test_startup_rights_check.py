"""The startup check on the embedded clusters: the bot's own rights are checked before it impersonates anyone."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path

import pytest
from rigs.bots.whole_bot import AGENT, run_small_world
from rigs.fakes.clock import FakeClock, ShiftedClock
from rigs.network.faulty_proxy import FaultyProxy

from bot.core.cluster import NamespaceScope, Right, WriteIds
from bot.core.errors import Forbidden, SteersmanError, Unavailable
from bot.core.people import Impersonated, KubeconfigUser
from bot.core.plan import Absent, ClusterWrite, ObjectRef, PatchType, Verb
from bot.demo import admission
from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.controllers.delays import FAST
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.objects import Json
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import BOT
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import Kubeconfig
from bot.rbac.selfaudit import list_named_namespaces, recheck_blocked, refuse_overprivileged
from bot.runtime.wiring import new_uid

RBAC = "rbac.authorization.k8s.io"
SECRETS: Json = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}
ALICE = Impersonated("alice", ("steersman:viewer",))
SPACES = list_named_namespaces(build_demo_policy())


@asynccontextmanager
async def connect_as(world: DemoClusters, folder: Path, user: str = BOT) -> AsyncIterator[KubeClusters]:
    """Both clusters, as one of those who log in."""
    path = folder / "kubeconfig"
    world.write_kubeconfig(path, user)
    async with open_clusters(path, world) as clusters:
        yield clusters


@asynccontextmanager
async def open_clusters(path: Path, world: DemoClusters) -> AsyncIterator[KubeClusters]:
    sources = {name: Kubeconfig(str(path), name) for name in world.clusters}
    clusters = await connect(sources, ConnectionOptions(ShiftedClock(), lambda: 0.0, agent=AGENT, deadline=5.0))
    try:
        yield clusters
    finally:
        await clusters.close()


def grant_right(world: DemoClusters, kind: str, rule: Json, namespace: str = "") -> None:
    """Bind one more right to the bot itself, on prod."""
    store = world.clusters["prod"].store
    meta = {"name": "too-much", **({"namespace": namespace} if namespace else {})}
    resource = f"{kind.lower()}s.{RBAC}"
    admission.create(
        store, resource, {"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": dict(meta), "rules": [rule]}
    )
    admission.create(
        store,
        f"{kind.lower()}bindings.{RBAC}",
        {
            "apiVersion": f"{RBAC}/v1",
            "kind": f"{kind}Binding",
            "metadata": dict(meta),
            "roleRef": {"apiGroup": RBAC, "kind": kind, "name": "too-much"},
            "subjects": [{"kind": "ServiceAccount", "name": "steersman", "namespace": "steersman"}],
        },
    )


def fail_on_finding(cluster: str, error: SteersmanError) -> None:
    raise AssertionError(f"{cluster}: {error.message}")


async def test_the_demos_bot_has_no_more_than_it_needs(tmp_path: Path) -> None:
    async with run_small_world() as world, connect_as(world, tmp_path) as clusters:
        assert await refuse_overprivileged(clusters, SPACES, allowed=False, on_finding=fail_on_finding) == ()


@pytest.mark.parametrize(("kind", "namespace", "where"), [("ClusterRole", "", ""), ("Role", "shop", " in shop")])
async def test_a_bot_that_may_read_secrets_somewhere_does_not_start(
    kind: str, namespace: str, where: str, tmp_path: Path
) -> None:
    async with run_small_world() as world, connect_as(world, tmp_path) as clusters:
        grant_right(world, kind, SECRETS, namespace)

        with pytest.raises(Forbidden) as refused:
            await refuse_overprivileged(clusters, SPACES, allowed=False, on_finding=fail_on_finding)

        message = refused.value.message
        assert message == (f"On prod Steersman's own login has too many rights: read Secrets{where} (get secrets).")


async def test_an_administrators_login_does_not_start(tmp_path: Path) -> None:
    async with run_small_world() as world, connect_as(world, tmp_path, ADMIN) as clusters:
        with pytest.raises(Forbidden, match="impersonate an administrator of the cluster"):
            await refuse_overprivileged(clusters, SPACES, allowed=False, on_finding=fail_on_finding)


async def test_unchecked_cluster_refuses_requests(tmp_path: Path) -> None:
    findings: list[str] = []
    path = tmp_path / "kubeconfig"
    async with run_small_world("web") as world, FaultyProxy(world.clusters["prod"]) as prod:
        dev = world.clusters["dev"]
        entries = [
            KubeconfigEntry("dev", dev.url, dev.ca_pem, dev.issue_token(BOT), "steersman"),
            KubeconfigEntry("prod", prod.url, prod.ca_pem, prod.cluster.issue_token(BOT), "steersman"),
        ]
        write_kubeconfig(path, entries)
        async with open_clusters(path, world) as clusters:
            await prod.down()
            blocked_clusters = await refuse_overprivileged(
                clusters,
                SPACES,
                allowed=False,
                on_finding=lambda cluster, error: findings.append(f"{cluster}: {error.message}"),
            )
            await prod.up()

            assert blocked_clusters == ("prod",)
            assert findings[0].startswith("prod: prod is not served yet")
            assert await clusters.get_reader("dev", ALICE, NamespaceScope(("*",))).pods.list("shop")
            with pytest.raises(Unavailable, match="is not served yet"):
                await clusters.get_reader("prod", ALICE, NamespaceScope(("*",))).pods.list("shop")
            with pytest.raises(Unavailable, match="is not served yet"):
                await clusters.get_writer("prod", ALICE).send(
                    PAUSE, resource_version="", write_ids=WriteIds("a", new_uid()), dry_run=True
                )

            await recheck_blocked(clusters, blocked_clusters, SPACES, clock=FakeClock(), on_finding=fail_on_finding)

            assert await clusters.get_reader("prod", ALICE, NamespaceScope(("*",))).pods.list("shop")


async def test_bot_can_check_its_rights_on_a_barred_cluster(tmp_path: Path) -> None:
    async with run_small_world() as world, connect_as(world, tmp_path) as clusters:
        clusters.block("prod", Unavailable("closed"))

        reader = clusters.get_reader("prod", KubeconfigUser(), NamespaceScope(("*",)))
        assert not (await reader.review_access(Right("get", "", "secrets"), "")).allowed


async def test_self_audit_adds_little_to_startup(tmp_path: Path) -> None:
    async with (
        DemoClusters(delays=FAST, clock=lambda: datetime.now(UTC), new_uid=new_uid) as world,
        connect_as(world, tmp_path) as clusters,
    ):
        before = datetime.now(UTC)
        await refuse_overprivileged(clusters, SPACES, allowed=False, on_finding=fail_on_finding)
        took = (datetime.now(UTC) - before).total_seconds()

    assert took < 1.0  # a third of the budget of a start, on a busy machine; 0.06 s on a quiet one


WEB = ObjectRef("prod", "apps/v1", "Deployment", "deployments", "shop", "web")
PAUSE = ClusterWrite(WEB, Verb.PATCH, {"spec": {"paused": True}}, PatchType.MERGE, Absent())
