"""Jobs that failed, get no pod, or run for long."""

import re
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.jobs import JobSnapshot
from bot.core.health.snapshots.objects import LONG_AGO

_LONG_RUN: Final = timedelta(hours=12)
_REFUSED_PENDING_FOR: Final = timedelta(minutes=5)
_DAY: Final = timedelta(days=1)
_RUN_SUFFIX: Final = re.compile(r"(-(v?\d+|(?=[a-f]*\d)[\da-f]{6,}|[bcdfghj-np-tv-xz\d]{5}))+$")
"""What tells the runs of one task apart: a number, a hash, or what `generateName` adds."""


def find_failed_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Jobs that gave up and that no later one made good, but not those of CronJobs."""
    ended = [job for job in index.jobs if not job.is_unfinished and not job.cron_job]
    last_good: dict[Subject, datetime] = {}
    failed: dict[Subject, JobSnapshot] = {}
    for job in sorted(ended, key=lambda job: job.created):
        if job.complete:
            last_good[_get_series(index, job)] = job.created
    for job in sorted(ended, key=lambda job: job.ended):
        if job.failed is not None and last_good.get(_get_series(index, job), LONG_AGO) < job.ended:
            failed[_get_subject(index, job)] = job
    for subject, job in failed.items():
        yield build_job_problem(index, subject, job)


def find_refused_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Jobs whose pods the API server refuses to make. Such a Job waits for ever and never fails."""
    for job in index.jobs:
        if not job.is_unfinished or job.active or job.suspended:
            continue
        events = index.list_events(job.kind, job.namespace, job.name)
        refusals = [event for event in events if event.reason == "FailedCreate"]
        if not refusals or any(pod.app == job.name for pod in index.list_pods(_get_subject(index, job))):
            continue
        yield Problem(
            rule=Rule.PODS_REFUSED,
            severity=Severity.WARNING,
            subject=_get_subject(index, job),
            title="job gets no pod",
            sentence=f"Job {job.name} cannot start: {refusals[-1].message.rstrip('.')}.",
            command=f"show job/{job.name}",
            since=min(event.first or event.last for event in refusals),
            pending_for=_REFUSED_PENDING_FOR,
        )


def find_long_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Jobs that have been running for half a day."""
    for job in index.jobs:
        if job.active and not job.suspended and job.started is not None:
            yield Problem(
                rule=Rule.JOB_RUNS_LONG,
                severity=Severity.INFO,
                subject=_get_subject(index, job),
                title="job runs for long",
                sentence=f"Job {job.name} has not ended yet.",
                command=f"show job/{job.name}",
                since=job.started,
                pending_for=_LONG_RUN,
            )


def build_job_problem(index: ClusterIndex, subject: Subject, job: JobSnapshot) -> Problem:
    """Return the failure of one Job: a warning, and after a day a remark about a leftover."""
    failure = job.failed
    pods = sorted((pod for pod in index.list_pods(subject) if pod.app == job.name), key=lambda pod: pod.created)
    message = failure.message.rstrip(".") if failure else ""
    kills = (
        f" Container {container.name} ran out of memory."
        for pod in pods[-1:]
        for container in pod.containers
        if container.terminated and container.terminated.reason == "OOMKilled"
    )
    return Problem(
        rule=Rule.JOB_FAILED,
        severity=Severity.INFO if index.now - job.ended >= _DAY else Severity.WARNING,
        subject=subject,
        title="job failed",
        sentence=f"Job {job.name} failed{f': {message}' if message else ''}.{next(kills, '')}",
        command=f"logs pod/{pods[-1].name}" if pods else f"show job/{job.name}",
        since=failure.since if failure else None,
        values=(("reason", failure.reason if failure else ""),),
        pods=tuple(pod.name for pod in pods),
    )


def _get_series(index: ClusterIndex, job: JobSnapshot) -> Subject:
    """Return what the runs of one task share: their owner, or their name without its suffix."""
    return (
        _get_subject(index, job)
        if job.owner
        else index.build_subject(job.kind, job.namespace, _RUN_SUFFIX.sub("", job.name))
    )


def _get_subject(index: ClusterIndex, job: JobSnapshot) -> Subject:
    return index.find_top_owner(index.get_subject(job))
