"""The form of any command holds all that its examples say, and its line reads back as what was entered."""

import os
import random
from enum import StrEnum
from typing import Annotated

import pytest
from rigs.slack.view_kit import find_view_errors

from bot.core.args import AppArgs, Arg, ChangeArgs, Duration, Opt
from bot.core.command import CommandRegistry, Context, action
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.forms import FieldKind, compose_line, generate_form, read_answers
from bot.core.plan import Risk
from bot.core.reply import Reply
from bot.runtime.wiring import load_registry
from bot.slack.render.command_form import build_command_modal

REGISTRY = load_registry()
PARSER = CommandParser(REGISTRY)


class Colour(StrEnum):
    BLUE = "blue"
    GREEN = "green"


class SwitchArgs(ChangeArgs, AppArgs):
    """Send the traffic to one colour."""

    colour: Annotated[Colour, Arg(help="which one")]
    within: Duration | None = None
    tag: tuple[str, ...] = ()
    token: Annotated[str, Opt(in_form=False)] = ""


@action("switch", risk=Risk.CHANGE, needs=())
async def switch(ctx: Context, args: SwitchArgs) -> Reply:
    return Reply("")


def test_form_of_an_own_command_comes_from_its_model() -> None:
    form = generate_form(switch, {"app": "cart"}, "dev/shop")
    answers = form.answers | {"colour": "green", "within": "5m", "tag": "a b", "where": "prod", "dry_run": "yes"}

    parsed = CommandParser(CommandRegistry([switch])).parse(compose_line(switch, answers))

    assert [(field.label, field.kind, field.required) for field in form.fields][:5] == [
        ("App", FieldKind.APP, True),
        ("Colour", FieldKind.CHOICE, True),
        ("Place", FieldKind.PLACE, False),
        ("Within", FieldKind.TEXT, False),
        ("Tag", FieldKind.WORDS, False),
    ]
    assert "token" not in [field.name for field in form.fields]
    assert parsed.full_line == "switch cart green --within 5m --tag a --tag b --dry-run in prod"


def test_modal_of_every_command_is_one_that_slack_takes() -> None:
    for command in (*REGISTRY, switch):
        for value in ("", "x", "<!channel> " * 300):
            form = generate_form(
                command, {field.name: value for field in generate_form(command, {}).fields}, "dev/shop"
            )
            for menus_load in (True, False):
                assert find_view_errors(build_command_modal(form, "{}", menus_load=menus_load)) == [], command.name


def test_form_says_what_each_example_says() -> None:
    compared = 0
    for parsed in (PARSER.parse(line) for command in REGISTRY for line in command.examples):
        answers = read_answers(PARSER, parsed.command, PARSER.find_command(PARSER.split_words(parsed.full_line))[1])
        if answers is not None:
            again = PARSER.parse(compose_line(parsed.command, answers))
            compared += 1

            assert (again.line.replace('"', ""), again.where.everywhere, bool(again.where)) == (
                parsed.line.replace('"', ""),
                parsed.where.everywhere,
                bool(parsed.where),
            )
    assert compared > 150


def test_any_text_is_read_back_exactly_or_refused_at_its_field() -> None:
    pieces = [
        "a",
        " ",
        '"',
        "'",
        "`",
        "\\",
        "--dry-run",
        " in prod",
        "&lt;",
        "<@U1>",
        "\u201c",
        "\u2014",
        ";",
        "?",
        "=",
        "\t",
        ".",
    ]
    chance, command, written = random.Random(1), REGISTRY.find("env set"), 0  # noqa: S311 - seeded test data
    for _ in range(20_000 if os.environ.get("STEERSMAN_SOAK") else 400):
        text = "".join(chance.choices(pieces, k=chance.randint(1, 6)))
        if "\t" in text:
            with pytest.raises(UsageError, match="a tab") as refusal:
                compose_line(command, {"app": "cart", "variables": f"A={text}"})
            assert refusal.value.field == "variables"
            continue
        args = PARSER.parse(compose_line(command, {"app": "cart", "variables": f"A={text}", "reason": text})).args
        written += 1

        assert (args.variables, args.reason, args.dry_run, bool(args.where)) == (
            (f"A={text}",),
            text.strip(),
            False,
            False,
        )
    assert written > 200


def test_argument_after_an_empty_one_is_not_taken_for_it() -> None:
    with pytest.raises(UsageError, match="App is needed with Checks") as refusal:
        compose_line(REGISTRY.find("check fix"), {"checks": "seccomp"})

    assert refusal.value.field == "app"
