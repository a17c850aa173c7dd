"""`undo --mine` takes back the requester's own newest change, and never another person's or tool's."""

import pytest
from rigs.bots.chat import Bot, get_labels
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.demo.clusters import ADMIN, DemoClusters


def get_image(world: DemoClusters, app: str = "myapp") -> str:
    return get_spec(world, app)["template"]["spec"]["containers"][0]["image"]


def get_spec(world: DemoClusters, app: str = "myapp") -> dict:
    return world.clusters["dev"].store.get("deployments.apps", "shop", app)["spec"]


@pytest.mark.parametrize(
    ("line", "headline"),
    [
        ("undo --mine", "I know of no change of yours."),
        ("undo --mine in dev/shop", "I know of no change of yours in dev/shop."),
        ("undo myapp --mine", "I know of no change of yours to myapp."),
    ],
)
async def test_undo_mine_says_that_there_is_none(bot: Bot, world: DemoClusters, line: str, headline: str) -> None:
    await bot.says("deploy myapp v2", by="bob")

    answer = await bot.says(line)

    assert answer.reply.headline == headline
    assert get_image(world) == "myapp:v2"


async def test_undo_mine_without_an_app_offers_my_change_and_not_the_last_app(bot: Bot, world: DemoClusters) -> None:
    await bot.says("scale search 3")
    await bot.says("deploy myapp v2", by="bob")
    await bot.says("images storefront")

    asked = await bot.says("undo --mine")
    await bot.clicks("Undo")

    assert asked.reply.headline.startswith("Your newest change: Scale search from 2 to 3 in dev/shop, ")
    assert (get_spec(world, "search")["replicas"], get_image(world)) == (2, "myapp:v2")


async def test_undo_mine_takes_back_my_scaling_without_asking_about_the_version(bot: Bot, world: DemoClusters) -> None:
    await bot.says("deploy myapp v2", by="bob")
    await bot.says("scale myapp 4")

    await bot.says("undo myapp --mine")

    assert (get_spec(world)["replicas"], get_image(world)) == (3, "myapp:v2")


async def test_undo_mine_skips_a_restart_by_another_person(bot: Bot, world: DemoClusters) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("restart myapp", by="bob")

    await bot.says("undo myapp --mine")

    assert get_image(world) == "myapp:v1"


@pytest.mark.parametrize("later", ["deploy myapp v3", "scale myapp 5", "env set myapp MODE=new", "undo myapp"])
async def test_undo_mine_names_the_change_that_came_after_mine(bot: Bot, world: DemoClusters, later: str) -> None:
    await bot.says("deploy myapp v2")
    await bot.says(later, by="bob")
    before = get_spec(world)

    answer = await bot.says("undo myapp --mine")

    assert answer.reply.headline.startswith("Another change of myapp came after yours: ")
    assert answer.reply.headline.endswith(", by @bob.")
    assert get_labels(answer.reply.buttons()) == ["Undo the newest change"]
    assert get_spec(world) == before


@needs_kubectl
async def test_undo_mine_leaves_a_later_version_of_kubectl_alone(bot: Bot, world: DemoClusters, tmp_path) -> None:
    await bot.says("deploy myapp v2")
    world.write_kubeconfig(tmp_path / "kubeconfig", ADMIN)
    await Kubectl(tmp_path / "kubeconfig", tmp_path, "dev").run("set image deploy/myapp myapp=myapp:v3 -n shop")

    answer = await bot.says("undo myapp --mine")

    assert answer.reply.headline == "Another change of myapp came after yours: another tool changed deploy/myapp."
    assert get_image(world) == "myapp:v3"


async def test_undo_mine_twice_does_not_ship_the_change_again(bot: Bot, world: DemoClusters) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("undo myapp --mine")

    again = await bot.says("undo myapp --mine")

    assert again.reply.headline.startswith("Already undone by @alice ")
    assert get_image(world) == "myapp:v1"


async def test_undo_mine_does_not_reach_past_a_newer_change_that_is_no_rollout(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("lock search --for 1h --reason migration")

    answer = await bot.says("undo --mine")

    assert answer.reply.headline.startswith("Your newest change: Lock search")
    assert answer.reply.buttons() == ()


async def test_undo_mine_with_a_version_is_refused(bot: Bot) -> None:
    answer = await bot.says("undo myapp --mine --to v1")

    assert answer.reply.headline.startswith("`--mine` cannot be combined with ")
