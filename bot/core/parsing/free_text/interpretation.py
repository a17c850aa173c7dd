"""Lines as people say them, read with the names that are known: `pls revert myapp prod` → `undo myapp on prod`.

This handles only lines that do not parse as a command. If any word is not understood, the bot asks before it runs
anything.
"""

import re
from collections.abc import Container, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Final

from bot.core.args import Where
from bot.core.command import Query
from bot.core.errors import Ambiguous, Choice, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.filler_words import END, commands_of
from bot.core.parsing.free_text.keywords import find_nearest_change, is_keyword, matches, offers
from bot.core.parsing.free_text.kubectl_options import with_our_options
from bot.core.parsing.free_text.kubectl_words import translated, unserved, without_tool
from bot.core.parsing.free_text.phrase_matcher import (
    FILTERED,
    LONGEST_PHRASE,
    LONGEST_SENTENCE,
    Reading,
    WordReader,
    tokens,
)
from bot.core.parsing.free_text.refusals import explain_condition, explain_words
from bot.core.parsing.free_text.vocabulary import ASIDE, CONDITIONS, POLITE, QUESTIONS
from bot.core.parsing.free_text.word_classifier import (
    KnownNames,
    is_change,
    is_name,
    mistyped,
)
from bot.core.parsing.place_words import PREPOSITIONS, place_options
from bot.core.text.tokenizer import Token

_SPOKEN: Final = frozenset({"the", "me", "my", "i", "you", "we", "please", "pls"})  # no names, but words of a sentence
_ABOUT_APPS: Final = ("config", "logs", "pods", "status", "events", "history", "env")  # `show myapp logs`
_SHORT: Final = 3  # words: a command and its name or place
_MOST_CHOICES: Final = 8


class Unsure(Ambiguous):
    """A line was not fully understood; `choices` are its possible meanings."""

    def __init__(self, choices: Sequence[Choice]) -> None:
        if len(choices) == 1:
            super().__init__("I am not sure what you mean.", hint="Did you mean this?", choices=choices)
        else:
            super().__init__("This can mean several things.", hint="Which one do you mean?", choices=choices)


class FreeTextReader:
    """Decides whether a line runs, is answered with buttons, or is not understood."""

    def __init__(self, grammar: CommandParser) -> None:
        self._grammar = grammar
        self._reader = WordReader(grammar)
        self.readings = self._reader.readings

    def meant(self, words: Sequence[Token], names: KnownNames, *, guess: bool = True) -> Parsed | None:
        """The one command that the words mean, None where they mean none; without `guess`, every word must be known.

        Raises Ambiguous where they may mean several, or where a word was not understood; UsageError for `exec` and
        others that are never served, and for kubectl's lines with an option that is not known here.
        """
        if answer := unserved(words):
            raise self._refusal(answer, words, names)
        if len(parts := commands_of(words)) > 1:
            each = [reading for part in parts for reading in self.readings(part, names)[:1]]
            raise Ambiguous("I take one command at a time.", choices=[_choice(reading.parsed) for reading in each])
        found = self.readings(words, names, guess=guess)
        if any(map(names.lacks, (one.parsed for one in found))) and self._is_sentence(words, names):
            found = ()
        if not any(reading.sure for reading in found):
            found = self._with_matches(found, words, names, guess=guess)
        self._refuse_change(words, names, found)
        if not found and not names.topic and (choices := self._for_each_app(words, names, guess=guess)):
            raise Ambiguous("Which app do you mean?", choices=choices)
        if len(found) == 1 and found[0].sure:
            return found[0].parsed
        if not all(names.lacks(one.parsed) for one in found) or (found and not self._grammar.find(words)[0]):
            raise Unsure([_choice(reading.parsed) for reading in found[:_MOST_CHOICES]])
        command, rest = self._grammar.find(translated(with_our_options(words)))
        if len(without_tool(words)) == len(words):
            return None
        if command is None:
            raise UsageError("I do not have this command of kubectl.", choices=[Choice("List the commands", "help")])
        return self._grammar.parse_as(command, rest)  # kubectl's line: the error says what is wrong with it

    def _refuse_change(self, words: Sequence[Token], names: KnownNames, found: Sequence[Reading]) -> None:
        """Raise UsageError with the true reason, if a line asks for a change that no command makes as it is said."""
        answers = [reading.parsed for reading in found if reading.sure or is_change(reading.parsed)]
        if not all(map(names.lacks, answers)):
            return
        if len(words) > LONGEST_SENTENCE or not words or words[0].text.lower() in QUESTIONS - CONDITIONS:
            return
        change = self._reader.find_change(words, names)
        command, _ = self._grammar.find(without_tool(words))
        wanted = change.command if change else find_nearest_change(self._grammar, words, names)
        if wanted is None or isinstance(command, Query):
            return
        queries = [_choice(reading.parsed) for reading in found[:_MOST_CHOICES] if reading.parsed not in answers]
        error = explain_condition(wanted, words, names)
        # `my deploy of myapp hangs` asks for no change, and a name that is not known has its own error.
        if error is None and change and (change.leads or not queries) and not answers:
            error = explain_words(self._grammar, change, words, names)
        if error is not None:
            error.choices = error.choices or (() if command else tuple(queries))
            raise error

    def _for_each_app(self, words: Sequence[Token], names: KnownNames, *, guess: bool) -> list[Choice]:
        """Return the line for each app of the channel's place, and for `status` the list of all."""
        each = [self.readings(words, replace(names, topic=app), guess=guess) for app in names.here[:_MOST_CHOICES]]
        found = [readings[0].parsed for readings in each if readings and not names.lacks(readings[0].parsed)]
        if found and found[0].command.name == "rollout status":
            return [Choice("All apps", f"apps{place_options(found[0].where)}"), *map(_choice, found)]
        return list(map(_choice, found))

    def _is_sentence(self, words: Sequence[Token], names: KnownNames) -> bool:
        """Return whether keywords explain a line better than taking an unknown word for a name does."""
        command, _ = self._grammar.find(without_tool(words))
        if command and len(words) <= _SHORT:
            return False
        return any(one.score > 1 and (one.whole or not command) for one in matches(self._grammar, words, names))

    def _with_matches(
        self, found: Sequence[Reading], words: Sequence[Token], names: KnownNames, *, guess: bool
    ) -> tuple[Reading, ...]:
        """Add what a corrected first word, or else the keywords, suggest."""
        if len(words) > LONGEST_SENTENCE or not words:
            return tuple(found)
        command, _ = self._grammar.find(without_tool(words))
        first = words[0].text.lower()
        known = command or is_name(words[0], names) or is_keyword(first) or first in ASIDE
        if not known and (verb := mistyped(first, self._grammar.registry.names)):
            corrected = self.readings((*tokens(verb), *words[1:]), names, guess=False)
            if corrected or not guess:
                return tuple(
                    replace(reading, sure=False) for reading in corrected if guess or names.place(words[-1].text)
                )
        offered = offers(self._grammar, without_tool(words), names, [one.parsed for one in found], guess=guess)
        return tuple(Reading(parsed, sure=False) for parsed in offered)

    def _refusal(self, answer: tuple[str, str, str], words: Sequence[Token], names: KnownNames) -> UsageError:
        """Return the refusal of an unsupported command, with the nearest alternative for the named app."""
        message, hint, line = answer
        named = () if line.startswith("help ") else words  # help takes no app
        said = [part for word in named for part in re.split("[/:]", word.text.lower())]
        about = next((word for word in said if word in names.apps or names.pod_owner(word)), "")
        found = [self.readings(tokens(f"{line} {name}"), names) for name in (about, names.pod_owner(about) or about)]
        choices = dict.fromkeys(_choice(readings[0].parsed) for readings in found if readings)
        return UsageError(message, hint=hint, choices=list(choices))

    def spoken(self, parsed: Parsed, words: Sequence[Token], places: Container[str]) -> bool:
        """Whether a line that a command takes is rather a sentence: `can you restart myapp`, `show the apps`.

        Commands that take any words take sentences too, and places without a preposition: `audit bob prod`.
        """
        end = next((at for at, word in enumerate(words) if word.quoted or word.text.startswith("-")), len(words))
        said = [word.text.lower().rstrip(END) for word in words[:end]]
        named = len(self._grammar.find(words)[1])
        sizes = range(min(LONGEST_PHRASE, len(said)), len(words) - named, -1)
        if _SPOKEN.intersection(said) or any(tuple(said[:size]) in self._reader.phrases for size in sizes):
            return True
        if parsed.command.name in ("get", "show") and len(said) > 2 and said[2] in _ABOUT_APPS:
            return True
        loose = [word for before, word in pairwise(said) if before not in PREPOSITIONS]
        wordy = parsed.command.name in FILTERED and any(is_keyword(word) or word in ASIDE for word in loose)
        return wordy or (self._grammar.takes_words(parsed.command) and any(word in places for word in loose))

    def is_mistyped_option(self, words: Sequence[Token], error: UsageError) -> bool:
        """Return whether the error corrects an option, and that option is none of kubectl's."""
        corrects = bool(error.choices) and any(name.startswith("--") for name in error.suggestions)
        return corrects and translated(with_our_options(words)) == tuple(words)

    def stray_word(self, parsed: Parsed) -> str:
        """The version of a deploy where it looks like no version: `deploy myapp prod`, `deploy myapp pls`."""
        version: object = getattr(parsed.args, "version", "")
        return version if isinstance(version, str) and version.isalpha() else ""

    def without_stray(self, parsed: Parsed, word: str, names: KnownNames) -> Parsed:
        """The command without a polite word. Raises Ambiguous where the word is the name of a place, too."""
        text = word.lower()
        if text in POLITE:
            return self._grammar.changed(parsed, version="")
        places = [Where(cluster=cluster) for cluster in names.clusters.get(text, ())]
        places += [Where(namespace=text)] if text in names.namespaces else []
        if parsed.where or not places:
            return parsed
        there = [self._grammar.changed(parsed, version="", where=place) for place in places]
        raise Ambiguous(
            f"Is `{word}` the place or the version?",
            choices=[
                *(Choice(f"Deploy to {one.where.cluster or one.where.namespace}…", one.said) for one in there),
                Choice(f"The version {word}", parsed.said),
            ],
        )


def _choice(parsed: Parsed) -> Choice:
    return Choice(parsed.said, parsed.said)
