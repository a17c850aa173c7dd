"""The plainest app that Slack could have: it acknowledges what comes and remembers it. The rig's own tests use it."""

from __future__ import annotations

import asyncio
import json
from typing import Self

import aiohttp
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN, Json


class PlainApp:
    """`frames` are all that its sockets got, `silent` makes it acknowledge nothing, `reply` is its acknowledgement."""

    def __init__(self, api_url: str) -> None:
        self.frames: list[Json] = []
        self.silent = False
        self.reply: Json = {}
        self._api_url = api_url
        self._readers: list[asyncio.Task[None]] = []
        self._sockets: list[aiohttp.ClientWebSocketResponse] = []

    async def __aenter__(self) -> Self:
        self._session = aiohttp.ClientSession()
        return self

    async def __aexit__(self, *_: object) -> None:
        for reader in self._readers:
            reader.cancel()
        await asyncio.gather(*self._readers, return_exceptions=True)
        for socket in self._sockets:
            await socket.close()
        await self._session.close()

    @property
    def envelopes(self) -> list[Json]:
        return [frame for frame in self.frames if "envelope_id" in frame]

    async def call_method(self, method: str, token: str = BOT_TOKEN, /, **args: object) -> Json:
        """A method; whatever status the answer has. Raises aiohttp.ClientError where there is no answer."""
        answer, _, _ = await self.call_with_status(method, token, **args)
        return answer

    async def call_with_status(self, method: str, token: str = BOT_TOKEN, /, **args: object) -> tuple[Json, int, str]:
        """The answer, its status, and how long one is to wait (Retry-After)."""
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        async with self._session.post(self._api_url + method, json=args, headers=headers) as response:
            text = await response.text()
            answer: Json = json.loads(text) if text.startswith("{") else {}
            return answer, response.status, response.headers.get("Retry-After", "")

    async def post(self, channel: str, text: str, **args: object) -> str:
        """The ts of the new message."""
        answer = await self.call_method("chat.postMessage", channel=channel, text=text, **args)
        assert answer["ok"], answer
        return str(answer["ts"])

    async def respond(self, url: str, **body: object) -> int:
        """Post to a response URL; the status."""
        async with self._session.post(url, json=body) as response:
            return response.status

    async def upload(self, name: str, data: bytes, **share: object) -> Json:
        """A file, the three steps of it; the answer of the last."""
        place = await self.call_method("files.getUploadURLExternal", filename=name, length=len(data))
        async with self._session.post(place["upload_url"], data=data) as response:
            response.raise_for_status()
        return await self.call_method("files.completeUploadExternal", files=[{"id": place["file_id"]}], **share)

    async def connect(self) -> None:
        """One more socket; it stands when this is done. Raises aiohttp.ClientError."""
        url = (await self.call_method("apps.connections.open", APP_TOKEN))["url"]
        socket = await self._session.ws_connect(url)
        self._sockets.append(socket)
        self.frames.append(await socket.receive_json())
        self._readers.append(asyncio.create_task(self._read(socket)))

    async def _read(self, socket: aiohttp.ClientWebSocketResponse) -> None:
        async for message in socket:
            frame = json.loads(message.data)
            self.frames.append(frame)
            if "envelope_id" in frame and not self.silent:
                payload = {"payload": self.reply} if self.reply and frame["accepts_response_payload"] else {}
                await socket.send_str(json.dumps({"envelope_id": frame["envelope_id"], **payload}))
