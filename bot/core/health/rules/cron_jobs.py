"""CronJobs, judged by their own status and schedule: their Jobs may be gone."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.rules.cron_schedules import compute_next_run, count_runs, estimate_next_run
from bot.core.health.rules.jobs import build_job_problem
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.jobs import CronJobSnapshot, JobSnapshot
from bot.core.text.durations import format_ago

_MISSED_AFTER: Final = timedelta(minutes=5)
_START_DELAY: Final = timedelta(minutes=1)  # until then a run is not late: the lists are older than the clock
_STUCK_AFTER: Final = timedelta(hours=1)
_DAY: Final = timedelta(days=1)
_IN_A_ROW: Final = 3
_USUAL_FACTOR: Final = 2  # a run may take this many times as long as the longest successful one


@dataclass(frozen=True, slots=True)
class _History:
    """A CronJob with the Jobs that are left of it."""

    cron_job: CronJobSnapshot
    jobs: Sequence[JobSnapshot]

    @property
    def last_success(self) -> datetime | None:
        """The end of the last successful run. A finished Job tells it before its CronJob does."""
        ends = (job.ended for job in self.jobs if job.complete)
        return max(filter(None, (self.cron_job.last_success, *ends)), default=None)

    @property
    def good_until(self) -> datetime:
        return self.last_success or self.cron_job.created

    def count_runs_since(self, since: datetime) -> int:
        """Count the runs up to the newest one, as far as it matters."""
        return count_runs(self.cron_job, since, self.cron_job.last_run or since, _IN_A_ROW + 1)

    def rate_failures(self, failed_jobs: int = 0) -> Severity:
        ended_runs = self.count_runs_since(self.good_until) - bool(self.cron_job.active)
        return Severity.CRITICAL if max(failed_jobs, ended_runs) >= _IN_A_ROW else Severity.WARNING


def find_cron_job_problems(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the CronJobs that fail, never finish, did not start a run, or are suspended."""
    jobs: defaultdict[tuple[str, str], list[JobSnapshot]] = defaultdict(list)
    for job in index.jobs:
        jobs[job.namespace, job.cron_job].append(job)
    for cron_job in index.cron_jobs:
        history = _History(cron_job, jobs[cron_job.namespace, cron_job.name])
        if cron_job.suspended:
            problems = [_find_failed_manual_run(index, history), _describe_suspension(index, history)]
        else:
            problems = [
                _find_failed_run(index, history) or _find_removed_failure(index, history),
                _find_hanging_run(index, history) or _find_replaced_runs(index, history),
                _find_missed_run(index, history),
            ]
        yield from filter(None, problems)


def _list_failed_jobs(history: _History) -> Sequence[JobSnapshot]:
    """Return the failed Jobs that no success has followed, oldest first."""
    newest_good = max((job.created for job in history.jobs if job.complete), default=history.cron_job.created)
    failed = (
        job for job in history.jobs if job.failed and job.created >= newest_good and job.ended > history.good_until
    )
    return sorted(failed, key=lambda job: job.created)


def _find_failed_run(index: ClusterIndex, history: _History) -> Problem | None:
    failed = _list_failed_jobs(history)
    if not failed:
        return None
    problem = build_job_problem(index, index.get_subject(history.cron_job), failed[-1])
    severity = history.rate_failures(len(failed))
    if severity is Severity.CRITICAL:
        since = min(failed[0].ended, compute_next_run(history.cron_job, history.good_until) or index.now)
        problem = replace(problem, sentence=f"{problem.sentence} {_describe_last_success(index, history)}", since=since)
    return replace(
        problem,
        severity=severity,
        values=(*problem.values, *_describe_schedule(history.cron_job)),
    )


def _find_failed_manual_run(index: ClusterIndex, history: _History) -> Problem | None:
    """Return the failure of a run that a person started: a suspended CronJob is often a template for such runs."""
    failed = [job for job in _list_failed_jobs(history) if job.manual]
    return build_job_problem(index, index.get_subject(history.cron_job), failed[-1]) if failed else None


def _find_removed_failure(index: ClusterIndex, history: _History) -> Problem | None:
    """Return the failure of a run whose Job is gone: the run has ended, and the last success is older."""
    cron_job = history.cron_job
    if cron_job.last_run is None or cron_job.last_run <= history.good_until:
        return None
    if cron_job.active or any(job.is_unfinished for job in history.jobs):
        # Runs before this one may never have started: the CronJob was suspended, or the cluster was off.
        if not cron_job.removes_failures or history.count_runs_since(max(history.good_until, cron_job.edited)) < 2:
            return None
    elif any(job.complete for job in history.jobs if job.created >= cron_job.last_run):
        return None
    if cron_job.removes_at_once and history.count_runs_since(history.good_until) < _IN_A_ROW:
        return None  # the Job can be gone before the controller has seen its success
    hint = " With `ttlSecondsAfterFinished: 0` a success can go unrecorded." if cron_job.removes_at_once else ""
    first_failure = compute_next_run(cron_job, history.good_until) or cron_job.last_run
    return replace(
        _build_problem(
            index,
            history,
            Rule.JOB_FAILED,
            "job failed",
            f"{_describe_last_success(index, history)} No failed Job is left to tell why.{hint}",
            min(first_failure, cron_job.last_run),
        ),
        severity=history.rate_failures(),
    )


def _find_hanging_run(index: ClusterIndex, history: _History) -> Problem | None:
    """Return a run that keeps the next ones from starting, or runs that pile up without a success."""
    cron_job = history.cron_job
    running = min((job for job in history.jobs if job.is_unfinished), key=lambda job: job.created, default=None)
    started = running.created if running else cron_job.last_run
    if started is None or not cron_job.active:
        return None
    piles_up = cron_job.active >= _IN_A_ROW and history.good_until <= started
    next_run = compute_next_run(cron_job, started) if piles_up or cron_job.concurrency == "Forbid" else None
    if next_run is None:
        return None
    usual = max((job.ended - job.created for job in history.jobs if job.complete), default=timedelta())
    since = max(next_run, started + max(_USUAL_FACTOR * usual, cron_job.run_limit))
    if since > index.now:
        return None
    effect = f"{cron_job.active} runs are active" if piles_up else "No other run starts until it does"
    sentence = (
        f"{f'Job {running.name}' if running else 'A run'} started {format_ago(started, index.now)} and has not ended. "
        f"{effect}. {_describe_last_success(index, history)}"
    )
    problem = _build_problem(index, history, Rule.CRON_JOB_STUCK, "run does not end", sentence, since)
    many = count_runs(cron_job, started, index.now, _IN_A_ROW) >= _IN_A_ROW
    return replace(
        problem,
        severity=Severity.CRITICAL if many else Severity.WARNING,
        command=f"show job/{running.name}" if running else problem.command,
        pending_for=_STUCK_AFTER,
    )


def _find_replaced_runs(index: ClusterIndex, history: _History) -> Problem | None:
    """Return the runs that the next one ends each time. Failed runs would have left a Job."""
    cron_job = history.cron_job
    if cron_job.concurrency != "Replace" or not cron_job.active or cron_job.removes_failures:
        return None
    if _list_failed_jobs(history) or history.count_runs_since(max(history.good_until, cron_job.edited)) < _IN_A_ROW:
        return None
    sentence = (
        f"{_describe_last_success(index, history)} "
        "With `concurrencyPolicy: Replace` each run ends the one before it, if that has not finished."
    )
    since = compute_next_run(cron_job, history.good_until)
    problem = _build_problem(index, history, Rule.CRON_JOB_STUCK, "runs do not finish", sentence, since)
    return replace(problem, severity=history.rate_failures())


def _find_missed_run(index: ClusterIndex, history: _History) -> Problem | None:
    """Return a run that did not start. One that was due before an edit, or that had to wait, is not missed."""
    cron_job = history.cron_job
    times = [cron_job.edited, cron_job.last_run or cron_job.created]
    if cron_job.concurrency == "Forbid":
        if cron_job.active:
            return None
        times += (history.good_until, *(job.ended for job in history.jobs))
    after = max(times)
    events = index.list_events(cron_job.kind, cron_job.namespace, cron_job.name)
    refusals = [event for event in events if event.reason == "UnknownTimeZone" and event.last >= after]
    due = compute_next_run(cron_job, after) or estimate_next_run(cron_job, after, is_zone_refused=bool(refusals))
    if due is None or due + _START_DELAY > index.now:
        return None
    warnings = [
        event.message.rstrip(".") for event in events if event in refusals or (event.is_warning and event.last >= due)
    ]
    sentence = (
        f"CronJob {cron_job.name} did not run when its schedule `{cron_job.schedule}` was due"
        f"{f': {warnings[-1]}' if warnings else ''}."
    )
    problem = _build_problem(index, history, Rule.CRON_JOB_MISSED, "run was missed", sentence, due)
    return replace(problem, pending_for=max(_MISSED_AFTER, min(cron_job.deadline or _MISSED_AFTER, _STUCK_AFTER)))


def _describe_suspension(index: ClusterIndex, history: _History) -> Problem:
    cron_job = history.cron_job
    failed = any(not job.manual for job in _list_failed_jobs(history))
    failure = f" Its last run failed. {_describe_last_success(index, history)}" if failed else ""
    return Problem(
        rule=Rule.CRON_JOB_SUSPENDED,
        severity=Severity.INFO,
        subject=index.get_subject(cron_job),
        title="is suspended after a failed run" if failed else "is suspended",
        sentence=f"CronJob {cron_job.name} is suspended and does not run.{failure}",
        command=f"show cronjob/{cron_job.name}",
        since=cron_job.last_run or cron_job.created,
        pending_for=timedelta() if failed else _DAY,
    )


def _build_problem(
    index: ClusterIndex, history: _History, rule: Rule, title: str, sentence: str, since: datetime | None
) -> Problem:
    return Problem(
        rule=rule,
        severity=Severity.WARNING,
        subject=index.get_subject(history.cron_job),
        title=title,
        sentence=sentence,
        command=f"show cronjob/{history.cron_job.name}",
        since=since,
        values=_describe_schedule(history.cron_job),
    )


def _describe_last_success(index: ClusterIndex, history: _History) -> str:
    if history.last_success is None:
        return f"CronJob {history.cron_job.name} has never succeeded."
    return f"CronJob {history.cron_job.name} last succeeded {format_ago(history.last_success, index.now)}."


def _describe_schedule(cron_job: CronJobSnapshot) -> tuple[tuple[str, str], ...]:
    return (("schedule", f"{cron_job.schedule} {cron_job.zone}".strip()),)
