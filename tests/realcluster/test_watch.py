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
async def kube_clusters(lone: RealCluster, line: TcpProxy) -> AsyncIterator[KubeClusters]:
    async with connect_to(lone.over(line)) as connected:
        yield connected


@pytest.fixture
def read_client(kube_clusters: KubeClusters) -> ReadClient:
    return ReadClient(kube_clusters._get_transport(LONE), KubeconfigUser(), ALL)


def make_deployments_address(namespace: str) -> ResourceAddress:
    return ResourceAddress("apps/v1", "deployments", namespace)


async def test_a_watch_goes_on_where_a_restarted_server_is(
    lone: RealCluster, lone_namespace: str, read_client: ReadClient, kube_clusters: KubeClusters
) -> None:
    async with aclosing(
        watch_object(read_client, make_deployments_address(lone_namespace), "web", kube_clusters._timeouts)
    ) as updates:
        first = await anext(updates)
        await lone.kill_apiserver()
        await lone.revive_apiserver()
        await lone.api.patch("deployments.apps", lone_namespace, "web", {"metadata": {"annotations": {"seen": "yes"}}})

        async with asyncio.timeout(30):
            async for now in updates:
                assert now is not None
                if now["metadata"]["annotations"].get("seen"):
                    break
    assert first is not None


async def test_expired_version_is_reported_and_everything_is_listed_again(
    lone: RealCluster, lone_namespace: str, line: TcpProxy, read_client: ReadClient, kube_clusters: KubeClusters
) -> None:
    watched = Collection(make_deployments_address(lone_namespace), dict[str, Any])
    words: list[str] = []
    held = False
    async with (
        asyncio.timeout(60),
        aclosing(watch_collection(read_client, watched, kube_clusters._timeouts)) as updates,
    ):
        async for change in updates:
            word = type(change.error).__name__ if isinstance(change, Disconnected) else type(change).__name__
            if words[-1:] != [word]:
                words.append(word)
            if word == "Synced" and not held:
                await lone.api.patch(
                    "deployments.apps", lone_namespace, "web", {"metadata": {"annotations": {"a": "b"}}}
                )
            if words[-2:] == ["Synced", "Upserted"] and not held:  # the watch is under way
                held = True
                line.stall_traffic()
                await lone.compact_and_restart(lone_namespace)
                await line.cut()
            if words.count("Synced") == 2:
                break

    assert words == [
        "RelistStarted",
        "Upserted",
        "Synced",
        "Upserted",
        "Unavailable",
        Expired.__name__,
        "RelistStarted",
        "Upserted",
        "Synced",
    ]


async def test_a_version_that_the_cluster_has_not_reached_is_noticed_although_its_watch_ends_well(
    lone: RealCluster, lone_namespace: str, read_client: ReadClient
) -> None:
    """So it is after a restore from a backup: the server counts from before what we know."""
    watched = Collection(make_deployments_address(lone_namespace), dict[str, Any])
    page = await read_client.read(watched.address.build_request("list"), Page[Any])
    now = page.metadata.resource_version
    later = str(int(now) + 1_000_000)
    query = (("watch", "true"), ("allowWatchBookmarks", "true"), ("resourceVersion", later), ("timeoutSeconds", "3"))
    lines = asyncio.create_task(
        _collect_lines(read_client.stream_lines(watched.address.build_request("watch", query=query), silence=30))
    )
    await lone.api.patch("deployments.apps", lone_namespace, "web", {"metadata": {"annotations": {"after": "restore"}}})

    assert await lines == []
    assert await _is_cluster_behind(read_client, watched, later)
    assert not await _is_cluster_behind(read_client, watched, now)


async def _collect_lines(lines: AsyncGenerator[bytes, None]) -> list[bytes]:
    return [line async for line in lines]


async def test_all_pods_are_known_before_and_after_the_server_forgot_everything(
    lone: RealCluster, lone_namespace: str, line: TcpProxy, kube_clusters: KubeClusters
) -> None:
    watch = kube_clusters.create_pod_watch(LONE, KubeconfigUser(), ALL)
    async with asyncio.timeout(90), aclosing(watch.iter_updates()) as news:
        await wait_until_synced(lone, watch, news)
        line.stall_traffic()
        await lone.runs(lone_namespace, make_workload("deploy", name="later", replicas=2))
        await lone.api.patch("deployments.apps", lone_namespace, "web", {"spec": {"replicas": 1}})
        await lone.compact_and_restart(lone_namespace)
        await line.cut()

        await wait_until_synced(lone, watch, news)

    mine = {pod.owner.rpartition("-")[0] for pod in watch.pods.values() if pod.namespace == lone_namespace}
    assert mine == {"web", "later"}
    assert watch.error is None


async def wait_until_synced(cluster: RealCluster, watch: PodWatch, news: AsyncGenerator[PodWatchEvent, None]) -> None:
    """Until the watch has told everything and knows what an administrator sees."""
    synced = False
    while True:
        synced = isinstance(await anext(news), PodsSynced) or synced
        if synced and summarize_watched_pods(watch) == await summarize_cluster_pods(cluster):
            return


def summarize_watched_pods(watch: PodWatch) -> dict[str, tuple[str, str, bool, int]]:
    return {pod.uid: (pod.namespace, pod.name, pod.ready, pod.restarts) for pod in watch.pods.values()}


async def summarize_cluster_pods(cluster: RealCluster) -> dict[str, tuple[str, str, bool, int]]:
    def summarize_pod(pod: Json) -> tuple[str, str, bool, int]:
        status = pod.get("status", {})
        ready = any(c["type"] == "Ready" and c["status"] == "True" for c in status.get("conditions", ()))
        restarts = sum(container["restartCount"] for container in status.get("containerStatuses", ()))
        return pod["metadata"]["namespace"], pod["metadata"]["name"], ready, restarts

    return {pod["metadata"]["uid"]: summarize_pod(pod) for pod in await cluster.api.list("pods")}


async def test_a_server_that_streams_no_lists_is_read_in_pages(
    lone: RealCluster,
    lone_namespace: str,
    kube_clusters: KubeClusters,
    read_client: ReadClient,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A question that the real server refuses (422), as one that does not know the way would."""
    monkeypatch.setattr("bot.kube.watch._STREAMED_LIST", (("sendInitialEvents", "true"),))
    watch = kube_clusters.create_pod_watch(LONE, KubeconfigUser(), ALL)
    async with asyncio.timeout(30), aclosing(watch.iter_updates()) as news:
        await wait_until_synced(lone, watch, news)

    watched = Collection(make_deployments_address(lone_namespace), dict[str, Any], streamed=True)
    async with (
        asyncio.timeout(30),
        aclosing(watch_collection(read_client, watched, kube_clusters._timeouts)) as updates,
    ):
        words = [type(await anext(updates)).__name__ for _ in range(4)]
    assert words == ["RelistStarted", "RelistStarted", "Upserted", "Synced"]
