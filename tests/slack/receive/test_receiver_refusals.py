"""Refusals of other workspaces, other apps and shared channels, and replies when a request cannot be stored."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from uuid import uuid4

import pytest
from rigs.clusters.apiserver import eventually
from rigs.slack.envelopes import Delivery, Envelope
from rigs.slack.faults import Fault
from rigs.slack.receiver_rig import RecordingBackend, make_event_envelope, receive_by_sockets
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, HIDDEN_CHANNEL, SHARED, SHOP, STRANGER, TEAM, Json

from bot.core.errors import StoreUnavailable

AWAY = StoreUnavailable("The database cannot be reached.", hint="I try again by myself.")


def alter_envelope(delivery: Delivery, change: Callable[[Json], object]) -> Envelope:
    """What was delivered, delivered anew with something else in it."""
    envelope = delivery.envelope
    payload = {**envelope.payload}
    for name in ("team", "user", "event", "enterprise"):
        if isinstance(payload.get(name), dict):
            payload[name] = {**payload[name]}
    if "trigger_id" in payload:
        payload["trigger_id"] = uuid4().hex
    else:
        payload["event_id"] = uuid4().hex
    change(payload)
    return replace(envelope, id=str(uuid4()), payload=payload)


@pytest.mark.parametrize(
    "change",
    [
        lambda payload: payload.update(team_id="T99OTHER"),
        lambda payload: payload.update(team_id=""),
        lambda payload: payload.pop("team_id"),
        lambda payload: payload.update(api_app_id="A99OTHER"),
        lambda payload: payload.pop("api_app_id"),
        lambda payload: payload.update(enterprise_id="E99OTHER"),
    ],
)
async def test_a_command_of_another_workspace_or_app_is_refused_in_the_acknowledgement(
    slack: SlackRig, change: Callable[[Json], object]
) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        home = await slack.users.command("pods", ALICE.id, SHOP.id)
        foreign = await slack.deliveries.send(alter_envelope(home, change))

    assert foreign.acked
    assert "I serve the people of Acme only" in foreign.payload["text"]
    assert foreign.payload["response_type"] == "ephemeral"
    assert [request.text for request in receiver_rig.backend.accepted] == ["pods"]


@pytest.mark.parametrize(
    "change",
    [
        lambda payload: payload["team"].update(id="T99OTHER"),
        lambda payload: payload["user"].update(team_id="T99OTHER"),
        lambda payload: payload["user"].pop("team_id"),
        lambda payload: payload.update(team=None),
        lambda payload: payload.update(enterprise={"id": "E99OTHER"}),
        lambda payload: payload.update(api_app_id="A99OTHER"),
    ],
)
async def test_a_press_from_elsewhere_is_refused_to_the_one_person(
    slack: SlackRig, change: Callable[[Json], object]
) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        alert = await slack.users.say("shop", ALICE.id, SHOP.id)
        home = await slack.users.shortcut("steersman:investigate", ALICE.id, SHOP.id, alert.ts)
        foreign = await slack.deliveries.send(alter_envelope(home, change))
        refusal = await slack.until(lambda: slack.record.find("I serve the people of Acme only"))

    assert foreign.acked
    assert not foreign.payload
    assert receiver_rig.read_metric("steersman_slack_received_total", way="shortcut", outcome="foreign") == 1
    assert refusal.seen_by == ALICE.id
    assert not receiver_rig.backend.accepted


@pytest.mark.parametrize(
    "change",
    [
        lambda payload: payload["event"].update(user_team="T99OTHER"),
        lambda payload: payload["event"].update(source_team="T99OTHER", user_team=None),
        lambda payload: payload["event"].update(team="T99OTHER"),
    ],
)
async def test_a_mention_by_an_outsider_is_refused_to_the_one_person(
    slack: SlackRig, change: Callable[[Json], object]
) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        home = await slack.users.mention("pods", ALICE.id, SHOP.id)
        await slack.deliveries.send(alter_envelope(home, change))
        refusal = await slack.until(lambda: slack.record.find("I serve the people of Acme only"))

    assert refusal.seen_by == ALICE.id
    assert len(receiver_rig.backend.accepted) == 1


@pytest.mark.parametrize(
    "change", [lambda payload: payload.update(team_id="T99OTHER"), lambda payload: payload.update(api_app_id="")]
)
async def test_a_mention_for_another_installation_is_acknowledged_and_nothing_more(
    slack: SlackRig, change: Callable[[Json], object]
) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        home = await slack.users.mention("pods", ALICE.id, SHOP.id)
        foreign = await slack.deliveries.send(alter_envelope(home, change))

    assert foreign.acked
    assert len(receiver_rig.backend.accepted) == 1
    assert not [method_call for method_call in slack.record.calls if method_call.method.startswith("chat.")]


async def test_command_in_a_shared_channel_is_refused_in_the_acknowledgement(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        delivery = await slack.users.command("pods", ALICE.id, SHARED.id)

    assert "shared with another organisation" in delivery.payload["text"]
    assert not receiver_rig.backend.accepted


async def test_in_a_shared_channel_a_mention_is_refused_to_the_one_person(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await slack.users.mention("pods", ALICE.id, SHARED.id)
        ephemerals = await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None)
        await slack.users.mention("pods", STRANGER.id, SHARED.id)
        (to_stranger,) = await slack.until(lambda: slack.record.ephemerals(STRANGER.id))

    assert "shared with another organisation" in ephemerals[-1].text
    assert not receiver_rig.backend.accepted
    assert not slack.record.posts(SHARED.id)
    assert "you come from another workspace" in to_stranger.text


async def test_channel_check_is_one_call_for_many_requests(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await asyncio.gather(*(slack.users.command(f"pods {n}", ALICE.id, SHOP.id) for n in range(20)))

    assert len(receiver_rig.backend.accepted) == 20
    assert len(slack.record.called("conversations.info")) == 1


async def test_a_channel_that_becomes_shared_is_noticed_when_slack_tells(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await slack.users.command("pods", ALICE.id, SHOP.id)
        slack.installation.change(replace(SHOP, shared=True))
        await slack.deliveries.send(make_event_envelope({"type": "channel_shared", "channel": SHOP.id, "team": TEAM}))
        refused = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert "shared with another organisation" in refused.payload["text"]
    assert len(receiver_rig.backend.accepted) == 1


async def test_request_is_refused_when_the_channel_cannot_be_checked(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        slack.fault("conversations.info", Fault(error="fatal_error"))
        delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert delivery.acked
    assert "I cannot check who can read this channel" in delivery.payload["text"]
    assert not receiver_rig.backend.accepted


async def test_a_private_channel_without_the_bot_is_served(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await slack.users.command("pods", ALICE.id, HIDDEN_CHANNEL.id)

    assert receiver_rig.backend.only.channel == HIDDEN_CHANNEL.id


@pytest.mark.parametrize("text", ["pods", "deploy myapp v2"])
async def test_a_command_that_cannot_be_written_down_is_answered_in_the_acknowledgement(
    slack: SlackRig, text: str
) -> None:
    async with receive_by_sockets(slack, RecordingBackend(store_error=AWAY)) as receiver_rig:
        delivery = await slack.users.command(text, ALICE.id, SHOP.id)

    assert delivery.payload == {
        "response_type": "ephemeral",
        "text": "I could not accept this: The database cannot be reached. I try again by myself.",
    }
    assert not receiver_rig.backend.accepted


async def test_a_mention_that_cannot_be_written_down_is_answered_to_the_one_person(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, RecordingBackend(store_error=AWAY)):
        await slack.users.mention("pods", ALICE.id, SHOP.id)
        ephemerals = await slack.until(lambda: slack.record.ephemerals(ALICE.id) or None)

    assert ephemerals[-1].text.startswith("I could not accept this:")


async def test_a_database_that_never_answers_does_not_keep_slack_waiting(slack: SlackRig) -> None:
    async with receive_by_sockets(slack, RecordingBackend(waits=asyncio.Event())):
        delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert delivery.acked
    assert "I could not save this in time" in delivery.payload["text"]


async def test_internal_error_shows_a_reference_and_not_its_text(slack: SlackRig) -> None:
    back = RecordingBackend()

    async def raise_error(*_: object) -> tuple[()]:
        raise RuntimeError("secret words")

    back.accept = raise_error
    async with receive_by_sockets(slack, back) as receiver_rig:
        delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    ((reference, _),) = receiver_rig.backend.bugs
    assert reference in delivery.payload["text"]
    assert "secret words" not in delivery.payload["text"]


async def test_uninstalled_app_is_noticed(slack: SlackRig) -> None:
    async with receive_by_sockets(slack) as receiver_rig:
        await slack.deliveries.send(make_event_envelope({"type": "app_uninstalled"}))
        await eventually(lambda: receiver_rig.backend.uninstalled == 1)
