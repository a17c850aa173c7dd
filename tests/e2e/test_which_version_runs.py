"""Where the pods are not those of the version that was asked for, each command tells which version really runs."""

from collections.abc import AsyncIterator

import pytest
from rigs.bots.chat import Bot, get_labels
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually

from bot.demo import admission
from bot.demo.objects import Json
from bot.demo.store import ObjectStore

ON_DELETE = {"type": "OnDelete"}
PARTITION = {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}


def make_stateful_set(name: str, strategy: Json) -> Json:
    made = make_deployment(name)
    return {**made, "kind": "StatefulSet", "spec": {**made["spec"], "serviceName": name, "updateStrategy": strategy}}


def is_ready(store: ObjectStore, name: str) -> bool:
    return (store.get("statefulsets.apps", "shop", name).get("status") or {}).get("readyReplicas") == 3


@pytest.fixture
async def chat() -> AsyncIterator[tuple[Bot, ObjectStore]]:
    """The bot beside `graph`, whose pods change when they are deleted, and `queue`, of which only the last changes."""
    async with run_small_world() as world, run_whole_bot(world) as whole_bot:
        store = world.clusters["dev"].store
        for name, strategy in (("graph", ON_DELETE), ("queue", PARTITION)):
            admission.create(store, "statefulsets.apps", make_stateful_set(name, strategy))
        await eventually(lambda: is_ready(store, "graph") and is_ready(store, "queue"))
        yield whole_bot.bot, store


async def test_until_its_pods_are_deleted_the_old_version_runs(chat: tuple[Bot, ObjectStore]) -> None:
    bot, _ = chat

    deployed = await bot.says("deploy graph v2")
    card, versions, apps = await bot.says("graph"), await bot.says("versions graph"), await bot.says("apps")

    waits = "graph v2 waits: a pod takes the new version only when it is deleted (OnDelete), 0/3 have it"
    assert deployed.reply.headline == waits
    assert card.reply.headline == "graph is not fully updated: v2; v1 still serves 3/3."
    assert "sts/graph has the strategy OnDelete: a pod changes only when it is deleted." in card.text
    assert versions.reply.headline == "graph is set to v2, in dev/shop only; an older version still runs in 3 pods."
    assert "graph  v2  3/3  not fully updated" in apps.text


async def test_behind_a_partition_the_old_version_runs_on(chat: tuple[Bot, ObjectStore]) -> None:
    bot, _ = chat

    deployed = await bot.says("deploy queue v2")
    card, versions = await bot.says("queue"), await bot.says("versions queue")

    assert deployed.reply.headline == "queue v2 waits: 2 pods keep the version before (partition 2)"
    assert card.reply.headline == "queue is not fully updated: v2; v1 still serves 2/3."
    assert versions.reply.headline == "queue is set to v2, in dev/shop only; an older version still runs in 2 pods."


async def test_once_the_pods_are_deleted_the_new_version_runs(chat: tuple[Bot, ObjectStore]) -> None:
    bot, store = chat
    await bot.says("deploy graph v2")

    for number in range(3):
        store.delete("pods", "shop", f"graph-{number}")
    await eventually(lambda: store.get("statefulsets.apps", "shop", "graph")["status"].get("updatedReplicas") == 3)
    await eventually(lambda: is_ready(store, "graph"))

    assert (await bot.says("graph")).reply.headline == "graph is up: v2, 3/3 ready."
    assert (await bot.says("versions graph")).reply.headline == "graph runs v2, in dev/shop only."


async def test_previous_version_is_shown_as_running_while_a_bad_one_is_stuck() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole_bot:
        await whole_bot.bot.says("deploy myapp v-bad")

        versions, again = await whole_bot.bot.says("versions myapp"), await whole_bot.bot.says("deploy myapp v-bad")

    assert versions.reply.headline == "myapp is set to 2 versions: v-bad, v1; an older version still runs in 3 pods."
    assert again.reply.headline == "myapp is already set to v-bad; its rollout has not finished. Nothing was changed."
    assert get_labels(again.reply.buttons()) == ["Status"]
