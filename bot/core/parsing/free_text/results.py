"""What free text can turn out to be. Each result names the reader that decided, and its rule if it has several."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import TypeAlias

from bot.core.errors import Ambiguous, Choice, UsageError
from bot.core.parsing.command_parser import Parsed


class ReaderName(StrEnum):
    UNSUPPORTED = "unsupported"
    SEVERAL_COMMANDS = "several commands"
    HOW_TO = "how to"
    PHRASES = "phrases"
    KEYWORDS = "keywords"
    LENIENT_PHRASES = "lenient phrases"
    BARE_VERSION = "bare version"
    MISTYPED_COMMAND = "mistyped command"
    UNCLEAR_CHANGE = "unclear change"
    MISSING_APP = "missing app"
    KUBECTL = "kubectl"
    STRAY_WORD = "stray word"


@dataclass(frozen=True, slots=True)
class Reading:
    """What a line may mean. `sure`: every word was understood, so it may run without asking."""

    parsed: Parsed
    sure: bool
    reader: ReaderName
    rule: str = ""


@dataclass(frozen=True, slots=True)
class Run:
    """Every word was understood, and the line means this command."""

    parsed: Parsed
    reader: ReaderName
    rule: str = ""


@dataclass(frozen=True, slots=True)
class Suggest:
    """The requester must choose a button. `reader` and `rule` are those of the first one."""

    error: Ambiguous
    reader: ReaderName
    rule: str = ""


@dataclass(frozen=True, slots=True)
class Refuse:
    """The line asks for something that no command does as it is typed."""

    error: UsageError
    reader: ReaderName
    rule: str = ""


@dataclass(frozen=True, slots=True)
class Unknown:
    """No reader understood the line, so the result of the strict parser stays."""


Interpretation: TypeAlias = Run | Suggest | Refuse | Unknown


class Unsure(Ambiguous):
    """A line was not fully understood; `choices` are its possible meanings."""

    def __init__(self, choices: Sequence[Choice]) -> None:
        if len(choices) == 1:
            super().__init__("I am not sure what you mean.", hint="Did you mean this?", choices=choices)
        else:
            super().__init__("This can mean several things.", hint="Which one do you mean?", choices=choices)


class MissingApp(Ambiguous):
    """A line names no app; `choices` are the line for each app at the channel's place."""

    def __init__(self, choices: Sequence[Choice]) -> None:
        super().__init__("Which app do you mean?", choices=choices)
