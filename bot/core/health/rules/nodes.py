"""Nodes that are lost, short of something, or forgotten after maintenance."""

from collections import Counter
from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.nodes import NodeSnapshot
from bot.core.health.snapshots.objects import find_condition

_PENDING_FOR: Final = timedelta(minutes=5)
_PRESSURE_PENDING_FOR: Final = timedelta(minutes=2)
_CORDONED_PENDING_FOR: Final = timedelta(minutes=30)
_PRESSURES: Final = {
    "MemoryPressure": "memory",
    "DiskPressure": "disk space",
    "PIDPressure": "process ids",
    "NetworkUnavailable": "a network",
}


def find_unready_nodes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the nodes that are not ready, but not those that a person or an autoscaler removes."""
    lost = [
        node
        for node in index.nodes
        if not _is_out_of_service(node) and find_condition(node.conditions, "Ready") is None
    ]
    lost = [node for node in lost if any(condition.type == "Ready" for condition in node.conditions)]
    many = len(lost) >= 2 or 5 * len(lost) >= len(index.nodes)
    pods = Counter(pod.node for pod in index.pods)
    for node in lost:
        ready = next(condition for condition in node.conditions if condition.type == "Ready")
        yield Problem(
            rule=Rule.NODE_NOT_READY,
            severity=Severity.CRITICAL if many else Severity.WARNING,
            subject=index.get_subject(node),
            title="node is not ready",
            sentence=f"Node {node.name} is not ready: {ready.message.rstrip('.') or ready.reason}.",
            command=f"show node/{node.name}",
            since=ready.since,
            pending_for=_PENDING_FOR,
            values=(("Ready", ready.status), ("reason", ready.reason), ("pods", str(pods[node.name]))),
        )


def find_nodes_under_pressure(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the nodes that are short of memory, disk space or process ids, or have no network."""
    for node in index.nodes:
        pressures = [
            condition for condition in node.conditions if condition.type in _PRESSURES and condition.status == "True"
        ]
        if not pressures or _is_out_of_service(node):
            continue
        shortages = " and ".join(_PRESSURES[pressure.type] for pressure in pressures)
        yield Problem(
            rule=Rule.NODE_PRESSURE,
            severity=Severity.WARNING,
            subject=index.get_subject(node),
            title=f"node is short of {shortages}",
            sentence=f"Node {node.name} is short of {shortages}; it evicts pods or takes no new ones.",
            command=f"show node/{node.name}",
            since=min((pressure.since for pressure in pressures if pressure.since), default=None),
            pending_for=_PRESSURE_PENDING_FOR,
            values=tuple((pressure.type, pressure.message) for pressure in pressures),
        )


def find_cordoned_nodes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the nodes that have been taking no pods for a while."""
    for node in index.nodes:
        if node.cordoned and not node.being_removed:
            yield Problem(
                rule=Rule.NODE_CORDONED,
                severity=Severity.INFO,
                subject=index.get_subject(node),
                title="node is cordoned",
                sentence=f"Node {node.name} is cordoned: it takes no new pods until it is uncordoned.",
                command=f"show node/{node.name}",
                since=node.cordoned_since,
                pending_for=_CORDONED_PENDING_FOR,
            )


def _is_out_of_service(node: NodeSnapshot) -> bool:
    return node.cordoned or node.being_removed
