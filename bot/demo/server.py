"""One embedded cluster: an HTTPS API server on the loopback, in this process and in this event loop."""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, replace
from datetime import datetime
from types import TracebackType
from typing import Self

from aiohttp import web

from bot.demo import discovery, watching
from bot.demo.access import ANONYMOUS, Access, Attributes, User
from bot.demo.audit import AuditEntry
from bot.demo.certificates import issue_authority
from bot.demo.encoding import encode
from bot.demo.garbage import GarbageCollector
from bot.demo.listening import Listener
from bot.demo.request_info import JSON, parse_attributes, parse_request
from bot.demo.resources import ApiResponse, ResourceHandler
from bot.demo.sources import LogSource, MetricsSource
from bot.demo.status import ApiError, NotFound, TooLarge
from bot.demo.store import ObjectStore
from bot.demo.table import parse_accept

_log = logging.getLogger(__name__)

_MAX_BODY_BYTES = 3 * 1024 * 1024  # bytes of a request, as the real server's limit
_MAX_AUDIT_ENTRIES = 10_000  # requests remembered


class EmbeddedCluster:
    """An API server over a store. An async context manager: it serves from enter to exit.

    ``logs`` and ``metrics`` are asked for what containers write and use. ``url`` and ``ca_pem`` are set on entering.
    """

    def __init__(
        self,
        name: str,
        *,
        clock: Callable[[], datetime],
        new_uid: Callable[[], str],
        logs: LogSource,
        metrics: MetricsSource,
        store: ObjectStore | None = None,
    ) -> None:
        self.name = name
        self.store = store or ObjectStore(clock, new_uid)
        self.url = ""
        self.ca_pem = ""
        self.audit: deque[AuditEntry] = deque(maxlen=_MAX_AUDIT_ENTRIES)
        self._clock = clock
        self._new_uid = new_uid
        self._access = Access(self.store)
        self._resources = ResourceHandler(self.store, self._access, logs, metrics)
        self._listener: Listener | None = None
        self._collector: asyncio.Task[None] | None = None
        self._streams: set[asyncio.Task[object]] = set()

    def issue_token(self, user: str, groups: tuple[str, ...] = ()) -> str:
        """Register a user and return a bearer token for it."""
        token = f"demo-{self._new_uid()}"
        self._access.register(token, User(user, groups))
        return token

    async def __aenter__(self) -> Self:
        authority = issue_authority(self.name, self._clock())
        self.ca_pem = authority.ca_pem
        application = web.Application(client_max_size=_MAX_BODY_BYTES)
        application.router.add_route("*", "/{path:.*}", self._handle)
        runner = web.AppRunner(application, access_log=None, handler_cancellation=True, shutdown_timeout=1.0)
        await runner.setup()
        self._listener = Listener(runner, tls=authority.context)
        await self._listener.start()
        self.url = self._listener.url
        self._collector = asyncio.create_task(GarbageCollector(self.store).run(), name=f"{self.name}: collector")
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        waiting = [*self._streams, *([self._collector] if self._collector is not None else [])]
        for task in waiting:
            task.cancel()
        await asyncio.gather(*waiting, return_exceptions=True)
        if self._listener is not None:
            await self._listener.stop()

    # -- one request ---------------------------------------------------------------------------------------------------

    async def _handle(self, request: web.Request) -> web.StreamResponse:
        exchange = _Exchange(request, request.headers.get("Audit-ID") or self._new_uid(), request.method.lower())
        try:
            answer = await self._dispatch(exchange)
        except ApiError as error:
            answer = ApiResponse(error.code, encode(error.as_status()), retry_after=error.retry_after)
        except Exception:  # noqa: BLE001  # the server outlives a fault of ours, and its client hears of it
            _log.exception("%s %s", request.method, request.path_qs)
            answer = ApiResponse(500, encode(ApiError("Internal error occurred").as_status()))
        if isinstance(answer, ApiResponse):
            self._record_audit(exchange, answer.code)
            return _build_response(answer, exchange.audit_id)
        self._record_audit(exchange, 200)
        return await self._send_stream(exchange, answer)

    async def _dispatch(self, exchange: _Exchange) -> ApiResponse | AsyncIterator[bytes]:
        """Return the one answer of a request, or the lines of a stream; raises ApiError."""
        request = exchange.request
        exchange.authenticated_user = self._access.authenticate(request.headers.get("Authorization"))
        exchange.user = self._access.impersonate(exchange.authenticated_user, list(request.headers.items()))
        attributes = parse_attributes(request.method, request.path, request.query)
        if attributes is None:
            return self._serve_non_resource(request, exchange.user)
        exchange.verb = attributes.verb
        self._access.require(exchange.user, attributes)
        api_request = replace(
            parse_request(request.method, request.path, request.query),
            body=await self._read_body(request),
            content_type=request.headers.get("Content-Type", JSON),
            accept=request.headers.get("Accept", JSON),
            agent=request.headers.get("User-Agent", ""),
            user=exchange.user,
        )
        if api_request.verb == "watch":
            watch = watching.parse_watch(
                api_request, parse_accept(api_request.accept, api_request.query.get("includeObject"))
            )
            return watching.stream_events(self.store, self._resources.encoder, watch)
        if api_request.subresource == "log" and api_request.get_flag("follow"):
            exchange.media = "text/plain"
            return self._resources.follow_log(api_request)
        return self._resources.handle(api_request)

    @staticmethod
    async def _read_body(request: web.Request) -> bytes:
        try:
            return await request.read()
        except web.HTTPRequestEntityTooLarge:
            raise TooLarge(f"Request entity too large: limit is {_MAX_BODY_BYTES}") from None

    def _serve_non_resource(self, request: web.Request, user: User) -> ApiResponse:
        """Answer a non-resource path: health and discovery."""
        self._access.require(user, Attributes(request.method.lower(), path=request.path))
        if request.method not in {"GET", "HEAD"}:
            raise NotFound("the server could not find the requested resource")
        if request.path in {"/healthz", "/livez", "/readyz"}:
            return ApiResponse(200, b"ok", "text/plain")
        if request.path == "/openapi/v2" and "protobuf" in request.headers.get("Accept", ""):
            return ApiResponse(200, discovery.OPENAPI_V2, "application/octet-stream")
        document = discovery.find_document(request.path, request.host)
        if document is None:
            raise NotFound("the server could not find the requested resource")
        return ApiResponse(200, encode(document))

    async def _send_stream(self, exchange: _Exchange, pieces: AsyncIterator[bytes]) -> web.StreamResponse:
        response = web.StreamResponse(headers=_build_headers(exchange.audit_id))
        response.content_type = exchange.media
        task = asyncio.current_task()
        if task is None:
            raise RuntimeError("a request is always handled in a task")
        self._streams.add(task)
        try:
            await response.prepare(exchange.request)
            async for piece in pieces:
                if piece:
                    await response.write(piece)
            await response.write_eof()
        except ConnectionError:
            _log.debug("the client left a stream: %s", exchange.request.path_qs)
        finally:
            self._streams.discard(task)
        return response

    def _record_audit(self, exchange: _Exchange, code: int) -> None:
        request, user = exchange.request, exchange.user
        is_impersonated = user is not exchange.authenticated_user
        self.audit.append(
            AuditEntry(
                exchange.audit_id,
                exchange.verb,
                request.path_qs,
                exchange.authenticated_user.name,
                user.name if is_impersonated else "",
                user.groups if is_impersonated else (),
                code,
                request.headers.get("User-Agent", ""),
                request.query.get("dryRun") == "All",
            )
        )


@dataclass(slots=True)
class _Exchange:
    """The facts collected about a request, for the audit."""

    request: web.Request
    audit_id: str
    verb: str
    authenticated_user: User = ANONYMOUS
    user: User = ANONYMOUS
    media: str = JSON


def _build_headers(audit_id: str) -> dict[str, str]:
    return {"Audit-Id": audit_id, "Cache-Control": "no-cache, private"}


def _build_response(answer: ApiResponse, audit_id: str) -> web.Response:
    response = web.Response(
        status=answer.code,
        body=answer.body,
        content_type=answer.media,
        headers=_build_headers(audit_id),
    )
    for warning in answer.warnings:
        escaped = warning.replace("\\", "\\\\").replace('"', '\\"')
        response.headers.add("Warning", f'299 - "{escaped}"')
    if answer.retry_after is not None:
        response.headers["Retry-After"] = str(answer.retry_after)
    return response
