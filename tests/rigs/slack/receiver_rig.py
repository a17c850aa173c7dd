"""The Slack receiver, connected to the local Slack, with a backend that only records requests."""

import asyncio
import random
from collections.abc import AsyncIterator, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Protocol
from uuid import uuid4

from prometheus_client import CollectorRegistry
from rigs.slack.envelopes import Envelope, EnvelopeKind
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, APP, APP_TOKEN, BOT_TOKEN, BOT_USER, SHOP, SIGNING_SECRET, TEAM, Json

from bot.core.errors import NotFound, SteersmanError, StoreUnavailable
from bot.core.inbox import Request
from bot.core.parsing.forms import Suggestion, Suggestions
from bot.core.reply import Button
from bot.runtime.wiring import SystemClock
from bot.slack.api_client import open_slack_api
from bot.slack.metrics import SlackMetrics
from bot.slack.receive.command_forms import CommandModals
from bot.slack.receive.http import SignedRequestHandler, serve_http
from bot.slack.receive.listeners import Listeners
from bot.slack.receive.receiver import SlackReceiver
from bot.slack.receive.signature import Verifier
from bot.slack.receive.socket_mode import Heartbeat, SocketPool
from bot.slack.receive.workspace_check import Installation, WorkspaceCheck
from bot.slack.send.immediate import SlackImmediateReplies
from bot.slack.token_check import build_socket_url_fetcher

ACME = Installation(TEAM, "", APP, BOT_USER, "Acme", "steersman")
FAST_PINGS = Heartbeat(ping_interval=0.4, idle_timeout=30.0)


@dataclass
class RecordingBackend:
    """The bot behind the receiver: it keeps what it accepted, once each, and may be away."""

    requests: dict[str, Request] = field(default_factory=dict)
    buttons: dict[str, Button] = field(default_factory=dict)
    threads: dict[tuple[str, str], str] = field(default_factory=dict)
    why_lines: tuple[str, ...] = ()
    store_error: StoreUnavailable | None = None
    waits: asyncio.Event | None = None
    homes: list[str] = field(default_factory=list)
    bugs: list[tuple[str, Exception]] = field(default_factory=list)
    errors: list[SteersmanError] = field(default_factory=list)
    uninstalled: int = 0

    @property
    def accepted(self) -> list[Request]:
        return list(self.requests.values())

    @property
    def only(self) -> Request:
        (request,) = self.accepted
        return request

    async def accept(self, *requests: Request) -> Sequence[Request]:
        if self.waits is not None:
            await self.waits.wait()
        if self.store_error is not None:
            raise self.store_error
        new = [request for request in requests if request.id not in self.requests]
        self.requests |= {request.id: request for request in new}
        return new

    async def find_thread_key(self, channel: str, thread: str) -> str:
        return self.threads.get((channel, thread), "")

    async def get_button(self, button_id: str) -> Button:
        try:
            return self.buttons[button_id]
        except KeyError:
            raise NotFound("This button is no longer known.") from None

    async def suggest_why_lines(self, actor_id: str, channel: str, message: str) -> Suggestions:
        return Suggestions(tuple(map(Suggestion, self.why_lines)))

    async def show_home(self, user: str) -> None:
        self.homes.append(user)

    def lost(self) -> None:
        self.uninstalled += 1

    def report(self, reference: str, error: Exception) -> None:
        self.bugs.append((reference, error))


@dataclass
class ReceiverRig:
    """All parts of a receiver; `at` is its address, where it is an HTTP one."""

    backend: RecordingBackend
    receiver: SlackReceiver
    registry: CollectorRegistry
    sockets: SocketPool | None = None
    at: str = ""

    def read_metric(self, name: str, **labels: str) -> float:
        return self.registry.get_sample_value(name, labels) or 0.0


class Transport(Protocol):
    """How Slack reaches the receiver: `receive_by_sockets`, `receive_by_http`."""

    def __call__(
        self, slack: SlackRig, backend: RecordingBackend | None = None
    ) -> AbstractAsyncContextManager[ReceiverRig]: ...


@asynccontextmanager
async def receive_by_sockets(
    slack: SlackRig, backend: RecordingBackend | None = None, *, count: int = 2, pulse: Heartbeat = FAST_PINGS
) -> AsyncIterator[ReceiverRig]:
    """A receiver with sockets, all of them open."""
    async with _build_receiver(slack, backend or RecordingBackend()) as parts:
        metrics = parts.metrics
        sockets = SocketPool(
            parts.listeners,
            build_socket_url_fetcher(APP_TOKEN, slack.api_url),
            APP,
            SystemClock(),
            metrics,
            count=count,
            on_connect_error=parts.rig.backend.errors.append,
            report=parts.rig.backend.report,
            random=random.random,
            heartbeat=pulse,
        )
        parts.rig.sockets = sockets
        await sockets.open()
        try:
            await slack.sockets.wait_until_open(count)
            yield parts.rig
        finally:
            await sockets.close()


@asynccontextmanager
async def receive_by_http(slack: SlackRig, backend: RecordingBackend | None = None) -> AsyncIterator[ReceiverRig]:
    """A receiver that signed requests come to; the rig delivers there."""
    async with _build_receiver(slack, backend or RecordingBackend()) as parts:
        requests = SignedRequestHandler(parts.listeners, Verifier(SIGNING_SECRET), SystemClock(), parts.metrics)
        async with serve_http(requests, "127.0.0.1", 0) as address:
            parts.rig.at = address
            slack.deliver_to(address)
            yield parts.rig


@dataclass
class _ReceiverParts:
    rig: ReceiverRig
    listeners: Listeners
    metrics: SlackMetrics


@asynccontextmanager
async def _build_receiver(slack: SlackRig, backend: RecordingBackend) -> AsyncIterator[_ReceiverParts]:
    registry = CollectorRegistry()
    metrics = SlackMetrics(registry)
    async with open_slack_api(BOT_TOKEN, time_limit=timedelta(seconds=5), base_url=slack.api_url) as web_client:
        immediate_replies = SlackImmediateReplies(web_client)
        receiver = SlackReceiver(
            WorkspaceCheck(ACME, immediate_replies.is_channel_shared, SystemClock()),
            backend,
            immediate_replies,
            metrics,
            modals=CommandModals(backend, menus_load=True),  # no test of it has a command's form
            prefix="/k8s",
            publish_home=backend.show_home,
            on_uninstalled=backend.lost,
            report=backend.report,
        )
        yield _ReceiverParts(
            ReceiverRig(backend, receiver, registry), Listeners(receiver, ACME, backend.report), metrics
        )
        await receiver.drain_replies()


def make_command_envelope(text: str) -> Envelope:
    """A slash command of alice's as Slack would deliver it; no response URL comes with it."""
    payload: Json = {
        "team_id": TEAM,
        "api_app_id": APP,
        "channel_id": SHOP.id,
        "user_id": ALICE.id,
        "command": "/k8s",
        "text": text,
        "trigger_id": uuid4().hex,
        "response_url": "",
    }
    return Envelope(str(uuid4()), EnvelopeKind.COMMAND, payload)


def make_event_envelope(event: Json, **more: object) -> Envelope:
    """An event as Slack would deliver it; `more` is changed in what is around it."""
    payload: Json = {
        "type": "event_callback",
        "event_id": f"Ev{uuid4().hex}",
        "team_id": TEAM,
        "api_app_id": APP,
        "is_ext_shared_channel": False,
        "event": event,
        **more,
    }
    return Envelope(str(uuid4()), EnvelopeKind.EVENT, payload)
