"""Index the synonyms and keywords that the commands of one registry declare."""

import re
from collections import defaultdict
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from bot.core.command import Command
from bot.core.command_words import Keywords, Synonyms
from bot.core.parsing.command_parser import CommandParser

_ENDING: Final = re.compile(r"(?<=\w{3})(ings?|ed|es|(?<!s)s|e)$")
_DOUBLED: Final = re.compile(r"([gp])\1$")


def stem_word(word: str) -> str:
    """Remove a word's ending, so that `crashed` matches `crash`."""
    return _DOUBLED.sub(r"\1", _ENDING.sub("", word))


@dataclass(frozen=True, slots=True)
class KeywordRule:
    """A `Keywords` declaration with its command. A cue is met if a sentence has a stem of each of its parts."""

    command: Command
    arguments: str
    cues: tuple[tuple[frozenset[str], ...], ...] = ()
    stems: frozenset[str] = frozenset()

    @property
    def name(self) -> str:
        return f"{self.command.name} {self.arguments}".strip()


class Lexicon:
    """The words that lead to the commands of a parser."""

    def __init__(self, parser: CommandParser) -> None:
        self.parser = parser

    @cached_property
    def phrases(self) -> dict[tuple[str, ...], tuple[tuple[str, ...], ...]]:
        """Each name and synonym with its groups of lines. The requester chooses in the first group that fits."""
        registry = self.parser.registry
        declared = [
            (command, Synonyms((entry,)) if isinstance(entry, str) else entry)
            for command in registry
            for entry in command.synonyms
        ]
        groups: defaultdict[str, dict[bool, list[str]]] = defaultdict(dict)
        for command, synonyms in sorted(declared, key=lambda pair: (pair[1].fallback, pair[1].rank)):
            for phrase in synonyms.phrases:
                lines = groups[phrase].setdefault(synonyms.fallback, [])
                lines.append(f"{command.name} {synonyms.arguments}".strip())
        phrases: dict[tuple[str, ...], tuple[tuple[str, ...], ...]]
        phrases = {tuple(name.split()): ((name,),) for name in registry.names}
        for phrase, by_fallback in groups.items():
            key = tuple(phrase.split())
            phrases[key] = (*phrases.get(key, ()), *map(tuple, by_fallback.values()))
        return phrases

    @cached_property
    def rules(self) -> tuple[KeywordRule, ...]:
        """The keyword rules of all commands, by rank."""
        declared = [(command, keywords) for command in self.parser.registry for keywords in command.keywords]
        return tuple(_compile_rule(*pair) for pair in sorted(declared, key=lambda pair: pair[1].rank))

    @cached_property
    def _stems(self) -> frozenset[str]:
        return frozenset(stem for rule in self.rules for stem in rule.stems)

    def is_keyword(self, word: str) -> bool:
        return stem_word(word) in self._stems


def _compile_rule(command: Command, keywords: Keywords) -> KeywordRule:
    cues = tuple(
        tuple(frozenset(map(stem_word, part.split())) for part in ((cue,) if isinstance(cue, str) else cue))
        for cue in keywords.cues
    )
    stems = frozenset(stem for cue in cues for part in cue for stem in part)
    return KeywordRule(command, keywords.arguments, cues, stems)
