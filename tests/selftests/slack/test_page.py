"""The workspace's web page: it updates live, gets only what it can draw, and offers no way around the rig."""

from collections.abc import AsyncIterator

import aiohttp
import pytest
from rigs.slack.drawable import make_drawable
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, SHOP, Json


@pytest.fixture
async def browser(slack: SlackRig) -> AsyncIterator[aiohttp.ClientSession]:
    async with aiohttp.ClientSession(slack.page_url) as session:
        yield session


async def test_page_is_served_and_cannot_bypass_the_rig(browser: aiohttp.ClientSession) -> None:
    async with browser.get("/") as page:
        page_text = await page.text()
    async with browser.get("/_control/state") as control_response:
        control_status = control_response.status

    assert "<html" in page_text
    assert control_status == 404


async def test_a_press_on_the_page_reaches_the_app(
    slack: SlackRig, plain_app: PlainApp, browser: aiohttp.ClientSession
) -> None:
    element = {"type": "button", "text": {"type": "plain_text", "text": "Go"}, "action_id": "go", "value": "v"}
    table = {"type": "table", "rows": [[{"type": "raw_text", "text": "web-1"}]]}
    async with browser.ws_connect("/ui", max_msg_size=0) as page:
        state = (await page.receive_json())["state"]
        ts = await plain_app.post(SHOP.id, "sure?", blocks=[table, {"type": "actions", "elements": [element]}])
        while (frame := await page.receive_json())["t"] != "message":
            continue
        action = {"type": "button", "block_id": "b1", "action_id": "go", "value": "v"}
        press = {"t": "block_action", "channel": SHOP.id, "messageTs": ts, "user": ALICE.id, "action": action}
        await page.send_json(press)
        (envelope,) = await slack.until(lambda: plain_app.envelopes)

    assert [channel["name"] for channel in state["channels"]][:2] == ["shop", "ops"]
    assert [block["type"] for block in frame["message"]["blocks"]] == ["section", "actions"]
    assert slack.record.posts()[0].blocks[0]["type"] == "table"
    assert envelope["payload"]["actions"][0]["value"] == "v"


def _draw_block(block: Json) -> str:
    message = make_drawable({"t": "message", "message": {"type": "message", "text": "a", "blocks": [block]}})
    assert isinstance(message, dict)
    (section,) = message["message"]["blocks"]
    return str(section["text"]["text"]).replace("\N{NO-BREAK SPACE}", " ")


def test_a_table_is_drawn_in_columns() -> None:
    rows = [[{"type": "raw_text", "text": text} for text in row] for row in (("Name", "Ready"), ("web-12", "1/1"))]

    assert (
        _draw_block({"type": "data_table", "caption": "Pods", "rows": rows})
        == "*Pods*\n`Name    Ready`\n`web-12  1/1  `"
    )


def test_rich_text_keeps_its_words_and_its_styles() -> None:
    line = [
        {"type": "emoji", "name": "tada"},
        {"type": "text", "text": " done ", "style": {"bold": True}},
        {"type": "text", "text": "kubectl get pods", "style": {"code": True}},
        {"type": "user", "user_id": "U01ALICE"},
    ]
    diff = {"type": "rich_text_preformatted", "elements": [{"type": "text", "text": "- v1\n+ v2"}]}
    block = {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": line}, diff]}

    assert _draw_block(block) == ":tada:* done *`kubectl get pods`<@U01ALICE>\n`- v1`\n`+ v2`"


def test_entities_are_decoded() -> None:
    assert _draw_block({"type": "section", "text": {"type": "mrkdwn", "text": "a &lt; b &amp; c"}}) == "a < b & c"
