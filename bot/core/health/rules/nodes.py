"""Nodes that are lost, faulty, short of something, or forgotten after maintenance or an upgrade."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.nodes import NodeSnapshot
from bot.core.health.snapshots.objects import find_condition
from bot.core.listing import pluralize
from bot.core.pod import Event
from bot.core.workload import Condition

_PENDING_FOR: Final = timedelta(minutes=5)
_PRESSURE_PENDING_FOR: Final = timedelta(minutes=2)
_CORDONED_PENDING_FOR: Final = timedelta(minutes=30)
_PRESSURES: Final = {
    "MemoryPressure": "memory",
    "DiskPressure": "disk space",
    "PIDPressure": "process ids",
}
_NO_NETWORK: Final = "NetworkUnavailable"
_FAULT: Final = re.compile(r"(Frequent|Corrupt|Read[Oo]nly)\w+|\w+(Deadlock|Problem|Unhealthy)")
"""Conditions of node-problem-detector that are bad when true. Others, such as `SysctlChanged`, are only news."""
_PARTS_READY: Final = frozenset(
    {"KernelReady", "StorageReady", "NetworkingReady", "ContainerRuntimeReady", "AcceleratedHardwareReady"}
)
"""Conditions of the node monitoring agent of EKS that are bad when false."""
_FLAPPING_WINDOW: Final = timedelta(minutes=30)
_FLAPS: Final = 3
_UPGRADE_PENDING_FOR: Final = timedelta(hours=1)
_MINOR_VERSION: Final = re.compile(r"v?(\d+)\.(\d+)")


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
            condition
            for condition in node.conditions
            if condition.type in (*_PRESSURES, _NO_NETWORK) and condition.status == "True"
        ]
        if not pressures or _is_out_of_service(node):
            continue
        shortages = " and ".join(_PRESSURES[pressure.type] for pressure in pressures if pressure.type != _NO_NETWORK)
        states = [f"is short of {shortages}"] if shortages else []
        states += ["has no network" for pressure in pressures if pressure.type == _NO_NETWORK]
        state = " and ".join(states)
        yield Problem(
            rule=Rule.NODE_PRESSURE,
            severity=Severity.WARNING,
            subject=index.get_subject(node),
            title=f"node {state}",
            sentence=f"Node {node.name} {state}; it evicts pods or takes no new ones.",
            command=f"show node/{node.name}",
            since=min((pressure.since for pressure in pressures if pressure.since), default=None),
            pending_for=_PRESSURE_PENDING_FOR,
            values=tuple((pressure.type, pressure.message) for pressure in pressures),
        )


def find_faulty_nodes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the nodes on which a monitoring agent reports a fault. Such a node stays ready and takes new pods."""
    for node in index.nodes:
        faults = [condition for condition in node.conditions if _is_fault(condition)]
        if not faults or _is_out_of_service(node):
            continue
        names = " and ".join(fault.type if fault.status == "True" else f"{fault.type}=False" for fault in faults)
        message = faults[0].message.rstrip(".") or faults[0].reason
        yield Problem(
            rule=Rule.NODE_FAULT,
            severity=Severity.WARNING,
            subject=index.get_subject(node),
            title=f"node reports {names}",
            sentence=f"Node {node.name} reports {names}{f': {message}' if message else ''}.",
            command=f"show node/{node.name}",
            since=min((fault.since for fault in faults if fault.since), default=None),
            pending_for=_PRESSURE_PENDING_FOR,
            values=tuple((fault.type, fault.reason) for fault in faults),
        )


def find_flapping_nodes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the nodes that keep losing their readiness, each time too briefly to count. Only events tell."""
    counts: Counter[tuple[str, str]] = Counter()
    for event in index.events:
        if event.kind == "Node" and event.reason in ("NodeReady", "NodeNotReady"):
            counts[event.name, event.reason] += _count_since(event, index.now - _FLAPPING_WINDOW)
    for node in index.nodes:
        # The kubelet and the node controller can both report one outage, but only the kubelet reports its end.
        flaps = counts[node.name, "NodeReady"] or counts[node.name, "NodeNotReady"]
        if flaps >= _FLAPS and not _is_out_of_service(node):
            yield Problem(
                rule=Rule.NODE_FLAPPING,
                severity=Severity.WARNING,
                subject=index.get_subject(node),
                title="node keeps losing its readiness",
                sentence=f"Node {node.name} was not ready about {flaps} times in 30 min.",
                command=f"show node/{node.name}",
                since=None,
            )


def find_version_mismatch(index: ClusterIndex) -> Iterator[Problem]:
    """Yield a remark if the nodes run different minor versions of Kubernetes for longer than an upgrade takes."""
    by_version: defaultdict[tuple[int, int], list[NodeSnapshot]] = defaultdict(list)
    for node in index.nodes:
        if (match := _MINOR_VERSION.match(node.version)) and not _is_out_of_service(node):
            by_version[int(match[1]), int(match[2])].append(node)
    if len(by_version) < 2:
        return
    counts = (
        f"{pluralize(len(nodes), 'node')} with {major}.{minor}" for (major, minor), nodes in sorted(by_version.items())
    )
    yield Problem(
        rule=Rule.VERSION_MISMATCH,
        severity=Severity.INFO,
        subject=index.build_subject("Cluster", "", index.cluster),
        title="nodes run different versions of Kubernetes",
        sentence=f"The cluster has {' and '.join(counts)}.",
        command="nodes",
        since=min(node.created for node in by_version[max(by_version)]),
        pending_for=_UPGRADE_PENDING_FOR,
    )


def find_misscheduled_pods(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the DaemonSets with pods on nodes that they no longer select or tolerate.

    A node that is lost or taken away has taints that make every pod on it count as such.
    """
    leaving = {
        node.name for node in index.nodes if _is_out_of_service(node) or not find_condition(node.conditions, "Ready")
    }
    for item in index.workloads:
        if not item.misscheduled:
            continue
        subject = index.get_workload_subject(item)
        count = item.misscheduled - sum(pod.node in leaving for pod in index.list_pods(subject))
        if count > 0:
            yield Problem(
                rule=Rule.PODS_MISSCHEDULED,
                severity=Severity.INFO,
                subject=subject,
                title="pods run on nodes that are not meant for them",
                sentence=f"DaemonSet {subject.name} runs on {pluralize(count, 'node')} "
                "that it does not select or tolerate.",
                command=f"pods {subject.label}",
                since=None,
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


def _is_fault(condition: Condition) -> bool:
    if condition.type in _PARTS_READY:
        return condition.status == "False"
    return condition.status == "True" and _FAULT.fullmatch(condition.type) is not None


def _count_since(event: Event, start: datetime) -> int:
    """Estimate how often an event occurred since a time. It keeps only its first time, its last, and a count."""
    first = event.first or event.last
    if event.last < start:
        return 0
    if first >= start:
        return event.count
    return 1 + int((event.count - 1) * ((event.last - start) / (event.last - first)))
