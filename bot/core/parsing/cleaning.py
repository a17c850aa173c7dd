"""Remove filler from typed words: politeness, emoji and final punctuation."""

import re
from collections.abc import Sequence
from typing import Final

from bot.core.parsing.vocabulary import OPENERS, POLITE
from bot.core.text.tokenizer import Token

END: Final = "!?.,;:…)"
_EMOJI: Final = re.compile(r":[a-z0-9_+-]+:")
_SPAN: Final = re.compile(r"[0-9]+[mhd]")
_LONGEST_OPENER: Final = max(len(opener.split()) for opener in OPENERS)


def cleaned(words: Sequence[Token]) -> tuple[Token, ...]:
    """Drop politeness, emoji and the marks at the end of sentences."""
    said = [word for word in words if word.quoted or not _EMOJI.fullmatch(word.text)]
    ended = [word if word.quoted else Token(word.text.rstrip(END)) for word in said]
    kept = [word for word in ended if word.quoted or any(map(str.isalnum, word.text))]
    kept = _shortened(kept)
    while len(kept) > 1:
        start = [word.text.lower() for word in kept[:_LONGEST_OPENER]]
        sizes = range(min(_LONGEST_OPENER, len(kept) - 1), 0, -1)
        if opener := next((size for size in sizes if " ".join(start[:size]) in OPENERS), 0):
            del kept[:opener]
        elif start[0] in POLITE and not kept[0].quoted:
            del kept[0]
        elif kept[-1].text.lower() in POLITE and not kept[-1].quoted and not kept[-2].text.startswith("-"):
            del kept[-1]  # it is no option's value
        else:
            break
    return tuple(kept)


def _shortened(words: Sequence[Token]) -> list[Token]:
    """Write `last 2h` as `2h`."""
    pairs = zip(words, (*words[1:], Token("")), strict=False)
    return [word for word, after in pairs if not (word.text in ("last", "past") and _SPAN.fullmatch(after.text))]


def commands_of(words: Sequence[Token]) -> list[tuple[Token, ...]]:
    """Split a line at `;` and `&&`."""
    parts: list[list[Token]] = [[]]
    for word in words:
        text = "" if word.quoted else word.text.rstrip(";")
        if (text != word.text and not word.quoted) or text == "&&":
            parts[-1] += [Token(text)] if text not in ("", "&&") else []
            parts.append([])
        else:
            parts[-1].append(word)
    return [tuple(part) for part in parts if part]
