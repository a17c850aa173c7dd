"""The rights that `steersman rbac` prints suffice for alerts and checks, and `doctor` misses none of them."""

from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.clusters.watched_clusters import ALICE, WatchedCluster, watch_world
from rigs.plugins.forbidden_requests import find_unexpected

import commands
from bot.cli.demo_policy import grant_policy_rights
from bot.core.alerts.settings import AlertRoute, build_put_write
from bot.core.cluster import Right
from bot.core.command import CommandRegistry
from bot.core.plan import Place
from bot.core.policy.rules import Grant, Role
from bot.demo import admission
from bot.demo.clusters import DemoClusters
from bot.demo.policy import build_demo_policy
from bot.rbac.gaps import Gap, find_gaps
from bot.rbac.manifests import build_manifests

REGISTRY = CommandRegistry.of(commands)
ROLES = "clusterroles.rbac.authorization.k8s.io"


def revoke_get_on_workloads(world: DemoClusters) -> None:
    """Leave the observer as an earlier version printed it."""
    store = world.clusters["dev"].store
    role = store.get(ROLES, "", "steersman:observer")
    rules = [{**rule, "verbs": ["list"]} if rule["apiGroups"] == ["apps"] else rule for rule in role["rules"]]
    store.update(ROLES, {**role, "rules": rules})


async def alert_on_crash(world: DemoClusters, watched_cluster: WatchedCluster, *, declared: bool) -> None:
    route = AlertRoute("r1", Place("dev", "shop"), ALICE, watched_cluster.clock.now(), "ops", declared=declared)
    await watched_cluster.store.alerts.apply(build_put_write(route), "subscribe")
    await watched_cluster.observe()
    store, app = world.clusters["dev"].store, make_deployment("web", 1)
    app["spec"]["template"]["spec"]["containers"][0]["image"] = "web:v-crash"
    admission.create(store, "deployments.apps", app)

    def has_crashed() -> bool:
        states = [state for pod in store.list("pods", "shop") for state in pod["status"].get("containerStatuses", ())]
        return any(state["restartCount"] >= 3 and "waiting" in state["state"] for state in states)

    await eventually(has_crashed)
    await watched_cluster.observe(timedelta(minutes=3))


@pytest.mark.parametrize("declared", [True, False], ids=["observer", "person"])
async def test_a_crash_alert_has_its_cause_and_logs(tmp_path: Path, declared: bool) -> None:
    async with run_small_world() as world, watch_world(world, tmp_path) as watched_cluster:
        role = Role("oncall", ("digest", "alerts here"), reads=False)
        grant = Grant(("alice",), "oncall", namespaces=("shop",))
        watched_cluster.people.set_policy(replace(watched_cluster.people.policy, roles=(role,), grants=(grant,)))
        grant_policy_rights(world, watched_cluster.people.policy, REGISTRY)

        await alert_on_crash(world, watched_cluster, declared=declared)

        assert "its last exit code is 1." in watched_cluster.thread("details")
        assert "Connection refused" in watched_cluster.thread("details")


@pytest.mark.forbidden("get deployments")
async def test_a_crash_alert_still_comes_with_the_earlier_rights(tmp_path: Path) -> None:
    async with run_small_world() as world, watch_world(world, tmp_path) as watched_cluster:
        revoke_get_on_workloads(world)

        await alert_on_crash(world, watched_cluster, declared=True)

        assert "deploy/web: container crashes." in watched_cluster.texts()[0]
        assert "Events" in watched_cluster.thread("details")


async def test_the_doctor_misses_what_the_observer_needs_for_a_cause(tmp_path: Path) -> None:
    async with run_small_world() as world, watch_world(world, tmp_path) as watched_cluster:
        revoke_get_on_workloads(world)

        gaps = await find_gaps(
            watched_cluster.observer.clusters, "dev", build_manifests(build_demo_policy(), REGISTRY, "dev")
        )

    rights = tuple((Right("get", "apps", kind), "") for kind in ("daemonsets", "deployments", "statefulsets"))
    assert gaps == (Gap("observer", "", rights),)


@pytest.mark.forbidden("list clusterroles", "list clusterrolebindings")
async def test_a_role_of_one_namespace_reads_all_but_the_clusters_own_roles() -> None:
    policy = replace(build_demo_policy(), grants=(Grant(("alice",), "viewer", namespaces=("shop",)),))
    async with run_small_world("web") as world, run_whole_bot(world, policy=policy) as whole_bot:
        grant_policy_rights(world, policy, REGISTRY)

        for line in ("digest", "app web", "show web", "changes", "pods", "events", "top", "versions", "check"):
            assert "refused" not in (await whole_bot.bot.says(line)).text, line


async def test_a_role_of_one_change_may_read_what_its_gates_and_locks_need() -> None:
    grant = Grant(("alice",), "scaler", namespaces=("shop",))
    policy = replace(build_demo_policy(), roles=(Role("scaler", ("scale",), reads=False),), grants=(grant,), gates=())
    async with run_small_world("web") as world, run_whole_bot(world, policy=policy) as whole_bot:
        grant_policy_rights(world, policy, REGISTRY)

        assert "web has 2 replicas" in (await whole_bot.bot.says("scale web 2")).text


def test_a_403_is_unexpected_unless_the_test_names_its_right() -> None:
    logs = 'User "a" cannot get resource "pods/log" in API group "" in the namespace "shop"'
    refusals = [f'pods "web" is forbidden: {logs}', 'pods "web" is forbidden: exceeded quota: small']

    assert find_unexpected(refusals, []) == [logs]
    assert find_unexpected(refusals, ["get pods", "list *"]) == [logs]
    assert find_unexpected(refusals, ["get pods/log"]) == []


@pytest.mark.forbidden("list *", "get *")
async def test_an_alert_stays_open_while_its_kind_of_workloads_may_not_be_listed(tmp_path: Path) -> None:
    async with run_small_world() as world, watch_world(world, tmp_path) as watched_cluster:
        await alert_on_crash(world, watched_cluster, declared=True)
        store = world.clusters["dev"].store
        role = store.get(ROLES, "", "steersman:observer")
        rules = [
            {**rule, "resources": [name for name in rule["resources"] if name != "deployments"]}
            for rule in role["rules"]
        ]
        store.update(ROLES, {**role, "rules": [rule for rule in rules if rule["resources"]]})
        store.delete("deployments.apps", "shop", "web")
        await eventually(lambda: not store.list("pods", "shop"))

        await watched_cluster.observe(timedelta(minutes=1))
        await watched_cluster.observe(timedelta(minutes=20))

        [incident] = (await watched_cluster.store.alerts.get_state("dev")).incidents
        assert incident.resolved is None
