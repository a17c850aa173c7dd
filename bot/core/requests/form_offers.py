"""What is offered after a line that cannot run: its command's form, or the three commands that are nearest to it."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.actions.replies import build_error_reply
from bot.core.command import Command, Query
from bot.core.errors import Choice, NotFound, SteersmanError, UsageError
from bot.core.parsing.command_parser import CommandParser, UnknownCommand
from bot.core.parsing.forms import ON, PLACE, build_form_button, compose_line, generate_form, is_complete, read_answers
from bot.core.parsing.free_text.entities import Sentence, extract_entities
from bot.core.parsing.free_text.form_filling import FormFiller
from bot.core.parsing.free_text.kubectl_words import find_unsupported_command
from bot.core.parsing.free_text.lexicon import Lexicon
from bot.core.parsing.free_text.nearest import CommandIndex
from bot.core.parsing.free_text.readers import LONGEST_SENTENCE
from bot.core.parsing.free_text.results import MissingApp, Unsure
from bot.core.parsing.free_text.word_classifier import KnownNames
from bot.core.parsing.usage import get_summary, list_parameters
from bot.core.plan import Place
from bot.core.reply import Bullets, Button, Buttons, Reply, Tone
from bot.core.requests.suggestions import SuggestionCheck, is_dry_run
from bot.core.requests.typed_secrets import mask_unnamed_value
from bot.core.resolving.place_resolver import UnknownApp
from bot.core.text.tokenizer import Token

_MOST_COMMANDS: Final = 3
_GUESSED: Final = 1.3
"""The factor for a command that the readers of sentences have found too."""
_LEAST_SHARE: Final = 0.4
_ALWAYS_ENOUGH: Final = 3.5
"""A command is offered if it has this share of the nearest one's score, or the score of one rare word of a summary."""


@dataclass(frozen=True, slots=True)
class FailedLine:
    """A line that did not run, and what is known of its requester. `thread` is the place of its thread."""

    text: str
    error: SteersmanError
    may_use: Callable[[Command], bool]
    fetch_names: Callable[[], Awaitable[KnownNames]]
    check: SuggestionCheck
    thread: Place | None = None


class FormOffers:
    """Adds forms and the nearest commands to the replies for errors."""

    def __init__(self, parser: CommandParser) -> None:
        self._parser = parser
        self._filler = FormFiller(parser)
        self._index = CommandIndex(Lexicon(parser), self._filler)

    async def build_reply(self, line: FailedLine, place: Place | None = None) -> Reply:
        """Return the reply to a line's error at a place. A question that has its own answers gets no more."""
        error, words = line.error, self._split_words(line.text)
        reply = build_error_reply(error, place)
        if (
            not isinstance(error, Unsure | MissingApp | UsageError | NotFound)
            or not words
            or find_unsupported_command(words)
        ):
            return reply
        command, rest = self._parser.find_command(words)
        answers = None
        if command and not isinstance(error, Unsure):
            answers = read_answers(self._parser, command, _drop_empty_options(command, rest))
        if command and answers is not None and not isinstance(command, Query):
            return reply.plus(*_offer_own_form(command, answers, line))
        if command and any(word.quoted or word.text.startswith("-") for word in rest) and not isinstance(error, Unsure):
            return reply  # a line with options is no sentence
        if answers is not None and any("/" in answer for name, answer in answers.items() if name != PLACE):
            return reply  # nor is one with `pod/web`
        names = await line.fetch_names()
        sentence = extract_entities([word for word in words if not word.quoted] or words, names)
        commands = self._choose_commands(sentence, names, line, command, has_failed=answers is not None)
        offers = await asyncio.gather(*(self._build_offers(near, sentence, names, line) for near in commands))
        buttons = tuple(button for offer in offers for button in offer)
        if isinstance(error, Unsure) or (command is None and len(words) > 1 and isinstance(error, UnknownCommand)):
            if {button.line for button in buttons} <= {choice.line for choice in error.choices}:
                return reply
            return Reply("I am not sure what you mean.", Tone.WAIT, (_describe_commands(commands), Buttons(buttons)))
        new = tuple(button for button in buttons if button not in reply.buttons())
        others = [near for near in commands if near is not command and not self._list_choices(near, error)]
        return reply.plus(*([_describe_commands(others)] if others else []), *([Buttons(new)] if new else []))

    def _split_words(self, text: str) -> Sequence[Token]:
        """Return the words of a line; none for a paste, or a line with a value that must not be stored."""
        try:
            words = self._parser.split_words(text)
        except UsageError:
            return ()
        return words if len(words) <= LONGEST_SENTENCE and mask_unnamed_value(text) == text else ()

    def _choose_commands(
        self, sentence: Sentence, names: KnownNames, line: FailedLine, typed: Command | None, *, has_failed: bool
    ) -> list[Command]:
        """Return up to three commands. The error's own choices count as a second opinion, and its first one stays.

        A line that begins with a command is about another one only if its other words say so.
        """
        error = line.error
        guessed = [command for choice in error.choices if (command := self._find_command(choice))]
        typed_words = typed.name.split() if typed else []
        other_words = tuple(word for word in sentence.words if word not in typed_words and not names.find_nearest(word))
        if guessed and not isinstance(error, Unsure | MissingApp) and len(other_words) <= 1:
            return []  # one mistake, and its correction is offered
        related = [near.command for near in self._index.rank_commands(replace(sentence, words=other_words))]
        scores = {
            near.command.name: near.score * (_GUESSED if near.command in guessed else 1)
            for near in self._index.rank_commands(sentence)
            if near.command in guessed
            or (
                line.may_use(near.command)
                and (not has_failed if near.command is typed else not typed or near.command in related)
            )
        }
        least = min(_LEAST_SHARE * max(scores.values(), default=0), _ALWAYS_ENOUGH)
        nearest = [name for name in sorted(scores, key=lambda name: -scores[name]) if scores[name] >= least]
        is_first = bool(guessed) and (guessed[0].name in scores or not isinstance(error, Unsure))
        ordered = dict.fromkeys(
            [*(command.name for command in guessed[:is_first]), *nearest, *(command.name for command in guessed)]
        )
        # If only a name is wrong, the command was understood.
        most = 1 if isinstance(error, NotFound) and not isinstance(typed, Query) else _MOST_COMMANDS
        return [command for name in list(ordered)[:most] if (command := self._parser.registry.find(name))]

    async def _build_offers(
        self, command: Command, sentence: Sentence, names: KnownNames, line: FailedLine
    ) -> list[Button]:
        """Return the error's lines for a command; else a query that needs nothing more; else the command's form."""
        buttons = [Button(choice.label, choice.line) for choice in self._list_choices(command, line.error)]
        if buttons and (
            isinstance(command, Query) or not isinstance(line.error, MissingApp) or not line.may_use(command)
        ):
            return buttons
        answers = self._filler.fill_form(command, sentence, names)
        if isinstance(command, Query) and is_complete(self._parser, command, answers):
            full_line = self._parser.parse(compose_line(command, answers)).full_line
            if await line.check.find_failure(full_line) is None:
                return [Button(full_line, full_line)]
        dry_run = {"dry_run": ON} if is_dry_run(self._parser, line.text) else {}
        return [*buttons, _build_form_button(command, answers | dry_run, line)]

    def _list_choices(self, command: Command, error: SteersmanError) -> list[Choice]:
        return [choice for choice in error.choices if self._find_command(choice) is command]

    def _find_command(self, choice: Choice) -> Command | None:
        return self._parser.find_command(self._parser.split_words(choice.line))[0]


def _drop_empty_options(command: Command, words: Sequence[Token]) -> Sequence[Token]:
    """Return the words of a change without the options that lack their value: its form asks for them."""
    if isinstance(command, Query):
        return words
    options = {
        name for parameter in list_parameters(command.args) if not parameter.flag for name in parameter.spellings
    }
    bare = ["" if word.quoted else word.text for word in words]
    return [
        word
        for word, text, following in zip(words, bare, [*bare[1:], "--"], strict=False)
        if not (text in options and following.startswith("--"))
    ]


def _offer_own_form(command: Command, answers: dict[str, str], line: FailedLine) -> tuple[Buttons, ...]:
    """Return the form of a change that lacks an argument or has a wrong one."""
    error = line.error
    lacks_argument = any(field.required and not field.value for field in generate_form(command, answers).fields)
    is_wrong = (lacks_argument or isinstance(error, UsageError | UnknownApp)) and not error.choices
    if not (is_wrong or isinstance(error, MissingApp)) or not line.may_use(command):
        return ()
    return (Buttons((_build_form_button(command, answers, line),)),)


def _build_form_button(command: Command, answers: dict[str, str], line: FailedLine) -> Button:
    if isinstance(line.error, NotFound):
        answers = {name: value for name, value in answers.items() if f"`{value}`" not in line.error.message}
    if line.thread and PLACE not in answers:
        answers = answers | {PLACE: str(line.thread) if command.args.takes_namespace else line.thread.cluster}
    label = " ".join(filter(None, (command.name, answers.get("app"))))
    return build_form_button(command, generate_form(command, answers).answers, f"{label}…")


def _describe_commands(commands: Sequence[Command]) -> Bullets:
    return Bullets("The nearest commands:", tuple(f"`{command.name}`: {get_summary(command)}" for command in commands))
