"""YAML, also with several documents: one value changes in its place.

Writing a parsed file again would lose indentation, blank lines, quotes and line breaks.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

import yaml

from bot.core.config.files.entries import FileEntry, FileProblem, Splice, UnsupportedEdit, ValueKind
from bot.core.config.files.lines import build_line_lookup, find_line_start, find_next_line, insert_line, remove_lines
from bot.core.config.files.nested import (
    add_in_braces,
    find_duplicate_keys,
    find_parent_mapping,
    find_removal_root,
    list_children,
    remove_in_braces,
)
from bot.core.config.files.yaml_reader import STANDARD_TAG_PREFIX, TAGS, infer_kind, read

__all__ = ["add", "find_problems", "infer_kind", "read", "remove", "spell_value"]

_PLAIN_KEY: Final = re.compile(r"[A-Za-z_/][\w./-]*", re.ASCII)
_NEEDS_ESCAPE: Final = re.compile(r'["\\\x00-\x1f\x7f-\xa0\u2028\u2029\ufeff]')
_ESCAPES: Final = {'"': '\\"', "\\": "\\\\", "\n": "\\n", "\t": "\\t", "\r": "\\r"}


def spell_value(
    text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
) -> Iterator[str]:
    """Yield the value in the quotes of the present one, then in double quotes, which take everything."""
    _refuse_if_repeated(text, entries, entry)
    tag = entry.tag.replace(STANDARD_TAG_PREFIX, "!!")
    if entry.tag and entry.tag not in TAGS:
        raise UnsupportedEdit(f"It has the tag `{tag}`, so the program would not read the value as it is typed.")
    if entry.tag and (TAGS[entry.tag] is not kind or not _is_loadable(f"{tag} {_quote(value)}")):
        raise UnsupportedEdit(
            f"It has the tag `{tag}`, and this value does not fit it.", "Edit the file to change the tag."
        )
    if kind is not ValueKind.TEXT and not _is_loadable(value):
        raise UnsupportedEdit(f"This is not a valid {kind}.", "Correct the value.")
    gap = " " if entry.start == entry.end and text[entry.start - 1 : entry.start].strip() else ""
    quote = entry.quote or _choose_quote(entries, entry.parent, value)
    yield from (gap + source for source in _encode_variants(value, kind, quote))


def add(
    text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    """Write a new entry at the end of the innermost mapping that its name leads to."""
    index, keys = find_parent_mapping(entries, document, name) if entries else (-1, name.split("."))
    if index >= 0:
        _refuse_if_repeated(text, entries, entries[index])
        if entries[index].tag in TAGS:
            raise UnsupportedEdit(f"`{entries[index].name}` has a tag that allows no keys.")
    keys = [key if _PLAIN_KEY.fullmatch(key) else _quote(key) for key in keys]
    for source in _encode_variants(value, kind, _choose_quote(entries, index, value)):
        if index >= 0 and entries[index].quote == "{":
            for key in reversed(keys[1:]):
                source = f"{{{key}: {source}}}"
            yield add_in_braces(text, entries, index, (keys[0], source), ": ")
        else:
            at, indent = _find_mapping_end(text, entries, index)
            step = _detect_indent(text, entries)
            lines = [f"{' ' * (indent + depth * step)}{key}:" for depth, key in enumerate(keys)]
            yield insert_line(text, at, "\n".join(lines) + f" {source}")


def remove(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove an entry, and the mappings that would be empty without it; those with comments stay as `{}`."""
    _refuse_if_repeated(text, entries, entry)
    entry = find_removal_root(text, entries, entry)
    parent = entries[entry.parent]
    others = list_children(entries, entry.parent)
    if parent.quote == "{":
        return remove_in_braces(text, entries, entry)
    if len(others) == 1 and parent.parent >= 0:
        return Splice(entry.at, entry.end, "{}")
    if not text[find_line_start(text, entry.at) : entry.at].strip():
        return remove_lines(text, entry.at, entry.end)
    following = next((other for other in others if other.at > entry.at), None)
    if following is None or "#" in text[entry.end : following.at]:
        raise UnsupportedEdit("Something else is on its line.")
    return Splice(entry.at, following.at, "")


def find_problems(text: str) -> Iterator[FileProblem]:
    """Yield a problem for each key that is repeated in a YAML text, and each value that does not fit its tag."""
    entries = read(text)
    yield from find_duplicate_keys(text, entries)
    line = build_line_lookup(text)
    for entry in entries:
        tag = entry.tag.replace(STANDARD_TAG_PREFIX, "!!")
        filled_in_later = "${" in entry.value
        if entry.tag in TAGS and not filled_in_later and not _is_loadable(f"{tag} {_quote(entry.value)}"):
            yield FileProblem(
                line(entry.at), f"This value does not fit its tag `{tag}`.", "Correct it, or remove the tag."
            )


def _choose_quote(entries: Sequence[FileEntry], parent: int, value: str) -> str:
    """Return the quote that a text needs between brackets, where parsers disagree about a bare `?` or `:`."""
    return '"' if parent >= 0 and entries[parent].quote and re.search("[?:]", value) else ""


def _is_loadable(scalar: str) -> bool:
    """Tell whether a program can make a value of one scalar: `!!int 1.5` and `2024-13-01` only look like one."""
    try:
        yaml.load(scalar, Loader=yaml.CSafeLoader)
    except (yaml.YAMLError, ValueError, LookupError, AttributeError):
        return False
    return True


def _refuse_if_repeated(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> None:
    """Refuse to change what an alias repeats elsewhere: more than one property would change."""
    ancestor: FileEntry | None = entry
    while ancestor:
        repeats = [each for each in entries if each.kind is ValueKind.ALIAS and each.value == f"*{ancestor.anchor}"]
        if ancestor.anchor and repeats:
            line = build_line_lookup(text)(repeats[0].at)
            raise UnsupportedEdit(
                f"`*{ancestor.anchor}` on line {line} repeats `{ancestor.name}`, and would change too."
            )
        ancestor = entries[ancestor.parent] if ancestor.parent >= 0 else None


def _find_mapping_end(text: str, entries: Sequence[FileEntry], index: int) -> tuple[int, int]:
    """The line below the last entry of a mapping, and the indentation of its keys."""
    if index < 0:
        return len(text), 0
    mapping = entries[index]
    if others := list_children(entries, index):
        return find_next_line(text, others[-1].end), _find_column(text, others[0].at)
    if not mapping.name:
        return mapping.start, 0
    return find_next_line(text, mapping.end), _find_column(text, mapping.at) + _detect_indent(text, entries)


def _detect_indent(text: str, entries: Sequence[FileEntry]) -> int:
    """How much deeper the file indents the keys of a mapping than its own."""
    for entry in entries:
        if entry.kind is ValueKind.MAPPING and not entry.quote and entry.name and not entry.name.endswith("]"):
            return _find_column(text, entry.start) - _find_column(text, entry.at)
    return 2


def _find_column(text: str, at: int) -> int:
    return at - find_line_start(text, at)


def _encode_variants(value: str, kind_: ValueKind, quote: str = "") -> Iterator[str]:
    if kind_ is not ValueKind.TEXT:
        yield value
        return
    if quote == "'" and not _NEEDS_ESCAPE.search(value.replace('"', "").replace("\\", "")):
        yield "'" + value.replace("'", "''") + "'"
    elif quote != '"' and infer_kind(value) is ValueKind.TEXT and value not in ("=", "<<"):
        yield value
    yield _quote(value)


def _quote(value: str) -> str:
    return '"' + _NEEDS_ESCAPE.sub(lambda match: _ESCAPES.get(match[0]) or f"\\u{ord(match[0]):04x}", value) + '"'
