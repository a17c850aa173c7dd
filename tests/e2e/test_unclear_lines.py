"""A line that holds two commands, a guess, or half a change: nothing is dropped, and each button says what it does."""

import pytest
from rigs.bots.chat import Answer, Bot


def list_labels(answer: Answer) -> list[str]:
    return [button.label for button in answer.reply.buttons()]


@pytest.mark.parametrize(
    ("text", "labels"),
    [
        ("pods\nscale myapp 9", ["pods", "scale myapp 9"]),
        ("pods\nrestart myapp", ["pods", "rollout restart myapp"]),
        ("pods\nmyapp restart", ["pods", "rollout restart myapp"]),
        ("pods restart myapp", ["pods", "rollout restart myapp"]),
        ("pods cart undo myapp", ["pods cart", "undo myapp"]),
        ("restart myapp\npods", ["rollout restart myapp", "pods"]),
        ("apps\r\n/k8s scale myapp 9\nlogs cart", ["apps", "scale myapp 9", "logs cart"]),
        ("pods\npls bounce myapp", ["pods", "rollout restart myapp"]),
        ("lock myapp --reason migration\nrestart cart", None),
        ("audit\nrestart myapp", ["audit", "rollout restart myapp"]),
    ],
)
async def test_two_commands_are_offered_and_neither_runs(bot: Bot, text: str, labels: list[str] | None) -> None:
    answer = await bot.says(text, by="bob")

    assert "I take one command at a time." in answer.text
    assert labels is None or list_labels(answer) == labels


async def test_line_break_inside_one_command_is_a_space(bot: Bot) -> None:
    for text in ("scale myapp\n3", "scale myapp 3\nin shop\n--dry-run", "hi\nscale myapp 3\nthanks"):
        assert "already has 3 replicas" in (await bot.says(text, by="bob")).text


async def test_button_for_another_place_names_its_change(bot: Bot) -> None:
    for text in ("restrat myapp in payments", "restart myapp in payments"):
        answer = await bot.says(text, by="bob")

        assert list_labels(answer) == ["dev/shop: rollout restart myapp", "prod/shop: rollout restart myapp"]
    assert list_labels(await bot.says("logs myapp in payments", by="bob")) == ["dev/shop", "prod/shop"]


async def test_incomplete_change_without_the_role_is_refused(bot: Bot) -> None:
    for text, whole in (
        ("drain", "drain dev-worker-1"),
        ("scale", "scale myapp 3"),
        ("deploy to prod/shop", "deploy myapp v2 to prod/shop"),
    ):
        answer = await bot.says(text, by="eve")

        assert answer.text == (await bot.says(whole, by="eve")).text
        assert not answer.reply.buttons()


async def test_offer_needs_a_word_that_speaks_for_it(bot: Bot) -> None:
    await bot.says("status myapp", by="bob")

    assert not any("status" in label for label in list_labels(await bot.says("who is on call", by="bob")))
    assert not any("help" in label for label in list_labels(await bot.says("helm upgrade myapp", by="bob")))


async def test_last_change_of_a_place_is_what_its_author_did(bot: Bot) -> None:
    await bot.says("deploy myapp v2", by="alice")
    await bot.says("scale search 4", by="bob")

    headline = (await bot.says("apps", by="bob")).reply.headline

    assert "Last change: Scale search from 2 to 4, " in headline
    assert headline.endswith(" by @bob.")


async def test_help_names_no_cluster_where_the_channel_has_no_place(bot: Bot) -> None:
    assert (await bot.says("help", channel="D0DIRECT")).reply.place == ""


@pytest.mark.parametrize(
    ("text", "labels"),
    [
        (
            "apply ```apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: search\nspec:\n  replicas: 4```",
            ["apply"],
        ),
        ("apply to prod\nkind: ConfigMap\nmetadata:\n  name: m1", ["apply in prod"]),
        ("apply ```replicas: 4```", ["apply"]),
        ("logs search ```crashed\nrestart\nscale 4```", ["logs search"]),
        ("please use this\nspec:\n  replicas: 4", []),
        ("```spec:\n  replicas: 4```", []),
    ],
)
async def test_pasted_text_is_not_read_as_commands(bot: Bot, text: str, labels: list[str]) -> None:
    await bot.says("status myapp", by="bob")

    answer = await bot.says(text, by="bob")

    assert "I do not read pasted text" in answer.text
    assert list_labels(answer) == labels


async def test_change_among_several_lines_is_not_offered_for_the_last_app(bot: Bot) -> None:
    await bot.says("status myapp", by="bob")

    assert list_labels(await bot.says("logs search\nscale 4", by="bob")) == ["logs search"]
