"""A button that asks for something first: the form opens at once, and what is written into it is one request."""

import asyncio

import pytest
from rigs.clusters.apiserver import eventually
from rigs.slack import receiver_rig
from rigs.slack.faults import Fault
from rigs.slack.receiver_rig import RecordingBackend, receive_by_http, receive_by_sockets
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, SHOP, Json

from bot.core.errors import StoreUnavailable
from bot.core.reply import Button
from bot.slack.route import Route, Source

DENY = Button("Deny", "deny a1", form="reason", id="b9")
PRESS: Json = {"type": "button", "action_id": "steersman:press:0", "value": DENY.id}


def make_backend_with_form() -> RecordingBackend:
    return RecordingBackend(buttons={DENY.id: DENY})


async def post_card(slack: SlackRig) -> str:
    """A message with the button; its ts."""
    blocks = [{"type": "actions", "elements": [{**PRESS, "text": {"type": "plain_text", "text": "Deny"}}]}]
    answer = await slack.api("chat.postMessage", channel=SHOP.id, text="Somebody asks.", blocks=blocks)
    await slack.until(lambda: slack.record.message(SHOP.id, answer["ts"]))
    return str(answer["ts"])


@pytest.mark.parametrize("way", [receive_by_sockets, receive_by_http], ids=["socket", "http"])
async def test_form_input_arrives_as_the_buttons_request(slack: SlackRig, way: receiver_rig.Transport) -> None:
    async with way(slack, make_backend_with_form()) as receiver_rig:
        ts = await post_card(slack)
        pressed = await slack.users.click("Deny", BOB.id, SHOP.id)
        before = receiver_rig.backend.accepted
        submitted = await slack.users.submit(BOB.id, {"steersman:answer": "Not on a Friday."})

    request = receiver_rig.backend.only
    assert pressed.acked
    assert not before
    assert submitted.acked
    assert not submitted.payload
    assert (request.button, request.text, request.actor_id) == ("b9", "Not on a Friday.", BOB.id)
    assert request.channel == SHOP.id
    route = Route.from_json(request.route)
    assert (route.source, route.channel, route.message) == (Source.FORM, SHOP.id, ts)


async def test_a_form_that_is_delivered_often_is_opened_and_submitted_once(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_form()) as receiver_rig:
        await post_card(slack)
        await slack.users.click("Deny", BOB.id, SHOP.id, copies=3)
        await slack.until(lambda: slack.record.views)
        await slack.users.submit(BOB.id, {"steersman:answer": "No."}, copies=4)

    assert receiver_rig.backend.only.text == "No."
    assert not receiver_rig.backend.bugs


async def test_empty_answer_shows_an_error_beneath_the_input(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_form()) as receiver_rig:
        await post_card(slack)
        await slack.users.click("Deny", BOB.id, SHOP.id)
        submitted = await slack.users.submit(BOB.id, {"steersman:answer": "   "})

    assert submitted.payload == {"response_action": "errors", "errors": {"reason": "A few words are needed here."}}
    assert not receiver_rig.backend.accepted


async def test_form_keeps_its_input_when_it_cannot_be_accepted(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_form()) as receiver_rig:
        await post_card(slack)
        await slack.users.click("Deny", BOB.id, SHOP.id)
        await slack.until(lambda: slack.record.views)
        receiver_rig.backend.store_error = StoreUnavailable("The database is away.")
        submitted = await slack.users.submit(BOB.id, {"steersman:answer": "No."})

    assert submitted.payload["response_action"] == "errors"
    assert submitted.payload["errors"]["reason"].startswith("I could not accept this:")


async def test_form_opened_by_another_user_is_refused(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_form()) as receiver_rig:
        await post_card(slack)
        await slack.users.click("Deny", BOB.id, SHOP.id)
        await slack.until(lambda: slack.record.views)
        submitted = await slack.users.submit(ALICE.id, {"steersman:answer": "No."})

    assert submitted.payload["response_action"] == "update"
    assert "has expired" in submitted.payload["view"]["blocks"][0]["text"]["text"]
    assert not receiver_rig.backend.accepted


async def test_a_form_of_an_older_version_says_that_it_is_too_old(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_form()) as receiver_rig:
        await post_card(slack)
        await slack.users.click("Deny", BOB.id, SHOP.id)
        (view,) = await slack.until(lambda: slack.record.views)
        await slack.api("views.update", view_id=view["id"], view={**_strip_view(view), "private_metadata": "b9"})
        await asyncio.sleep(0)
        submitted = await slack.users.submit(BOB.id, {"steersman:answer": "No."})

    assert submitted.payload["response_action"] == "update"
    assert not receiver_rig.backend.accepted


async def test_failure_to_open_a_form_is_reported(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_form()) as receiver_rig:
        await post_card(slack)
        slack.fault("views.open", Fault(status=500), times=3)
        pressed = await slack.users.click("Deny", BOB.id, SHOP.id)
        ephemerals = await slack.until(lambda: slack.record.ephemerals(BOB.id) or None)

    assert pressed.acked
    assert ephemerals[-1].text.startswith("The form did not open:")
    assert not receiver_rig.backend.accepted
    await eventually(lambda: not receiver_rig.backend.bugs)


def _strip_view(view: Json) -> Json:
    names = ("type", "callback_id", "title", "submit", "close", "blocks")
    return {name: view[name] for name in names}
