"""The real API server goes away in the middle of things, and comes back. A cluster of its own: nobody else is hurt."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
from rigs.bots.chat import Bot
from rigs.bots.whole_bot import make_policy_with_grants
from rigs.clusters.real import LONE, RealCluster, eventually, run_real_bot
from rigs.network.tcp_proxy import TcpProxy

from bot.core.policy.rules import ClusterRule, Environment, Grant

pytestmark = [pytest.mark.real, pytest.mark.xdist_group("lone")]


@pytest.fixture
async def bot(lone: RealCluster, line: TcpProxy, tmp_path: Path) -> AsyncIterator[Bot]:
    rules = make_policy_with_grants(Grant(("alice",), "deployer", (LONE,)))
    rules = replace(rules, clusters=(ClusterRule(LONE, Environment.DEVELOPMENT),))
    async with run_real_bot((lone.over(line),), tmp_path, policy=rules) as chat:
        yield chat


@pytest.mark.parametrize(("version", "verdict"), [("v-slow", "v-slow rolled out"), ("v-bad", "image cannot be pulled")])
async def test_a_follow_outlives_its_api_server_and_ends_with_the_true_verdict(
    lone: RealCluster, lone_namespace: str, bot: Bot, version: str, verdict: str
) -> None:
    answer = await bot.says(f"deploy web {version} -n {lone_namespace} --cluster {LONE}", settle=False)
    await lone.kill_apiserver()
    await asyncio.sleep(0.5)  # so that the follow meets the closed door
    await lone.revive_apiserver()

    (request,) = bot.recorder.messages
    await bot.pipeline.wait_until_settled(request)

    # Meanwhile the controllers may have told that they could create no pods: that passes, and the verdict comes.
    async def is_reported() -> bool:
        return verdict in answer.reply.headline

    await eventually(is_reported)


async def test_a_follow_whose_version_was_forgotten_meanwhile_ends_with_the_true_verdict(
    lone: RealCluster, lone_namespace: str, line: TcpProxy, bot: Bot
) -> None:
    """410 in the middle: its line hangs, the cluster goes on, forgets, and only then the line breaks."""
    answer = await bot.says(f"deploy web v-slow -n {lone_namespace} --cluster {LONE}", settle=False)
    await eventually(lambda: has_watched(lone, lone_namespace))
    line.stall_traffic()
    before = list_request_verbs(lone, lone_namespace)
    await lone.compact_and_restart(lone_namespace)
    await line.cut()

    (request,) = bot.recorder.messages
    await bot.pipeline.wait_until_settled(request)

    assert "v-slow rolled out" in answer.reply.headline
    assert before == ["list", "watch"]
    await eventually(lambda: has_relisted(lone, lone_namespace))


async def has_relisted(cluster: RealCluster, namespace: str) -> bool:
    """Taken up where it was, refused as too old, and begun anew."""
    return list_request_verbs(cluster, namespace)[:5] == ["list", "watch", "watch", "list", "watch"]


async def has_watched(cluster: RealCluster, namespace: str) -> bool:
    return "watch" in list_request_verbs(cluster, namespace)


def list_request_verbs(cluster: RealCluster, namespace: str) -> list[str]:
    """How the follow asked about its Deployment, by the API server's account."""
    return [
        line["verb"]
        for line in cluster.audit()
        if line["userAgent"].startswith("steersman/")
        and line["verb"] in {"list", "watch"}
        and f"/namespaces/{namespace}/deployments?fieldSelector" in line["requestURI"]
        and line["stage"] == ("ResponseStarted" if line["verb"] == "watch" else "ResponseComplete")
    ]
