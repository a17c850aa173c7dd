"""`undo` does not reach past a newer change of the app that it cannot take back itself: it asks."""

import pytest
from rigs.bots.chat import Bot, get_labels

from bot.demo.clusters import DemoClusters


def get_image(world: DemoClusters) -> str:
    deployment = world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")
    return deployment["spec"]["template"]["spec"]["containers"][0]["image"]


def get_ports(world: DemoClusters, name: str = "myapp") -> list[dict]:
    return world.clusters["dev"].store.get("services", "shop", name)["spec"]["ports"]


async def apply_service(bot: Bot, world: DemoClusters, name: str = "myapp", by: str = "alice") -> None:
    spec = {"ports": [{**get_ports(world, name)[0], "targetPort": 9999}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}
    await confirm_if_asked(bot, await bot.applies(service, line="apply --force-conflicts", by=by), by)
    assert get_ports(world, name)[0]["targetPort"] == 9999


async def confirm_if_asked(bot: Bot, answer, by: str = "alice") -> None:
    if "Confirm" in get_labels(answer.reply.buttons()):
        await bot.clicks("Confirm", by=by)


@pytest.mark.parametrize("line", ["undo myapp", "undo myapp --mine"])
async def test_undo_offers_a_newer_apply_of_the_service(bot: Bot, world: DemoClusters, line: str) -> None:
    before = get_ports(world)[0]["targetPort"]
    await bot.says("deploy myapp v2")
    await apply_service(bot, world)

    asked = await bot.says(line)
    await confirm_if_asked(bot, await bot.clicks("Undo this change"))
    again = await bot.says(line)

    assert asked.reply.headline.startswith("The newest change of myapp: Apply service/myapp, by @alice ")
    assert get_labels(again.reply.buttons())[0] == "Bring it back"
    assert (get_ports(world)[0]["targetPort"], get_image(world)) == (before, "myapp:v2")


@pytest.mark.parametrize("line", ["undo myapp", "undo myapp --mine"])
@pytest.mark.parametrize("change", ["delete svc/myapp", "delete ingress/myapp", "expand myapp-data 20Gi"])
async def test_undo_offers_the_version_after_a_change_without_undo(
    bot: Bot, world: DemoClusters, change: str, line: str
) -> None:
    await bot.says("deploy myapp v2")
    await confirm_if_asked(bot, await bot.says(change))

    asked = await bot.says(line)

    assert asked.reply.headline.endswith("`undo` cannot take it back. Undo the version instead?")
    assert get_image(world) == "myapp:v2"
    [version] = asked.reply.buttons()
    await bot.clicks(version.label)
    assert get_image(world) == "myapp:v1"


async def test_undo_asks_nothing_about_what_is_older_or_passing_or_of_another_app(
    bot: Bot, world: DemoClusters
) -> None:
    await apply_service(bot, world)
    await bot.says("deploy myapp v2")
    await apply_service(bot, world, "search")
    for line in ("restart myapp", "pause myapp", "resume myapp", "silence myapp 1h", "lock myapp --for 1h --reason x"):
        await bot.says(line)
    await bot.says("unlock myapp")
    pods = [pod["metadata"] for pod in world.clusters["dev"].store.list("pods")]
    pod = next(pod["name"] for pod in pods if pod["namespace"] == "shop" and pod["name"].startswith("myapp-"))
    await confirm_if_asked(bot, await bot.says(f"delete pod/{pod}"))

    await bot.says("undo myapp")

    assert get_image(world) == "myapp:v1"


@pytest.mark.parametrize("line", ["undo myapp", "undo myapp --mine"])
async def test_undo_of_a_stuck_rollout_asks_nothing(bot: Bot, world: DemoClusters, line: str) -> None:
    await bot.says("deploy myapp v-bad")
    await apply_service(bot, world)

    await bot.says(line)

    assert get_image(world) == "myapp:v1"


async def test_undo_mine_knows_my_apply_of_the_service_under_a_later_deploy(bot: Bot, world: DemoClusters) -> None:
    await apply_service(bot, world)
    await bot.says("deploy myapp v2", by="bob")

    answer = await bot.says("undo myapp --mine")

    assert answer.reply.headline == "Another change of myapp came after yours: Deploy myapp v2, by @bob."


async def test_why_names_an_apply_of_the_service(bot: Bot, world: DemoClusters) -> None:
    await bot.says("deploy myapp v2")
    await apply_service(bot, world)

    headline = (await bot.says("why myapp")).reply.headline

    assert headline.startswith("@alice changed myapp last")
    assert headline.endswith("Apply service/myapp.")
