"""The rig's second opinion on blocks and views: what Slack takes passes, and every limit is refused one step beyond."""

from collections.abc import Callable

import pytest
from rigs.slack.block_kit import find_block_errors, is_too_long
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.view_kit import build_form_state, find_view_errors
from rigs.slack.workspace import SHOP, Json


def plain(text: str) -> Json:
    return {"type": "plain_text", "text": text}


def section(text: str) -> Json:
    return {"type": "section", "text": {"type": "mrkdwn", "text": text}}


def button(**more: object) -> Json:
    return {"type": "button", "text": plain("Go"), "action_id": "go", **more}


def actions(*elements: Json) -> Json:
    return {"type": "actions", "elements": list(elements)}


def rich(kind: str = "rich_text_section", **more: object) -> Json:
    inline = [{"type": "text", "text": "words", "style": {"bold": True}}]
    return {"type": "rich_text", "elements": [{"type": kind, "elements": inline, **more}]}


def of_inline(kind: str, **inline: object) -> Json:
    return {"type": "rich_text", "elements": [{"type": kind, "elements": [inline]}]}


def bullets() -> Json:
    items = {"type": "rich_text_list", "style": "bullet", "elements": rich()["elements"]}
    return {"type": "rich_text", "elements": [items]}


def raw(text: str) -> Json:
    return {"type": "raw_text", "text": text}


def table(rows: int, columns: int, kind: str = "table", **more: object) -> Json:
    return {"type": kind, "rows": [[raw("x")] * columns] * rows, **more}


def data_table(rows: int = 2, columns: int = 1, **more: object) -> Json:
    return table(rows, columns, "data_table", **({"caption": "Pods"} | more))


def chart(labels: int = 2, series: int = 1) -> Json:
    categories = [f"label {number}" for number in range(labels)]
    data = [{"label": label, "value": 1} for label in categories]
    lines = [{"name": f"series {number}", "data": data} for number in range(series)]
    figure = {"type": "line", "series": lines, "axis_config": {"categories": categories}}
    return {"type": "data_visualization", "title": "CPU", "chart": figure}


CONFIRM = {"title": plain("Sure?"), "text": plain("It goes."), "confirm": plain("Yes"), "deny": plain("No")}


@pytest.mark.parametrize(
    "block",
    [
        section("*bold*"),
        {"type": "section", "fields": [plain("a"), plain("b")], "expand": True},
        {"type": "section", "text": plain("a"), "accessory": button(value="v", style="danger", confirm=CONFIRM)},
        {"type": "header", "text": plain("x" * 150)},
        {"type": "context", "elements": [plain("a"), {"type": "image", "image_url": "u", "alt_text": "a"}]},
        {"type": "divider", "block_id": "b"},
        {"type": "image", "slack_file": {"id": "F1"}, "alt_text": "a chart"},
        {"type": "markdown", "text": "# title"},
        {"type": "input", "label": plain("Why"), "element": {"type": "plain_text_input", "action_id": "w"}},
        actions(*[button(action_id=f"a{number}") for number in range(25)]),
        actions({"type": "overflow", "options": [{"text": plain("One"), "value": "1"}]}),
        rich(),
        rich("rich_text_quote"),
        rich("rich_text_preformatted", language="diff"),
        bullets(),
        table(100, 20, column_settings=[{"align": "right"}, None]),
        data_table(101, 20, page_size=10, row_header_column_index=0),
        {"type": "data_table", "caption": "Pods", "rows": [[raw("n")], [{"type": "raw_number", "value": 3}]]},
        chart(20, 6),
        {
            "type": "data_visualization",
            "title": "Pods",
            "chart": {"type": "pie", "segments": [{"label": "ready", "value": 3}]},
        },
        {"type": "container", "title": plain("Details"), "child_blocks": [section("x")]},
    ],
    ids=lambda block: block["type"],
)
def test_valid_blocks_pass(block: Json) -> None:
    assert find_block_errors([block]) == []


@pytest.mark.parametrize(
    "block",
    [
        section(""),
        section("x" * 3001),
        {"type": "section"},
        {"type": "section", "text": plain("a"), "colour": "red"},
        {"type": "section", "fields": [plain("a")] * 11},
        {"type": "section", "fields": [plain("x" * 2001)]},
        {"type": "header", "text": plain("x" * 151)},
        {"type": "header", "text": {"type": "mrkdwn", "text": "x"}},
        {"type": "context", "elements": [plain("a")] * 11},
        {"type": "divider", "block_id": "b" * 256},
        {"type": "image", "image_url": "u"},
        {"type": "image", "image_url": "u", "slack_file": {"id": "F1"}, "alt_text": "a"},
        {"type": "markdown", "text": "x" * 12_001},
        {"type": "alert", "text": plain("only in modals")},
        {"type": "news"},
        actions(),
        actions(*[button(action_id=f"a{number}") for number in range(26)]),
        actions(button(), button()),
        actions(button(text=plain("x" * 76))),
        actions(button(text={"type": "mrkdwn", "text": "x"})),
        actions(button(value="x" * 2001)),
        actions(button(style="green")),
        actions(button(action_id="a" * 256)),
        actions(button(confirm=CONFIRM | {"title": plain("x" * 101)})),
        actions(button(confirm=CONFIRM | {"text": plain("x" * 301)})),
        actions(button(confirm=CONFIRM | {"deny": plain("x" * 31)})),
        actions({"type": "plain_text_input", "action_id": "not here"}),
        actions({"type": "overflow", "options": [{"text": plain("One"), "value": "1"}] * 6}),
        actions({"type": "static_select", "options": [{"text": plain("One"), "value": "1"}] * 101}),
        rich("rich_text_table"),
        of_inline("rich_text_section", type="text", text=""),
        of_inline("rich_text_preformatted", type="emoji", name="x"),
        table(101, 1),
        table(1, 21),
        {"type": "table", "rows": [[raw("a")], [raw("a"), raw("b")]]},
        {"type": "table", "rows": [[raw("")]]},
        {"type": "table", "rows": [[raw("x" * 5001)], [raw("x" * 5000)]]},
        data_table(102),
        data_table(1),
        data_table(caption=None),
        data_table(page_size=101),
        {"type": "data_table", "caption": "c", "rows": [[rich()], [raw("x")]]},
        chart(21),
        chart(2, 7),
        chart() | {"title": "x" * 51},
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
        [table(1, 1), data_table()],
        [chart(), chart(), chart()],
        [{"type": "markdown", "text": "x" * 7000}] * 2,
    ],
    ids=("51 blocks", "one id twice", "two tables", "three charts", "two long markdowns"),
)
def test_blocks_that_are_fine_alone_are_too_much_together(blocks: list[Json]) -> None:
    assert find_block_errors(blocks[:1]) == []
    assert find_block_errors(blocks) != []


def test_all_blocks_together_hold_some_thirteen_thousand_characters() -> None:
    assert not is_too_long([section("x" * 2600)] * 5)
    assert is_too_long([section("x" * 2700)] * 5)


def modal(**more: object) -> Json:
    field = {
        "type": "input",
        "block_id": "why",
        "label": plain("Why"),
        "element": {"type": "plain_text_input", "action_id": "reason", "min_length": 3, "max_length": 10},
    }
    return {"type": "modal", "title": plain("Deny"), "submit": plain("Deny"), "blocks": [field], **more}


@pytest.mark.parametrize(
    "view",
    [
        modal(title=plain("x" * 25)),
        modal(submit=None),
        modal(private_metadata="x" * 3001),
        modal(blocks=[{"type": "divider"}] * 101),
        modal(blocks=[table(1, 1)]),
        modal(colour="red"),
        {"type": "home", "blocks": [], "title": plain("no title here")},
        {"type": "panel", "blocks": []},
    ],
)
def test_a_view_beyond_the_limits_is_refused(view: Json) -> None:
    assert find_view_errors(modal()) == []
    assert find_view_errors(view) != []


@pytest.mark.parametrize(
    "answers", [{}, {"reason": "no"}, {"reason": "much too long"}, {"reason": "because", "when": "now"}]
)
def test_slacks_client_does_not_send_a_form_that_is_filled_in_wrong(answers: Json) -> None:
    state = build_form_state(modal(), {"reason": "because"})

    assert state["why"]["reason"]["value"] == "because"
    with pytest.raises(AssertionError):
        build_form_state(modal(), answers)


@pytest.mark.parametrize("block", [data_table, chart], ids=("data_table", "data_visualization"))
async def test_a_workspace_may_not_have_the_newest_blocks_yet(
    slack: SlackRig, plain_app: PlainApp, block: Callable[[], Json]
) -> None:
    slack.installation.refused = frozenset({"data_table", "data_visualization"})

    refused = await plain_app.call("chat.postMessage", channel=SHOP.id, text="pods", blocks=[block()])
    fallback = await plain_app.call("chat.postMessage", channel=SHOP.id, text="pods", blocks=[table(2, 2)])

    assert (refused["error"], fallback["ok"]) == ("invalid_blocks", True)
    assert refused["errors"] == [f"unsupported type: {block()['type']} [json-pointer:/blocks/0]"]
