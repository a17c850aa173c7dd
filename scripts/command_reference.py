"""Print docs/commands.md: every command with its arguments, options and examples, from the registry."""

import re
import sys
from collections.abc import Iterable, Iterator
from typing import Final

import commands
from bot.core.command import Action, Command, CommandRegistry, Decision
from bot.core.parsing.help import GROUPS, describe_parameter, group_commands
from bot.core.parsing.usage import CLUSTER, EVERYWHERE, NAMESPACE, Parameter, format_usage, get_summary, list_parameters
from bot.core.text.suggest import join_names

_INTRODUCTION: Final = """\
# Commands

<!-- Generated from the commands themselves by `make docs`. Do not edit. -->

Type each after `/k8s`, after a mention of the bot, or in a direct message to it. `help deploy` shows the same in the
chat. In the usage lines `<app>` is required, `[version]` is optional, and `…` may be repeated.
New here? Read [the guide](guide.md) first.
"""
_PLACES: Final = """\
## Options of many commands

A place can also be written as `to prod`, `in shop`, `on prod`, `in prod/shop` or `myapp@prod`.
"""
_SHARED_FIELDS: Final = ("break_glass", "dry_run")


def build_reference(registry: CommandRegistry) -> str:
    groups = group_commands(registry)
    index = (
        f"| [{group}](#{_make_anchor(group)}) | {', '.join(map(_format_link, members))} |"
        for group, members in groups.items()
    )
    shared = {
        parameter.field: parameter
        for parameter in list_parameters(next(command for command in registry if command.name == "deploy").args)
        if parameter.field in _SHARED_FIELDS
    }
    sections = [
        _INTRODUCTION,
        "\n".join(("| task | commands |", "|---|---|", *index, "")),
        _PLACES,
        _format_table((CLUSTER, NAMESPACE, EVERYWHERE, *shared.values())),
    ]
    for group, members in groups.items():
        purpose = GROUPS.get(group, "commands without a task")
        sections.append(f"## {group}\n\n{purpose[0].upper()}{purpose[1:]}.\n")
        sections.extend(section for command in members for section in _describe_command(command))
    return "\n".join(sections)


def _describe_command(command: Command) -> Iterator[str]:
    kind = (
        "A change."
        if isinstance(command, Action)
        else "A decision."
        if isinstance(command, Decision)
        else "Reads only."
    )
    aliases = f" Also called {join_names(command.aliases)}." if command.aliases else ""
    yield f"### {command.name}\n\n{_escape(get_summary(command))} {kind}{aliases}\n\n`{format_usage(command)}`\n"
    if parameters := [
        parameter for parameter in list_parameters(command.args) if parameter.field not in _SHARED_FIELDS
    ]:
        yield _format_table(parameters)
    yield "\n".join(("```", *(f"/k8s {example}" for example in command.examples), "```", ""))


def _format_table(parameters: Iterable[Parameter]) -> str:
    rows = (
        (", ".join(f"`{name}`" for name in parameter.spellings or (parameter.metavar,)), describe_parameter(parameter))
        for parameter in parameters
    )
    lines = (" | ".join(_escape(cell).replace("|", r"\|") for cell in row) for row in rows)
    return "\n".join(("| argument or option | meaning |", "|---|---|", *(f"| {line} |" for line in lines), ""))


def _escape(text: str) -> str:
    """Keep `<` outside of backticks from starting an HTML tag."""
    return re.sub(r"(`[^`]*`)|<", lambda match: match[1] or "&lt;", text)


def _format_link(command: Command) -> str:
    return f"[{command.name}](#{_make_anchor(command.name)})"


def _make_anchor(heading: str) -> str:
    return heading.lower().replace(" ", "-")


if __name__ == "__main__":
    sys.stdout.write(build_reference(CommandRegistry.of(commands)))
