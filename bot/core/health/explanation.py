"""What the health rules say of some workloads, as an answer to `why`."""

from collections.abc import Collection, Sequence
from datetime import datetime
from typing import Final

from bot.core.health.assess import assess_cluster
from bot.core.health.problem import Problem, Severity
from bot.core.health.snapshots.cluster import ClusterIndex, ClusterSnapshot
from bot.core.listing import pluralize
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.pod import PodOwner
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.text.suggest import join_names

_MAX_PROBLEMS: Final = 5
_NEEDED_LISTS: Final = {"jobs": "jobs", "cron_jobs": "cronjobs", "events": "events"}


def list_problems(snapshot: ClusterSnapshot, labels: Collection[str], now: datetime) -> Sequence[Problem]:
    """Return the problems of the objects with these labels, also those that have just begun, the main cause first."""
    assessment = assess_cluster(snapshot, now)
    problems = (problem for problem in (*assessment.problems, *assessment.pending) if problem.subject.label in labels)
    return sorted(problems, key=lambda problem: (problem.severity is Severity.INFO, problem.rule.rank))[:_MAX_PROBLEMS]


def describe_problem(problem: Problem) -> Note:
    """Return a problem as one line of a reply."""
    tone = {Severity.CRITICAL: Tone.BAD, Severity.WARNING: Tone.WARN}.get(problem.severity, Tone.PLAIN)
    return Note(problem.sentence, tone)


def explain_owners(snapshot: ClusterSnapshot, owners: Sequence[PodOwner], now: datetime, place_options: str) -> Reply:
    """Return what is wrong with owners of any kind in the snapshot of one namespace, or that nothing is."""
    labels = [owner.label for owner in owners]
    problems = list_problems(snapshot, labels, now)
    index = ClusterIndex(snapshot, now)
    counts = [index.count_replicas(subject) for subject in index.list_workload_subjects() if subject.label in labels]
    desired, ready = sum(desired for desired, _ in counts), sum(ready for _, ready in counts)
    readiness = f" {ready} of {pluralize(desired, 'pod')} {'is' if desired == 1 else 'are'} ready." if desired else ""
    unread = [resource for name, resource in _NEEDED_LISTS.items() if getattr(snapshot, name) is None]
    notes = [describe_problem(problem) for problem in problems if problem.sentence != readiness.strip()]
    if unread:
        notes.append(Note(f"{NOT_EVERYTHING} I could not list {join_names(unread)}.", Tone.WARN))
    pods = [pod for owner in owners for pod in owner.pods]
    if waiting := sum(pod.waits_on_purpose and not pod.has_ended for pod in pods):
        notes.append(Note(f"Held back by a scheduling gate or a negative priority: {pluralize(waiting, 'pod')}."))
    failed = max((pod for pod in pods if pod.phase == "Failed"), key=lambda pod: pod.created, default=None)
    if failed and not problems:
        notes.append(Note(f"Pod {failed.name} has ended with a failure. Its log may tell why."))
    lines = (
        *(problem.line for problem in problems[:1]),
        *([f"logs pod/{failed.name} {place_options}"] if failed and not problems else []),
        f"pods {labels[0]} {place_options}",
    )
    buttons = Buttons(tuple(Button(line.split()[0].capitalize(), line) for line in dict.fromkeys(lines)))
    if not problems:
        return Reply(f"I see no open problem with {join_names(labels)}.{readiness}", parts=(*notes, buttons))
    main = problems[0]
    tone = describe_problem(max(problems, key=lambda problem: problem.severity)).tone
    return Reply(f"{main.subject.label}: {main.title}.{readiness}", tone, (*notes, buttons))
