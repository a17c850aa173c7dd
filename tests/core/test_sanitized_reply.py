"""No character of a reply moves a cursor, hides or turns text round; everything else stays as it was."""

from dataclasses import fields, is_dataclass
from enum import Enum

from hypothesis import given
from hypothesis import strategies as st

from bot.core.reply import Button, Buttons, Code, Diff, DiffSign, Fields, Note, Progress, Reply, Table, Text
from bot.core.sanitized_reply import sanitize_reply

TEXT = st.text(alphabet=st.sampled_from("ab <!>&\n\t\x1b[31m\x07\x00\u202e\u200b\u2028")) | st.text()
PARTS = st.one_of(
    st.builds(Text, TEXT),
    st.builds(Note, TEXT),
    st.builds(Fields, st.lists(st.tuples(TEXT, TEXT), max_size=2).map(tuple)),
    st.builds(Table, st.tuples(TEXT, TEXT), st.lists(st.tuples(TEXT, TEXT), max_size=2).map(tuple)),
    st.builds(Code, TEXT, TEXT, TEXT),
    st.builds(Diff, TEXT, st.lists(st.tuples(st.sampled_from(DiffSign), TEXT), max_size=2).map(tuple)),
    st.builds(Progress, st.integers(), st.integers(), TEXT),
    st.builds(Buttons, st.lists(st.builds(Button, TEXT, TEXT, ask=TEXT), max_size=2).map(tuple)),
)
REPLIES = st.builds(Reply, TEXT, parts=st.lists(PARTS, max_size=3).map(tuple), place=TEXT)


def list_texts(value: object) -> list[str]:
    """All strings in a reply, however deep."""
    if isinstance(value, Enum):
        return []
    if isinstance(value, str):
        return [value]
    if isinstance(value, tuple):
        return [text for item in value for text in list_texts(item)]
    if is_dataclass(value):
        return [text for each in fields(value) for text in list_texts(getattr(value, each.name))]
    return []


@given(REPLIES)
def test_every_text_of_a_reply_is_sanitized(reply: Reply) -> None:
    sanitized_text = "".join(list_texts(sanitize_reply(reply)))

    assert [char for char in sanitized_text if not (char.isprintable() or char in "\n\t\u00a0")] == []


@given(REPLIES)
def test_clean_text_stays_unchanged(reply: Reply) -> None:
    once = sanitize_reply(reply)

    assert sanitize_reply(once) == once


def test_harmless_markup_is_left_to_the_renderers() -> None:
    reply = Reply(
        "<!channel> *bold* [link]", parts=(Text("a\n\tb"), Table(("A",), (("ü",),), total=3)), place="dev/shop"
    )

    assert sanitize_reply(reply) == reply
