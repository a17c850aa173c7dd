"""Pods that do not get to run or to be ready: one problem for each rule and workload, however many pods it concerns."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from bot.core.health.problem import Problem, Rule, Subject
from bot.core.health.rules import owners
from bot.core.health.rules.pod_troubles import Trouble, troubles
from bot.core.health.snapshots.cluster import Facts


def pod_problems(facts: Facts) -> Iterator[Problem]:
    """Yield what keeps pods from running. Pods that end, or are ended on purpose, do not count."""
    seen: defaultdict[tuple[Rule, Subject], list[Trouble]] = defaultdict(list)
    for pod in facts.pods:
        if not (pod.deleting or pod.disrupted or pod.phase in ("Succeeded", "Failed")):
            for trouble in troubles(facts, pod):
                seen[trouble.rule, facts.owner(pod)].append(trouble)
    for (_, subject), found in seen.items():
        yield _problem(facts, subject, found)


def _problem(facts: Facts, subject: Subject, found: Sequence[Trouble]) -> Problem:
    first = min(found, key=lambda trouble: (trouble.due, trouble.pod.name))
    pods = tuple(dict.fromkeys(trouble.pod.name for trouble in found))
    return Problem(
        rule=first.rule,
        severity=owners.severity(facts, subject),
        subject=subject,
        title=first.title,
        sentence=first.sentence,
        command=_command(facts, subject, first),
        since=first.since,
        hold=first.due - first.since,
        values=(*owners.counts(facts, subject), *first.values),
        pods=pods,
        nodes=frozenset(trouble.pod.node for trouble in found),
        shared=first.shared,
    )


def _command(facts: Facts, subject: Subject, trouble: Trouble) -> str:
    match trouble.rule:
        case Rule.CRASH_LOOP | Rule.OUT_OF_MEMORY | Rule.NOT_READY:
            return owners.logs(facts, subject, trouble.pod.name)
        case _:
            return owners.cure(facts, subject)
