"""The HTTP transport to one cluster: requests with a deadline and an identity each, and streams for watches.

Reads are retried once after a dropped connection, and a few times after a 429. Writes are never retried here: the
executor decides that.
"""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable
from datetime import datetime, timedelta
from typing import Final

import aiohttp
from multidict import CIMultiDict
from yarl import URL

from bot.core.clock import Clock
from bot.core.errors import SteersmanError, TooManyRequests, Unavailable
from bot.core.people import Identity, Impersonated
from bot.kube import errors
from bot.kube.credentials import Credentials
from bot.kube.impersonation import build_impersonation_headers
from bot.kube.request import KubeRequest, KubeResponse
from bot.kube.socks import build_connector, build_proxy_arguments

CONNECT_SECONDS: Final = 5.0
_MAX_RETRY_AFTER: Final = 10.0  # the longest Retry-After that a person is made to wait for
_MAX_THROTTLED_RETRIES: Final = 3
_REOPEN: Final = timedelta(seconds=10)  # between two attempts to open a cluster that could not be opened
_LONGEST_LINE: Final = 32 * 1024 * 1024  # etcd refuses objects over 1.5 MB; what sends more is not an API server
AT_ONCE: Final = 32  # each connection costs nearly half a megabyte of buffers


class Transport:
    """The connection to one cluster for the life of the process; opened at the first request."""

    def __init__(
        self,
        cluster: str,
        open_credentials: Callable[[], Awaitable[Credentials]],
        *,
        agent: str,
        deadline: float,
        clock: Clock,
        at_once: int = AT_ONCE,
    ) -> None:
        self.cluster = cluster
        self._open_credentials = open_credentials
        self._agent = agent
        self._deadline = deadline
        self._clock = clock
        self._lock = asyncio.Lock()
        self._semaphore = asyncio.Semaphore(at_once)
        self._connection: tuple[Credentials, aiohttp.ClientSession] | None = None
        self._failure: tuple[datetime, SteersmanError] | None = None
        self._closed = False
        self.refusal: SteersmanError | None = None
        """While this is set, every request that is made as a person is refused with it."""

    async def open(self) -> None:
        """Load the credentials now instead of at the first request. Raises as `open_credentials` does."""
        await self._open()

    async def close(self) -> None:
        self._closed = True
        if self._connection:
            await self._connection[1].close()

    async def send(self, request: KubeRequest, identity: Identity) -> KubeResponse:
        """Send one request within the deadline. Failures are raised as errors.py translates them."""
        try:
            async with asyncio.timeout(self._deadline), self._semaphore:
                return await self._send_with_retries(request, identity)
        except TimeoutError as error:
            raise errors.translate_exception(error, request, self.cluster) from error

    async def stream_lines(
        self, request: KubeRequest, identity: Identity, *, silence: float
    ) -> AsyncGenerator[bytes, None]:
        """The lines of a stream, without a total deadline; `silence` seconds without a byte end it with TimedOut.

        Iterate it under `contextlib.aclosing`: its connection is given back when it is closed.
        """
        credentials, session = await self._ensure_open()
        limits = aiohttp.ClientTimeout(total=None, sock_connect=CONNECT_SECONDS, sock_read=silence)
        try:
            async with await self._start_request(credentials, session, request, identity, limits) as response:
                if response.status != 200:
                    async with asyncio.timeout(self._deadline):
                        body = await response.read()
                    raise self._translate_response(response, body, request, identity, credentials)
                rest = b""
                async for chunk in response.content.iter_any():
                    *complete_lines, rest = (rest + chunk).split(b"\n")
                    for line in complete_lines:
                        yield line
                    if len(rest) > _LONGEST_LINE:
                        raise errors.build_unreadable_error(self.cluster, request)
                if rest:  # the stream ended mid-line; the caller handles the fragment
                    yield rest
        except (aiohttp.ClientError, OSError) as error:
            if isinstance(error, aiohttp.ClientConnectorCertificateError):
                credentials.mark_untrusted()
            raise self._translate_exception(error, request, credentials) from error

    async def _send_with_retries(self, request: KubeRequest, identity: Identity) -> KubeResponse:
        credentials, session = await self._ensure_open()
        limits = aiohttp.ClientTimeout(total=None, sock_connect=CONNECT_SECONDS)
        dropped = untrusted = rejected = False
        throttled = 0
        while True:
            try:
                async with await self._start_request(credentials, session, request, identity, limits) as response:
                    body = await response.read()
            except aiohttp.ClientConnectorCertificateError as error:
                credentials.mark_untrusted()
                if untrusted:
                    raise self._translate_exception(error, request, credentials) from error
                untrusted = True
                continue
            except (aiohttp.ClientError, OSError) as error:
                if dropped or request.changes or isinstance(error, aiohttp.ClientConnectorError | TimeoutError):
                    raise self._translate_exception(error, request, credentials) from error
                dropped = True
                continue
            if 200 <= response.status < 300:
                return KubeResponse(body, _parse_warnings(response))
            refusal = self._translate_response(response, body, request, identity, credentials)
            if request.changes:
                raise refusal
            match refusal:
                case TooManyRequests(retry_after=seconds) if (
                    seconds <= _MAX_RETRY_AFTER and throttled < _MAX_THROTTLED_RETRIES
                ):
                    throttled += 1
                    await self._clock.sleep(seconds)
                case _ if response.status == 401 and not rejected:
                    rejected = True
                case _:
                    raise refusal

    async def _start_request(
        self,
        credentials: Credentials,
        session: aiohttp.ClientSession,
        request: KubeRequest,
        identity: Identity,
        limits: aiohttp.ClientTimeout,
    ) -> aiohttp.ClientResponse:
        if self.refusal is not None and isinstance(identity, Impersonated):
            raise self.refusal
        server = credentials.server
        headers: CIMultiDict[str] = build_impersonation_headers(identity)
        headers["Accept"] = request.accept
        headers["Accept-Encoding"] = "gzip" if server.compressed else "identity"
        headers["User-Agent"] = self._agent
        if authorization := await credentials.get_authorization():
            headers["Authorization"] = authorization
        if request.body is not None:
            headers["Content-Type"] = request.content_type
        if request.audit:
            headers["Audit-ID"] = request.audit
        return await session.request(
            request.method,
            URL(server.url + request.target, encoded=True),
            headers=headers,
            data=request.body,
            timeout=limits,
            ssl=credentials.ssl,
            server_hostname=server.hostname,
            allow_redirects=False,
            **build_proxy_arguments(server.proxy),
        )

    def _translate_exception(
        self, error: BaseException, request: KubeRequest, credentials: Credentials
    ) -> SteersmanError:
        translated = errors.translate_exception(error, request, self.cluster)
        if proxy := credentials.server.proxy:
            translated.hint = (
                f"{translated.hint} Requests go through the proxy {proxy.url} (`{proxy.setting}`).".strip()
            )
        return translated

    def _translate_response(
        self,
        response: aiohttp.ClientResponse,
        body: bytes,
        request: KubeRequest,
        identity: Identity,
        credentials: Credentials,
    ) -> SteersmanError:
        if response.status == 401:
            credentials.mark_rejected()
        return errors.translate_response(
            response.status,
            body,
            request,
            identity,
            cluster=self.cluster,
            retry_after=response.headers.get("Retry-After", ""),
        )

    async def _ensure_open(self) -> tuple[Credentials, aiohttp.ClientSession]:
        try:
            return await self._open()
        except Unavailable:
            raise
        except SteersmanError as error:
            raise Unavailable(f"{self.cluster} cannot be used. {error.message}", hint=error.hint) from error

    async def _open(self) -> tuple[Credentials, aiohttp.ClientSession]:
        if self._closed:
            raise Unavailable(f"The connection to {self.cluster} is closed: Steersman is stopping.")
        if (connection := self._connection) is not None:
            return connection
        async with self._lock:
            if (connection := self._connection) is not None:  # another task did it while we waited for the lock
                return connection
            if self._failure and self._clock.now() - self._failure[0] < _REOPEN:
                raise self._failure[1]
            try:
                credentials = await self._open_credentials()
            except SteersmanError as error:
                self._failure = (self._clock.now(), error)
                raise
            session = aiohttp.ClientSession(
                # Requests have their own limit, so that a hundred watches cannot starve reads of connections.
                connector=build_connector(credentials.server.proxy),
                # A balancer's cookie would be carried from one person's request into another's.
                cookie_jar=aiohttp.DummyCookieJar(),
                # The proxy of the environment is chosen by our own rules, and .netrc would replace the credential.
                trust_env=False,
            )
            # aiohttp would repeat a DELETE by itself over a dropped connection, and it has no public switch for that.
            session._retry_connection = False  # noqa: SLF001  # proved by a test that counts requests
            self._connection = (credentials, session)
            return self._connection


def _parse_warnings(response: aiohttp.ClientResponse) -> tuple[str, ...]:
    """The texts of the API server's warnings: `Warning: 299 - "text"` (RFC 7234 §5.5, KEP-1693)."""
    texts = []
    for value in response.headers.getall("Warning", ()):
        code, _, rest = value.partition(" ")
        if code == "299":
            quoted = rest.partition(" ")[2].strip()
            text = quoted[1:].rpartition('"')[0] if quoted.startswith('"') else quoted
            texts.append(errors.sanitize_text(text.replace('\\"', '"').replace("\\\\", "\\")))
    return tuple(texts)
