"""Jobs and CronJobs as the rules see them."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import ClassVar

from bot.core.health.snapshots.objects import (
    ObjectSnapshot,
    find_condition,
    find_controller,
    find_deprecated_api,
    parse_common_fields,
    parse_conditions,
)
from bot.core.json_values import Json, get_int, get_items, get_path, get_text, get_time
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class JobSnapshot(ObjectSnapshot):
    """A Job. `cron_job` is the name of the CronJob that made it, "" for none; `failed` is why and since when."""

    kind: ClassVar[str] = "Job"

    cron_job: str
    owned: bool
    suspended: bool
    active: int
    started: datetime | None
    complete: bool
    failed: Condition | None


@dataclass(frozen=True, slots=True, kw_only=True)
class CronJobSnapshot(ObjectSnapshot):
    """A CronJob. `zone` is "" where the cluster's own counts; `deadline` is how late a run may start."""

    kind: ClassVar[str] = "CronJob"

    schedule: str
    zone: str
    suspended: bool
    exclusive: bool
    deadline: timedelta | None
    active: int
    last_run: datetime | None
    last_success: datetime | None


def parse_job_snapshot(manifest: Json) -> JobSnapshot:
    """Return a Job of the API as a snapshot."""
    kind, owner = find_controller(manifest)
    job_conditions = parse_conditions(manifest)
    return JobSnapshot(
        **parse_common_fields(manifest),
        cron_job=owner if kind == "CronJob" else "",
        owned=bool(kind),
        suspended=get_path(manifest, "spec.suspend") is True,
        active=get_int(manifest, "status.active"),
        started=get_time(manifest, "status.startTime"),
        complete=find_condition(job_conditions, "Complete") is not None,
        failed=find_condition(job_conditions, "Failed"),
    )


def parse_cron_job_snapshot(manifest: Json) -> CronJobSnapshot:
    """Return a CronJob of the API as a snapshot."""
    deadline = get_path(manifest, "spec.startingDeadlineSeconds")
    return CronJobSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        schedule=get_text(manifest, "spec.schedule"),
        zone=get_text(manifest, "spec.timeZone"),
        suspended=get_path(manifest, "spec.suspend") is True,
        exclusive=get_text(manifest, "spec.concurrencyPolicy") == "Forbid",
        deadline=timedelta(seconds=deadline) if isinstance(deadline, int) else None,
        active=len(get_items(manifest, "status.active")),
        last_run=get_time(manifest, "status.lastScheduleTime"),
        last_success=get_time(manifest, "status.lastSuccessfulTime"),
    )
