"""A real PgBouncer in front of one of the rig's PostgreSQL servers. It goes on when the server is away.

Debian has it as a package of its own; tests that use it carry `needs_pgbouncer`. `--postgres=required` needs it too.
"""

import os
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final

import pytest
from rigs.databases.around_pytest import NO_PGBOUNCER, PGBOUNCER
from rigs.databases.postgres import PostgresServer, find_free_port, find_unprivileged_user

needs_pgbouncer: Final = pytest.mark.skipif(PGBOUNCER is None, reason=NO_PGBOUNCER)

# The password of the client is also that for the server. A server that is away is asked for again and again, not only
# every 15 seconds.
_SETTINGS: Final = """
[databases]
* = host=127.0.0.1 port={server}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
server_login_retry = 0.1
logfile = log
"""


@dataclass(frozen=True, slots=True)
class PgBouncer:
    """One PgBouncer on loopback."""

    port: int
    password: str

    def url(self, database: str = "postgres") -> str:
        return f"postgresql://steersman:{self.password}@127.0.0.1:{self.port}/{database}"


@contextmanager
def run_pgbouncer(server: PostgresServer, **settings: object) -> Iterator[PgBouncer]:
    """Run a PgBouncer for a server, in transaction mode if the settings say nothing else."""
    assert PGBOUNCER is not None
    port = find_free_port()
    folder = server.folder / f"pgbouncer-{port}"
    folder.mkdir()
    lines = [f"{name} = {value}" for name, value in ({"pool_mode": "transaction"} | settings).items()]
    (folder / "settings.ini").write_text("\n".join([_SETTINGS.format(server=server.port, port=port), *lines]))
    (folder / "users").write_text(f'"steersman" "{server.password}"\n')
    user, group = find_unprivileged_user()  # it refuses to be root, as PostgreSQL does
    if user is not None and group is not None:
        for path in (folder, folder / "users"):
            os.chown(path, user, group)
    process = subprocess.Popen(
        [PGBOUNCER, "--quiet", "settings.ini"], cwd=folder, stdin=subprocess.DEVNULL, user=user, group=group
    )
    try:
        _wait_for_port(port, process)
        yield PgBouncer(port, server.password)
    finally:
        process.kill()
        process.wait()


def _wait_for_port(port: int, process: "subprocess.Popen[bytes]") -> None:
    while process.poll() is None:
        with socket.socket() as client:
            if client.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.01)
    raise AssertionError("PgBouncer did not start")
