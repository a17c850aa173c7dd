"""Slack's side of Socket Mode: sockets by ticket, each envelope to one of them in turn, and what goes wrong there."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from itertools import count
from typing import Final, Literal, TypeAlias

from aiohttp import WSMsgType, web
from rigs.slack.envelopes import Ack, Envelope, EnvelopeKind
from rigs.slack.workspace import APP, Json

Reason: TypeAlias = Literal["warning", "refresh_requested", "link_disabled", "too_many_websockets"]

MAX_SOCKETS: Final = 10
_CLOSES_WITHIN: Final = 1.0


@dataclass(slots=True, eq=False)
class SocketLink:
    """One socket of the app. `deaf`: half open, nothing is heard on it any more. `mute`: alive, but gets nothing."""

    number: int
    socket: web.WebSocketResponse
    request: web.Request
    accepting: bool = True
    deaf: bool = False
    mute: bool = False
    delivered: int = 0

    def cut(self) -> None:
        """As a cable would be: no goodbye."""
        if self.request.transport is not None:
            self.request.transport.abort()


class SocketMode:
    """A route by sockets. `on`: as the app's settings say."""

    def __init__(self) -> None:
        self.on = True
        self.refuse_handshakes = 0
        """So many handshakes to come are answered with 503."""
        self.stall_handshakes = 0
        """So many handshakes to come are never answered."""
        self.opened_count = 0
        """How many sockets there have been."""
        self._links: list[SocketLink] = []
        self._tickets: set[str] = set()
        self._numbers = count(1)
        self._turn = 0
        self._acks: dict[str, list[asyncio.Future[Ack]]] = {}
        self._changed = asyncio.Event()
        self._stalled: set[asyncio.Event] = set()
        self._closing: set[asyncio.Task[None]] = set()

    @property
    def links(self) -> tuple[SocketLink, ...]:
        """The sockets that are open, oldest first."""
        return tuple(self._links)

    def issue_ticket(self) -> str:
        """For one handshake."""
        ticket = f"ticket-{next(self._numbers)}"
        self._tickets.add(ticket)
        return ticket

    async def deliver(self, envelope: Envelope) -> Ack | None:
        accepting = [link for link in self._links if link.accepting]
        if not accepting:
            return None
        link = accepting[self._turn % len(accepting)]
        self._turn += 1
        acked: asyncio.Future[Ack] = asyncio.get_running_loop().create_future()
        self._acks.setdefault(envelope.id, []).append(acked)
        try:
            if not (link.deaf or link.mute):
                link.delivered += 1
                with suppress(ConnectionError):
                    await link.socket.send_str(json.dumps(_build_frame(envelope)))
            return await acked
        finally:
            self._forget(envelope.id, acked)

    async def ready(self) -> None:
        while not any(link.accepting for link in self._links):
            self._changed.clear()
            await self._changed.wait()

    async def wait_until_open(self, sockets: int, within: float = 10.0) -> None:
        """Wait until there are so many that take envelopes. Raises TimeoutError."""
        async with asyncio.timeout(within):
            while sum(link.accepting for link in self._links) < sockets:
                self._changed.clear()
                await self._changed.wait()

    async def disconnect(self, reason: Reason, links: Iterable[SocketLink] | None = None, grace: float = 0.5) -> None:
        """Tell the app to leave these sockets (or all of them).

        After a `warning` they go on; otherwise they get nothing new, and are closed after `grace` seconds.
        """
        for link in self.links if links is None else tuple(links):
            if reason != "warning":
                link.accepting = False
            frame = {"type": "disconnect", "reason": reason, "debug_info": {"host": "rig"}}
            with suppress(ConnectionError):
                await link.socket.send_str(json.dumps(frame))
            if reason != "warning":
                closing = asyncio.ensure_future(self._close_after(link, grace))
                self._closing.add(closing)
                closing.add_done_callback(self._closing.discard)

    def cut(self, links: Iterable[SocketLink] | None = None) -> int:
        """Cut these sockets (or all of them); how many that were."""
        targets = self.links if links is None else tuple(links)
        for link in targets:
            link.accepting = False
            link.cut()
        return len(targets)

    async def close(self) -> None:
        """Close everything: the rig ends."""
        for stalled in self._stalled:
            stalled.set()
        for closing in self._closing:
            closing.cancel()
        await asyncio.gather(*(self._close_after(link, 0) for link in self.links))

    async def handle(self, request: web.Request) -> web.StreamResponse:
        """GET /link: the handshake, and then the socket's whole life."""
        ticket = request.query.get("ticket", "")
        if ticket not in self._tickets:
            return web.Response(status=400, text="the ticket is spent")
        self._tickets.discard(ticket)
        if self.stall_handshakes:
            self.stall_handshakes -= 1
            stalled = asyncio.Event()
            self._stalled.add(stalled)
            await stalled.wait()
            return web.Response(status=503)
        if self.refuse_handshakes:
            self.refuse_handshakes -= 1
            return web.Response(status=503)
        socket = web.WebSocketResponse(autoping=False, timeout=_CLOSES_WITHIN)
        await socket.prepare(request)
        self.opened_count += 1
        link = SocketLink(self.opened_count, socket, request)
        await self._send_hello(link)
        self._links.append(link)
        self._changed.set()
        try:
            await self._listen(link)
        finally:
            self._links.remove(link)
        return socket

    async def _send_hello(self, link: SocketLink) -> None:
        hello = {
            "type": "hello",
            "num_connections": len(self._links) + 1,
            "connection_info": {"app_id": APP},
            "debug_info": {"host": "rig", "approximate_connection_time": 18060},
        }
        await link.socket.send_str(json.dumps(hello))
        if not self.on:
            await self.disconnect("link_disabled", (link,))
        elif len(self._links) >= MAX_SOCKETS:
            await self.disconnect("too_many_websockets", (link,))

    async def _listen(self, link: SocketLink) -> None:
        async for message in link.socket:
            if link.deaf:
                continue
            if message.type is WSMsgType.PING:
                await link.socket.pong(message.data)
            elif message.type is WSMsgType.TEXT:
                frame = json.loads(message.data)
                waiting = self._acks.get(frame.get("envelope_id", ""), [])
                acked = next((ack for ack in waiting if not ack.done()), None)
                if acked is not None:
                    acked.set_result(Ack(frame.get("payload") or {}))

    async def _close_after(self, link: SocketLink, seconds: float) -> None:
        await asyncio.sleep(seconds)
        with suppress(ConnectionError, TimeoutError):
            async with asyncio.timeout(_CLOSES_WITHIN):
                await link.socket.close()

    def _forget(self, envelope: str, acked: asyncio.Future[Ack]) -> None:
        waiting = self._acks[envelope]
        waiting.remove(acked)
        if not waiting:
            del self._acks[envelope]


def _build_frame(envelope: Envelope) -> Json:
    frame: Json = {
        "envelope_id": envelope.id,
        "type": envelope.kind.value,
        "payload": envelope.payload,
        "accepts_response_payload": envelope.kind is not EnvelopeKind.EVENT,
    }
    if envelope.kind is EnvelopeKind.EVENT:
        frame["retry_attempt"] = envelope.retry.attempt if envelope.retry else 0
        frame["retry_reason"] = envelope.retry.reason if envelope.retry else ""
    return frame
