"""Pods that are stuck terminating, and evicted pods."""

from collections import defaultdict
from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.listing import pluralize
from bot.core.pod import Pod
from bot.core.text.durations import format_rounded_duration

_PENDING_FOR: Final = timedelta(minutes=5)
_WARN_AFTER: Final = timedelta(minutes=30)
_EVICTION_WINDOW: Final = timedelta(minutes=30)
_WAVE_WINDOW: Final = timedelta(minutes=15)
_WAVE_SIZE: Final = 5


def find_stuck_terminating_pods(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the pods that still exist after their deletion deadline."""
    overdue: defaultdict[Subject, list[Pod]] = defaultdict(list)
    for pod in index.pods:
        if pod.deletion_deadline is not None and pod.deletion_deadline < index.now:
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
    """Yield the nodes that have evicted pods in the last half hour. The pods themselves stay until they are removed."""
    evicted: defaultdict[str, list[Pod]] = defaultdict(list)
    for pod in index.pods:
        if (
            pod.reason == "Evicted"
            and pod.node
            and index.now - (pod.ready_changed_at or pod.created) < _EVICTION_WINDOW
        ):
            evicted[pod.node].append(pod)
    for node, pods in evicted.items():
        times = sorted(pod.ready_changed_at or pod.created for pod in pods)
        wave = sum(times[-1] - time <= _WAVE_WINDOW for time in times)
        yield Problem(
            rule=Rule.EVICTED,
            severity=Severity.WARNING if wave >= _WAVE_SIZE else Severity.INFO,
            subject=index.build_subject("Node", "", node),
            title=f"{pluralize(len(pods), 'pod')} evicted",
            sentence=f"Node {node} ran short of memory or disk and evicted {pluralize(len(pods), 'pod')}.",
            command=f"show node/{node}",
            since=times[0],
        )
