"""Drop or delay the symptoms of a workload, such as missing pods, where their cause is no problem or none yet."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.rules import workload_context
from bot.core.health.rules.pod_problems import find_start_allowance, find_startup_deadline
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.pod import Pod

SYMPTOM_RULES: Final = frozenset({Rule.ROLLOUT_STUCK, Rule.UNAVAILABLE, Rule.NO_ENDPOINTS, Rule.BUDGET_UNHEALTHY})
"""The rules that find what follows from the trouble of pods."""


def drop_ignored(problems: Sequence[Problem], is_ignored: Callable[[Problem], bool]) -> list[Problem]:
    """Return the problems that are not ignored, without the symptoms of subjects whose causes are all ignored."""
    kept = [problem for problem in problems if not is_ignored(problem)]
    explained = {problem.subject for problem in problems if _is_cause(problem)}
    explained -= {problem.subject for problem in kept if _is_cause(problem)}
    return [problem for problem in kept if not (problem.rule in SYMPTOM_RULES and problem.subject in explained)]


def excuse_symptoms(index: ClusterIndex, problems: Iterable[Problem]) -> Iterator[Problem]:
    """Yield the problems, without symptoms of pods that wait on purpose, and later for pods that only start."""
    for problem in problems:
        if problem.rule not in SYMPTOM_RULES:
            yield problem
            continue
        desired, ready = index.count_replicas(problem.subject)
        unready = workload_context.list_unready_pods(index, problem.subject)
        expected = [pod for pod in unready if not workload_context.is_excused(index, pod)]
        if not unready or ready + len(unready) < desired:  # no pod explains it, or some do not even exist
            yield problem
        elif expected:
            allowance = min(_find_allowance(index, problem, pod) for pod in expected)
            yield replace(problem, pending_for=max(allowance, problem.pending_for))


def _find_allowance(index: ClusterIndex, problem: Problem, pod: Pod) -> timedelta:
    """Return how long a starting pod excuses a symptom. Nothing excuses a progress deadline that has passed."""
    deadline = find_startup_deadline(index, pod)
    startup = deadline - problem.since if deadline and problem.since and problem.pending_for else timedelta()
    return startup if problem.rule is Rule.ROLLOUT_STUCK else max(startup, find_start_allowance(index, pod))


def _is_cause(problem: Problem) -> bool:
    return problem.rule.rank < Rule.ROLLOUT_STUCK.rank and problem.severity > Severity.INFO
