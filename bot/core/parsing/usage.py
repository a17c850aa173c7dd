"""Derive parameters, usage lines and canonical command lines from argument models."""

from collections.abc import Container
from dataclasses import dataclass
from datetime import timedelta
from enum import Enum
from functools import cache
from types import NoneType, UnionType
from typing import Annotated, Final, Literal, Union, get_args, get_origin

import durationpy
from pydantic.fields import FieldInfo

from bot.core.args import AppRef, Arg, Args, ChangeArgs, Opt
from bot.core.command import Command
from bot.core.parsing.kind_words import list_kind_words
from bot.core.parsing.place_words import quote_literal
from bot.core.text.tokenizer import quote


@dataclass(frozen=True, slots=True)
class Parameter:
    """One field of a model as people write it.

    `spellings` is empty for a positional one; `choices` for one that takes any text; `number` and
    `workload` tell that it is an int or an `AppRef`; `free_text` that it is taken as typed, without repairs.
    """

    field: str
    metavar: str
    help: str = ""
    spellings: tuple[str, ...] = ()
    required: bool = False
    repeated: bool = False
    flag: bool = False
    number: bool = False
    workload: bool = False
    choices: tuple[str, ...] = ()
    free_text: bool = False
    kind_words: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    in_form: bool = True

    @property
    def positional(self) -> bool:
        return not self.spellings

    @property
    def name(self) -> str:
        """How a sentence names it: `<replicas>`, `--current`."""
        return self.spellings[0] if self.spellings else f"<{self.metavar}>"

    @property
    def usage_text(self) -> str:
        """How usage shows it: `<app>`, `[version]`, `[--current <n>]`, `[command…]`."""
        more = "…" if self.repeated else ""
        if self.flag:
            return f"[{self.name}]"
        if self.spellings:
            text = f"{self.name} <{self.metavar}>{more}"
            return text if self.required else f"[{text}]"
        return f"<{self.metavar}{more}>" if self.required else f"[{self.metavar}{more}]"


CLUSTER: Final = Parameter("cluster", "cluster", "the cluster", ("--cluster", "--context"))
NAMESPACE: Final = Parameter("namespace", "namespace", "the namespace", ("--namespace", "-n"))
EVERYWHERE: Final = Parameter(
    "everywhere", "", "all namespaces that you may see", ("--all-namespaces", "-A"), flag=True
)
HELP: Final = Parameter("help", "", "what this command does", ("--help", "-h"), flag=True)

COMMON_FIELDS: Final = frozenset(ChangeArgs.model_fields)
"""The options that every change has."""

_NAME_METAVARS: Final = frozenset(
    {"check", "file", "group", "id", "kind/name", "person", "place", "time", "v1", "v2", "zone"}
)
"""How usage shows options that take a name and no free text. A full stop after a name ends the sentence."""


@cache
def list_parameters(model: type[Args]) -> tuple[Parameter, ...]:
    """Return a model's fields without the place: positionals first, the options common to all changes last."""
    unsorted = [_build_parameter(name, info) for name, info in model.model_fields.items() if name != "where"]
    return tuple(sorted(unsorted, key=lambda parameter: (bool(parameter.spellings), parameter.field in COMMON_FIELDS)))


def list_place_parameters(model: type[Args]) -> tuple[Parameter, ...]:
    """The options that say where, as far as the command takes them."""
    candidates = (
        (CLUSTER, model.takes_cluster),
        (NAMESPACE, model.takes_namespace),
        (EVERYWHERE, model.takes_everywhere),
    )
    return tuple(parameter for parameter, takes in candidates if takes)


def get_summary(command: Command) -> str:
    """The first line of the model's docstring."""
    return (command.args.__doc__ or "").strip().partition("\n")[0]


def format_usage(command: Command, prefix: str = "/k8s") -> str:
    """`/k8s scale <app> <replicas> [--current <n>] [in <place>]`."""
    model = command.args
    place = (
        ("[in <place> | -A]",)
        if model.takes_everywhere
        else ("[in <place>]",)
        if model.takes_namespace
        else ("[on <cluster>]",)
        if model.takes_cluster
        else ()
    )
    forms = (
        parameter.usage_text for parameter in list_parameters(model) if parameter.field != "dry_run"
    )  # help lists it
    return " ".join((prefix, command.name, *forms, *place))


def format_line(command: Command, args: Args, names: Container[str] = ()) -> str:
    """The command line that says these arguments, without the place; the grammar reads it back as the same.

    `names` are those of all commands: `top "nodes"`, the app, is not `top nodes`, the command.
    """
    first, *more = _format_arguments(args) or [""]
    if f"{command.name} {first}".lower() in names:
        first = f'"{first}"'
    return " ".join(filter(None, (command.name, first, *more)))


def _format_arguments(args: Args) -> list[str]:
    words: list[str] = []
    for parameter in list_parameters(type(args)):
        value: object = getattr(args, parameter.field)
        if not parameter.required and value == type(args).model_fields[parameter.field].default:
            continue
        for item in value if isinstance(value, tuple) else (value,):
            if parameter.flag:
                words.append(parameter.name)
            elif parameter.spellings:
                words.append(f"{parameter.name} {quote(format_value(item))}")
            else:
                text = format_value(item)
                words.append(quote_literal(text) if quote(text) == text else quote(text))
    return words


def format_value(value: object) -> str:
    if isinstance(value, Enum):
        return str(value.value)
    return durationpy.to_str(value) if isinstance(value, timedelta) else str(value)


def _build_parameter(field: str, info: FieldInfo) -> Parameter:
    mark = next((mark for mark in info.metadata if isinstance(mark, Arg)), Arg())
    kind = _unwrap_annotation(info.annotation)
    repeated = get_origin(kind) is tuple
    item = _unwrap_annotation(get_args(kind)[0]) if repeated else kind
    option = isinstance(mark, Opt) or (not info.is_required() and type(mark) is Arg and mark not in info.metadata)
    dashed = field.rstrip("_").replace("_", "-")  # `for_`: `for` is a Python keyword
    metavar = mark.metavar or ("n" if option and item is int else dashed)
    return Parameter(
        field,
        metavar,
        mark.help,
        tuple(dict.fromkeys((f"--{dashed}", *(mark.names if isinstance(mark, Opt) else ())))) if option else (),
        info.is_required(),
        repeated,
        item is bool,
        item is int,
        item is AppRef,
        _list_choices(item),
        item is str and metavar not in _NAME_METAVARS and _is_unchecked(info),
        list_kind_words(info),
        mark.excludes if isinstance(mark, Opt) else (),
        mark.in_form if isinstance(mark, Opt) else True,
    )


def _is_unchecked(info: FieldInfo) -> bool:
    """Return whether a field takes any text, unlike a `Label` or a `Name`."""
    return info.annotation in (str, str | None, tuple[str, ...]) and all(
        isinstance(mark, Arg) for mark in info.metadata
    )


def _unwrap_annotation(annotation: object) -> object:
    """The type inside `Annotated` and `… | None`."""
    while True:
        origin = get_origin(annotation)
        members = [inner for inner in get_args(annotation) if inner is not NoneType]
        if origin is not Annotated and (origin not in (Union, UnionType) or len(members) != 1):
            return annotation
        annotation = members[0]


def _list_choices(kind: object) -> tuple[str, ...]:
    if get_origin(kind) is Literal:
        return tuple(str(choice) for choice in get_args(kind))
    return tuple(str(choice.value) for choice in kind) if isinstance(kind, type) and issubclass(kind, Enum) else ()
