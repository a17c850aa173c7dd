"""The seed application on the real control plane: it runs, and every read command answers about each of its parts."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.real import DEV, RealCluster, eventually, run_real_bot

pytestmark = [pytest.mark.real, pytest.mark.xdist_group("shop")]

PARTS = (
    "cm/myapp-config", "svc/myapp", "ing/myapp", "hpa/myapp", "pvc/myapp-data", "deploy/myapp", "sc/gp2",
)  # fmt: skip
LINES = (
    "", "myapp", "status myapp", "rollout status myapp", "rollout history myapp", "pods myapp", "logs myapp",
    "events myapp", "top myapp", "images myapp", "versions myapp", "get deploy", "get rs", "get pods", "get hpa",
    "get svc", "get ing", "get cm", "get pvc", "nodes", "whoami",
)  # fmt: skip


@pytest.fixture
async def bot(dev: RealCluster, tmp_path: Path) -> AsyncIterator[Bot]:
    await dev.seed_myapp()
    async with run_real_bot((dev,), tmp_path) as chat:
        yield chat


async def test_every_part_of_the_application_is_up(dev: RealCluster, bot: Bot) -> None:
    claim = await dev.api.get("persistentvolumeclaims", "shop", "myapp-data")
    service = await dev.api.get("services", "shop", "myapp")

    assert claim["status"]["phase"] == "Bound"
    assert service["status"]["loadBalancer"]["ingress"]


@pytest.mark.parametrize("line", LINES)
async def test_a_read_command_answers(bot: Bot, line: str) -> None:
    answer = await bot.says(line)

    assert answer.reply.tone != "bad", answer.text
    assert answer.reply.place or line in {"", "versions myapp", "nodes", "whoami"}


@pytest.mark.parametrize("part", PARTS)
async def test_each_part_is_shown(bot: Bot, part: str) -> None:
    answer = await bot.says(f"show {part}")

    assert answer.reply.tone != "bad", answer.text
    assert part.partition("/")[2] in answer.text


async def test_log_is_read_through_the_kubelet(bot: Bot) -> None:
    answer = await bot.says("logs myapp")

    assert "Starting myapp v1" in answer.text


@pytest.mark.forbidden("get secrets")
async def test_secret_keys_are_shown_only_to_permitted_readers(bot: Bot) -> None:
    answer = await bot.says("show secret/myapp-secrets")

    assert "not-a-real-password" not in answer.text
    assert "secrets" in answer.text


async def test_the_figures_are_those_of_the_metrics_api(dev: RealCluster, bot: Bot) -> None:
    async def measured() -> bool:
        return "Mi" in (await bot.says("top myapp")).text

    await eventually(measured)
    assert DEV in (await bot.says("top myapp")).reply.place
