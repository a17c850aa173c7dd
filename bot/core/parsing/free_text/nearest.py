"""Rank all commands by how near they are to a sentence, as a search engine ranks pages.

A command's page is what it declares anyway: names, synonyms, keywords, summary, examples and the help of its options.
A word counts more where it is more prominent, and where fewer commands have it. No word has a rule of its own here.
"""

import math
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from bot.core.command import Command, Query
from bot.core.command_words import Synonyms
from bot.core.parsing.forms import FieldKind, get_field_kind
from bot.core.parsing.free_text.entities import Sentence
from bot.core.parsing.free_text.form_filling import FormFiller
from bot.core.parsing.free_text.lexicon import Lexicon, stem_word
from bot.core.parsing.free_text.vocabulary import (
    FILLER_WORDS,
    MODAL_WORDS,
    NEGATIONS,
    POLITE_WORDS,
    QUERY_FILLERS,
    QUESTION_WORDS,
    SMALL_WORDS,
    WEAK_VERBS,
)
from bot.core.parsing.free_text.word_classifier import correct_typo
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.parsing.usage import COMMON_FIELDS, get_summary, list_parameters

# How much a word counts by where a command has it. The words of a phrase share its weight.
_NAME: Final = 3.0
_SYNONYM: Final = 2.5
_KEYWORD: Final = 2.0
_SUMMARY: Final = 1.2
_DETAIL: Final = 0.6

_VALUE: Final = 4.0  # for a version, a number and so on, if the command has a field for it
_COMMON_WORD: Final = 0.3
_SIMILAR_WORD: Final = 0.7
_MISFIT: Final = 0.6  # the factor for a change that is asked about, or a command that cannot take the named app
_SHORTEST_SIMILAR: Final = 5
_COMMON_WORDS: Final = frozenset(
    FILLER_WORDS | POLITE_WORDS | PREPOSITIONS | SMALL_WORDS | MODAL_WORDS | QUESTION_WORDS | QUERY_FILLERS | NEGATIONS
)


@dataclass(frozen=True, slots=True)
class NearCommand:
    """A command, and how near it is. Only the scores of one sentence can be compared."""

    command: Command
    score: float


@dataclass(frozen=True, slots=True)
class _Page:
    """The weight of each stem of a command, and of its phrases. One is met if a sentence has a stem of every part."""

    command: Command
    weights: Mapping[str, float]
    phrases: tuple[tuple[float, tuple[frozenset[str], ...]], ...]


class CommandIndex:
    """The pages of a registry's commands, built at the first search."""

    def __init__(self, lexicon: Lexicon, filler: FormFiller) -> None:
        self._lexicon = lexicon
        self._filler = filler

    def rank_commands(self, sentence: Sentence) -> list[NearCommand]:
        """Return the commands that share a telling word or a phrase with a sentence, the nearest first."""
        stems = self._weigh_words(sentence.words)
        near = (NearCommand(page.command, self._score_page(page, stems, sentence)) for page in self._pages)
        return sorted((candidate for candidate in near if candidate.score), key=lambda candidate: -candidate.score)

    @cached_property
    def _pages(self) -> tuple[_Page, ...]:
        return tuple(self._build_page(command) for command in self._lexicon.parser.registry)

    @cached_property
    def _rarities(self) -> Mapping[str, float]:
        """The inverse document frequency of each stem."""
        counts = Counter(stem for page in self._pages for stem in page.weights)
        return {stem: math.log(1 + len(self._pages) / count) for stem, count in counts.items()}

    def _build_page(self, command: Command) -> _Page:
        synonyms = [
            phrase
            for entry in command.synonyms
            for phrase in (entry.phrases if isinstance(entry, Synonyms) else [entry])
        ]
        cues = [cue for rule in self._lexicon.rules if rule.command is command for cue in rule.cues]
        phrases = [
            *((_NAME, _split_phrase(name)) for name in (command.name, *command.aliases)),
            *((_SYNONYM, _split_phrase(phrase)) for phrase in synonyms),
            *((_KEYWORD, cue) for cue in cues),
        ]
        options = (option for option in list_parameters(command.args) if option.field not in COMMON_FIELDS)
        details = " ".join(
            (*command.examples, *(f"{option.field} {option.help}" for option in options if option.in_form))
        )
        weighted = [
            *((weight / len(parts), stem) for weight, parts in phrases for part in parts for stem in part),
            *((_SUMMARY, stem) for stem in _list_stems(get_summary(command))),
            *((_DETAIL, stem) for stem in _list_stems(details)),
        ]
        weights = {stem: weight for weight, stem in sorted(weighted)}  # the highest one stays
        return _Page(command, weights, tuple((weight, parts) for weight, parts in phrases if len(parts) > 1))

    def _weigh_words(self, words: Sequence[str]) -> dict[str, float]:
        """Return the known stems of a sentence, with how much each says. A negated verb is not what is wanted."""
        stems: dict[str, float] = {}
        for before, text in zip(("", *words), words, strict=False):
            if before in NEGATIONS and (text,) in self._lexicon.phrases:
                continue
            for word in re.findall("[a-z0-9]+", text):
                if (stem := stem_word(word)) in self._rarities:
                    stems[stem] = 1.0 if self._is_telling(word) else _COMMON_WORD
                elif word not in _COMMON_WORDS:
                    stems = dict.fromkeys(self._find_similar_stems(stem), _SIMILAR_WORD) | stems
        return stems

    def _is_telling(self, word: str) -> bool:
        """Tell whether a word says what a sentence is about. A common one does only if it alone leads to a command."""
        if word in WEAK_VERBS or word in MODAL_WORDS:
            return False
        if word in QUESTION_WORDS:
            return self._lexicon.parser.registry.find(word) is not None
        stem = stem_word(word)
        return word not in _COMMON_WORDS or any(page.weights.get(stem, 0) >= _KEYWORD for page in self._pages)

    def _find_similar_stems(self, stem: str) -> Iterator[str]:
        """Yield the known stems that this one misspells, begins with, or is the beginning of."""
        if len(stem) >= _SHORTEST_SIMILAR:
            known = [other for other in self._rarities if len(other) >= _SHORTEST_SIMILAR]
            yield from (other for other in known if other.startswith(stem) or stem.startswith(other))
            yield from filter(None, [correct_typo(stem, [other for other in known if other[0] == stem[0]])])

    def _score_page(self, page: _Page, stems: Mapping[str, float], sentence: Sentence) -> float:
        shared = stems.keys() & page.weights.keys()
        met = [(weight, parts) for weight, parts in page.phrases if not any(map(shared.isdisjoint, parts))]
        if not met and all(stems[stem] == _COMMON_WORD for stem in shared):
            return 0.0
        weights = {stem: page.weights[stem] * stems[stem] for stem in shared}
        for weight, stem in ((weight, stem) for weight, parts in met for part in parts for stem in part & shared):
            weights[stem] = max(weights[stem], weight * max(stems[stem], _SIMILAR_WORD))
        score = sum(weight * self._rarities[stem] for stem, weight in weights.items())
        score += _VALUE * len(self._filler.match_values(page.command, sentence))
        if sentence.words[0] in QUESTION_WORDS and not isinstance(page.command, Query):
            score *= _MISFIT
        return score * (_MISFIT if "app" in sentence.entities and not _takes_app(page.command) else 1.0)


def _takes_app(command: Command) -> bool:
    return any(
        get_field_kind(parameter) is FieldKind.APP or "app" in parameter.metavar
        for parameter in list_parameters(command.args)
    )


def _split_phrase(phrase: str) -> tuple[frozenset[str], ...]:
    return tuple(frozenset({stem}) for stem in _list_stems(phrase))


def _list_stems(text: str) -> Iterable[str]:
    return map(stem_word, re.findall("[a-z0-9]+", text.lower().replace("'", "")))
