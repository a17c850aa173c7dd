"""Parse one command's arguments: click extracts the options, the rest are positional, and the model validates.

click neither prints nor exits here. Every error is worded here: neither click's nor pydantic's texts reach a person.
"""

import re
from collections import Counter
from collections.abc import Container, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final, TypeAlias

import click
from pydantic import ValidationError

from bot.core.args import KIND_WORDS, Args, ClusterArgs, TypedPlace, name_cluster
from bot.core.command import Command
from bot.core.errors import Choice, HelpWanted, UsageError
from bot.core.parsing import place_words
from bot.core.parsing.conflicts import check_assignments, check_exclusions
from bot.core.parsing.place_lists import rewrite_place_lists
from bot.core.parsing.usage import (
    CLUSTER,
    EVERYWHERE,
    HELP,
    NAMESPACE,
    Parameter,
    format_line,
    format_usage,
    list_parameters,
    list_place_parameters,
)
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import Token, shorten, strip_invisible

_LITERAL: Final = "\0"  # marks a word that click must not read as an option; never in typed text
_NUMBER: Final = re.compile(r"-\d")
_DIGITS: Final = re.compile(r"[0-9]+")
_EQUALS: Final = re.compile(r"(--?[A-Za-z][A-Za-z-]*)=(.*)", re.DOTALL)
_ONE_DASH: Final = re.compile(r"-[A-Za-z][A-Za-z-]+")
_END_MARKS: Final = ".,!?…"  # a sentence's end, not a name's: phones write a full stop for two spaces
_MOST_NAMED: Final = 3  # how many surplus words an error lists

_OptionValues: TypeAlias = dict[Parameter, tuple[str, ...]]
_FieldValues: TypeAlias = dict[str, str | bool | tuple[str, ...]]


class ArgumentParser:
    """The syntax of one command, built once."""

    def __init__(self, command: Command, prefix: str, names: Container[str]) -> None:
        """`names` are those of all commands. Raises ValueError where two options have one spelling."""
        own_parameters = list_parameters(command.args)
        self.command = command
        self._command_names = names
        self.usage = format_usage(command, prefix)
        self.positional = tuple(parameter for parameter in own_parameters if parameter.positional)
        self.options = (
            *(parameter for parameter in own_parameters if not parameter.positional),
            *list_place_parameters(command.args),
            HELP,
        )
        self.spellings = {spelling: option for option in self.options for spelling in option.spellings}
        counts = Counter(spelling for option in self.options for spelling in option.spellings)
        if duplicates := [spelling for spelling, count in counts.items() if count > 1]:
            raise ValueError(f"two options of `{command.name}` are called {join_names(duplicates)}")

    @cached_property
    def _click_command(self) -> click.Command:
        return click.Command(
            self.command.name,
            params=[
                *(_build_click_option(f"option{at}", option) for at, option in enumerate(self.options)),
                click.Argument(["words"], nargs=-1, type=click.UNPROCESSED),
            ],
            add_help_option=False,
        )

    def format_line(self, args: Args) -> str:
        """The canonical line that says these arguments, without the place."""
        return format_line(self.command, args, self._command_names)

    def parse(self, words: Sequence[Token]) -> Args:
        """Parse the words after the command's name into arguments.

        Raises:
            UsageError: with this command's usage.
            HelpWanted: `--help` is among them.

        """
        try:
            return self._parse_words(words)
        except click.NoSuchOption as error:
            refusal = self._explain_unknown_option(error.option_name, words)
        except UsageError as error:
            refusal = error
        refusal.usage = self.usage
        raise refusal from None

    def list_next_choices(self, words: Sequence[Token]) -> tuple[str, ...]:
        """The closed choices of the positional that comes next."""
        try:
            at = len(self._split_options(words)[0])
        except (click.NoSuchOption, UsageError):
            return ()
        return self.positional[at].choices if at < len(self.positional) else ()

    def read_values(self, words: Sequence[Token]) -> tuple[Mapping[str, object], TypedPlace] | None:
        """Return the values by field and the place, without checking them; None if a word belongs to no field."""
        try:
            return self._assign_words(words)
        except (click.NoSuchOption, UsageError, HelpWanted):
            return None

    def _parse_words(self, words: Sequence[Token]) -> Args:
        return self._validate_args(*self._assign_words(words))

    def _assign_words(self, words: Sequence[Token]) -> tuple[_FieldValues, TypedPlace]:
        positionals, option_values = self._split_options(rewrite_place_lists(words, self.spellings))
        if HELP in option_values:
            raise HelpWanted(self.command.name)
        takes_number = any(parameter.number for parameter in self.positional)
        rest, places = place_words.extract_places(
            positionals,
            takes_number=takes_number,
            takes_schedule=self.command.args.takes_schedule,
            takes_values=any("=" in parameter.metavar for parameter in self.positional),
        )
        where = self._build_place(option_values, places)
        if any(parameter.metavar.lower() == "name=value" for parameter in self.positional):
            check_assignments(rest, words[-1:], self.positional[-1].field)
        has_value_option = any(not option.flag for option in option_values)
        values = self._assign_positionals(rest, has_value_option=has_value_option) | _to_field_values(option_values)
        return values, where

    def _split_options(self, words: Sequence[Token]) -> tuple[list[Token], _OptionValues]:
        """Split the words into positionals and option values. A flag gives one empty text per use."""
        argv = list(self._build_argv(words))
        # click needs longer than all the rest, so it is asked only where there is an option that it may know.
        first = next((word for word in argv if word.startswith("-")), "").partition("=")[0]
        if not first:
            return list(map(_to_positional_token, argv)), {}
        if first.startswith("--") and first != "--" and first not in self.spellings:
            raise click.NoSuchOption(first)
        try:
            params = self._click_command.make_context(self.command.name, argv).params
        except click.BadOptionUsage as error:
            raise UsageError(f"`{error.option_name}` needs a value.") from None
        option_values: _OptionValues = {}
        for at, option in enumerate(self.options):
            values = params[f"option{at}"]
            if values:
                option_values[option] = (
                    ("",) * values if option.flag else tuple(_check_option_value(option, value) for value in values)
                )
                if len(option_values[option]) > 1 and not option.repeated:
                    raise UsageError(f"`{option.name}` is given twice.", field=option.field)
        return [_to_positional_token(word) for word in params["words"]], option_values

    def _build_argv(self, words: Sequence[Token]) -> Iterator[str]:
        """Return the words for click, with literals marked so that they are not read as options."""
        literal = False
        for at, word in enumerate(words):
            before = None if literal or not at or words[at - 1].quoted else self._find_option(words[at - 1].text)
            is_verbatim = word.quoted or (word.is_value and (before is None or before.flag))
            typed = word.text if is_verbatim or at < len(words) - 1 else _strip_end_marks(word.text)
            assignment = None if literal or word.quoted else _EQUALS.fullmatch(typed)
            if before and before.free_text and (not typed.startswith("-") or _NUMBER.match(typed)):
                yield _LITERAL + (word.typed or word.text)
            elif literal or word.quoted or _NUMBER.match(typed):
                yield _LITERAL + typed
            elif typed == "--":
                literal = True
            elif assignment and (option := self.spellings.get(name := self._fix_single_dash(assignment[1]))):
                if option.flag:
                    raise UsageError(f"`{name}` is a switch and takes no value.", field=option.field)
                value = (word.typed or word.text).partition("=")[2] if option.free_text else assignment[2]
                yield from (name, _LITERAL + value)
            elif (
                typed.lower() == "to"
                and "--to" in self.spellings
                and words[at + 1 : at + 2]
                and words[at + 1].text.isdecimal()
            ):
                yield "--to"
            elif (
                typed.lower() == "from"
                and (source := self.spellings.get("--from"))
                and (source.required or _has_target_place(words[at + 2 :]))
            ):
                yield "--from"
            elif typed == "--to" and typed not in self.spellings:
                yield "to"  # `--to prod`: the place
            else:
                yield self._fix_single_dash(typed)

    def _find_option(self, word: str) -> Parameter | None:
        return self.spellings.get(self._fix_single_dash(word))

    def _fix_single_dash(self, word: str) -> str:
        """`-namespace` is meant as `--namespace`, never as `-n amespace`."""
        return f"-{word}" if _ONE_DASH.fullmatch(word) and f"-{word}" in self.spellings else word

    def _build_place(self, option_values: _OptionValues, places: Sequence[str]) -> TypedPlace:
        cluster, namespace = (option_values.pop(option, ("",))[0] for option in (CLUSTER, NAMESPACE))
        everywhere = bool(option_values.pop(EVERYWHERE, ()))
        cluster, *place_names = (name_cluster(name) if " " in name.strip() else name for name in (cluster, *places))
        return place_words.build_typed_place(self.command.args, cluster, namespace, place_names, everywhere)

    def _assign_positionals(self, words: Sequence[Token], *, has_value_option: bool) -> _FieldValues:
        texts = [word.text for word in words]
        slots = self.positional
        if len(texts) == len(slots) + 1 and slots and slots[0].workload and texts[0].lower() in KIND_WORDS:
            texts[:2] = ["/".join(texts[:2])]  # kubectl's other spelling: `rollout status deployment web`
        elif (
            len(texts) > max(1, sum(slot.required for slot in slots))
            and slots
            and texts[0].lower() in slots[0].kind_words
            and "=" not in texts[1]
        ):
            texts[:2] = ["/".join(texts[:2])]  # `expand pvc data 30Gi`
        is_repeated = bool(slots) and slots[-1].repeated
        if len(texts) > len(slots) and not is_repeated:
            extra = [shorten(text) for text in texts[len(slots) :][:_MOST_NAMED]]
            expected = " ".join(slot.usage_text for slot in slots) or "nothing more"
            raise UsageError(
                f"`{self.command.name}` takes {expected}. Remove {join_names(extra)}.",
                hint="Put text with spaces in double quotes." if has_value_option else "",
            )
        values: _FieldValues = dict(zip((slot.field for slot in slots), texts, strict=False))
        if is_repeated and len(texts) >= len(slots):
            values[slots[-1].field] = tuple(texts[len(slots) - 1 :])
        return values

    def _validate_args(self, values: _FieldValues, where: TypedPlace) -> Args:
        missing = [
            option for option in (*self.positional, *self.options) if option.required and option.field not in values
        ]
        if missing:
            raise UsageError(
                f"`{self.command.name}` needs {join_names([option.name for option in missing])}.",
                field=missing[0].field,
            )
        check_exclusions((*self.positional, *self.options), values)
        model = self.command.args
        place: Mapping[str, TypedPlace] = {"where": where} if model.takes_cluster else {}
        try:
            return model.model_validate({**values, **place})
        except ValidationError as error:
            raise self._explain_invalid_value(error, values) from None

    def _explain_invalid_value(self, error: ValidationError, values: _FieldValues) -> UsageError:
        """Explain an invalid value in one sentence, using the most specific of a union's errors."""
        details = min(
            error.errors(include_url=False, include_input=False),
            key=lambda candidate: _ERROR_RANKS.get(candidate["type"], 9),
        )
        field, *inside = details["loc"] or ("",)
        parameter = next(
            (candidate for candidate in (*self.positional, *self.options) if candidate.field == field), None
        )
        if parameter is None:  # the model as a whole complains
            return UsageError(f"`{self.command.name}` cannot be read: it {details.get('ctx', {}).get('error', '')}.")
        value = values[parameter.field]
        item = value[inside[0]] if isinstance(value, tuple) and inside and isinstance(inside[0], int) else value
        suggestions = find_nearest(str(item), parameter.choices)
        match details["type"]:
            case "value_error":
                reason = str(details["ctx"]["error"])
            case "literal_error" | "enum":
                reason = f"must be {join_names(parameter.choices, 'or')}"
            case "int_parsing" | "int_from_float" | "int_parsing_size":
                reason = "must be a whole number" if not _DIGITS.fullmatch(str(item)) else "is far too large"
            case _:
                reason = "has the wrong format"
        return UsageError(
            f"`{shorten(strip_invisible(str(item)))}` is not valid for {parameter.name}: it {reason}."
            if item
            else f"`{parameter.name}` {reason}.",
            hint=format_did_you_mean(suggestions),
            suggestions=suggestions,
            field=parameter.field,
        )

    def _explain_unknown_option(self, name: str, words: Sequence[Token]) -> UsageError:
        command = self.command.name
        for option, reason in _MISSING_PLACE_REASONS.items():
            if name in option.spellings:
                return UsageError(f"`{command}` has no `{name}`: it {reason}.", field="where")
        long = [spelling.removeprefix("--") for spelling in self.spellings if spelling.startswith("--")]
        suggestions = tuple(f"--{option_name}" for option_name in find_nearest(name.lstrip("-"), long))
        return UsageError(
            f"`{command}` has no option `{shorten(name)}`. {format_did_you_mean(suggestions)}".strip(),
            suggestions=suggestions,
            choices=self._suggest_corrected_line(name, suggestions[0], words) if suggestions else (),
        )

    def _suggest_corrected_line(self, wrong: str, right: str, words: Sequence[Token]) -> tuple[Choice, ...]:
        """The line with the nearest option in place of the wrong one, if that would run."""
        pattern = re.compile(rf"{re.escape(wrong)}(?=$|=)")
        corrected = [word if word.quoted else Token(pattern.sub(right, word.text, count=1)) for word in words]
        try:
            args = self._parse_words(corrected)
        except (click.NoSuchOption, UsageError, HelpWanted):
            return ()
        full_line = self.format_line(args) + place_words.format_place_options(get_typed_place(args))
        return (Choice(full_line, full_line),)


def _has_target_place(words: Sequence[Token]) -> bool:
    """Return whether `to …` follows, in which case `from …` is not the place to change."""
    return any(not word.quoted and word.text.lower() in ("to", "--to") for word in words[:-1])


def get_typed_place(args: Args) -> TypedPlace:
    """The place as said; empty for a command that takes none."""
    return args.where if isinstance(args, ClusterArgs) else TypedPlace()


_MISSING_PLACE_REASONS: Final = {
    NAMESPACE: "takes no namespace",
    CLUSTER: "takes no place",
    EVERYWHERE: "is about one place at a time",
}

# Ranks pydantic's errors for a union: our own messages first, plain type errors last.
_ERROR_RANKS: Final = {"value_error": 0, "literal_error": 1, "enum": 1, "is_instance_of": 8, "none_required": 9}


def _build_click_option(name: str, parameter: Parameter) -> click.Option:
    """Build a click option that collects every occurrence, so that we can report duplicates."""
    if parameter.flag:
        return click.Option([name, *parameter.spellings], count=True)
    return click.Option([name, *parameter.spellings], multiple=True, type=click.UNPROCESSED)


def _check_option_value(option: Parameter, value: str) -> str:
    if value.startswith("-") and value != "-":  # unmarked: the next option, which click takes for the value
        raise UsageError(f"`{option.name}` needs a value.", field=option.field)
    if value == _LITERAL:
        raise UsageError(f"`{option.name}` cannot be empty.", field=option.field)
    return value.removeprefix(_LITERAL)


def _to_field_values(option_values: _OptionValues) -> _FieldValues:
    return {
        option.field: True if option.flag else values if option.repeated else values[0]
        for option, values in option_values.items()
    }


def _to_positional_token(word: str) -> Token:
    if word.startswith(_LITERAL):
        return Token(word.removeprefix(_LITERAL), quoted=True)
    return Token(word) if Token(word).is_value else Token(_strip_end_marks(word))


def _strip_end_marks(word: str) -> str:
    return word.rstrip(_END_MARKS) or word
