"""Find a time or a condition among the words of a change: `in 10 minutes`, `on friday`, `if it is down`."""

import re
from collections.abc import Container, Sequence
from typing import Final

from bot.core.command import Command
from bot.core.parsing.free_text.filler_words import END_MARKS
from bot.core.parsing.free_text.vocabulary import CONDITIONS
from bot.core.parsing.usage import list_parameters
from bot.core.schedules.parser import is_day_or_time
from bot.core.text.tokenizer import Token

_TIME_PREPOSITIONS: Final = frozenset({"at", "in", "on", "for", "by", "within"})
_DURATION: Final = re.compile(r"(?:[0-9]+ ?[smhd]|(?:[0-9]+ ?|an? |a few )(?:sec|min|h|hr|day|week|month)[a-z]*)\b")
_NUMBER: Final = re.compile(r"[0-9]+(\.[0-9]+)?")


def is_time(word: str) -> bool:
    """Return whether a word is a day, a time of day or a length of time. A bare number is none."""
    return not _NUMBER.fullmatch(word) and (is_day_or_time(word) or _DURATION.fullmatch(word.lower()) is not None)


def takes_time(command: Command) -> bool:
    """Return whether a time can be an argument of a command."""
    spellings = {spelling for parameter in list_parameters(command.args) for spelling in parameter.spellings}
    return command.name.startswith("digest ") or not spellings.isdisjoint(("--for", "--until"))


def find_condition(words: Sequence[Token], names: Container[str] = ()) -> str:
    """Return the words from the first time or condition up to the next comma or option; "" if there is none.

    `names` are never times: an app may be called `daily`.
    """
    end = next((at for at, word in enumerate(words) if word.quoted or word.text.startswith("--")), len(words))
    typed = [word.text for word in words[:end]]
    texts = [
        text.rstrip(END_MARKS) if text.isupper() else text.rstrip(END_MARKS).lower() for text in typed
    ]  # `AFTER` is a name
    texts = ["" if text in names else text for text in texts]
    start = next((at for at in range(len(texts)) if _starts_condition(texts[at], texts[at + 1 :])), len(texts))
    return " ".join(typed[start:]).partition(",")[0].rstrip(END_MARKS)


def _starts_condition(word: str, following: Sequence[str]) -> bool:
    if word not in _TIME_PREPOSITIONS or not following:
        return word in CONDITIONS or (is_time(word) and not _DURATION.fullmatch(word))  # `500m` may be an amount
    hour = word == "at" and following[0].isdecimal()
    return hour or is_time(following[0]) or _DURATION.match(" ".join(following)) is not None
