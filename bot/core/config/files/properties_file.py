r"""Java properties: `key=value`, `key: value` or `key value`, with escapes, continued lines and `\uXXXX`.

Of several lines with one key the last counts, as in `java.util.Properties`. A comment `#---` or `!---` begins another
document, as in Spring.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.config.files.entries import FileEntry, FileProblem, Splice, ValueKind, check_limits
from bot.core.config.files.lines import (
    build_line_lookup,
    find_insertion_point,
    find_pasted_spaces,
    insert_line,
    remove_lines,
)

_CONTINUED: Final = r"\\(?:\r\n|\r|\n)[ \t\f]*+"
_SPACE: Final = rf"(?:[ \t\f]|{_CONTINUED})*+"
_LINE: Final = re.compile(
    rf"[ \t\f]*+(?:(?P<comment>[#!][^\r\n]*+)|"
    rf"(?P<key>(?:{_CONTINUED}|\\[^\r\n]|[^\\ \t\f\r\n:=])*+)(?P<separator>{_SPACE}(?:[:=]{_SPACE})?)"
    rf"(?P<value>(?:{_CONTINUED}|\\[^\r\n]|\\\Z|[^\\\r\n])*+))(?:\r\n|\r|\n|\Z)"
)
_ESCAPE: Final = re.compile(rf"{_CONTINUED}|((?:\\u[0-9a-fA-F]{{4}})+)|\\([^\r\n]?)")
_LETTERS: Final = {"t": "\t", "n": "\n", "r": "\r", "f": "\f"}
_NEEDS_ESCAPE: Final = re.compile(r"^ |[\\\x00-\x1f\x7f]")
_ESCAPES: Final = {" ": "\\ ", "\\": "\\\\", "\t": "\\t", "\n": "\\n", "\r": "\\r", "\f": "\\f"}


def read(text: str) -> Sequence[FileEntry]:
    """Return all keys with their values."""
    entries: list[FileEntry] = []
    document = 1
    for match in _LINE.finditer(text):
        if (comment := match["comment"]) is not None:
            document += comment.rstrip() in {"#---", "!---"}
        elif match["key"] or match["separator"].strip():
            key, value = _decode(match["key"]), _decode(match["value"])
            check_limits(key, match.start("key"), len(entries), 0)
            entries.append(
                FileEntry(key, ValueKind.TEXT, value, match.start("key"), *match.span("value"), document=document)
            )
    return entries


def infer_kind(value: str) -> ValueKind:
    """Return the text kind: this format has no other types."""
    return ValueKind.TEXT


def spell_value(
    text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
) -> Iterator[str]:
    """Yield the escaped value, then variants for a key that has only a space or nothing as its separator."""
    escaped = _escape(text, value)
    yield from (escaped, f"\\{escaped}", f"={escaped}")


def add(
    text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    """Write a new line below the key that shares the longest beginning with it."""
    at, separator = find_insertion_point(text, [entry for entry in entries if entry.document == document], name)
    key = _match_file_encoding(text, re.sub(r"([ \t\f:=#!\\])", r"\\\1", name))
    yield insert_line(text, at, f"{key}{separator}{_escape(text, value)}")


def remove(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove the lines of a key."""
    return remove_lines(text, entry.at, entry.end)


def find_problems(text: str) -> Iterator[FileProblem]:
    r"""Yield each `\u` that Java cannot read: it rejects the whole file."""
    yield from find_pasted_spaces(text)
    line = build_line_lookup(text)
    for match in _LINE.finditer(text):
        for escape in _ESCAPE.finditer(match[0] if match["comment"] is None else ""):
            if escape[2] == "u":
                hint = r"Write four digits after `\u`, or `\\` for a backslash."
                yield FileProblem(
                    line(match.start() + escape.start()), r"`\u` is not followed by four hex digits.", hint
                )


def _decode(source: str) -> str:
    if "\\" not in source:
        return source
    return _ESCAPE.sub(_decode_escape, source)


def _decode_escape(match: re.Match[str]) -> str:
    if match[1]:  # pairs of surrogates are one character
        units = bytes.fromhex(match[1].replace("\\u", ""))
        return units.decode("utf-16-be", errors="replace")
    return _LETTERS.get(match[2], match[2]) if match[2] else ""


def _escape(text: str, value: str) -> str:
    value = _NEEDS_ESCAPE.sub(lambda match: _ESCAPES.get(match[0]) or f"\\u{ord(match[0]):04x}", value)
    return _match_file_encoding(text, value)


def _match_file_encoding(text: str, source: str) -> str:
    """Escape non-ASCII characters unless the file already has some: Java reads these files as Latin-1 by default."""
    if source.isascii() or any(not text[entry.start : entry.end].isascii() for entry in read(text)):
        return source
    return re.sub(r"[^\x00-\x7f]", lambda match: re.sub("(....)", r"\\u\1", match[0].encode("utf-16-be").hex()), source)
