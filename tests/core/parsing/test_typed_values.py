"""What a typed or stored value is read as: exactly what was typed, or a refusal that says how to quote it."""

import re
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import commands
from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.text.slack_text import decode_text, encode_text
from bot.core.text.tokenizer import quote, tokenize

PARSER = CommandParser(CommandRegistry.of(commands))
PIECES = (*"\"'`\\ =<>|&;.,!?@#-a1", "&lt;", "&amp;", "<a:b>", "<@U1>", "<!here>", "it's", "--reason")
TEXTS = st.lists(st.sampled_from((*PIECES, *"\u201c\u201d\u2018\u2019\u00ab\u2014\u2011\u00a0")), max_size=8).map(
    "".join
)
RELEASED_TEXTS = st.lists(st.sampled_from([piece for piece in PIECES if piece != "`"]), max_size=8).map("".join)
DOCS = (Path(__file__).parents[3] / "docs" / "typing.md").read_text()


def read_variables(typed: str) -> tuple[str, ...]:
    return PARSER.parse(f"env set myapp {typed}").args.variables


def list_rows(heading: str) -> list[tuple[str, str]]:
    section = DOCS.partition(f"## {heading}\n")[2].partition("\n##")[0]
    return re.findall(r"^\| `(.+?)` \| `?(.+?)`? \|$", section, re.MULTILINE)


@pytest.mark.parametrize(
    ("typed", "value"),
    [
        *((typed, f"{typed.partition('=')[0]}={value}") for typed, value in list_rows("Quoting")),
        *(
            (typed, typed)
            for typed in ("A=.", "A=wow!", "A=a,", "A=a;", "A=(x)", "A=:tada:", "A=it's", "A=", "A=\u2014x")
        ),
        ("A=Host(`a.io`)", "A=Host(`a.io`)"),
        ("A='Host(`a.io`)'", "A=Host(`a.io`)"),
        ("`A=1`", "A=1"),
        ('A="x".', "A=x"),
        ('A="x\u201d', "A=x"),
        ('A=""', "A="),
        ('"my key"=1', "my key=1"),
        ("A='it'\"'\"'s'", "A=it's"),
        ('A="\u201cx\u201d \u2013 a\u2011b"', "A=\u201cx\u201d \u2013 a\u2011b"),
        ("A=\u201cit\u2019s \u00abx\u00bb\u201d", "A=it\u2019s \u00abx\u00bb"),
        ('A=" a  b\u00a0c\u3000"', "A= a  b\u00a0c\u3000"),
        ("A=<https://a.io/very/long/end?a=1&amp;b=2|a.io/\u2026/end>", "A=https://a.io/very/long/end?a=1&b=2"),
        ("A=<https://a.io/x|the docs>", "A=https://a.io/x"),
        ("A=<http://a.io|a.io>:80", "A=a.io:80"),
        ("A=<mailto:me@a.io|me@a.io>", "A=me@a.io"),
        ("A=<tel:5550100|555-0100>", "A=555-0100"),
    ],
)
def test_value_is_read_as_typed(typed: str, value: str) -> None:
    assert read_variables(typed) == (value,)


@pytest.mark.parametrize(
    ("typed", "said"),
    [
        *((typed, "`") for typed, _ in list_rows("What is refused")),
        ('A=-Dname="a b"', "whether the quotes belong to the value of `A`"),
        ('A="say "hi" now"', "where the quotes of the value of `A` end"),
        ("A='it'\\''s'", "single quotes"),
        ("A='a = '' b'", "single quotes"),
        ("A=\u201csay \u201chi\u201d\u201d", "written twice"),
        ('A=5"', "never closed"),
        ("A=`date`", "backticks"),
        ("A=1; B=2", "the last `;`"),
        ('A="a\tb"', "a tab"),
        ('A="a\nb"', "a line break"),
        ("A=a\u200bb", "U+200B, zero width space"),
        ("A=a\u200db", "U+200D"),
        ("A=a\x1f", "U+001F"),
        ('A="\u202eabc"', "U+202E"),
        ("A=1 --reason a\u200bb", "invisible"),
        ('A=1 --reason "say \\"hi\\""', "A backslash escapes nothing"),
        ("A=<@U02BOB>", "slash command"),
        ('A="in <#C1|shop>"', "slash command"),
    ],
)
def test_value_in_doubt_is_refused(typed: str, said: str) -> None:
    with pytest.raises(UsageError) as refused:
        read_variables(typed)

    assert said in f"{refused.value.message} {refused.value.hint}"


def test_value_is_not_repeated_in_its_refusal() -> None:
    with pytest.raises(UsageError) as refused:
        read_variables('PASSWORD=hunter"2"')

    assert "hunter" not in refused.value.message + refused.value.hint


@pytest.mark.parametrize("fence", ["`", "```"])
@pytest.mark.parametrize(("typed", "value"), [("A=1.", "A=1."), ("A='`x`'", "A=`x`"), ('A="a b"', "A=a b")])
def test_value_in_a_line_in_backticks_is_kept(fence: str, typed: str, value: str) -> None:
    assert PARSER.parse(f"{fence}env set myapp {typed}{fence}").args.variables == (value,)


@pytest.mark.parametrize("option", ["--reason ", "--reason=", "\u2014reason "])
@pytest.mark.parametrize("reason", ["done.", "why?!", ":fire:", "to", "a\u2011b", "x=1,", "-5!", "a`b"])
def test_value_of_a_text_option_keeps_its_marks(option: str, reason: str) -> None:
    assert PARSER.parse(f"restart myapp {option}{reason}").args.reason == reason


@pytest.mark.parametrize(
    "line", ["undo myapp --to v1", "promote myapp from stage", "get pods -l app=web", "logs a -c b"]
)
def test_value_that_is_a_name_loses_the_full_stop_of_the_sentence(line: str) -> None:
    assert PARSER.parse(f"{line}.").args == PARSER.parse(line).args


@settings(max_examples=500, deadline=None)
@given(TEXTS, TEXTS)
def test_values_of_a_canonical_line_are_read_back_when_stored_or_typed_again(value: str, reason: str) -> None:
    parsed = PARSER.parse(f"env set myapp {quote(f'A={value}')} --reason {quote(f'{reason}.')}")

    assert (parsed.args.variables, parsed.args.reason) == ((f"A={value}",), f"{reason}.")
    assert PARSER.parse(parsed.line).args == parsed.args
    assert decode_text(parsed.line) == parsed.line


@settings(max_examples=300, deadline=None)
@given(TEXTS)
def test_value_from_the_console_is_not_decoded(text: str) -> None:
    assert decode_text(encode_text(text)) == text


def quote_as_released(value: str) -> str:
    """Quote as the first release did. Its values held no backticks, curly quotes or invisible characters."""
    if decode_text(value).strip() != value:
        value = value.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return "'\"'".join(f'"{piece}"' for piece in value.split('"'))


@settings(max_examples=500, deadline=None)
@given(RELEASED_TEXTS)
def test_value_stored_by_the_first_release_is_read_back(value: str) -> None:
    line = f"--reason {quote_as_released(value)} -n shop"

    assert [word.text for word in tokenize(line)] == ["--reason", value, "-n", "shop"]
