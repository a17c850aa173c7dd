"""For any content from a cluster or a person, a message has only our own mentions and links, and fits the limits."""

import os
from dataclasses import replace

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from rigs.slack.block_kit import find_block_errors, is_too_long
from rigs.slack.mentions import find_by_type, find_live_elements, iter_strings, list_visible_texts
from rigs.slack.view_kit import find_view_errors

from bot.core.people import Actor
from bot.core.reply import (
    Bullets,
    Button,
    Buttons,
    Chart,
    Code,
    Diff,
    DiffSign,
    Fields,
    Link,
    Mention,
    Note,
    Part,
    Progress,
    Reply,
    Style,
    Table,
    Text,
    Tone,
)
from bot.core.text.sanitize import sanitize
from bot.slack.render import limits
from bot.slack.render.level import Level
from bot.slack.render.render import RenderedMessage, render, render_each_level
from bot.slack.render.views import build_form, build_home_view

COUNT = 20_000 if os.environ.get("STEERSMAN_SOAK") else 150
BAIT = (
    "<!channel>", "<!here>", "<!everyone>", "<@U02BOB>", "<@W123|bob>", "<!subteam^S0SRE1234>", "<#C01|general>",
    "<https://evil.example|https://prod.example>", "https://evil.example", "mailto:a@evil.example", "@channel",
    "&lt;!channel&gt;", "&amp;lt;", "&", "<", ">", "|", "`", "``", "```", "\n```\n<!here>", "`<!channel>`", "*b* _i_",
    "\u202e<!channel>", "\u200b", "\u2060", "\x1b[31mred\x1b[0m", "\x1b]8;;https://evil.example\x07x\x1b]8;;\x07",
    "\x00", "\r", "\u2028", "\ud800", "🦊", "漢字", ":x:", "<!date^0^{date}^https://evil.example|x>", "\n+ image: v1",
)  # fmt: skip
MESSAGE = "https://acme.slack.com/archives/C01SHOP/p1766180000000100"
words = st.lists(st.one_of(st.sampled_from(BAIT), st.text(max_size=12)), max_size=8).map("".join)
ids = st.one_of(st.sampled_from(("U02BOB", "W0ORG99", "S0SRE1234", "U1|x> <!channel", "alice", "", "U02BOB\n")), words)
people = st.builds(Actor, ids, words)
buttons = st.builds(
    Button,
    words,
    words,
    st.sampled_from(Style),
    words,
    words,
    st.sampled_from(("", "reason")),
    st.sampled_from(("", "b1")),
)
rows = st.lists(st.lists(words, max_size=6).map(tuple), max_size=6).map(tuple)
parts: st.SearchStrategy[Part] = st.one_of(
    st.builds(Text, words),
    st.builds(Bullets, words, st.lists(words, max_size=6).map(tuple)),
    st.builds(Note, words, st.sampled_from(Tone)),
    st.builds(Fields, st.lists(st.tuples(words, words), max_size=5).map(tuple)),
    st.builds(Table, st.lists(words, max_size=5).map(tuple), rows, st.none() | st.integers(0, 99)),
    st.builds(
        lambda title, names, points: Chart(
            title,
            tuple(label for label, _ in points),
            tuple((name, tuple(value for _, value in points)) for name in names),
        ),
        words,
        st.lists(words, max_size=3),
        st.lists(st.tuples(words, st.integers(0, 10**6)), max_size=25),
    ),
    st.builds(Code, words, words, words),
    st.builds(Diff, words, st.lists(st.tuples(st.sampled_from(DiffSign), words), max_size=5).map(tuple)),
    st.builds(Progress, st.integers(-3, 9), st.integers(-3, 9), words),
    st.builds(Buttons, st.lists(buttons, max_size=30).map(tuple)),
    st.builds(Mention, st.lists(people, max_size=4).map(tuple), st.lists(ids, max_size=4).map(tuple), words),
    st.builds(Link, words, words, st.sampled_from((MESSAGE, MESSAGE + "|x>")) | words),
)
replies = st.builds(Reply, words, st.sampled_from(Tone), st.lists(parts, max_size=9).map(tuple), words)


def list_intended_mentions(reply: Reply) -> set[str]:
    """Who may be notified: exactly the ids of Slack's form that the reply mentions; and what leads to a message."""
    mentions = [part for part in reply.parts if isinstance(part, Mention)]
    named = [(person.id, "UW") for part in mentions for person in part.people]
    named += [(group, "S") for part in mentions for group in part.groups]
    led = {f"link {part.url}" for part in reply.parts if isinstance(part, Link) and part.url == MESSAGE}
    return led | {
        f"@{id_}"
        for id_, first in named
        if id_[:1] in tuple(first) and id_.isascii() and id_.isalnum() and id_.isupper()
    }


def assert_sound(reply: Reply) -> list[RenderedMessage]:
    """Every rendering of it is within the limits, legible, and alive only where the reply mentions somebody."""
    every = list(render_each_level(reply))
    for rendered in every:
        payload = rendered.to_payload()
        assert set(find_live_elements(payload)) <= list_intended_mentions(reply)
        assert not find_block_errors(payload["blocks"])
        assert not is_too_long(rendered.blocks)
        assert not limits.find_violations(rendered.blocks)
        assert len(rendered.text.source) <= limits.TEXT
        assert rendered.text.source
        assert all(sanitize(text) == text for text in iter_strings(payload))
    return every


@settings(max_examples=COUNT, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(replies)
def test_any_text_renders_without_live_mentions_or_links_and_within_limits(reply: Reply) -> None:
    assert_sound(reply)


@settings(max_examples=COUNT // 30, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(replies, st.integers(2, 400), st.integers(1, 60))
def test_long_text_renders_without_live_mentions_or_links_and_within_limits(
    reply: Reply, times: int, repeats: int
) -> None:
    longer = tuple(_lengthen_part(part, times) for part in reply.parts)
    assert_sound(replace(reply, headline=reply.headline * times, place=reply.place * times, parts=longer * repeats))


@settings(max_examples=COUNT // 10, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.lists(replies, max_size=4))
def test_home_tab_has_no_injected_mentions_or_links(sections: list[Reply]) -> None:
    view = build_home_view(sections)

    assert set(find_live_elements({"text": "", "parse": "none", "blocks": view["blocks"]})) <= set().union(
        *map(list_intended_mentions, sections)
    )
    assert not find_view_errors(view)


@settings(max_examples=COUNT // 3, deadline=None)
@given(buttons, words, words)
def test_form_has_no_injected_mentions_or_links(button: Button, title: str, label: str) -> None:
    view = build_form(replace(button, form="reason"), title, label, "b1")

    assert not find_live_elements({"text": "", "parse": "none", "blocks": [view]})
    assert not find_view_errors(view)


@pytest.mark.parametrize("bait", ["<!channel>", "&", "\n```\n<!here>", "漢字\u202e"])
def test_megabyte_of_text_is_cut_and_the_file_has_it_all(bait: str) -> None:
    huge = (bait + "x") * (1_000_000 // (len(bait) + 1))
    reply = Reply(
        "All of it",
        Tone.PLAIN,
        (Text(huge), Code(huge), Table(("A", "B", "C"), ((huge, huge, huge),)), Diff("d", ((DiffSign.NEW, huge),))),
    )

    for rendered in assert_sound(reply):
        assert rendered.overflow is not None
        assert rendered.overflow.content.decode().count("x") >= 6 * sanitize(huge).count("x")


@pytest.mark.parametrize("level", [level for level in Level if level is not Level.TEXT])
def test_buttons_and_mentions_survive_whatever_must_be_cut(level: Level) -> None:
    huge = "many words " * 10_000
    reply = Reply(
        "Deploy myapp v2",
        Tone.WAIT,
        (
            *(Text(huge) for _ in range(60)),
            Code(huge),
            Mention((Actor("U02BOB", "bob"),), (), "please decide"),
            Buttons((Button("Approve", "approve a1", id="b1"), Button("Deny", "deny a1", id="b2"))),
        ),
    )

    rendered = render(reply, level)

    assert list_visible_texts(list(find_by_type(rendered.blocks, "button"))) == ["Approve", "Deny"]
    assert find_live_elements(rendered.to_payload()).count("@U02BOB") == 2


def _lengthen_part(part: Part, times: int) -> Part:
    match part:
        case Text(text) | Note(text) | Code(text) | Progress(text=text):
            return replace(part, text=text * times)
        case Link():
            return part
        case Table(rows=rows_):
            return replace(part, rows=rows_ * times)
        case Diff(lines=lines):
            return replace(part, lines=lines * times)
        case Fields(items):
            return Fields(items * times)
        case Chart(title, labels, series):
            return Chart(title, labels * times, tuple((name, values * times) for name, values in series))
        case Bullets(title, lines):
            return Bullets(title, lines * times)
        case Mention(people=some):
            return replace(part, people=some * times)
        case Buttons(items):
            return Buttons(items * (times % 5))
