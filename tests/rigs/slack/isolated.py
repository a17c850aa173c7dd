"""Run the local Slack in its own network namespace, reachable only through one Unix socket.

The program listens on every interface of the machine and cannot be told otherwise, and it checks no token. So it gets
a machine without interfaces: `unshare` starts this file in an empty namespace, where only the loopback of that
namespace exists. A Unix socket is a file and belongs to no namespace: access to its folder is enough to connect.

A program of its own (`python isolated.py PROGRAM CONFIG FOLDER`), with the standard library alone. It writes `ready`
when the socket listens. It ends when its standard input does, with the local Slack, and removes the folder.
"""

from __future__ import annotations

import asyncio
import ctypes
import fcntl
import re
import shutil
import signal
import socket
import struct
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final

SOCKET_NAME: Final = "door"
"""The name of the Unix socket in the folder."""

READY: Final = "ready"

_SIOCSIFFLAGS: Final = 0x8914
_IFF_UP_RUNNING: Final = 0x41
_DIE_WITH_PARENT: Final = 1  # PR_SET_PDEATHSIG
_CHUNK: Final = 1 << 16
_STOPS_WITHIN: Final = 5.0
_LAST_LINE: Final = b"Apps:"
"""It prints where it listens, and then this: from here on it answers."""


def _raise_loopback() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFFLAGS, struct.pack("16sh14x", b"lo", _IFF_UP_RUNNING))


def _die_with_parent() -> None:
    ctypes.CDLL(None).prctl(_DIE_WITH_PARENT, signal.SIGKILL)


async def _read_port(output: asyncio.StreamReader) -> int:
    text = b""
    while _LAST_LINE not in text:
        line = await output.readline()
        if not line:
            raise SystemExit(f"the local Slack ended: {text.decode(errors='replace').strip()}")
        text += line
    match = re.search(rb"Web UI:\s+http://[^:]+:(\d+)", text)
    if match is None:
        raise SystemExit(f"the local Slack does not say where it is: {text.decode(errors='replace').strip()}")
    return int(match[1])


async def _copy_stream(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while chunk := await reader.read(_CHUNK):
            writer.write(chunk)
            await writer.drain()
        writer.write_eof()


async def _drain(reader: asyncio.StreamReader) -> None:
    while await reader.read(_CHUNK):
        pass


async def _main(program: str, config: str, folder: Path) -> None:
    _raise_loopback()
    slack = await asyncio.create_subprocess_exec(
        program,
        *("--config", config, "--port", "0", "--base-host", "127.0.0.1", "--files-dir", str(folder / "files")),
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
        preexec_fn=_die_with_parent,
    )
    assert slack.stdout is not None
    port = await _read_port(slack.stdout)

    async def handle_connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        inner_reader, inner_writer = await asyncio.open_connection("127.0.0.1", port)
        try:
            await asyncio.gather(_copy_stream(reader, inner_writer), _copy_stream(inner_reader, writer))
        finally:
            inner_writer.close()
            writer.close()

    server = await asyncio.start_unix_server(handle_connection, folder / SOCKET_NAME)
    print(READY, flush=True)  # noqa: T201 - the parent process waits for this line
    stdin = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(stdin), sys.stdin)
    ends = (asyncio.ensure_future(stdin.read()), asyncio.ensure_future(_drain(slack.stdout)))
    await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
    server.close()
    with suppress(ProcessLookupError):
        slack.terminate()
    with suppress(TimeoutError):
        async with asyncio.timeout(_STOPS_WITHIN):
            await slack.wait()
    shutil.rmtree(folder, ignore_errors=True)  # the parent process may have ended without a word
    raise SystemExit(0)


if __name__ == "__main__":
    asyncio.run(_main(sys.argv[1], sys.argv[2], Path(sys.argv[3])))
