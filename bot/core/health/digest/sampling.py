"""Make a sample of a cluster: add what a snapshot says to the hour that it was taken in."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.assess import assess
from bot.core.health.digest.trends import joined
from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterSnapshot, Facts
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.pod import Pod
from bot.core.samples import Counts, SampledHour, SeenProblem, hour_of
from bot.core.workload import Kind

_OUT_OF_MEMORY: Final = "OOMKilled"
_CALM: Final = timedelta(minutes=5)  # a container that crashes again and again is ready for a while in between


def add_sample(before: SampledHour | None, snapshot: ClusterSnapshot, now: datetime) -> SampledHour | None:
    """Return the hour of `now` with one more sample. `before` is the newest hour so far, perhaps an earlier one.

    Return None where the workloads or the pods could not be read: that is no sample.
    """
    if snapshot.workloads is None or snapshot.pods is None:
        return None
    facts = Facts(snapshot, now)
    hour = SampledHour(snapshot.cluster, hour_of(now), now)
    if before is not None and before.hour == hour.hour:
        hour = before
    workloads = defaultdict(Counts, hour.workloads)
    namespaces = defaultdict(Counts, hour.namespaces)
    for subject, counts in _counted(facts, None if before is None else before.restarts):
        namespaces[subject.place.namespace] += counts
        if counts.ready < counts.wanted or counts.restarts:
            workloads[f"{subject.place.namespace}/{subject.label}"] += counts
    return replace(
        hour,
        at=now,
        samples=hour.samples + 1,
        namespaces=dict(namespaces),
        workloads=dict(workloads),
        problems=_merged(hour.problems, assess(snapshot, now).problems, now),
        restarts=_counters(facts.pods),
        well=dict(_running_well(facts)),
    )


def replaced(before: SampledHour, snapshot: ClusterSnapshot) -> Iterator[tuple[str, str]]:
    """Yield the revisions that ran well until another took their place, each with the uid of its workload."""
    facts = Facts(snapshot, before.at)
    for item in facts.workloads:
        revision = before.well.get(item.workload.uid)
        if revision is not None and _revisions(facts, item) - {revision}:
            yield item.workload.uid, revision


def _counted(facts: Facts, before: Mapping[str, int] | None) -> Iterator[tuple[Subject, Counts]]:
    """Yield what this sample counts of each workload. Without an earlier sample no restart is known to be new."""
    for item in facts.workloads:
        subject = facts.of_workload(item)
        wanted = item.workload.replicas
        counts = Counts(wanted, min(item.workload.status.available, wanted))
        if before is not None:
            for key, restarts, killed in _restarted(facts.pods_of(subject)):
                if (more := restarts - before.get(key, 0)) > 0:
                    counts += Counts(restarts=more, killed=int(killed))
        yield subject, counts


def _restarted(pods: Iterable[Pod]) -> Iterator[tuple[str, int, bool]]:
    """Yield the containers that have ever restarted: a key, how often, and whether the last was an OOM kill."""
    for pod in pods:
        for container in pod.containers:
            if container.restarts and (container.sidecar or not container.init):
                ended = container.terminated or container.last
                yield f"{pod.uid}/{container.name}", container.restarts, bool(ended and ended.reason == _OUT_OF_MEMORY)


def _counters(pods: Iterable[Pod]) -> Mapping[str, int]:
    return {key: restarts for key, restarts, _ in _restarted(pods)}


def _merged(known: Sequence[SeenProblem], found: Iterable[Problem], now: datetime) -> tuple[SeenProblem, ...]:
    """Return the problems of an hour with those of one more sample: what is broken, and autoscalers at their limit."""
    problems = {(one.namespace, one.label, one.rule): one for one in known}
    for one in found:
        if one.severity is Severity.INFO and one.rule is not Rule.AUTOSCALER_AT_MAXIMUM:
            continue
        subject = one.subject
        key = (subject.place.namespace, subject.label, one.rule.value)
        seen = SeenProblem(*key, one.title, one.severity.value, now, now)
        problems[key] = joined(problems[key], seen) if key in problems else seen
    return tuple(problems.values())


def _running_well(facts: Facts) -> Iterator[tuple[str, str]]:
    """Yield the uid of each workload that has been complete for a while, with its one revision."""
    for item in facts.workloads:
        workload, pods = item.workload, facts.pods_of(facts.of_workload(item))
        now, revisions = workload.status, _revisions(facts, item)
        complete = 0 < workload.replicas == now.available == now.updated == len(pods)
        observed = now.observed_generation >= workload.generation
        if len(revisions) == 1 and observed and complete and all(_calm(pod, facts.now) for pod in pods):
            yield workload.uid, next(iter(revisions))


def _calm(pod: Pod, now: datetime) -> bool:
    return pod.ready and pod.turned is not None and now - pod.turned >= _CALM


def _revisions(facts: Facts, item: WorkloadSnapshot) -> frozenset[str]:
    """Return the names of the revisions that a workload runs or rolls out; none for a kind whose pods do not tell."""
    match item.workload.kind:
        case Kind.DEPLOYMENT:
            return frozenset(pod.owner for pod in facts.pods_of(facts.of_workload(item)) if not pod.deleting)
        case Kind.STATEFUL_SET:
            return frozenset({item.workload.status.update_revision} - {""})
        case Kind.DAEMON_SET:
            return frozenset()
