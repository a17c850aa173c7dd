"""The validator: it takes what Slack takes, and names each thing that Slack would refuse."""

import json

import pytest
from rigs.slack.block_kit import find_block_errors
from rigs.slack.samples import SAMPLES, render_part

from bot.core.json_values import Json
from bot.core.reply import Button, Buttons, Table, Text
from bot.slack.render import limits
from bot.slack.render.level import Level
from bot.slack.render.render import render

TABLE = Table(("Name", "Restarts", "Node"), (("web-1", "2", "node-a"),))
(TEXT,) = render_part(Text("Hello"))
(NATIVE,) = render_part(TABLE)
(OLDER,) = render_part(TABLE, Level.TABLE)
(ROW,) = render_part(Buttons((Button("Undo", "undo", ask="Sure?", id="b1"), Button("Logs", "logs", id="b2"))))


def copy_block(block: Json, **changes: object) -> Json:
    """A copy of a block, as Slack would read it, with some of its properties replaced."""
    copy: Json = json.loads(json.dumps({**block, **changes}))
    return copy


def make_text_block(length: int) -> Json:
    inline = {"type": "text", "text": "x" * length}
    return copy_block(TEXT, elements=[{"type": "rich_text_section", "elements": [inline]}])


def make_rich_text(kind: str, *inline: Json, **more: object) -> Json:
    return copy_block(TEXT, elements=[{"type": kind, "elements": list(inline), **more}])


def make_button_row(**changes: object) -> Json:
    """A row of one button, with some of its properties replaced."""
    button = json.loads(json.dumps(ROW))["elements"][0]
    return copy_block(ROW, elements=[{**button, **changes}])


def make_table(*rows: int, cell: str = "x") -> Json:
    return copy_block(OLDER, rows=[[{"type": "raw_text", "text": cell}] * width for width in rows])


def make_plain_text(length: int) -> Json:
    return {"type": "plain_text", "text": "x" * length}


@pytest.mark.parametrize("name", SAMPLES)
def test_sample_replies_are_within_the_limits(name: str) -> None:
    assert limits.find_violations(render(SAMPLES[name]).blocks) == ()


@pytest.mark.parametrize(
    ("blocks", "fault"),
    [
        ([TEXT] * 51, "51 blocks"),
        ([make_text_block(11_990)], "bytes in all"),
        ([NATIVE, OLDER], "2 tables"),
        ([{"type": "header", "text": make_plain_text(3)}], "a block of type header"),
        ([ROW, ROW], "action_id steersman:press:0 2 times"),
        ([copy_block(TEXT, elements=[])], "0 elements in a rich_text"),
        ([make_rich_text("rich_text_section")], "0 elements in a rich_text_section"),
        ([make_rich_text("rich_text_aside", {"type": "text", "text": "x"})], "a rich text of type rich_text_aside"),
        ([make_rich_text("rich_text_section", {"type": "text", "text": ""})], "text of 0 characters"),
        (
            [make_rich_text("rich_text_section", {"type": "link", "url": "https://evil.example"})],
            "link in a rich_text_section",
        ),
        (
            [make_rich_text("rich_text_preformatted", {"type": "user", "user_id": "U1"})],
            "user in a rich_text_preformatted",
        ),
        ([make_rich_text("rich_text_preformatted", {"type": "text", "text": "x"}, language="<x>")], "language <x>"),
        ([copy_block(ROW, elements=[])], "0 elements in a actions"),
        ([copy_block(ROW, elements=[{"type": "button"}] * 26)], "26 elements in a actions"),
        ([make_button_row(type="overflow")], "a overflow among the buttons"),
        ([make_button_row(text=make_plain_text(76))], "text of 76 characters"),
        ([make_button_row(text={"type": "mrkdwn", "text": "x"})], "no plain text"),
        ([make_button_row(value="")], "value of 0 characters"),
        ([make_button_row(value="x" * 2_001)], "value of 2001 characters"),
        ([make_button_row(action_id="x" * 256)], "action_id of 256 characters"),
        ([make_button_row(style="loud")], "style loud"),
        ([make_button_row(confirm={"title": make_plain_text(101)})], "text of 101 characters"),
        ([make_table(1)], "too few or too many rows"),
        ([make_table(*[1] * 101)], "too few or too many rows"),
        ([make_table(2, 1)], "rows of [1, 2] cells"),
        ([make_table(21, 21)], "rows of [21] cells"),
        ([make_table(2, 2, cell="x" * 2_501)], "10004 characters in the cells of a table"),
        ([make_table(2, 2, cell="")], "an empty cell"),
        ([copy_block(NATIVE, caption="")], "caption of 0 characters"),
        ([copy_block(NATIVE, page_size=101)], "page_size is 101"),
    ],
)
def test_validator_names_each_violation(blocks: list[Json], fault: str) -> None:
    assert fault in "; ".join(limits.find_violations(blocks))


def test_bytes_are_counted_as_they_are_written_and_of_a_table_those_of_its_cells() -> None:
    assert limits.measure_block(TEXT) == len(json.dumps(TEXT, separators=(",", ":")))
    assert limits.measure_block(render_part(Text("é"))[0]) - limits.measure_block(render_part(Text("e"))[0]) == 1
    assert limits.measure_block(make_table(2, 2, cell="é" * 10)) == 4 * 20 + 100


def test_the_fullest_message_is_one_that_the_rig_takes_too() -> None:
    full = [make_text_block(200)] * 38

    assert limits.find_violations(full) == ()
    assert find_block_errors(full) == []
