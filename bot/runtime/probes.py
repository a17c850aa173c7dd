"""The state of the bot for its operators: `/healthz`, `/readyz` and `/metrics` on a port of their own.

They tell nothing confidential: alive or not, what is missing in a word, and counts.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Final

import aiohttp
from aiohttp import web
from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, generate_latest

from bot.core.errors import Unavailable

_CHECK_TIMEOUT_SECONDS: Final = 2.0  # seconds for all checks
_SHUTDOWN_SECONDS: Final = 1.0
_ALIVE: Final = "alive\n"


@dataclass(slots=True)
class Readiness:
    """Whether the bot can serve. A non-empty `not_ready_reason` is a reason why it cannot, and overrides the checks.

    `list_unreachable` names what is unreachable without making the bot unready.
    """

    not_ready_reason: str = "starting"
    checks: Mapping[str, Callable[[], Awaitable[bool]]] = field(default_factory=dict)
    list_unreachable: Callable[[], Sequence[str]] = tuple

    async def list_failures(self) -> tuple[str, ...]:
        """Return the reasons why the bot is not ready."""
        if self.not_ready_reason:
            return (self.not_ready_reason,)
        try:
            async with asyncio.timeout(_CHECK_TIMEOUT_SECONDS):
                results = await asyncio.gather(*(check() for check in self.checks.values()))
        except TimeoutError:
            return ("no answer in time",)
        return tuple(name for name, passed in zip(self.checks, results, strict=True) if not passed)


async def is_bot_listening(host: str, port: int) -> bool:
    """Return whether a Steersman serves its probes there."""
    local = "127.0.0.1" if host in ("", "0.0.0.0") else host  # noqa: S104 - to connect to, not to listen on
    try:
        async with (
            aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_CHECK_TIMEOUT_SECONDS)) as session,
            session.get(f"http://{local}:{port}/healthz") as response,
        ):
            return await response.text() == _ALIVE
    except (aiohttp.ClientError, TimeoutError, ValueError):
        return False


@asynccontextmanager
async def serve_probes(host: str, port: int, readiness: Readiness, registry: CollectorRegistry) -> AsyncIterator[str]:
    """Serve the probes during the block, and yield their address. Raises Unavailable if the port cannot be bound."""

    async def handle_healthz(_request: web.Request) -> web.Response:
        return web.Response(text=_ALIVE)  # a responsive event loop counts as healthy

    async def handle_readyz(_request: web.Request) -> web.Response:
        if failures := await readiness.list_failures():
            return web.Response(text=f"not ready: {', '.join(failures)}\n", status=503)
        unreachable = ", ".join(readiness.list_unreachable())
        return web.Response(text=f"ready, but not reachable: {unreachable}\n" if unreachable else "ready\n")

    async def handle_metrics(_request: web.Request) -> web.Response:
        return web.Response(body=generate_latest(registry), headers={"Content-Type": CONTENT_TYPE_LATEST})

    app = web.Application()
    app.add_routes(
        [web.get("/healthz", handle_healthz), web.get("/readyz", handle_readyz), web.get("/metrics", handle_metrics)]
    )
    runner = web.AppRunner(app, access_log=None, shutdown_timeout=_SHUTDOWN_SECONDS)
    await runner.setup()
    try:
        try:
            await web.TCPSite(runner, host, port).start()
        except OSError as error:
            raise Unavailable(
                f"Port {port} of {host} cannot be listened on: {error.strerror}.",
                hint="Another program may be using it; set STEERSMAN_HEALTH_PORT to another port.",
            ) from error
        address = runner.addresses[0]
        yield f"http://{address[0]}:{address[1]}"
    finally:
        await runner.cleanup()
