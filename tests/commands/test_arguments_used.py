"""Every argument of every command is used or reported. Most cases are generated from the registry."""

import re
from pathlib import Path

import pytest
from rigs.bots.chat import Bot

import commands
from bot.core.command import Command, CommandRegistry
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.usage import Parameter, list_parameters, list_place_parameters

REGISTRY = CommandRegistry.of(commands)
PARSER = CommandParser(REGISTRY)
ROOT = Path(__file__).parents[2]
ALWAYS_ON = {"server_side", "ignore_daemonsets"}
"""Switches of kubectl for what the command does anyway."""
COMMANDS = pytest.mark.parametrize("command", tuple(REGISTRY), ids=lambda command: command.name)


def type_parameter(parameter: Parameter) -> str:
    return "x" if parameter.positional else parameter.name if parameter.flag else f"{parameter.name} 1"


def type_required(command: Command) -> str:
    required = [parameter for parameter in list_parameters(command.args) if parameter.required]
    return " ".join((command.name, *map(type_parameter, required)))


@COMMANDS
def test_arguments_of_every_command_are_read_by_the_code(command: Command) -> None:
    folders = (ROOT / "commands", ROOT / "bot" / "core")
    sources = [path.read_text() for folder in folders for path in folder.rglob("*.py")]
    readers = "".join(source for source in sources if command.args.__name__ in source)
    inherited = {field for base in command.args.__bases__ for field in base.model_fields}
    own = {parameter.field for parameter in list_parameters(command.args)} - inherited - ALWAYS_ON - {"app", "filename"}

    assert [field for field in own if not re.search(rf"\.{field}\b", readers)] == []


@COMMANDS
def test_arguments_that_are_given_twice_are_refused(command: Command) -> None:
    for option in (*list_parameters(command.args), *list_place_parameters(command.args)):
        if not option.positional and not option.repeated:
            with pytest.raises(UsageError, match=f"`{option.name}` is given twice"):
                PARSER.parse_as(command, PARSER.split_words(f"{type_parameter(option)} {type_parameter(option)}"))


@COMMANDS
@pytest.mark.parametrize("surplus", ["surplus", "--surplus", "SURPLUS=1"])
def test_arguments_in_surplus_are_refused_or_reach_the_command(command: Command, surplus: str) -> None:
    for example in command.examples:
        try:
            line = PARSER.parse(f"{example} {surplus}").line
        except UsageError:
            continue
        assert surplus in line, example


@pytest.mark.parametrize(
    ("command", "option", "other"),
    [
        pytest.param(command, option, field, id=f"{command.name} {option.name} {field}")
        for command in REGISTRY
        for option in list_parameters(command.args)
        for field in option.excludes
    ],
)
def test_arguments_that_exclude_each_other_are_refused(command: Command, option: Parameter, other: str) -> None:
    [excluded] = [parameter for parameter in list_parameters(command.args) if parameter.field == other]

    with pytest.raises(UsageError, match="cannot be combined with"):
        PARSER.parse(f"{type_required(command)} {type_parameter(excluded)} {type_parameter(option)}")


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("scale mailer 2 --more --fewer", "`--more` cannot be combined with `--fewer`"),
        ("unlock myapp --queue --to bob", "cannot be combined"),
        ("unsilence myapp --id 1", "cannot be combined"),
        ("undo myapp --change a1 --to v1", "cannot be combined"),
        ("undo myapp --to v1 --from v9", "v9"),
        ("apply --undo a1 --force-conflicts", "`--force-conflicts`"),
        ("config copy myapp-config other A=1 --draft 1", "cannot be combined"),
        ("get pods -o yaml --wide", "cannot be combined"),
        ("restart mailer --reason fix it", "Put text with spaces in double quotes"),
        ("env set myapp A=1 A=2", "`A` is given twice"),
        ("config set myapp server.port=1 server.port=2", "`server.port` is given twice"),
        ("resources mailer cpu=10m cpu=20m", "The cpu request is given twice"),
        ("kubectl set resources deploy/mailer --requests=cpu=10m --requests=cpu=20m", "twice"),
        ("kubectl get pods --watch", "I ignored `--watch`"),
        ("kubectl logs -f deploy/myapp --timestamps", "I ignored `--timestamps`"),
        ("kubectl logs -f deploy/myapp", "I ignored `-f`"),
        ("kubectl rollout restart deploy/mailer --timeout=5m", "I ignored `--timeout`"),
        ("kubectl create job mine --from=cronjob/report", "I ignored the name `mine`"),
    ],
)
async def test_arguments_without_effect_are_reported(bot: Bot, line: str, said: str) -> None:
    assert said in (await bot.says(line)).text


async def test_arguments_of_a_confirmation_take_no_reason(bot: Bot) -> None:
    await bot.says("scale mailer 0")

    assert "takes no reason" in (await bot.says(f"{bot.button('Confirm').line} --reason why")).text


async def test_arguments_that_were_used_are_not_reported(bot: Bot) -> None:
    assert "I ignored" not in (await bot.says("pods -w")).text
