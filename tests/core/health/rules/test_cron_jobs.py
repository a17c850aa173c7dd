"""CronJobs with failed, missed, endless and suspended runs."""

from datetime import UTC, datetime, timedelta

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    SECOND,
    Objects,
    assert_problem_begins,
    build_snapshot,
    copy_objects,
    find_problems,
    format_time,
    make_condition,
    make_event,
)
from rigs.clusters.virtual_cluster import VirtualCluster
from rigs.samples.jobs import NIGHT, make_complete_condition, make_cron_job, make_failed_condition, make_job

from bot.core.alerts.observation import observe
from bot.core.health.assess import assess_cluster
from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json

DAY = timedelta(days=1)


@pytest.fixture
def objects() -> Objects:
    return copy_objects(VirtualCluster().store)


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

    problem = find_problems(objects, NIGHT + HOUR)[Rule.JOB_FAILED]

    assert (problem.severity, problem.since) == (Severity.CRITICAL, NIGHT - 2 * DAY)
    assert problem.sentence.endswith("backoff limit. CronJob backup last succeeded 3 d ago.")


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


def test_a_suspended_cron_job_neither_fails_nor_misses_its_runs_and_is_a_remark_after_a_day(objects: Objects) -> None:
    objects["jobs"] = [make_job("backup-1", NIGHT, make_failed_condition(NIGHT + MINUTE), owner="backup")]
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - DAY, spec={"suspend": True})]

    assert [problem.title for problem in find_problems(objects, NIGHT + 2 * MINUTE).values()] == [
        "is suspended after a failed run"
    ]
    objects["jobs"] = []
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


NO_HISTORY = {"failedJobsHistoryLimit": 0}
EVERY_FIVE_MINUTES = {"schedule": "*/5 * * * *", "concurrencyPolicy": "Forbid"}


def make_job_template(**spec: int) -> Json:
    return {"jobTemplate": {"spec": spec}}


def record_edit(cron_job: Json, at: datetime, field: str) -> None:
    entry = {"manager": "kubectl-patch", "time": format_time(at), "fieldsV1": {"f:spec": {f"f:{field}": {}}}}
    cron_job["metadata"]["managedFields"] = [entry]


@pytest.mark.parametrize(("days", "severity"), [(1, Severity.WARNING), (2, Severity.WARNING), (9, Severity.CRITICAL)])
def test_a_cron_job_fails_although_its_jobs_are_removed(objects: Objects, days: int, severity: Severity) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - days * DAY + MINUTE, spec=NO_HISTORY)]

    problem = find_problems(objects, NIGHT + 5 * HOUR)[Rule.JOB_FAILED]

    assert (problem.severity, problem.since) == (severity, NIGHT - (days - 1) * DAY)
    assert problem.sentence.startswith("CronJob backup last succeeded ")
    assert problem.sentence.endswith(" ago. No failed Job is left to tell why.")


@pytest.mark.parametrize("spec", [NO_HISTORY, make_job_template(ttlSecondsAfterFinished=60)])
def test_a_cron_job_stays_failed_while_its_next_run_is_active(objects: Objects, spec: Json) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - 2 * DAY + MINUTE, spec=spec, active=1)]

    assert find_problems(objects, NIGHT + MINUTE).keys() == {Rule.JOB_FAILED}


def test_a_cron_job_that_never_succeeded_counts_once_its_first_run_has_ended(objects: Objects) -> None:
    cron_job = make_cron_job(NIGHT, None, spec=NO_HISTORY, active=1)
    cron_job["metadata"]["creationTimestamp"] = format_time(NIGHT - HOUR)
    objects["cronjobs"] = [cron_job]
    assert not find_problems(objects, NIGHT + MINUTE)

    cron_job["status"]["active"] = []

    problem = find_problems(objects, NIGHT + MINUTE)[Rule.JOB_FAILED]
    assert problem.sentence.startswith("CronJob backup has never succeeded.")


def test_a_new_cron_job_is_quiet_until_its_first_run_is_late(objects: Objects) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, None) | {"status": {}}]
    objects["cronjobs"][0]["metadata"]["creationTimestamp"] = format_time(NIGHT + HOUR)

    assert not find_problems(objects, NIGHT + DAY)
    assert_problem_begins(objects, Rule.CRON_JOB_MISSED, NIGHT + DAY + 5 * MINUTE)


def test_a_job_that_is_removed_at_once_counts_from_its_third_run_without_a_success(objects: Objects) -> None:
    spec = make_job_template(ttlSecondsAfterFinished=0)
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - 2 * DAY + MINUTE, spec=spec)]
    assert not find_problems(objects, NIGHT + HOUR)

    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - 3 * DAY + MINUTE, spec=spec)]

    assert "a success can go unrecorded" in find_problems(objects, NIGHT + HOUR)[Rule.JOB_FAILED].sentence


@pytest.mark.parametrize("spec", [NO_HISTORY, {"concurrencyPolicy": "Replace"}, {"concurrencyPolicy": "Forbid"}])
def test_the_first_run_after_a_suspension_is_no_failure(objects: Objects, spec: Json) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - 9 * DAY, spec=spec, active=1)]
    record_edit(objects["cronjobs"][0], NIGHT + HOUR, "suspend")

    assert not find_problems(objects, NIGHT + 2 * HOUR)


@pytest.mark.parametrize("field", ["suspend", "schedule"])
def test_a_run_that_was_due_before_an_edit_is_not_missed(objects: Objects, field: str) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + MINUTE, spec={"startingDeadlineSeconds": 60})]
    record_edit(objects["cronjobs"][0], NIGHT + 9 * DAY + HOUR, field)

    assert_problem_begins(objects, Rule.CRON_JOB_MISSED, NIGHT + 10 * DAY + 5 * MINUTE)


def test_a_missed_run_has_the_controllers_reason(objects: Objects) -> None:
    cron_job = {"kind": "CronJob", **make_cron_job(NIGHT, NIGHT + MINUTE)}
    objects["cronjobs"] = [cron_job]
    objects["events"] = [make_event(cron_job, "FailedCreate", "exceeded quota: jobs", format_time(NIGHT + DAY))]

    problem = find_problems(objects, NIGHT + DAY + HOUR)[Rule.CRON_JOB_MISSED]

    assert problem.sentence.endswith("was due: exceeded quota: jobs.")


def test_a_run_that_blocks_the_next_ones_counts_an_hour_after_the_first_is_skipped(objects: Objects) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - MINUTE, spec=EVERY_FIVE_MINUTES, active=1)]
    objects["jobs"] = [make_job("backup-0", NIGHT, owner="backup", active=1)]

    problem = assert_problem_begins(objects, Rule.CRON_JOB_STUCK, NIGHT + 65 * MINUTE)

    assert (problem.severity, problem.command) == (Severity.CRITICAL, "show job/backup-0")
    assert "has not ended. No other run starts until it does." in problem.sentence


def test_a_run_may_take_twice_as_long_as_the_last_good_one_or_until_its_deadline(objects: Objects) -> None:
    good = make_job("backup-9", NIGHT - 3 * HOUR, make_complete_condition(NIGHT), owner="backup")
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT, spec=EVERY_FIVE_MINUTES, active=1)]
    objects["jobs"] = [good, make_job("backup-0", NIGHT, owner="backup", active=1)]
    assert_problem_begins(objects, Rule.CRON_JOB_STUCK, NIGHT + 7 * HOUR)

    objects["cronjobs"][0]["spec"] |= make_job_template(activeDeadlineSeconds=8 * 3600)

    assert_problem_begins(objects, Rule.CRON_JOB_STUCK, NIGHT + 9 * HOUR)


def test_a_run_that_was_skipped_for_a_long_one_is_not_missed(objects: Objects) -> None:
    spec = {"schedule": "0 * * * *", "concurrencyPolicy": "Forbid", "startingDeadlineSeconds": 60}
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + 70 * MINUTE, spec=spec)]

    assert_problem_begins(objects, Rule.CRON_JOB_MISSED, NIGHT + 2 * HOUR + 5 * MINUTE)


@pytest.mark.parametrize(("hours", "rules"), [(1, set()), (2, set()), (3, {Rule.CRON_JOB_STUCK})])
def test_runs_that_replace_each_other_count_from_the_second(objects: Objects, hours: int, rules: set[Rule]) -> None:
    spec = {"schedule": "@hourly", "concurrencyPolicy": "Replace"}
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT - hours * HOUR + MINUTE, spec=spec, active=1)]

    assert find_problems(objects, NIGHT + MINUTE).keys() == rules


@pytest.mark.parametrize(("succeeded", "rules"), [(NIGHT - 4 * HOUR, {Rule.CRON_JOB_STUCK}), (NIGHT, set())])
def test_overlapping_runs_count_only_if_none_succeeds(objects: Objects, succeeded: datetime, rules: set[Rule]) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, succeeded, spec={"schedule": "@hourly"}, active=4)]
    objects["jobs"] = [make_job(f"backup-{age}", NIGHT - age * HOUR, owner="backup", active=1) for age in range(4)]

    assert find_problems(objects, NIGHT + MINUTE).keys() == rules


def test_a_frequent_cron_job_that_works_has_no_pending_warning(objects: Objects) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + MINUTE, spec={"schedule": "*/2 * * * *"})]
    objects["jobs"] = [make_job("backup-1", NIGHT - HOUR, make_failed_condition(NIGHT - HOUR), owner="backup")]

    assessment = assess_cluster(build_snapshot(objects), NIGHT + 2 * MINUTE + 10 * SECOND)

    assert (assessment.problems, assessment.pending) == ((), ())


def test_the_starting_pod_of_a_run_keeps_no_incident_open_for_two_minutes(objects: Objects) -> None:
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "backup-1", "controller": True}
    job = make_job("backup-1", NIGHT, owner="backup", active=1)
    metadata = job["metadata"] | {"name": "backup-1-x", "uid": "x", "ownerReferences": [owner]}
    objects["cronjobs"], objects["jobs"] = [make_cron_job(NIGHT, NIGHT - HOUR, active=1)], [job]
    objects["pods"] = [{"metadata": metadata, "spec": {"nodeName": "lab-worker-1"}, "status": {"phase": "Pending"}}]

    early, late = (observe(build_snapshot(objects), NIGHT + minutes * MINUTE).pending for minutes in (1, 3))

    assert (early, [subject.label for subject in late]) == (frozenset(), ["cronjob/backup"])


def test_a_manual_run_of_a_suspended_cron_job_can_fail(objects: Objects) -> None:
    job = make_job("backup-now", NIGHT + HOUR, make_failed_condition(NIGHT + HOUR), owner="backup")
    job["metadata"]["annotations"] = {"cronjob.kubernetes.io/instantiate": "manual"}
    objects["cronjobs"], objects["jobs"] = [make_cron_job(NIGHT, NIGHT, spec={"suspend": True})], [job]

    assert find_problems(objects, NIGHT + 2 * HOUR)[Rule.JOB_FAILED].severity is Severity.WARNING


SPRING = datetime(2027, 3, 27, 1, 30, tzinfo=UTC)  # 02:30 in Berlin, on the day before that time is left out


@pytest.mark.parametrize(
    ("spec", "last_run", "due"),
    [
        ({"schedule": "30 2 * * *", "timeZone": "Europe/Berlin"}, SPRING, SPRING + 2 * DAY - HOUR),
        ({"schedule": "CRON_TZ=Asia/Tokyo 0 11 * * *"}, NIGHT, NIGHT + DAY),
        ({"schedule": "0 2 * * MON-FRI"}, NIGHT + 4 * DAY, NIGHT + 7 * DAY),
        ({"schedule": "0 10 * * *"}, NIGHT, NIGHT + DAY + HOUR),
        ({"startingDeadlineSeconds": 2**62}, NIGHT, NIGHT + DAY + 55 * MINUTE),
    ],
    ids=["clock change", "zone in the schedule", "weekend", "controller in UTC+8", "endless deadline"],
)
def test_a_run_is_due_when_the_controller_would_start_it(
    objects: Objects, spec: Json, last_run: datetime, due: datetime
) -> None:
    objects["cronjobs"] = [make_cron_job(last_run, last_run + MINUTE, spec=spec)]

    assert_problem_begins(objects, Rule.CRON_JOB_MISSED, due + 5 * MINUTE)


@pytest.mark.parametrize("spec", [{"schedule": "0 0 31 2 *"}, {"schedule": "soon"}])
def test_a_schedule_that_is_never_due_misses_nothing(objects: Objects, spec: Json) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + MINUTE, spec=spec)]

    assert not find_problems(objects, NIGHT + 9 * DAY)


@pytest.mark.parametrize("spec", [{"timeZone": "Mars/Base"}, {"schedule": "TZ=Mars/Base 0 2 * * *"}])
def test_a_run_in_an_unknown_zone_is_missed_once_it_was_due_in_every_zone(objects: Objects, spec: Json) -> None:
    objects["cronjobs"] = [make_cron_job(NIGHT, NIGHT + MINUTE, spec=spec)]

    assert_problem_begins(objects, Rule.CRON_JOB_MISSED, NIGHT + DAY + 12 * HOUR + 5 * MINUTE)


def test_a_zone_that_the_controller_refuses_is_named_with_the_first_missed_run(objects: Objects) -> None:
    cron_job = make_cron_job(NIGHT, NIGHT + MINUTE, spec={"timeZone": "Mars/Base"})
    objects["cronjobs"] = [cron_job]
    objects["events"] = [
        make_event({**cron_job, "kind": "CronJob"}, "UnknownTimeZone", "unknown time zone", format_time(NIGHT + HOUR))
    ]

    problem = assert_problem_begins(objects, Rule.CRON_JOB_MISSED, NIGHT + DAY + 5 * MINUTE)

    assert problem.sentence.endswith("was due: unknown time zone.")
