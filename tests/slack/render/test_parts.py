"""How each part of a reply is written for Slack: golden blocks, at the strongest level unless another is named."""

import pytest
from inline_snapshot import snapshot
from rigs.slack.block_kit import find_block_errors
from rigs.slack.samples import render_part

from bot.core.reply import Chart, Code, Diff, DiffSign, Fields, Note, Progress, Reply, Text, Tone
from bot.slack.render.level import Level
from bot.slack.render.render import render


@pytest.mark.parametrize(
    ("tone", "mark"),
    [
        (Tone.PLAIN, None),
        (Tone.GOOD, "white_check_mark"),
        (Tone.BAD, "x"),
        (Tone.WARN, "warning"),
        (Tone.WAIT, "hourglass_flowing_sand"),
    ],
)
def test_the_headline_begins_with_the_place_and_is_marked_by_its_tone(tone: Tone, mark: str | None) -> None:
    place = [{"type": "text", "text": "dev/shop", "style": {"code": True}}, {"type": "text", "text": " "}]
    marked = [{"type": "emoji", "name": mark}, {"type": "text", "text": " "}] if mark else []
    headline_elements = [{"type": "text", "text": "myapp v2 rolled out", "style": {"bold": True}}]

    (head,) = render(Reply("myapp v2 rolled out", tone, place="dev/shop")).blocks

    assert head == {
        "type": "rich_text",
        "elements": [{"type": "rich_text_section", "elements": [*place, *marked, *headline_elements]}],
    }


def test_text_keeps_its_lines_and_backticks_mark_code() -> None:
    assert render_part(Text("Say `undo myapp`\nor *nothing*: `it` ``goes`` on.")) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [
                            {"type": "text", "text": "Say "},
                            {"type": "text", "text": "undo myapp", "style": {"code": True}},
                            {
                                "type": "text",
                                "text": """\

or *nothing*: \
""",
                            },
                            {"type": "text", "text": "it", "style": {"code": True}},
                            {"type": "text", "text": " `"},
                            {"type": "text", "text": "goes", "style": {"code": True}},
                            {"type": "text", "text": "` on."},
                        ],
                    }
                ],
            }
        ]
    )


def test_notes_are_set_apart_and_a_warning_is_marked() -> None:
    assert render_part(Note("By the way.")) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [{"type": "rich_text_quote", "elements": [{"type": "text", "text": "By the way."}]}],
            }
        ]
    )
    assert render_part(Note("Beware.", Tone.WARN)) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_quote",
                        "elements": [
                            {"type": "emoji", "name": "warning"},
                            {"type": "text", "text": " "},
                            {"type": "text", "text": "Beware."},
                        ],
                    }
                ],
            }
        ]
    )


def test_fields_are_a_line_each() -> None:
    assert render_part(Fields((("Image", "`myapp:v2`"), ("Ports", "80\n443")))) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [
                            {"type": "text", "text": "Image", "style": {"bold": True}},
                            {"type": "text", "text": "  "},
                            {"type": "text", "text": "myapp:v2", "style": {"code": True}},
                            {"type": "text", "text": "\n"},
                            {"type": "text", "text": "Ports", "style": {"bold": True}},
                            {
                                "type": "text",
                                "text": """\
  80
      443\
""",
                            },
                        ],
                    }
                ],
            }
        ]
    )


def test_code_is_preformatted_with_its_title_above_and_what_was_cut_below() -> None:
    assert render_part(Code("a: `1`\n\tb", "For example", "The last 2 lines.")) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [{"type": "text", "text": "For example", "style": {"bold": True}}],
                    },
                    {
                        "type": "rich_text_preformatted",
                        "elements": [
                            {
                                "type": "text",
                                "text": """\
a: `1`
	b\
""",
                            }
                        ],
                    },
                    {"type": "rich_text_quote", "elements": [{"type": "text", "text": "The last 2 lines."}]},
                ],
            }
        ]
    )


def test_diff_is_coloured_and_only_its_signs_begin_a_line() -> None:
    diff = Diff(
        "deploy/web",
        ((DiffSign.WHERE, "spec"), (DiffSign.GONE, "image: v1"), (DiffSign.NEW, "image: v2\r\n+ image: v1")),
    )

    assert render_part(diff) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [{"type": "text", "text": "deploy/web", "style": {"bold": True}}],
                    },
                    {
                        "type": "rich_text_preformatted",
                        "elements": [
                            {
                                "type": "text",
                                "text": """\
@ spec
- image: v1
+ image: v2
    + image: v1\
""",
                            }
                        ],
                        "language": "diff",
                    },
                ],
            }
        ]
    )
    assert "language" not in str(render_part(diff, Level.TABLE))


def test_a_chart_is_slacks_own_and_columns_where_that_is_refused() -> None:
    chart = Chart("Restarts by day", ("Mon", "Tue"), (("This week", (3, 14)), ("Week before", (0, 2))))

    (native,) = render_part(chart)
    (older,) = render_part(chart, Level.TABLE)

    assert not find_block_errors([native])
    assert native["type"] == "data_visualization"
    assert [point["value"] for point in native["chart"]["series"][0]["data"]] == [3, 14]
    assert "             Mon  Tue\nThis week    3    14\nWeek before  0    2" in str(older).replace("\\n", "\n")


def test_progress_is_a_bar_of_the_same_length_whatever_the_numbers() -> None:
    assert render_part(Progress(2, 3, "2/3 ready")) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [{"type": "text", "text": "▓▓▓▓▓▓▓▓░░░░"}, {"type": "text", "text": " 2/3 ready"}],
                    }
                ],
            }
        ]
    )
    bars = {str(render_part(Progress(done, total, ""))).count("▓") for done, total in ((-1, 3), (0, 3), (9, 3), (1, 0))}
    assert bars == {0, 12}
