"""Lines of a text whose line breaks may be of any kind, also mixed."""

import re
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile
from typing import Final

from bot.core.config.files.entries import FileEntry, FileProblem, Splice

_PASTED_SPACE: Final = re.compile("(?:^|[\r\n])[ \t]*+[\\w.-]++[ \t]*+[=:][ \t]*+[\xa0\u2007\u202f\u200b\u2060]")
BREAK: Final = re.compile(r"\r\n|\r|\n")


def build_line_lookup(text: str) -> Callable[[int], int]:
    """Return a function that tells the line, counted from 1, of a place in the text."""
    starts = [match.end() for match in BREAK.finditer(text)]
    return lambda at: bisect_right(starts, at) + 1


def find_line_start(text: str, at: int) -> int:
    """Return where the line begins that holds a place."""
    return max(text.rfind("\n", 0, at), text.rfind("\r", 0, at)) + 1


def find_line_end(text: str, at: int) -> int:
    """Return where the line ends that holds a place, before its line break."""
    match = BREAK.search(text, at)
    return match.start() if match else len(text)


def find_next_line(text: str, at: int) -> int:
    """Return where the next line begins, or the end of the text."""
    match = BREAK.search(text, at)
    return match.end() if match else len(text)


def find_previous_line(text: str, at: int) -> int:
    """Return where the line above begins, for the start of a line."""
    return find_line_start(text, at - len(_find_break_before(text, at)))


def insert_line(text: str, at: int, line: str) -> Splice:
    """Insert a line at the start of another, or at the end of the text. A last line without a break keeps none."""
    newline = _find_break_before(text, at) or _find_first_break(text)
    line = BREAK.sub(lambda _: newline, line)
    if at == len(text) and at > find_line_start(text, at):
        return Splice(at, at, newline + line)
    return Splice(at, at, line + newline)


def remove_lines(text: str, start: int, end: int) -> Splice:
    """Remove the whole lines that a range touches. A missing final line break stays missing."""
    start, end = find_line_start(text, start), find_next_line(text, end)
    if end == len(text) and end > find_line_start(text, end):
        start -= len(_find_break_before(text, start))
    return Splice(start, end, "")


def find_insertion_point(text: str, entries: Sequence[FileEntry], name: str) -> tuple[int, str]:
    """Return the line below the key that shares the longest dotted beginning with a new one, and its separator."""
    if not entries:
        return len(text), "="
    nearest = max(entries, key=lambda entry: (_count_shared_parts(entry.name, name), entry.at))
    separator = re.search(r"[ \t]*[=:][ \t]*\Z|[ \t]+\Z", text[max(nearest.at, nearest.start - 20) : nearest.start])
    return find_next_line(text, nearest.end), separator[0] if separator else "="


def find_pasted_spaces(text: str) -> Iterator[FileProblem]:
    """Yield each invisible character before a value, which programs take for a part of it."""
    for match in _PASTED_SPACE.finditer(text):
        message = "An invisible character is before this value."
        yield FileProblem(build_line_lookup(text)(match.end()), message, "Replace it by a normal space.")


def _count_shared_parts(name: str, other: str) -> int:
    shared = takewhile(lambda pair: pair[0] == pair[1], zip(name.split("."), other.split("."), strict=False))
    return sum(1 for _ in shared)


def _find_break_before(text: str, at: int) -> str:
    match = re.search(r"(\r\n|\r|\n)\Z", text[max(at - 2, 0) : at])
    return match[0] if match else ""


def _find_first_break(text: str) -> str:
    match = BREAK.search(text)
    return match[0] if match else "\n"
