"""Tables in a message: Slack's own, the older ones, columns of code, lists; each cut where it does not fit."""

import pytest
from inline_snapshot import snapshot
from rigs.slack.mentions import find_by_type, list_visible_texts
from rigs.slack.samples import render_part

from bot.core.reply import Reply, Table
from bot.slack.render.level import Level
from bot.slack.render.render import render

PODS = Table(("Name", "Restarts", "Node"), (("web-1", "2", "node-a"), ("web-2", "11", "")), total=40)


def test_a_table_is_slacks_own_and_its_numbers_sort_as_numbers() -> None:
    assert render_part(PODS) == snapshot(
        [
            {
                "type": "data_table",
                "caption": "2 of 40 shown.",
                "page_size": 20,
                "rows": [
                    [
                        {"type": "raw_text", "text": "Name"},
                        {"type": "raw_text", "text": "Restarts"},
                        {"type": "raw_text", "text": "Node"},
                    ],
                    [
                        {"type": "raw_text", "text": "web-1"},
                        {"type": "raw_number", "value": 2, "text": "2"},
                        {"type": "raw_text", "text": "node-a"},
                    ],
                    [
                        {"type": "raw_text", "text": "web-2"},
                        {"type": "raw_number", "value": 11, "text": "11"},
                        {"type": "raw_text", "text": "-"},
                    ],
                ],
            }
        ]
    )


def test_a_weaker_table_has_its_numbers_to_the_right_and_says_how_many_there_are() -> None:
    assert render_part(PODS, Level.TABLE) == snapshot(
        [
            {
                "type": "table",
                "rows": [
                    [
                        {"type": "raw_text", "text": "Name"},
                        {"type": "raw_text", "text": "Restarts"},
                        {"type": "raw_text", "text": "Node"},
                    ],
                    [
                        {"type": "raw_text", "text": "web-1"},
                        {"type": "raw_text", "text": "2"},
                        {"type": "raw_text", "text": "node-a"},
                    ],
                    [
                        {"type": "raw_text", "text": "web-2"},
                        {"type": "raw_text", "text": "11"},
                        {"type": "raw_text", "text": "-"},
                    ],
                ],
                "column_settings": [{"align": "left"}, {"align": "right"}, {"align": "left"}],
            },
            {
                "type": "rich_text",
                "elements": [{"type": "rich_text_quote", "elements": [{"type": "text", "text": "2 of 40 shown."}]}],
            },
        ]
    )


def test_the_weakest_table_is_columns_of_code() -> None:
    assert render_part(PODS, Level.MONOSPACED) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_preformatted",
                        "elements": [
                            {
                                "type": "text",
                                "text": """\
Name   Restarts  Node
web-1  2         node-a
web-2  11\
""",
                            }
                        ],
                    },
                    {"type": "rich_text_quote", "elements": [{"type": "text", "text": "2 of 40 shown."}]},
                ],
            }
        ]
    )


def test_a_narrow_table_is_a_list_of_lines() -> None:
    assert render_part(
        Table(("Ship", "What it does"), (("scale <app>", "Change `replicas`."), ("undo", "")))
    ) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [
                            {"type": "text", "text": "Ship · What it does", "style": {"bold": True}},
                            {"type": "text", "text": "\n"},
                            {"type": "text", "text": "scale <app>", "style": {"code": True}},
                            {"type": "text", "text": "  Change "},
                            {"type": "text", "text": "replicas", "style": {"code": True}},
                            {"type": "text", "text": "."},
                            {"type": "text", "text": "\n"},
                            {"type": "text", "text": "undo", "style": {"code": True}},
                        ],
                    }
                ],
            }
        ]
    )


def test_a_table_without_rows_shows_nothing() -> None:
    assert render_part(Table(("Name", "Ready", "Age"), ())) == []


def test_rows_of_other_lengths_are_made_to_fit_and_the_file_has_what_was_left_out() -> None:
    rendered = render(Reply("Hello", parts=(Table(("A", "B", "C"), (("1",), ("1", "2", "3", "fourth"))),)))

    (native,) = find_by_type(rendered.blocks, "data_table")
    assert str(native["rows"]).count("raw_") == 9
    assert rendered.overflow is not None
    assert b"fourth" in rendered.overflow.content


def test_a_long_table_shows_its_first_rows_says_so_and_the_file_has_them_all() -> None:
    table = Table(("Name", "Image", "Age"), tuple((f"web-{n}", "x" * 200, "3d") for n in range(90)))

    rendered = render(Reply("90 pods.", parts=(table,), place="prod/shop"))

    (native,) = find_by_type(rendered.blocks, "data_table")
    count = str(native["rows"]).count("web-")
    assert 20 < count < 90
    assert native["caption"] == f"{count} of 90 shown."
    assert list_visible_texts(rendered.blocks[-1]) == [
        "Cut to fit into one message: the full text is in the file ",
        "prod-shop.txt",
        ".",
    ]
    assert rendered.overflow is not None
    assert rendered.overflow.name == "prod-shop.txt"
    assert rendered.overflow.content.count(b"web-") == 90


@pytest.mark.parametrize("level", list(Level))
def test_events_table_keeps_the_newest_rows(level: Level) -> None:
    rows = tuple((f"{90 - n} min", "Warning", "BackOff", f"event {n}. {'x' * 200}") for n in range(90))
    events = Table(("Age", "Type", "Reason", "Message"), rows, newest_last=True)

    rendered = render(Reply("90 events.", parts=(events,)), level)

    rendered_text = str(rendered.blocks) if rendered.blocks else rendered.text.source
    assert rendered_text.index("event 88.") < rendered_text.index("event 89.")
    assert "event 30." not in rendered_text


def test_events_are_on_one_page_for_slack_opens_a_table_at_the_first() -> None:
    rows = tuple((f"{50 - n} min", "Normal", "Pulled", f"event {n}.") for n in range(50))

    (native,) = find_by_type(
        render_part(Table(("Age", "Type", "Reason", "Message"), rows, newest_last=True)), "data_table"
    )

    assert native["page_size"] == 50


def test_only_the_longest_table_of_a_message_is_slacks_own() -> None:
    longer = Table(PODS.columns, PODS.rows * 2)

    rendered = render(Reply("Hello", parts=(PODS, longer, PODS)))

    (native,) = find_by_type(rendered.blocks, "data_table")
    assert native["caption"] == "Name: restarts, node"
    assert len(list(find_by_type(rendered.blocks, "rich_text_preformatted"))) == 2
