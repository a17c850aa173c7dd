"""The rig's second opinion on blocks and views: what Slack takes passes, and every limit is refused one step beyond."""

from collections.abc import Callable

import pytest
from rigs.slack.block_kit import find_block_errors, is_too_long
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.view_kit import build_form_state, find_view_errors
from rigs.slack.workspace import SHOP, Json


def make_plain_text(text: str) -> Json:
    return {"type": "plain_text", "text": text}


def make_section(text: str) -> Json:
    return {"type": "section", "text": {"type": "mrkdwn", "text": text}}


def make_button(**more: object) -> Json:
    return {"type": "button", "text": make_plain_text("Go"), "action_id": "go", **more}


def make_actions(*elements: Json) -> Json:
    return {"type": "actions", "elements": list(elements)}


def make_rich_text(kind: str = "rich_text_section", **more: object) -> Json:
    inline = [{"type": "text", "text": "words", "style": {"bold": True}}]
    return {"type": "rich_text", "elements": [{"type": kind, "elements": inline, **more}]}


def wrap_inline(kind: str, **inline: object) -> Json:
    return {"type": "rich_text", "elements": [{"type": kind, "elements": [inline]}]}


def make_bullet_list() -> Json:
    items = {"type": "rich_text_list", "style": "bullet", "elements": make_rich_text()["elements"]}
    return {"type": "rich_text", "elements": [items]}


def make_raw_text(text: str) -> Json:
    return {"type": "raw_text", "text": text}


def make_table(rows: int, columns: int, kind: str = "table", **more: object) -> Json:
    return {"type": kind, "rows": [[make_raw_text("x")] * columns] * rows, **more}


def make_data_table(rows: int = 2, columns: int = 1, **more: object) -> Json:
    return make_table(rows, columns, "data_table", **({"caption": "Pods"} | more))


def make_chart(labels: int = 2, series: int = 1) -> Json:
    categories = [f"label {number}" for number in range(labels)]
    data = [{"label": label, "value": 1} for label in categories]
    lines = [{"name": f"series {number}", "data": data} for number in range(series)]
    figure = {"type": "line", "series": lines, "axis_config": {"categories": categories}}
    return {"type": "data_visualization", "title": "CPU", "chart": figure}


CONFIRM = {
    "title": make_plain_text("Sure?"),
    "text": make_plain_text("It goes."),
    "confirm": make_plain_text("Yes"),
    "deny": make_plain_text("No"),
}


@pytest.mark.parametrize(
    "block",
    [
        make_section("*bold*"),
        {"type": "section", "fields": [make_plain_text("a"), make_plain_text("b")], "expand": True},
        {
            "type": "section",
            "text": make_plain_text("a"),
            "accessory": make_button(value="v", style="danger", confirm=CONFIRM),
        },
        {"type": "header", "text": make_plain_text("x" * 150)},
        {"type": "context", "elements": [make_plain_text("a"), {"type": "image", "image_url": "u", "alt_text": "a"}]},
        {"type": "divider", "block_id": "b"},
        {"type": "image", "slack_file": {"id": "F1"}, "alt_text": "a chart"},
        {"type": "markdown", "text": "# title"},
        {"type": "input", "label": make_plain_text("Why"), "element": {"type": "plain_text_input", "action_id": "w"}},
        make_actions(*[make_button(action_id=f"a{number}") for number in range(25)]),
        make_actions({"type": "overflow", "options": [{"text": make_plain_text("One"), "value": "1"}]}),
        make_rich_text(),
        make_rich_text("rich_text_quote"),
        make_rich_text("rich_text_preformatted", language="diff"),
        make_bullet_list(),
        make_table(100, 20, column_settings=[{"align": "right"}, None]),
        make_data_table(101, 20, page_size=10, row_header_column_index=0),
        {"type": "data_table", "caption": "Pods", "rows": [[make_raw_text("n")], [{"type": "raw_number", "value": 3}]]},
        make_chart(20, 6),
        {
            "type": "data_visualization",
            "title": "Pods",
            "chart": {"type": "pie", "segments": [{"label": "ready", "value": 3}]},
        },
        {"type": "container", "title": make_plain_text("Details"), "child_blocks": [make_section("x")]},
    ],
    ids=lambda block: block["type"],
)
def test_valid_blocks_pass(block: Json) -> None:
    assert find_block_errors([block]) == []


@pytest.mark.parametrize(
    "block",
    [
        make_section(""),
        make_section("x" * 3001),
        {"type": "section"},
        {"type": "section", "text": make_plain_text("a"), "colour": "red"},
        {"type": "section", "fields": [make_plain_text("a")] * 11},
        {"type": "section", "fields": [make_plain_text("x" * 2001)]},
        {"type": "header", "text": make_plain_text("x" * 151)},
        {"type": "header", "text": {"type": "mrkdwn", "text": "x"}},
        {"type": "context", "elements": [make_plain_text("a")] * 11},
        {"type": "divider", "block_id": "b" * 256},
        {"type": "image", "image_url": "u"},
        {"type": "image", "image_url": "u", "slack_file": {"id": "F1"}, "alt_text": "a"},
        {"type": "markdown", "text": "x" * 12_001},
        {"type": "alert", "text": make_plain_text("only in modals")},
        {"type": "news"},
        make_actions(),
        make_actions(*[make_button(action_id=f"a{number}") for number in range(26)]),
        make_actions(make_button(), make_button()),
        make_actions(make_button(text=make_plain_text("x" * 76))),
        make_actions(make_button(text={"type": "mrkdwn", "text": "x"})),
        make_actions(make_button(value="x" * 2001)),
        make_actions(make_button(style="green")),
        make_actions(make_button(action_id="a" * 256)),
        make_actions(make_button(confirm=CONFIRM | {"title": make_plain_text("x" * 101)})),
        make_actions(make_button(confirm=CONFIRM | {"text": make_plain_text("x" * 301)})),
        make_actions(make_button(confirm=CONFIRM | {"deny": make_plain_text("x" * 31)})),
        make_actions({"type": "plain_text_input", "action_id": "not here"}),
        make_actions({"type": "overflow", "options": [{"text": make_plain_text("One"), "value": "1"}] * 6}),
        make_actions({"type": "static_select", "options": [{"text": make_plain_text("One"), "value": "1"}] * 101}),
        make_rich_text("rich_text_table"),
        wrap_inline("rich_text_section", type="text", text=""),
        wrap_inline("rich_text_preformatted", type="emoji", name="x"),
        make_table(101, 1),
        make_table(1, 21),
        {"type": "table", "rows": [[make_raw_text("a")], [make_raw_text("a"), make_raw_text("b")]]},
        {"type": "table", "rows": [[make_raw_text("")]]},
        {"type": "table", "rows": [[make_raw_text("x" * 5001)], [make_raw_text("x" * 5000)]]},
        make_data_table(102),
        make_data_table(1),
        make_data_table(caption=None),
        make_data_table(page_size=101),
        {"type": "data_table", "caption": "c", "rows": [[make_rich_text()], [make_raw_text("x")]]},
        make_chart(21),
        make_chart(2, 7),
        make_chart() | {"title": "x" * 51},
    ],
    ids=lambda block: block["type"],
)
def test_blocks_just_over_a_limit_are_refused(block: Json) -> None:
    assert find_block_errors([block]) != []


@pytest.mark.parametrize(
    "blocks",
    [
        [{"type": "divider"}] * 51,
        [{"type": "divider", "block_id": "same"}] * 2,
        [make_table(1, 1), make_data_table()],
        [make_chart(), make_chart(), make_chart()],
        [{"type": "markdown", "text": "x" * 7000}] * 2,
    ],
    ids=("51 blocks", "one id twice", "two tables", "three charts", "two long markdowns"),
)
def test_blocks_that_are_fine_alone_are_too_much_together(blocks: list[Json]) -> None:
    assert find_block_errors(blocks[:1]) == []
    assert find_block_errors(blocks) != []


def test_all_blocks_together_hold_some_thirteen_thousand_characters() -> None:
    assert not is_too_long([make_section("x" * 2600)] * 5)
    assert is_too_long([make_section("x" * 2700)] * 5)


def make_modal(**more: object) -> Json:
    field = {
        "type": "input",
        "block_id": "why",
        "label": make_plain_text("Why"),
        "element": {"type": "plain_text_input", "action_id": "reason", "min_length": 3, "max_length": 10},
    }
    return {
        "type": "modal",
        "title": make_plain_text("Deny"),
        "submit": make_plain_text("Deny"),
        "blocks": [field],
        **more,
    }


@pytest.mark.parametrize(
    "view",
    [
        make_modal(title=make_plain_text("x" * 25)),
        make_modal(submit=None),
        make_modal(private_metadata="x" * 3001),
        make_modal(blocks=[{"type": "divider"}] * 101),
        make_modal(blocks=[make_table(1, 1)]),
        make_modal(colour="red"),
        {"type": "home", "blocks": [], "title": make_plain_text("no title here")},
        {"type": "panel", "blocks": []},
    ],
)
def test_a_view_beyond_the_limits_is_refused(view: Json) -> None:
    assert find_view_errors(make_modal()) == []
    assert find_view_errors(view) != []


@pytest.mark.parametrize(
    "answers", [{}, {"reason": "no"}, {"reason": "much too long"}, {"reason": "because", "when": "now"}]
)
def test_slacks_client_does_not_send_a_form_that_is_filled_in_wrong(answers: Json) -> None:
    state = build_form_state(make_modal(), {"reason": "because"})

    assert state["why"]["reason"]["value"] == "because"
    with pytest.raises(AssertionError):
        build_form_state(make_modal(), answers)


@pytest.mark.parametrize("block", [make_data_table, make_chart], ids=("data_table", "data_visualization"))
async def test_a_workspace_may_not_have_the_newest_blocks_yet(
    slack: SlackRig, plain_app: PlainApp, block: Callable[[], Json]
) -> None:
    slack.installation.refused = frozenset({"data_table", "data_visualization"})

    refused = await plain_app.call_method("chat.postMessage", channel=SHOP.id, text="pods", blocks=[block()])
    fallback = await plain_app.call_method("chat.postMessage", channel=SHOP.id, text="pods", blocks=[make_table(2, 2)])

    assert (refused["error"], fallback["ok"]) == ("invalid_blocks", True)
    assert refused["errors"] == [f"unsupported type: {block()['type']} [json-pointer:/blocks/0]"]
