"""Commands read and decode only what their answer needs, and the answer stays the same."""

import asyncio

import pytest
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot, unbind_groups

from bot.demo import admission


async def test_a_workload_that_is_named_with_its_kind_is_found_by_one_request() -> None:
    async with run_small_world("web", "other") as world, run_whole_bot(world) as whole_bot:
        answer = await whole_bot.bot.says("show deploy/web")

        lists = [
            proxied_call
            for proxied_call in whole_bot.dev.calls
            if proxied_call.path.endswith(("deployments", "statefulsets", "daemonsets"))
        ]
        assert answer.reply.headline.startswith("Deployment web")
        assert [proxied_call.query["fieldSelector"] for proxied_call in lists] == ["metadata.name=web"]


async def test_the_list_of_apps_counts_all_and_shows_the_version_of_the_default_container() -> None:
    first = make_deployment("a", 0)
    template = first["spec"]["template"]
    template["metadata"]["annotations"] = {"kubectl.kubernetes.io/default-container": "main"}
    template["spec"]["containers"].append({"name": "main", "image": "main:v7"})
    async with run_small_world() as world, run_whole_bot(world) as whole_bot:
        for manifest in (first, *(make_deployment(f"b{number}", 0) for number in range(50))):
            admission.create(world.clusters["dev"].store, "deployments.apps", manifest)

        answer = await whole_bot.bot.says("apps")

    assert "\na  v7  " in answer.text
    assert "The first 50 of 51." in answer.text


async def test_the_list_of_apps_asks_about_no_right_that_its_lists_have_proved() -> None:
    async with run_small_world("web") as world, run_whole_bot(world) as whole_bot:
        answer = await whole_bot.bot.says("apps -A")

    assert answer.reply.headline.startswith("dev is fine: 1 app up.")
    assert [
        proxied_call.path for proxied_call in whole_bot.dev.calls if proxied_call.path.endswith("accessreviews")
    ] == []


@pytest.mark.parametrize(("first", "second"), [("events", "pods"), ("pods", "events")])
async def test_an_app_has_only_its_own_events_whichever_answer_comes_first(first: str, second: str) -> None:
    answered = asyncio.Event()

    async def at_once(passage):
        response = await passage.forward()
        answered.set()
        return response

    async def later(passage):
        await answered.wait()
        return await passage.forward()

    async with run_small_world("web", "other", replicas=1) as world, run_whole_bot(world) as whole_bot:
        whole_bot.dev.inject(lambda proxied_call: proxied_call.path.endswith(first), at_once)
        whole_bot.dev.inject(lambda proxied_call: proxied_call.path.endswith(second), later)

        answer = await whole_bot.bot.says("events web")

    assert "pod/web-" in answer.text
    assert "other" not in answer.text


@pytest.mark.forbidden("list *")
async def test_a_second_list_of_apps_shows_what_changed_and_needs_its_own_rights() -> None:
    async with run_small_world("web") as world, run_whole_bot(world) as whole_bot:
        first = await whole_bot.bot.says("apps")
        await whole_bot.bot.says("deploy web v2")
        second = await whole_bot.bot.says("apps")
        unbind_groups(world, "steersman:viewer", "steersman:deployer")
        third = await whole_bot.bot.says("apps")

    assert "\nweb  v1  " in first.text
    assert "\nweb  v2  " in second.text
    assert "may not list" in third.text
    assert "web" not in third.text
