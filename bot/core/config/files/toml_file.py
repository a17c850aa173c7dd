"""TOML. The standard library says whether a text is valid; this module finds where its values are."""

import json
import re
import tomllib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from bot.core.config.files.entries import (
    MAX_DEPTH,
    FileEntry,
    FileProblem,
    Malformed,
    Splice,
    UnsupportedEdit,
    ValueKind,
    check_limits,
    normalize_name,
)
from bot.core.config.files.lines import (
    find_insertion_point,
    find_line_start,
    find_next_line,
    find_previous_line,
    insert_line,
    remove_lines,
)
from bot.core.config.files.nested import add_in_braces, remove_in_braces

_GAP: Final = re.compile(r"(?:[ \t\r\n]++|#[^\r\n]*+)*+")
_STRING: Final = re.compile(
    r'"""(?:"{0,2}(?:[^"\\]|\\[\s\S]))*+"{3,5}|'
    r"'''(?:'{0,2}[^'])*+'{3,5}|"
    r'"(?:[^"\\]++|\\.)*+"|'
    r"'[^']*+'"
)
_BARE: Final = re.compile(r"[^\s,\]}#]++(?: \d\d:\d\d[^\s,\]}#]*+)?")
_KEY: Final = re.compile(r"""[ \t]*+([\w-]++|"(?:[^"\\]++|\\.)*+"|'[^']*+')[ \t]*+""")
_BARE_KEY: Final = re.compile(r"[\w-]+", re.ASCII)
_NUMBER: Final = re.compile(
    r"[+-]?(?:inf|nan|(?:0|[1-9](?:_?\d)*+)(?:\.\d(?:_?\d)*+)?(?:[eE][+-]?\d(?:_?\d)*+)?)|"
    r"0x[\da-fA-F](?:_?[\da-fA-F])*+|0o[0-7](?:_?[0-7])*+|0b[01](?:_?[01])*+",
    re.ASCII,
)
_DATE: Final = re.compile(r"\d{4}-\d\d-\d\d(?:[Tt ]\d\d:\d\d:\d\d\S*)?|\d\d:\d\d:\d\d(?:\.\d+)?", re.ASCII)
_PLACE: Final = re.compile(r" \(at (?:line (\d+), column (\d+)|end of document)\)$")
# The standard library's time grows with the square of a key's parts.
_DEEP_KEY: Final = re.compile(
    rf"""(?:\A|[\r\n,\[{{])[ \t]*+(?:(?:[\w-]++|"[^"\r\n]*+"|'[^'\r\n]*+')[ \t]*+\.[ \t]*+){{{MAX_DEPTH}}}"""
)
_ERRORS: Final = (
    ("Invalid value", "A value is missing or has no quotes.", "Put text in double quotes."),
    ("Expected '='", "`=` is missing after a key.", "Write `key = value`."),
    ("after a statement", "Something follows the value.", "Put text in double quotes, and each key on its own line."),
    ("verwrite", "This key has a value already.", "Remove one of the two."),
    ("twice", "The file has this table already.", "Remove one of the two, or write its keys in the first."),
    ("uplicate", "This key is repeated.", "Remove one of the two."),
    ("nclosed", "A bracket is not closed.", "Write `]` or `}` at its end."),
    ("nterminated", "A text has no closing quote.", "Write the quote."),
    ("scape", r"A `\` in this text is not a valid escape.", r"Write `\\`, or put the text in single quotes."),
)


def read(text: str) -> Sequence[FileEntry]:
    """Return tables and keys. Raises Malformed."""
    if match := _DEEP_KEY.search(text):
        raise Malformed(match.end(), f"This key has more than {MAX_DEPTH} parts.", "Shorten it.")
    try:
        tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise _translate_error(text, str(error)) from error
    except (ValueError, RecursionError) as error:
        raise Malformed(0, "The file holds a number that is too long, or too many brackets.") from error
    return _Reader(text).read()


def infer_kind(value: str) -> ValueKind:
    """Return what a value is without quotes."""
    if value in ("true", "false"):
        return ValueKind.BOOLEAN
    if _DATE.fullmatch(value):
        return ValueKind.DATE
    return ValueKind.NUMBER if _NUMBER.fullmatch(value) else ValueKind.TEXT


def spell_value(
    text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
) -> Iterator[str]:
    """Yield the value in the quotes of the present one, if they are enough."""
    if kind is ValueKind.TEXT and entry.quote == "'" and not re.search(r"['\x00-\x1f\x7f]", value):
        yield f"'{value}'"
    yield _encode(value, kind)


def add(
    text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    """Write a new key at the end of the innermost table that its name leads to."""
    name = normalize_name(name)
    ancestors = [
        (index, entry)
        for index, entry in enumerate(entries)
        if entry.kind is ValueKind.MAPPING and name.startswith(f"{entry.name}.")
    ]
    index, table = max(ancestors, key=lambda each: len(each[1].name), default=(-1, None))
    rest = name.removeprefix(f"{table.name}." if table else "")
    if "[" in rest:
        raise UnsupportedEdit("Items cannot be added to a list.")
    key = ".".join(part if _BARE_KEY.fullmatch(part) else _encode(part, ValueKind.TEXT) for part in rest.split("."))
    keys = [entry for entry in entries if not _is_header(entry) and not entry.name.endswith("]")]
    separator = find_insertion_point(text, keys, name)[1] if keys else " = "
    if table and not _is_header(table):
        yield add_in_braces(text, entries, index, (key, _encode(value, kind)), separator)
    else:
        yield insert_line(text, _find_table_end(text, entries, index), f"{key}{separator}{_encode(value, kind)}")


def remove(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove the lines of a key, or its part of an inline table."""
    in_braces = entry.parent >= 0 and not _is_header(entries[entry.parent])
    return remove_in_braces(text, entries, entry) if in_braces else remove_lines(text, entry.at, entry.end)


def find_problems(text: str) -> Iterator[FileProblem]:
    """Yield nothing: reading finds the first problem."""
    read(text)
    yield from ()


def _is_header(entry: FileEntry) -> bool:
    return entry.kind is ValueKind.MAPPING and not entry.quote


def _find_table_end(text: str, entries: Sequence[FileEntry], index: int) -> int:
    """The line below the last key of a table. Keys outside all tables go above the first, and above its comments."""
    keys = [entry for entry in entries if entry.parent == index and not _is_header(entry)]
    if keys or index >= 0:
        return find_next_line(text, (keys or [entries[index]])[-1].end)
    at = find_line_start(text, entries[0].at) if entries else len(text)
    while entries and at and text[find_previous_line(text, at) : at].lstrip().startswith("#"):
        at = find_previous_line(text, at)
    return at


def _encode(value: str, kind: ValueKind) -> str:
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f") if kind is ValueKind.TEXT else value


def _translate_error(text: str, error: str) -> Malformed:
    """Point to the place that the standard library names at the end of its sentence."""
    place = _PLACE.search(error)
    at = len(text)
    if place and place[1]:
        starts = [0, *(match.end() for match in re.finditer("\n", text))]
        at = starts[int(place[1]) - 1] + int(place[2]) - 1
    for words, message, hint in _ERRORS:
        if words in error:
            return Malformed(at, message, hint)
    return Malformed(at, f"{_PLACE.sub('', error)}.", "Correct this line.")


@dataclass(slots=True)
class _Reader:
    """Finds the places of values in a text that is known to be valid."""

    text: str
    entries: list[FileEntry] = field(default_factory=list)
    _at: int = 0
    _tables: dict[str, int] = field(default_factory=dict)  # how many `[[name]]` there are of each name

    def read(self) -> Sequence[FileEntry]:
        table = -1
        while self._skip_gap() < len(self.text):
            if self.text.startswith("[", self._at):
                table = self._read_header()
            else:
                self._read_pair(table, 0)
        return self.entries

    def _read_header(self) -> int:
        start = self._at
        many = self.text.startswith("[[", start)
        self._at += 2 if many else 1
        *parents, last = self._read_keys()
        name = ""
        for key in parents:
            name = self._add_table_index(f"{name}.{key}" if name else key)
        name = f"{name}.{last}" if name else last
        if many:
            self._tables[name] = self._tables.get(name, 0) + 1
        self._at += 2 if many else 1
        check_limits(name, start, len(self.entries), 0)
        self.entries.append(FileEntry(self._add_table_index(name), ValueKind.MAPPING, "", start, self._at, self._at))
        return len(self.entries) - 1

    def _add_table_index(self, name: str) -> str:
        return f"{name}[{self._tables[name] - 1}]" if name in self._tables else name

    def _read_keys(self) -> list[str]:
        keys = []
        while match := _KEY.match(self.text, self._at):
            keys.append(_decode_key(match[1]))
            self._at = match.end()
            if not self.text.startswith(".", self._at):
                break
            self._at += 1
        return keys

    def _read_pair(self, parent: int, depth: int) -> None:
        start = self._at
        name = ".".join(self._read_keys())
        self._at += 1
        self._skip_gap()
        parent_name = self.entries[parent].name if parent >= 0 else ""
        self._read_value(f"{parent_name}.{name}" if parent_name else name, start, parent, depth)

    def _read_value(self, name: str, key: int, parent: int, depth: int) -> None:
        check_limits(name, key, len(self.entries), depth)
        index, start = len(self.entries), self._at
        opening = self.text[start]
        if opening in "[{":
            collection = ValueKind.MAPPING if opening == "{" else ValueKind.LIST
            self.entries.append(FileEntry(name, collection, "", key, start, start, parent, quote=opening))
            self._read_items(index, depth)
            self.entries[index] = replace(self.entries[index], end=self._at)
            return
        if opening in "\"'":
            text = _decode_string(self._consume(_STRING))
            self.entries.append(FileEntry(name, ValueKind.TEXT, text, key, start, self._at, parent, quote=opening))
        else:
            word = self._consume(_BARE)
            self.entries.append(FileEntry(name, infer_kind(word), word, key, start, self._at, parent))

    def _read_items(self, index: int, depth: int) -> None:
        parent = self.entries[index]
        self._at += 1
        count = 0
        while self.text[self._skip_gap()] not in "]}":
            if parent.kind is ValueKind.LIST:
                self._read_value(f"{parent.name}[{count}]", self._at, index, depth + 1)
            else:
                self._read_pair(index, depth + 1)
            count += 1
            if self.text[self._skip_gap()] == ",":
                self._at += 1
        self._at += 1

    def _skip_gap(self) -> int:
        self._consume(_GAP)
        return self._at

    def _consume(self, pattern: re.Pattern[str]) -> str:
        match = pattern.match(self.text, self._at)
        self._at = match.end() if match else self._at
        return match[0] if match else ""


def _decode_key(source: str) -> str:
    if "\\" in source:
        return next(iter(tomllib.loads(f"{source} = 0")))
    return source[1:-1] if source[0] in "\"'" else source


def _decode_string(source: str) -> str:
    if "\\" in source or source.startswith(('"""', "'''")):
        return str(tomllib.loads(f"value = {source}")["value"])
    return source[1:-1]
