"""A TCP proxy that can stall connections without closing them, or cut them."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field

from yarl import URL

from bot.demo.listening import stop_listening

_CHUNK_BYTES = 64 * 1024


@dataclass
class TcpProxy:
    """A TCP proxy before `upstream`; TLS is between the two ends. `url` is where it listens.

    `bytes_received` are the bytes that came from behind.
    """

    upstream: str
    url: str = ""
    bytes_received: int = 0
    _flowing: asyncio.Event = field(default_factory=asyncio.Event)
    _connections: set[asyncio.Task[None]] = field(default_factory=set)

    @asynccontextmanager
    async def listen(self) -> AsyncIterator["TcpProxy"]:
        server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        self.url = str(URL(self.upstream).with_port(server.sockets[0].getsockname()[1]))
        self._flowing.set()
        try:
            yield self
        finally:
            await stop_listening(server)
            await self.cut()

    def stall_traffic(self) -> None:
        """From now on no byte passes, and what happens behind is not noticed: a half-open connection."""
        self._flowing.clear()

    async def cut(self) -> None:
        """Break every connection that stands; a new one passes."""
        connections = tuple(self._connections)
        for connection in connections:
            connection.cancel()
        await asyncio.gather(*connections, return_exceptions=True)
        self._flowing.set()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = asyncio.ensure_future(self._connect(reader, writer))
        self._connections.add(connection)
        await asyncio.wait([connection])
        self._connections.discard(connection)

    async def _connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await self._flowing.wait()
            at = URL(self.upstream)
            upstream_reader, upstream_writer = await asyncio.open_connection(at.host, at.port)
            try:
                async with asyncio.TaskGroup() as both:
                    both.create_task(self._copy(reader, upstream_writer))
                    both.create_task(self._copy(upstream_reader, writer, count_bytes=True))
            finally:
                await _hang_up(upstream_writer)
        except* OSError:
            pass
        finally:
            await _hang_up(writer)

    async def _copy(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, *, count_bytes: bool = False
    ) -> None:
        while piece := await reader.read(_CHUNK_BYTES):
            await self._flowing.wait()
            if count_bytes:
                self.bytes_received += len(piece)
            writer.write(piece)
            await writer.drain()
        await self._flowing.wait()
        raise ConnectionResetError("one end has hung up")


async def _hang_up(writer: asyncio.StreamWriter) -> None:
    writer.transport.abort()
    with suppress(OSError):
        await writer.wait_closed()
