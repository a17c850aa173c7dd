"""Despite socket failures, each request arrives once, and every acknowledged one is stored."""

import asyncio
import os
import time
from random import Random

import pytest
from rigs.clusters.apiserver import eventually
from rigs.slack.faults import Fault
from rigs.slack.receiver_rig import ReceiverRig, RecordingBackend, receive_by_sockets
from rigs.slack.rig import SlackRig
from rigs.slack.socket_mode import Reason
from rigs.slack.workspace import ALICE, SHOP

from bot.core.errors import Refused, SteersmanError, Unavailable
from bot.slack.receive.socket_mode import Heartbeat

CUTS = 200 if os.environ.get("STEERSMAN_SOAK") else 20


async def send_commands(slack: SlackRig, count: int, first: int = 0) -> list[bool]:
    """Whether each of so many commands at once was acknowledged."""
    deliveries = await asyncio.gather(
        *(slack.users.command(f"pods {n}", ALICE.id, SHOP.id) for n in range(first, first + count))
    )
    return [delivery.acked for delivery in deliveries]


def list_accepted_texts(receiver_rig: ReceiverRig) -> list[str]:
    return sorted(request.text for request in receiver_rig.backend.accepted)


@pytest.mark.parametrize("reason", ["warning", "refresh_requested"])
async def test_a_socket_that_slack_renews_is_replaced_without_a_gap(slack: SlackRig, reason: Reason) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        for n in range(5):
            await slack.sockets.disconnect(reason, slack.sockets.links[:1], grace=0.5)
            assert all(await send_commands(slack, 20, 20 * n)), "nothing that came meanwhile was left unanswered"
            await slack.sockets.wait_until_open(2)

    assert len(receiver_rig.backend.accepted) == 100


async def test_a_socket_that_is_cut_is_there_again_at_once(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        for _ in range(3):
            began = time.monotonic()
            slack.sockets.cut(slack.sockets.links[:1])
            await slack.sockets.wait_until_open(2)
            assert time.monotonic() - began < 3
        assert all(await send_commands(slack, 10))

    assert receiver_rig.read_metric("steersman_slack_reconnect_seconds_count") == 5


async def test_handshakes_that_fail_are_tried_again_with_a_new_ticket(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        slack.sockets.refuse_handshakes = 3
        slack.sockets.cut()
        await slack.sockets.wait_until_open(2, within=20)
        assert all(await send_commands(slack, 10))

    assert receiver_rig.backend.errors
    assert not receiver_rig.backend.bugs


async def test_unanswered_handshake_does_not_block_the_other_socket(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        slack.sockets.stall_handshakes = 1
        slack.sockets.cut(slack.sockets.links[:1])
        await eventually(lambda: slack.sockets.stall_handshakes == 0)
        assert all(await send_commands(slack, 10))

    assert not receiver_rig.backend.bugs


async def test_dead_socket_is_detected_by_its_silence(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, pulse=Heartbeat(ping_interval=0.2, idle_timeout=30)):
        slack.sockets.links[0].deaf = True
        await eventually(lambda: slack.sockets.opened_count == 3)
        await slack.sockets.wait_until_open(2)
        slack.sockets.cut(link for link in slack.sockets.links if link.deaf)
        assert all(await send_commands(slack, 10))


async def test_a_socket_that_brings_nothing_for_long_is_changed_for_another(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, pulse=Heartbeat(ping_interval=0.2, idle_timeout=1.2)):
        for link in slack.sockets.links:
            link.mute = True
        await eventually(lambda: slack.sockets.opened_count >= 4)
        await eventually(lambda: not any(link.mute for link in slack.sockets.links))
        assert all(await send_commands(slack, 4))


async def test_connection_limit_is_retried_when_slack_says(slack: SlackRig) -> None:
    async with receive_by_sockets(slack):
        slack.fault("apps.connections.open", Fault(status=429, retry_after=1), times=1)
        began = time.monotonic()
        slack.sockets.cut(slack.sockets.links[:1])
        await slack.sockets.wait_until_open(2)

    assert time.monotonic() - began > 0.9


async def test_socket_mode_disabled_at_runtime_is_reported_and_waited_for(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        slack.sockets.on = False
        await slack.sockets.disconnect("link_disabled", grace=0)
        await eventually(lambda: bool(receiver_rig.backend.errors))

    assert "Socket Mode is switched off" in receiver_rig.backend.errors[0].message


async def test_socket_mode_that_is_switched_off_ends_the_start(slack: SlackRig) -> None:
    slack.sockets.on = False

    with pytest.raises(Refused, match="Socket Mode is switched off") as refused:
        async with receive_by_sockets(slack):
            pass

    assert "Switch it on" in refused.value.hint


@pytest.mark.parametrize("error", ["invalid_auth", "not_allowed_token_type", "missing_scope"])
async def test_an_app_level_token_that_does_not_fit_ends_the_start(slack: SlackRig, error: str) -> None:
    slack.fault("apps.connections.open", Fault(error=error), times=9)

    with pytest.raises(SteersmanError, match=r"app-level token|STEERSMAN_SLACK_APP_TOKEN"):
        async with receive_by_sockets(slack):
            pass

    assert len(slack.record.called("apps.connections.open")) == 1


async def test_received_envelopes_are_acknowledged_before_shutdown(slack: SlackRig) -> None:
    back = RecordingBackend(waits=asyncio.Event())
    async with receive_by_sockets(slack, back) as receiver_rig:
        asked = asyncio.create_task(slack.users.command("pods", ALICE.id, SHOP.id))
        await eventually(lambda: any(link.delivered for link in slack.sockets.links))
        await asyncio.sleep(0)
        assert receiver_rig.sockets is not None
        close_task = asyncio.create_task(receiver_rig.sockets.close())
        await asyncio.sleep(0)
        assert back.waits is not None
        back.waits.set()
        delivery = await asked
        await close_task

    assert delivery.acked
    assert back.only.text == "pods"


async def test_disconnects_under_load_lose_no_acknowledged_request(
    slack: SlackRig, capsys: pytest.CaptureFixture[str]
) -> None:
    random = Random(7)  # noqa: S311 - the same case at every run
    acknowledged: list[str] = []

    async def ask(n: int) -> None:
        delivery = await slack.users.command(f"pods {n}", ALICE.id, SHOP.id)
        if delivery.acked:
            acknowledged.append(f"pods {n}")

    slack.deliveries.ack_within = 0.5  # who is not answered by then is not: no need to wait for Slack's three seconds
    async with receive_by_sockets(slack) as receiver_rig:
        for n in range(CUTS):
            load = [asyncio.create_task(ask(20 * n + m)) for m in range(20)]
            await asyncio.sleep(random.random() / 100)
            slack.sockets.cut(slack.sockets.links[: random.choice((1, 2))])
            await slack.sockets.wait_until_open(1)
            await asyncio.gather(*load)

    times = receiver_rig.read_metric("steersman_slack_reconnect_seconds_sum") / receiver_rig.read_metric(
        "steersman_slack_reconnect_seconds_count"
    )
    with capsys.disabled():
        print(f"\n{CUTS} cuts under load: {len(acknowledged):,} of {20 * CUTS:,} acknowledged,", end=" ")  # noqa: T201 - a figure
        print(f"{times * 1000:.0f} ms until a socket is back on average")  # noqa: T201 - a figure
    assert len(acknowledged) > CUTS  # how many are answered within the time is the machine's to say
    assert set(acknowledged) <= set(list_accepted_texts(receiver_rig))
    assert not receiver_rig.backend.bugs


async def test_connection_is_retried_after_any_number_of_failures(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        assert receiver_rig.sockets is not None
        pauses = [
            receiver_rig.sockets._compute_backoff(Unavailable("Slack is away."), failures) for failures in range(5_000)
        ]

    assert max(pauses) <= 30
