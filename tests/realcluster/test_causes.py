"""Causes in the words of the real API server, its controllers and its scheduler: they are read, and told once."""

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.real import DEV, RealCluster, eventually
from rigs.oracle.manifests import make_workload

pytestmark = pytest.mark.real


async def create_quota(dev: RealCluster, space: str, **hard: str) -> None:
    """Create a quota, and wait until the server has counted it."""
    manifest = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "compute", "namespace": space}}
    await dev.api.create({**manifest, "spec": {"hard": hard}})

    async def is_counted() -> bool:
        return bool((await dev.api.get("resourcequotas", space, "compute"))["status"].get("used"))

    await eventually(is_counted)


async def test_a_full_quota_is_one_cause_and_one_event(dev: RealCluster, web_namespace: str, bot: Bot) -> None:
    await create_quota(dev, web_namespace, pods="3")
    at = f"-n {web_namespace} --cluster {DEV}"

    answer = await bot.says(f"scale web 5 {at}")
    events = await bot.says(f"events web --warnings {at}")

    assert "is stuck: quota is full" in answer.reply.headline
    assert (
        "allows no more pods: exceeded quota: compute, requested: pods=1, used: pods=3, limited: pods=3." in answer.text
    )
    assert events.text.count("FailedCreate") == 1


async def test_a_quota_that_asks_for_limits_is_not_called_full(dev: RealCluster, web_namespace: str, bot: Bot) -> None:
    await create_quota(dev, web_namespace, **{"limits.cpu": "10"})

    answer = await bot.says(f"scale web 5 -n {web_namespace} --cluster {DEV}")

    assert "is stuck: resources are not set" in answer.reply.headline
    assert "must specify limits.cpu for: web" in answer.text


async def test_a_pod_behind_a_scheduling_gate_names_it(dev: RealCluster, bot: Bot) -> None:
    space = await dev.namespace()
    manifest = make_workload("deploy", replicas=1)
    manifest["metadata"]["namespace"] = space
    manifest["spec"]["template"]["spec"]["schedulingGates"] = [{"name": "example.com/queue"}]
    await dev.api.create(manifest)
    at = f"-n {space} --cluster {DEV}"

    async def is_reported() -> bool:
        return "the scheduling gate `example.com/queue` holds it back" in (await bot.says(f"status web {at}")).text

    await eventually(is_reported)
    assert "it is held back by example.com/queue" in (await bot.says(f"logs web {at}")).reply.headline
    assert "1 SchedulingGated" in (await bot.says(f"pods web {at}")).reply.headline


async def test_scheduler_message_is_reduced_to_what_is_missing(dev: RealCluster, bot: Bot) -> None:
    space = await dev.namespace()
    manifest = make_workload("deploy", replicas=1)
    manifest["metadata"]["namespace"] = space
    manifest["spec"]["template"]["spec"]["nodeSelector"] = {"disk": "ssd"}
    await dev.api.create(manifest)

    async def is_reported() -> bool:
        text = (await bot.says(f"status web -n {space} --cluster {DEV}")).text
        return (
            "waits for a node: 0/2 nodes are available: 2 node(s) didn't match Pod's node affinity/selector.\n" in text
        )

    await eventually(is_reported)
