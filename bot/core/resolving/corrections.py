"""Buttons for names that were mistyped: the same line with the nearest name that there is."""

from dataclasses import replace

from bot.core.args import AppRef, TypedPlace
from bot.core.errors import Choice, SteersmanError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.place_words import UnknownPlace
from bot.core.resolving.place_resolver import UnknownApp
from bot.core.text.suggest import find_nearest, parse_suggested_names
from bot.core.text.tokenizer import quote


def add_name_corrections(parser: CommandParser, parsed: Parsed, error: UnknownApp | UnknownPlace) -> SteersmanError:
    """Add a choice for each near name, unless the error offers something already."""
    if error.choices:
        return error
    match error:
        case UnknownApp():
            suggestions = find_nearest(error.name, error.known_names)
            corrected = [parser.replace_args(parsed, app=AppRef.parse(name)) for name in suggestions]
        case _:
            suggestions = find_nearest(error.word, error.known_names)
            corrected = [
                parser.replace_args(parsed, where=_correct_place(parsed.where, error.word, name))
                for name in suggestions
            ]
    error.choices = tuple(Choice(line.full_line, line.full_line) for line in corrected)
    return error


def add_hinted_choice(parser: CommandParser, parsed: Parsed, error: SteersmanError) -> None:
    """Add a choice with the first name that the hint asks about, in the place of the word that the message names."""
    name = next(iter(parse_suggested_names(error.hint)), "")
    words = [word.text for word in parser.split_words(parsed.full_line)]
    parts = [part for word in words for part in word.split("/")]
    wrong = next((part for part in parts if f"`{part}`" in error.message or f"'{part}'" in error.message), "")
    if name and wrong and not error.choices:
        right = (quote("/".join(name if part == wrong else part for part in word.split("/"))) for word in words)
        error.choices = (Choice(line := " ".join(right), line),)


def _correct_place(where: TypedPlace, wrong: str, right: str) -> TypedPlace:
    def replace_name(text: str) -> str:
        return "/".join(right if part == wrong else part for part in text.split("/"))

    return replace(
        where,
        cluster=replace_name(where.cluster),
        namespace=replace_name(where.namespace),
        words=tuple(map(replace_name, where.words)),
    )
