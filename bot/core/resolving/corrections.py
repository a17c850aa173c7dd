"""Buttons for names that were mistyped: the same line with the nearest name that there is."""

from dataclasses import replace

from bot.core.args import AppRef, Where
from bot.core.errors import Choice, SteersmanError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.place_words import UnknownPlace
from bot.core.resolving.place_resolver import UnknownApp
from bot.core.text.suggest import asked_about, nearest
from bot.core.text.tokenizer import quote


def with_corrections(grammar: CommandParser, parsed: Parsed, error: UnknownApp | UnknownPlace) -> SteersmanError:
    """Add a choice for each near name, unless the error offers something already."""
    if error.choices:
        return error
    match error:
        case UnknownApp():
            near = nearest(error.name, error.known)
            meant = [grammar.changed(parsed, app=AppRef.parse(name)) for name in near]
        case _:
            near = nearest(error.word, error.known)
            meant = [grammar.changed(parsed, where=_corrected(parsed.where, error.word, name)) for name in near]
    error.choices = tuple(Choice(one.said, one.said) for one in meant)
    return error


def with_hinted(grammar: CommandParser, parsed: Parsed, error: SteersmanError) -> None:
    """Add a choice with the first name that the hint asks about, in the place of the word that the message names."""
    name = next(iter(asked_about(error.hint)), "")
    words = [word.text for word in grammar.words(parsed.said)]
    parts = [part for word in words for part in word.split("/")]
    wrong = next((part for part in parts if f"`{part}`" in error.message or f"'{part}'" in error.message), "")
    if name and wrong and not error.choices:
        right = (quote("/".join(name if part == wrong else part for part in word.split("/"))) for word in words)
        error.choices = (Choice(line := " ".join(right), line),)


def _corrected(where: Where, wrong: str, right: str) -> Where:
    def name(said: str) -> str:
        return "/".join(right if part == wrong else part for part in said.split("/"))

    return replace(
        where, cluster=name(where.cluster), namespace=name(where.namespace), words=tuple(map(name, where.words))
    )
