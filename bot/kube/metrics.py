"""metrics.k8s.io: what pods and nodes use, computed and rounded as `kubectl top` does."""

import math
from fractions import Fraction
from typing import Final

import msgspec

from bot.core.errors import Forbidden, NotFound, Unavailable
from bot.core.objects.quantity import parse_quantity
from bot.core.pod import Usage
from bot.kube.meta import Meta
from bot.kube.namespaces import fetch_all_namespaces
from bot.kube.read_client import ReadClient
from bot.kube.request import KubeRequest, ResourceAddress

_GROUP: Final = "metrics.k8s.io"
_VERSIONS: Final = ("v1", "v1beta1")  # those kubectl understands, in its order
_MEBI: Final = 2**20


class _Version(msgspec.Struct, gc=False):
    version: str = ""


class _Group(msgspec.Struct, gc=False):
    versions: list[_Version] | None = None


class _Amounts(msgspec.Struct, gc=False):
    cpu: str = "0"
    memory: str = "0"


class _Container(msgspec.Struct, gc=False):
    usage: _Amounts = msgspec.field(default_factory=_Amounts)


class _PodMetrics(msgspec.Struct, gc=False):
    metadata: Meta
    containers: list[_Container] | None = None


class _NodeMetrics(msgspec.Struct, gc=False):
    metadata: Meta
    usage: _Amounts = msgspec.field(default_factory=_Amounts)


class _NodeStatus(msgspec.Struct, gc=False):
    allocatable: _Amounts = msgspec.field(default_factory=_Amounts)


class _Node(msgspec.Struct, gc=False):
    metadata: Meta
    status: _NodeStatus = msgspec.field(default_factory=_NodeStatus)


class ClusterMetrics:
    """`bot.core.cluster.Metrics` on a cluster."""

    def __init__(self, client: ReadClient) -> None:
        self._client = client

    async def list_pod_usage(self, namespace: str | None, selector: str = "") -> tuple[Usage, ...]:
        version = await self._find_api_version()
        query = (("labelSelector", selector),) if selector else ()

        async def list_in_namespace(scope: str) -> list[_PodMetrics]:
            return await self._client.list_items(ResourceAddress(version, "pods", scope), _PodMetrics, query=query)

        if namespace:
            pod_metrics = await list_in_namespace(namespace)
        else:
            pod_metrics = await fetch_all_namespaces(
                self._client, f"pods.{_GROUP}", list_in_namespace, lambda item: item.metadata.namespace
            )
        return tuple(
            sorted((self._convert_pod(item) for item in pod_metrics), key=lambda usage: (usage.namespace, usage.name))
        )

    async def list_node_usage(self) -> tuple[Usage, ...]:
        """Nodes that have metrics. The percents are of the allocatable, None where the nodes may not be read."""
        used = await self._client.list_items(ResourceAddress(await self._find_api_version(), "nodes"), _NodeMetrics)
        try:
            nodes = await self._client.list_items(ResourceAddress("v1", "nodes"), _Node)
        except Forbidden:
            nodes = []
        sizes = {node.metadata.name: node.status.allocatable for node in nodes}
        return tuple(
            sorted(
                (self._convert_node(item, sizes.get(item.metadata.name)) for item in used), key=lambda usage: usage.name
            )
        )

    def _convert_pod(self, item: _PodMetrics) -> Usage:
        amounts = [container.usage for container in item.containers or []]
        return Usage(
            name=item.metadata.name,
            namespace=item.metadata.namespace,
            cpu_millicores=math.ceil(sum(self._parse_amount(amount.cpu) for amount in amounts) * 1000),
            memory_mib=math.floor(sum(self._parse_amount(amount.memory) for amount in amounts) / _MEBI),
        )

    def _convert_node(self, item: _NodeMetrics, size: _Amounts | None) -> Usage:
        cpu, memory = self._parse_amount(item.usage.cpu), self._parse_amount(item.usage.memory)
        return Usage(
            name=item.metadata.name,
            namespace="",
            cpu_millicores=math.ceil(cpu * 1000),
            memory_mib=math.floor(memory / _MEBI),
            cpu_percent=_compute_percent(cpu, self._parse_amount(size.cpu)) if size else None,
            memory_percent=_compute_percent(memory, self._parse_amount(size.memory)) if size else None,
        )

    def _parse_amount(self, text: str) -> Fraction:
        try:
            return parse_quantity(text)
        except ValueError as error:
            raise Unavailable(
                f"The metrics API of {self._client.cluster} sent an amount that is not a number."
            ) from error

    async def _find_api_version(self) -> str:
        request = KubeRequest("get", f"/apis/{_GROUP}", _GROUP)
        try:
            group = await self._client.read(request, _Group)
        except NotFound:
            group = _Group()
        served = {version.version for version in group.versions or []}
        for version in _VERSIONS:
            if version in served:
                return f"{_GROUP}/{version}"
        raise NotFound(
            f"{self._client.cluster} has no metrics API.", hint="Installing metrics-server there provides it."
        )


def _compute_percent(used: Fraction, size: Fraction) -> int | None:
    """Kubectl computes with millis, rounded up, and cuts the fraction."""
    millis = math.ceil(size * 1000)
    return int(Fraction(math.ceil(used * 1000), millis) * 100) if millis > 0 else None
