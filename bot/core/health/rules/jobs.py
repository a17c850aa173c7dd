"""Jobs and CronJobs: runs that failed, runs that never began, and runs without an end."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import Final
from zoneinfo import ZoneInfo

import durationpy
from cronsim import CronSim, CronSimError

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.jobs import CronJobSnapshot, JobSnapshot

_MISSED_AFTER: Final = timedelta(minutes=5)
_LONG_RUN: Final = timedelta(hours=12)
_DAY: Final = timedelta(days=1)
_IN_A_ROW: Final = 3
_EVERY: Final = "@every "
_SCHEDULE_MACROS: Final = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}


def find_failed_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Jobs that gave up and belong to nothing else. After a day they are leftovers."""
    for job in index.jobs:
        if job.failed is not None and not job.owned:
            since = job.failed.since
            subject = index.get_subject(job)
            old = since is not None and index.now - since >= _DAY
            yield _build_job_problem(index, subject, job, Severity.INFO if old else Severity.WARNING)


def find_failed_cron_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the CronJobs whose newest run failed; they are well again with the next success."""
    runs: defaultdict[tuple[str, str], list[JobSnapshot]] = defaultdict(list)
    for job in index.jobs:
        runs[job.namespace, job.cron_job].append(job)
    for cron_job in index.cron_jobs:
        if cron_job.suspended:
            continue
        jobs = runs[cron_job.namespace, cron_job.name]
        last_success = max((cron_job.last_success or cron_job.created, *(job.created for job in jobs if job.complete)))
        failed = [job for job in jobs if job.failed is not None and job.created > last_success]
        if failed:
            failed_repeatedly = len(failed) >= _IN_A_ROW or _count_runs_since(cron_job, last_success) >= _IN_A_ROW
            subject = index.get_subject(cron_job)
            newest = max(failed, key=lambda job: job.created)
            yield _build_job_problem(
                index, subject, newest, Severity.CRITICAL if failed_repeatedly else Severity.WARNING
            )


def find_missed_runs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the CronJobs that did not run when they should have. One that waits for its last run is not late."""
    for cron_job in index.cron_jobs:
        if cron_job.suspended or (cron_job.exclusive and cron_job.active):
            continue
        due = _compute_next_run(cron_job, max(cron_job.created, cron_job.last_run or cron_job.created))
        if due is None or due > index.now:
            continue
        yield Problem(
            rule=Rule.CRON_JOB_MISSED,
            severity=Severity.WARNING,
            subject=index.get_subject(cron_job),
            title="run was missed",
            sentence=f"CronJob {cron_job.name} did not run when its schedule `{cron_job.schedule}` was due.",
            command=f"show cronjob/{cron_job.name}",
            since=due,
            pending_for=max(_MISSED_AFTER, cron_job.deadline or _MISSED_AFTER),
            values=(("schedule", cron_job.schedule), ("zone", cron_job.zone or "the cluster's own")),
        )


def find_long_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the Jobs that have been running for half a day."""
    for job in index.jobs:
        if job.active and not job.suspended and job.started is not None:
            yield Problem(
                rule=Rule.JOB_RUNS_LONG,
                severity=Severity.INFO,
                subject=_get_job_owner(index, job),
                title="job runs for long",
                sentence=f"Job {job.name} has not ended yet.",
                command=f"show job/{job.name}",
                since=job.started,
                pending_for=_LONG_RUN,
            )


def find_suspended_cron_jobs(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the CronJobs that are suspended and have not run for a day."""
    for cron_job in index.cron_jobs:
        if cron_job.suspended:
            yield Problem(
                rule=Rule.CRON_JOB_SUSPENDED,
                severity=Severity.INFO,
                subject=index.get_subject(cron_job),
                title="is suspended",
                sentence=f"CronJob {cron_job.name} is suspended and does not run.",
                command=f"show cronjob/{cron_job.name}",
                since=cron_job.last_run or cron_job.created,
                pending_for=_DAY,
            )


def _build_job_problem(index: ClusterIndex, subject: Subject, job: JobSnapshot, severity: Severity) -> Problem:
    failure = job.failed
    pods = sorted((pod for pod in index.list_pods(subject) if pod.app == job.name), key=lambda pod: pod.created)
    message = failure.message.rstrip(".") if failure else ""
    return Problem(
        rule=Rule.JOB_FAILED,
        severity=severity,
        subject=subject,
        title="job failed",
        sentence=f"Job {job.name} failed{f': {message}' if message else ''}.",
        command=f"logs pod/{pods[-1].name}" if pods else f"show job/{job.name}",
        since=failure.since if failure else None,
        values=(("reason", failure.reason if failure else ""),),
        pods=tuple(pod.name for pod in pods),
    )


def _get_job_owner(index: ClusterIndex, job: JobSnapshot) -> Subject:
    kind, name = ("CronJob", job.cron_job) if job.cron_job else ("Job", job.name)
    return index.build_subject(kind, job.namespace, name)


def _count_runs_since(cron_job: CronJobSnapshot, since: datetime) -> int:
    """Count the runs up to the newest one, as far as it matters."""
    runs: Sequence[datetime] = ()
    while cron_job.last_run and len(runs) < _IN_A_ROW:
        due = _compute_next_run(cron_job, runs[-1] if runs else since)
        if due is None or due > cron_job.last_run:
            break
        runs = (*runs, due)
    return len(runs)


def _compute_next_run(cron_job: CronJobSnapshot, after: datetime) -> datetime | None:
    """Return when a CronJob is due next; None for a schedule or a zone that is not understood.

    Without a time zone, the controller's applies, which is nearly always UTC.
    """
    line = _SCHEDULE_MACROS.get(cron_job.schedule, cron_job.schedule).replace("?", "*")
    try:
        if line.startswith(_EVERY):
            return after + durationpy.from_str(line.removeprefix(_EVERY))
        return next(CronSim(line, after.astimezone(ZoneInfo(cron_job.zone or "UTC"))), None)
    except (CronSimError, LookupError, OSError, ValueError):
        return None
