"""Undo of a stuck rollout on the real control plane: it returns to the pod template of the pods that serve."""

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.real import RealCluster
from rigs.models.undo import RESOURCES
from rigs.oracle.manifests import make_workload

pytestmark = [pytest.mark.real, pytest.mark.timeout(180)]


@pytest.mark.parametrize("kind", ["deploy", "sts"])
async def test_undo_returns_to_the_serving_version_with_all_that_it_had(dev: RealCluster, bot: Bot, kind: str) -> None:
    space = await dev.namespace()
    await dev.runs(
        space, make_workload(kind, replicas=2, **({"podManagementPolicy": "Parallel"} if kind == "sts" else {}))
    )
    at = f"--cluster dev -n {space}"
    settings = ("env set web MODE=x", "resources web cpu=200m")
    for line in (*settings, "deploy web 6.1", "deploy web 6.2", "restart web", "undo web", "deploy web 6.2"):
        await bot.says(f"{line} {at}")
    served = (await dev.api.get(RESOURCES[kind], space, "web"))["spec"]["template"]
    stuck = await bot.says(f"deploy web 6.3-bad {at}")
    assert "6.2 still serves" in stuck.reply.headline

    undone = await bot.clicks("Undo")

    assert undone.reply.headline.startswith("web runs 6.2 again")
    assert (await dev.api.get(RESOURCES[kind], space, "web"))["spec"]["template"] == served
    [container] = served["spec"]["containers"]
    assert (container["env"], container["resources"]["requests"]["cpu"]) == ([{"name": "MODE", "value": "x"}], "200m")
    await dev.api.clear(space)
