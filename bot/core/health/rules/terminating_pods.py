"""Pods that are stuck terminating, and evicted pods."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.rules import workload_context
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.listing import pluralize
from bot.core.pod import Pod
from bot.core.text.durations import format_rounded_duration

_PENDING_FOR: Final = timedelta(minutes=5)
_WARN_AFTER: Final = timedelta(minutes=30)
_EVICTION_WINDOW: Final = timedelta(minutes=30)
_WAVE_WINDOW: Final = timedelta(minutes=15)
_WAVE_SIZE: Final = 5
# The kubelet's words for a pod that broke a limit of its own (kubernetes, pkg/kubelet/eviction/helpers.go).
_OWN_LIMIT: Final = re.compile(
    r"Pod ephemeral local storage usage exceeds |Container \S+ exceeded its local ephemeral storage limit "
    r"|Usage of EmptyDir volume "
)
_LOW_RESOURCE: Final = re.compile(r"The node was low on resource: ([\w-]+)")
_RESOURCE_NAMES: Final = {
    "memory": "memory",
    "ephemeral-storage": "disk space",
    "inodes": "inodes",
    "pids": "process ids",
}


def find_stuck_terminating_pods(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the pods that still exist after their deletion deadline."""
    overdue: defaultdict[Subject, list[Pod]] = defaultdict(list)
    for pod in index.pods:
        if (
            pod.deletion_deadline is not None
            and pod.deletion_deadline < index.now
            and not workload_context.is_excused(index, pod)
        ):
            overdue[index.get_owner(pod)].append(pod)
    for subject, pods in overdue.items():
        first = min(pods, key=lambda pod: (pod.deletion_deadline, pod.name))
        lasted = index.now - (first.deletion_deadline or index.now)
        yield Problem(
            rule=Rule.STUCK_DELETING,
            severity=Severity.WARNING if lasted >= _WARN_AFTER else Severity.INFO,
            subject=subject,
            title="pod does not end",
            sentence=f"Pod {first.name} was deleted and should have ended {format_rounded_duration(lasted)} ago.",
            command=f"show pod/{first.name}",
            since=first.deletion_deadline,
            pending_for=_PENDING_FOR,
            values=(("node", first.node),),
            pods=tuple(pod.name for pod in pods),
            nodes=frozenset(pod.node for pod in pods),
        )


def find_evicted_pods(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the evictions of the last half hour: for the workload if a pod broke its own limit, else for the node.

    The pods themselves stay until they are removed.
    """
    by_node: defaultdict[str, list[Pod]] = defaultdict(list)
    by_owner: defaultdict[Subject, list[Pod]] = defaultdict(list)
    for pod in index.pods:
        if pod.reason == "Evicted" and pod.node and index.now - _get_eviction_time(pod) < _EVICTION_WINDOW:
            (by_owner[index.get_owner(pod)] if _OWN_LIMIT.match(pod.message) else by_node[pod.node]).append(pod)
    yield from (_build_limit_eviction(index, subject, pods) for subject, pods in by_owner.items())
    yield from (_build_node_eviction(index, node, pods) for node, pods in by_node.items())


def _build_limit_eviction(index: ClusterIndex, subject: Subject, pods: Sequence[Pod]) -> Problem:
    newest = max(pods, key=_get_eviction_time)
    evicted = f"{pluralize(len(pods), 'pod')} {'was' if len(pods) == 1 else 'were'} evicted"
    return Problem(
        rule=Rule.EVICTED,
        severity=Severity.INFO if newest.is_run else Severity.WARNING,
        subject=subject,
        title="pods exceed their storage limit",
        sentence=f"{evicted} for using too much storage: {newest.message.rstrip('. ')}.",
        command=f"show pod/{newest.name}",
        since=min(map(_get_eviction_time, pods)),
        values=workload_context.describe_ready_count(index, subject),
        pods=tuple(pod.name for pod in pods),
    )


def _build_node_eviction(index: ClusterIndex, node: str, pods: Sequence[Pod]) -> Problem:
    times = sorted(map(_get_eviction_time, pods))
    wave = sum(times[-1] - time <= _WAVE_WINDOW for time in times)
    resources = {_RESOURCE_NAMES.get(low[1], low[1]) for pod in pods if (low := _LOW_RESOURCE.match(pod.message))}
    shortage = " and ".join(sorted(resources)) or "memory or disk"
    return Problem(
        rule=Rule.EVICTED,
        severity=Severity.WARNING if wave >= _WAVE_SIZE else Severity.INFO,
        subject=index.build_subject("Node", "", node),
        title=f"{pluralize(len(pods), 'pod')} evicted",
        sentence=f"Node {node} ran short of {shortage} and evicted {pluralize(len(pods), 'pod')}.",
        command=f"show node/{node}",
        since=times[0],
    )


def _get_eviction_time(pod: Pod) -> datetime:
    return pod.ready_changed_at or pod.created
