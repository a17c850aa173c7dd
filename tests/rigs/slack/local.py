"""A client for the local Slack's Unix socket: API methods, user actions, envelopes, and what it shows."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Final

import aiohttp
from aiohttp import ClientWebSocketResponse, WSMsgType
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN, Json
from yarl import URL

_TIMEOUT: Final = aiohttp.ClientTimeout(total=30)
_LOG_LINE_PREFIX: Final = '{"t":"log"'
_CONNECTIONS: Final = 64
"""At once; the rest waits. The other end of the socket has so many files open as well, and twice."""
_MAX_MESSAGE_BYTES: Final = 64 * 1024 * 1024


class LocalSlackClient:
    """Connected between `start` and `stop`. `base` is the address that it believes to have."""

    def __init__(self, socket_path: Path) -> None:
        self.base = ""
        self._socket_path = socket_path
        self._tasks: list[asyncio.Task[None]] = []

    async def start(self, on_envelope: Callable[[Json], Awaitable[None]], on_frame: Callable[[Json], None]) -> None:
        """Wipe it clean, and listen: to its deliveries as an app, to what it shows as a page."""
        connector = aiohttp.UnixConnector(str(self._socket_path), limit=_CONNECTIONS)
        self.session = aiohttp.ClientSession(
            "http://slack", connector=connector, timeout=_TIMEOUT, auto_decompress=False
        )
        async with self.session.post("/_control/reset") as reset:
            reset.raise_for_status()
        url = URL((await self.call_method("apps.connections.open", {}, APP_TOKEN))["url"])
        self.base = f"http://{url.host}:{url.port}"
        self._intake = await self.session.ws_connect(url.path, max_msg_size=_MAX_MESSAGE_BYTES)
        self._page = await self.session.ws_connect("/ui", max_msg_size=_MAX_MESSAGE_BYTES)
        self._tasks = [
            asyncio.create_task(_read_envelopes(self._intake, on_envelope)),
            asyncio.create_task(_read_page_frames(self._page, on_frame)),
        ]

    async def stop(self) -> None:
        for task in self._tasks:
            task.cancel()
        ended = await asyncio.gather(*self._tasks, return_exceptions=True)
        await self._intake.close()
        await self._page.close()
        await self.session.close()
        for error in ended:
            if isinstance(error, Exception):
                raise error

    async def call_method(self, method: str, args: Json, token: str = BOT_TOKEN) -> Json:
        """A method of its Web API."""
        async with self.session.post(
            f"/api/{method}", json=args, headers={"Authorization": f"Bearer {token}"}
        ) as response:
            answer: Json = await response.json(content_type=None)
        return answer

    async def act(self, action_type: str, **details: object) -> None:
        """Do on its page what a person does there."""
        await self._page.send_str(json.dumps({"t": action_type, **details}))

    async def acknowledge(self, envelope: str, payload: Json) -> None:
        await self._intake.send_str(json.dumps({"envelope_id": envelope, **({"payload": payload} if payload else {})}))


async def _read_envelopes(socket: ClientWebSocketResponse, on_envelope: Callable[[Json], Awaitable[None]]) -> None:
    async for message in socket:
        if message.type is WSMsgType.TEXT:
            frame = json.loads(message.data)
            if "envelope_id" in frame:
                await on_envelope(frame)


async def _read_page_frames(socket: ClientWebSocketResponse, on_frame: Callable[[Json], None]) -> None:
    async for message in socket:
        if message.type is WSMsgType.TEXT and not message.data.startswith(_LOG_LINE_PREFIX):
            on_frame(json.loads(message.data))
