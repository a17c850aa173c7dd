"""`cordon` and `uncordon`: a node takes no new pods, keeps those that it has, and takes new ones again."""

import pytest

NODE = "dev-worker-1"


def read_unschedulable(world) -> object:
    return world.clusters["dev"].store.get("nodes", "", NODE)["spec"].get("unschedulable")


async def test_a_cordoned_node_keeps_its_pods_and_takes_no_new_ones(demo) -> None:
    bot, world = demo

    answer = await bot.says(f"cordon {NODE}", by="bob")

    assert answer.text.startswith(f"[good] dev {NODE} takes no new pods")
    assert "on it keep running." in answer.all_text
    assert read_unschedulable(world) is True
    assert "is cordoned already" in (await bot.says(f"cordon {NODE}", by="bob")).text


async def test_undo_of_a_cordon_lets_the_node_take_pods_again(demo) -> None:
    bot, world = demo
    await bot.says(f"cordon {NODE}", by="bob")

    answer = await bot.clicks("Undo", by="bob")

    assert f"{NODE} takes new pods again" in answer.text
    assert read_unschedulable(world) is None


async def test_cordon_warns_about_the_last_schedulable_node(demo) -> None:
    bot, world = demo
    nodes = [node["metadata"]["name"] for node in world.clusters["dev"].store.list("nodes")]
    for name in nodes[:-1]:
        await bot.says(f"cordon {name}", by="bob")

    answer = await bot.says(f"cordon {nodes[-1]}", by="bob")

    assert "No other node takes new pods: they will wait." in answer.all_text


@pytest.mark.parametrize(("line", "says"), [("cordon dev-worker-x", "There is no node `dev-worker-x` on dev.")])
async def test_a_node_that_does_not_exist_is_answered_with_those_that_do(demo, line: str, says: str) -> None:
    bot, _ = demo

    answer = await bot.says(line, by="bob")

    assert says in answer.text
    assert NODE in answer.text
