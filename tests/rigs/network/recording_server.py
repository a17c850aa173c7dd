"""A server that records every request and gives scripted answers, for tests of the protocol and its faults."""

import asyncio
import json
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from aiohttp import web
from multidict import CIMultiDictProxy
from rigs.fakes.clock import FakeClock

from bot.core.cluster import NamespaceScope
from bot.core.people import Identity, KubeconfigUser
from bot.demo.listening import Listener
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import Kubeconfig
from bot.kube.reader import ClusterReader

Handler = Callable[[web.BaseRequest], Awaitable[web.StreamResponse]]


@dataclass(frozen=True)
class RecordedRequest:
    """One request as it came over the wire."""

    method: str
    path: str
    query: dict[str, str]
    headers: CIMultiDictProxy[str]
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)


def make_status(code: int, reason: str = "", message: str = "", **details: Any) -> web.Response:
    """A metav1.Status as the API server sends it."""
    body = {"kind": "Status", "status": "Failure", "code": code, "reason": reason, "message": message}
    return web.json_response({**body, "details": details} if details else body, status=code)


def stream_lines(*lines: bytes, then: Callable[[web.BaseRequest], Awaitable[None]] | None = None) -> Handler:
    """A stream of these lines, which ends after `then`."""

    async def answer(request: web.BaseRequest) -> web.StreamResponse:
        response = web.StreamResponse()
        await response.prepare(request)
        for line in lines:
            await response.write(line)
        if then:
            await then(request)
        return response

    return answer


async def reset_connection(request: web.BaseRequest) -> None:
    """Break the connection."""
    await asyncio.sleep(0.02)  # lets the lines before it out of the buffers
    assert request.transport is not None
    request.transport.abort()


async def stay_silent(_: web.BaseRequest) -> None:
    """Leave the line open and say nothing, for longer than any test waits."""
    await asyncio.sleep(5)


@dataclass
class RecordingServer:
    """The server. `answer` is called for each request that has no entry in `routes` (path → answer)."""

    clock: FakeClock = field(default_factory=FakeClock)
    received: list[RecordedRequest] = field(default_factory=list)
    routes: dict[str, Handler] = field(default_factory=dict)
    url: str = ""

    async def answer(self, request: web.BaseRequest) -> web.StreamResponse:
        return make_status(404, "", "404 page not found")

    def serve(self, path: str, body: Any, code: int = 200) -> None:
        """Answer a path with JSON, always."""

        async def fixed(_: web.BaseRequest) -> web.StreamResponse:
            return web.json_response(body, status=code)

        self.routes[path] = fixed

    def refuse(self, path: str, code: int, reason: str = "", message: str = "", **details: Any) -> None:
        """Answer a path with a Status, always."""

        async def fixed(_: web.BaseRequest) -> web.StreamResponse:
            return make_status(code, reason, message, **details)

        self.routes[path] = fixed

    def script(self, path: str, *answers: Handler) -> None:
        """Answer a path with one after the other; the last again and again."""
        left = list(answers)

        async def next_one(request: web.BaseRequest) -> web.StreamResponse:
            return await (left.pop(0) if len(left) > 1 else left[0])(request)

        self.routes[path] = next_one

    async def handle(self, request: web.BaseRequest) -> web.StreamResponse:
        body = await request.read()
        self.received.append(
            RecordedRequest(request.method, request.rel_url.raw_path, dict(request.query), request.headers, body)
        )
        return await self.routes.get(request.path, self.answer)(request)

    @asynccontextmanager
    async def listen(self, *, tls: ssl.SSLContext | None = None, port: int = 0) -> AsyncIterator["RecordingServer"]:
        runner = web.ServerRunner(web.Server(self.handle), shutdown_timeout=0.1)
        await runner.setup()
        listener = Listener(runner, port=port, tls=tls)
        await listener.start()
        self.url = listener.url
        try:
            yield self
        finally:
            await listener.stop()

    @asynccontextmanager
    async def connect(self, folder: Path, *, deadline: float = 5.0) -> AsyncIterator[KubeClusters]:
        """Our client for this server, as the cluster `prod`."""
        async with connect_by_kubeconfig(
            write_config(folder / "config", self.url), self.clock, deadline=deadline
        ) as clusters:
            yield clusters


@asynccontextmanager
async def connect_by_kubeconfig(
    config: Path, clock: FakeClock, *, deadline: float = 5.0
) -> AsyncIterator[KubeClusters]:
    """Our connection by a kubeconfig's current context, as the cluster `prod`."""
    options = ConnectionOptions(clock, lambda: 0.0, agent="steersman/test", deadline=deadline)
    clusters = await connect({"prod": Kubeconfig(str(config))}, options)
    try:
        yield clusters
    finally:
        await clusters.close()


def write_config(
    path: Path,
    server: str,
    *,
    user: dict[str, Any] | None = None,
    cluster: dict[str, Any] | None = None,
    context: dict[str, Any] | None = None,
) -> Path:
    """A kubeconfig with the one context `prod`; the parts may be given."""
    path.write_text(
        yaml.safe_dump(
            {
                "apiVersion": "v1",
                "kind": "Config",
                "current-context": "prod",
                "contexts": [{"name": "prod", "context": context or {"cluster": "here", "user": "bot"}}],
                "clusters": [{"name": "here", "cluster": {"server": server, **(cluster or {})}}],
                "users": [{"name": "bot", "user": {"token": "sesame"} if user is None else user}],
            }
        )
    )
    return path


def make_reader(clusters: KubeClusters, identity: Identity | None = None, *patterns: str) -> ClusterReader:
    """A reader of `prod`, by default as the kubeconfig's user who may see all."""
    return clusters.get_reader("prod", identity or KubeconfigUser(), NamespaceScope(patterns or ("*",)))
