"""An approval holds for the content that its card showed, also where the write itself does not name that content."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_config_map, run_small_world, run_whole_bot

from bot.core.policy.rules import ApprovalRule, Gate
from bot.demo import admission
from bot.demo.policy import build_demo_policy

GATE = Gate(commands=("rollout resume", "delete"), approval_rule=ApprovalRule(("bob",)))


@pytest.fixture
async def whole_bot():
    async with (
        run_small_world("web") as world,
        run_whole_bot(world, policy=replace(build_demo_policy(), gates=(GATE,))) as whole_bot,
    ):
        yield whole_bot


async def test_approval_of_a_resume_does_not_roll_out_a_later_template(whole_bot) -> None:
    for line in ("rollout pause web", "deploy web v2", "rollout resume web"):
        await whole_bot.bot.says(line)
    approve = whole_bot.bot.button("Approve")
    await whole_bot.bot.says("env set web LATER=1")

    answer = await whole_bot.bot.presses(approve.id, by="bob")

    assert not answer.text.startswith("[good]"), answer.text
    assert whole_bot.world.clusters["dev"].store.get("deployments.apps", "shop", "web")["spec"]["paused"]


async def test_approval_of_a_deletion_does_not_destroy_later_content(whole_bot) -> None:
    store = whole_bot.world.clusters["dev"].store
    admission.create(store, "configmaps", make_config_map("texts", A="1"))
    await whole_bot.bot.says("delete cm/texts")
    admission.update(store, "configmaps", make_config_map("texts", A="1", NEW="2"))

    answer = await whole_bot.bot.clicks("Approve", by="bob")

    assert not answer.text.startswith("[good]"), answer.text
    assert store.get("configmaps", "shop", "texts")["data"] == {"A": "1", "NEW": "2"}
