"""What phones and Slack make of a line is undone: each of the corpus is read as it was meant."""

import pytest
from rigs.samples.phone_lines import PHONE_LINES

import commands
from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.core.parsing import place_words
from bot.core.parsing.command_parser import CommandParser


@pytest.fixture(scope="module")
def parser() -> CommandParser:
    return CommandParser(CommandRegistry.of(commands))


def test_the_corpus_is_large() -> None:
    assert len({typed for typed, _ in PHONE_LINES}) >= 100


@pytest.mark.parametrize(("typed", "meant"), PHONE_LINES)
def test_phone_line_is_read_as_it_was_meant(parser: CommandParser, typed: str, meant: str | None) -> None:
    if meant is None:
        with pytest.raises(UsageError):
            parser.parse(typed)
        return

    parsed = parser.parse(typed)

    assert parsed.line + place_words.format_place_options(parsed.where) == meant
    assert parser.parse(meant).args == parsed.args
