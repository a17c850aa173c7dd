"""What a command may read of one cluster as one person."""

from dataclasses import dataclass

from bot.core.cluster import Access, Right
from bot.kube.access import fetch_user, review
from bot.kube.discovery import Discovery
from bot.kube.events import ClusterEvents
from bot.kube.metrics import ClusterMetrics
from bot.kube.namespaces import namespaces
from bot.kube.objects import ClusterObjects
from bot.kube.pods import ClusterPods
from bot.kube.read_client import ReadClient
from bot.kube.watch import Pace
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
    _caller: ReadClient

    async def namespaces(self) -> tuple[str, ...]:
        return await namespaces(self._caller)

    async def can(self, right: Right, namespace: str, name: str = "") -> Access:
        return await review(self._caller, right, namespace, name)

    async def fetch_user(self) -> str:
        return await fetch_user(self._caller)


def reader(caller: ReadClient, discovery: Discovery, pace: Pace) -> ClusterReader:
    """Return the reader of one cluster for one caller. It is cheap, so each request gets its own."""
    return ClusterReader(
        cluster=caller.cluster,
        workloads=ClusterWorkloads(caller, pace),
        pods=ClusterPods(caller),
        objects=ClusterObjects(caller, discovery, pace),
        events=ClusterEvents(caller),
        metrics=ClusterMetrics(caller),
        _caller=caller,
    )
