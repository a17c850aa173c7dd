"""What people do in Slack becomes one request each, however it was said and however often Slack delivers it."""

import asyncio

import pytest
from rigs.clusters.apiserver import eventually
from rigs.slack import receiver_rig
from rigs.slack.envelopes import Retry
from rigs.slack.receiver_rig import RecordingBackend, make_event_envelope, receive_by_http, receive_by_sockets
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, BOT_USER, OPS, SHOP, TEAM

from bot.core.reply import Button
from bot.slack.route import Route, Source

PRESS = {"type": "button", "action_id": "steersman:press:0", "value": "b7"}


def make_backend_with_button() -> RecordingBackend:
    return RecordingBackend(buttons={"b7": Button("Undo", "undo myapp", id="b7")})


async def post_button(slack: SlackRig, channel: str, thread_ts: str = "", **action: object) -> str:
    """A message of the app with one button; its ts."""
    button = {**PRESS, "text": {"type": "plain_text", "text": "Undo"}, **action}
    thread = {"thread_ts": thread_ts} if thread_ts else {}
    blocks = [{"type": "actions", "elements": [button]}]
    answer = await slack.api("chat.postMessage", channel=channel, text="Deployed.", blocks=blocks, **thread)
    await slack.until(lambda: slack.record.message(channel, answer["ts"]))
    return str(answer["ts"])


async def test_command_is_accepted_with_its_origin(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        delivery = await slack.users.command("deploy myapp v2", ALICE.id, SHOP.id)

    request = receiver_rig.backend.only
    payload = delivery.envelope.payload
    assert delivery.acked
    assert not delivery.payload
    assert (request.actor_id, request.channel, request.text) == (ALICE.id, SHOP.id, "deploy myapp v2")
    assert request.id == f"tr:{payload['trigger_id']}"
    assert Route.from_json(request.route) == Route(Source.COMMAND, ALICE.id, SHOP.id, reply_url=payload["response_url"])


@pytest.mark.parametrize("way", [receive_by_sockets, receive_by_http])
async def test_command_text_may_contain_the_word_payload(slack: SlackRig, way: receiver_rig.Transport) -> None:
    async with way(slack) as receiver_rig:
        delivery = await slack.users.command("deploy payload-service v2", ALICE.id, SHOP.id)

    assert delivery.acked
    assert receiver_rig.backend.only.text == "deploy payload-service v2"


async def test_variables_of_another_app_of_slack_change_nothing(
    slack: SlackRig, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("SLACK_CLIENT_ID", "SLACK_CLIENT_SECRET", "SLACK_BOT_TOKEN", "SLACK_SIGNING_SECRET"):
        monkeypatch.setenv(name, "another-apps")
    async with receive_by_sockets(slack) as receiver_rig:
        delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert delivery.acked
    assert receiver_rig.backend.only.text == "pods"


async def test_a_mention_is_accepted_without_our_name(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        delivery = await slack.users.mention("scale myapp 5", ALICE.id, SHOP.id)

    request = receiver_rig.backend.only
    assert delivery.acked
    assert request.text == "scale myapp 5"
    assert request.id == f"ev:{delivery.envelope.payload['event_id']}"
    assert Route.from_json(request.route) == Route(Source.MENTION, ALICE.id, SHOP.id)


async def test_only_a_slash_command_in_a_channel_is_marked_shareable(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await slack.users.command("pods", ALICE.id, SHOP.id)
        await slack.users.mention("nodes", ALICE.id, SHOP.id)
        await slack.users.dm("apps", ALICE.id)

    assert {request.text: request.is_shared for request in receiver_rig.backend.accepted} == {
        "pods": True,
        "nodes": False,
        "apps": False,
    }


async def test_a_mention_in_a_thread_is_of_that_thread(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        ts = await post_button(slack, SHOP.id)
        receiver_rig.backend.threads[SHOP.id, ts] = "tr:1"
        await slack.users.mention("undo", ALICE.id, SHOP.id, thread_ts=ts)

    assert Route.from_json(receiver_rig.backend.only.route).thread == ts
    assert receiver_rig.backend.only.thread_key == "tr:1"


async def test_a_direct_message_needs_no_name(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await slack.users.dm("pods", ALICE.id)
        channel = await slack.users.direct_channel(ALICE.id)

    assert receiver_rig.backend.only.text == "pods"
    assert Route.from_json(receiver_rig.backend.only.route) == Route(Source.DIRECT, ALICE.id, channel)


async def test_text_sent_with_a_picture_is_accepted(slack: SlackRig) -> None:
    event = {"type": "message", "channel_type": "im", "subtype": "file_share", "text": "why myapp", "team": TEAM}
    async with receive_by_sockets(slack) as receiver_rig:
        channel = await slack.users.direct_channel(ALICE.id)
        await slack.deliveries.send(make_event_envelope({**event, "user": ALICE.id, "channel": channel, "ts": "1.1"}))

    assert receiver_rig.backend.only.text == "why myapp"


async def test_pressed_button_is_identified_by_its_id_and_not_its_label(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, make_backend_with_button()) as receiver_rig:
        ts = await post_button(slack, SHOP.id)
        delivery = await slack.users.click("Undo", BOB.id, SHOP.id)

    request = receiver_rig.backend.only
    assert (request.actor_id, request.channel, request.button, request.text) == (BOB.id, SHOP.id, "b7", "")
    url = delivery.envelope.payload["response_url"]
    assert Route.from_json(request.route) == Route(Source.BUTTON, BOB.id, SHOP.id, message=ts, reply_url=url)


async def test_unknown_button_is_passed_on_like_any_request(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await post_button(slack, SHOP.id)
        await slack.users.click("Undo", BOB.id, SHOP.id)

    assert receiver_rig.backend.only.button == "b7"


async def test_button_of_another_format_is_acknowledged_and_reported_as_too_old(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await post_button(slack, SHOP.id, action_id="approve_deploy")
        delivery = await slack.users.click("Undo", BOB.id, SHOP.id)
        ephemerals = await slack.until(lambda: slack.record.ephemerals(BOB.id) or None)

    assert delivery.acked
    assert not receiver_rig.backend.accepted
    assert "has expired" in ephemerals[-1].text


async def test_home_tab_is_published_when_opened(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        delivery = await slack.users.open_home(ALICE.id)
        await eventually(lambda: bool(receiver_rig.backend.homes))

    assert delivery.acked
    assert receiver_rig.backend.homes == [ALICE.id]
    assert not receiver_rig.backend.accepted


async def test_a_shortcut_on_a_message_asks_why_of_the_app_that_it_names(slack: SlackRig) -> None:
    back = RecordingBackend(why_lines=("why shop-api",))
    async with receive_by_sockets(slack, back):
        alert = await slack.users.say("Pod shop-api-6d4b75-hbk9x is crash looping", BOB.id, OPS.id)
        await slack.users.shortcut("steersman:investigate", ALICE.id, OPS.id, alert.ts)

    assert (back.only.text, back.only.actor_id, back.only.channel) == ("why shop-api", ALICE.id, OPS.id)
    route = Route.from_json(back.only.route)
    assert (route.message, route.thread) == (alert.ts, ""), "Slack shows nobody an answer in a thread that is none yet"


async def test_a_shortcut_on_a_message_with_many_apps_asks_about_three_and_names_the_rest(slack: SlackRig) -> None:
    backend = RecordingBackend(why_lines=("why a", "why b", "why c", "why d"))
    async with receive_by_sockets(slack, backend):
        alert = await slack.users.say("a, b, c and d are down", BOB.id, OPS.id)
        await slack.users.shortcut("steersman:investigate", ALICE.id, OPS.id, alert.ts)
        ephemerals = await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None)

    assert [request.text for request in backend.accepted] == ["why a", "why b", "why c"]
    assert "/k8s why d" in ephemerals[-1].text


async def test_a_shortcut_on_a_message_that_names_no_app_says_so(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, RecordingBackend()) as receiver_rig:
        alert = await slack.users.say("Lunch?", BOB.id, OPS.id)
        await slack.users.shortcut("steersman:investigate", ALICE.id, OPS.id, alert.ts)
        ephemerals = await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None)

    assert not receiver_rig.backend.accepted
    assert "I find no app of yours" in ephemerals[-1].text


async def test_bot_messages_and_edits_are_ignored(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        text = f"<@{BOT_USER}> deploy myapp v2"
        event = {"type": "app_mention", "user": ALICE.id, "channel": SHOP.id, "text": text, "ts": "1.1", "team": TEAM}
        for more in ({"bot_id": "B1"}, {"edited": {"user": ALICE.id, "ts": "1.2"}}, {"subtype": "bot_message"}):
            delivery = await slack.deliveries.send(make_event_envelope({**event, **more}))
            assert delivery.acked
        own = {**event, "user": BOT_USER}
        await slack.deliveries.send(make_event_envelope(own))

    assert not receiver_rig.backend.accepted
    assert receiver_rig.read_metric("steersman_slack_ack_seconds_count") == 0


@pytest.mark.parametrize("copies", [1, 2, 5])
@pytest.mark.parametrize("way", [receive_by_sockets, receive_by_http])
async def test_repeated_deliveries_are_one_request(slack: SlackRig, way: receiver_rig.Transport, copies: int) -> None:
    async with way(slack, make_backend_with_button()) as receiver_rig:
        await post_button(slack, SHOP.id)
        deliveries = [
            await slack.users.command("deploy myapp v2", ALICE.id, SHOP.id, copies=copies),
            await slack.users.mention("pods", ALICE.id, SHOP.id, copies=copies),
            await slack.users.click("Undo", BOB.id, SHOP.id, copies=copies),
        ]
        for delivery in deliveries:
            await slack.deliveries.resend(delivery, Retry(1))
            await slack.deliveries.resend(delivery, same_envelope=True)

    assert [delivery.acks for delivery in deliveries] == [copies] * 3
    assert [request.text or request.button for request in receiver_rig.backend.accepted] == [
        "deploy myapp v2",
        "pods",
        "b7",
    ]


async def test_an_event_that_was_not_acknowledged_is_taken_when_it_comes_again(slack: SlackRig) -> None:
    back = RecordingBackend(waits=asyncio.Event())
    slack.deliveries.ack_within, slack.deliveries.retries = 0.2, (0.0,)
    async with receive_by_sockets(slack, back):
        first = await slack.users.mention("pods", ALICE.id, SHOP.id)
        assert back.waits is not None
        back.waits.set()
        await slack.until(lambda: len(slack.deliveries.log) == 2 or None)

    assert not first.acked
    assert slack.deliveries.log[-1].acked
    assert back.only.text == "pods"
