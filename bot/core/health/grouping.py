"""Group problems by workload or node: the main cause first, then its effects."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.diagnosis.faults import CLOCK_SKEW
from bot.core.health.assess import Assessment
from bot.core.health.excuses import SYMPTOM_RULES
from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.objects import LONG_AGO

_MIN_SHARED_CAUSE: Final = 3  # this many workloads with the same cause are reported together
_MAX_NAMES: Final = 5
_LOST_NODE_TAINTS: Final = ("node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready", "untolerated taint(s)")


@dataclass(frozen=True, slots=True)
class ProblemGroup:
    """Everything that is wrong with one subject: the main cause first, then what follows from it.

    `caused` are other subjects that fail because of this one. The main cause is reported even before `pending_for` is
    over if its effects are already due.
    """

    subject: Subject
    severity: Severity
    problems: tuple[Problem, ...]
    caused: tuple["ProblemGroup", ...] = ()

    @property
    def main(self) -> Problem:
        """The problem that explains the others."""
        return self.problems[0]

    @property
    def lines(self) -> tuple[str, ...]:
        """The chat commands that help with these problems, the most useful first."""
        return tuple(dict.fromkeys(problem.line for problem in self.problems))


def group_problems(assessment: Assessment) -> tuple[ProblemGroup, ...]:
    """Return what is wrong, the worst first and then the oldest."""
    due, pending = _index_by_subject(assessment.problems), _index_by_subject(assessment.pending)
    groups = [
        ProblemGroup(
            subject,
            max(problem.severity for problem in problems),
            tuple(sorted((*problems, *_find_pending_causes(pending[subject], problems)), key=_rank_cause_first)),
        )
        for subject, problems in due.items()
    ]
    lost = [problem for problem in (*assessment.problems, *assessment.pending) if problem.rule is Rule.NODE_NOT_READY]
    return tuple(sorted(_group_by_shared_cause(_group_by_lost_node(groups, lost)), key=_rank_worst_first))


def _index_by_subject(problems: Iterable[Problem]) -> defaultdict[Subject, list[Problem]]:
    by_subject: defaultdict[Subject, list[Problem]] = defaultdict(list)
    for problem in problems:
        by_subject[problem.subject].append(problem)
    return by_subject


def _find_pending_causes(pending: Iterable[Problem], due: Iterable[Problem]) -> Iterator[Problem]:
    """Yield pending problems that explain a due one, such as a crash when no pod is ready."""
    effects = [problem.rule.rank for problem in due if problem.rule in SYMPTOM_RULES]
    return (problem for problem in pending if effects and problem.rule.rank < max(effects))


def _rank_cause_first(problem: Problem) -> tuple[bool, int]:
    return problem.severity is Severity.INFO, problem.rule.rank


def _rank_worst_first(group: ProblemGroup) -> tuple[int, float, Subject]:
    since = group.main.since
    return -group.severity, since.timestamp() if since else 0.0, group.subject


def _group_by_lost_node(groups: Sequence[ProblemGroup], lost: Sequence[Problem]) -> Iterator[ProblemGroup]:
    """Put workloads that are in trouble because of a lost node below that node."""
    own = {group.subject: group.problems for group in groups}
    nodes = {problem.subject.name: problem for problem in lost}
    below: defaultdict[str, list[ProblemGroup]] = defaultdict(list)
    for group in groups:
        if name := _find_lost_node(group, nodes):
            below[name].append(group)
        elif group.subject not in {problem.subject for problem in lost}:
            yield group
    for name, problem in nodes.items():
        problems = own.get(problem.subject, ())
        if below[name]:
            problems = tuple(dict.fromkeys((problem, *problems)))
        if problems:
            yield _build_cause_group(problem.subject, problems, below[name])


def _find_lost_node(group: ProblemGroup, lost: Mapping[str, Problem]) -> str:
    """Return the lost node that explains all of a workload's pods in trouble, "" where none does.

    Pods that look for a new node count too, if they began after the loss and the scheduler names its taint. Newer
    schedulers no longer say which taint it is.
    """
    nodes = frozenset().union(*(problem.nodes for problem in group.problems))
    lost_since = min((problem.since for problem in lost.values() if problem.since), default=LONG_AGO)
    waits = any(
        mark in problem.sentence and (problem.since is None or problem.since + CLOCK_SKEW >= lost_since)
        for problem in group.problems
        for mark in _LOST_NODE_TAINTS
    )
    if not lost or not nodes or not nodes <= (lost.keys() | ({""} if waits else set())):
        return ""
    return min(nodes - {""}, default=min(lost))


def _group_by_shared_cause(groups: Iterable[ProblemGroup]) -> Iterator[ProblemGroup]:
    """Group workloads that fail on the same registry, quota or missing Secret, or on a broken part of the cluster."""
    sharing: defaultdict[Subject, list[ProblemGroup]] = defaultdict(list)
    alone: list[ProblemGroup] = []
    for group in groups:
        (alone if group.main.shared_cause is None else sharing[group.main.shared_cause]).append(group)
    for group in alone:
        below = (
            sharing.pop(group.subject, ())
            if group.severity > Severity.INFO and not group.subject.place.namespace
            else ()
        )
        yield _build_cause_group(group.subject, group.problems, (*group.caused, *below)) if below else group
    for shared, caused in sharing.items():
        if len(caused) < _MIN_SHARED_CAUSE:
            yield from caused
            continue
        first = min((group.main for group in caused), key=lambda problem: (problem.since is None, problem.since))
        names = [group.subject.name for group in sorted(caused, key=_rank_worst_first)]
        more = f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
        summary = f"{', '.join(names[:_MAX_NAMES])}{more} have the same problem with {shared.kind} {shared.name}."
        main = replace(first, subject=shared, sentence=f"{summary} {first.sentence}")
        yield _build_cause_group(shared, [main], caused)


def _build_cause_group(subject: Subject, problems: Sequence[Problem], caused: Sequence[ProblemGroup]) -> ProblemGroup:
    severity = max((*(problem.severity for problem in problems), *(group.severity for group in caused)))
    return ProblemGroup(subject, severity, tuple(problems), tuple(sorted(caused, key=_rank_worst_first)))
