"""Words → one command and its validated arguments, or one sentence that says why not.

Which command is meant is decided here; how one command is written, in argument_parser.py; where, in place_words.py.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.args import Args, TypedPlace
from bot.core.command import Command, CommandRegistry, Query
from bot.core.errors import Choice, HelpWanted, UsageError
from bot.core.parsing import place_words
from bot.core.parsing.argument_parser import ArgumentParser, get_typed_place
from bot.core.parsing.usage import HELP
from bot.core.text import tokenizer
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import Token, shorten

_BOT: Final = "@steersman"


@dataclass(frozen=True, slots=True)
class Parsed:
    """A line that was understood.

    `line` is the canonical command line without the place: what the audit shows and buttons repeat. `guessed` tells
    that no command was named and a single unknown word was taken for an app: where there is no such app,
    `CommandParser.explain_unknown_word` has the answer. `assumed` means that the last mentioned app was filled in, so a
    change needs confirmation.
    """

    command: Command
    args: Args
    line: str
    guessed: bool = False
    assumed: bool = False

    @property
    def full_line(self) -> str:
        """The line with the place as it was said."""
        return self.line + place_words.format_place_options(self.where)

    @property
    def where(self) -> TypedPlace:
        """The place as said; empty for a command that takes none."""
        return get_typed_place(self.args)

    def format_line_at(self, cluster: str, namespace: str) -> str:
        """The line with its place, which reads back as the same arguments there; an empty namespace means all."""
        model = self.command.args
        if not model.takes_cluster:
            return self.line
        namespace = namespace if model.takes_namespace else ""
        return self.line + place_words.format_place_options(
            TypedPlace(cluster, namespace, everywhere=model.takes_everywhere and not namespace)
        )


class UnknownCommand(UsageError):
    """The first word of a line is no command."""


class CommandParser:
    """Reads lines for one registry. The syntax of every command is built once, here."""

    def __init__(self, registry: CommandRegistry, prefix: str = "/k8s") -> None:
        """Raises ValueError where two options of a command have one spelling."""
        self.registry = registry
        self.prefix = prefix
        names = frozenset(registry.names)
        self._argument_parsers = {command.name: ArgumentParser(command, prefix, names) for command in registry}

    def parse(self, typed: str) -> Parsed:
        """Read a line as it was typed, with or without the slash command before it.

        Raises:
            UsageError: with usage, suggestions, and lines that would run as choices.
            HelpWanted: `--help` behind a command, or behind the first word of several.

        """
        words = self.split_words(typed)
        if not words or (not words[0].quoted and words[0].text.lower() in place_words.PREPOSITIONS):
            return self._parse_arguments(self._find_first_command("apps", "help"), words)
        command, rest = self.find_command(words)
        if command is not None:
            try:
                return self._parse_arguments(command, rest)
            except UsageError as error:
                # `undo myapp to v1 in prod/shop` seems to name two places.
                if error.field != "where" or (reparsed := self._retry_with_to_option(command, rest)) is None:
                    raise
                return reparsed
        if words[0].text in HELP.spellings and not words[0].quoted:
            return self._parse_arguments(self._find_first_command("help"), words[1:])
        if words[0].text.startswith("-") and not words[0].quoted:
            return self._parse_arguments(self._find_first_command("apps", "help"), words)
        return self._parse_without_command(words)

    def parse_with_app(self, typed: str, app: str) -> Parsed | None:
        """Parse the line with this app inserted after its command; None if that is not valid."""
        try:
            command, rest = self.find_command(self.split_words(typed))
            return self._parse_arguments(command, (Token(app), *rest)) if command is not None else None
        except (UsageError, HelpWanted):
            return None

    def parse_with_to_option(self, typed: str, word: str) -> Parsed | None:
        """The line with `to v1` read as its option `--to` and not as a place; None where that makes no sense."""
        command, rest = self.find_command(self.split_words(typed))
        return self._retry_with_to_option(command, rest, word) if command is not None else None

    def parse_as(self, command: Command, words: Sequence[Token]) -> Parsed:
        """Read the words behind the name of this command and of no other. Raises UsageError, HelpWanted."""
        argument_parser = self._argument_parsers[command.name]
        args = argument_parser.parse(words)
        return Parsed(command, args, argument_parser.format_line(args))

    def read_values(self, command: Command, words: Sequence[Token]) -> tuple[Mapping[str, object], TypedPlace] | None:
        """Return what the words behind a command say, complete and valid or not; None if one belongs to no field."""
        return self._argument_parsers[command.name].read_values(words)

    def replace_args(self, parsed: Parsed, **fields: object) -> Parsed:
        """The same command with other arguments."""
        args = parsed.args.model_copy(update=fields)
        return Parsed(parsed.command, args, self._argument_parsers[parsed.command.name].format_line(args))

    def takes_value(self, command: Command, option: str) -> bool:
        """Return whether a command has this option, and the option takes a value."""
        parameter = self._argument_parsers[command.name].spellings.get(option)
        return parameter is not None and not parameter.flag

    def takes_words(self, command: Command) -> bool:
        """Return whether a command takes a place and any number of words."""
        positional = self._argument_parsers[command.name].positional
        return command.args.takes_cluster and bool(positional) and positional[0].repeated

    def split_words(self, typed: str) -> tuple[Token, ...]:
        """The words of a line, without the slash command or the bot's name before them."""
        words = tokenizer.tokenize(typed)
        return words[1:] if words and words[0].text.lower() in (self.prefix, _BOT) else words

    def find_command(self, words: Sequence[Token]) -> tuple[Command | None, tuple[Token, ...]]:
        """The command with the longest name that the words begin with, and the words behind it."""
        for length in (2, 1):
            head = words[:length]
            name = " ".join(word.text.lower() for word in head)
            if not any(word.quoted for word in head) and (command := self.registry.find(name)):
                return command, tuple(words[length:])
        return None, tuple(words)

    def explain_unknown_word(self, word: str, apps: Iterable[str] = ()) -> UsageError:
        """What to say to a word that is neither a command nor one of `apps`."""
        app_names = tuple(apps)
        suggestions = find_nearest(word, (*self._list_next_words(()), *app_names))
        lines = (f"app {name}" if name in app_names and not self.registry.find(name) else name for name in suggestions)
        return UsageError(
            f"There is no command or app `{shorten(word)}`. {format_did_you_mean(suggestions)}".strip(),
            hint=self._help_hint,
            suggestions=suggestions,
            choices=self._build_choices(map(_split_name, lines)),
        )

    def complete(self, typed: str) -> tuple[str, ...]:
        """Return sorted completions for the last word: commands, options and fixed choices."""
        try:
            words = list(self.split_words(typed))
        except UsageError:
            return ()
        last = words.pop().text if words and not typed[-1:].isspace() else ""
        return tuple(
            sorted({word for word in self._list_completions(words, last) if word.lower().startswith(last.lower())})
        )

    def _list_completions(self, words: list[Token], last: str) -> Iterable[str]:
        command, rest = self.find_command(words)
        if command is not None and command.name == "help":
            words, command = list(rest), None
        if command is None:
            return self._list_next_words(words)
        argument_parser = self._argument_parsers[command.name]
        if last.startswith("-"):
            return argument_parser.spellings
        option = argument_parser.spellings.get(rest[-1].text) if rest else None
        if option is not None and not option.flag:
            return option.choices
        return (*self._list_next_words(words), *argument_parser.list_next_choices(rest))

    def _list_next_words(self, words: Sequence[Token]) -> Iterable[str]:
        """The next words of the command names that begin with these."""
        texts = [word.text.lower() for word in words]
        names = [name.split() for name in self.registry.names]
        return [name[len(texts)] for name in names if len(name) > len(texts) and name[: len(texts)] == texts]

    @property
    def _help_hint(self) -> str:
        return f"`{self.prefix} help` lists the commands."

    def _find_first_command(self, *names: str) -> Command:
        for name in names:
            if command := self.registry.find(name):
                return command
        raise UsageError("This line names no command.", suggestions=self.registry.names)

    def _parse_arguments(self, command: Command, words: Sequence[Token], *, guessed: bool = False) -> Parsed:
        argument_parser = self._argument_parsers[command.name]
        try:
            args = argument_parser.parse(words)
        except UsageError:
            if isinstance(command, Query) and command.then and words and not words[0].text.startswith("-"):
                return self._parse_arguments(self._find_first_command(command.then), words)
            raise
        return Parsed(command, args, argument_parser.format_line(args), guessed)

    def _retry_with_to_option(self, command: Command, words: Sequence[Token], value: str = "") -> Parsed | None:
        """The command with `to` (before this value, or the first one) as its option `--to`."""
        pairs = [at for at in range(len(words) - 1) if words[at].text.lower() == "to" and not words[at].quoted]
        at = next((at for at in pairs if value in ("", words[at + 1].text)), None)
        if at is None or "--to" not in self._argument_parsers[command.name].spellings:
            return None
        try:
            return self._parse_arguments(command, (*words[:at], Token("--to"), *words[at + 1 :]))
        except UsageError as error:
            options = self._argument_parsers[command.name].spellings.values()
            if any(option.field == error.field and "to" in option.excludes for option in options):
                raise
            return None
        except HelpWanted:
            return None

    def _parse_without_command(self, words: tuple[Token, ...]) -> Parsed:
        """Handle a line without a command: one word may be an app, several are a mistyped command."""
        first = "" if words[0].quoted else words[0].text.lower()
        subcommands = tuple(name for name in self.registry.names if name.startswith(f"{first} "))
        wants_help = any(word.text in HELP.spellings and not word.quoted for word in words[1:])
        if first and (wants_help or (subcommands and len(words) == 1)):
            raise HelpWanted(first)
        app_command = self.registry.find("app")
        if app_command is not None and not subcommands:
            try:
                return self._parse_arguments(app_command, words, guessed=True)
            except UsageError as error:
                if error.field == "where":
                    raise
                # More than a name: not an app, but a command whose name is wrong.
        raise self._explain_unknown_command(words, subcommands)

    def _explain_unknown_command(self, words: tuple[Token, ...], subcommands: Sequence[str]) -> UsageError:
        first, rest = words[0], words[1:]
        suggestions = _find_nearest_commands(words, subcommands or self.registry.names)
        corrected_lines = [(*_split_name(name), *words[len(_split_name(name)) :]) for name in suggestions]
        command, arguments = self.find_command(rest)
        reordered = (
            self._build_choices([(*_split_name(command.name), first, *arguments)])
            if command and "app" in command.args.model_fields
            else ()
        )
        if subcommands:
            alternatives = join_names([name.partition(" ")[2] for name in subcommands], "or")
            message = f"`{first.text.lower()}` must be followed by {alternatives}, not by `{shorten(rest[0].text)}`."
        elif command is not None and reordered:  # the app first, as one would say it: `myapp status`
            message = f"The command comes first: `{command.name}`, then `{shorten(first.text)}`."
            return UsageError(message, suggestions=(command.name,), choices=reordered)
        else:
            message = f"There is no command `{shorten(first.text)}`. {format_did_you_mean(suggestions)}".strip()
        return (UsageError if subcommands else UnknownCommand)(
            message, hint=self._help_hint, suggestions=suggestions, choices=self._build_choices(corrected_lines)
        )

    def _build_choices(self, lines: Iterable[tuple[Token, ...]]) -> tuple[Choice, ...]:
        """Those of the lines that would run."""
        return tuple(Choice(line, line) for line in dict.fromkeys(self._filter_valid_lines(lines)))

    def takes_command(self, command: Command) -> bool:
        """Whether the words after a command are another one, as in `can deploy`."""
        return any(slot.metavar.startswith("command") for slot in self._argument_parsers[command.name].positional)

    def _filter_valid_lines(self, lines: Iterable[tuple[Token, ...]]) -> Iterator[str]:
        for words in lines:
            command, rest = self.find_command(words)
            inner = (
                self.find_command(rest)[0] if command is not None and rest and self.takes_command(command) else command
            )
            if command is None or inner is None or (inner is not command and self.takes_command(inner)):
                continue
            try:
                parsed = self._parse_arguments(command, rest)
            except (UsageError, HelpWanted):
                continue
            yield parsed.full_line


def _find_nearest_commands(words: Sequence[Token], names: Iterable[str]) -> tuple[str, ...]:
    """Return the command names that nearly match the first words, comparing as many words as each name has."""
    by_length = [(length, [name for name in names if len(name.split()) == length]) for length in (2, 1)]
    return tuple(
        match
        for length, candidates in by_length
        if len(words) >= length
        for match in find_nearest(" ".join(word.text for word in words[:length]), candidates)
    )


def _split_name(name: str) -> tuple[Token, ...]:
    return tuple(map(Token, name.split()))
