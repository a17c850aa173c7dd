"""JSON, read with the comments and the trailing commas that .NET allows in `appsettings.json`."""

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from bot.core.config.files.entries import FileEntry, FileProblem, Malformed, Splice, ValueKind, check_limits
from bot.core.config.files.lines import build_line_lookup
from bot.core.config.files.nested import (
    add_in_braces,
    find_duplicate_keys,
    find_parent_mapping,
    find_removal_root,
    remove_in_braces,
)

_GAP: Final = re.compile(r"(?:[ \t\r\n]++|//[^\r\n]*+|/\*(?:[^*]|\*(?!/))*+\*/)*+")
_STRING: Final = re.compile(r'"(?:[^"\\\x00-\x1f]++|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*+"')
_BARE: Final = re.compile(r"[\w.+-]*+")
_NUMBER: Final = re.compile(r"-?(?:0|[1-9]\d*+)(?:\.\d++)?(?:[eE][+-]?\d++)?", re.ASCII)
_WORDS: Final = {"true": ValueKind.BOOLEAN, "false": ValueKind.BOOLEAN, "null": ValueKind.NOTHING}


def read(text: str) -> Sequence[FileEntry]:
    """Return all entries. Raises Malformed."""
    return _Reader(text).read()


def infer_kind(value: str) -> ValueKind:
    """Return what a value is without quotes."""
    return _WORDS.get(value) or (ValueKind.NUMBER if _NUMBER.fullmatch(value) else ValueKind.TEXT)


def spell_value(
    text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
) -> Iterator[str]:
    """Yield the value as JSON."""
    yield _encode(text, value, kind)


def add(
    text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    """Write a new entry at the end of its object."""
    index, keys = find_parent_mapping(entries, document, name)
    separator = ":" if any(text[entry.start - 1] == ":" for entry in entries) else ": "
    first, *others = (_encode(text, key, ValueKind.TEXT) for key in keys)
    source = _encode(text, value, kind)
    for key in reversed(others):
        source = f"{{{key}{separator}{source}}}"
    yield add_in_braces(text, entries, index, (first, source), separator)


def remove(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove an entry, and the objects that would be empty without it."""
    return remove_in_braces(text, entries, find_removal_root(text, entries, entry))


def find_problems(text: str) -> Iterator[FileProblem]:
    """Yield repeated keys, comments and trailing commas."""
    reader = _Reader(text)
    yield from find_duplicate_keys(text, reader.read())
    line = build_line_lookup(text)
    for at, message in reader.tolerated:
        yield FileProblem(line(at), message, "Remove it: most programs reject the file.")


def _encode(text: str, value: str, kind: ValueKind) -> str:
    return json.dumps(value, ensure_ascii="\\u" in text) if kind is ValueKind.TEXT else value


@dataclass(slots=True)
class _Reader:
    text: str
    entries: list[FileEntry] = field(default_factory=list)
    tolerated: list[tuple[int, str]] = field(default_factory=list)
    _at: int = 0

    def read(self) -> Sequence[FileEntry]:
        self._skip_gap()
        if self._at == len(self.text):
            raise Malformed(0, "The file is empty.", "Write at least `{}`.")
        self._read_value("", self._at, -1, 0)
        self._skip_gap()
        if self._at < len(self.text):
            raise Malformed(
                self._at, "Something follows the end of the JSON value.", "Remove it, or a brace before it."
            )
        return self.entries

    def _read_value(self, name: str, key: int, parent: int, depth: int) -> None:
        check_limits(name, key, len(self.entries), depth)
        index, start = len(self.entries), self._at
        match self.text[start : start + 1]:
            case "{" | "[" as opening:
                collection = ValueKind.MAPPING if opening == "{" else ValueKind.LIST
                self.entries.append(FileEntry(name, collection, "", key, start, start, parent, quote=opening))
                self._read_items(index, depth)
                self.entries[index] = replace(self.entries[index], end=self._at)
            case '"':
                self.entries.append(
                    FileEntry(name, ValueKind.TEXT, self._read_string(), key, start, self._at, parent, quote='"')
                )
            case _:
                word = self._consume(_BARE)
                if infer_kind(word) is ValueKind.TEXT:
                    raise Malformed(start, "A value is missing or has no quotes.", "Put text in double quotes.")
                self.entries.append(FileEntry(name, infer_kind(word), word, key, start, self._at, parent))

    def _read_items(self, index: int, depth: int) -> None:
        parent = self.entries[index]
        closing = "}" if parent.kind is ValueKind.MAPPING else "]"
        self._at += 1
        count, comma = 0, -1
        while True:
            self._skip_gap()
            at = self._at
            if self.text.startswith(closing, at):
                break
            if self.text[at : at + 1] in ("", "]", "}"):
                raise Malformed(parent.start, f"This `{parent.quote}` is not closed.", f"Write `{closing}` at its end.")
            if count and comma < 0:
                raise Malformed(at, "A comma is missing before this.", "Write one after the entry above.")
            if parent.kind is ValueKind.LIST:
                name = f"{parent.name}[{count}]"
            else:
                name = f"{parent.name}.{self._read_key()}".removeprefix("." if not parent.name else "")
            self._read_value(name, at, index, depth + 1)
            self._skip_gap()
            comma = self._at if self.text.startswith(",", self._at) else -1
            self._at += comma >= 0
            count += 1
        if comma >= 0:
            self.tolerated.append((comma, "No entry follows this comma."))
        self._at += 1

    def _read_key(self) -> str:
        if not self.text.startswith('"', self._at):
            raise Malformed(self._at, "A key must be in double quotes.", 'Write `"key": value`.')
        key = self._read_string()
        self._skip_gap()
        if not self.text.startswith(":", self._at):
            raise Malformed(self._at, "A colon is missing after a key.", 'Write `"key": value`.')
        self._at += 1
        self._skip_gap()
        return key

    def _read_string(self) -> str:
        start = self._at
        source = self._consume(_STRING)
        if not source:
            hint = r"Write `\n` for a line break, `\\` for a backslash and `\"` for a quote."
            raise Malformed(start, "This text has no closing quote, or holds a character that needs `\\`.", hint)
        return str(json.loads(source)) if "\\" in source else source[1:-1]

    def _skip_gap(self) -> None:
        start = self._at
        if comment := self._consume(_GAP).strip():
            self.tolerated.append((self.text.index(comment[:2], start), "JSON has no comments."))

    def _consume(self, pattern: re.Pattern[str]) -> str:
        match = pattern.match(self.text, self._at)
        self._at = match.end() if match else self._at
        return match[0] if match else ""
