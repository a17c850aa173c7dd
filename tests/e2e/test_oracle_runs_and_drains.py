"""Hard cases of `job run` and `drain`, on the embedded and the real cluster."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_deployment
from rigs.clusters.both_clusters import serve_cluster
from rigs.clusters.real import LONE, eventually
from rigs.oracle.kubectl import needs_kubectl

from bot.core.json_values import get_path
from bot.core.policy.rules import ClusterRule, Environment
from bot.core.reply import Diff
from bot.demo.policy import build_demo_policy

pytestmark = needs_kubectl

UNGATED_POLICY = replace(build_demo_policy(), gates=())


@pytest.fixture(params=("embedded", pytest.param("real", marks=pytest.mark.real)))
async def served(request, tmp_path):
    async with serve_cluster(request.param, tmp_path, UNGATED_POLICY) as made:
        yield made


async def create_cron_job(served, image="report:v1", cron=None, job=None):
    namespace = await served.namespace()
    pod = {"spec": {"restartPolicy": "Never", "containers": [{"name": "x", "image": image}]}}
    template = {"spec": {"backoffLimit": 0, "template": pod, **(job or {})}}
    spec = {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": template, **(cron or {})}
    metadata = {"name": "tidy", "namespace": namespace}
    await served.api.create({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": metadata, "spec": spec})
    return namespace


@pytest.mark.parametrize(("image", "verdict"), [("report:v1", " completed"), ("report:crash", " failed: ")])
@pytest.mark.parametrize(
    "settings",
    [{"cron": {"successfulJobsHistoryLimit": 0, "failedJobsHistoryLimit": 0}}, {"job": {"ttlSecondsAfterFinished": 0}}],
    ids=["history", "ttl"],
)
async def test_a_job_that_is_deleted_as_it_ends_gets_its_verdict(served, settings, image, verdict):
    namespace = await create_cron_job(served, image, **settings)

    answer = await served.bot.says(f"job run tidy -n {namespace}")

    assert verdict in answer.reply.headline
    assert "Logs" not in [button.label for button in answer.reply.buttons()]

    async def deleted():
        return not await served.api.list("jobs.batch", namespace)

    await eventually(deleted, within=60)


async def test_a_job_whose_pod_a_quota_refuses_names_the_quota_and_completes_without_it(served):
    namespace = await create_cron_job(served)
    quota = {"metadata": {"name": "none", "namespace": namespace}, "spec": {"hard": {"pods": "0"}}}
    await served.api.create({"apiVersion": "v1", "kind": "ResourceQuota", **quota})

    async def is_quota_active():
        return bool(get_path(await served.api.get("resourcequotas", namespace, "none"), "status.hard"))

    await eventually(is_quota_active, within=60)

    answer = await served.bot.says(f"job run tidy -n {namespace}")

    assert "does not start: the API server refuses its pod: exceeded quota: none" in answer.reply.headline
    await served.api.delete("resourcequotas", namespace, "none")

    async def completed():
        return " completed" in answer.reply.headline

    await eventually(completed, within=60)


async def test_a_job_shows_what_its_cronjob_asks_for_and_the_defaults_behind_a_button(served):
    namespace = await create_cron_job(served)

    answer = await served.bot.says(f"job run tidy -n {namespace}")
    full = await served.bot.clicks("Show defaults")

    [diff] = [part for part in answer.reply.parts if isinstance(part, Diff)]
    diff_lines = {line.strip(" -") for _, line in diff.lines}
    asked = {"backoffLimit: 0", "name: x", "image: report:v1", "restartPolicy: Never"}
    assert diff_lines == {*asked, "spec:", "template:", "containers:"}
    assert "terminationMessagePath: /dev/termination-log" in full.text


@pytest.mark.parametrize("pinned", [False, True], ids=["toleration", "nodeName"])
@pytest.mark.parametrize(
    "kind", ["embedded", pytest.param("real", marks=[pytest.mark.real, pytest.mark.xdist_group(LONE)])]
)
async def test_a_drain_evicts_a_pod_that_comes_back_once_as_kubectl_does(kind, pinned, tmp_path):
    policy = replace(UNGATED_POLICY, clusters=(*UNGATED_POLICY.clusters, ClusterRule(LONE, Environment.DEVELOPMENT)))
    async with serve_cluster(kind, tmp_path, policy, LONE) as served:
        namespace, node, sticky = await served.namespace(), f"{served.cluster}-worker-1", make_deployment("sticky", 1)
        sticky["metadata"]["namespace"] = namespace
        tolerant = {"nodeSelector": {"kubernetes.io/hostname": node}, "tolerations": [{"operator": "Exists"}]}
        sticky["spec"]["template"]["spec"] |= {"nodeName": node} if pinned else tolerant
        await served.api.create(sticky)

        async def wait_for_pod():
            async def runs():
                return [get_path(pod, "status.phase") for pod in await served.api.list("pods", namespace)] == [
                    "Running"
                ]

            await eventually(runs, within=60)
            return (await served.api.list("pods", namespace))[0]["metadata"]["name"]

        first = await wait_for_pod()
        await served.kubectl.run(f"drain {node} --ignore-daemonsets")
        second = await wait_for_pod()
        answer = await served.bot.says(f"drain {node} on {served.cluster}")
        third = await wait_for_pod()
        await served.api.delete("namespaces", "", namespace)
        await served.kubectl.run(f"uncordon {node}")

        assert len({first, second, third}) == 3
        assert answer.reply.headline == f"{node} is not empty: 1 pod evicted, but 1 pod came back."
        assert (
            f"{namespace}/{third}: {'was assigned to this node' if pinned else 'tolerates the cordon'}" in answer.text
        )
