"""Fork `steersman` from a process that has done its imports and the demo's history, which are most of a start.

`warm_client.py` stands in for the command. Tests of the start itself run `python -m bot`.
"""

import importlib
import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from rigs.clusters.cached_history import cache_history

from bot.__main__ import main
from bot.cli.process import pause_gc_for_imports
from bot.demo import clusters
from bot.demo.controllers.delays import Delays
from bot.runtime.wiring import SystemClock, new_uid

_HERE = Path(__file__).parent


@contextmanager
def run_warm_server() -> Iterator[list[str]]:
    """Yield a command line that behaves as `steersman`."""
    with TemporaryDirectory(prefix="warm-") as folder, socket.socket(socket.AF_UNIX) as listening:
        listening.bind(f"{folder}/socket")
        listening.listen()
        with subprocess.Popen(
            [sys.executable, "-m", "rigs.bots.warm_start", str(listening.fileno())],
            stdin=subprocess.PIPE,
            pass_fds=[listening.fileno()],
            cwd=_HERE.parents[1],
        ):
            listening.close()  # so that clients fail at once if the server has died
            yield [sys.executable, "-IS", str(_HERE / "warm_client.py"), f"{folder}/socket"]


def _prepare() -> None:
    with pause_gc_for_imports():
        for module in ("bot.cli.chat", "bot.console.chat", "alembic.command"):
            importlib.import_module(module)
        cache_history()
        for name in clusters.CLUSTERS:
            clusters.replay_history(name, Delays(), clusters.SettableClock(SystemClock().now), new_uid, seeded=True)


def _accept(listening: socket.socket) -> socket.socket:
    """Return each connection in a process of its own. The server exits when its standard input ends."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    while listening in select.select([listening, sys.stdin], [], [])[0]:
        client, _ = listening.accept()
        if not os.fork():
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            listening.close()
            return client
        client.close()
    sys.exit()


def _run(client: socket.socket) -> None:
    """Run the command with the client's streams, arguments, folder and environment."""
    _, streams, _, _ = socket.recv_fds(client, 1, 3)
    with client.makefile() as lines:
        sys.argv[1:], folder, environ = json.loads(lines.readline())
        client.sendall(b"+")
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    if pid := os.fork():
        threading.Thread(target=_pass_signals, args=(client, pid), daemon=True).start()
        with suppress(OSError):
            client.sendall(b"%d" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
        os._exit(0)
    client.close()
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environ)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    sys.stdin, sys.stdout, sys.stderr = (os.fdopen(number, mode, closefd=False) for number, mode in enumerate("rww"))
    main()


def _pass_signals(client: socket.socket, pid: int) -> None:
    """Send on the signals that the client gets, and kill the command when the client is gone."""
    with suppress(OSError):
        while number := client.recv(1):
            os.kill(pid, number[0])
        os.kill(pid, signal.SIGKILL)


if __name__ == "__main__":
    _prepare()
    _run(_accept(socket.socket(fileno=int(sys.argv[1]))))
