"""Turn a cluster snapshot into an observation for alerts, with the same rules and grouping as the digest."""

from dataclasses import replace
from datetime import datetime

from bot.core.alerts.incident import About, Finding, Look, Trouble
from bot.core.health.assess import Assessment, assess
from bot.core.health.grouping import ProblemGroup, grouped
from bot.core.health.problem import Problem, Subject
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot


def look_at(snapshot: ClusterSnapshot, now: datetime, pace: int = 1) -> Look:
    """Return a cluster's current and pending problems. The rules' hold times are divided by `pace`."""
    assessment = assess(snapshot, now)
    if pace != 1:
        assessment = _hurried(assessment, now, pace)
    workloads = {_about_workload(item): item for item in snapshot.workloads or ()}
    return Look(
        cluster=snapshot.cluster,
        troubles=tuple(_trouble(group) for group in grouped(assessment)),
        pending=frozenset(_about(problem.subject) for problem in assessment.pending),
        unjudged=frozenset(rule.value for rule in assessment.unassessed),
        due=min((problem.due for problem in assessment.pending if problem.due), default=None),
        workloads=None if snapshot.workloads is None else frozenset(workloads),
        stopped={
            about: item.stopped_by
            for about, item in workloads.items()
            if not item.workload.replicas and item.workload.kind.scalable
        },
    )


def _hurried(assessment: Assessment, now: datetime, pace: int) -> Assessment:
    found = [replace(one, hold=one.hold / pace) for one in (*assessment.problems, *assessment.pending)]
    counting = tuple(one for one in found if one.counts(now))
    return replace(assessment, problems=counting, pending=tuple(one for one in found if not one.counts(now)))


def _trouble(group: ProblemGroup) -> Trouble:
    shared = group.main.shared
    return Trouble(
        about=_about(group.subject),
        severity=group.severity,
        findings=tuple(_finding(problem) for problem in group.problems),
        affects=tuple(_about(one.subject) for one in group.caused),
        shared=_about(shared) if shared else None,
    )


def _finding(problem: Problem) -> Finding:
    return Finding(
        rule=problem.rule.value,
        severity=problem.severity,
        title=problem.title,
        sentence=problem.sentence,
        line=problem.line,
        since=problem.since,
        hold=problem.hold,
        values=problem.values,
        pod=min(problem.pods, default=""),
    )


def _about_workload(item: WorkloadSnapshot) -> About:
    return About(item.workload.place, item.workload.label)


def _about(subject: Subject) -> About:
    return About(subject.place, subject.label)
