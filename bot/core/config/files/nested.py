"""Entries inside mappings: find the home of a new one, and add or remove entries between braces."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.config.files.entries import FileEntry, FileProblem, Splice, UnsupportedEdit, ValueKind
from bot.core.config.files.lines import build_line_lookup, find_line_end, find_line_start, remove_lines

_COMMENT: Final = re.compile("[#/]")
_COMMA: Final = re.compile(r"\s*,\s*")
_REST_OF_LINE: Final = re.compile(r"[ \t]*,?[ \t]*(?:(?:#|//).*)?")


def find_parent_mapping(entries: Sequence[FileEntry], document: int, name: str) -> tuple[int, list[str]]:
    """Return the innermost mapping that a new name leads to, and the keys to write there.

    The rest of the name is one key if the mapping has keys with dots already, as Spring allows. Raises Impossible.
    """
    ancestors = [
        (index, entry)
        for index, entry in enumerate(entries)
        if entry.document == document and name.startswith(_build_prefix(entry))
    ]
    index, mapping = max(
        (each for each in ancestors if _can_contain_keys(each[1])), key=_measure_name, default=(-1, None)
    )
    if mapping is None:
        raise UnsupportedEdit("The file does not hold keys with values.")
    rest = name.removeprefix(_build_prefix(mapping))
    if "[" in rest:
        raise UnsupportedEdit("Items cannot be added to a list.")
    if any("." in child.name.removeprefix(_build_prefix(mapping)) for child in list_children(entries, index)):
        return index, [rest]
    for _, entry in ancestors:
        if not _can_contain_keys(entry):
            raise UnsupportedEdit(f"`{entry.name}` has a value of its own.")
    return index, rest.split(".")


def list_children(entries: Sequence[FileEntry], index: int) -> list[FileEntry]:
    """Return the entries directly inside a collection."""
    return [entry for entry in entries if entry.parent == index]


def find_removal_root(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> FileEntry:
    """Return the outermost mapping that would be empty without an entry and holds no comment; else the entry itself."""
    while entry.parent >= 0 and len(list_children(entries, entry.parent)) == 1:
        parent = entries[entry.parent]
        rest = text[parent.at : entry.at] + text[entry.end : parent.end]
        if parent.parent < 0 or parent.name.endswith("]") or _COMMENT.search(rest):
            break
        entry = parent
    return entry


def add_in_braces(text: str, entries: Sequence[FileEntry], index: int, pair: tuple[str, str], separator: str) -> Splice:
    """Write a key and its value after the last ones, spaced like them."""
    siblings = list_children(entries, index)
    if not siblings:
        at = entries[index].start + 1
        return Splice(at, at, separator.join(pair))
    last = siblings[-1]
    before = text[entries[index].start + 1 : last.at]
    gap = before[len(before.rstrip()) :] or separator[len(separator.rstrip()) :]
    return Splice(last.end, last.end, f",{gap}{separator.join(pair)}")


def remove_in_braces(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove an entry with its comma, and with its lines if nothing else is on them."""
    siblings = list_children(entries, entry.parent)
    place = siblings.index(entry)
    if entry is siblings[-1] and place > 0 and _COMMA.fullmatch(text, siblings[place - 1].end, entry.at):
        return Splice(siblings[place - 1].end, entry.end, "")
    starts_line = not text[find_line_start(text, entry.at) : entry.at].strip()
    if starts_line and _REST_OF_LINE.fullmatch(text, entry.end, find_line_end(text, entry.end)):
        return remove_lines(text, entry.at, entry.end)
    return Splice(entry.at, entry.end if entry is siblings[-1] else siblings[place + 1].at, "")


def find_duplicate_keys(text: str, entries: Sequence[FileEntry]) -> Iterator[FileProblem]:
    """Yield each key that its mapping has already."""
    line = build_line_lookup(text)
    first: dict[tuple[int, int, str], int] = {}
    for entry in entries:
        at = first.setdefault((entry.document, entry.parent, entry.name), entry.at)
        if at != entry.at:
            yield FileProblem(
                line(entry.at), f"`{entry.name}` is on line {line(at)} already.", "Remove one of the two."
            )


def _build_prefix(entry: FileEntry) -> str:
    return f"{entry.name}." if entry.name else ""


def _can_contain_keys(entry: FileEntry) -> bool:
    """Tell whether keys can be written inside. YAML's `key:` without a value may still become a mapping."""
    return entry.kind is ValueKind.MAPPING or (entry.kind is ValueKind.NOTHING and entry.start == entry.end)


def _measure_name(each: tuple[int, FileEntry]) -> int:
    return len(each[1].name)
