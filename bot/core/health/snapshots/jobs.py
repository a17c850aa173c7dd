"""Jobs and CronJobs as the rules see them."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import ClassVar, Final

from bot.core.health.snapshots.edits import find_last_edit
from bot.core.health.snapshots.objects import (
    ObjectSnapshot,
    find_condition,
    find_deprecated_api,
    parse_common_fields,
    parse_conditions,
)
from bot.core.json_values import Json, get_int, get_items, get_path, get_text, get_time
from bot.core.workload import Condition

_YEAR: Final = 365 * 24 * 3600


@dataclass(frozen=True, slots=True, kw_only=True)
class JobSnapshot(ObjectSnapshot):
    """A Job. `failed` is why and since when.

    `manual`: a person made it from its CronJob. `ended` is its creation while it has not ended.
    """

    kind: ClassVar[str] = "Job"

    manual: bool
    suspended: bool
    active: int
    started: datetime | None
    ended: datetime
    complete: bool
    failed: Condition | None

    @property
    def cron_job(self) -> str:
        """The name of the CronJob that made it, "" for none."""
        return self.owner.name if self.owner and self.owner.unique_kind == "CronJob" else ""

    @property
    def is_unfinished(self) -> bool:
        return not self.complete and self.failed is None


@dataclass(frozen=True, slots=True, kw_only=True)
class CronJobSnapshot(ObjectSnapshot):
    """A CronJob. `zone` is "" where the cluster's own counts.

    `deadline` is how late a run may start, `run_limit` how long it may take (0 for no limit). `edited` is when its
    schedule may last have been changed or resumed. `removes_failures`: failed Jobs are not kept. `removes_at_once`:
    every Job is removed as it ends.
    """

    kind: ClassVar[str] = "CronJob"

    schedule: str
    zone: str
    suspended: bool
    concurrency: str
    deadline: timedelta | None
    run_limit: timedelta
    edited: datetime
    removes_failures: bool
    removes_at_once: bool
    active: int
    last_run: datetime | None
    last_success: datetime | None


def parse_job_snapshot(manifest: Json) -> JobSnapshot:
    """Return a Job of the API as a snapshot."""
    common, conditions = parse_common_fields(manifest), parse_conditions(manifest)
    complete, failed = find_condition(conditions, "Complete"), find_condition(conditions, "Failed")
    end = complete or failed
    return JobSnapshot(
        **common,
        manual=get_text(manifest, 'metadata.annotations."cronjob.kubernetes.io/instantiate"') == "manual",
        suspended=get_path(manifest, "spec.suspend") is True,
        active=get_int(manifest, "status.active"),
        started=get_time(manifest, "status.startTime"),
        ended=(end.since if end else None) or common["created"],
        complete=complete is not None,
        failed=failed,
    )


def parse_cron_job_snapshot(manifest: Json) -> CronJobSnapshot:
    """Return a CronJob of the API as a snapshot."""
    deadline = get_path(manifest, "spec.startingDeadlineSeconds")
    ttl = get_path(manifest, "spec.jobTemplate.spec.ttlSecondsAfterFinished")
    return CronJobSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        schedule=get_text(manifest, "spec.schedule"),
        zone=get_text(manifest, "spec.timeZone"),
        suspended=get_path(manifest, "spec.suspend") is True,
        concurrency=get_text(manifest, "spec.concurrencyPolicy"),
        deadline=_limit_seconds(deadline) if isinstance(deadline, int) else None,
        run_limit=_limit_seconds(get_int(manifest, "spec.jobTemplate.spec.activeDeadlineSeconds")),
        edited=find_last_edit(manifest, "schedule", "timeZone", "suspend"),
        removes_failures=ttl is not None or get_path(manifest, "spec.failedJobsHistoryLimit") == 0,
        removes_at_once=ttl == 0,
        active=len(get_items(manifest, "status.active")),
        last_run=get_time(manifest, "status.lastScheduleTime"),
        last_success=get_time(manifest, "status.lastSuccessfulTime"),
    )


def _limit_seconds(seconds: int) -> timedelta:
    """The API takes 64 bits of seconds, which no date can hold."""
    return timedelta(seconds=min(seconds, _YEAR))
