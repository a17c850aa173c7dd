"""A small proxy on loopback that speaks HTTP CONNECT or SOCKS5, and what a server there needs for TLS."""

import asyncio
import base64
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from rigs.controlplane.credentials import PlaneCredentials, issue_credentials


@dataclass
class ForwardProxy:
    """Leads every connection to `server`, whatever name was asked for. `targets` are those names with their ports."""

    server: str
    login: str = ""
    """`user:password` that it demands, "" for none."""
    refuses: int = 0
    """The HTTP status or SOCKS reply that it answers with instead."""
    targets: list[str] = field(default_factory=list)
    client_bytes: bytearray = field(default_factory=bytearray)
    """All that went through towards the server."""
    address: str = ""

    @asynccontextmanager
    async def serve(self, *, tls: ssl.SSLContext | None = None) -> AsyncIterator["ForwardProxy"]:
        async with await asyncio.start_server(self._serve, "127.0.0.1", 0, ssl=tls) as listening:
            self.address = f"127.0.0.1:{listening.sockets[0].getsockname()[1]}"
            yield self

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(ConnectionError, asyncio.IncompleteReadError):
            first = await reader.readexactly(1)
            accepted = await (self._handshake_socks if first == b"\x05" else self._handshake_connect)(reader, writer)
            if accepted:
                port = urlsplit(self.server).port
                onward, back = await asyncio.open_connection("127.0.0.1", port)
                await asyncio.gather(_copy(reader, back, self.client_bytes), _copy(onward, writer, bytearray()))
        writer.close()

    async def _handshake_connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bool:
        head = (await reader.readuntil(b"\r\n\r\n")).decode()
        self.targets.append(head.split()[1])
        right = base64.b64encode(self.login.encode()).decode()
        status = self.refuses or (407 if self.login and f"Basic {right}" not in head else 200)
        writer.write(f"HTTP/1.1 {status} so\r\n\r\n".encode())
        return status == 200

    async def _handshake_socks(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bool:
        methods = await reader.readexactly((await reader.readexactly(1))[0])
        method = b"\x02" if self.login else b"\x00"
        writer.write(b"\x05" + (method if method in methods else b"\xff"))
        if self.login and b"\x02" in methods:
            await reader.readexactly(1)
            user, password = [await reader.readexactly((await reader.readexactly(1))[0]) for _ in range(2)]
            right = f"{user.decode()}:{password.decode()}" == self.login
            writer.write(b"\x01\x00" if right else b"\x01\x01")
        _, _, _, kind = await reader.readexactly(4)
        length = {1: 4, 4: 16}.get(kind) or (await reader.readexactly(1))[0]
        host = await reader.readexactly(length)
        port = int.from_bytes(await reader.readexactly(2), "big")
        name = host.decode() if kind == 3 else ".".join(map(str, host))
        self.targets.append(f"{name}:{port}")
        writer.write(bytes((5, self.refuses, 0, 1, 0, 0, 0, 0, 0, 0)))
        return not self.refuses


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, captured: bytearray) -> None:
    with suppress(ConnectionError):
        while piece := await reader.read(65536):
            captured += piece
            writer.write(piece)
            await writer.drain()
    writer.close()


def make_credentials(folder: Path, name: str) -> PlaneCredentials:
    """Make an authority with a serving certificate for localhost and a client certificate."""
    folder.mkdir()
    return issue_credentials(folder, name)


def make_server_tls(server: PlaneCredentials, *clients: PlaneCredentials) -> ssl.SSLContext:
    """Return the context of a server, which demands a certificate of one of these authorities where there are any."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(server.certificate, server.key)
    for client in clients:
        context.load_verify_locations(client.ca)
        context.verify_mode = ssl.CERT_REQUIRED
    return context
