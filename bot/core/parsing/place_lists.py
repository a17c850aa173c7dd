"""Rewrite typed lists of places, and `for <app>`, as options of commands that take several places or select alerts."""

import re
from collections import deque
from collections.abc import Container, Iterable, Sequence
from itertools import zip_longest
from typing import Final

from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.schedules.parser import is_day_or_time, is_schedule_word
from bot.core.text.tokenizer import Token

_AND: Final = frozenset({"and", "&"})
_DURATION: Final = re.compile(r"(\d+(\.\d+)?(min|[smhdw]))+", re.ASCII)


def rewrite_place_lists(words: Sequence[Token], options: Container[str]) -> Sequence[Token]:
    """Return a line with `on dev, stage and prod` as `on dev --also stage --also prod`, `for myapp` as `--app myapp`.

    `this week` becomes `--week`. A command without these options keeps its line.
    """
    if "--for" in options and "--selector" in options:
        return _rewrite_for_app(words)
    if "--also" not in options:
        return words
    rewritten: list[Token] = []
    rest = deque(words)
    while rest:
        word = rest.popleft()
        text = "" if word.quoted else word.text.lower()
        if text == "for" and rest:
            rewritten += (*([Token("--app")] if "--app" in options else ()), rest.popleft())
        elif text in ("week", "weekly") and "--week" in options:
            if rewritten and rewritten[-1].text.lower() in ("this", "last", "past"):
                rewritten.pop()
            rewritten.append(Token("--week"))
        elif rest and _starts_place(word, rest[0]):
            first, *more = _take_place_list(rest)
            rewritten += (word, first, *_build_also_options(more))
        elif text in _AND and len(rest) > 1 and _starts_place(rest[0], rest[1]):  # `on dev and on prod`
            rest.popleft()
            rewritten += _build_also_options(_take_place_list(rest))
        else:
            rewritten.append(word)
    return rewritten


def _rewrite_for_app(words: Sequence[Token]) -> list[Token]:
    """Return the line of a command that selects alerts with `for myapp` as `--for myapp`, and `for 7d` as `7d`."""
    rewritten: list[Token] = []
    for word, following in zip_longest(words, words[1:]):
        if word.quoted or word.text.lower() != "for" or following is None:
            rewritten.append(word)
        elif not _DURATION.fullmatch(following.text):
            rewritten.append(Token("--for"))
    return rewritten


def _starts_place(word: Token, place: Token) -> bool:
    return not word.quoted and word.text.lower() in PREPOSITIONS and not is_day_or_time(place.text)


def _build_also_options(places: Iterable[Token]) -> list[Token]:
    return [token for place in places for token in (Token("--also"), place)]


def _take_place_list(rest: deque[Token]) -> list[Token]:
    """Take the places of a list from the beginning of the words: `dev, stage and prod`."""
    word = rest.popleft()
    places = [Token(name) for name in word.text.split(",") if name] or [word]
    continues = word.text.endswith(",")
    if len(rest) > 1 and rest[0].text.lower() in _AND and not is_schedule_word(rest[1].text):
        rest.popleft()
        continues = True
    return [*places, *_take_place_list(rest)] if continues and rest and not is_schedule_word(rest[0].text) else places
