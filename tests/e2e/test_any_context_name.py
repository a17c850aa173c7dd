"""Clusters are called as their contexts: places on them are understood as the bot writes them, typed and in buttons."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.chat import Bot
from rigs.bots.pipelines import build_services, open_pipeline

from bot.cli.chat import KubeconfigUserDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Gate, Grant, Person, Role
from bot.demo.clusters import ADMIN, DemoClusters
from bot.kube.credentials import Kubeconfig

DEV = "arn:aws:eks:eu-west-1:123456789012:cluster/shop-dev"
PROD = "shop/api-corp:6443/admin"


@pytest.fixture
async def chat(world: DemoClusters, tmp_path: Path) -> AsyncIterator[Bot]:
    """The demo's clusters under the names of an EKS and an OpenShift context, in a channel without a place."""
    world.write_kubeconfig(tmp_path / "config", ADMIN)
    sources = {DEV: Kubeconfig(f"{tmp_path}/config", "dev"), PROD: Kubeconfig(f"{tmp_path}/config", "prod")}
    policy = Policy(
        name="test",
        clusters=(ClusterRule(DEV, environment=Environment.DEVELOPMENT), ClusterRule(PROD, Environment.DEVELOPMENT)),
        people=(Person("alice", "alice", "alice"),),
        roles=(Role("operator", ("*",)),),
        grants=(Grant(("alice",), "operator"),),
        gates=(Gate(reason="Look first."),),
    )
    async with open_pipeline(sources, KubeconfigUserDirectory(policy), build_services()) as pipeline:
        yield Bot(pipeline, "nowhere")


def get_image(world: DemoClusters, cluster: str) -> str:
    return str(
        world.clusters[cluster].store.get("deployments.apps", "shop", "myapp")["spec"]["template"]["spec"][
            "containers"
        ][0]["image"]
    )


@pytest.mark.parametrize(
    "line",
    [
        f"deploy myapp v2 to {DEV}/shop",
        f"deploy myapp@{DEV}/shop v2",
        f"deploy myapp v2 to {DEV} in shop",
        f"deploy myapp v2 --context {DEV} -n shop",
    ],
)
async def test_a_place_is_understood_as_the_bot_writes_it(chat: Bot, world: DemoClusters, line: str) -> None:
    preview = await chat.says(line)
    assert f"{DEV}/shop" in preview.text

    await chat.clicks("Confirm")
    assert (get_image(world, "dev"), get_image(world, "prod")) == ("myapp:v2", "myapp:v1")

    await chat.clicks("Undo")
    await chat.clicks("Confirm")
    assert get_image(world, "dev") == "myapp:v1"


async def test_a_place_is_chosen_by_its_button(chat: Bot, world: DemoClusters) -> None:
    asked = await chat.says("deploy myapp v2")
    assert f"`myapp` is at several places: {DEV}/shop or {PROD}/shop." in asked.text

    await chat.clicks(f"{PROD}/shop")
    await chat.clicks("Confirm")

    assert (get_image(world, "dev"), get_image(world, "prod")) == ("myapp:v1", "myapp:v2")


@pytest.mark.parametrize(
    "line", [f"nodes on {DEV}", f"apps -A on {PROD}", f"locks on {DEV}", f"can deploy in {PROD}/shop"]
)
async def test_a_whole_cluster_is_understood(chat: Bot, line: str) -> None:
    answer = await chat.says(line)

    assert "no cluster" not in answer.text
    assert "not a valid place" not in answer.text
    assert DEV in answer.text or PROD in answer.text
