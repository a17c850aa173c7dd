"""Run the bot on two embedded clusters or two real ones, so that the same tests cover both."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final
from uuid import uuid4

import pytest
from rigs.bots.chat import Bot
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.clusters.real import DEV, PROD, open_real_cluster, run_real_bot
from rigs.controlplane.api import RealApiClient, login
from rigs.oracle.kubectl import Kubectl

from bot.cli.chat import open_demo_pipeline
from bot.core.policy.engine import Policy
from bot.demo.access import MASTERS
from bot.demo.clusters import ADMIN
from bot.demo.controllers.delays import FAST
from bot.settings import Settings

EMBEDDED_AND_REAL: Final = ("embedded", pytest.param("real", marks=[pytest.mark.real, pytest.mark.xdist_group("shop")]))
"""The parameters of a fixture that gives `run_bot_on`."""


@asynccontextmanager
async def run_bot_on(clusters: str, folder: Path) -> AsyncIterator[Bot]:
    """The bot before two `embedded` or `real` clusters, `dev` and `prod`, where all of the demo's apps run."""
    if clusters == "embedded":
        async with open_demo_pipeline(Settings.model_construct(), FAST) as (pipeline, _):
            yield Bot(pipeline)
        return
    async with open_real_cluster(DEV, folder) as dev, open_real_cluster(PROD, folder) as prod:
        await asyncio.gather(dev.seed_all_apps(), prod.seed_all_apps())
        async with run_real_bot((dev, prod), folder) as chat:
            yield chat


@dataclass
class ServedCluster:
    """The bot, and one cluster as its administrator reaches it."""

    bot: Bot
    api: RealApiClient
    kubectl: Kubectl
    cluster: str

    async def namespace(self) -> str:
        name = f"case-{uuid4().hex[:8]}"
        await self.api.ask(
            "POST", "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
        )
        return name


@asynccontextmanager
async def serve_cluster(kind: str, folder: Path, policy: Policy, real: str = DEV) -> AsyncIterator[ServedCluster]:
    """The bot before one `embedded` or `real` cluster without apps."""
    if kind == "real":
        async with open_real_cluster(real, folder) as cluster, run_real_bot((cluster,), folder, policy=policy) as bot:
            yield ServedCluster(bot, cluster.api, cluster.kubectl(), real)
        return
    async with (
        run_small_world(delays=replace(FAST, autoscale=600.0)) as world,
        run_whole_bot(world, policy=policy) as whole_bot,
    ):
        dev = world.clusters[DEV]
        world.write_kubeconfig(folder / "admin", ADMIN)
        async with login(dev.url, dev.ca_pem, dev.issue_token(ADMIN, (MASTERS,))) as api:
            yield ServedCluster(whole_bot.bot, api, Kubectl(folder / "admin", folder, DEV), DEV)
