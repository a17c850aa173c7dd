"""One cause has one notice, however many workloads fail on it and however often it is tried."""

import pytest
from rigs.bots.chat import Bot

from bot.demo import admission
from bot.demo.clusters import DemoClusters

QUOTA = {
    "apiVersion": "v1",
    "kind": "ResourceQuota",
    "metadata": {"name": "compute", "namespace": "shop"},
    "spec": {"hard": {"requests.cpu": "1"}},
}
FULL = "The namespace's quota allows no more pods"


@pytest.fixture
async def bot_with_full_quota(demo: tuple[Bot, DemoClusters]) -> Bot:
    """A quota that is full while both workloads of `cart` want new pods."""
    bot, world = demo
    admission.create(world.clusters["dev"].store, "resourcequotas", QUOTA)
    await bot.says("restart cart", by="bob")
    return bot


@pytest.mark.parametrize("line", ["cart", "status cart", "why cart"])
async def test_a_full_quota_is_explained_once(bot_with_full_quota: Bot, line: str) -> None:
    answer = await bot_with_full_quota.says(line)

    assert answer.text.count(FULL) == 1


async def test_a_full_quota_is_one_event_of_each_workload(bot_with_full_quota: Bot) -> None:
    answer = await bot_with_full_quota.says("events cart --warnings")

    assert 1 <= answer.text.count("FailedCreate") <= 2
