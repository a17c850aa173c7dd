"""Socket Mode: keep several sockets open, and replace each one early when Slack announces that it will close.

Every step has its own deadline, so no watchdog is needed. A ticket is used once, the handshake and the `hello` time
out, and a socket that misses a ping is dead. A socket that is idle for 15 minutes is replaced, because a broken one can
look the same.
"""

import asyncio
import json
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Final, TypeAlias

import aiohttp
from aiohttp import WSMsgType

from bot.core.clock import Clock, clamp_pause
from bot.core.errors import Refused, SteersmanError, TooManyRequests, Unavailable
from bot.core.json_values import JsonValue, get_path
from bot.slack.metrics import SlackMetrics
from bot.slack.receive.listeners import Listeners

_OPEN_TIMEOUT: Final = 10.0
_BACKOFF_RANGE: Final = (0.2, 30.0)
_FATAL_RETRY_DELAY: Final = 30.0  # seconds: the app's settings must change first
_CLOSE_GRACE: Final = 60.0  # Slack closes a socket that it has announced to end; one that it forgets is closed here
_MIN_LIFETIME: Final = timedelta(seconds=1)  # back off if a socket breaks sooner, to avoid a reconnect loop
_DRAIN_TIMEOUT: Final = 2.5
_DISCONNECT_WAIT: Final = 0.3  # whether Socket Mode is switched off Slack says only after its greeting
_FATAL_REASONS: Final = frozenset({"link_disabled", "too_many_websockets"})

FetchSocketUrl: TypeAlias = Callable[[], Awaitable[str]]
"""The address of one new socket. Raises SteersmanError."""


@dataclass(frozen=True, slots=True)
class Heartbeat:
    """How to detect a dead socket, in seconds: a ping every `ping_interval`, and silence for `idle_timeout`."""

    ping_interval: float = 10.0
    idle_timeout: float = 900.0


@dataclass(slots=True, eq=False)
class _Connection:
    """One open socket.

    `retired` is set when another is to take its place, `disconnect_reason` says the reason that Slack gave.
    """

    socket: aiohttp.ClientWebSocketResponse
    retired: asyncio.Event = field(default_factory=asyncio.Event)
    disconnect_reason: str = ""


class SocketPool:
    """Keeps `count` sockets open from `open` to `close`.

    `on_connect_error` is told why one could not be opened; `report` of a bug.
    """

    def __init__(
        self,
        listeners: Listeners,
        fetch_url: FetchSocketUrl,
        app: str,
        clock: Clock,
        metrics: SlackMetrics,
        *,
        count: int,
        on_connect_error: Callable[[SteersmanError], None],
        report: Callable[[str, Exception], None],
        random: Callable[[], float],
        heartbeat: Heartbeat = Heartbeat(),
    ) -> None:
        self._listeners = listeners
        self._fetch_url = fetch_url
        self._app = app
        self._clock = clock
        self._metrics = metrics
        self._count = count
        self._on_connect_error = on_connect_error
        self._report = report
        self._random = random
        self._heartbeat = heartbeat
        self._session: aiohttp.ClientSession | None = None
        self._connections: list[_Connection] = []
        self._reconnect_tasks: list[asyncio.Task[None]] = []
        self._readers: set[asyncio.Task[None]] = set()
        self._ack_tasks: set[asyncio.Task[None]] = set()

    async def is_connected(self) -> bool:
        """Whether at least one socket is receiving."""
        return self._count_active() > 0

    async def open(self) -> None:
        """Open the first one, then the others in the background. Raises SteersmanError where the first cannot be."""
        # The environment's proxy counts, as it does for the Web API.
        self._session = aiohttp.ClientSession(trust_env=True, cookie_jar=aiohttp.DummyCookieJar())
        try:
            first = await self._connect(self._session)
        except BaseException:
            await self._session.close()
            raise
        self._reconnect_tasks = [
            asyncio.create_task(
                self._keep_connected(self._session, first if number == 0 else None), name=f"socket {number}"
            )
            for number in range(self._count)
        ]
        with suppress(TimeoutError):
            async with asyncio.timeout(_DISCONNECT_WAIT):
                await first.retired.wait()
        if first.disconnect_reason in _FATAL_REASONS:
            await self.close()
            raise _build_disconnect_error(first.disconnect_reason)

    async def close(self) -> None:
        """Read nothing more, acknowledge what was read, then close."""
        await _cancel_tasks(*self._reconnect_tasks, *self._readers)
        if self._ack_tasks:
            await asyncio.wait(self._ack_tasks, timeout=_DRAIN_TIMEOUT)
        await _cancel_tasks(*self._ack_tasks)
        await asyncio.gather(*(connection.socket.close() for connection in self._connections), return_exceptions=True)
        self._connections.clear()
        self._update_socket_gauge()
        if self._session is not None:
            await self._session.close()

    async def _keep_connected(self, session: aiohttp.ClientSession, connection: _Connection | None) -> None:
        """Keep one socket open, reconnecting whenever it ends."""
        failures = 0
        lost_at = self._clock.now()
        while True:
            try:
                connection = connection or await self._connect(session)
            except SteersmanError as error:
                failures += 1
                self._on_connect_error(error)
                await self._clock.sleep(self._compute_backoff(error, failures))
                continue
            except Exception as bug:  # noqa: BLE001 - whatever it was, the socket is opened again
                failures += 1
                self._report("socket", bug)
                await self._clock.sleep(_BACKOFF_RANGE[1])
                continue
            failures, connected_at = 0, self._clock.now()
            self._metrics.reconnect_time.observe((connected_at - lost_at).total_seconds())
            reader = asyncio.create_task(self._read_until_closed(connection), name="read a socket")
            self._readers.add(reader)
            reader.add_done_callback(self._readers.discard)
            await connection.retired.wait()
            lost_at = self._clock.now()
            self._update_socket_gauge()
            if connection.disconnect_reason in _FATAL_REASONS:
                self._on_connect_error(_build_disconnect_error(connection.disconnect_reason))
                await self._clock.sleep(_FATAL_RETRY_DELAY)
            elif not connection.disconnect_reason and lost_at - connected_at < _MIN_LIFETIME:
                await self._clock.sleep(_MIN_LIFETIME.total_seconds())
            connection = None

    def _compute_backoff(self, error: SteersmanError, failures: int) -> float:
        if isinstance(error, TooManyRequests):
            return error.retry_after
        return clamp_pause(_BACKOFF_RANGE, _BACKOFF_RANGE[0] * 2.0 ** min(failures, 10)) * (0.5 + self._random() / 2)

    async def _connect(self, session: aiohttp.ClientSession) -> _Connection:
        """A socket that Slack has greeted us on. Raises SteersmanError."""
        try:
            async with asyncio.timeout(_OPEN_TIMEOUT):
                address = await self._fetch_url()
                # Pings must be answered within half of this.
                socket = await session.ws_connect(address, heartbeat=self._heartbeat.ping_interval)
                try:
                    await self._expect_hello(socket)
                except BaseException:
                    with suppress(Exception):
                        await socket.close()
                    raise
        except (aiohttp.ClientError, OSError, TimeoutError) as error:
            raise Unavailable(
                f"I cannot open a socket to Slack ({type(error).__name__}).", hint="I keep retrying."
            ) from error
        connection = _Connection(socket)
        self._connections.append(connection)
        self._update_socket_gauge()
        return connection

    async def _expect_hello(self, socket: aiohttp.ClientWebSocketResponse) -> None:
        message = await socket.receive()
        if message.type is not WSMsgType.TEXT:
            raise Unavailable("Slack closed a socket before it sent `hello`.", hint="I keep retrying.")
        frame = _parse_json(message.data)
        match get_path(frame, "type"):
            case "hello":
                pass
            case "disconnect":
                raise _build_disconnect_error(str(get_path(frame, "reason")))
            case _:
                raise Unavailable("Slack sent an unexpected first message.", hint="I keep retrying.")
        app = get_path(frame, "connection_info.app_id")
        if app != self._app:
            raise Refused(
                f"The app-level token is that of another app ({app}) than the bot token ({self._app}).",
                hint="Take both from the same app's pages: Basic Information, and OAuth & Permissions.",
            )
        connections = get_path(frame, "num_connections")
        if isinstance(connections, int):
            self._metrics.connections.set(connections)

    async def _read_until_closed(self, connection: _Connection) -> None:
        """Take what comes on a socket until it ends."""
        try:
            await self._receive_frames(connection)
        except Exception as bug:  # noqa: BLE001 - the socket is given up, and the next one opened
            self._report("socket", bug)
        connection.retired.set()
        self._connections.remove(connection)
        self._update_socket_gauge()
        with suppress(aiohttp.ClientError, OSError):
            await connection.socket.close()

    async def _receive_frames(self, connection: _Connection) -> None:
        loop = asyncio.get_running_loop()
        until: float | None = None  # it is announced to end
        while until is None or loop.time() < until:
            try:
                # The timeout of `receive` itself restarts with every pong.
                async with asyncio.timeout_at(loop.time() + self._heartbeat.idle_timeout if until is None else until):
                    message = await connection.socket.receive()
            except TimeoutError:
                until = until or loop.time() + self._heartbeat.ping_interval
                connection.retired.set()
                continue
            if message.type is not WSMsgType.TEXT:
                return
            frame = _parse_json(message.data)
            if get_path(frame, "type") == "disconnect":
                connection.disconnect_reason = str(get_path(frame, "reason"))
                until = until or loop.time() + _CLOSE_GRACE
                connection.retired.set()
                continue
            ack_task = asyncio.create_task(self._handle_envelope(connection, frame), name="answer an envelope")
            self._ack_tasks.add(ack_task)
            ack_task.add_done_callback(self._ack_tasks.discard)

    async def _handle_envelope(self, connection: _Connection, frame: JsonValue) -> None:
        match frame:
            case {"envelope_id": str(envelope), "payload": dict(payload)}:
                acknowledgement = await self._listeners.receive(payload)
            case {"envelope_id": str(envelope)}:
                acknowledgement = None  # not understood; acknowledge it to stop retries
            case _:
                return
        ack: dict[str, JsonValue] = {"envelope_id": envelope}
        await self._send_ack(connection, json.dumps({**ack, "payload": acknowledgement} if acknowledgement else ack))

    async def _send_ack(self, connection: _Connection, text: str) -> None:
        """By the socket that it came on, else by another: Slack knows the envelope by its id."""
        for candidate in (connection, *(other for other in self._connections if other is not connection)):
            if not candidate.socket.closed:
                with suppress(aiohttp.ClientError, OSError):
                    await candidate.socket.send_str(text)
                    return
        self._metrics.unacknowledged.inc()

    def _update_socket_gauge(self) -> None:
        self._metrics.sockets.set(self._count_active())

    def _count_active(self) -> int:
        return sum(not connection.retired.is_set() for connection in self._connections)


def _build_disconnect_error(reason: str) -> SteersmanError:
    match reason:
        case "link_disabled":
            return Refused(
                "Socket Mode is switched off in the app's settings.",
                hint="Switch it on (Settings, Socket Mode), or set STEERSMAN_SLACK_MODE=http.",
            )
        case "too_many_websockets":
            return Refused(
                "Slack has ten sockets of this app open already, which is the most.",
                hint="Stop processes that are no longer wanted, or set STEERSMAN_SLACK_SOCKETS lower.",
            )
        case _:
            return Unavailable(f"Slack ended a socket at once ({reason}).", hint="I keep retrying.")


def _parse_json(text: str) -> JsonValue:
    try:
        frame: JsonValue = json.loads(text)
    except ValueError:
        return None
    return frame


async def _cancel_tasks(*tasks: "asyncio.Task[None]") -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
