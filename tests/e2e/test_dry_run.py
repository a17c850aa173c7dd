"""`--dry-run` shows the preview of any change, and changes nothing."""

import pytest

import commands
from bot.core.args import ChangeArgs
from bot.core.command import Action, CommandRegistry


def read_written(world) -> dict:
    store = world.clusters["dev"].store
    kinds = ("deployments.apps", "configmaps", "services", "cronjobs.batch", "persistentvolumeclaims", "jobs.batch")
    return {
        (kind, item["metadata"]["name"]): (item.get("spec"), item.get("data"))
        for kind in kinds
        for item in store.list(kind, "shop")
    }


def test_dry_run_is_an_option_of_every_action() -> None:
    actions = [command for command in CommandRegistry.of(commands) if isinstance(command, Action)]

    assert [action.name for action in actions if not issubclass(action.args, ChangeArgs)] == []


async def test_dry_run_shows_the_change_and_writes_nothing(demo) -> None:
    bot, world = demo
    before = read_written(world)
    expected_words = {
        "deploy myapp v2": "myapp:v2",
        "scale search 4": "+ replicas: 4",
        "env set myapp COLOR=blue": "blue",
        "config set myapp feature.beta-api=true": "+ feature.beta-api=true",
        "restart myapp": "restartedAt",
        "delete svc/myapp": "service/myapp",
        "expand myapp-data 30Gi": "30Gi",
        "lock myapp --for 1h --reason migration": "Lock myapp",
    }

    answers = {line: await bot.says(f"{line} --dry-run") for line in expected_words}

    for line, words in expected_words.items():
        assert answers[line].reply.headline.startswith("Dry run: "), answers[line].text
        assert words in answers[line].text
    assert read_written(world) == before
    assert "Nothing was changed or refused" in (await bot.says("audit")).text
    assert "alice" not in (await bot.says("locks")).text


async def test_dry_run_has_a_button_that_makes_the_change(demo) -> None:
    bot, _ = demo
    await bot.says('scale search 4 --dry-run --reason "not a --dry-run"')

    answer = await bot.clicks("Run it")

    assert "search has 4 replicas" in answer.text


async def test_dry_run_names_the_approvers_and_asks_none_of_them(demo) -> None:
    bot, _ = demo

    answer = await bot.says("deploy myapp v2 to prod --dry-run")

    assert "This change needs the approval of" in answer.text
    assert "myapp" not in (await bot.says("approvals", by="bob")).text


async def test_dry_run_names_a_lock_and_offers_no_button(demo) -> None:
    bot, _ = demo
    await bot.says("lock myapp --for 1h --reason migration", by="bob")

    answer = await bot.says("deploy myapp v2 --dry-run")

    assert "@bob" in answer.text
    assert not answer.reply.buttons()


@pytest.mark.parametrize("line", ["scale search 4 --current 9", "deploy myapp"])
async def test_dry_run_stays_in_the_buttons_of_a_question(demo, line) -> None:
    bot, _ = demo
    await bot.says("deploy myapp v2")

    answer = await bot.says(f"{line} --dry-run")

    changes = [button for button in answer.reply.buttons() if button.line.startswith(line.split()[0])]
    assert changes
    assert all("--dry-run" in change.line or ("dry_run", "yes") in change.answers for change in changes)
