"""A reverse proxy over TLS in front of an embedded cluster, which can refuse, hang, lie, cut and delay.

It keeps its address while the API server behind it is restarted, as a load balancer would.
"""

import asyncio
import json
import ssl
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Self, TypeAlias

import aiohttp
from aiohttp import web
from multidict import CIMultiDict
from yarl import URL

from bot.demo.certificates import issue_authority
from bot.demo.listening import Listener
from bot.demo.objects import Json
from bot.demo.server import EmbeddedCluster

_HOP_HEADERS = frozenset({"connection", "content-length", "date", "host", "server", "transfer-encoding"})


@lru_cache(maxsize=4)
def _make_tls_context(authority: str) -> ssl.SSLContext:
    """One context for all calls: with a new one, aiohttp opens a new connection."""
    return ssl.create_default_context(cadata=authority)


@dataclass(frozen=True)
class ProxiedCall:
    """One request as it passes by."""

    method: str
    path: str
    query: Mapping[str, str]
    headers: Mapping[str, str]
    body: bytes

    @property
    def json(self) -> Json:
        body: Json = json.loads(self.body)
        return body


@dataclass(frozen=True)
class InterceptedCall:
    """A call in flight, as a fault receives it."""

    request: web.Request
    proxied_call: ProxiedCall
    cluster: EmbeddedCluster
    upstream: aiohttp.ClientSession

    async def forward(self) -> web.StreamResponse:
        """Let it be carried out and answered."""
        async with self.send_upstream() as answer:
            response = web.StreamResponse(status=answer.status)
            for name, value in answer.headers.items():
                if name.lower() not in _HOP_HEADERS:
                    response.headers.add(name, value)
            await response.prepare(self.request)
            async for chunk in answer.content.iter_any():
                await response.write(chunk)
            await response.write_eof()
            return response

    async def forward_and_drop_response(self) -> None:
        """Let it be carried out, and lose the answer."""
        async with self.send_upstream() as answer:
            await answer.read()

    def cut(self) -> web.StreamResponse:
        if self.request.transport is not None:
            self.request.transport.abort()
        return web.Response()

    def send_upstream(self) -> "aiohttp.client._RequestContextManager":
        headers = CIMultiDict(
            (name, value) for name, value in self.request.headers.items() if name.lower() not in _HOP_HEADERS
        )
        tls = _make_tls_context(self.cluster.ca_pem)
        url = URL(self.cluster.url + self.request.path_qs, encoded=True)
        return self.upstream.request(
            self.proxied_call.method, url, headers=headers, data=self.proxied_call.body, ssl=tls
        )


CallFilter: TypeAlias = Callable[[ProxiedCall], bool]
Fault: TypeAlias = Callable[[InterceptedCall], Awaitable[web.StreamResponse]]


@dataclass
class _Injection:
    when: CallFilter
    fault: Fault
    left: int | None


@dataclass
class FaultyProxy:
    """An async context manager: it serves from enter to exit. `calls` are those that came by, `url` where it is."""

    cluster: EmbeddedCluster
    url: str = ""
    ca_pem: str = ""
    calls: list[ProxiedCall] = field(default_factory=list)
    _injections: list[_Injection] = field(default_factory=list)
    _listener: Listener | None = None
    _port: int = 0

    async def __aenter__(self) -> Self:
        authority = issue_authority("weather", self.cluster.store.now)
        self._tls, self.ca_pem = authority.context, authority.ca_pem
        self._upstream = aiohttp.ClientSession(auto_decompress=False)
        await self.up()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.down()
        await self._upstream.close()

    async def up(self) -> None:
        """Listen, on the same port as before."""
        application = web.Application(client_max_size=4 * 1024 * 1024)
        application.router.add_route("*", "/{path:.*}", self._handle)
        runner = web.AppRunner(application, access_log=None, handler_cancellation=True, shutdown_timeout=0.01)
        await runner.setup()
        self._listener = Listener(runner, port=self._port, tls=self._tls)
        await self._listener.start()
        self._port, self.url = self._listener.port, self._listener.url

    async def down(self) -> None:
        """Refuse connections, and cut those that stand."""
        if self._listener is not None:
            listener, self._listener = self._listener, None
            await listener.stop()

    async def restart_cluster(self) -> None:
        """Stop the API server, forget its connections, start it over the same store."""
        await self.cluster.__aexit__(None, None, None)
        await self.cluster.__aenter__()

    def inject(self, when: CallFilter, fault: Fault, *, times: int | None = 1) -> None:
        """Let the next calls that match meet this fault; the strike that was made first comes first."""
        self._injections.append(_Injection(when, fault, times))

    def clear(self) -> None:
        self._injections.clear()

    def count(self, when: CallFilter) -> int:
        """How many calls like this came by."""
        return sum(when(proxied_call) for proxied_call in self.calls)

    async def _handle(self, request: web.Request) -> web.StreamResponse:
        proxied_call = ProxiedCall(
            request.method, request.path, dict(request.query), request.headers, await request.read()
        )
        self.calls.append(proxied_call)
        intercepted = InterceptedCall(request, proxied_call, self.cluster, self._upstream)
        injection = next(
            (injection for injection in self._injections if injection.left != 0 and injection.when(proxied_call)), None
        )
        try:
            if injection is None:
                return await intercepted.forward()
            if injection.left is not None:
                injection.left -= 1
            return await injection.fault(intercepted)
        except aiohttp.ClientConnectorError:
            return web.Response(status=503, text="no API server behind this balancer")
        except (aiohttp.ClientError, ConnectionError):
            return intercepted.cut()


# -- what may happen to a call -----------------------------------------------------------------------------------------


async def cut(intercepted: InterceptedCall) -> web.StreamResponse:
    """The connection breaks before anything happened."""
    return intercepted.cut()


async def cut_after(intercepted: InterceptedCall) -> web.StreamResponse:
    """It happened, and the connection broke before the answer."""
    await intercepted.forward_and_drop_response()
    return intercepted.cut()


async def hang(intercepted: InterceptedCall) -> web.StreamResponse:
    """Nothing happens, and nobody answers."""
    await asyncio.Event().wait()
    raise AssertionError("an event that nobody sets")


async def hang_after(intercepted: InterceptedCall) -> web.StreamResponse:
    """It happened, and nobody answers."""
    await intercepted.forward_and_drop_response()
    return await hang(intercepted)


def answer_with(status: int, text: str = "", **headers: str) -> Fault:
    """Something else answers, and nothing happens. The headers' dashes are written as underscores."""

    async def answer(intercepted: InterceptedCall) -> web.StreamResponse:
        header_values = {name.replace("_", "-"): value for name, value in headers.items()}
        return web.Response(status=status, text=text, headers=header_values)

    return answer


def answer_after_forwarding(status: int, text: str = "") -> Fault:
    """It happened, and something says that it failed."""

    async def answer(intercepted: InterceptedCall) -> web.StreamResponse:
        await intercepted.forward_and_drop_response()
        return web.Response(status=status, text=text)

    return answer


def refuse_with(code: int, reason: str, message: str) -> Fault:
    """The API server's own refusal: a metav1.Status."""
    status = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason}
    return answer_with(code, json.dumps({**status, "message": message}), Content_Type="application/json")


def delay_by(seconds: float) -> Fault:
    async def fault(intercepted: InterceptedCall) -> web.StreamResponse:
        await asyncio.sleep(seconds)
        return await intercepted.forward()

    return fault


def run_before(callback: Callable[[], object]) -> Fault:
    """Another writer is quicker: `callback` happens just before the call is carried out."""

    async def fault(intercepted: InterceptedCall) -> web.StreamResponse:
        callback()
        return await intercepted.forward()

    return fault


def cut_within(seconds: float) -> Fault:
    """A stream begins, and is cut."""

    async def fault(intercepted: InterceptedCall) -> web.StreamResponse:
        try:
            async with asyncio.timeout(seconds):
                return await intercepted.forward()
        except TimeoutError:
            return intercepted.cut()

    return fault


# -- which calls -------------------------------------------------------------------------------------------------------


def is_any_call(proxied_call: ProxiedCall) -> bool:
    return True


def is_mutating(proxied_call: ProxiedCall) -> bool:
    """Would change something if it were carried out."""
    return (
        proxied_call.method in {"POST", "PUT", "PATCH", "DELETE"}
        and not is_dry_run(proxied_call)
        and "access" not in proxied_call.path
    )


def is_dry_run(proxied_call: ProxiedCall) -> bool:
    return "dryRun" in proxied_call.query


def is_watch(proxied_call: ProxiedCall) -> bool:
    return "watch" in proxied_call.query


def is_read(proxied_call: ProxiedCall) -> bool:
    return proxied_call.method == "GET" and not is_watch(proxied_call)
