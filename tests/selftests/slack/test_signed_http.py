"""The rig's signed requests are Slack's, and so are its forgeries; checked by a verifier that is written here anew."""

import hashlib
import hmac
import json
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from urllib.parse import parse_qs

import pytest
from aiohttp import web
from rigs.slack.envelopes import Retry
from rigs.slack.rig import SlackRig
from rigs.slack.signed_http import sign_envelope
from rigs.slack.workspace import ALICE, SHOP, SIGNING_SECRET


@dataclass
class SignedEndpoint:
    """An app's address: 200 for what is signed and of this moment, else 401."""

    url: str = ""
    bodies: list[str] = field(default_factory=list)
    retries: list[str] = field(default_factory=list)
    status: int = 200

    async def handle(self, request: web.Request) -> web.Response:
        body = await request.read()
        timestamp = request.headers["X-Slack-Request-Timestamp"]
        mac = hmac.new(SIGNING_SECRET.encode(), b"v0:" + timestamp.encode() + b":" + body, hashlib.sha256).hexdigest()
        if f"v0={mac}" != request.headers["X-Slack-Signature"] or abs(time.time() - int(timestamp)) > 300:
            return web.Response(status=401)
        self.bodies.append(body.decode())
        self.retries.append(request.headers.get("X-Slack-Retry-Num", ""))
        return web.json_response({"text": "at once"}, status=self.status)


@pytest.fixture
async def endpoint() -> AsyncIterator[SignedEndpoint]:
    served = SignedEndpoint()
    application = web.Application()
    application.router.add_post("/slack/events", served.handle)
    runner = web.AppRunner(application, access_log=None)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    served.url = f"http://127.0.0.1:{runner.addresses[0][1]}/slack/events"
    yield served
    await runner.cleanup()


async def test_commands_and_events_come_signed(slack: SlackRig, endpoint: SignedEndpoint) -> None:
    slack.deliver_to(endpoint.url)

    command = await slack.users.command("pods & more", ALICE.id, SHOP.id)
    event = await slack.users.mention("undo", ALICE.id, SHOP.id)

    assert command.acked
    assert event.acked
    assert command.payload == {"text": "at once"}
    assert parse_qs(endpoint.bodies[0])["text"] == ["pods &amp; more"]
    assert json.loads(endpoint.bodies[1])["event"]["type"] == "app_mention"
    await slack.until(lambda: slack.record.ephemerals(ALICE.id))


async def test_forgeries_differ_by_secret_time_and_body(slack: SlackRig, endpoint: SignedEndpoint) -> None:
    route = slack.deliver_to(endpoint.url)
    envelope = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope
    true = sign_envelope(envelope)

    statuses = [
        (await route.send(request)).status
        for request in (
            true,
            true,  # a replay is signed as well as the first
            sign_envelope(envelope, secret="another"),  # pragma: allowlist secret
            sign_envelope(envelope, skew=-301),
            sign_envelope(envelope, skew=302),
            type(true)(true.body.replace(b"pods", b"exec"), true.headers),
        )
    ]

    assert statuses == [200, 200, 401, 401, 401, 401]


async def test_a_failed_event_comes_again_with_its_number(slack: SlackRig, endpoint: SignedEndpoint) -> None:
    slack.deliveries.retries = (0.0,)
    slack.deliver_to(endpoint.url)
    endpoint.status = 500

    delivery = await slack.users.mention("undo", ALICE.id, SHOP.id)

    assert not delivery.acked
    await slack.until(lambda: endpoint.retries == ["", "1"])


async def test_an_address_is_asked_to_prove_itself(slack: SlackRig, endpoint: SignedEndpoint) -> None:
    answer = await slack.deliver_to(endpoint.url).verify_url("prove it")

    assert answer.status == 200
    assert json.loads(endpoint.bodies[0])["challenge"] == "prove it"


async def test_request_without_a_listener_is_not_acknowledged(slack: SlackRig) -> None:
    slack.deliver_to("http://127.0.0.1:9/slack/events")

    delivery = await slack.users.command("pods", ALICE.id, SHOP.id)
    again = await slack.deliveries.resend(delivery, Retry(1))

    assert not delivery.acked
    assert not again.acked
