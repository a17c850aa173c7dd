"""Give the true reason why a line that names a change cannot be read: a time, a condition, or a word too many."""

from collections.abc import Sequence
from typing import Final

from bot.core.command import Command
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.free_text.conditions import find_condition, takes_time
from bot.core.parsing.free_text.phrase_matcher import NamedChange
from bot.core.parsing.free_text.word_classifier import KnownNames, has_app_slot, is_strict, list_unknown_words
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.parsing.usage import list_parameters
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import Token, shorten

_MOST_NAMED: Final = 3


def explain_condition(command: Command, words: Sequence[Token], names: KnownNames) -> UsageError | None:
    """Return the refusal of a line with a time or a condition; None if it has neither."""
    timed = takes_time(command)
    condition = shorten(find_condition([word for word in words if not (timed and word.text == "for")], names.apps))
    if not condition:
        return None
    if timed:
        return _refuse_words(command, [condition])
    return UsageError(
        f"I cannot follow a time or a condition such as `{condition}`, so I changed nothing.",
        hint="A change runs at once. Send the line without these words when the change is due.",
    )


def explain_words(
    parser: CommandParser, change: NamedChange, words: Sequence[Token], names: KnownNames
) -> UsageError | None:
    """Return which word is unknown or missing in a sentence about a known app; None for a plain command."""
    app = next((word for word in change.words if word.text.lower().rpartition("/")[2] in names.apps), None)
    if app is None or not has_app_slot(change.command):
        return None
    is_typed = parser.find_command(words)[0] is change.command
    if is_typed and (_lacks_option(change.command, words) or is_strict(change.command)):
        return None  # the command's own error names it
    others = [word for word in change.words if word != app]
    unknown = list_unknown_words(others, names)
    if len(unknown) <= 1 and parser.find_command(words)[1] == (app, *others, *change.options):
        return None  # the command's own error is right
    if unknown:
        return _refuse_words(change.command, [shorten(word.text) for word in unknown[:_MOST_NAMED]])
    values = [word for word in others if word.text.lower() not in PREPOSITIONS and not names.is_place(word.text)]
    try:
        parser.parse_as(change.command, (app, *values, *change.options))
    except UsageError as error:
        return error
    return None


def _lacks_option(command: Command, words: Sequence[Token]) -> bool:
    typed = {word.text.partition("=")[0] for word in words}
    options = (parameter for parameter in list_parameters(command.args) if parameter.required and parameter.spellings)
    return any(typed.isdisjoint(option.spellings) for option in options)


def _refuse_words(command: Command, texts: Sequence[str]) -> UsageError:
    hint = f"`help {command.name}` shows what it takes."
    return UsageError(f"I did not understand {join_names(texts)}, so I changed nothing.", hint=hint)
