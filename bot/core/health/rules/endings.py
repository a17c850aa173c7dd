"""Pods that are stuck terminating, and evicted pods."""

from collections import defaultdict
from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import Facts
from bot.core.listing import counted
from bot.core.pod import Pod
from bot.core.text.durations import span

_HOLD: Final = timedelta(minutes=5)
_SERIOUS: Final = timedelta(minutes=30)
_REMEMBERED: Final = timedelta(minutes=30)
_WAVE: Final = timedelta(minutes=15)
_MANY: Final = 5


def undeleted_pods(facts: Facts) -> Iterator[Problem]:
    """Yield the pods that still exist after their deletion deadline."""
    late: defaultdict[Subject, list[Pod]] = defaultdict(list)
    for pod in facts.pods:
        if pod.gone_by is not None and pod.gone_by < facts.now:
            late[facts.owner(pod)].append(pod)
    for subject, pods in late.items():
        first = min(pods, key=lambda pod: (pod.gone_by, pod.name))
        lasted = facts.now - (first.gone_by or facts.now)
        yield Problem(
            rule=Rule.STUCK_DELETING,
            severity=Severity.WARNING if lasted >= _SERIOUS else Severity.INFO,
            subject=subject,
            title="pod does not end",
            sentence=f"Pod {first.name} was deleted and should have ended {span(lasted)} ago.",
            command=f"show pod/{first.name}",
            since=first.gone_by,
            hold=_HOLD,
            values=(("node", first.node),),
            pods=tuple(pod.name for pod in pods),
            nodes=frozenset(pod.node for pod in pods),
        )


def evicted_pods(facts: Facts) -> Iterator[Problem]:
    """Yield the nodes that have evicted pods in the last half hour. The pods themselves stay until they are removed."""
    evicted: defaultdict[str, list[Pod]] = defaultdict(list)
    for pod in facts.pods:
        if pod.reason == "Evicted" and pod.node and facts.now - (pod.turned or pod.created) < _REMEMBERED:
            evicted[pod.node].append(pod)
    for node, pods in evicted.items():
        times = sorted(pod.turned or pod.created for pod in pods)
        wave = sum(times[-1] - time <= _WAVE for time in times)
        yield Problem(
            rule=Rule.EVICTED,
            severity=Severity.WARNING if wave >= _MANY else Severity.INFO,
            subject=facts.subject("Node", "", node),
            title=f"{counted(len(pods), 'pod')} evicted",
            sentence=f"Node {node} ran short of memory or disk and evicted {counted(len(pods), 'pod')}.",
            command=f"show node/{node}",
            since=times[0],
        )
