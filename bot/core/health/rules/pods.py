"""Pods that do not get to run or to be ready: one problem for each rule and workload, however many pods it concerns."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from bot.core.health.problem import Problem, Rule, Severity, Subject, is_rule_listed
from bot.core.health.rules import workload_context
from bot.core.health.rules.pod_problems import PodProblem, diagnose_pod
from bot.core.health.snapshots.cluster import ClusterIndex


def find_pod_problems(index: ClusterIndex) -> Iterator[Problem]:
    """Yield what keeps pods from running. Pods that end, or are ended or held back on purpose, do not count."""
    by_rule_and_owner: defaultdict[tuple[Rule, Subject], list[PodProblem]] = defaultdict(list)
    for pod in index.pods:
        if not (pod.deleting or pod.disruption_reason or pod.has_ended or workload_context.is_excused(index, pod)):
            for pod_problem in diagnose_pod(index, pod):
                by_rule_and_owner[pod_problem.rule, index.get_owner(pod)].append(pod_problem)
    for (_, subject), problems in by_rule_and_owner.items():
        wanted = [problem for problem in problems if not is_rule_listed(problem.rule, problem.pod.ignores)]
        yield _merge_pod_problems(index, subject, wanted or problems)


def _merge_pod_problems(index: ClusterIndex, subject: Subject, problems: Sequence[PodProblem]) -> Problem:
    first = min(problems, key=lambda pod_problem: (pod_problem.is_over, pod_problem.due, pod_problem.pod.name))
    pods = tuple(dict.fromkeys(pod_problem.pod.name for pod_problem in problems))
    operator = index.find_operator(subject)
    return Problem(
        rule=first.rule,
        severity=Severity.INFO
        if all(problem.is_over for problem in problems)
        else workload_context.rate_severity(index, subject),
        subject=subject,
        title=first.title,
        sentence=f"{first.sentence} It is part of {operator.label}." if operator else first.sentence,
        command=_suggest_command(index, subject, first),
        since=first.since,
        pending_for=first.due - first.since,
        values=(*workload_context.describe_ready_count(index, subject), *first.values),
        pods=pods,
        nodes=frozenset(pod_problem.pod.node for pod_problem in problems),
        shared_cause=first.shared_cause,
    )


def _suggest_command(index: ClusterIndex, subject: Subject, pod_problem: PodProblem) -> str:
    match pod_problem.rule:
        case Rule.CRASH_LOOP | Rule.OUT_OF_MEMORY | Rule.NOT_READY:
            return workload_context.build_logs_command(index, subject, pod_problem.pod.name)
        case _:
            return workload_context.suggest_fix_command(index, subject)
