"""Help, read from the registry and the commands' own models: never written twice."""

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Final, TypeAlias, assert_never

from bot.core.command import Action, Command, CommandRegistry, Decision, Query
from bot.core.parsing.usage import Parameter, format_usage, get_summary, list_parameters, list_place_parameters
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Table, Tone
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names

_SUMMARY_COLUMN: Final = "What it does"
_GROUPS: Final = ("Ship", "Look", "Explain", "Decide")
"""Queries in "Look" show what runs now; those in "Explain" are about the bot, or about how things came to be."""
_STARTER_BUTTONS: Final = (
    ("What can I do here?", "hello"),
    ("What runs here?", "apps"),
    ("Is anything broken?", "digest"),
)
"""What people who ask for help want to know first."""
_Row: TypeAlias = tuple[str, str]


@lru_cache(maxsize=1)
def build_overview(registry: CommandRegistry, prefix: str = "/k8s") -> Reply:
    """Every command with its summary, grouped by what people do."""
    names = dict.fromkeys([*_GROUPS, *map(_get_group, registry)])
    groups = {group: [command for command in registry if _get_group(command) == group] for group in names}
    return Reply(
        "This is what I understand.",
        parts=(
            *(_build_command_table(group, commands) for group, commands in groups.items() if commands),
            Note(
                f"`{prefix}` alone lists the apps, `{prefix} myapp` is an app's card, `{prefix} help scale` says more."
            ),
            Note("Name the place with `to prod`, `in shop`, `myapp@prod`, `in prod/shop`, or `--cluster` and `-n`."),
            Buttons(tuple(Button(label, line) for label, line in _STARTER_BUTTONS if registry.find(line))),
        ),
    )


def build_command_help(registry: CommandRegistry, name: str, prefix: str = "/k8s") -> Reply:
    """One command; or the commands that begin with a word (`rollout`); or the nearest names to an unknown one."""
    name = name.lower()
    subcommands = [candidate for candidate in registry if candidate.name.startswith(f"{name} ")]
    if command := registry.find(name):
        others = [candidate for candidate in subcommands if candidate is not command]
        return _describe_command(command, prefix).plus(*((_build_command_table("See also", others),) if others else ()))
    if subcommands:
        return Reply(f"`{name}` must be followed by one of these.", parts=(_build_command_table(name, subcommands),))
    suggestions = find_nearest(name, {candidate.partition(" ")[0] for candidate in registry.names})
    return Reply(
        f"There is no command `{name}`. {format_did_you_mean(suggestions)}".strip(),
        Tone.BAD,
        (Buttons(tuple(Button(candidate, f"help {candidate}") for candidate in suggestions)),)
        if suggestions
        else (build_overview(registry, prefix).parts),
    )


def _describe_command(command: Command, prefix: str) -> Reply:
    return Reply(get_summary(command), parts=tuple(_build_help_parts(command, prefix)))


def _build_help_parts(command: Command, prefix: str) -> Iterator[Part]:
    yield Code(format_usage(command, prefix))
    own_parameters = list_parameters(command.args)
    if arguments := _build_parameter_rows(parameter for parameter in own_parameters if parameter.positional):
        yield Table(("Argument", "What it is"), arguments)
    options = (
        *(parameter for parameter in own_parameters if not parameter.positional),
        *list_place_parameters(command.args),
    )
    if option_rows := _build_parameter_rows(options):
        yield Table(("Option", "What it is"), option_rows)
    if command.aliases:
        yield Note(f"Also called {join_names(command.aliases)}.")
    if command.examples:
        yield Code("\n".join(f"{prefix} {example}" for example in command.examples), "For example")
    if isinstance(command, Query):  # a change must never be one accidental tap away
        yield Buttons(tuple(Button(example, example) for example in command.examples))


def _build_parameter_rows(described: Iterable[Parameter]) -> tuple[_Row, ...]:
    return tuple(
        (", ".join(parameter.spellings) or parameter.metavar, _describe_parameter(parameter)) for parameter in described
    )


def _describe_parameter(parameter: Parameter) -> str:
    choices = f"one of {', '.join(parameter.choices)}" if parameter.choices else ""
    return "; ".join(filter(None, (parameter.help, choices)))


def _build_command_table(title: str, commands: Iterable[Command]) -> Table:
    return Table(
        (title, _SUMMARY_COLUMN), tuple((_format_short_usage(command), get_summary(command)) for command in commands)
    )


def _format_short_usage(command: Command) -> str:
    """Return a command's name and positional arguments, without options or places."""
    return " ".join(
        [command.name, *(parameter.usage_text for parameter in list_parameters(command.args) if parameter.positional)]
    )


def _get_group(command: Command) -> str:
    if command.group:
        return command.group
    match command:
        case Action():
            return "Ship"
        case Query():
            return "Look"
        case Decision():
            return "Decide"
        case other:
            assert_never(other)
