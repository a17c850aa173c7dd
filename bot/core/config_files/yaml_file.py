"""YAML, also with several documents: one value changes in its place.

Writing a parsed file again would lose indentation, blank lines, quotes and line breaks.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

import yaml

from bot.core.config_files.entries import Entry, Impossible, Kind, Problem, Splice
from bot.core.config_files.lines import line_numbers, line_start, new_line, next_line, without_lines
from bot.core.config_files.nested import add_in_braces, children, emptied, home, remove_in_braces, repeated
from bot.core.config_files.yaml_reader import STANDARD, TAGS, kind, read

__all__ = ["add", "kind", "problems", "read", "remove", "spellings"]

_PLAIN_KEY: Final = re.compile(r"[A-Za-z_/][\w./-]*", re.ASCII)
_NEEDS_ESCAPE: Final = re.compile(r'["\\\x00-\x1f\x7f-\xa0\u2028\u2029\ufeff]')
_ESCAPES: Final = {'"': '\\"', "\\": "\\\\", "\n": "\\n", "\t": "\\t", "\r": "\\r"}


def spellings(text: str, entries: Sequence[Entry], entry: Entry, value: str, kind: Kind) -> Iterator[str]:
    """Yield the value in the quotes of the present one, then in double quotes, which take everything."""
    _refuse_if_repeated(text, entries, entry)
    tag = entry.tag.replace(STANDARD, "!!")
    if entry.tag and entry.tag not in TAGS:
        raise Impossible(f"It has the tag `{tag}`, so the program would not read the value as it is typed.")
    if entry.tag and (TAGS[entry.tag] is not kind or not _is_loadable(f"{tag} {_quoted(value)}")):
        raise Impossible(f"It has the tag `{tag}`, and this value does not fit it.", "Edit the file to change the tag.")
    if kind is not Kind.TEXT and not _is_loadable(value):
        raise Impossible(f"This is not a valid {kind}.", "Correct the value.")
    gap = " " if entry.start == entry.end and text[entry.start - 1 : entry.start].strip() else ""
    quote = entry.quote or _choose_quote(entries, entry.parent, value)
    yield from (gap + source for source in _spelled(value, kind, quote))


def add(text: str, entries: Sequence[Entry], document: int, name: str, value: str, kind: Kind) -> Iterator[Splice]:
    """Write a new entry at the end of the innermost mapping that its name leads to."""
    index, keys = home(entries, document, name) if entries else (-1, name.split("."))
    if index >= 0:
        _refuse_if_repeated(text, entries, entries[index])
        if entries[index].tag in TAGS:
            raise Impossible(f"`{entries[index].name}` has a tag that allows no keys.")
    keys = [key if _PLAIN_KEY.fullmatch(key) else _quoted(key) for key in keys]
    for source in _spelled(value, kind, _choose_quote(entries, index, value)):
        if index >= 0 and entries[index].quote == "{":
            for key in reversed(keys[1:]):
                source = f"{{{key}: {source}}}"
            yield add_in_braces(text, entries, index, (keys[0], source), ": ")
        else:
            at, indent = _end_of_mapping(text, entries, index)
            step = _step(text, entries)
            lines = [f"{' ' * (indent + depth * step)}{key}:" for depth, key in enumerate(keys)]
            yield new_line(text, at, "\n".join(lines) + f" {source}")


def remove(text: str, entries: Sequence[Entry], entry: Entry) -> Splice:
    """Remove an entry, and the mappings that would be empty without it; those with comments stay as `{}`."""
    _refuse_if_repeated(text, entries, entry)
    entry = emptied(text, entries, entry)
    parent = entries[entry.parent]
    others = children(entries, entry.parent)
    if parent.quote == "{":
        return remove_in_braces(text, entries, entry)
    if len(others) == 1 and parent.parent >= 0:
        return Splice(entry.at, entry.end, "{}")
    if not text[line_start(text, entry.at) : entry.at].strip():
        return without_lines(text, entry.at, entry.end)
    following = next((other for other in others if other.at > entry.at), None)
    if following is None or "#" in text[entry.end : following.at]:
        raise Impossible("Something else is on its line.")
    return Splice(entry.at, following.at, "")


def problems(text: str) -> Iterator[Problem]:
    """Yield a problem for each key that is repeated in a YAML text, and each value that does not fit its tag."""
    entries = read(text)
    yield from repeated(text, entries)
    line = line_numbers(text)
    for entry in entries:
        tag = entry.tag.replace(STANDARD, "!!")
        filled_in_later = "${" in entry.value
        if entry.tag in TAGS and not filled_in_later and not _is_loadable(f"{tag} {_quoted(entry.value)}"):
            yield Problem(line(entry.at), f"This value does not fit its tag `{tag}`.", "Correct it, or remove the tag.")


def _choose_quote(entries: Sequence[Entry], parent: int, value: str) -> str:
    """Return the quote that a text needs between brackets, where parsers disagree about a bare `?` or `:`."""
    return '"' if parent >= 0 and entries[parent].quote and re.search("[?:]", value) else ""


def _is_loadable(scalar: str) -> bool:
    """Tell whether a program can make a value of one scalar: `!!int 1.5` and `2024-13-01` only look like one."""
    try:
        yaml.load(scalar, Loader=yaml.CSafeLoader)
    except (yaml.YAMLError, ValueError, LookupError, AttributeError):
        return False
    return True


def _refuse_if_repeated(text: str, entries: Sequence[Entry], entry: Entry) -> None:
    """Refuse to change what an alias repeats elsewhere: more than one property would change."""
    around: Entry | None = entry
    while around:
        repeats = [each for each in entries if each.kind is Kind.ALIAS and each.value == f"*{around.anchor}"]
        if around.anchor and repeats:
            line = line_numbers(text)(repeats[0].at)
            raise Impossible(f"`*{around.anchor}` on line {line} repeats `{around.name}`, and would change too.")
        around = entries[around.parent] if around.parent >= 0 else None


def _end_of_mapping(text: str, entries: Sequence[Entry], index: int) -> tuple[int, int]:
    """The line below the last entry of a mapping, and the indentation of its keys."""
    if index < 0:
        return len(text), 0
    mapping = entries[index]
    if others := children(entries, index):
        return next_line(text, others[-1].end), _column(text, others[0].at)
    if not mapping.name:
        return mapping.start, 0
    return next_line(text, mapping.end), _column(text, mapping.at) + _step(text, entries)


def _step(text: str, entries: Sequence[Entry]) -> int:
    """How much deeper the file indents the keys of a mapping than its own."""
    for entry in entries:
        if entry.kind is Kind.MAPPING and not entry.quote and entry.name and not entry.name.endswith("]"):
            return _column(text, entry.start) - _column(text, entry.at)
    return 2


def _column(text: str, at: int) -> int:
    return at - line_start(text, at)


def _spelled(value: str, kind_: Kind, quote: str = "") -> Iterator[str]:
    if kind_ is not Kind.TEXT:
        yield value
        return
    if quote == "'" and not _NEEDS_ESCAPE.search(value.replace('"', "").replace("\\", "")):
        yield "'" + value.replace("'", "''") + "'"
    elif quote != '"' and kind(value) is Kind.TEXT and value not in ("=", "<<"):
        yield value
    yield _quoted(value)


def _quoted(value: str) -> str:
    return '"' + _NEEDS_ESCAPE.sub(lambda found: _ESCAPES.get(found[0]) or f"\\u{ord(found[0]):04x}", value) + '"'
