"""Assess a cluster with what teams have tuned: ignored rules and hold times. Alerts and digests both use this."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from fnmatch import fnmatchcase
from functools import cached_property
from typing import Final

from bot.core.alerts.selection import HoldRule, Selection, Tags
from bot.core.alerts.settings import HoldTimes, IgnoredRule, Setting
from bot.core.apps import APP_LABELS
from bot.core.args import KIND_WORDS, AppRef
from bot.core.health.app_subjects import list_app_subjects
from bot.core.health.assess import Assessment, assess_cluster
from bot.core.health.excuses import SYMPTOM_RULES, drop_ignored
from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex, ClusterSnapshot
from bot.core.health.snapshots.workloads import build_workload_snapshot
from bot.core.workload import Workload

_FRONT_KINDS: Final = frozenset({"Service", "Ingress", "Certificate"})
_ENDING_KINDS: Final = frozenset({"CronJob", "Job", "Pod"})


@dataclass(frozen=True, slots=True)
class IgnoredProblem:
    """A problem that would count, and the setting that ignores it."""

    problem: Problem
    setting: IgnoredRule


@dataclass(frozen=True, slots=True)
class TunedAssessment:
    """The problems that count or soon will, and apart from them those that are ignored."""

    assessment: Assessment
    ignored: tuple[IgnoredProblem, ...]


class TagIndex:
    """The tags of a cluster's objects. Nothing is indexed until it is asked for."""

    def __init__(self, snapshot: ClusterSnapshot, now: datetime) -> None:
        self._snapshot, self._now = snapshot, now
        self._served: dict[str, Mapping[Subject, Sequence[Subject]]] = {}

    @cached_property
    def _index(self) -> ClusterIndex:
        return ClusterIndex(self._snapshot, self._now)

    def list_tags(self, subject: Subject) -> tuple[Tags, ...]:
        """Return an object's tags. A Service, an Ingress or a certificate has those of each workload behind it."""
        own = self._build_tags(subject)
        workloads = self._list_served_workloads(subject) if subject.kind in _FRONT_KINDS else ()
        inherited = (self._build_tags(workload) for workload in workloads)
        return tuple(Tags((*own.names, *tags.names), {**tags.labels, **own.labels}) for tags in inherited) or (own,)

    def is_selected(self, subject: Subject, selection: Selection) -> bool:
        """Tell whether an object belongs to a selection alone: an Ingress that also serves other apps does not."""
        return not selection or all(map(selection.matches, self.list_tags(subject)))

    def _build_tags(self, subject: Subject) -> Tags:
        """Name an object by everything that a line may call it: its app, itself, its operator, its pods' owners."""
        index = self._index
        labels = index.get_labels(subject)
        app_keys = APP_LABELS if index.find_workload(subject) else (*APP_LABELS, "app.kubernetes.io/instance")
        lineages = (owner for pod in index.list_pods(subject) for owner in index.list_lineage(pod))
        owners = filter(None, (subject, index.find_operator(subject), *lineages)) if subject.place.namespace else ()
        names = (
            *(labels[key] for key in app_keys if key in labels),
            *(name for owner in owners for name in (owner.name, owner.label)),
        )
        return Tags(tuple(dict.fromkeys(names)), dict(labels))

    def _list_served_workloads(self, subject: Subject) -> Sequence[Subject]:
        namespace = subject.place.namespace
        if namespace not in self._served:
            served: defaultdict[Subject, list[Subject]] = defaultdict(list)
            for workload in self._index.list_workload_subjects():
                if workload.place.namespace == namespace and workload.kind not in _ENDING_KINDS:
                    kind = KIND_WORDS.get(workload.kind.lower())
                    ref = AppRef(workload.name, kind, "" if kind else workload.kind.lower())
                    for related in list_app_subjects(self._index, ref):
                        served[related].append(workload)
            self._served[namespace] = served
        return self._served[namespace].get(subject, ())


def build_workload_tags(workload: Workload) -> Tags:
    """Return the tags of a workload from its manifest alone."""
    labels = {**build_workload_snapshot(workload).pod_labels, **workload.labels}
    return Tags((*(labels[key] for key in APP_LABELS if key in labels), workload.name, workload.label), labels)


def assess_with_settings(
    snapshot: ClusterSnapshot, now: datetime, settings: Iterable[Setting], speedup: int = 1
) -> TunedAssessment:
    """Apply every rule to a cluster, then its settings. All hold times are divided by `speedup`."""
    assessment, tags = assess_cluster(snapshot, now), TagIndex(snapshot, now)
    cluster_settings = [setting for setting in settings if setting.place.cluster == snapshot.cluster]
    holds = [hold for setting in cluster_settings if isinstance(setting, HoldTimes) for hold in setting.holds]
    ignored_rules = [
        setting for setting in cluster_settings if isinstance(setting, IgnoredRule) and now < setting.until
    ]
    problems = (*assessment.problems, *assessment.pending)
    ignoring = {
        problem: setting for problem in problems if (setting := _find_ignored_rule(problem, ignored_rules, tags))
    }
    held = _apply_holds(drop_ignored(problems, ignoring.__contains__), holds, tags)
    counted = [replace(problem, pending_for=problem.pending_for / speedup) for problem in held]
    ignored = (IgnoredProblem(problem, setting) for problem, setting in ignoring.items())
    due = tuple(problem for problem in counted if problem.is_due(now))
    pending = tuple(problem for problem in counted if not problem.is_due(now))
    return TunedAssessment(replace(assessment, problems=due, pending=pending), tuple(ignored))


def _find_ignored_rule(problem: Problem, settings: Sequence[IgnoredRule], tags: TagIndex) -> IgnoredRule | None:
    covering = (
        setting
        for setting in settings
        if setting.rule == problem.rule
        and setting.place.namespace in ("", problem.subject.place.namespace)
        and tags.is_selected(problem.subject, setting.selection)
    )
    return max(covering, key=lambda setting: setting.until, default=None)


def _apply_holds(problems: Sequence[Problem], holds: Sequence[HoldRule], tags: TagIndex) -> Iterator[Problem]:
    """Yield the problems with their hold times. A symptom waits for its causes, if the policy holds all of them."""
    held = {
        problem: replace(problem, pending_for=hold.length)
        for problem in problems
        if (hold := _find_hold(problem, holds, tags))
    }
    cause_ends: defaultdict[Subject, list[datetime | None]] = defaultdict(list)
    for cause in problems:
        if cause.rule.rank < Rule.ROLLOUT_STUCK.rank and cause.severity > Severity.INFO:
            cause_ends[cause.subject].append(held[cause].due if cause in held else None)
    for problem in problems:
        own, ends = held.get(problem, problem), cause_ends[problem.subject]
        if problem.rule in SYMPTOM_RULES and own.since and ends and all(ends):
            own = replace(own, pending_for=max(own.pending_for, min(filter(None, ends)) - own.since))
        yield own


def _find_hold(problem: Problem, holds: Sequence[HoldRule], tags: TagIndex) -> HoldRule | None:
    matching = (
        hold
        for hold in holds
        if problem.rule in hold.rules
        and any(fnmatchcase(problem.subject.place.namespace, pattern) for pattern in hold.namespaces)
        and tags.is_selected(problem.subject, hold.selection)
    )
    return next(matching, None)
