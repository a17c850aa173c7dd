"""Remarks about the room in a cluster: full nodes, and more requested or promised than the nodes have.

A digest of one namespace sees only its own pods and quotas, so no sentence gives their sum.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from fractions import Fraction
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.nodes import NodeSnapshot
from bot.core.objects.quantity import parse_quantity
from bot.core.pod import Pod

_FULL: Final = Fraction(95, 100)
_QUOTA_FACTOR: Final = Fraction(3, 2)
_REQUESTS: Final[dict[str, Callable[[Pod], Fraction]]] = {
    "cpu": lambda pod: Fraction(pod.cpu_request, 1000),
    "memory": lambda pod: Fraction(pod.memory_request),
}


def find_full_nodes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the nodes that run nearly as many pods as they may. A node for one pod (Fargate) is meant to be full."""
    counts = Counter(pod.node for pod in _list_running_pods(index))
    for node in index.nodes:
        limit = node.allocatable.get("pods", 0)
        if limit > 1 and counts[node.name] > _FULL * limit:
            yield Problem(
                rule=Rule.NODE_FULL,
                severity=Severity.INFO,
                subject=index.get_subject(node),
                title=f"node is near its limit of {limit} pods",
                sentence=f"Node {node.name} takes {limit} pods at most, and runs more than 95 % of that.",
                command=f"show node/{node.name}",
                since=None,
            )


def find_overcommitted_requests(index: ClusterIndex) -> Iterator[Problem]:
    """Yield a remark if the pods would not fit without the largest node, unless an autoscaler adds nodes."""
    nodes = _list_fixed_workers(index)
    if len(nodes) < 2:
        return
    names = {node.name for node in nodes}
    pods = [pod for pod in _list_running_pods(index) if pod.node in names and pod.priority >= 0]  # others give way
    if short := [resource for resource in _REQUESTS if not _fits_without_largest_node(resource, nodes, pods)]:
        resources = " and ".join(short)
        yield _build_remark(
            index,
            Rule.REQUESTS_OVERCOMMITTED,
            f"too little {resources} to lose a node",
            f"Pods request more {resources} than is left if the largest node fails. Add a node, or lower requests.",
            "top nodes",
        )


def find_overcommitted_quotas(index: ClusterIndex) -> Iterator[Problem]:
    """Yield a remark if quotas allow half as much again as the nodes have, unless an autoscaler adds nodes."""
    nodes = _list_fixed_workers(index)
    short = [
        resource
        for resource in _REQUESTS
        if 0 < _QUOTA_FACTOR * _sum_allocatable(resource, nodes) < _sum_quotas(index, resource)
    ]
    if short:
        resources = " and ".join(short)
        yield _build_remark(
            index,
            Rule.QUOTAS_OVERCOMMITTED,
            f"quotas allow more {resources} than the nodes have",
            f"Quotas allow more than 1.5 times the {resources} of all nodes. Pods within a quota may find no node.",
            "get quota -A",
        )


def _list_running_pods(index: ClusterIndex) -> Sequence[Pod]:
    return [pod for pod in index.pods if pod.node and not pod.has_ended]


def _list_fixed_workers(index: ClusterIndex) -> Sequence[NodeSnapshot]:
    """Return the nodes that run ordinary pods; none where an autoscaler changes their number."""
    if any(node.autoscaled for node in index.nodes) or any(
        "cluster-autoscaler" in item.workload.name for item in index.workloads
    ):
        return ()
    return [node for node in index.nodes if not node.control_plane]


def _fits_without_largest_node(resource: str, nodes: Sequence[NodeSnapshot], pods: Sequence[Pod]) -> bool:
    """The pods of DaemonSets go with their node, and need no room elsewhere."""
    largest = max(nodes, key=lambda node: node.allocatable.get(resource, 0))
    remaining = (pod for pod in pods if pod.node != largest.name or pod.app_kind != "DaemonSet")
    room = _sum_allocatable(resource, [node for node in nodes if node is not largest])
    return not room or sum(map(_REQUESTS[resource], remaining)) <= room


def _sum_allocatable(resource: str, nodes: Sequence[NodeSnapshot]) -> Fraction:
    return Fraction(sum(node.allocatable.get(resource, 0) for node in nodes))


def _sum_quotas(index: ClusterIndex, resource: str) -> Fraction:
    """Add up the tightest quota of each namespace."""
    limits: dict[str, Fraction] = {}
    for quota in index.quotas:
        for usage in quota.usages:
            if usage.resource.removeprefix("requests.") == resource:
                hard = parse_quantity(usage.hard)
                limits[quota.namespace] = min(hard, limits.get(quota.namespace, hard))
    return Fraction(sum(limits.values()))


def _build_remark(index: ClusterIndex, rule: Rule, title: str, sentence: str, command: str) -> Problem:
    subject = index.build_subject("Cluster", "", index.cluster)
    return Problem(rule, Severity.INFO, subject, title, sentence, command, since=None)
