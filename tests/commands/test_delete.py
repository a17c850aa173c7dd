"""`delete`: a pod comes back; what does not is dangerous, and says so before."""

from datetime import timedelta

import pytest
from rigs.bots.whole_bot import make_config_map, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually

from bot.demo import admission


def list_names(world, resource: str) -> set[str]:
    return {manifest["metadata"]["name"] for manifest in world.clusters["dev"].store.list(resource, "shop")}


async def test_a_deleted_pod_is_replaced_by_its_controller(demo) -> None:
    bot, world = demo
    pod = min(name for name in list_names(world, "pods") if name.startswith("myapp-"))

    answer = await bot.says(f"delete pod/{pod}")

    assert f"pod/{pod} is deleted" in answer.text
    assert "starts a new pod in its place." in answer.all_text


async def test_a_service_is_deleted_only_after_a_confirmation(demo) -> None:
    bot, world = demo

    asked = await bot.says("delete svc/myapp")
    there = "myapp" in list_names(world, "services")
    answer = await bot.clicks("Confirm")

    assert "There is no undo." in asked.text
    assert there
    assert "service/myapp is deleted" in answer.text
    assert "myapp" not in list_names(world, "services")


async def test_dependents_are_named_before_the_deletion(demo) -> None:
    bot, _ = demo

    claim, config_map = await bot.says("delete pvc/myapp-data"), await bot.says("delete cm/myapp-config")

    assert "The claim stays as long as a pod uses it; 3 pods did when requested." in claim.text
    assert "`deploy/myapp` reads it: new pods may not start." in config_map.text
    assert "- feature.beta-api=false" in config_map.text


async def test_an_app_alone_is_no_object(demo) -> None:
    bot, world = demo

    answer = await bot.says("delete myapp")

    assert "Which object of myapp?" in answer.text
    assert "deploy/myapp" in answer.text
    assert "myapp" in list_names(world, "deployments.apps")


@pytest.mark.parametrize("line", ["delete secret/myapp-secrets", "delete node/dev-worker-1", "delete ns/shop"])
async def test_secrets_and_what_belongs_to_the_cluster_are_not_deleted(demo, line: str) -> None:
    bot, _ = demo

    assert "I do not delete " in (await bot.says(line, by="bob")).text


async def test_deletion_blocked_long_by_a_finalizer_notifies_the_requester() -> None:
    async with run_small_world() as world, run_whole_bot(world) as whole_bot:
        held = make_config_map("held")
        held["metadata"]["finalizers"] = ["example.com/hold"]
        admission.create(world.clusters["dev"].store, "configmaps", held)
        await whole_bot.bot.says("delete cm held")
        answer = await whole_bot.bot.clicks("Confirm", settle=False)
        await eventually(lambda: "example.com/hold" in answer.text)

        whole_bot.clock.by = timedelta(hours=3)

        await eventually(lambda: whole_bot.bot.recorder.notices)
        assert "is not deleted yet" in whole_bot.bot.recorder.notices[0].reply.headline
        assert "[good]" not in answer.all_text
