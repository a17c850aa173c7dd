"""Which characters a reader can see."""

import re
import unicodedata
from typing import Final

# Drawn as nothing, though Unicode files them under letters and marks.
_BLANK: Final = re.compile(
    "[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u2800\u3164\ufe00-\ufe0f\uffa0\U000e0100-\U000e01ef]"
)
_INVISIBLE: Final = frozenset({"Cc", "Cf", "Cs", "Co", "Cn"})
_SPACES: Final = frozenset({"Zs", "Zl", "Zp"})

_EMOJI: Final = (
    "[\u00a9\u00ae\u203c\u2049\u2122\u2139\u2194-\u21aa\u231a-\u23ff\u24c2\u25aa-\u27bf\u2934\u2935\u2b05-\u2b55"
    "\u3030\u303d\u3297\u3299\U0001f000-\U0001faff]"
)
_JOINING_LETTER: Final = "[\u0620-\u06d3\u0900-\u0dff]"  # Arabic and Indic scripts
# Where joiners and selectors change what is drawn (Unicode TS 51, and chapter 23.2 of the standard).
_COMPOSED: Final = re.compile(
    "\U0001f3f4[\U000e0061-\U000e007a]{5}\U000e007f"  # the flags of England, Scotland and Wales
    f"|{_EMOJI}[\ufe0e\ufe0f]?(?:\u200d(?={_EMOJI}))?"
    "|[0-9#*]\ufe0f\u20e3"
    f"|(?<={_JOINING_LETTER})[\u200c\u200d](?={_JOINING_LETTER})"
    "|[\u3400-\u9fff][\ufe00-\ufe02\U000e0100-\U000e01ef]"
)


def strip_invisible(text: str) -> str:
    """Every kind of space and line break as a space; without characters that nobody can see."""
    if text.isascii() and text.isprintable():
        return text
    return _BLANK.sub("", "".join(map(_normalize_char, text)))


def find_invisible(value: str) -> str:
    """Return the first control or invisible character of a value, "" for none. Spaces of any width are visible."""
    if value.isascii() and value.isprintable():
        return ""
    rest = _COMPOSED.sub("", value)
    return next((char for char in rest if strip_invisible(char) != char and unicodedata.category(char) != "Zs"), "")


def _normalize_char(char: str) -> str:
    if char.isspace():
        return " "
    category = unicodedata.category(char)
    return " " if category in _SPACES else "" if category in _INVISIBLE else char
