"""Stand in for a command that `warm_start.py` runs: hand over streams and signals, and end as the command does."""

import json
import os
import signal
import socket
import sys
from pathlib import Path

_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def run(address: str, *arguments: str) -> int:
    with socket.socket(socket.AF_UNIX) as server:
        server.connect(address)
        socket.send_fds(server, [b"+"], [0, 1, 2])
        server.sendall(json.dumps([arguments, str(Path.cwd()), dict(os.environ)]).encode() + b"\n")
        server.recv(1)
        for number in _SIGNALS:
            signal.signal(number, lambda got, _: server.sendall(bytes([got])))
        code = int(server.recv(8))
    if -code in _SIGNALS:
        signal.signal(-code, signal.SIG_DFL)
        signal.raise_signal(-code)
    return code


if __name__ == "__main__":
    sys.exit(run(*sys.argv[1:]))
