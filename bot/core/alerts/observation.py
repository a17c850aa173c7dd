"""Turn a cluster snapshot into an observation for alerts, with the same rules and grouping as the digest."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.incident import AlertFinding, AlertSubject, FindingGroup, Observation
from bot.core.alerts.settings import Setting
from bot.core.health.grouping import ProblemGroup, group_problems
from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.health.snapshots.workloads import WorkloadSnapshot
from bot.core.health.tuning import TagIndex, assess_with_settings

_USUAL_START: Final = timedelta(minutes=2)


def observe(
    snapshot: ClusterSnapshot, now: datetime, speedup: int = 1, settings: Sequence[Setting] = ()
) -> Observation:
    """Return a cluster's current and pending problems. The rules' hold times are divided by `speedup`."""
    tuned, tags = assess_with_settings(snapshot, now, settings, speedup), TagIndex(snapshot, now)
    assessment = tuned.assessment
    pending = {problem.subject for problem in assessment.pending if _delays_recovery(problem, now)}
    broken = {problem.subject for problem in assessment.problems if problem.severity > Severity.INFO}
    ignored = {entry.problem.subject for entry in tuned.ignored if entry.problem.severity > Severity.INFO}
    workloads = {_to_workload_subject(item): item for item in snapshot.workloads or ()}
    return Observation(
        cluster=snapshot.cluster,
        finding_groups=tuple(_to_finding_group(group, tags) for group in group_problems(assessment)),
        pending=frozenset(map(_to_alert_subject, pending)),
        ignored=frozenset(map(_to_alert_subject, ignored - broken - pending)),
        unassessed_rules=frozenset(rule.value for rule in assessment.unassessed),
        due=min((problem.due for problem in assessment.pending if problem.due), default=None),
        workloads=None if snapshot.workloads is None else frozenset(workloads),
        stopped={
            subject: item.stopped_by
            for subject, item in workloads.items()
            if not item.workload.replicas and item.workload.kind.scalable
        },
    )


def _delays_recovery(problem: Problem, now: datetime) -> bool:
    """Tell whether a pending problem keeps an incident open. A frequent CronJob nearly always has a pod that starts."""
    starts = problem.subject.kind == "CronJob" and problem.rule in (Rule.UNSCHEDULABLE, Rule.STUCK_STARTING)
    return problem.severity > Severity.INFO and not (starts and now - (problem.since or now) < _USUAL_START)


def _to_finding_group(group: ProblemGroup, tags: TagIndex) -> FindingGroup:
    def tag_subject(subject: Subject) -> AlertSubject:
        return replace(_to_alert_subject(subject), tags=tags.list_tags(subject))

    shared = group.main.shared_cause
    caused = sorted(group.caused, key=lambda effect: _to_alert_subject(effect.subject))
    return FindingGroup(
        subject=tag_subject(group.subject),
        severity=group.severity,
        findings=tuple(_to_finding(problem) for problem in group.problems),
        affects=tuple(tag_subject(effect.subject) for effect in caused),
        down=tuple(_to_alert_subject(effect.subject) for effect in caused if effect.severity is Severity.CRITICAL),
        evidence=tuple({effect.subject.place.namespace: effect.main.sentence for effect in reversed(caused)}.items()),
        shared_cause=_to_alert_subject(shared) if shared else None,
    )


def _to_finding(problem: Problem) -> AlertFinding:
    return AlertFinding(
        rule=problem.rule.value,
        severity=problem.severity,
        title=problem.title,
        sentence=problem.sentence,
        line=problem.line,
        since=problem.since,
        pending_for=problem.pending_for,
        values=problem.values,
        pod=min(problem.pods, default=""),
    )


def _to_workload_subject(item: WorkloadSnapshot) -> AlertSubject:
    return AlertSubject(item.workload.place, item.workload.label)


def _to_alert_subject(subject: Subject) -> AlertSubject:
    return AlertSubject(subject.place, subject.label)
