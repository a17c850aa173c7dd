"""Help, read from the registry and the commands' own models: never written twice."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final, TypeAlias

from bot.core.command import Action, Command, CommandRegistry, Query
from bot.core.parsing.forms import build_form_button
from bot.core.parsing.usage import Parameter, format_usage, get_summary, list_parameters, list_place_parameters
from bot.core.reply import Bullets, Button, Buttons, Code, Fields, Note, Part, Reply, Table, Text, Tone
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import quote

GROUPS: Final = {
    "Release": "ship a version, follow it, take it back",
    "Troubleshoot": "see what runs, and why it is broken",
    "Settings": "variables, ConfigMaps and Secrets",
    "Capacity": "replicas, CPU, memory and volumes",
    "Monitoring": "alerts, digests and best practices",
    "Teamwork": "approvals, locks and freezes",
    "Objects": "nodes, Jobs and YAML",
    "Access": "who may do what, and who did",
}
"""The tasks that commands belong to, in the order in which `help` shows them."""
DAILY_COMMANDS: Final = {
    "apps": "`apps` what runs here",
    "logs": "`logs <app>` its newest log lines",
    "why": "`why <app>` why it is broken",
    "deploy": "`deploy <app> <version>` ship it",
    "rollout status": "`status <app>` how its rollout goes",
    "undo": "`undo <app>` take a change back",
    "rollout restart": "`restart <app>` replace its pods",
    "scale": "`scale <app> 3` set its replicas",
    "config set": "`config set <app> A=1` a setting",
    "alerts": "`alerts` what is wrong now",
    "approvals": "`approvals` what waits for you",
}
"""The line of each on the first page. A phone shows about 38 characters without a line break."""
_OTHER_GROUP: Final = "Other"
_Row: TypeAlias = tuple[str, str]
MayUse: TypeAlias = Callable[[Command], bool]


def group_commands(commands: Iterable[Command]) -> Mapping[str, tuple[Command, ...]]:
    """Return the commands of each group that has any. Daily commands come first, and new groups last."""
    ranks = {name: rank for rank, name in enumerate(DAILY_COMMANDS)}
    groups: dict[str, tuple[Command, ...]] = dict.fromkeys(GROUPS, ())
    for command in sorted(commands, key=lambda command: ranks.get(command.name, len(ranks))):
        group = command.group or _OTHER_GROUP
        groups[group] = (*groups.get(group, ()), command)
    return {group: members for group, members in groups.items() if members}


def build_first_page(registry: CommandRegistry, prefix: str, may_use: MayUse, owner_phrase: str) -> Reply:
    """Build the page that fits a phone: the daily commands that the reader may use, and a button for each group."""
    usable = {command.name: command for command in registry if may_use(command)}
    if not usable:
        return Reply(f"You hold no role yet. {owner_phrase} can give you one.", Tone.WARN)
    lines = [line for name, line in DAILY_COMMANDS.items() if name in usable]
    group_buttons = _build_group_buttons(group_commands(usable.values()))
    return Reply(
        f"Type these after `{prefix}`:" if lines else f"Choose a task, or type `{prefix} help all`.",
        parts=(
            *((Text("\n".join(lines)),) if lines else ()),
            Note("Add `in <cluster>` or `in <namespace>` for another place. More by task:"),
            Buttons((*group_buttons, Button("All", "help all"))),
        ),
    )


def build_group_page(registry: CommandRegistry, name: str, prefix: str, may_use: MayUse) -> Reply | None:
    """Build the page of a group, or return None if no group has this name."""
    for group, commands in group_commands(registry).items():
        if group.lower() == name.lower():
            usable = [command for command in commands if may_use(command)]
            return Reply(
                f"{group}: {GROUPS[group]}." if group in GROUPS else f"{group}:",
                parts=(
                    *((_build_command_list("", usable),) if usable else ()),
                    *_build_missing_note(command for command in commands if command not in usable),
                    Note(f"`{prefix} help {(usable or commands)[0].name}` explains one command, with examples."),
                    *_build_form_buttons(usable),
                ),
            )
    return None


def build_overview(registry: CommandRegistry, prefix: str = "/k8s", may_use: MayUse = lambda _: True) -> Reply:
    """Name every command by task, and those that the reader may not use apart. A task's page has the summaries."""
    usable = [command for command in registry if may_use(command)]
    groups = group_commands(usable)
    return Reply(
        "All commands, by task.",
        parts=(
            Fields(tuple((group, ", ".join(command.name for command in members)) for group, members in groups.items())),
            *_build_missing_note(command for command in registry if command not in usable),
            Note(
                f"`{prefix}` alone lists the apps, `{prefix} myapp` is an app's card, `{prefix} help scale` says more."
            ),
            Note("Name the place with `to prod`, `in shop`, `myapp@prod`, `in prod/shop`, or `--cluster` and `-n`."),
            Buttons(_build_group_buttons(groups)),
        ),
    )


def build_command_help(registry: CommandRegistry, name: str, prefix: str = "/k8s") -> Reply:
    """One command; or the commands that begin with a word (`rollout`); or the nearest names to an unknown one."""
    name = name.lower()
    subcommands = [candidate for candidate in registry if candidate.name.startswith(f"{name} ")]
    if command := registry.find(name):
        others = [candidate for candidate in subcommands if candidate is not command]
        return _describe_command(command, prefix).plus(*((_build_command_list("See also", others),) if others else ()))
    if subcommands:
        return Reply(f"`{name}` must be followed by one of these.", parts=(_build_command_list("", subcommands),))
    suggestions = find_nearest(name, {candidate.partition(" ")[0] for candidate in registry.names})
    buttons = tuple(Button(candidate, f"help {candidate}") for candidate in suggestions)
    return Reply(
        f"There is no command `{name}`. {format_did_you_mean(suggestions)}".strip(),
        Tone.BAD,
        (Buttons(buttons or (Button("Daily commands", "help"), Button("All commands", "help all"))),),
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
    yield from _build_form_buttons((command,))


def _build_parameter_rows(described: Iterable[Parameter]) -> tuple[_Row, ...]:
    return tuple(
        (", ".join(parameter.spellings) or parameter.metavar, describe_parameter(parameter)) for parameter in described
    )


def describe_parameter(parameter: Parameter) -> str:
    choices = f"one of {', '.join(parameter.choices)}" if parameter.choices else ""
    return "; ".join(filter(None, (parameter.help, choices)))


def _build_command_list(title: str, commands: Iterable[Command]) -> Bullets:
    """Build a list, because a phone shows only the first column of a wide table."""
    return Bullets(title, tuple(f"`{_format_short_usage(command)}` {get_summary(command)}" for command in commands))


def _build_form_buttons(commands: Iterable[Command]) -> tuple[Buttons, ...]:
    buttons = tuple(build_form_button(command) for command in commands if isinstance(command, Action))
    return (Buttons(buttons),) if buttons else ()


def _build_group_buttons(groups: Iterable[str]) -> tuple[Button, ...]:
    return tuple(Button(group, f"help {quote(group.lower())}") for group in groups)


def _build_missing_note(commands: Iterable[Command]) -> tuple[Note, ...]:
    names = [command.name for command in commands]
    return (Note(f"Your roles do not include {', '.join(names)}. `who-can {names[0]}` says who may."),) if names else ()


def _format_short_usage(command: Command) -> str:
    """Return a command's name and positional arguments, without options or places."""
    return " ".join(
        [command.name, *(parameter.usage_text for parameter in list_parameters(command.args) if parameter.positional)]
    )
