"""Rewrite typed lists of places, and `for <app>`, as options of commands that take several places."""

from collections import deque
from collections.abc import Container, Iterable, Sequence
from typing import Final

from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.schedules.typed import in_schedule, says_when
from bot.core.text.tokenizer import Token

_AND: Final = frozenset({"and", "&"})


def scope_as_options(words: Sequence[Token], options: Container[str]) -> Sequence[Token]:
    """Return a line with `on dev, stage and prod` as `on dev --also stage --also prod`, `for myapp` as `--app myapp`.

    `this week` becomes `--week`. A command without these options keeps its line.
    """
    if "--also" not in options:
        return words
    out: list[Token] = []
    rest = deque(words)
    while rest:
        word = rest.popleft()
        said = "" if word.quoted else word.text.lower()
        if said == "for" and rest:
            out += (*([Token("--app")] if "--app" in options else ()), rest.popleft())
        elif said in ("week", "weekly") and "--week" in options:
            if out and out[-1].text.lower() in ("this", "last", "past"):
                out.pop()
            out.append(Token("--week"))
        elif rest and _says_where(word, rest[0]):
            first, *more = _listed(rest)
            out += (word, first, *_also(more))
        elif said in _AND and len(rest) > 1 and _says_where(rest[0], rest[1]):  # `on dev and on prod`
            rest.popleft()
            out += _also(_listed(rest))
        else:
            out.append(word)
    return out


def _says_where(word: Token, place: Token) -> bool:
    return not word.quoted and word.text.lower() in PREPOSITIONS and not says_when(place.text)


def _also(places: Iterable[Token]) -> list[Token]:
    return [token for place in places for token in (Token("--also"), place)]


def _listed(rest: deque[Token]) -> list[Token]:
    """Take the places of a list from the beginning of the words: `dev, stage and prod`."""
    word = rest.popleft()
    places = [Token(name) for name in word.text.split(",") if name] or [word]
    goes_on = word.text.endswith(",")
    if len(rest) > 1 and rest[0].text.lower() in _AND and not in_schedule(rest[1].text):
        rest.popleft()
        goes_on = True
    return [*places, *_listed(rest)] if goes_on and rest and not in_schedule(rest[0].text) else places
