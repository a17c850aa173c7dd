"""Failed, missed, endless and suspended runs."""

from datetime import UTC, datetime, timedelta

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    SECOND,
    Objects,
    assert_problem_begins,
    copy_objects,
    find_problems,
    format_time,
    make_condition,
)
from rigs.clusters.virtual_cluster import NAMESPACE, VirtualCluster, make_template

from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json

NIGHT = datetime(2026, 11, 23, 2, 0, tzinfo=UTC)
DAY = timedelta(days=1)


@pytest.fixture
def objects() -> Objects:
    return copy_objects(VirtualCluster().store)


def make_cron_job(last_run: datetime, last_success: datetime, *, spec: Json | None = None, active: int = 0) -> Json:
    return {
        "metadata": {"name": "backup", "namespace": NAMESPACE, "creationTimestamp": "2026-01-01T00:00:00Z"},
        "spec": {"schedule": "0 2 * * *", "concurrencyPolicy": "Allow", "suspend": False, **(spec or {})},
        "status": {
            "lastScheduleTime": format_time(last_run),
            "lastSuccessfulTime": format_time(last_success),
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


def test_a_failed_job_counts_at_once_and_is_a_remark_after_a_day(objects: Objects) -> None:
    objects["jobs"] = [make_job("migrate", NIGHT, make_failed_condition(NIGHT + MINUTE))]

    problem = assert_problem_begins(objects, Rule.JOB_FAILED, NIGHT + MINUTE)

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "job/migrate")
    assert problem.sentence == "Job migrate failed: Job has reached the specified backoff limit."
    assert problem.line == "show job/migrate --cluster lab -n shop"
    assert find_problems(objects, NIGHT + MINUTE + DAY)[Rule.JOB_FAILED].severity is Severity.INFO


def test_a_cron_job_is_in_trouble_from_a_failed_run_to_its_next_success(objects: Objects) -> None:
    objects["jobs"] = [make_job("backup-1", NIGHT, make_failed_condition(NIGHT + MINUTE), owner="backup")]
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - DAY + MINUTE)]

    problem = find_problems(objects, NIGHT + HOUR)[Rule.JOB_FAILED]

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "cronjob/backup")
    objects["cronjobs"] = [make_cron_job(NIGHT + DAY, NIGHT + DAY + MINUTE)]
    assert not find_problems(objects, NIGHT + DAY + HOUR)


def test_a_finished_job_is_a_success_although_its_cron_job_does_not_say_so_yet(objects: Objects) -> None:
    complete = make_condition("Complete", "True", format_time(NIGHT + HOUR))
    failed = make_job("backup-1", NIGHT - DAY, make_failed_condition(NIGHT - DAY), owner="backup")
    objects["jobs"] = [failed, make_job("backup-2", NIGHT, complete, owner="backup")]
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - 2 * DAY)]

    assert not find_problems(objects, NIGHT + HOUR)


def test_the_third_failed_run_in_a_row_is_critical_though_the_cluster_keeps_only_one(objects: Objects) -> None:
    objects["jobs"] = [make_job("backup-3", NIGHT, make_failed_condition(NIGHT + MINUTE), owner="backup")]
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - 3 * DAY + MINUTE)]

    assert find_problems(objects, NIGHT + HOUR)[Rule.JOB_FAILED].severity is Severity.CRITICAL


@pytest.mark.parametrize(("deadline", "minutes"), [(None, 5), (1200, 20)])
def test_a_run_that_did_not_begin_counts_after_five_minutes_or_its_deadline(
    objects: Objects, deadline: int | None, minutes: int
) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + MINUTE, spec={"startingDeadlineSeconds": deadline})]

    problem = assert_problem_begins(objects, Rule.CRON_JOB_MISSED, NIGHT + DAY + minutes * MINUTE)

    assert problem.sentence == "CronJob backup did not run when its schedule `0 2 * * *` was due."


@pytest.mark.parametrize(
    ("schedule", "zone", "due"),
    [
        ("30 4 * * *", "Europe/Berlin", NIGHT + 90 * MINUTE),
        ("@hourly", "", NIGHT + HOUR),
        ("@every 90m", "", NIGHT + 90 * MINUTE),
    ],
)
def test_a_schedule_is_read_on_the_clocks_of_its_zone(
    objects: Objects, schedule: str, zone: str, due: datetime
) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + MINUTE, spec={"schedule": schedule, "timeZone": zone})]

    assert assert_problem_begins(objects, Rule.CRON_JOB_MISSED, due + 5 * MINUTE).since == due


def test_a_run_that_waits_for_the_last_one_is_not_missed(objects: Objects) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - DAY, spec={"concurrencyPolicy": "Forbid"}, active=1)]

    assert find_problems(objects, NIGHT + 2 * DAY).keys() == {Rule.CRON_JOB_STUCK}


def test_a_job_that_runs_for_half_a_day_is_a_remark(objects: Objects) -> None:
    objects["jobs"] = [make_job("train", NIGHT, active=1)]

    assert assert_problem_begins(objects, Rule.JOB_RUNS_LONG, NIGHT + 12 * HOUR).severity is Severity.INFO
    objects["jobs"][0]["spec"]["suspend"] = True
    assert not find_problems(objects, NIGHT + DAY)


def test_a_suspended_cron_job_neither_fails_nor_misses_its_runs_and_is_a_remark_after_a_day(objects: Objects) -> None:
    objects["jobs"] = [make_job("backup-1", NIGHT, make_failed_condition(NIGHT + MINUTE), owner="backup")]
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - DAY, spec={"suspend": True})]

    assert not find_problems(objects, NIGHT + DAY - SECOND)
    assert find_problems(objects, NIGHT + DAY).keys() == {Rule.CRON_JOB_SUSPENDED}


def test_a_deprecated_api_is_a_remark_until_the_object_is_written_with_another(objects: Objects) -> None:
    old = {"manager": "helm", "apiVersion": "batch/v1beta1", "time": format_time(NIGHT), "fieldsV1": {"f:spec": {}}}
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT)]
    writers = objects["cronjobs"][0]["metadata"]["managedFields"] = [old]

    (problem,) = find_problems(objects, NIGHT + HOUR).values()
    writers.append({**old, "apiVersion": "batch/v1", "time": format_time(NIGHT + MINUTE)})

    assert (problem.rule, problem.severity) == (Rule.DEPRECATED_API, Severity.INFO)
    assert problem.sentence.startswith("Helm last wrote it as batch/v1beta1.")
    assert not find_problems(objects, NIGHT + HOUR).values()
