"""What a format reads out of a file's text, and the functions that each format module has."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Final, NamedTuple, Protocol

BYTE_ORDER_MARK: Final = "\ufeff"
MAX_FILE_SIZE: Final = 1024 * 1024
"""Characters of a file: a ConfigMap holds no more."""
MAX_DEPTH: Final = 50
MAX_ENTRIES: Final = 50_000
MAX_NAME_LENGTH: Final = 500
"""Characters. Names repeat those of everything around them, so long ones would fill the memory."""


_SECTION: Final = re.compile(r"^\[(?!\d+\])([^\[\]]+)\][ .]?")


class ValueKind(StrEnum):
    """What a program reads: `true` is a boolean in YAML, and text in a properties file."""

    TEXT = "text"
    NUMBER = "number"
    BOOLEAN = "boolean"
    NOTHING = "null"
    DATE = "date"
    MAPPING = "mapping"
    LIST = "list"
    ALIAS = "alias"


COLLECTIONS: Final = frozenset({ValueKind.MAPPING, ValueKind.LIST})


@dataclass(frozen=True, slots=True)
class FileEntry:
    """A value, a collection or a section of a file, and where it is in the text.

    The name joins all keys with dots, however the file nests them. A section (`[name]`) ends with its own line.
    """

    name: str
    kind: ValueKind
    value: str  # as a person types it; empty for collections
    at: int  # where its key begins
    start: int  # where its value begins
    end: int
    parent: int = -1  # the index of the entry around it
    document: int = 1
    quote: str = ""  # the first character of a quoted or block text, `{` or `[`; empty without
    anchor: str = ""  # YAML's `&name`
    tag: str = ""  # YAML's `!!int` or `!name`, in full


class Splice(NamedTuple):
    """One replacement in a text."""

    start: int
    end: int
    new: str

    def apply(self, text: str) -> str:
        return text[: self.start] + self.new + text[self.end :]


@dataclass(frozen=True, slots=True, order=True)
class FileProblem:
    """Something that is wrong in a file, and what to do about it. Neither repeats a value: it may be a secret."""

    line: int
    message: str
    hint: str = ""

    def __str__(self) -> str:
        return f"line {self.line}: {self.message} {self.hint}".rstrip()


class Malformed(Exception):
    """The text is not valid in its format. Never leaves this package."""

    def __init__(self, at: int, message: str, hint: str = "") -> None:
        super().__init__(message)
        self.at = at
        self.message = message
        self.hint = hint


class UnsupportedEdit(Exception):
    """One property cannot be changed without others. Never leaves this package."""

    def __init__(self, message: str, hint: str = "Edit the whole file.") -> None:
        super().__init__(message)
        self.message = message
        self.hint = hint


def normalize_name(name: str) -> str:
    """Return the name that an entry has for `[section]key`."""
    return _SECTION.sub(r"\1.", name)


def check_limits(name: str, at: int, count: int, depth: int) -> None:
    """Refuse an entry that makes a file too large to be read. Raises Malformed."""
    if depth > MAX_DEPTH:
        raise Malformed(at, f"This is nested more than {MAX_DEPTH} deep.", "Write it flatter.")
    if len(name) > MAX_NAME_LENGTH:
        raise Malformed(
            at, f"The name of this property has more than {MAX_NAME_LENGTH} characters.", "Shorten its keys."
        )
    if count >= MAX_ENTRIES:
        raise Malformed(at, f"The file has more than {MAX_ENTRIES:,} values.", "Split it into several files.")


class Format(Protocol):
    """The functions of a format module. A text comes without a byte-order mark."""

    def read(self, text: str) -> Sequence[FileEntry]:
        """Return all entries in the order of the text. Raises Malformed."""

    def infer_kind(self, value: str) -> ValueKind:
        """Return what a value is if it is written without quotes."""

    def spell_value(
        self, text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
    ) -> Iterator[str]:
        """Yield ways to write a value in the place of a present one, the best first. Raises Impossible."""

    def add(
        self, text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
    ) -> Iterator[Splice]:
        """Yield ways to write a new property, the best first. Raises Impossible."""

    def remove(self, text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
        """Return the text to remove for a property. Raises Impossible."""

    def find_problems(self, text: str) -> Iterator[FileProblem]:
        """Yield what programs would reject. Raises Malformed for the first thing that ends the reading."""
