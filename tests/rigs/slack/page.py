"""What of the local Slack may be reached through the rig besides methods: its web page, files, and response URLs."""

from __future__ import annotations

import asyncio
import json
from contextlib import suppress
from typing import Final

import aiohttp
from aiohttp import WSMsgType, web
from rigs.slack.drawable import make_drawable
from rigs.slack.faults import Fault, make_fault_response
from rigs.slack.local import LocalSlackClient
from rigs.slack.message_methods import check_content
from rigs.slack.refusal import SlackRefusal
from rigs.slack.state import SlackState
from rigs.slack.workspace import Json

RESPONSE_URL: Final = "response_url"
"""What all response URLs are called where a fault is asked for."""
DOWNLOAD: Final = "download"
"""What the addresses of files are called where a fault is asked for."""

_REQUEST_HEADERS: Final = ("authorization", "content-type")
_RESPONSE_HEADERS: Final = ("content-disposition", "content-type")
_MAX_MESSAGE_BYTES: Final = 64 * 1024 * 1024


class Page:
    """The handlers; `base` is the rig's own address, which goes out in the place of the local Slack's."""

    def __init__(self, slack: SlackState, local: LocalSlackClient, base: str) -> None:
        self._slack, self._local, self._base = slack, local, base

    def add_to(self, application: web.Application) -> None:
        application.router.add_post("/_hooks/response/{ticket}", self.respond)
        application.router.add_post("/upload/v1/{ticket}", self.upload)
        application.router.add_get("/ui", self.relay_websocket)
        application.router.add_get("/{path:(?!_|api/|upload/).*}", self.show)

    async def show(self, request: web.Request) -> web.StreamResponse:
        """The page and what it holds, and files with their token."""
        if "Authorization" in request.headers and (answer := await self._intercept_download(request)) is not None:
            return answer
        return await self._forward(request, await request.read())

    async def _intercept_download(self, request: web.Request) -> web.StreamResponse | None:
        """A file's address redirects: within Slack, or without the scope to the login page."""
        installation = self._slack.installation
        if "files:read" not in installation.scopes:
            return web.Response(status=302, headers={"Location": f"{self._base}/?redir={request.raw_path}"})
        hops = int(request.query.get("hops", 0))
        if hops < installation.file_redirects:
            return web.Response(status=302, headers={"Location": str(request.rel_url.update_query(hops=hops + 1))})
        fault = installation.faults.next(DOWNLOAD) or Fault()
        await asyncio.sleep(fault.delay)
        return make_fault_response(request, fault) if fault.alters_response else None

    async def relay_websocket(self, request: web.Request) -> web.StreamResponse:
        """The line that keeps the page up to date, and on which its clicks come."""
        outer = web.WebSocketResponse(max_msg_size=_MAX_MESSAGE_BYTES)
        await outer.prepare(request)
        async with self._local.session.ws_connect("/ui", max_msg_size=_MAX_MESSAGE_BYTES) as inner:
            up = asyncio.ensure_future(_pipe(outer, inner))
            down = asyncio.ensure_future(self._relay_frames(inner, outer))
            await asyncio.wait((up, down), return_when=asyncio.FIRST_COMPLETED)
            for side in (up, down):
                side.cancel()
            await asyncio.gather(up, down, return_exceptions=True)
        return outer

    async def upload(self, request: web.Request) -> web.StreamResponse:
        """The bytes of a file, to the address that files.getUploadURLExternal gave."""
        data = await request.read()
        answer = await self._forward(request, data)
        if answer.status == 200:
            self._slack.record.uploaded(request.match_info["ticket"], data)
        return answer

    async def respond(self, request: web.Request) -> web.StreamResponse:
        """A response URL: five uses in thirty minutes, for the person alone where nothing else is said."""
        try:
            body = json.loads(await request.read())
        except json.JSONDecodeError:
            return web.Response(status=400, text="invalid_payload")
        self._slack.record.other_payloads.append(json.dumps(body, ensure_ascii=False))
        fault = self._slack.installation.faults.next(RESPONSE_URL) or Fault()
        await asyncio.sleep(fault.delay)
        if fault.skips_effect:
            return make_fault_response(request, fault)
        answer = await self._forward_response(request.match_info["ticket"], body)
        return make_fault_response(request, fault) if fault.alters_response else answer

    async def _forward_response(self, ticket: str, body: Json) -> web.Response:
        if error := self._slack.tickets.respond(ticket):
            return web.json_response({"ok": False, "error": error}, status=404)
        if not body.get("delete_original"):
            try:
                check_content(self._slack, body, private=body.get("response_type") != "in_channel")
            except SlackRefusal as refusal:
                return web.Response(status=500 if refusal.error == "internal_error" else 400, text=refusal.error)
        body.setdefault("response_type", "ephemeral")
        async with self._local.session.post(f"/_hooks/response/{ticket}", json=body) as answer:
            return web.Response(status=answer.status, text="ok")

    async def _forward(self, request: web.Request, body: bytes) -> web.Response:
        headers = {name: value for name, value in request.headers.items() if name.lower() in _REQUEST_HEADERS}
        async with self._local.session.request(
            request.method, request.path_qs, headers=headers, data=body or None
        ) as answer:
            response_headers = {
                name: value for name, value in answer.headers.items() if name.lower() in _RESPONSE_HEADERS
            }
            return web.Response(status=answer.status, body=await answer.read(), headers=response_headers)

    async def _relay_frames(self, inner: aiohttp.ClientWebSocketResponse, outer: web.WebSocketResponse) -> None:
        async for message in inner:
            if message.type is WSMsgType.TEXT:
                frame = make_drawable(json.loads(message.data))
                await outer.send_str(json.dumps(frame).replace(self._local.base, self._base))


async def _pipe(outer: web.WebSocketResponse, inner: aiohttp.ClientWebSocketResponse) -> None:
    with suppress(ConnectionError):
        async for message in outer:
            if message.type is WSMsgType.TEXT:
                await inner.send_str(message.data)
