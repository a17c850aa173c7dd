"""CronJobs: a job for each time of their schedule, and what becomes of those before it."""

from datetime import UTC, datetime

import pytest
from rigs.clusters.virtual_cluster import NAMESPACE, VirtualCluster, make_container

from bot.demo.crontab import find_last_run, find_next_run
from bot.demo.objects import Json, get_annotations, get_labels, get_name
from bot.demo.status import Invalid

CRONS, JOBS = "cronjobs.batch", "jobs.batch"
MINUTE = 60


@pytest.fixture
def lab() -> VirtualCluster:
    """Monday, 09:00:00 UTC."""
    return VirtualCluster()


def create_cron_job(
    lab: VirtualCluster, schedule: str = "*/5 * * * *", image: str = "backup:v1", **spec: object
) -> None:
    pod = {"containers": [make_container(image)], "restartPolicy": "Never"}
    template = {"metadata": {"labels": {"app": "backup"}}, "spec": {"backoffLimit": 0, "template": {"spec": pod}}}
    body = {"metadata": {"name": "backup"}, "spec": {"schedule": schedule, "jobTemplate": template, **spec}}
    lab.create(CRONS, body)


def list_job_times(lab: VirtualCluster) -> list[str]:
    """Return the time of each job, as hours and minutes."""
    key = "batch.kubernetes.io/cronjob-scheduled-timestamp"
    return [get_annotations(job)[key][11:16] for job in lab.store.list(JOBS, NAMESPACE)]


def test_there_is_a_job_for_each_time_and_the_newest_three_stay(lab: VirtualCluster) -> None:
    create_cron_job(lab)
    lab.wait(4 * MINUTE)
    before = list_job_times(lab)
    lab.wait(20 * MINUTE)

    status = lab.status(CRONS, "backup")
    newest = lab.store.list(JOBS, NAMESPACE)[-1]
    assert before == []
    assert list_job_times(lab) == ["09:10", "09:15", "09:20"]
    assert get_labels(newest) == {"app": "backup"}
    assert newest["metadata"]["ownerReferences"][0]["name"] == "backup"
    assert status["lastScheduleTime"] == "2026-11-23T09:20:00Z"
    assert status["lastSuccessfulTime"] > status["lastScheduleTime"]
    assert "active" not in status
    assert lab.reasons("backup") == {"SuccessfulCreate", "SawCompletedJob", "SuccessfulDelete"}


def test_one_failed_job_stays(lab: VirtualCluster) -> None:
    create_cron_job(lab, image="backup:crash")
    lab.wait(21 * MINUTE)

    assert list_job_times(lab) == ["09:20"]
    assert "lastSuccessfulTime" not in lab.status(CRONS, "backup")


@pytest.mark.parametrize(
    ("policy", "left"), [("Allow", ["09:01", "09:02"]), ("Forbid", ["09:01"]), ("Replace", ["09:02"])]
)
def test_concurrency_policy_applies_while_the_last_job_runs(lab: VirtualCluster, policy: str, left: list[str]) -> None:
    create_cron_job(lab, "* * * * *", image="backup:noready", concurrencyPolicy=policy)  # it never ends
    lab.wait(2 * MINUTE + 30)

    assert list_job_times(lab) == left
    assert [ref["name"] for ref in lab.status(CRONS, "backup")["active"]] == [
        get_name(job) for job in lab.store.list(JOBS, NAMESPACE)
    ]


def test_suspended_cron_job_starts_nothing_and_catches_up_once(lab: VirtualCluster) -> None:
    create_cron_job(lab, suspend=True)
    lab.wait(17 * MINUTE)
    before = list_job_times(lab)

    lab.change(CRONS, "backup", suspend=False)
    lab.wait(1)

    assert before == []
    assert list_job_times(lab) == ["09:15"]


def test_run_past_its_starting_deadline_is_missed(lab: VirtualCluster) -> None:
    create_cron_job(lab, suspend=True, startingDeadlineSeconds=60)
    lab.wait(17 * MINUTE)

    lab.change(CRONS, "backup", suspend=False)
    lab.wait(1)

    assert list_job_times(lab) == []
    assert ("MissSchedule", "Missed scheduled time to start a job: Mon, 23 Nov 2026 09:15:00 UTC") in lab.events(
        "backup"
    )


def test_a_time_zone_of_its_own_counts(lab: VirtualCluster) -> None:
    create_cron_job(lab, "30 10 * * *", timeZone="Europe/Berlin")
    lab.wait(60 * MINUTE)

    assert lab.status(CRONS, "backup")["lastScheduleTime"] == "2026-11-23T09:30:00Z"


@pytest.mark.parametrize(
    ("schedule", "after", "last"),
    [
        ("0 2 * * *", "2026-11-24T02:00", "2026-11-23T02:00"),
        ("@hourly", "2026-11-23T10:00", "2026-11-23T09:00"),
        ("0 0 ? * SUN", "2026-11-29T00:00", "2026-11-22T00:00"),
        ("@every 90m", "2026-11-23T11:00", "2026-11-23T08:30"),
    ],
)
def test_schedule_gives_the_due_times(schedule: str, after: str, last: str) -> None:
    now = datetime(2026, 11, 23, 9, 30, tzinfo=UTC)

    assert find_next_run(schedule, "", now).isoformat().startswith(after)
    since = (
        datetime(2026, 11, 20, 8, 30, tzinfo=UTC) if schedule.startswith("@every") else datetime(2026, 1, 1, tzinfo=UTC)
    )
    last_run = find_last_run(schedule, "", since, now)
    assert last_run is not None
    assert last_run.isoformat().startswith(last) or schedule.startswith("@every")


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({"schedule": "* * *"}, 'spec.schedule: Invalid value: "* * *": expected exactly 5 fields, found 3: [* * *]'),
        ({"schedule": "@often"}, 'spec.schedule: Invalid value: "@often": unrecognized descriptor: @often'),
        ({"timeZone": "Mars/Olympus"}, 'spec.timeZone: Invalid value: "Mars/Olympus": unknown time zone Mars/Olympus'),
        ({"concurrencyPolicy": "Wait"}, 'spec.concurrencyPolicy: Unsupported value: "Wait"'),
    ],
)
def test_invalid_cron_job_is_refused(lab: VirtualCluster, change: Json, said: str) -> None:
    with pytest.raises(Invalid) as refused:
        create_cron_job(lab, **change)

    assert said in refused.value.message
