"""The readers that turn a line into commands, and their order. The first one that finds a reading decides.

A reader knows no other reader. `interpretation.py` decides what is done with the readings.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.command import Query
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.free_text.filler_words import END_MARKS
from bot.core.parsing.free_text.keyword_matcher import find_clear_query
from bot.core.parsing.free_text.lexicon import Lexicon
from bot.core.parsing.free_text.phrase_matcher import PhraseMatcher, normalize_words, split_tokens
from bot.core.parsing.free_text.results import ReaderName, Reading
from bot.core.parsing.free_text.word_classifier import KnownNames
from bot.core.text.tokenizer import Token

LONGEST_SENTENCE: Final = 40  # words; what is longer is a paste
_AMOUNT: Final = re.compile(r"[0-9]+([mhd]|[MG]i?B?)|\w+=.*", re.IGNORECASE)
_MAY_COUNT: Final = re.compile(r"\b(bump|put|pods?|replicas?|instances?|copies)\b")
_STEP: Final = re.compile(r"\b(up|down) [0-9]+\b")
_HOW_TO: Final = re.compile(r"\bhow (?:to|(?:do|can) (?:i|we)) (.+)|^(?:what|how) does (.+) (?:do|mean|work)$")


@dataclass(frozen=True, slots=True)
class _Line:
    words: Sequence[Token]
    """Without politeness, and with kubectl's words translated."""
    names: KnownNames
    how_to: str
    """The `restart` of `how do i restart`; "" for another line."""


def _read_how_to(lexicon: Lexicon, line: _Line) -> Sequence[Reading]:
    """Read `how do i restart` as `help rollout restart`, unless the line names an app."""
    if not line.how_to or any(word.text.lower() in line.names.apps for word in line.words):
        return ()
    command = PhraseMatcher(lexicon).find_command(split_tokens(line.how_to), line.names)
    parsed = lexicon.parser.parse(f"help {command.name if command else ''}")
    return (Reading(parsed, sure=True, reader=ReaderName.HOW_TO),)


def _read_phrases(lexicon: Lexicon, line: _Line) -> Sequence[Reading]:
    """Find a command's name or synonym, and give every other word a meaning: `revert myapp prod`."""
    return PhraseMatcher(lexicon).match(line.words, line.names, lenient=False)


def _read_keywords(lexicon: Lexicon, line: _Line) -> Sequence[Reading]:
    """Find the query whose keywords explain every word: `any exceptions in myapp`."""
    match = find_clear_query(lexicon, line.words, line.names)
    return (Reading(match.parsed, sure=True, reader=ReaderName.KEYWORDS, rule=match.rule),) if match else ()


def _read_phrases_leniently(lexicon: Lexicon, line: _Line) -> Sequence[Reading]:
    """Find a name or synonym, and take the nearest known name for an unknown word: `revert mypp prod`."""
    return PhraseMatcher(lexicon).match(line.words, line.names, lenient=True)


def _read_bare_version(lexicon: Lexicon, line: _Line) -> Sequence[Reading]:
    """Take an app and a version for a deploy: `cart 1.4.1`."""
    return [
        Reading(reading.parsed, sure=False, reader=ReaderName.BARE_VERSION)
        for reading in PhraseMatcher(lexicon).read_as("deploy", (), line.words, line.names, lenient=False)
        if getattr(reading.parsed.args, "version", "") and not line.names.has_unknown_name(reading.parsed)
    ]


_READERS: Final[tuple[Callable[[Lexicon, _Line], Sequence[Reading]], ...]] = (
    _read_how_to,
    _read_phrases,
    _read_keywords,
)
_GUESSING_READERS: Final = (*_READERS, _read_phrases_leniently, _read_bare_version)


def read_line(
    lexicon: Lexicon, words: Sequence[Token], names: KnownNames, *, guess: bool = True
) -> tuple[Reading, ...]:
    """Return what a line may mean: several readings if a word means several things, none if it means nothing."""
    normalized = normalize_words(words, names)
    if len(normalized) > LONGEST_SENTENCE:
        return ()
    texts = [word.text.lower() for word in words if not word.quoted]
    question = _HOW_TO.search(" ".join(text.rstrip(END_MARKS) for text in texts))
    line = _Line(normalized, names, (question[1] or question[2]) if question else "")
    results = (reader(lexicon, line) for reader in (_GUESSING_READERS if guess else _READERS))
    readings = next(filter(None, results), ())
    if question:  # to ask how to change an app is not to change it
        return tuple(
            replace(reading, sure=reading.sure and isinstance(reading.parsed.command, Query)) for reading in readings
        )
    return tuple(checked for reading in readings for checked in _doubt_number(lexicon.parser, reading, " ".join(texts)))


def _doubt_number(parser: CommandParser, reading: Reading, text: str) -> tuple[Reading, ...]:
    """Make a reading unsure if its number can mean two things: `bump web to 5`, `scale web up 2`."""
    parsed, unsure = reading.parsed, replace(reading, sure=False)
    version = getattr(parsed.args, "version", "") or ""
    if _AMOUNT.fullmatch(version) or (version.isdecimal() and _MAY_COUNT.search(text)):
        return (unsure,)
    if parsed.command.name == "scale" and (step := _STEP.search(text)):
        relative = parser.replace_args(parsed, more=step[1] == "up", fewer=step[1] == "down")
        return (reading,) if relative.full_line == parsed.full_line else (replace(unsure, parsed=relative), unsure)
    return (reading,)
