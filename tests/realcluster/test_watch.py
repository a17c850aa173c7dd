"""Watches on a real API server that compacts, hangs and restarts: one object, and all pods of a cluster."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing
from typing import Any

import pytest
from rigs.clusters.real import LONE, RealCluster, connect_to
from rigs.controlplane.api import Json
from rigs.network.tcp_proxy import TcpProxy
from rigs.oracle.manifests import make_workload

from bot.core.cluster import NamespaceScope
from bot.core.errors import Expired
from bot.core.people import KubeconfigUser
from bot.kube.clusters import KubeClusters
from bot.kube.meta import Page
from bot.kube.pod_watch import PodsSynced, PodWatch, PodWatchEvent
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress
from bot.kube.watch import Collection, Disconnected, _is_cluster_behind, watch_collection, watch_object

pytestmark = [pytest.mark.real, pytest.mark.xdist_group("lone")]

ALL = NamespaceScope(("*",))


@pytest.fixture
async def doors(lone: RealCluster, line: TcpProxy) -> AsyncIterator[KubeClusters]:
    async with connect_to(lone.over(line)) as opened:
        yield opened


@pytest.fixture
def caller(doors: KubeClusters) -> ReadClient:
    return ReadClient(doors._get_transport(LONE), KubeconfigUser(), ALL)


def deployments(namespace: str) -> ResourceAddress:
    return ResourceAddress("apps/v1", "deployments", namespace)


async def test_a_watch_goes_on_where_a_restarted_server_is(
    lone: RealCluster, lone_namespace: str, caller: ReadClient, doors: KubeClusters
) -> None:
    async with aclosing(watch_object(caller, deployments(lone_namespace), "web", doors._timeouts)) as told:
        first = await anext(told)
        await lone.kill_apiserver()
        await lone.revive_apiserver()
        await lone.api.patch("deployments.apps", lone_namespace, "web", {"metadata": {"annotations": {"seen": "yes"}}})

        async with asyncio.timeout(30):
            async for now in told:
                assert now is not None
                if now["metadata"]["annotations"].get("seen"):
                    break
    assert first is not None


async def test_expired_version_is_reported_and_everything_is_listed_again(
    lone: RealCluster, lone_namespace: str, line: TcpProxy, caller: ReadClient, doors: KubeClusters
) -> None:
    watched = Collection(deployments(lone_namespace), dict[str, Any])
    words: list[str] = []
    held = False
    async with asyncio.timeout(60), aclosing(watch_collection(caller, watched, doors._timeouts)) as told:
        async for change in told:
            word = type(change.error).__name__ if isinstance(change, Disconnected) else type(change).__name__
            if words[-1:] != [word]:
                words.append(word)
            if word == "Whole" and not held:
                await lone.api.patch(
                    "deployments.apps", lone_namespace, "web", {"metadata": {"annotations": {"a": "b"}}}
                )
            if words[-2:] == ["Whole", "Seen"] and not held:  # the watch is under way
                held = True
                line.hold()
                await lone.compact_and_restart(lone_namespace)
                await line.cut()
            if words.count("Whole") == 2:
                break

    assert words == ["Anew", "Seen", "Whole", "Seen", "Unavailable", Expired.__name__, "Anew", "Seen", "Whole"]


async def test_a_version_that_the_cluster_has_not_reached_is_noticed_although_its_watch_ends_well(
    lone: RealCluster, lone_namespace: str, caller: ReadClient
) -> None:
    """So it is after a restore from a backup: the server counts from before what we know."""
    watched = Collection(deployments(lone_namespace), dict[str, Any])
    listed = await caller.read(watched.address.build_request("list"), Page[Any])
    now = listed.metadata.resource_version
    later = str(int(now) + 1_000_000)
    query = (("watch", "true"), ("allowWatchBookmarks", "true"), ("resourceVersion", later), ("timeoutSeconds", "3"))
    lines = asyncio.create_task(
        _all(caller.stream_lines(watched.address.build_request("watch", query=query), silence=30))
    )
    await lone.api.patch("deployments.apps", lone_namespace, "web", {"metadata": {"annotations": {"after": "restore"}}})

    assert await lines == []
    assert await _is_cluster_behind(caller, watched, later)
    assert not await _is_cluster_behind(caller, watched, now)


async def _all(lines: AsyncGenerator[bytes, None]) -> list[bytes]:
    return [line async for line in lines]


async def test_all_pods_are_known_before_and_after_the_server_forgot_everything(
    lone: RealCluster, lone_namespace: str, line: TcpProxy, doors: KubeClusters
) -> None:
    watch = doors.create_pod_watch(LONE, KubeconfigUser(), ALL)
    async with asyncio.timeout(90), aclosing(watch.iter_updates()) as news:
        await known(lone, watch, news)
        line.hold()
        await lone.runs(lone_namespace, make_workload("deploy", name="later", replicas=2))
        await lone.api.patch("deployments.apps", lone_namespace, "web", {"spec": {"replicas": 1}})
        await lone.compact_and_restart(lone_namespace)
        await line.cut()

        await known(lone, watch, news)

    mine = {pod.owner.rpartition("-")[0] for pod in watch.pods.values() if pod.namespace == lone_namespace}
    assert mine == {"web", "later"}
    assert watch.error is None


async def known(cluster: RealCluster, watch: PodWatch, news: AsyncGenerator[PodWatchEvent, None]) -> None:
    """Until the watch has told everything and knows what an administrator sees."""
    told = False
    while True:
        told = isinstance(await anext(news), PodsSynced) or told
        if told and facts(watch) == await seen(cluster):
            return


def facts(watch: PodWatch) -> dict[str, tuple[str, str, bool, int]]:
    return {pod.uid: (pod.namespace, pod.name, pod.ready, pod.restarts) for pod in watch.pods.values()}


async def seen(cluster: RealCluster) -> dict[str, tuple[str, str, bool, int]]:
    def told(pod: Json) -> tuple[str, str, bool, int]:
        status = pod.get("status", {})
        ready = any(c["type"] == "Ready" and c["status"] == "True" for c in status.get("conditions", ()))
        restarts = sum(container["restartCount"] for container in status.get("containerStatuses", ()))
        return pod["metadata"]["namespace"], pod["metadata"]["name"], ready, restarts

    return {pod["metadata"]["uid"]: told(pod) for pod in await cluster.api.list("pods")}


async def test_a_server_that_streams_no_lists_is_read_in_pages(
    lone: RealCluster, lone_namespace: str, doors: KubeClusters, caller: ReadClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A question that the real server refuses (422), as one that does not know the way would."""
    monkeypatch.setattr("bot.kube.watch._STREAMED_LIST", (("sendInitialEvents", "true"),))
    watch = doors.create_pod_watch(LONE, KubeconfigUser(), ALL)
    async with asyncio.timeout(30), aclosing(watch.iter_updates()) as news:
        await known(lone, watch, news)

    watched = Collection(deployments(lone_namespace), dict[str, Any], streamed=True)
    async with asyncio.timeout(30), aclosing(watch_collection(caller, watched, doors._timeouts)) as told:
        words = [type(await anext(told)).__name__ for _ in range(4)]
    assert words == ["Anew", "Anew", "Seen", "Whole"]
