"""What a line says that a digest is about: an app, a place, several places, and when."""

import pytest

import commands
from bot.core.command import CommandRegistry
from bot.core.parsing.command_parser import CommandParser

PARSER = CommandParser(CommandRegistry.of(commands))


@pytest.mark.parametrize(
    ("typed", "line", "place"),
    [
        ("digest", "digest", ()),
        ("digest now", "digest", ()),
        ("health", "digest", ()),
        ("cluster status on prod", "digest", ("prod",)),
        ("health on prod --week", "digest --week", ("prod",)),
        ("digest weekly", "digest --week", ()),
        ("digest myapp this week on prod", "digest myapp --week", ("prod",)),
        ("digest weekly monday 9am", "digest schedule weekly monday 9am", ()),
        ("digest myapp", "digest myapp", ()),
        ("digest for myapp on prod", "digest myapp", ("prod",)),
        ("digest on dev and prod", "digest --also prod", ("dev",)),
        ("digest on dev and on prod", "digest --also prod", ("dev",)),
        ("digest in dev/shop, dev/data and prod/shop", "digest --also dev/data --also prod/shop", ("dev/shop",)),
        ("digest on dev,prod --details", "digest --also prod --details", ("dev",)),
        ("digest daily 9:00 for myapp", "digest schedule daily 9:00 --app myapp", ()),
        ("digest myapp daily 9:00", "digest schedule daily 9:00 --app myapp", ()),
        ("digest for myapp daily 9:00", "digest schedule daily 9:00 --app myapp", ()),
        ("digest on dev and prod every monday at 9", "digest schedule every monday at 9 --also prod", ("dev",)),
        ("digest on monday and friday at 9:00 on dev", "digest schedule on monday and friday at 9:00", ("dev",)),
        ("digest every monday and friday 9am in shop", "digest schedule every monday and friday 9am", ("shop",)),
        ("digest daily 9:00 Europe/Berlin", "digest schedule daily 9:00 Europe/Berlin", ()),
    ],
)
def test_a_line_says_what_and_when_in_any_order(typed: str, line: str, place: tuple[str, ...]) -> None:
    parsed = PARSER.parse(typed)

    assert (parsed.line.replace('"', ""), parsed.where.words) == (line, place)
    assert PARSER.parse(parsed.line).args.model_dump(exclude={"where"}) == parsed.args.model_dump(exclude={"where"})
