"""`undo` of apps that nobody has changed yet: only what can go back is offered, and the next step is one that helps."""

import copy

import pytest
from rigs.bots.chat import Bot, get_labels
from rigs.clusters.apiserver import eventually

from bot.demo import admission
from bot.demo.clusters import DemoClusters
from bot.demo.objects import Json

PARTS = ("redis-leader", "redis-follower")


def make_redis_workload(name: str, **spec: object) -> Json:
    """A workload of the app redis, told apart from the others by its role."""
    marks = {"app": "redis", "role": name}
    template = {"metadata": {"labels": marks}, "spec": {"containers": [{"name": name, "image": f"{name}:v1"}]}}
    return {
        "metadata": {"name": name, "namespace": "shop", "labels": marks},
        "spec": {"selector": {"matchLabels": marks}, "template": template, **spec},
    }


@pytest.fixture
async def redis(bot: Bot, world: DemoClusters) -> Bot:
    store = world.clusters["dev"].store
    for name in PARTS:
        admission.create(store, "deployments.apps", make_redis_workload(name))
    await eventually(
        lambda: all(
            store.get("deployments.apps", "shop", name).get("status", {}).get("readyReplicas") for name in PARTS
        )
    )
    return bot


async def change_image_externally(world: DemoClusters, name: str, tag: str = "v2") -> None:
    store = world.clusters["dev"].store
    now = copy.deepcopy(store.get("deployments.apps", "shop", name))
    now["spec"]["template"]["spec"]["containers"][0]["image"] = f"{name}:{tag}"
    admission.update(store, "deployments.apps", now)
    await eventually(lambda: store.get("deployments.apps", "shop", name)["status"].get("observedGeneration", 0) > 1)


def count_old_pods(world: DemoClusters, name: str) -> int:
    status = world.clusters["dev"].store.get("deployments.apps", "shop", name)["status"]
    return status["replicas"] - status.get("updatedReplicas", 0)


async def test_workloads_without_an_earlier_version_are_not_offered(redis: Bot) -> None:
    answer = await redis.says("undo redis")

    assert answer.reply.headline == "redis cannot go back: its 2 workloads have no earlier version."
    assert get_labels(answer.reply.buttons()) == []


async def test_the_only_workload_with_an_earlier_version_goes_back(redis: Bot, world: DemoClusters) -> None:
    await change_image_externally(world, "redis-leader")

    answer = await redis.says("undo redis")

    assert answer.reply.headline.startswith("deploy/redis-leader runs v1 again")
    images = [
        world.clusters["dev"].store.get("deployments.apps", "shop", name)["spec"]["template"]["spec"]["containers"][0]
        for name in PARTS
    ]
    assert [image["image"] for image in images] == ["redis-leader:v1", "redis-follower:v1"]


async def test_both_changed_workloads_are_offered(redis: Bot, world: DemoClusters) -> None:
    for name in PARTS:
        await change_image_externally(world, name)
    await eventually(lambda: not any(count_old_pods(world, name) for name in PARTS))

    answer = await redis.says("undo redis")

    assert get_labels(answer.reply.buttons()) == ["deploy/redis-follower", "deploy/redis-leader"]
    assert (await redis.clicks("deploy/redis-leader")).reply.headline.startswith("deploy/redis-leader runs v1 again")


async def test_undo_takes_back_all_workloads_that_another_tool_left_stuck(redis: Bot, world: DemoClusters) -> None:
    for name in PARTS:
        await change_image_externally(world, name, "v-bad")

    answer = await redis.says("undo redis")

    assert answer.reply.headline.startswith("redis runs v1 again")
    assert [count_old_pods(world, name) for name in PARTS] == [0, 0]
