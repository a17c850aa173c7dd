"""Jobs that fail, get no pod or do not end."""

from datetime import datetime, timedelta

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    Objects,
    assert_problem_begins,
    copy_objects,
    find_problems,
    format_time,
    make_event,
)
from rigs.clusters.virtual_cluster import VirtualCluster
from rigs.samples.jobs import NIGHT, make_complete_condition, make_failed_condition, make_job

from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json

DAY = timedelta(days=1)


@pytest.fixture
def objects() -> Objects:
    return copy_objects(VirtualCluster().store)


def test_a_failed_job_counts_at_once_and_is_a_remark_after_a_day(objects: Objects) -> None:
    objects["jobs"] = [make_job("migrate", NIGHT, make_failed_condition(NIGHT + MINUTE))]

    problem = assert_problem_begins(objects, Rule.JOB_FAILED, NIGHT + MINUTE)

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "job/migrate")
    assert problem.sentence == "Job migrate failed: Job has reached the specified backoff limit."
    assert problem.line == "show job/migrate --cluster lab -n shop"
    assert find_problems(objects, NIGHT + MINUTE + DAY)[Rule.JOB_FAILED].severity is Severity.INFO


def test_a_job_that_runs_for_half_a_day_is_a_remark(objects: Objects) -> None:
    objects["jobs"] = [make_job("train", NIGHT, active=1)]

    assert assert_problem_begins(objects, Rule.JOB_RUNS_LONG, NIGHT + 12 * HOUR).severity is Severity.INFO
    objects["jobs"][0]["spec"]["suspend"] = True
    assert not find_problems(objects, NIGHT + DAY)


def make_operator_job(name: str, made: datetime, *conditions: Json) -> Json:
    job = make_job(name, made, *conditions)
    owner = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledJob", "name": "import", "controller": True}
    job["metadata"]["ownerReferences"] = [owner]
    return job


def test_an_operators_failed_job_is_named_by_its_owner_until_a_later_one_succeeds(objects: Objects) -> None:
    objects["jobs"] = [
        make_operator_job("import-a", NIGHT, make_failed_condition(NIGHT + MINUTE)),
        make_operator_job("import-b", NIGHT + 2 * MINUTE),
    ]

    problem = find_problems(objects, NIGHT + HOUR)[Rule.JOB_FAILED]
    objects["jobs"][1]["status"]["conditions"] = [make_complete_condition(NIGHT + 3 * MINUTE)]

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "scaledjob/import")
    assert problem.sentence.startswith("Job import-a failed")
    assert not find_problems(objects, NIGHT + HOUR)


def test_a_job_whose_pods_are_refused_counts_after_five_minutes(objects: Objects) -> None:
    job = {"kind": "Job", **make_job("migrate", NIGHT)}
    objects["jobs"] = [job]
    objects["events"] = [make_event(job, "FailedCreate", 'serviceaccount "db" not found', format_time(NIGHT))]

    problem = assert_problem_begins(objects, Rule.PODS_REFUSED, NIGHT + 5 * MINUTE)
    job["status"]["active"] = 1

    assert problem.sentence == 'Job migrate cannot start: serviceaccount "db" not found.'
    assert not find_problems(objects, NIGHT + HOUR)


@pytest.mark.parametrize(
    ("failed", "complete", "minutes", "is_open"),
    [
        ("migrate-12", "migrate-13", 5, False),
        ("migrate-x7kqz", "migrate-bcd4f", 5, False),
        ("shard-1", "shard-2", 0, True),
        ("import-users", "import-stock", 5, True),
    ],
)
def test_a_failed_job_is_made_good_by_a_later_run_of_the_same_task(
    objects: Objects, failed: str, complete: str, minutes: int, *, is_open: bool
) -> None:
    objects["jobs"] = [
        make_job(failed, NIGHT, make_failed_condition(NIGHT + MINUTE)),
        make_job(complete, NIGHT + minutes * MINUTE, make_complete_condition(NIGHT + 9 * MINUTE)),
    ]

    assert bool(find_problems(objects, NIGHT + HOUR)) is is_open
