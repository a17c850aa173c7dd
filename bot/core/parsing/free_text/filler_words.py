"""Remove filler from typed words: politeness, emoji and final punctuation."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from bot.core.parsing.free_text.vocabulary import FILLER_WORDS, OPENERS, POLITE_WORDS
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.text.tokenizer import Token

END_MARKS: Final = "!?.,;:…)"
_EMOJI: Final = re.compile(r":[a-z0-9_+-]+:")
_SPAN: Final = re.compile(r"[0-9]+[mhd]")
_BEFORE_SPAN: Final = (Token("last"), Token("past"))
_TEXT_OPTIONS: Final = ("--reason", "--break-glass", "--value")
_LONGEST_OPENER: Final = max(len(opener.split()) for opener in OPENERS)


def remove_filler(words: Sequence[Token]) -> tuple[Token, ...]:
    """Drop politeness, emoji and the marks at the end of sentences. Values stay as they are."""
    without_emoji = [word for word in _quote_texts(words) if word.quoted or not _EMOJI.fullmatch(word.text)]
    without_marks = [
        word if word.is_value else replace(word, text=word.text.rstrip(END_MARKS)) for word in without_emoji
    ]
    remaining = [word for word in without_marks if word.is_value or any(map(str.isalnum, word.text))]
    remaining = _shorten_durations(remaining)
    while len(remaining) > 1:
        start = ["" if word.quoted else word.text.lower() for word in remaining[:_LONGEST_OPENER]]
        sizes = range(min(_LONGEST_OPENER, len(remaining) - 1), 0, -1)
        if opener := next((size for size in sizes if " ".join(start[:size]) in OPENERS), 0):
            del remaining[:opener]
        elif start[0] in POLITE_WORDS and not remaining[0].quoted:
            del remaining[0]
        elif (
            remaining[-1].text.lower() in POLITE_WORDS
            and not remaining[-1].quoted
            and not remaining[-2].text.startswith("-")
        ):
            del remaining[-1]  # it is no option's value
        else:
            break
    return tuple(remaining)


def _quote_texts(words: Sequence[Token]) -> Iterator[Token]:
    """Mark the text of `--reason` and its like as quoted, so that no later step changes or shortens it."""
    in_text = False
    for before, word in zip((Token(""), *words), words, strict=False):
        name, equals, _ = word.text.partition("=")
        if before.text in _TEXT_OPTIONS and not before.quoted and not word.text.startswith("-"):
            in_text = not word.quoted
            yield Token(word.typed or word.text, quoted=True)
        elif name in _TEXT_OPTIONS and equals and not word.quoted:
            yield from (Token(name), Token((word.typed or word.text).partition("=")[2], quoted=True))
        else:
            in_text = in_text and word.text.lower().rstrip(END_MARKS) in FILLER_WORDS - POLITE_WORDS - PREPOSITIONS
            yield replace(word, quoted=True) if in_text else word  # the `it` of `--reason fix it` is no filler


def _shorten_durations(words: Sequence[Token]) -> list[Token]:
    """Write `last 2h` as `2h`."""
    pairs = zip(words, (*words[1:], Token("")), strict=False)
    return [word for word, after in pairs if not (word in _BEFORE_SPAN and _SPAN.fullmatch(after.text))]


def split_commands(words: Sequence[Token]) -> list[tuple[Token, ...]]:
    """Split a line at `;` and `&&`."""
    parts: list[list[Token]] = [[]]
    for word in words:
        text = word.text.rstrip(";")
        inside = word.text.startswith("-") and "=" in word.text  # `--reason="a;"`
        if not (word.is_value or inside) and (text != word.text or text == "&&"):
            parts[-1] += [Token(text)] if text not in ("", "&&") else []
            parts.append([])
        else:
            parts[-1].append(word)
    return [tuple(part) for part in parts if part]
