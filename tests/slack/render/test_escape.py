"""Escaping for text that Slack parses: what passes, how it is truncated, and that nothing bypasses it."""

import ast
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from rigs.slack.mentions import find_live_elements

from bot.slack.render.escape import (
    Mrkdwn,
    escape_text,
    format_code_block,
    format_group_mention,
    format_person_mention,
    is_group,
    is_person,
    join_mrkdwn,
    split_code_spans,
)

ROOT = Path(__file__).parents[3]


@pytest.mark.parametrize(
    ("words", "source"),
    [
        ("a < b && c > d", "a &lt; b &amp;&amp; c &gt; d"),
        ("<!channel>", "&lt;!channel&gt;"),
        ("&lt;!channel&gt;", "&amp;lt;!channel&amp;gt;"),
        ("`<@U02BOB>`", "`&lt;@U02BOB&gt;`"),
        ("\x1b[31mred\x1b[0m \u202eevil", "red evil"),
        ("```\n<!here>", "` ` `\n&lt;!here&gt;"),
        ("*bold* _stays_", "*bold* _stays_"),
    ],
)
def test_words_are_shown_as_they_are(words: str, source: str) -> None:
    assert escape_text(words, 100) == Mrkdwn(source)


@given(st.text(alphabet="<>&;a`\n", max_size=60), st.integers(10, 40))
def test_words_are_cut_to_the_limit_and_never_within_an_entity(words: str, limit: int) -> None:
    source = escape_text(words, limit).source

    assert len(source) <= limit
    assert source.replace("&amp;", "").replace("&lt;", "").replace("&gt;", "").count("&") == 0


@given(st.text(alphabet="<>&a`\n", max_size=60), st.integers(20, 60))
def test_a_block_of_code_ends_where_we_say(words: str, limit: int) -> None:
    source = format_code_block(words, limit).source

    assert len(source) <= limit
    assert source.startswith("```\n")
    assert source.endswith("\n```")
    assert source.count("```") == 2
    assert not find_live_elements({"text": source, "parse": "none"})


@pytest.mark.parametrize(
    "id_", ["alice", "u02bob", "U02BOB|x", "U02BOB\n", "U02BOB>", "Ü02BOB", "U", "", "C01ABC", "S0SRE"]
)
def test_only_valid_user_ids_are_mentioned(id_: str) -> None:
    assert format_person_mention(id_) is None
    assert not is_person(id_)
    assert format_person_mention("U02BOB") == Mrkdwn("<@U02BOB>")
    assert format_person_mention("W0ORG99") == Mrkdwn("<@W0ORG99>")


@pytest.mark.parametrize("id_", ["sre", "S0SRE1234|x", "!channel", "S0SRE1234\n", "U02BOB", ""])
def test_only_valid_group_ids_are_mentioned(id_: str) -> None:
    assert format_group_mention(id_) is None
    assert not is_group(id_)
    assert format_group_mention("S0SRE1234") == Mrkdwn("<!subteam^S0SRE1234>")


def test_pieces_are_joined_only_by_whitespace() -> None:
    assert join_mrkdwn([Mrkdwn("a"), Mrkdwn(""), Mrkdwn("b")], "\n") == Mrkdwn("a\nb")
    with pytest.raises(ValueError, match="only blanks"):
        join_mrkdwn([Mrkdwn("a"), Mrkdwn("b")], "<!channel>")


@pytest.mark.parametrize(
    ("words", "runs"),
    [
        ("say `undo` now", (("say ", False), ("undo", True), (" now", False))),
        ("`a``b`", (("a", True), ("b", True))),
        ("`open\nend`", (("`open\nend`", False),)),
        ("```", (("```", False),)),
        ("\u200b", ()),
    ],
)
def test_code_is_the_text_between_two_backticks_of_a_line(words: str, runs: tuple[tuple[str, bool], ...]) -> None:
    assert split_code_spans(words) == runs


def test_no_other_module_makes_text_that_slack_parses() -> None:
    """`Mrkdwn(…)` is called, and the types of live text are named, in the one module that escapes."""
    offenders = [
        f"{path.name}:{node.lineno}"
        for path in (ROOT / "bot" / "slack").rglob("*.py")
        if path.name != "escape.py"
        for node in ast.walk(ast.parse(path.read_text()))
        if (isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "Mrkdwn")
        or (isinstance(node, ast.Constant) and node.value in ("mrkdwn", "markdown"))
    ]

    assert not offenders
