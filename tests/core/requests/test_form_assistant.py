"""Forms through the whole pipeline: every command's form can be sent, and suggestions show only what may be read."""

import asyncio
from dataclasses import replace

import pytest
from rigs.bots.chat import Bot
from rigs.bots.interpreted_lines import interpret_line
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.network.faulty_proxy import hang, is_any_call

from bot.core.command import Action
from bot.core.errors import UsageError
from bot.core.parsing.forms import Suggestions, build_form_button, read_answers
from bot.core.policy.engine import Confirm
from bot.core.policy.rules import Grant
from bot.demo.policy import build_demo_policy
from bot.runtime.wiring import load_registry

REGISTRY = load_registry()


async def suggest(bot: Bot, name: str, field: str, typed: str = "", by: str = "alice", **answers: str) -> Suggestions:
    button = build_form_button(REGISTRY.find(name))
    return await bot.pipeline.forms.suggest_values(button, by, bot.channel, field, typed, answers)


def list_values(suggestions: Suggestions) -> list[str]:
    return [suggestion.value for suggestion in suggestions.values]


async def test_form_of_every_command_is_answered_as_its_typed_example(bot: Bot, monkeypatch) -> None:
    monkeypatch.setattr(bot.pipeline._submitter, "evaluate_policy", lambda *_: Confirm("so that nothing changes"))
    parser = bot.pipeline._interpreter.parser
    for command in REGISTRY:
        example = next(parsed for line in command.examples if (parsed := parser.parse(line)).command is command)
        answers = read_answers(parser, command, parser.find_command(parser.split_words(example.full_line))[1])

        line = bot.pipeline.forms.compose_line(build_form_button(command), answers)
        answer = await bot.says(line, by="bob")

        sent, typed = [await interpret_line(bot, text, by="bob") for text in (line, example.full_line)]
        assert sent.replace('"', "") == typed.replace('"', "")  # a list takes a quoted phrase as its words
        assert "Something went wrong" not in answer.text
        assert "Usage:" not in answer.text
        if isinstance(command, Action) and "Confirm" in [button.label for button in answer.reply.buttons()]:
            await bot.clicks("Cancel", by="bob")


async def test_entered_word_is_never_taken_for_politeness_or_a_place(bot: Bot) -> None:
    button = build_form_button(REGISTRY.find("deploy"))
    for version in ("now", "prod", "to"):
        line = bot.pipeline.forms.compose_line(button, {"app": "myapp", "version": version, "dry_run": "yes"})

        assert f"+ image: myapp:{version}" in (await bot.says(line)).text


@pytest.mark.parametrize(
    ("name", "answers", "field"),
    [
        ("secret set", {"name": "db", "key": "API_KEY=canary-1234"}, "key"),
        ("secret set", {"name": "db", "key": "NAME canary-1234"}, ""),
        ("config set", {"app": "myapp", "values": "a=1\ndb.password=canary-1234"}, "values"),
        ("env set", {"app": "myapp", "variables": "DB_PASSWORD\ncanary-1234"}, "variables"),
        ("scale", {"app": "myapp", "replicas": "2", "reason": "token=canary-1234"}, "reason"),
    ],
)
async def test_secret_in_a_form_makes_no_line_and_is_not_repeated(bot: Bot, name, answers, field) -> None:
    with pytest.raises(UsageError) as refusal:
        bot.pipeline.forms.compose_line(build_form_button(REGISTRY.find(name)), answers)

    assert refusal.value.field == field
    assert "canary" not in refusal.value.message + refusal.value.hint


async def test_suggestions_are_those_of_the_person_and_the_other_answers(bot: Bot) -> None:
    await bot.says("deploy myapp v2")

    apps = await suggest(bot, "scale", "app", "ar")
    versions = await suggest(bot, "deploy", "version", app="myapp")
    places = await suggest(bot, "scale", "where", app="myapp")

    assert list_values(apps) == ["cart", "search"]
    assert [(version.value, version.description) for version in versions.values] == [
        ("v2", "runs in dev/shop"),
        ("v1", "runs in prod/shop, revision 1 in dev/shop"),
    ]
    assert list_values(places)[:2] == ["dev/shop", "prod/shop"]
    assert list_values(await suggest(bot, "drain", "where", by="bob")) == ["dev", "prod"]
    for field in ("app", "where", "version"):
        assert await suggest(bot, "deploy", field, by="eve") == Suggestions()
        assert await suggest(bot, "deploy", field, by="nobody") == Suggestions()


async def test_suggestions_have_no_name_of_a_place_without_a_grant(world) -> None:
    grants = (Grant(("alice",), "viewer", ("*",), ("shop",)), Grant(("alice",), "deployer", ("dev",), ("shop",)))
    async with run_whole_bot(world, policy=replace(build_demo_policy(), grants=grants)) as whole:
        apps, places = [await suggest(whole.bot, "logs", field) for field in ("app", "where")]
        versions = await suggest(whole.bot, "deploy", "version")
        targets, sources = [await suggest(whole.bot, "promote", field) for field in ("where", "from_")]
        hidden = await suggest(whole.bot, "deploy", "version", app="grafana")

    assert {place for app in apps.values for place in app.description.split(", ")} == {"dev/shop", "prod/shop"}
    assert all(version.description.endswith("/shop") for version in versions.values)
    assert list_values(places) == list_values(sources) == ["dev/shop", "dev", "prod", "prod/shop"]
    assert list_values(targets) == ["dev/shop", "dev"]
    assert list_values(hidden) == []


async def test_dead_cluster_is_named_and_does_not_hold_up_the_suggestions() -> None:
    async with run_small_world("myapp") as world, run_whole_bot(world) as whole:
        await whole.bot.says("apps")
        whole.prod.inject(is_any_call, hang, times=None)

        async with asyncio.timeout(3):
            first = await suggest(whole.bot, "scale", "app")
        reads = whole.dev.count(is_any_call)
        second = await suggest(whole.bot, "scale", "app", "my")

        assert (list_values(first), first.unread) == (["myapp"], ("prod",))
        assert second == first
        assert whole.dev.count(is_any_call) == reads
