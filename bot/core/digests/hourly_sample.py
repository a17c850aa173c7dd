"""Make a sample of a cluster: add what a snapshot says to the hour that it was taken in."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.settings import Setting
from bot.core.digests.trends import merge_sampled_problems
from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex, ClusterSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.health.tuning import assess_with_settings
from bot.core.pod import Pod
from bot.core.samples import Counts, SampledHour, SampledProblem, floor_to_hour
from bot.core.workload import WorkloadKind

_OUT_OF_MEMORY: Final = "OOMKilled"
_STABLE_AFTER: Final = timedelta(minutes=5)  # a container that crashes again and again is ready for a while in between


def add_sample(
    before: SampledHour | None, snapshot: ClusterSnapshot, now: datetime, settings: Sequence[Setting] = ()
) -> SampledHour | None:
    """Return the hour of `now` with one more sample. `before` is the newest hour so far, perhaps an earlier one.

    Return None where the workloads or the pods could not be read: that is no sample.
    """
    if snapshot.workloads is None or snapshot.pods is None:
        return None
    index = ClusterIndex(snapshot, now)
    hour = SampledHour(snapshot.cluster, floor_to_hour(now), now)
    if before is not None and before.hour == hour.hour:
        hour = before
    workloads = defaultdict(Counts, hour.workloads)
    namespaces = defaultdict(Counts, hour.namespaces)
    for subject, counts in _count_workloads(index, None if before is None else before.restarts):
        namespaces[subject.place.namespace] += counts
        if counts.ready < counts.desired or counts.restarts:
            workloads[f"{subject.place.namespace}/{subject.label}"] += counts
    return replace(
        hour,
        at=now,
        samples=hour.samples + 1,
        namespaces=dict(namespaces),
        workloads=dict(workloads),
        problems=_merge_problems(hour.problems, assess_with_settings(snapshot, now, settings).assessment.problems, now),
        restarts=_count_restarts(index.pods),
        healthy_revisions=dict(_find_healthy_revisions(index)),
    )


def find_replaced_healthy_revisions(before: SampledHour, snapshot: ClusterSnapshot) -> Iterator[tuple[str, str]]:
    """Yield the revisions that ran well until another took their place, each with the uid of its workload."""
    index = ClusterIndex(snapshot, before.at)
    for item in index.workloads:
        revision = before.healthy_revisions.get(item.workload.uid)
        if revision is not None and _list_revisions(index, item) - {revision}:
            yield item.workload.uid, revision


def _count_workloads(index: ClusterIndex, before: Mapping[str, int] | None) -> Iterator[tuple[Subject, Counts]]:
    """Yield what this sample counts of each workload. Without an earlier sample no restart is known to be new."""
    for item in index.workloads:
        subject = index.get_workload_subject(item)
        desired = item.workload.replicas
        counts = Counts(desired, min(item.workload.status.available, desired))
        if before is not None:
            for key, restarts, killed in _iter_restarted_containers(index.list_pods(subject)):
                if (more := restarts - before.get(key, 0)) > 0:
                    counts += Counts(restarts=more, oom_kills=int(killed))
        yield subject, counts


def _iter_restarted_containers(pods: Iterable[Pod]) -> Iterator[tuple[str, int, bool]]:
    """Yield the containers that have ever restarted: a key, how often, and whether the last was an OOM kill."""
    for pod in pods:
        for container in pod.containers:
            if container.restarts and (container.sidecar or not container.init):
                ended = container.terminated or container.last_termination
                yield f"{pod.uid}/{container.name}", container.restarts, bool(ended and ended.reason == _OUT_OF_MEMORY)


def _count_restarts(pods: Iterable[Pod]) -> Mapping[str, int]:
    return {key: restarts for key, restarts, _ in _iter_restarted_containers(pods)}


def _merge_problems(
    earlier: Sequence[SampledProblem], current: Iterable[Problem], now: datetime
) -> tuple[SampledProblem, ...]:
    """Return the problems of an hour with those of one more sample: what is broken, and autoscalers at their limit."""
    problems = {
        (sampled_problem.namespace, sampled_problem.label, sampled_problem.rule): sampled_problem
        for sampled_problem in earlier
    }
    for problem in current:
        if problem.severity is Severity.INFO and problem.rule is not Rule.AUTOSCALER_AT_MAXIMUM:
            continue
        subject = problem.subject
        key = (subject.place.namespace, subject.label, problem.rule.value)
        sampled = SampledProblem(*key, problem.title, problem.severity.value, now, now)
        problems[key] = merge_sampled_problems(problems[key], sampled) if key in problems else sampled
    return tuple(problems.values())


def _find_healthy_revisions(index: ClusterIndex) -> Iterator[tuple[str, str]]:
    """Yield the uid of each workload that has been complete for a while, with its one revision."""
    for item in index.workloads:
        workload, pods = item.workload, index.list_pods(index.get_workload_subject(item))
        status, revisions = workload.status, _list_revisions(index, item)
        complete = 0 < workload.replicas == status.available == status.updated == len(pods)
        observed = status.observed_generation >= workload.generation
        if len(revisions) == 1 and observed and complete and all(_is_stable(pod, index.now) for pod in pods):
            yield workload.uid, next(iter(revisions))


def _is_stable(pod: Pod, now: datetime) -> bool:
    return pod.ready and pod.ready_changed_at is not None and now - pod.ready_changed_at >= _STABLE_AFTER


def _list_revisions(index: ClusterIndex, item: WorkloadSnapshot) -> frozenset[str]:
    """Return the names of the revisions that a workload runs or rolls out; none for a kind whose pods do not tell."""
    match item.workload.kind:
        case WorkloadKind.DEPLOYMENT:
            return frozenset(pod.owner for pod in index.list_pods(index.get_workload_subject(item)) if not pod.deleting)
        case WorkloadKind.STATEFUL_SET:
            return frozenset({item.workload.status.update_revision} - {""})
        case WorkloadKind.DAEMON_SET:
            return frozenset()
