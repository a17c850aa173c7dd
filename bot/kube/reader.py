"""What a command may read of one cluster as one person."""

from dataclasses import dataclass

from bot.core.cluster import Access, Right
from bot.kube.access import fetch_user, review_access
from bot.kube.discovery import Discovery
from bot.kube.events import ClusterEvents
from bot.kube.metrics import ClusterMetrics
from bot.kube.namespaces import list_namespaces
from bot.kube.objects import ClusterObjects
from bot.kube.pods import ClusterPods
from bot.kube.read_client import ReadClient
from bot.kube.watch import WatchTimeouts
from bot.kube.workloads import ClusterWorkloads


@dataclass(frozen=True, slots=True)
class ClusterReader:
    """`bot.core.cluster.Reader`: GETs, watches and access reviews, and nothing that could write."""

    cluster: str
    workloads: ClusterWorkloads
    pods: ClusterPods
    objects: ClusterObjects
    events: ClusterEvents
    metrics: ClusterMetrics
    _client: ReadClient

    async def list_namespaces(self) -> tuple[str, ...]:
        return await list_namespaces(self._client)

    async def review_access(self, right: Right, namespace: str, name: str = "") -> Access:
        return await review_access(self._client, right, namespace, name)

    async def fetch_user(self) -> str:
        return await fetch_user(self._client)


def build_reader(client: ReadClient, discovery: Discovery, timeouts: WatchTimeouts) -> ClusterReader:
    """Return the reader of one cluster for one caller. It is cheap, so each request gets its own."""
    return ClusterReader(
        cluster=client.cluster,
        workloads=ClusterWorkloads(client, timeouts),
        pods=ClusterPods(client),
        objects=ClusterObjects(client, discovery, timeouts),
        events=ClusterEvents(client),
        metrics=ClusterMetrics(client),
        _client=client,
    )
