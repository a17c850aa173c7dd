"""The form of a command, made from its argument model, and the line that a filled form stands for.

A form decides nothing: its line is sent like a typed one.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final, TypeAlias

from bot.core.command import Command
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.usage import EVERYWHERE, Parameter, format_value, get_summary, list_parameters
from bot.core.reply import COMMAND_FORM, Button
from bot.core.text.tokenizer import Token, quote, tokenize

Answers: TypeAlias = Mapping[str, str]
"""What a form holds, by the names of its fields. A switch that is on has `ON`."""

ON: Final = "yes"
PLACE: Final = "where"
"""The name of the field for a command's place: a cluster, a namespace, or `cluster/namespace`."""

_VERSION_METAVARS: Final = ("version", "v1", "v2")


class FieldKind(StrEnum):
    """What a field takes. For an app, a place and a version there are suggestions, but any text is allowed."""

    TEXT = "text"
    WORDS = "words"
    LINES = "lines"
    SWITCH = "switch"
    CHOICE = "choice"
    APP = "app"
    PLACE = "place"
    VERSION = "version"

    @property
    def has_suggestions(self) -> bool:
        return self in (FieldKind.APP, FieldKind.PLACE, FieldKind.VERSION)


@dataclass(frozen=True, slots=True)
class FormField:
    """One input. `value` is what it is filled with, `default` what applies if it stays empty."""

    name: str
    label: str
    kind: FieldKind
    help: str = ""
    required: bool = False
    choices: tuple[str, ...] = ()
    default: str = ""
    value: str = ""


@dataclass(frozen=True, slots=True)
class Form:
    """The inputs of one command."""

    command: str
    summary: str
    fields: tuple[FormField, ...]

    @property
    def answers(self) -> dict[str, str]:
        return {field.name: field.value for field in self.fields if field.value}


@dataclass(frozen=True, slots=True)
class Suggestion:
    """A value for a field, and where it is known from."""

    value: str
    description: str = ""


@dataclass(frozen=True, slots=True)
class Suggestions:
    """The values for a field. Those of the `unread` clusters are missing."""

    values: tuple[Suggestion, ...] = ()
    unread: tuple[str, ...] = ()


def build_form_button(command: Command, answers: Answers | None = None, label: str = "") -> Button:
    """Return a button that opens a command's form, filled with `answers`. In one reply, each needs its own label."""
    filled = tuple((name, value) for name, value in (answers or {}).items() if value)
    return Button(label or f"{command.name}…", command.name, form=COMMAND_FORM, answers=filled)


def generate_form(command: Command, answers: Answers, default_place: str = "") -> Form:
    """Return a command's form: its arguments and required options, the place, the other options, then the switches."""
    parameters = _list_form_parameters(command)
    first = [parameter for parameter in parameters if parameter.positional or parameter.required]
    others = sorted((parameter for parameter in parameters if parameter not in first), key=lambda other: other.flag)
    fields = (
        *(_build_field(command, parameter) for parameter in first),
        *((_build_place_field(command, default_place),) if command.args.takes_cluster else ()),
        *(_build_field(command, parameter) for parameter in others),
    )
    filled = tuple(replace(field, value=answers.get(field.name, "")) for field in fields)
    return Form(command.name, get_summary(command), filled)


def compose_line(command: Command, answers: Answers) -> str:
    """Return the line that says these answers. Each is quoted, so none is repaired or read as an option or a place.

    Raises UsageError with the field that is wrong.
    """
    words = [command.name]
    skipped: Parameter | None = None
    for parameter in _list_form_parameters(command):
        values = list(_split_answer(parameter, answers.get(parameter.field, "")))
        if not values and parameter.required:
            raise UsageError(f"{_get_label(parameter)} is needed.", field=parameter.field)
        if parameter.positional and values and skipped:
            raise UsageError(f"{_get_label(skipped)} is needed with {_get_label(parameter)}.", field=skipped.field)
        if parameter.positional and not values:
            skipped = skipped or parameter
        for value in values:
            words += [] if parameter.positional else [parameter.name]
            words += [] if parameter.flag else [_quote_answer(value, parameter.field)]
    if command.args.takes_cluster and (place := answers.get(PLACE, "").strip()):
        words += ["in", _quote_answer(place, PLACE)]
    return " ".join(words)


def name_fields(command: Command, message: str) -> str:
    """Return an error's message with the labels of the form in the place of `<n>` and `--for`."""
    for parameter in _list_form_parameters(command):
        message = re.sub(rf"(?<![\w-]){re.escape(parameter.name)}(?![\w-])", _get_label(parameter), message)
    return message


def read_answers(parser: CommandParser, command: Command, words: Sequence[Token]) -> dict[str, str] | None:
    """Return the answers that the words behind a command give; None if its form cannot hold them all."""
    if (reading := parser.read_values(command, words)) is None:
        return None
    values, where = reading
    parameters = {parameter.field: parameter for parameter in _list_form_parameters(command)}
    places = [name for name in (where.cluster, *where.words, where.namespace) if name]
    if not values.keys() <= parameters.keys() or len(where.words) > 1:
        return None
    answers = {name: format_answer(parameters[name], value) for name, value in values.items()}
    answers |= {PLACE: "/".join(places), EVERYWHERE.field: ON if where.everywhere else ""}
    return {name: value for name, value in answers.items() if value}


def is_complete(parser: CommandParser, command: Command, answers: Answers) -> bool:
    """Tell whether these answers make a valid line."""
    try:
        return parser.parse(compose_line(command, answers)).command is command
    except UsageError:
        return False


def format_answer(parameter: Parameter, value: object) -> str:
    """Return an argument, as it was typed or parsed, as the text of its field."""
    if parameter.flag:
        return ON if value else ""
    items = value if isinstance(value, tuple) else () if value is None else (value,)
    return ("\n" if _takes_lines(parameter) else " ").join(map(format_value, items))


def get_field_kind(parameter: Parameter) -> FieldKind:
    if parameter.flag:
        return FieldKind.SWITCH
    if parameter.repeated:
        return FieldKind.LINES if _takes_lines(parameter) else FieldKind.WORDS
    if parameter.choices:
        return FieldKind.CHOICE
    if parameter.workload or "app" in (parameter.field, parameter.metavar):
        return FieldKind.APP
    if parameter.metavar == "place":
        return FieldKind.PLACE
    return FieldKind.VERSION if parameter.metavar in _VERSION_METAVARS else FieldKind.TEXT


def _list_form_parameters(command: Command) -> tuple[Parameter, ...]:
    own = (parameter for parameter in list_parameters(command.args) if parameter.in_form)
    return (*own, *((EVERYWHERE,) if command.args.takes_everywhere else ()))


def _takes_lines(parameter: Parameter) -> bool:
    """Tell whether the items of a list may hold spaces, as in `NAME=some text`."""
    return parameter.free_text and "=" in parameter.metavar


def _build_field(command: Command, parameter: Parameter) -> FormField:
    info = command.args.model_fields.get(parameter.field)
    default = "" if info is None or info.is_required() or not info.default else format_answer(parameter, info.default)
    return FormField(
        parameter.field,
        _get_label(parameter),
        get_field_kind(parameter),
        parameter.help,
        parameter.required,
        parameter.choices,
        default,
    )


def _build_place_field(command: Command, default_place: str) -> FormField:
    if command.args.takes_namespace:
        help_text = "a cluster, a namespace, or `cluster/namespace`"
        return FormField(PLACE, "Place", FieldKind.PLACE, help_text, default=default_place)
    return FormField(PLACE, "Cluster", FieldKind.PLACE, default=default_place)


def _get_label(parameter: Parameter) -> str:
    """Return an option's name, or a positional's metavar if that is a word and no sample value such as `20Gi`."""
    is_word = len(parameter.metavar) > 1 and parameter.metavar.replace("-", "").isalpha()
    is_named_by_metavar = is_word and not parameter.choices and not parameter.repeated
    name = parameter.name if parameter.spellings else parameter.metavar if is_named_by_metavar else parameter.field
    return name.replace("-", " ").replace("_", " ").strip().capitalize()


def _split_answer(parameter: Parameter, answer: str) -> Iterator[str]:
    """Return the values of an answer. Only those of `NAME=value` keep the spaces at their end."""
    if get_field_kind(parameter) is FieldKind.LINES:
        return (line.lstrip().removesuffix("\r") for line in answer.split("\n") if line.strip())
    return filter(None, answer.split() if parameter.repeated else [answer.strip()])


def _quote_answer(value: str, field: str) -> str:
    quoted = quote(value)
    quoted = f'"{value}"' if quoted == value else quoted
    try:
        tokenize(quoted)
    except UsageError as error:
        raise UsageError(error.message, field=field) from None
    return quoted
