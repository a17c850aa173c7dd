"""`job run | suspend | resume`: a run of a CronJob is followed to its end, and its schedule stops and goes on."""

import pytest
from rigs.clusters.apiserver import eventually

from bot.demo import admission

CRON_JOBS, JOBS = "cronjobs.batch", "jobs.batch"


@pytest.fixture
def report_cron_job(world):
    """A CronJob that runs once a year."""

    def create(image: str = "report:v1", **more) -> None:
        pod = {"containers": [{"name": "report", "image": image}], "restartPolicy": "Never"}
        template = {
            "metadata": {"labels": {"app": "report"}},
            "spec": {"backoffLimit": 0, **more, "template": {"spec": pod}},
        }
        spec = {"schedule": "0 0 1 1 *", "jobTemplate": template}
        body = {"metadata": {"name": "report", "namespace": "shop"}, "spec": spec}
        admission.create(world.clusters["dev"].store, CRON_JOBS, {"apiVersion": "batch/v1", "kind": "CronJob", **body})

    return create


def read_suspend(world) -> object:
    return world.clusters["dev"].store.get(CRON_JOBS, "shop", "report")["spec"].get("suspend")


async def test_a_run_is_followed_until_it_has_completed(demo, report_cron_job) -> None:
    bot, world = demo
    report_cron_job()

    answer = await bot.says("job run report")

    [job] = world.clusters["dev"].store.list(JOBS, "shop")
    name = job["metadata"]["name"]
    assert answer.text.startswith(f"[good] dev/shop {name} completed")
    assert job["metadata"]["annotations"]["cronjob.kubernetes.io/instantiate"] == "manual"
    assert job["metadata"]["ownerReferences"][0]["name"] == "report"
    assert job["metadata"]["labels"]["app"] == "report"
    assert f"pod {name}-" in (await bot.says(f"logs job/{name}")).text


async def test_a_run_that_fails_says_how_it_ended(demo, report_cron_job) -> None:
    bot, _ = demo
    report_cron_job("report:crash")

    assert "failed: exit code 1" in (await bot.says("job run report")).text


@pytest.mark.parametrize(("image", "says"), [("report:v1", " completed"), ("report:crash", " failed: ")])
@pytest.mark.forbidden("watch *")
async def test_without_the_right_to_watch_the_events_tell_how_a_deleted_run_ended(
    demo, report_cron_job, image, says
) -> None:
    bot, world = demo
    store, roles = world.clusters["dev"].store, "clusterroles.rbac.authorization.k8s.io"
    for role in store.list(roles):
        rules = [
            {**rule, "verbs": [verb for verb in rule["verbs"] if verb != "watch"]} for rule in role.get("rules") or ()
        ]
        store.update(roles, {**role, "rules": rules})
    report_cron_job(image, ttlSecondsAfterFinished=0)

    assert says in (await bot.says("job run report")).reply.headline
    assert "watch" not in (await bot.says("can job run")).text


async def test_a_run_that_is_deleted_before_its_end_gets_no_verdict(demo, report_cron_job) -> None:
    bot, world = demo
    report_cron_job("report:bad")
    answer = await bot.says("job run report")
    [job] = world.clusters["dev"].store.list(JOBS, "shop")

    deleted = await bot.says(f"delete job/{job['metadata']['name']}")
    await bot.clicks("Confirm")

    assert "A run is active: it is stopped." in deleted.text
    await eventually(lambda: "was deleted before I saw it end" in answer.text)


async def test_a_schedule_is_suspended_and_resumed(demo, report_cron_job) -> None:
    bot, world = demo
    report_cron_job()

    stopped = await bot.says("job suspend report")
    was = read_suspend(world)
    resumed = await bot.clicks("Undo")

    assert "report is suspended: it does not run on its schedule" in stopped.text
    assert was is True
    assert "report runs at `0 0 1 1 *` again" in resumed.text
    assert read_suspend(world) is False


async def test_a_wrong_name_is_answered_with_the_right_one(demo, report_cron_job) -> None:
    bot, _ = demo
    report_cron_job()

    assert "Did you mean `report`?" in (await bot.says("job run reprot")).text
