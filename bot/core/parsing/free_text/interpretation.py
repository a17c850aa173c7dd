"""The one entry point for free text, read with the known names: `pls revert myapp prod` → `undo myapp on prod`.

It gets lines that do not parse, lines whose app or place does not exist, and lines that parse but look like a sentence.
If any word is not understood, the bot asks before it runs anything.
"""

import re
from collections.abc import Container, Sequence
from dataclasses import replace
from itertools import dropwhile, pairwise
from typing import Final

from bot.core.args import KIND_WORDS, AppRef, TypedPlace
from bot.core.command import Action, Query
from bot.core.errors import Ambiguous, Choice, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.filler_words import END_MARKS, remove_filler, split_commands
from bot.core.parsing.free_text.keyword_matcher import find_keyword_matches, find_nearest_change, suggest_readings
from bot.core.parsing.free_text.kubectl_options import translate_kubectl_options
from bot.core.parsing.free_text.kubectl_words import find_unsupported_command, strip_kubectl, translate_kubectl
from bot.core.parsing.free_text.lexicon import Lexicon
from bot.core.parsing.free_text.phrase_matcher import FILTER_COMMANDS, LONGEST_PHRASE, PhraseMatcher, split_tokens
from bot.core.parsing.free_text.readers import LONGEST_SENTENCE, read_line
from bot.core.parsing.free_text.refusals import explain_condition, explain_words
from bot.core.parsing.free_text.results import (
    Interpretation,
    MissingApp,
    ReaderName,
    Reading,
    Refuse,
    Run,
    Suggest,
    Unknown,
    Unsure,
)
from bot.core.parsing.free_text.vocabulary import CONDITIONS, POLITE_WORDS, QUERY_FILLERS, QUESTION_WORDS
from bot.core.parsing.free_text.word_classifier import KnownNames, correct_typo, is_change, is_name
from bot.core.parsing.place_words import PREPOSITIONS, format_place_options
from bot.core.text.tokenizer import Token

_SENTENCE_WORDS: Final = frozenset({"the", "me", "my", "i", "you", "we", "please", "pls"})  # never names
_ABOUT_APPS: Final = ("config", "logs", "pods", "status", "events", "history", "env")  # `show myapp logs`
_SHORT: Final = 3  # words: a command and its name or place
_MOST_CHOICES: Final = 8


class FreeTextInterpreter:
    """Decides whether a line runs, is answered with buttons, is refused, or is not understood."""

    def __init__(self, parser: CommandParser) -> None:
        self._parser = parser
        self._lexicon = Lexicon(parser)

    def interpret(
        self, words: Sequence[Token], names: KnownNames, *, guess: bool = True, literal: Parsed | None = None
    ) -> Interpretation:
        """Interpret a line. The first step that has a result decides.

        Without `guess`, every word must be known. `literal` is the strict parser's command for a line that
        `may_be_free_text`. Raises HelpWanted for `--help`, as the strict parser does.
        """
        if literal is not None:
            if (word := _find_stray_word(literal, words)) and not self._is_sentence(literal, words, names.clusters):
                return self._read_stray_word(literal, word, names)
            return self._reread_sentence(literal, words, names)
        if result := self._refuse_unsupported(words, names) or self._split_commands(words, names):
            return result
        readings = self._collect_readings(words, names, guess=guess)
        return (
            self._refuse_unclear_change(words, names, readings)
            or self._ask_for_app(words, names, readings, guess=guess)
            or self._run_or_suggest(words, names, readings)
            or self._parse_kubectl(words)
            or Unknown()
        )

    def may_be_free_text(self, parsed: Parsed, words: Sequence[Token], clusters: Container[str]) -> bool:
        """Return whether a line that parses may mean something else. This needs no names from the clusters."""
        return self._is_sentence(parsed, words, clusters) or bool(_find_stray_word(parsed, words))

    def _refuse_unsupported(self, words: Sequence[Token], names: KnownNames) -> Refuse | None:
        """Refuse `exec` and its like, with the nearest alternative for the named app."""
        if not (answer := find_unsupported_command(words)):
            return None
        message, hint, line = answer
        app_words = () if line.startswith("help ") else words  # help takes no app
        parts = [part for word in app_words for part in re.split("[/:]", word.text.lower())]
        target = next((part for part in parts if part in names.apps or names.find_pod_owner(part)), "")
        choices = dict.fromkeys(
            _make_choice(reading.parsed)
            for name in (target, names.find_pod_owner(target) or target)
            for reading in read_line(self._lexicon, split_tokens(f"{line} {name}"), names)[:1]
        )
        return Refuse(UsageError(message, hint=hint, choices=list(choices)), ReaderName.UNSUPPORTED)

    def _split_commands(self, words: Sequence[Token], names: KnownNames) -> Suggest | None:
        """Offer each command of `a; b` as a button, also where only a line break or a space is between them."""
        parts = [part for line in self.split_lines(words) for part in split_commands(line)]
        if len(parts) <= 1 and not (parts := self._split_query_from_change(words, names)):
            return None
        choices = [
            _make_choice(reading.parsed)
            for part in parts
            for reading in read_line(self._lexicon, part, names)[:1]
            if not (is_change(reading.parsed) and reading.parsed.assumed)  # the text may be about another app
        ]
        return Suggest(Ambiguous("I take one command at a time.", choices=choices), ReaderName.SEVERAL_COMMANDS)

    def split_lines(self, words: Sequence[Token]) -> list[Sequence[Token]]:
        """Split at each line break that has a command before it and one behind it. Other lines continue a command."""
        starts = [0]
        for at, word in enumerate(words):
            if word.after_line_break and all(map(self._begins_command, (words[starts[-1] : at], words[at:]))):
                starts.append(at)
        return [self._drop_prefix(words[start:end]) for start, end in pairwise((*starts, len(words)))]

    def _drop_prefix(self, words: Sequence[Token]) -> Sequence[Token]:
        return words[1:] if words and words[0].text.lower() == self._parser.prefix else words

    def _begins_command(self, words: Sequence[Token]) -> bool:
        """Tell whether words begin with a command's name or synonym, after any politeness."""
        words = strip_kubectl(remove_filler(self._drop_prefix(words)))
        head = tuple("" if word.quoted else word.text.lower() for word in words)
        if POLITE_WORDS.issuperset(head) or head[0].startswith("-"):
            return False
        is_app_first = isinstance(self._parser.find_command(words[1:])[0], Action)  # `myapp restart`
        return is_app_first or any(head[:size] in self._lexicon.phrases for size in range(1, LONGEST_PHRASE + 1))

    def _split_query_from_change(self, words: Sequence[Token], names: KnownNames) -> list[tuple[Token, ...]]:
        """Split `pods restart myapp`: a query with only known names, then a whole change. Otherwise return nothing."""
        words = remove_filler(words)
        query, rest = self._parser.find_command(words)
        if not isinstance(query, Query) or self._parser.takes_command(query) or query.name in QUESTION_WORDS:
            return []
        change = tuple(dropwhile(lambda word: is_name(word, names) or word.text.lower() in PREPOSITIONS, rest))
        if not isinstance(self._parser.find_command(change)[0], Action) or change[0].text.lower() in KIND_WORDS:
            return []  # `pods deploy myapp` names a Deployment
        readings = read_line(self._lexicon, change, names, guess=False)
        if not any(reading.sure and is_change(reading.parsed) and not reading.parsed.assumed for reading in readings):
            return []
        return [tuple(words[: -len(change)]), change]

    def _collect_readings(self, words: Sequence[Token], names: KnownNames, *, guess: bool) -> Sequence[Reading]:
        """Ask the readers. If none is sure, correct the first word, or else add what the keywords suggest."""
        readings = read_line(self._lexicon, words, names, guess=guess)
        if any(names.has_unknown_name(reading.parsed) for reading in readings) and self._fits_keywords(words, names):
            readings = ()
        if any(reading.sure for reading in readings) or not 0 < len(words) <= LONGEST_SENTENCE:
            return readings
        corrected = self._correct_command(words, names, guess=guess)
        if corrected is not None:
            return corrected
        return suggest_readings(self._lexicon, strip_kubectl(words), names, readings, guess=guess)

    def _fits_keywords(self, words: Sequence[Token], names: KnownNames) -> bool:
        """Return whether keywords explain a line better than taking an unknown word for a name does."""
        command, _ = self._parser.find_command(strip_kubectl(words))
        if command and len(words) <= _SHORT:
            return False
        return any(
            match.score > 1 and (match.explains_all or not command)
            for match in find_keyword_matches(self._lexicon, words, names)
        )

    def _correct_command(self, words: Sequence[Token], names: KnownNames, *, guess: bool) -> list[Reading] | None:
        """Read the line with a mistyped first word corrected. None leaves the line to the keywords."""
        command, _ = self._parser.find_command(strip_kubectl(words))
        first = words[0].text.lower()
        if command or is_name(words[0], names) or self._lexicon.is_keyword(first) or first in QUERY_FILLERS:
            return None
        if not (name := correct_typo(first, self._parser.registry.names)):
            return None
        corrected = self._parser.registry.find(name)
        subject, rest = self._parser.find_command(words[1:])
        if corrected and self._parser.takes_command(corrected) and rest and not subject:
            return None  # `helm upgrade` is no `help upgrade`
        readings = read_line(self._lexicon, (*split_tokens(name), *words[1:]), names, guess=False)
        if guess and not readings:
            return None
        return [
            Reading(reading.parsed, sure=False, reader=ReaderName.MISTYPED_COMMAND, rule=name)
            for reading in readings
            if guess or names.is_place(words[-1].text)
        ]

    def _refuse_unclear_change(
        self, words: Sequence[Token], names: KnownNames, readings: Sequence[Reading]
    ) -> Refuse | None:
        """Give the true reason, if a line asks for a change that no command makes as it is typed."""
        answers = [reading.parsed for reading in readings if reading.sure or is_change(reading.parsed)]
        if not all(map(names.has_unknown_name, answers)):
            return None
        if not 0 < len(words) <= LONGEST_SENTENCE or words[0].text.lower() in QUESTION_WORDS - CONDITIONS:
            return None
        change = PhraseMatcher(self._lexicon).find_change(words, names)
        typed_command, _ = self._parser.find_command(strip_kubectl(words))
        command = change.command if change else find_nearest_change(self._lexicon, words, names)
        if command is None or isinstance(typed_command, Query):
            return None
        queries = [
            _make_choice(reading.parsed) for reading in readings[:_MOST_CHOICES] if reading.parsed not in answers
        ]
        error, rule = explain_condition(command, words, names), "condition"
        # `my deploy of myapp hangs` asks for no change, and a name that is not known has its own error.
        if error is None and change and (change.starts_line or not queries) and not answers:
            error, rule = explain_words(self._parser, change, words, names), "words"
        if error is None:
            return None
        error.choices = error.choices or (() if typed_command else tuple(queries))
        return Refuse(error, ReaderName.UNCLEAR_CHANGE, rule)

    def _ask_for_app(
        self, words: Sequence[Token], names: KnownNames, readings: Sequence[Reading], *, guess: bool
    ) -> Suggest | None:
        """Offer the line for each app of the channel's place, and for `status` the list of all."""
        if readings or names.default_app:
            return None
        lines = [
            reading.parsed
            for app in names.channel_apps[:_MOST_CHOICES]
            for reading in read_line(self._lexicon, words, replace(names, default_app=app), guess=guess)[:1]
            if not names.has_unknown_name(reading.parsed)
        ]
        if not lines:
            return None
        choices = list(map(_make_choice, lines))
        if lines[0].command.name == "rollout status":
            choices.insert(0, Choice("All apps", f"apps{format_place_options(lines[0].where)}"))
        return Suggest(MissingApp(choices), ReaderName.MISSING_APP)

    def _run_or_suggest(
        self, words: Sequence[Token], names: KnownNames, readings: Sequence[Reading]
    ) -> Run | Suggest | None:
        """Run the only reading if it is sure. Otherwise offer all of them."""
        if not readings:
            return None
        best = readings[0]
        if len(readings) == 1 and best.sure:
            return Run(best.parsed, best.reader, best.rule)
        if all(names.has_unknown_name(reading.parsed) for reading in readings) and self._parser.find_command(words)[0]:
            return None  # the command's own error names the unknown app or place
        return Suggest(
            Unsure([_make_choice(reading.parsed) for reading in readings[:_MOST_CHOICES]]), best.reader, best.rule
        )

    def _parse_kubectl(self, words: Sequence[Token]) -> Run | Refuse | None:
        """Parse a line that begins with `kubectl` strictly, so that the error says what is wrong with it."""
        if len(strip_kubectl(words)) == len(words):
            return None
        command, rest = self._parser.find_command(translate_kubectl(translate_kubectl_options(words)))
        if command is None:
            choices = [Choice("List the commands", "help")]
            return Refuse(UsageError("I do not have this command of kubectl.", choices=choices), ReaderName.KUBECTL)
        try:
            return Run(self._parser.parse_as(command, rest), ReaderName.KUBECTL)
        except UsageError as error:
            return Refuse(error, ReaderName.KUBECTL)

    def _is_sentence(self, parsed: Parsed, words: Sequence[Token], clusters: Container[str]) -> bool:
        """Return whether a line that parses is rather a sentence: `can you restart myapp`, `show the apps`.

        Commands that take any words take sentences too, and places without a preposition: `audit bob prod`.
        """
        end = next((at for at, word in enumerate(words) if word.quoted or word.text.startswith("-")), len(words))
        texts = [word.text.lower().rstrip(END_MARKS) for word in words[:end]]
        name_length = len(words) - len(self._parser.find_command(words)[1])
        sizes = range(min(LONGEST_PHRASE, len(texts)), name_length, -1)
        if _SENTENCE_WORDS.intersection(texts) or any(tuple(texts[:size]) in self._lexicon.phrases for size in sizes):
            return True
        if parsed.command.name in ("get", "show") and len(texts) > 2 and texts[2] in _ABOUT_APPS:
            return True
        loose = [text for before, text in pairwise(texts) if before not in PREPOSITIONS]
        if parsed.command.name in FILTER_COMMANDS and any(
            self._lexicon.is_keyword(text) or text in QUERY_FILLERS for text in loose
        ):
            return True
        return self._parser.takes_words(parsed.command) and any(text in clusters for text in loose)

    def _reread_sentence(self, literal: Parsed, words: Sequence[Token], names: KnownNames) -> Run | Unknown:
        """Replace the literal command only by a single, sure reading."""
        readings = read_line(self._lexicon, words, names, guess=False)
        if len(readings) != 1 or not readings[0].sure:
            return Unknown()
        [reading] = readings
        app = getattr(reading.parsed.args, "app", None)
        if literal.command.name in ("get", "show") and isinstance(app, AppRef) and app.name not in names.apps:
            return Unknown()  # `show cm config` is about no app called cm
        return Run(reading.parsed, reading.reader, reading.rule)

    def _read_stray_word(self, literal: Parsed, word: str, names: KnownNames) -> Run | Suggest | Unknown:
        """Drop a polite word that was taken for a version. Ask if the word is the name of a place, too."""
        text = word.lower()
        if text in POLITE_WORDS:
            return Run(self._parser.replace_args(literal, version=""), ReaderName.STRAY_WORD)
        places = [TypedPlace(cluster=cluster) for cluster in names.clusters.get(text, ())]
        places += [TypedPlace(namespace=text)] if text in names.namespaces else []
        if literal.where or not places:
            return Unknown()
        lines = [self._parser.replace_args(literal, version="", where=place) for place in places]
        choices = [Choice(f"Deploy to {line.where.cluster or line.where.namespace}…", line.full_line) for line in lines]
        choices.append(Choice(f"The version {word}", literal.full_line))
        return Suggest(Ambiguous(f"Is `{word}` the place or the version?", choices=choices), ReaderName.STRAY_WORD)


def _find_stray_word(parsed: Parsed, words: Sequence[Token]) -> str:
    """Return the version of a deploy if it looks like no version: `deploy myapp prod`, `deploy myapp pls`."""
    version: object = getattr(parsed.args, "version", "")
    is_stray = isinstance(version, str) and version.isalpha() and Token(version, quoted=True) not in words
    return str(version) if is_stray else ""


def _make_choice(parsed: Parsed) -> Choice:
    return Choice(parsed.full_line, parsed.full_line)
