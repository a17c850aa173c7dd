"""A Slack for tests and for the demo in a browser: a third-party local Slack, and in front of it what it lacks.

`async with slack_rig() as rig:` works anywhere; in pytest the fixture `slack` (`rigs.slack.around_pytest`) gives one.
An app finds it at `rig.api_url`, with the tokens of `rigs.slack.workspace`. What people do is `rig.users`, what Slack
received is `rig.record`, what a test may change is `rig.installation`, how payloads travel is `rig.sockets` (the
default), `rig.deliver_to` and `rig.deliveries`.

The local Slack checks no token and listens on every interface, so it is shut into a network namespace (`isolated`). The
rig listens on loopback only.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import AsyncIterator, Callable, Collection, Mapping
from contextlib import asynccontextmanager
from typing import Final, TypeVar

import aiohttp
from aiohttp import web
from rigs.slack.conversations import Conversations
from rigs.slack.deliveries import Deliveries
from rigs.slack.faults import Fault
from rigs.slack.installation import Installation
from rigs.slack.local import LocalSlackClient
from rigs.slack.page import Page
from rigs.slack.process import LocalSlack, local_slack
from rigs.slack.real_payloads import PayloadCompleter
from rigs.slack.record import SlackRecord
from rigs.slack.signed_http import SignedHttp
from rigs.slack.socket_mode import SocketMode
from rigs.slack.state import SlackState
from rigs.slack.tickets import Clock, Tickets
from rigs.slack.user_actions import UserActions
from rigs.slack.web_api import WebApi
from rigs.slack.workspace import WORKSPACE, Channel, Json, Workspace

T = TypeVar("T")

_MAX_BODY_BYTES: Final = 64 * 1024 * 1024
_STOPS_WITHIN: Final = 0.2


class SlackRig:
    """One workspace with one app, on a socket that listens already. It lives in the loop that starts it."""

    def __init__(self, slack: LocalSlack, listening: socket.socket) -> None:
        base = f"http://127.0.0.1:{listening.getsockname()[1]}"
        self.api_url = f"{base}/api/"
        """Where the Web API's methods are, with a slash at its end."""
        self.page_url = f"{base}/"
        """The workspace's web page, for a person with a browser on this machine."""
        self.socket_path = slack.socket_path
        self.clock = Clock()
        self.installation = Installation(slack.workspace)
        self.record = SlackRecord(self.clock.now)
        self.sockets = SocketMode()
        self._listening = listening
        self._local = LocalSlackClient(slack.socket_path)
        tickets = Tickets(self.clock)
        inner = SlackState(self.installation, self.record, Conversations(self.installation, self.record), tickets)
        completer = PayloadCompleter(self.installation, self.record, tickets, self._local, base)
        self.deliveries = Deliveries(self.record, self.clock, completer, self._local.acknowledge)
        self.deliveries.route = self.sockets
        self.users = UserActions(self._local, self.record, self.deliveries)
        application = web.Application(client_max_size=_MAX_BODY_BYTES)
        application.router.add_get("/link", self.sockets.handle)
        application.router.add_route("*", "/api/{method}", WebApi(inner, self._local, self.sockets, base).handle)
        Page(inner, self._local, base).add_to(application)
        self._runner = web.AppRunner(application, access_log=None, shutdown_timeout=_STOPS_WITHIN)
        self._session: aiohttp.ClientSession | None = None

    async def start(self) -> None:
        await self._local.start(self.deliveries.receive_frame, self.record.take)
        await self._runner.setup()
        await web.SockSite(self._runner, self._listening).start()

    async def stop(self) -> None:
        await self.sockets.close()
        await self._runner.cleanup()
        if self._session is not None:
            await self._session.close()
        try:
            await self.deliveries.close()
        finally:
            await self._local.stop()

    def deliver_to(self, url: str) -> SignedHttp:
        """From now on, payloads come as signed requests to this address of the app."""
        if self._session is None:
            self._session = aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=30))
        route = SignedHttp(url, self._session)
        self.deliveries.route = route
        return route

    def fault(self, method: str, fault: Fault, times: int = 1) -> None:
        """The next so many calls of the method (or of any `response_url`) go wrong like this."""
        self.installation.faults.script(method, fault, times)

    def mix_faults(self, seed: int, mixture: Mapping[Fault, float], methods: Collection[str]) -> None:
        """From now on calls of these methods go wrong by chance, each fault with its probability."""
        self.installation.faults.mix(seed, mixture, methods)

    async def until(self, condition: Callable[[], T | None], within: float = 30.0) -> T:
        """What `condition` answers as soon as that is true. AssertionError after the deadline."""
        return await self.record.until(condition, within)

    async def create_channel(self, name: str, *members: str) -> Channel:
        """A public channel that is not in the workspace's description, with the app in it."""
        created = (await self._local.call_method("conversations.create", {"name": name}))["channel"]
        channel = Channel(created["id"], name, members)
        self.installation.change(channel)
        return channel

    async def api(self, method: str, **args: object) -> Json:
        """A method of the local Slack itself, past all checks and unrecorded: for a look from behind."""
        return await self._local.call_method(method, dict(args))


@asynccontextmanager
async def attach_rig(slack: LocalSlack, port: int = 0) -> AsyncIterator[SlackRig]:
    """A rig in front of a local Slack that runs already, which is wiped clean first. `port`: 0 for any."""
    with socket.create_server(("127.0.0.1", port)) as listening:
        rig = SlackRig(slack, listening)
        await rig.start()
        try:
            yield rig
        finally:
            await rig.stop()


@asynccontextmanager
async def run_slack_rig(workspace: Workspace = WORKSPACE, port: int = 0) -> AsyncIterator[SlackRig]:
    """A rig with a local Slack of its own. Raises NoSlack where there can be none; its message says why."""
    running = local_slack(workspace)
    slack = await asyncio.to_thread(running.__enter__)
    try:
        async with attach_rig(slack, port) as rig:
            yield rig
    finally:
        await asyncio.to_thread(running.__exit__, None, None, None)
