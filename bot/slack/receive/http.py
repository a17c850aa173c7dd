"""HTTP mode: Slack's signed requests, all to one address. Nothing of a request is read before its signature is judged.

Every refusal is the same 401, and no line of a log holds a header or a body: aiohttp's own loggers are not used.
"""

import asyncio
import json
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final
from urllib.parse import parse_qsl

from aiohttp import web

from bot.core.clock import Clock
from bot.core.errors import Unavailable
from bot.core.json_values import Json, JsonValue
from bot.slack.metrics import SlackMetrics
from bot.slack.receive.listeners import Listeners
from bot.slack.receive.signature import Verifier

PATH: Final = "/slack/events"
"""For commands, interactivity and events alike."""

_MAX_BODY_BYTES: Final = 1024**2  # bytes of a body
_READ_TIMEOUT: Final = 10.0
_SHUTDOWN_TIMEOUT: Final = 2.5
_TIMESTAMP_HEADER: Final = "X-Slack-Request-Timestamp"
_SIGNATURE_HEADER: Final = "X-Slack-Signature"
_FORM_CONTENT_TYPE: Final = "application/x-www-form-urlencoded"


class SignedRequestHandler:
    """Answers POST requests that Slack signed."""

    def __init__(self, listeners: Listeners, verifier: Verifier, clock: Clock, metrics: SlackMetrics) -> None:
        self._listeners = listeners
        self._verifier = verifier
        self._clock = clock
        self._metrics = metrics

    async def handle(self, request: web.Request) -> web.Response:
        body = await _read_body(request)
        timestamps, signatures = (
            request.headers.getall(_TIMESTAMP_HEADER, []),
            request.headers.getall(_SIGNATURE_HEADER, []),
        )
        if body is None or not self._verifier.is_valid(timestamps, signatures, body, self._clock.now()):
            self._metrics.refused_signatures.inc()
            return web.Response(status=401, text="unauthorized")
        payload = _parse_payload(request.content_type, body)
        acknowledgement = await self._listeners.receive(payload) if payload else None
        if acknowledgement is None:
            return web.Response(status=200)
        return web.Response(text=json.dumps(acknowledgement), content_type="application/json")


@asynccontextmanager
async def serve_http(handler: SignedRequestHandler, host: str, port: int) -> AsyncIterator[str]:
    """Listen during the block, and yield the address. Requests in flight at the exit are answered.

    Raises Unavailable if the port cannot be bound.
    """
    app = web.Application(client_max_size=_MAX_BODY_BYTES)
    app.router.add_post(PATH, handler.handle)
    silent_logger = logging.getLogger("steersman.http")  # what aiohttp would say of a bad request repeats the request
    silent_logger.setLevel(logging.CRITICAL + 1)
    runner = web.AppRunner(app, access_log=None, logger=silent_logger, shutdown_timeout=_SHUTDOWN_TIMEOUT)
    await runner.setup()
    try:
        try:
            await web.TCPSite(runner, host, port).start()
        except OSError as error:
            raise Unavailable(
                f"Port {port} of {host} cannot be listened on: {error.strerror}.",
                hint="Another program may be using it; set STEERSMAN_HTTP_PORT to another port.",
            ) from error
        address = runner.addresses[0]
        yield f"http://{address[0]}:{address[1]}{PATH}"
    finally:
        await runner.cleanup()


async def _read_body(request: web.Request) -> bytes | None:
    """The body as it came; None for one that is too large, too slow or broken."""
    try:
        async with asyncio.timeout(_READ_TIMEOUT):
            return await request.read()
    except (web.HTTPException, TimeoutError, OSError, ValueError):
        return None


def _parse_payload(content_type: str, body: bytes) -> Json:
    """Parse the payload of a signed body; {} if it is malformed.

    Not read by Bolt, which loses a command whose text has the word "payload" in it (1.31).
    """
    try:
        if content_type == "application/json":
            return _parse_json_object(body.decode())
        if content_type == _FORM_CONTENT_TYPE:
            fields = dict(parse_qsl(body.decode(), keep_blank_values=True, max_num_fields=100))
            return _parse_json_object(fields["payload"]) if "payload" in fields else fields
    except (ValueError, RecursionError):
        pass
    return {}


def _parse_json_object(text: str) -> Json:
    """Parse a JSON object. Raises ValueError for anything else."""
    parsed: JsonValue = json.loads(text)
    if not isinstance(parsed, dict):
        raise ValueError("no object")  # noqa: TRY004 - one kind of error for a body that cannot be read
    return parsed
