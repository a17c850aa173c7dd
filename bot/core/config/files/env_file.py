"""Environment files: `KEY=value` and `export KEY=value`, with quotes as in a shell. The last of equal names counts."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.config.files.entries import (
    FileEntry,
    FileProblem,
    Malformed,
    Splice,
    UnsupportedEdit,
    ValueKind,
    check_limits,
)
from bot.core.config.files.lines import (
    build_line_lookup,
    find_insertion_point,
    find_pasted_spaces,
    insert_line,
    remove_lines,
)

_LINE: Final = re.compile(
    r"""[ \t]*+(?:(?:\#[^\r\n]*+)?(?=[\r\n]|\Z)|"""
    r"""(?:export[ \t]++)?(?P<key>[\w.-]++)[ \t]*+=[ \t]*+(?P<value>"""
    r"""'[^']*+'(?=\s|\Z)|"(?:\\[\s\S]|[^"\\])*+"(?=\s|\Z)|(?<=[ \t])(?=\#)|"""
    r"""(?!['"])(?:[^ \t\r\n]++|[ \t]++(?![#\r\n]|\Z))*+)[ \t]*+(?:\#[^\r\n]*+)?(?=[\r\n]|\Z)|"""
    r"""(?P<unknown>[^\r\n]++))(?:\r\n|\r|\n|\Z)"""
)
_WRONG_QUOTES: Final = re.compile(r"(?:export\s+)?([\w.-]+)\s*=")
_NAME_ALONE: Final = re.compile(r"(?:export\s+)?[\w.-]+\s*")
_NAME: Final = re.compile(r"[A-Za-z_][\w.-]*", re.ASCII)
# A `${NAME}` is a reference, whatever is around it; every other `$` is meant as it is typed.
_BARE: Final = re.compile(r"(?:[\w.,:/@%+=^{}\[\]-]|\$\{\w+\}|(?<!^)#)*", re.ASCII)
_ESCAPE: Final = re.compile(r"\\([\\\"$`n])")
_NEEDS_ESCAPE: Final = re.compile(r"[\\\"`]|\$(?!\{\w+\})")


def read(text: str) -> Sequence[FileEntry]:
    """Return all variables with their values. Raises Malformed for quotes that do not fit."""
    entries: list[FileEntry] = []
    for match in _match_lines(text):
        if name := match["key"]:
            check_limits(name, match.start("key"), len(entries), 0)
            value = _decode(match["value"])
            entries.append(FileEntry(name, ValueKind.TEXT, value, match.start("key"), *match.span("value")))
    return entries


def infer_kind(value: str) -> ValueKind:
    """Return the text kind: this format has no other types."""
    return ValueKind.TEXT


def spell_value(
    text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
) -> Iterator[str]:
    """Yield the value in the quotes of the present one, then in others. Without quotes only what needs none.

    Where the present value would need quotes and has none, the program takes lines literally (`docker --env-file`).
    """
    source = text[entry.start : entry.end]
    if source[:1] not in ("'", '"') and not _BARE.fullmatch(source):
        yield value
    yield from _encode_variants(value, source[:1])


def add(
    text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    """Write a new line below the last one."""
    if not _NAME.fullmatch(name):
        raise UnsupportedEdit("This is not a valid variable name.", "Use letters, digits and `_`.")
    at, _ = find_insertion_point(text, entries, name)
    yield insert_line(text, at, f"{name}={next(_encode_variants(value))}")


def remove(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove the lines of a variable."""
    return remove_lines(text, entry.at, entry.end)


def find_problems(text: str) -> Iterator[FileProblem]:
    """Yield each line that is neither a variable nor a comment. A name alone takes its value from outside."""
    yield from find_pasted_spaces(text)
    line = build_line_lookup(text)
    for match in _match_lines(text):
        if match["unknown"] and not _NAME_ALONE.fullmatch(match["unknown"]):
            hint = "Correct the line, or put `#` before it."
            yield FileProblem(line(match.start("unknown")), "This is neither `KEY=value` nor a comment.", hint)


def _match_lines(text: str) -> Iterator[re.Match[str]]:
    """Each line with its continuation. Stops at wrong quotes: after them nobody knows what is quoted."""
    for match in _LINE.finditer(text):
        if match["unknown"] and (key := _WRONG_QUOTES.match(match["unknown"])):
            hint = "Put the whole value between two quotes of one kind."
            raise Malformed(match.start("unknown"), f"The quotes of `{key[1]}` are wrong.", hint)
        yield match


def _decode(source: str) -> str:
    if source[:1] == '"':
        return _ESCAPE.sub(lambda match: "\n" if match[1] == "n" else match[1], source[1:-1])
    return source[1:-1] if source[:1] == "'" else source


def _encode_variants(value: str, quote: str = "") -> Iterator[str]:
    if quote not in ("'", '"') and _BARE.fullmatch(value):
        yield value
    double = '"' + _NEEDS_ESCAPE.sub(r"\\\g<0>", value) + '"'
    if quote == '"' or (quote != "'" and "${" in value):
        yield double
    if "'" not in value:
        yield f"'{value}'"
    yield double
