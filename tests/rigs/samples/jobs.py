"""Jobs and CronJobs as the API lists them."""

from datetime import UTC, datetime

from rigs.clusters.health import format_time, make_condition
from rigs.clusters.virtual_cluster import NAMESPACE, make_template

from bot.demo.objects import Json

NIGHT = datetime(2026, 11, 23, 2, 0, tzinfo=UTC)
"""A Monday, at the time when the CronJob of `make_cron_job` is due."""


def make_cron_job(
    last_run: datetime, last_success: datetime | None, *, spec: Json | None = None, active: int = 0
) -> Json:
    return {
        "metadata": {"name": "backup", "namespace": NAMESPACE, "creationTimestamp": "2026-01-01T00:00:00Z"},
        "spec": {"schedule": "0 2 * * *", "concurrencyPolicy": "Allow", "suspend": False, **(spec or {})},
        "status": {
            "lastScheduleTime": format_time(last_run),
            "lastSuccessfulTime": last_success and format_time(last_success),
            "active": [{"kind": "Job", "name": f"backup-{number}"} for number in range(active)],
        },
    }


def make_job(name: str, made: datetime, *conditions: Json, owner: str = "", active: int = 0) -> Json:
    owners = [{"kind": "CronJob", "name": owner, "controller": True}] if owner else []
    meta = {"name": name, "namespace": NAMESPACE, "creationTimestamp": format_time(made), "ownerReferences": owners}
    status = {"startTime": format_time(made), "active": active, "conditions": list(conditions)}
    return {"metadata": meta, "spec": {"template": make_template()}, "status": status}


def make_failed_condition(at: datetime) -> Json:
    return make_condition(
        "Failed", "True", format_time(at), "BackoffLimitExceeded", "Job has reached the specified backoff limit"
    )


def make_complete_condition(at: datetime) -> Json:
    return make_condition("Complete", "True", format_time(at))
