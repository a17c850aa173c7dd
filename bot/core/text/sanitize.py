"""Text that was meant for a terminal, made plain: escape sequences and control characters taken out."""

import re
from typing import Final

from bot.core.text.characters import find_invisible

# ECMA-48: control sequences (colours, cursor), operating system commands (titles, links), other escapes.
_ESCAPES: Final = re.compile(r"\x1b\[[0-?]*[ -/]*[@-~]|\x1b[\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\)?|\x1b[ -/]*[0-~]|\x1b")
_LINE_ENDS: Final = re.compile(r"\r\n?|[\x0b\x0c\x85\u2028\u2029]")


class _PrintableTable(dict[int, int | None]):
    """A lazily filled table for `str.translate`. Ten times as fast as testing each character."""

    def __missing__(self, point: int) -> int | None:
        letter = chr(point)
        self[point] = translated = point if letter in "\n\t\u00a0" or letter.isprintable() else None
        return translated


_PRINTABLE: Final = _PrintableTable()


def sanitize(text: str) -> str:
    """The text without escapes, controls, and invisible or direction-changing characters; lines and tabs are kept."""
    if text.isprintable() or text.replace("\n", "").replace("\t", "").isprintable():  # nearly always
        return text
    if not find_invisible(text):  # wide spaces, or emoji with joiners: the line of a button must keep them
        return text
    return _LINE_ENDS.sub("\n", _ESCAPES.sub("", text)).translate(_PRINTABLE)


def to_one_line(text: str, limit: int) -> str:
    """One line of readable words, at most `limit` characters."""
    line = " ".join(sanitize(text).split())
    return line if len(line) <= limit else f"{line[: limit - 1]}…"
