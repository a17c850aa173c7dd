"""The rig's Socket Mode is Slack's: one envelope to one socket, and every way in which sockets fail."""

import asyncio

import aiohttp
import pytest
from rigs.slack.deliveries import RETRIES
from rigs.slack.envelopes import Retry
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, APP_TOKEN, SHOP


async def test_each_envelope_goes_to_one_socket_in_turn(slack: SlackRig, plain_app: PlainApp) -> None:
    await plain_app.connect()

    deliveries = [await slack.users.command(f"pods {n}", ALICE.id, SHOP.id) for n in range(4)]

    assert all(delivery.acked and delivery.ack_ms < 3000 for delivery in deliveries)
    assert [link.delivered for link in slack.sockets.links] == [2, 2]
    assert [frame["payload"]["text"] for frame in plain_app.envelopes] == [f"pods {n}" for n in range(4)]


async def test_copies_are_one_payload_many_times(slack: SlackRig, plain_app: PlainApp) -> None:
    delivery = await slack.users.command("deploy myapp v2", ALICE.id, SHOP.id, copies=5)

    assert (delivery.acks, delivery.copies) == (5, 5)
    assert len({frame["payload"]["trigger_id"] for frame in plain_app.envelopes}) == 1


async def test_a_command_comes_again_in_another_envelope(slack: SlackRig, plain_app: PlainApp) -> None:
    first = await slack.users.command("pods", ALICE.id, SHOP.id)

    again = await slack.deliveries.resend(first)

    first_envelope, other = plain_app.envelopes
    assert again.acked
    assert first_envelope["envelope_id"] != other["envelope_id"]
    assert first_envelope["payload"] == other["payload"]


async def test_an_unacknowledged_event_comes_again_and_says_so(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.deliveries.ack_within, slack.deliveries.retries = 0.05, (0.0, 0.05)
    plain_app.silent = True

    first = await slack.users.mention("undo", ALICE.id, SHOP.id)

    assert not first.acked
    frames = await slack.until(lambda: plain_app.envelopes if len(plain_app.envelopes) == 3 else None)
    assert [(frame["retry_attempt"], frame["retry_reason"]) for frame in frames] == [
        (0, ""),
        (1, "timeout"),
        (2, "timeout"),
    ]
    assert len({frame["payload"]["event_id"] for frame in frames}) == 1
    assert RETRIES == (0.0, 60.0, 300.0)


async def test_an_unacknowledged_command_is_lost(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.deliveries.ack_within = 0.05
    plain_app.silent = True

    delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert (delivery.acked, delivery.ack_ms) == (False, float("inf"))


async def test_without_a_socket_commands_fail_and_events_wait(slack: SlackRig) -> None:
    async with PlainApp(slack.api_url) as app:
        command = await slack.users.command("pods", ALICE.id, SHOP.id)
        event = await slack.users.mention("undo", ALICE.id, SHOP.id)

        await app.connect()

        assert not command.acked
        assert not event.acked
        (frame,) = await slack.until(lambda: app.envelopes)
        assert (frame["payload"]["event"]["type"], frame["retry_attempt"]) == ("app_mention", 1)


async def test_a_ticket_is_good_for_one_handshake(slack: SlackRig, plain_app: PlainApp) -> None:
    url = (await plain_app.call_method("apps.connections.open", APP_TOKEN))["url"]
    async with aiohttp.ClientSession() as session:
        async with session.ws_connect(url) as socket:
            assert (await socket.receive_json())["type"] == "hello"

        with pytest.raises(aiohttp.WSServerHandshakeError):
            await session.ws_connect(url)


async def test_handshakes_fail_and_stall(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.sockets.refuse_handshakes = 1
    with pytest.raises(aiohttp.WSServerHandshakeError):
        await plain_app.connect()

    slack.sockets.stall_handshakes = 1
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.1):
            await plain_app.connect()

    await plain_app.connect()
    assert len(slack.sockets.links) == 2


@pytest.mark.parametrize("reason", ["refresh_requested", "link_disabled"])
async def test_a_socket_that_is_to_go_gets_nothing_new_and_is_closed(
    slack: SlackRig, plain_app: PlainApp, reason: str
) -> None:
    old = slack.sockets.links
    await plain_app.connect()
    assert reason in ("refresh_requested", "link_disabled")

    await slack.sockets.disconnect("refresh_requested" if reason == "refresh_requested" else "link_disabled", old, 0.05)

    delivery = await slack.users.command("pods", ALICE.id, SHOP.id)
    assert delivery.acked
    assert old[0].delivered == 0
    await slack.until(lambda: len(slack.sockets.links) == 1)
    assert [frame["reason"] for frame in plain_app.frames if frame["type"] == "disconnect"] == [reason]


async def test_a_warning_changes_nothing_yet(slack: SlackRig, plain_app: PlainApp) -> None:
    await slack.sockets.disconnect("warning")

    assert (await slack.users.command("pods", ALICE.id, SHOP.id)).acked


async def test_a_cut_socket_is_gone_for_both_sides(slack: SlackRig, plain_app: PlainApp) -> None:
    assert slack.sockets.cut() == 1

    await slack.until(lambda: not slack.sockets.links)
    await plain_app.connect()
    assert (await slack.users.command("pods", ALICE.id, SHOP.id)).acked


@pytest.mark.parametrize("how", ["deaf", "mute"])
async def test_socket_can_stay_open_and_deliver_nothing(slack: SlackRig, plain_app: PlainApp, how: str) -> None:
    slack.deliveries.ack_within = 0.05
    setattr(slack.sockets.links[0], how, True)

    delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert not delivery.acked
    assert plain_app.envelopes == []


async def test_link_is_disabled_when_socket_mode_is_off(slack: SlackRig) -> None:
    slack.sockets.on = False
    async with PlainApp(slack.api_url) as app:
        await app.connect()

        frames = await slack.until(lambda: app.frames if len(app.frames) > 1 else None)

    assert [frame["type"] for frame in frames] == ["hello", "disconnect"]
    assert frames[1]["reason"] == "link_disabled"


async def test_an_eleventh_socket_is_one_too_many(slack: SlackRig, plain_app: PlainApp) -> None:
    for _ in range(10):
        await plain_app.connect()

    gone = await slack.until(lambda: [frame for frame in plain_app.frames if frame["type"] == "disconnect"])
    assert gone[0]["reason"] == "too_many_websockets"


async def test_a_burst_is_acknowledged_whole(slack: SlackRig, plain_app: PlainApp) -> None:
    await plain_app.connect()

    burst = [slack.users.command(f"pods {number}", ALICE.id, SHOP.id) for number in range(300)]
    deliveries = await asyncio.gather(*burst)

    assert all(delivery.acked for delivery in deliveries)
    assert len(plain_app.envelopes) == 300


async def test_a_retry_carries_its_number(slack: SlackRig, plain_app: PlainApp) -> None:
    first = await slack.users.mention("undo", ALICE.id, SHOP.id)

    await slack.deliveries.resend(first, Retry(2, "http_error"), same_envelope=True)

    first_envelope, other = plain_app.envelopes
    assert first_envelope["envelope_id"] == other["envelope_id"]
    assert (other["retry_attempt"], other["retry_reason"]) == (2, "http_error")
