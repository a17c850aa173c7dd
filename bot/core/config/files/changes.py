"""Record the lines that a change replaced, and use them to restore the former text."""

import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher
from typing import Final, TypeAlias

from bot.core.config.files.entries import BYTE_ORDER_MARK, FileEntry
from bot.core.config.files.formats import read_entries
from bot.core.config.files.lines import BREAK, build_line_lookup
from bot.core.errors import Stale

_LINE: Final = re.compile(r"(?:\r\n|\r|\n)[^\r\n]*+")
_Keys: TypeAlias = Sequence[tuple[int, FileEntry]]
_MOST_COMPARED: Final = 2_000  # lines: beyond it, all between the first and the last difference is one change


@dataclass(frozen=True, slots=True)
class LineChange:
    """Neighbouring lines that were replaced. Made to be stored: it holds no other line of the file.

    `old` and `new` have each line with the break before it, so that breaks of any kind are restored. `below` tells how
    many lines under the key of `near` they begin, so that they are found again after they have moved.
    """

    old_line: int  # counted from 1
    old: str
    new_line: int
    new: str
    near: str = ""  # a property; empty where the format has none
    document: int = 1
    below: int = 0
    total: int = 0  # the lines of the new text: without properties, the only sign that others have moved

    @property
    def old_lines(self) -> tuple[str, ...]:
        """The former lines without their breaks."""
        return tuple(line.lstrip("\r\n") for line in _LINE.findall(self.old))

    @property
    def new_lines(self) -> tuple[str, ...]:
        """The new lines without their breaks."""
        return tuple(line.lstrip("\r\n") for line in _LINE.findall(self.new))


class ChangedSince(Stale):
    """Others changed the same lines again. `expected` and `actual` are both sides, and may hold secrets."""

    def __init__(self, name: str, change: LineChange, actual: Sequence[str]) -> None:
        location = f"`{change.near}`" if change.near else f"line {change.new_line}"
        super().__init__(
            f"{name} was changed again near {location}.", hint="Compare both versions, then edit the file."
        )
        self.expected = change.new_lines
        self.actual = tuple(line.lstrip("\r\n") for line in actual)


def diff_lines(name: str, before: str, after: str) -> tuple[LineChange, ...]:
    """Return what differs between two texts of one file, from top to bottom."""
    if before.startswith(BYTE_ORDER_MARK) and after.startswith(BYTE_ORDER_MARK):
        before, after = before[1:], after[1:]
    old, new = _split_before_breaks(before, after), _split_before_breaks(after, before)
    keys = _index_keys(name, after)
    return tuple(_build_change(old, new, keys, *places) for places in find_differences(old, new))


def restore(name: str, text: str, changes: Sequence[LineChange]) -> str:
    """Return the text as it was before these changes; what others changed elsewhere stays. Raises ChangedSince."""
    adds_mark = any(each.new_line == 1 and each.new.lstrip("\r\n").startswith(BYTE_ORDER_MARK) for each in changes)
    marked = text.startswith(BYTE_ORDER_MARK) and not adds_mark
    body = text[marked:]
    lines = _split_before_breaks(body, "".join(change.old + change.new for change in changes))
    keys = _index_keys(name, body)
    previous_lines: list[str] = []
    unchanged_ranges: list[
        tuple[range, range]
    ] = []  # the indexes of the other lines, in the present and in the former text
    done = 0
    for change in changes:
        new = _LINE.findall(change.new)
        start = _locate_change(keys, lines, change, new)
        if start is None or start < done:
            recorded = change.new_line - 1
            raise ChangedSince(name, change, lines[recorded : recorded + max(len(new), 1)])
        unchanged_ranges.append((range(done, start), range(len(previous_lines), len(previous_lines) + start - done)))
        previous_lines += lines[done:start] + _LINE.findall(change.old)
        done = start + len(new)
    unchanged_ranges.append(
        (range(done, len(lines)), range(len(previous_lines), len(previous_lines) + len(lines) - done))
    )
    restored = BREAK.sub("", "".join(previous_lines + lines[done:]), count=1)
    if (
        changes
        and len(lines) != changes[0].total
        and not _is_restore_safe(keys, _index_keys(name, restored), unchanged_ranges)
    ):
        raise ChangedSince(name, changes[0], ())
    return text[:marked] + restored


def _split_before_breaks(text: str, other: str) -> list[str]:
    """The lines of a text, each with the break before it. The first gets that of the second, or one of another text."""
    first = BREAK.search(text) or BREAK.search(other)
    return _LINE.findall((first[0] if first else "\n") + text)


def find_differences(old: Sequence[str], new: Sequence[str]) -> Iterator[tuple[int, int, int, int]]:
    """Yield the ranges of lines that differ: from and to in the old text, from and to in the new one."""
    shortest = min(len(old), len(new))
    top = next((at for at in range(shortest) if old[at] != new[at]), shortest)
    bottom = next((at for at in range(shortest - top) if old[-1 - at] != new[-1 - at]), shortest - top)
    old_end, new_end = len(old) - bottom, len(new) - bottom
    if max(old_end, new_end) - top > _MOST_COMPARED:
        yield top, old_end, top, new_end
        return
    for kind, *places in SequenceMatcher(None, old[top:old_end], new[top:new_end]).get_opcodes():
        if kind != "equal":
            old_from, old_to, new_from, new_to = (top + place for place in places)
            yield old_from, old_to, new_from, new_to


def _index_keys(name: str, text: str) -> _Keys:
    """All keys with the indexes of their lines."""
    line = build_line_lookup(text)
    return [(line(entry.at) - 1, entry) for entry in read_entries(name, text) if entry.name]


def _build_change(old: Sequence[str], new: Sequence[str], keys: _Keys, *places: int) -> LineChange:
    """Anchor lines to the first property in them, else to the last one above, else to the first below."""
    old_from, old_to, new_from, new_to = places
    first = bisect_left(keys, new_from, key=_get_line_index)
    inside = first < len(keys) and keys[first][0] < new_to
    index, near = keys[first if inside else max(first - 1, 0)] if keys else (0, None)
    return LineChange(
        old_line=old_from + 1,
        old="".join(old[old_from:old_to]),
        new_line=new_from + 1,
        new="".join(new[new_from:new_to]),
        near=near.name if near is not None else "",
        document=near.document if near is not None else 1,
        below=new_from - index,
        total=len(new),
    )


def _locate_change(keys: _Keys, lines: Sequence[str], change: LineChange, new: Sequence[str]) -> int | None:
    """The index of the first line of a change in the present text."""
    recorded = change.new_line - 1
    if change.near:
        near = (change.near, change.document)
        places = [index + change.below for index, entry in keys if (entry.name, entry.document) == near]
    elif new:
        everywhere = [at for at in range(len(lines)) if lines[at : at + len(new)] == new]
        places = everywhere if len(everywhere) == 1 else [recorded]
    else:
        places = [recorded] if len(lines) == change.total else []
    matches = [at for at in places if 0 <= at <= len(lines) and lines[at : at + len(new)] == new]
    return min(matches, key=lambda at: abs(at - recorded), default=None)


def _is_restore_safe(present: _Keys, previous: _Keys, unchanged_ranges: Sequence[tuple[range, range]]) -> bool:
    """Whether the other lines still mean the same, and set no property that the restored lines set too."""
    now = {index for lines, _ in unchanged_ranges for index in lines}
    then = {index for _, lines in unchanged_ranges for index in lines}
    values = [entry.value for index, entry in present if index in now and entry.value]
    others = [entry for index, entry in previous if index in then and entry.value]
    restored = {(entry.name, entry.document) for index, entry in previous if index not in then and entry.value}
    return values == [entry.value for entry in others] and not any((e.name, e.document) in restored for e in others)


def _get_line_index(key: tuple[int, FileEntry]) -> int:
    return key[0]
