"""Who may undo what: `undo-alone` covers the last good version, every other undo passes the gates of its change."""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace

from rigs.bots.chat import Bot
from rigs.bots.whole_bot import run_small_world, run_whole_bot

import commands
from bot.cli.demo_policy import grant_policy_rights
from bot.core.command import CommandRegistry
from bot.core.policy.rules import ApprovalRule, Gate, Role
from bot.demo.policy import build_demo_policy

UNDO_ALONE_RULE = ApprovalRule(("alice", "bob"), undo_alone=("bob",))


@asynccontextmanager
async def run_bot_with_gates(*gates: Gate, bobs: Sequence[str] = ("*",)) -> AsyncIterator[Bot]:
    """bob's role has these commands; alice may do everything."""
    roles = (Role("viewer"), Role("deployer", ("*",)), Role("sre", tuple(bobs)))
    policy = replace(build_demo_policy(), gates=gates, roles=roles)
    async with run_small_world("myapp") as world, run_whole_bot(world, policy=policy) as whole_bot:
        yield whole_bot.bot


async def test_on_call_people_alone_return_to_the_last_good_version_and_no_further() -> None:
    async with run_bot_with_gates(Gate(approval_rule=UNDO_ALONE_RULE, exempt=("alice",))) as bot:
        for line in ("deploy myapp v2", "deploy myapp v3"):
            await bot.says(line)

        good = await bot.says("undo myapp", by="bob")
        await bot.says("undo myapp", by="bob")
        further = await bot.clicks("Go back to v1", by="bob")

    assert "myapp runs v2 again" in good.reply.headline
    assert further.reply.headline == "Undo myapp to v1 needs approval"


async def test_undo_of_a_scaling_meets_the_scale_gates_even_with_undo_alone() -> None:
    async with run_bot_with_gates(Gate(commands=("scale",), approval_rule=UNDO_ALONE_RULE, exempt=("alice",))) as bot:
        await bot.says("scale myapp 4")

        asked = await bot.says("undo myapp", by="bob")
        done = await bot.clicks("Approve")

    assert asked.versions[0].headline == "Undo @alice's scale from 3 to 4 needs approval"
    assert "myapp has 3 replicas again" in done.all_text


async def test_going_to_a_version_of_ones_choice_passes_the_gates_of_deploy() -> None:
    async with run_bot_with_gates(Gate(commands=("deploy",), approval_rule=UNDO_ALONE_RULE, exempt=("alice",))) as bot:
        for line in ("deploy myapp v2", "deploy myapp v3"):
            await bot.says(line)

        chosen = await bot.says("undo myapp to v1", by="bob")
        kubectls = await bot.says("rollout undo myapp", by="bob")
        good = await bot.says("undo myapp to v2", by="bob")

    assert chosen.reply.headline == "Undo myapp to v1 needs approval"
    assert kubectls.reply.headline == "Undo myapp to v2 needs approval"
    assert "myapp runs v2 again" in good.reply.headline


async def test_without_the_right_to_scale_no_scaling_is_undone() -> None:
    async with run_bot_with_gates(bobs=("undo",)) as bot:
        await bot.says("scale myapp 4")

        refused = await bot.says("undo myapp", by="bob")

    assert refused.reply.headline == "You may not `scale` in dev/shop."


async def test_the_policy_refuses_an_undo_of_values_before_the_printed_rights_do() -> None:
    roles = (Role("viewer"), Role("deployer", ("*",)), Role("sre", ("undo",), reads=False))
    policy = replace(build_demo_policy(), gates=(), roles=roles)
    async with run_small_world("myapp") as world, run_whole_bot(world, policy=policy) as whole_bot:
        grant_policy_rights(world, policy, CommandRegistry.of(commands))
        await whole_bot.bot.says("scale myapp 4")
        refused = await whole_bot.bot.says("undo myapp", by="bob")
        for line in ("deploy myapp v2", "scale myapp 5"):
            await whole_bot.bot.says(line)

        asked = await whole_bot.bot.says("undo myapp", by="bob")
        version = await whole_bot.bot.says("undo myapp to v1", by="bob")

        assert world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"]["replicas"] == 5
    assert refused.reply.headline == "You may not `scale` in dev/shop."
    assert "ask @alice" in refused.text
    assert asked.reply.headline.endswith("You may not `scale` in dev/shop. Undo the version instead?")
    assert "myapp runs v1 again" in version.reply.headline
