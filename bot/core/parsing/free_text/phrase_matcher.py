"""Find a command or its synonym in a line, and give every other word a meaning by the known names."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice, product
from typing import Final, TypeAlias

from bot.core.args import KIND_WORDS
from bot.core.command import Action, Command, Query
from bot.core.errors import HelpWanted, UsageError
from bot.core.parsing.command_parser import Parsed
from bot.core.parsing.free_text.conditions import is_time
from bot.core.parsing.free_text.filler_words import cleaned
from bot.core.parsing.free_text.kubectl_options import with_our_options
from bot.core.parsing.free_text.kubectl_words import translated
from bot.core.parsing.free_text.lexicon import Lexicon
from bot.core.parsing.free_text.results import ReaderName, Reading
from bot.core.parsing.free_text.vocabulary import ASIDE, DEPLOYS, EARLIER, NOISE, OWN, WEAK
from bot.core.parsing.free_text.word_classifier import (
    VALUE,
    KnownNames,
    WordMeaning,
    arranged,
    has_app_slot,
    is_name,
    known_meanings,
    unknown_words,
    with_kinds,
    with_whole_names,
)
from bot.core.parsing.object_args import ObjectArgs
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.text.tokenizer import Token

_NUMBER: Final = re.compile(r"[0-9]+(\.[0-9]+)*")
_ARTICLES: Final = frozenset({"the", "a", "an", "me", "my", "our"})
LONGEST_PHRASE: Final = 5
_MOST_READINGS: Final = 32
_HEALTH: Final = ("rollout status", "why")  # asked of a place, they mean its digest
_PLACE_KINDS: Final = frozenset({"cluster", "namespace", "env", "environment"})
FILTERED: Final = ("audit", "changes")  # they would take a whole sentence for names


@dataclass(frozen=True, slots=True)
class NamedChange:
    """A change that a line names. `words` are the others without filler; `leads`: the line begins with the command."""

    command: Command
    words: tuple[Token, ...]
    options: tuple[Token, ...]
    leads: bool


_Found: TypeAlias = tuple[tuple[str, ...], Sequence[Token], Sequence[Token]]


class PhraseMatcher:
    """Reads a line word by word, for the commands of one registry."""

    def __init__(self, lexicon: Lexicon) -> None:
        self._lexicon = lexicon
        self._grammar = lexicon.parser

    def match(self, words: Sequence[Token], names: KnownNames, *, lenient: bool) -> tuple[Reading, ...]:
        """Return the readings of the first phrase that fits. Their rule is the phrase and its line: `revert → undo`."""
        for lines, before, after in self._commands(words, names):
            phrase = " ".join(word.text.lower() for word in words[len(before) : len(words) - len(after)])
            readings = {
                reading.parsed.said: replace(reading, rule=f"{phrase} → {line}" if phrase else line)
                for line in lines
                for reading in self.read_as(line, before, after, names, lenient=lenient)
            }
            if readings:
                return tuple(readings.values())
        return ()

    def find_command(self, words: Sequence[Token], names: KnownNames) -> Command | None:
        """Return the first command that the words name."""
        lines, _, _ = next(self._commands(words, names), (("",), (), ()))
        return self._grammar.find(tokens(lines[0]))[0]

    def find_change(self, words: Sequence[Token], names: KnownNames) -> NamedChange | None:
        """Return the first command that the line names with its words, if it is a change."""
        lines, before, after = next(self._commands(normalize_words(words, names), names), (("",), (), ()))
        command, extra = self._grammar.find(tokens(lines[0]))
        if command is None or isinstance(command, Query):
            return None
        behind, options = self._without_options(command, after)
        noise = self._noise(command)
        loose = [word for word in with_kinds((*before, *behind), noise) if word.text.lower() not in noise]
        return NamedChange(command, tuple(loose), (*extra, *options), leads=not before)

    def _commands(self, words: Sequence[Token], names: KnownNames) -> Iterator[_Found]:
        """Find the commands that the line may name, with the words before and after each. Vague verbs come last."""
        end = next((at for at, word in enumerate(words) if word.text.startswith("-") and not word.quoted), len(words))
        head = ["" if word.quoted else word.text.lower() for word in words[:end]]
        phrases = self._lexicon.phrases
        weak: list[_Found] = []
        named = False
        at = 0
        while at < len(head):
            longest = min(LONGEST_PHRASE, len(head) - at)
            length = next((size for size in range(longest, 0, -1) if tuple(head[at : at + size]) in phrases), 0)
            if length:
                named = True
                meanings = phrases[tuple(head[at : at + length])]
                found = [(lines, words[:at], words[at + length :]) for lines in meanings]
                if " ".join(head[at : at + length]) in WEAK:
                    weak += found
                else:
                    yield from found
            at += length or 1
        command, rest = self._grammar.find(words)
        if not (isinstance(command, Action) and rest and rest[0].text.lower() in names.apps):
            yield from weak  # `restart myapp, it is down` does not ask whether it is down
        if named:
            return
        if any(word in names.apps or names.pod_owner(word) for word in head):
            yield ("app",), (), words
        elif any(map(names.place, head)):
            yield ("apps",), (), words

    def read_as(
        self, line: str, before: Sequence[Token], after: Sequence[Token], names: KnownNames, *, lenient: bool
    ) -> Iterator[Reading]:
        """Read the words before and after a phrase as the arguments of the command that `line` begins with."""
        reader = ReaderName.LENIENT_PHRASES if lenient else ReaderName.PHRASES
        command, extra = self._grammar.find(tokens(line))
        if command is None:
            return
        behind, options = self._without_options(command, after)
        loose = (*before, *behind)
        if command.name in _HEALTH and _names_only_place(loose, names):
            command = self._grammar.registry.find("digest") or command
        if "kind" in command.args.model_fields or issubclass(command.args, ObjectArgs):
            if not before and (parsed := self._about_object(command, (*extra, *after), names)):
                yield Reading(parsed, sure=True, reader=reader)
            return
        reads = isinstance(command, Query)
        known = self._noise(command) | PREPOSITIONS
        if self._grammar.names_command(command) and unknown_words(before, names, known | ASIDE):
            return
        if command.name in FILTERED and len(unknown_words(loose, names, known)) > 1:
            return
        if not reads and unknown_words(before, names, known):
            return  # too uncertain for a change: the words before its command may mean something else
        if command.name.endswith("undo") and any(word.text.lower() in OWN for word in loose):
            loose = tuple(word for word in loose if word.text.lower() not in OWN)
            if not any(VALUE.fullmatch(word.text) for word in (*loose, *options)):  # a version says more than `my`
                options.append(Token("--mine"))
        if command.name == "undo" and _names_deploy((*loose, *options), names):
            options.append(Token("--deploy"))
        emergency = any(word.text.startswith("--break-glass") for word in options)  # never about an app that is assumed
        topic = (names.topic, *names.topic_at) if names.topic and has_app_slot(command) and not emergency else ()
        for chosen in islice(product(*self._meanings(command, loose, names, lenient=lenient)), _MOST_READINGS):
            sure = all(word.sure for word in chosen)
            for said, assumed in arranged(chosen, extra, topic, has_app=has_app_slot(command)):
                try:
                    parsed = self._grammar.parse_as(command, (*said, *options))
                except (UsageError, HelpWanted):
                    continue
                yield Reading(replace(parsed, assumed=assumed), sure, reader)
                break

    def _noise(self, command: Command) -> frozenset[str]:
        """Return the filler words to ignore for this command."""
        if self._grammar.names_command(command) or self._grammar.takes_words(command):
            return NOISE | {"nodes"}  # in `can i deploy` and `audit yesterday` the other words say something
        return NOISE | (ASIDE if isinstance(command, Query) else EARLIER if command.name == "undo" else frozenset())

    def _about_object(self, command: Command, words: Sequence[Token], names: KnownNames) -> Parsed | None:
        """Commands for objects of any kind take their words as they are: `delete service web` is about no app."""
        said = [word for word in words if word.quoted or word.text.lower() not in _ARTICLES]
        match [word.text.lower() for word in said]:
            case [pod] if names.pod_owner(pod):
                said = [Token(f"pod/{pod}")]
            case [*_, before, _] if before in PREPOSITIONS or self._grammar.takes_value(command, before):
                pass
            case [*_, _, place] if len(names.clusters.get(place, ())) == 1:
                said[-1:] = tokens(f"--cluster {names.clusters[place][0]}")
        try:
            return self._grammar.parse_as(command, said)
        except (UsageError, HelpWanted):
            return None

    def _without_options(self, command: Command, words: Sequence[Token]) -> tuple[list[Token], list[Token]]:
        """Separate the options, each with its value, from the other words."""
        loose, options = [], []
        coming = iter(words)
        for word in coming:
            if word.quoted or not word.text.startswith("-") or word.text[1:].isdecimal():
                loose.append(word)
                continue
            options.append(word)
            if self._grammar.takes_value(command, word.text):
                options += islice(coming, 1)
        return loose, options

    def _meanings(
        self, command: Command, words: Sequence[Token], names: KnownNames, *, lenient: bool
    ) -> Iterator[Sequence[WordMeaning]]:
        """What each word may be. `lenient` takes the nearest name for an unknown one. Only a query may drop a word."""
        reads = isinstance(command, Query)
        drops = lenient and reads
        noise = self._noise(command) - ({"since"} if self._grammar.takes_value(command, "--since") else set())
        numbered = command.name == "deploy" and any(word.text.lower() in ("version", "tag") for word in words)
        joined = with_kinds(words, noise) if has_app_slot(command) else words
        coming = iter(
            [word for word in joined if word.quoted or is_name(word, names) or word.text.lower() not in noise]
        )
        for word in coming:
            preposition = "" if word.quoted or word.text.lower() not in PREPOSITIONS else word.text.lower()
            if preposition and (word := next(coming, Token(""))) == Token(""):
                return
            text = word.text.lower()
            known = () if word.quoted else tuple(known_meanings(text, names, command, only_place=bool(preposition)))
            app, colon, tag = text.partition(":")
            if text == "since" and preposition == "" and (when := next(coming, None)):
                yield (WordMeaning(option=("--since", when.text)),)
            elif drops and known and text in names.apps and not has_app_slot(command):
                yield (*known, WordMeaning(sure=False))
            elif known:
                yield known
            elif preposition == "to" and self._grammar.takes_value(command, "--to"):
                yield (WordMeaning(option=("--to", word.text)),)
            elif word.quoted:
                yield (WordMeaning(value=word.text, quoted=True),)
            elif text == "everywhere" and command.args.takes_everywhere:
                yield (WordMeaning(option=("-A",)),)
            elif command.name == "deploy" and colon and app in names.apps:
                yield (WordMeaning(app=app, value=tag), WordMeaning(value=word.text))
            elif numbered and _NUMBER.fullmatch(text):
                yield (WordMeaning(value=f"v{text}"), WordMeaning(value=text))
            elif preposition not in ("", "to") and not reads and (text.isdecimal() or is_time(text)):
                yield ()  # `at 5` is no version and no count
            elif VALUE.fullmatch(word.text) or (command.name == "env unset" and word.text.isupper()):
                yield (WordMeaning(value=word.text),)
            elif lenient:
                near = names.nearest(text)
                meant = known_meanings(near, names, command) if near else (WordMeaning(),) if drops else ()
                yield tuple(replace(one, sure=False) for one in meant)
            elif self._lexicon.is_keyword(text) and (preposition or has_app_slot(command)):
                yield ()  # `is prod frozen` is about no app called frozen
            elif preposition:
                yield (WordMeaning(option=(preposition, word.text)),)
            else:
                yield (WordMeaning(app=word.text) if has_app_slot(command) else WordMeaning(value=word.text),)


def normalize_words(words: Sequence[Token], names: KnownNames) -> tuple[Token, ...]:
    """Drop politeness, join names of two words, and translate the words of kubectl."""
    return translated(with_our_options(with_whole_names(cleaned(words), names)))


def _names_only_place(words: Sequence[Token], names: KnownNames) -> bool:
    """Return whether the words name a place, and neither an app nor `it`."""
    texts = {word.text.lower() for word in words}
    places = {text for text in texts - names.apps if names.place(text.partition("/")[0]) or text in _PLACE_KINDS}
    return bool(places) and texts - places <= (NOISE | ASIDE | PREPOSITIONS) - names.apps - {"it", "its", "app"}


def tokens(line: str) -> tuple[Token, ...]:
    return tuple(map(Token, line.split()))


def _names_deploy(words: Sequence[Token], names: KnownNames) -> bool:
    """Return whether an undo is about a deploy. `deployment web` names an object, and a version says more."""
    following = (*words[1:], Token(""))
    return not any(VALUE.fullmatch(word.text) for word in words) and any(
        word.text.lower() in DEPLOYS
        and not is_name(word, names)
        and not (word.text.lower() in KIND_WORDS and is_name(after, names))
        for word, after in zip(words, following, strict=False)
    )
