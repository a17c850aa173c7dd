"""`undo` as people use it: after restarts, scalings, other undos and slow starts, and the button of each message."""

from dataclasses import replace

from rigs.bots.chat import Answer, Bot, get_labels
from rigs.clusters.apiserver import eventually
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.cli.chat import open_demo_pipeline
from bot.demo import admission
from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.controllers.delays import FAST
from bot.settings import Settings


async def read_image_and_replicas(bot: Bot) -> tuple[str, str]:
    card = await bot.says("myapp")
    return card.text.split("Image: ")[1].splitlines()[0], card.reply.headline.rpartition(", ")[2]


def get_headline(answer: Answer) -> str:
    return answer.reply.headline


async def test_after_a_restart_the_version_before_comes_back(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("restart myapp")

    undone = await bot.says("undo myapp")

    assert get_headline(undone).startswith("myapp runs v1 again")


async def test_undo_returns_to_a_version_that_missed_its_deadline_but_ran_well_later(settings: Settings) -> None:
    labels_of = {"app": "orders"}
    template = {"metadata": {"labels": labels_of}, "spec": {"containers": [{"name": "orders", "image": "orders:1"}]}}
    spec = {"progressDeadlineSeconds": 1, "selector": {"matchLabels": labels_of}, "template": template}
    async with open_demo_pipeline(settings, replace(FAST, slow=3.0)) as (pipeline, world):
        bot, store = Bot(pipeline), world.clusters["dev"].store
        admission.create(store, "deployments.apps", {"metadata": {"name": "orders", "namespace": "shop"}, "spec": spec})
        await bot.says("deploy orders 2")

        late = await bot.says("deploy orders 3-slow")
        await eventually(lambda: store.get("deployments.apps", "shop", "orders")["status"]["replicas"] == 1)
        await bot.says("deploy orders 4")

        assert "failed" in get_headline(late)
        assert "Undo orders to 3-slow" in (await bot.says("undo orders")).all_text


async def test_second_undo_asks_and_does_not_redeploy_the_undone_version(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("undo myapp", by="bob")

    again = await bot.says("undo myapp")

    assert get_headline(again).startswith("Already undone by @bob ")
    assert get_headline(again).endswith(": myapp runs v1.")
    assert get_labels(again.reply.buttons()) == ["Bring back v2"]
    assert (await read_image_and_replicas(bot))[0] == "myapp:v1"
    assert get_headline(await bot.clicks("Bring back v2")).startswith("myapp runs v2 again")


async def test_restored_version_can_be_undone_again(bot: Bot) -> None:
    for line in ("deploy myapp v2", "undo myapp", "undo myapp"):
        await bot.says(line)
    await bot.clicks("Bring back v2")

    assert get_headline(await bot.says("undo myapp")).startswith("myapp runs v1 again")


async def test_after_an_undo_one_can_go_further_back(bot: Bot) -> None:
    for line in ("deploy myapp v2", "deploy myapp v3", "undo myapp"):
        await bot.says(line)

    asked = await bot.says("undo myapp")

    assert get_labels(asked.reply.buttons()) == ["Go back to v1", "Bring back v3"]
    assert get_headline(await bot.clicks("Go back to v1")).startswith("myapp runs v1 again")


async def test_the_undo_under_an_old_message_never_ships_what_was_undone(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    old = bot.button("Undo")
    await bot.says("deploy myapp v3")
    await bot.says("undo myapp")

    assert get_headline(await bot.presses(old.id)).startswith("myapp runs v1 again")


async def test_the_cards_undo_after_a_scaling_brings_the_replicas_back(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("scale myapp 4")
    await bot.says("myapp")

    undone = await bot.clicks("Undo")

    assert "Undo @alice's scale from 3 to 4" in undone.all_text
    assert get_headline(undone).startswith("myapp has 3 replicas again")
    assert await read_image_and_replicas(bot) == ("myapp:v2", "3/3 ready.")


async def test_undo_after_a_scaling_asks_which_change_is_meant(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("scale myapp 4", by="bob")

    asked = await bot.says("undo myapp")

    assert get_labels(asked.reply.buttons()) == ["Undo @bob's scale from 3 to 4", "Undo myapp to v1"]
    assert get_headline(await bot.clicks("Undo myapp to v1")).startswith("myapp runs v1 again")
    assert await read_image_and_replicas(bot) == ("myapp:v1", "4/4 ready.")


async def test_a_scaling_that_is_the_only_change_is_undone_at_once_and_once(bot: Bot) -> None:
    await bot.says("scale myapp 4")

    undone = await bot.says("undo myapp", by="bob")
    again = await bot.says("undo myapp")

    assert get_headline(undone).startswith("myapp has 3 replicas again")
    assert get_headline(again).startswith("Already undone by @bob ")
    assert get_labels(again.reply.buttons()) == ["Bring it back"]
    assert get_headline(await bot.clicks("Bring it back")).startswith("myapp has 4 replicas again")


async def test_the_undo_of_a_scaling_that_was_changed_since_changes_nothing(bot: Bot) -> None:
    await bot.says("scale myapp 4")
    old = bot.button("Undo")
    await bot.says("scale myapp 5")

    refused = await bot.presses(old.id)

    assert get_headline(refused).startswith("deploy/myapp was scaled again since @alice's scale from 3 to 4: it has 5 ")
    assert (await read_image_and_replicas(bot))[1] == "5/5 ready."


@needs_kubectl
async def test_undo_does_not_know_the_replicas_before_a_kubectl_scaling(
    bot: Bot, world: DemoClusters, tmp_path
) -> None:
    await bot.says("deploy myapp v2")
    world.write_kubeconfig(tmp_path / "kubeconfig", ADMIN)
    await Kubectl(tmp_path / "kubeconfig", tmp_path, "dev").run("scale deploy/myapp --replicas=5 -n shop")

    asked = await bot.says("undo myapp")

    assert get_headline(asked).startswith("kubectl scale changed replicas of myapp ")
    assert get_headline(asked).endswith("What it was before is not known.")
    assert get_labels(asked.reply.buttons()) == ["Undo myapp to v1"]


async def test_a_version_can_be_named(bot: Bot) -> None:
    for line in ("deploy myapp v2", "deploy myapp v3"):
        await bot.says(line)

    back = await bot.says("undo myapp to v1")
    unknown = await bot.says("undo myapp to v9 in dev/shop")

    assert get_headline(back).startswith("myapp runs v1 again")
    assert get_headline(unknown) == "myapp has no earlier version v9 in dev/shop."


async def test_after_rollout_undo_too_nothing_is_shipped_again(bot: Bot) -> None:
    for line in ("deploy myapp v2", "rollout undo myapp"):
        await bot.says(line)

    asked = await bot.says("undo myapp")

    assert get_headline(asked).startswith("Already undone by @alice ")
    assert get_headline(await bot.says("rollout undo myapp")).startswith("myapp runs v2 again"), (
        "kubectl's, which toggles"
    )


async def test_the_cards_undo_takes_back_the_deploy_that_it_shows_and_no_later_one(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    await bot.says("myapp")
    old = bot.button("Undo")
    await bot.says("deploy myapp v3")

    assert get_headline(await bot.presses(old.id)) == "Deploy myapp v2: myapp was changed again since."


async def test_a_version_that_was_undone_earlier_is_not_gone_further_back_to(bot: Bot) -> None:
    for line in ("deploy myapp v2", "undo myapp", "deploy myapp v3", "undo myapp"):
        await bot.says(line)

    assert get_labels((await bot.says("undo myapp")).reply.buttons()) == ["Bring back v3"]


async def test_a_restart_after_a_scaling_does_not_hide_it(bot: Bot) -> None:
    for line in ("scale myapp 4", "restart myapp"):
        await bot.says(line)

    assert get_headline(await bot.says("undo myapp")).startswith("myapp has 3 replicas again")
