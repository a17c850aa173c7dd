"""Alerts of a real control plane: the bot's clock is moved on, so that nothing waits for the holds of the rules."""

import os
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.chat import as_text
from rigs.bots.whole_bot import make_deployment
from rigs.clusters.health import format_time, make_condition
from rigs.clusters.real import DEV, LONE, RealCluster, eventually, run_real_bot
from rigs.clusters.watched_clusters import ALICE, WatchedCluster, watch_cluster
from rigs.controlplane.api import Json
from rigs.fakes.process_ledger import ProcessLedger

from bot.core.alerts.settings import AlertRoute, build_put_write
from bot.core.plan import Place
from bot.core.policy.rules import Grant
from bot.demo.seed_people import BOT
from scripts.demo_rights import render_demo_rights

pytestmark = pytest.mark.real

MINUTE = timedelta(minutes=1)
soak = pytest.mark.skipif(not os.environ.get("STEERSMAN_SOAK"), reason="starts dozens of pods: `make soak` runs it")


@pytest.fixture
async def watched_cluster(dev: RealCluster, web_namespace: str, tmp_path: Path) -> AsyncIterator[WatchedCluster]:
    """What a channel is told of `web_namespace`."""
    async with watch_cluster(dev.kubeconfig(BOT), DEV, tmp_path) as made:
        await made.subscribe(place=Place(DEV, web_namespace))
        await made.observe()
        yield made


async def deploy_image(cluster: RealCluster, space: str, image: str, *, replicas: int = 3) -> None:
    """Roll an image out, and wait until its pods are ready or wait in vain."""
    containers = [{"name": "web", "image": image}]
    spec: Json = {"replicas": replicas, "template": {"spec": {"containers": containers}}}
    await cluster.api.patch("deployments.apps", space, "web", {"spec": spec})
    await wait_for_pods(cluster, space, image, replicas)


async def wait_for_pods(cluster: RealCluster, space: str, image: str, replicas: int = 3) -> None:
    async def is_settled() -> bool:
        listed_pods = await cluster.api.list("pods", space)
        pods = [pod for pod in listed_pods if pod["spec"]["containers"][0]["image"] == image]
        states = [item for pod in pods for item in pod["status"].get("containerStatuses") or ()]
        if "crash" in image:
            return any(state["restartCount"] >= 3 and "waiting" in state["state"] for state in states)
        status = (await cluster.api.get("deployments.apps", space, "web"))["status"]  # it lags behind the pods
        counts_match = all(status.get(key) == replicas for key in ("replicas", "updatedReplicas", "availableReplicas"))
        return counts_match and len(listed_pods) == len(pods) == replicas == sum(state["ready"] for state in states)

    await eventually(is_settled, within=60)


async def test_crashing_pods_are_one_message_until_they_are_repaired(
    dev: RealCluster, web_namespace: str, watched_cluster: WatchedCluster
) -> None:
    await deploy_image(dev, web_namespace, "web:v-crash", replicas=10)
    await watched_cluster.observe(3 * MINUTE)
    (text,) = watched_cluster.texts()
    assert "deploy/web: container crashes." in text

    post_count = len(watched_cluster.posted)
    watched_cluster.observer = replace(
        watched_cluster.observer, _unreadable_since={}, _refused_routes=set()
    )  # as after a restart
    await watched_cluster.observe()
    assert len(watched_cluster.posted) == post_count

    await deploy_image(dev, web_namespace, "web:v2")
    await watched_cluster.observe()
    await watched_cluster.observe(11 * MINUTE)
    (text,) = watched_cluster.texts()
    assert "deploy/web: resolved after" in text


async def test_a_crash_alert_of_the_observer_has_its_cause_and_logs(
    dev: RealCluster, web_namespace: str, tmp_path: Path
) -> None:
    await dev.kubectl().run("apply -f -", text=render_demo_rights(DEV))
    async with watch_cluster(dev.kubeconfig(BOT), DEV, tmp_path) as watched_cluster:
        route = AlertRoute(
            "declared", Place(DEV, web_namespace), ALICE, watched_cluster.clock.now(), "ops", declared=True
        )
        await watched_cluster.store.alerts.apply(build_put_write(route), "declare")
        await watched_cluster.observe()

        await deploy_image(dev, web_namespace, "web:v-crash")
        await watched_cluster.observe(3 * MINUTE)

        assert "its last exit code is 1." in watched_cluster.thread("details")
        assert "Connection refused" in watched_cluster.thread("details")


@pytest.mark.parametrize("channel", ["ops", "shop"], ids=["in another channel", "in the thread of the deploy"])
async def test_a_crash_alert_has_its_log_its_cause_and_the_change_before_it_with_the_printed_rights(
    dev: RealCluster, web_namespace: str, tmp_path: Path, channel: str
) -> None:
    await dev.kubectl().run("apply -f -", text=render_demo_rights(DEV))
    ledger = ProcessLedger()
    async with (
        watch_cluster(dev.kubeconfig(BOT), DEV, tmp_path) as watched_cluster,
        run_real_bot([dev], tmp_path, ledger=ledger) as bot,
    ):
        watched_cluster.observer = replace(watched_cluster.observer, ledger=ledger)
        route = AlertRoute("r1", Place(DEV, web_namespace), ALICE, watched_cluster.clock.now(), channel, declared=True)
        await watched_cluster.store.alerts.apply(build_put_write(route), "declare")
        await watched_cluster.observe()

        await bot.says(f"deploy web v-crash --cluster {DEV} -n {web_namespace}")
        await wait_for_pods(dev, web_namespace, "web:v-crash")
        await watched_cluster.observe(3 * MINUTE)

        card, details = (as_text(message.reply) for message in watched_cluster.posted)
        assert "deploy/web: container crashes." in card
        assert "Just before: @alice: Deploy web v-crash" in card
        assert "[Undo]" in card
        assert "its last exit code is 1." in details
        assert "the image changed from `web:v1` to `web:v-crash`" in details
        assert "Connection refused" in details
        assert watched_cluster.bugs == []


async def test_a_healthy_rollout_and_a_scaling_are_no_alert(
    dev: RealCluster, web_namespace: str, watched_cluster: WatchedCluster
) -> None:
    await deploy_image(dev, web_namespace, "web:v2")
    await watched_cluster.observe()
    await deploy_image(dev, web_namespace, "web:v2", replicas=5)
    await watched_cluster.observe(20 * MINUTE)

    assert watched_cluster.posted == []


@pytest.mark.xdist_group("lone")
async def test_an_api_server_that_is_away_is_one_message(
    lone: RealCluster, lone_namespace: str, tmp_path: Path
) -> None:
    async with watch_cluster(lone.kubeconfig(BOT), LONE, tmp_path) as watched_cluster:
        policy = watched_cluster.people.policy
        watched_cluster.people.set_policy(
            replace(policy, grants=(*policy.grants, Grant(("alice",), "deployer", (LONE,))))
        )
        await watched_cluster.subscribe(place=Place(LONE, lone_namespace))
        await watched_cluster.observe()

        await lone.kill_apiserver()
        try:
            for _ in range(3):
                await watched_cluster.observe(5 * MINUTE)
        finally:
            await lone.revive_apiserver()

        (text,) = watched_cluster.texts()
        assert f"cluster/{LONE}: cluster cannot be read." in text


@pytest.fixture
async def watched_lone_cluster(lone: RealCluster, lone_namespace: str, tmp_path: Path) -> AsyncIterator[WatchedCluster]:
    """What a channel is told of `lone_namespace`, on the cluster whose nodes a test may break."""
    async with watch_cluster(lone.kubeconfig(BOT), LONE, tmp_path) as made:
        await made.subscribe(place=Place(LONE, lone_namespace))
        await made.observe()
        yield made
    await lone.api.clear(lone_namespace)


@soak
@pytest.mark.xdist_group("lone")
async def test_a_cordon_and_a_drain_are_no_alert(
    lone: RealCluster, lone_namespace: str, watched_lone_cluster: WatchedCluster
) -> None:
    pods = await lone.api.list("pods", lone_namespace)
    node = pods[0]["spec"]["nodeName"]

    await lone.api.patch("nodes", "", node, {"spec": {"unschedulable": True}})
    try:
        for name in (pod["metadata"]["name"] for pod in pods if pod["spec"]["nodeName"] == node):
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
            await lone.api.ask("POST", f"/api/v1/namespaces/{lone_namespace}/pods/{name}/eviction", eviction)
            await watched_lone_cluster.observe()
        await deploy_image(lone, lone_namespace, "web:v1")
        await lone.runs(lone_namespace)
        await watched_lone_cluster.observe(40 * MINUTE)
    finally:
        await lone.api.patch("nodes", "", node, {"spec": {"unschedulable": False}})

    assert watched_lone_cluster.posted == []


@soak
@pytest.mark.xdist_group("lone")
async def test_a_lost_node_with_thirty_pods_is_one_message(
    lone: RealCluster, lone_namespace: str, watched_lone_cluster: WatchedCluster
) -> None:
    """No node controller runs here, so the test marks the node and its pods as that would."""
    node = (await lone.api.list("pods", lone_namespace))[0]["spec"]["nodeName"]
    apps = [make_deployment(f"app{number}") for number in range(10)]
    for app in apps:
        app["spec"]["template"]["spec"]["nodeName"] = node
    await lone.runs(lone_namespace, *apps)

    async def mark(resource: str, space: str, name: str, ready: str) -> None:
        status = {
            "conditions": [
                make_condition(
                    "Ready", ready, format_time(watched_lone_cluster.clock.now() - watched_lone_cluster.clock.by)
                )
            ]
        }
        await lone.api.patch(resource, space, f"{name}/status", {"status": status})

    async def down() -> bool:
        return sum(
            not item["status"].get("readyReplicas") for item in await lone.api.list("deployments.apps", lone_namespace)
        ) >= len(apps)

    faults = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "demo-faults", "namespace": "kube-system"}}
    await lone.api.ensure({**faults, "data": {"nodes": node}})
    try:
        await mark("nodes", "", node, "Unknown")
        for pod in await lone.api.list("pods", lone_namespace):
            if pod["spec"]["nodeName"] == node:
                await mark("pods", lone_namespace, pod["metadata"]["name"], "False")
        await eventually(down, within=60)
        for _ in range(6):
            await watched_lone_cluster.observe(3 * MINUTE)
    finally:
        await lone.api.ensure({**faults, "data": {"nodes": ""}})
        await mark("nodes", "", node, "True")

    (text,) = watched_lone_cluster.texts()
    assert f"node/{node}: node is not ready." in text


@soak
async def test_forty_broken_workloads_are_eleven_messages_at_most(
    dev: RealCluster, web_namespace: str, watched_cluster: WatchedCluster
) -> None:
    async def waiting() -> bool:
        pods = await dev.api.list("pods", web_namespace)
        return sum("ImagePull" in str(pod["status"]) for pod in pods) == number + 1

    for number in range(40):
        app = make_deployment(f"app{number}", 1)
        app["metadata"]["namespace"] = web_namespace
        app["spec"]["template"]["spec"]["containers"][0]["image"] = f"app{number}:v-bad"
        await dev.api.create(app)
        if number % 5 == 4:
            await eventually(waiting, within=60)
            await watched_cluster.observe(3 * MINUTE if number == 4 else MINUTE / 6)

    assert (
        sum(
            incident.subject.place.namespace == web_namespace
            for incident in (await watched_cluster.store.alerts.get_state(DEV)).incidents
        )
        == 40
    )
    assert 0 < len(watched_cluster.texts()) <= 11
