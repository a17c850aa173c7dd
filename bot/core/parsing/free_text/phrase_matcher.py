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
from bot.core.parsing.free_text.filler_words import remove_filler
from bot.core.parsing.free_text.kubectl_options import translate_kubectl_options
from bot.core.parsing.free_text.kubectl_words import translate_kubectl
from bot.core.parsing.free_text.lexicon import Lexicon
from bot.core.parsing.free_text.results import ReaderName, Reading
from bot.core.parsing.free_text.vocabulary import (
    DEPLOY_WORDS,
    FILLER_WORDS,
    POSSESSIVES,
    QUERY_FILLERS,
    UNDO_FILLERS,
    WEAK_VERBS,
)
from bot.core.parsing.free_text.word_classifier import (
    VALUE,
    KnownNames,
    WordMeaning,
    arrange_arguments,
    has_app_slot,
    is_name,
    join_app_names,
    join_kinds,
    list_known_meanings,
    list_unknown_words,
)
from bot.core.parsing.object_args import ObjectArgs
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.text.tokenizer import Token

_NUMBER: Final = re.compile(r"[0-9]+(\.[0-9]+)*")
_DAYS: Final = ("today", "yesterday")
_ARTICLES: Final = frozenset({"the", "a", "an", "me", "my", "our"})
LONGEST_PHRASE: Final = 5
_MOST_READINGS: Final = 32
_HEALTH_COMMANDS: Final = ("rollout status", "why")  # asked of a place, they mean its digest
_PLACE_KINDS: Final = frozenset({"cluster", "namespace", "env", "environment"})
FILTER_COMMANDS: Final = ("audit", "changes")  # they would take a whole sentence for names


@dataclass(frozen=True, slots=True)
class NamedChange:
    """A change that a line names.

    `words` are the others without filler; `starts_line`: the line begins with the command.
    """

    command: Command
    words: tuple[Token, ...]
    options: tuple[Token, ...]
    starts_line: bool


_PhraseMatch: TypeAlias = tuple[tuple[str, ...], Sequence[Token], Sequence[Token]]


class PhraseMatcher:
    """Reads a line word by word, for the commands of one registry."""

    def __init__(self, lexicon: Lexicon) -> None:
        self._lexicon = lexicon
        self._parser = lexicon.parser

    def match(self, words: Sequence[Token], names: KnownNames, *, lenient: bool) -> tuple[Reading, ...]:
        """Return the readings of the first phrase that fits. Their rule is the phrase and its line: `revert → undo`."""
        for lines, before, after in self._find_phrases(words, names):
            phrase = " ".join(word.text.lower() for word in words[len(before) : len(words) - len(after)])
            # A vague verb and an assumed app: nothing in `who is on call` speaks for `status myapp`.
            is_vague = phrase in WEAK_VERBS and Token("it") not in words
            readings = {
                reading.parsed.full_line: replace(reading, rule=f"{phrase} → {line}" if phrase else line)
                for line in lines
                for reading in self.read_as(line, before, after, names, lenient=lenient)
                if reading.sure or not (is_vague and reading.parsed.assumed)
            }
            if readings:
                return tuple(readings.values())
        return ()

    def find_command(self, words: Sequence[Token], names: KnownNames) -> Command | None:
        """Return the first command that the words name."""
        lines, _, _ = next(self._find_phrases(words, names), (("",), (), ()))
        return self._parser.find_command(split_tokens(lines[0]))[0]

    def find_change(self, words: Sequence[Token], names: KnownNames) -> NamedChange | None:
        """Return the first command that the line names with its words, if it is a change."""
        lines, before, after = next(self._find_phrases(normalize_words(words, names), names), (("",), (), ()))
        command, extra = self._parser.find_command(split_tokens(lines[0]))
        if command is None or isinstance(command, Query):
            return None
        trailing, options = self._split_options(command, after)
        filler = self._get_filler_words(command)
        positionals = [word for word in join_kinds((*before, *trailing), filler) if word.text.lower() not in filler]
        return NamedChange(command, tuple(positionals), (*extra, *options), starts_line=not before)

    def _find_phrases(self, words: Sequence[Token], names: KnownNames) -> Iterator[_PhraseMatch]:
        """Find the commands that the line may name, with the words before and after each. Vague verbs come last."""
        end = next((at for at, word in enumerate(words) if word.text.startswith("-") and not word.quoted), len(words))
        head = ["" if word.quoted else word.text.lower() for word in words[:end]]
        phrases = self._lexicon.phrases
        weak: list[_PhraseMatch] = []
        has_phrase = False
        at = 0
        while at < len(head):
            longest = min(LONGEST_PHRASE, len(head) - at)
            length = next((size for size in range(longest, 0, -1) if tuple(head[at : at + size]) in phrases), 0)
            if length:
                has_phrase = True
                meanings = phrases[tuple(head[at : at + length])]
                phrase_matches = [(lines, words[:at], words[at + length :]) for lines in meanings]
                if " ".join(head[at : at + length]) in WEAK_VERBS:
                    weak += phrase_matches
                else:
                    yield from phrase_matches
            at += length or 1
        command, rest = self._parser.find_command(words)
        if not (isinstance(command, Action) and rest and rest[0].text.lower() in names.apps):
            yield from weak  # `restart myapp, it is down` does not ask whether it is down
        if has_phrase:
            return
        if any(word in names.apps or names.find_pod_owner(word) for word in head):
            yield ("app",), (), words
        elif any(map(names.is_place, head)):
            yield ("apps",), (), words

    def read_as(
        self, line: str, before: Sequence[Token], after: Sequence[Token], names: KnownNames, *, lenient: bool
    ) -> Iterator[Reading]:
        """Read the words before and after a phrase as the arguments of the command that `line` begins with."""
        reader = ReaderName.LENIENT_PHRASES if lenient else ReaderName.PHRASES
        command, extra = self._parser.find_command(split_tokens(line))
        if command is None:
            return
        trailing, options = self._split_options(command, after)
        positionals = (*before, *trailing)
        if command.name in _HEALTH_COMMANDS and _is_only_place(positionals, names):
            command = self._parser.registry.find("digest") or command
        if "kind" in command.args.model_fields or issubclass(command.args, ObjectArgs):
            if not before and (parsed := self._parse_object_command(command, (*extra, *after), names)):
                yield Reading(parsed, sure=True, reader=reader)
            return
        is_query = isinstance(command, Query)
        ignored_words = self._get_filler_words(command) | PREPOSITIONS
        if self._parser.takes_command(command) and list_unknown_words(before, names, ignored_words | QUERY_FILLERS):
            return
        if command.name in FILTER_COMMANDS and len(list_unknown_words(positionals, names, ignored_words)) > 1:
            return
        if not is_query and list_unknown_words(before, names, ignored_words):
            return  # too uncertain for a change: the words before its command may mean something else
        if command.name.endswith("undo") and any(word.text.lower() in POSSESSIVES for word in positionals):
            positionals = tuple(word for word in positionals if word.text.lower() not in POSSESSIVES)
            if not any(
                VALUE.fullmatch(word.text) for word in (*positionals, *options)
            ):  # a version says more than `my`
                options.append(Token("--mine"))
        if command.name == "undo" and _mentions_deploy((*positionals, *options), names):
            options.append(Token("--deploy"))
        emergency = any(word.text.startswith("--break-glass") for word in options)  # never about an app that is assumed
        topic = (
            (names.default_app, *names.default_app_place)
            if names.default_app and has_app_slot(command) and not emergency
            else ()
        )
        for combination in islice(
            product(*self._list_word_meanings(command, positionals, names, lenient=lenient)), _MOST_READINGS
        ):
            sure = all(word.sure for word in combination)
            for arguments, assumed in arrange_arguments(combination, extra, topic, has_app=has_app_slot(command)):
                try:
                    parsed = self._parser.parse_as(command, (*arguments, *options))
                except (UsageError, HelpWanted):
                    continue
                yield Reading(replace(parsed, assumed=assumed), sure, reader)
                break

    def _get_filler_words(self, command: Command) -> frozenset[str]:
        """Return the filler words to ignore for this command."""
        if self._parser.takes_command(command) or self._parser.takes_words(command):
            return FILLER_WORDS | {"nodes"}  # in `can i deploy` and `audit yesterday` the other words say something
        return FILLER_WORDS | (
            QUERY_FILLERS if isinstance(command, Query) else UNDO_FILLERS if command.name == "undo" else frozenset()
        )

    def _parse_object_command(self, command: Command, words: Sequence[Token], names: KnownNames) -> Parsed | None:
        """Commands for objects of any kind take their words as they are: `delete service web` is about no app."""
        arguments = [word for word in words if word.quoted or word.text.lower() not in _ARTICLES]
        match [word.text.lower() for word in arguments]:
            case [pod] if names.find_pod_owner(pod):
                arguments = [Token(f"pod/{pod}")]
            case [*_, before, _] if before in PREPOSITIONS or self._parser.takes_value(command, before):
                pass
            case [*_, _, place] if len(names.clusters.get(place, ())) == 1:
                arguments[-1:] = split_tokens(f"--cluster {names.clusters[place][0]}")
        try:
            return self._parser.parse_as(command, arguments)
        except (UsageError, HelpWanted):
            return None

    def _split_options(self, command: Command, words: Sequence[Token]) -> tuple[list[Token], list[Token]]:
        """Separate the options, each with its value, from the other words."""
        positionals, options = [], []
        remaining = iter(words)
        for word in remaining:
            if word.quoted or not word.text.startswith("-") or word.text[1:].isdecimal():
                positionals.append(word)
                continue
            options.append(word)
            if self._parser.takes_value(command, word.text):
                options += islice(remaining, 1)
        return positionals, options

    def _list_word_meanings(
        self, command: Command, words: Sequence[Token], names: KnownNames, *, lenient: bool
    ) -> Iterator[Sequence[WordMeaning]]:
        """What each word may be. `lenient` takes the nearest name for an unknown one. Only a query may drop a word."""
        is_query = isinstance(command, Query)
        may_drop = lenient and is_query
        has_period = "period" in command.args.model_fields
        filler = self._get_filler_words(command) - (
            {"since", *_DAYS} if has_period else {"since"} if self._parser.takes_value(command, "--since") else set()
        )
        numbered = command.name == "deploy" and any(word.text.lower() in ("version", "tag") for word in words)
        joined = join_kinds(words, filler) if has_app_slot(command) else words
        remaining = iter(
            [word for word in joined if word.quoted or is_name(word, names) or word.text.lower() not in filler]
        )
        for word in remaining:
            preposition = "" if word.quoted or word.text.lower() not in PREPOSITIONS else word.text.lower()
            if preposition and (word := next(remaining, Token(""))) == Token(""):
                return
            text = word.text.lower()
            meanings = (
                () if word.quoted else tuple(list_known_meanings(text, names, command, only_place=bool(preposition)))
            )
            app, colon, tag = text.partition(":")
            if text == "since" and preposition == "" and (when := next(remaining, None)):
                yield (
                    WordMeaning(value=f"{when.text}..today")
                    if has_period
                    else WordMeaning(option=("--since", when.text)),
                )
            elif has_period and text in _DAYS:
                yield (WordMeaning(value=text),)
            elif may_drop and meanings and text in names.apps and not has_app_slot(command):
                yield (*meanings, WordMeaning(sure=False))
            elif meanings:
                yield meanings
            elif preposition == "to" and self._parser.takes_value(command, "--to"):
                yield (WordMeaning(option=("--to", word.text)),)
            elif word.quoted:
                yield (WordMeaning(value=word.text, quoted=True),)
            elif text == "everywhere" and command.args.takes_everywhere:
                yield (WordMeaning(option=("-A",)),)
            elif command.name == "deploy" and colon and app in names.apps:
                yield (WordMeaning(app=app, value=tag), WordMeaning(value=word.text))
            elif numbered and _NUMBER.fullmatch(text):
                yield (WordMeaning(value=f"v{text}"), WordMeaning(value=text))
            elif preposition not in ("", "to") and not is_query and (text.isdecimal() or is_time(text)):
                yield ()  # `at 5` is no version and no count
            elif VALUE.fullmatch(word.text) or (command.name == "env unset" and word.text.isupper()):
                yield (WordMeaning(value=word.text),)
            elif lenient:
                nearest_name = names.find_nearest(text)
                corrections = (
                    list_known_meanings(nearest_name, names, command)
                    if nearest_name
                    else (WordMeaning(),)
                    if may_drop
                    else ()
                )
                yield tuple(replace(meaning, sure=False) for meaning in corrections)
            elif self._lexicon.is_keyword(text) and (preposition or has_app_slot(command)):
                yield ()  # `is prod frozen` is about no app called frozen
            elif preposition:
                yield (WordMeaning(option=(preposition, word.text)),)
            else:
                yield (WordMeaning(app=word.text) if has_app_slot(command) else WordMeaning(value=word.text),)


def normalize_words(words: Sequence[Token], names: KnownNames) -> tuple[Token, ...]:
    """Drop politeness, join names of two words, and translate the words of kubectl."""
    return translate_kubectl(translate_kubectl_options(join_app_names(remove_filler(words), names)))


def _is_only_place(words: Sequence[Token], names: KnownNames) -> bool:
    """Return whether the words name a place, and neither an app nor `it`."""
    texts = {word.text.lower() for word in words}
    places = {text for text in texts - names.apps if names.is_place(text.partition("/")[0]) or text in _PLACE_KINDS}
    return bool(places) and texts - places <= (FILLER_WORDS | QUERY_FILLERS | PREPOSITIONS) - names.apps - {
        "it",
        "its",
        "app",
    }


def split_tokens(line: str) -> tuple[Token, ...]:
    return tuple(map(Token, line.split()))


def _mentions_deploy(words: Sequence[Token], names: KnownNames) -> bool:
    """Return whether an undo is about a deploy. `deployment web` names an object, and a version says more."""
    following = (*words[1:], Token(""))
    return not any(VALUE.fullmatch(word.text) for word in words) and any(
        word.text.lower() in DEPLOY_WORDS
        and not is_name(word, names)
        and not (word.text.lower() in KIND_WORDS and is_name(after, names))
        for word, after in zip(words, following, strict=False)
    )
