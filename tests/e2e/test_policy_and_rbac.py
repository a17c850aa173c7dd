"""The policy and the cluster each refuse by themselves and say which of them it was, embedded and on real clusters.

The clusters keep the demo's rights throughout; what changes is the policy before them.
"""

from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import TypeAlias

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.real import DEV, PROD, open_real_cluster, run_real_bot

from bot.cli.chat import open_demo_pipeline
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.demo.controllers.delays import FAST
from bot.demo.policy import build_demo_policy
from bot.settings import Settings

ON_REAL = pytest.param("real", marks=[pytest.mark.real, pytest.mark.xdist_group("shop")])
Chat: TypeAlias = Callable[[Policy], AbstractAsyncContextManager[Bot]]


@pytest.fixture(params=["embedded", ON_REAL])
async def chat(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Chat]:
    """A chat by a policy of the test's, before `dev` and `prod` on which `myapp:v1` runs."""

    @asynccontextmanager
    async def embedded(policy: Policy) -> AsyncIterator[Bot]:
        async with open_demo_pipeline(Settings.model_construct(), FAST, PolicyDirectory(policy)) as (pipeline, _):
            yield Bot(pipeline)

    if request.param == "embedded":
        yield embedded
        return
    async with open_real_cluster(DEV, tmp_path) as dev, open_real_cluster(PROD, tmp_path) as prod:
        for cluster in (dev, prod):
            await cluster.seed_myapp(recreate=True)
        yield lambda policy: run_real_bot((dev, prod), tmp_path, policy=policy)


def make_policy_with_commands(role: str, *commands: str) -> Policy:
    """The demo's policy with other commands for one role; the clusters do not hear of it."""
    base = build_demo_policy()
    return replace(
        base,
        roles=tuple(
            replace(base_role, commands=commands) if base_role.name == role else base_role for base_role in base.roles
        ),
    )


async def assert_still_v1(bot: Bot) -> None:
    assert "myapp:v1" in (await bot.says("images myapp --cluster dev -n shop", by="bob")).text


async def test_policy_refuses_eve_with_the_reason_and_allows_alice_in_dev(chat: Chat) -> None:
    async with chat(build_demo_policy()) as bot:
        refused = await bot.says("deploy myapp v2", by="eve")
        in_prod = await bot.says("deploy myapp v2 to prod", by="carol")
        await assert_still_v1(bot)
        done = await bot.says("deploy myapp v2", by="alice")

    assert refused.reply.headline == "You may not `deploy` in dev/shop."
    assert "The role deployer or sre may: ask @alice or @bob." in refused.text
    assert in_prod.reply.headline == "You may not `deploy` in prod/shop."
    assert "ask @alice or @bob" in in_prod.text
    assert "v2 rolled out" in done.reply.headline


@pytest.mark.forbidden("patch deployments")
async def test_refusal_names_the_cluster_when_only_the_cluster_forbids(chat: Chat) -> None:
    async with chat(make_policy_with_commands("viewer", "*")) as bot:
        asked = await bot.says("can deploy", by="carol")
        tried = await bot.says("deploy myapp v2", by="carol")
        await assert_still_v1(bot)

    assert asked.reply.headline == "No: the policy lets you `deploy` in dev/shop, the cluster does not."
    assert "It refuses patch deployments.apps" in asked.text
    assert tried.reply.headline == "The cluster refused: carol may not patch deployments myapp in dev/shop."
    assert "An administrator of dev can grant it: patch deployments.apps in the namespace shop." in tried.text


async def test_refusal_names_the_policy_when_only_the_policy_forbids(chat: Chat) -> None:
    async with chat(make_policy_with_commands("deployer")) as bot:
        asked = await bot.says("can deploy", by="alice")
        tried = await bot.says("deploy myapp v2", by="alice")
        await assert_still_v1(bot)

    assert asked.reply.headline == "No: the policy does not let you `deploy` in dev/shop."
    assert "The cluster itself would let you." in asked.text
    assert tried.reply.headline == "You may not `deploy` in dev/shop."
    assert "The role sre may: ask @bob." in tried.text
