"""A real PostgreSQL for the tests: one server around the pytest run, a fresh database for each test that asks.

It starts when the first test asks, in whichever worker that is; the rig's folder is where the others find it. A test
that kills servers gets its own. Tests that use it carry the marker `postgres` (`rigs.databases.around_pytest`).
"""

import asyncio
import fcntl
import json
import os
import pwd
import secrets
import shutil
import signal
import socket
import subprocess
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Final
from uuid import uuid4

import psutil
import psycopg
from rigs.databases.around_pytest import FOLDER, find_programs

from bot.runtime.wiring import SystemClock
from bot.store.engine import open_store

_TEMPLATE: Final = "migrated"
_TIMEOUT_SECONDS: Final = 60.0


@dataclass(frozen=True, slots=True)
class PostgresServer:
    """One PostgreSQL on loopback, with a password."""

    folder: Path
    port: int
    password: str

    def url(self, database: str = "postgres") -> str:
        return f"postgresql://steersman:{self.password}@127.0.0.1:{self.port}/{database}"

    def start(self) -> None:
        """Start it and wait until it answers."""
        options = f"-p {self.port} -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c max_connections=200"
        self.run("pg_ctl", "start", "--wait", "--silent", "--log=log", "--pgdata=data", f"--options={options}")

    def stop(self) -> None:
        """Throw everybody out and wait until it is gone."""
        self.run("pg_ctl", "stop", "--wait", "--silent", "--mode=fast", "--pgdata=data")

    def kill(self) -> None:
        """kill -9 of all its processes: what had not reached the kernel is lost."""
        first = psutil.Process(int((self.folder / "data" / "postmaster.pid").read_text().split()[0]))
        processes = [first, *first.children(recursive=True)]
        for process in processes:
            with suppress(psutil.NoSuchProcess):
                process.send_signal(signal.SIGKILL)
        psutil.wait_procs(processes, timeout=_TIMEOUT_SECONDS)

    async def sql(self, statement: str, database: str = "postgres") -> list[tuple[object, ...]]:
        async with await psycopg.AsyncConnection.connect(self.url(database), autocommit=True) as connection:
            cursor = await connection.execute(statement.encode())
            return await cursor.fetchall() if cursor.description else []

    async def until(self, condition: str, database: str = "postgres") -> None:
        """Wait until the server finds that a condition holds."""
        while await self.sql(f"SELECT {condition}", database) != [(True,)]:  # noqa: ASYNC110 - it sends no event
            await asyncio.sleep(0.01)

    @asynccontextmanager
    async def database(self, *, migrated: bool = True, encoding: str = "UTF8") -> AsyncIterator[str]:
        """The address of a database that nobody has used before; it goes at the end."""
        name = f"case_{uuid4().hex[:12]}"
        template = _TEMPLATE if migrated else "template0"
        await self.sql(f"CREATE DATABASE {name} TEMPLATE {template} ENCODING '{encoding}'")
        try:
            yield self.url(name)
        finally:
            await self.sql(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")

    def run(self, program: str, *arguments: str) -> None:
        folder = find_programs()
        assert folder is not None, "PostgreSQL is not installed"
        user, group = find_unprivileged_user()
        # The server inherits what it is started with, so no pipe: it would never end.
        with (self.folder / "said").open("ab") as output:
            done = subprocess.run(
                [folder / program, *arguments],
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=_TIMEOUT_SECONDS,
                check=False,
                env={"PATH": os.environ["PATH"], "LC_ALL": "C"},
                user=user,
                group=group,
            )
        assert done.returncode == 0, (self.folder / "said").read_text() + _read_tail(self.folder / "log")


def _read_tail(log: Path) -> str:
    return log.read_text()[-2000:] if log.exists() else ""


def find_unprivileged_user() -> tuple[int | None, int | None]:
    """As which user and group it runs: PostgreSQL refuses to be root."""
    if os.geteuid() != 0:
        return None, None
    users = {user.pw_name: user for user in pwd.getpwall()}
    user = users.get("postgres") or users["nobody"]
    return user.pw_uid, user.pw_gid


def find_free_port() -> int:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port: int = free.getsockname()[1]
        return port


def _create_server(folder: Path, *, durable: bool) -> PostgresServer:
    folder.mkdir(mode=0o700)
    server = PostgresServer(folder, find_free_port(), secrets.token_hex(16))
    password = folder / "password"
    password.write_text(server.password)
    user, group = find_unprivileged_user()
    if user is not None and group is not None:
        for path in (folder, password):
            os.chown(path, user, group)
    server.run(
        "initdb",
        "--pgdata=data",
        "--username=steersman",
        "--auth=scram-sha-256",
        "--pwfile=password",
        "--encoding=UTF8",
        "--locale=C",
        "--no-sync",
    )
    if not durable:
        with (folder / "data" / "postgresql.conf").open("a") as settings:
            settings.write("fsync = off\nsynchronous_commit = off\nfull_page_writes = off\n")
    server.start()
    return server


@contextmanager
def run_own_server(folder: Path | None = None) -> Iterator[PostgresServer]:
    """A server for one test alone, that writes through to the disk: it may be stopped, killed and started again.

    `folder` is for who has no rig around: anybody must be able to enter it.
    """
    server = _create_server((folder or Path(os.environ[FOLDER])) / f"own-{uuid4().hex[:8]}", durable=True)
    try:
        yield server
    finally:
        with suppress(AssertionError):  # the test may have left it dead
            server.stop()
        shutil.rmtree(server.folder)


@contextmanager
def run_standby(primary: PostgresServer) -> Iterator[PostgresServer]:
    """A second server that follows one of `run_own_server`, until it is promoted."""
    folder = primary.folder / "standby"
    folder.mkdir(mode=0o700)
    user, group = find_unprivileged_user()
    if user is not None and group is not None:
        os.chown(folder, user, group)
    standby = PostgresServer(folder, find_free_port(), primary.password)
    standby.run(
        "pg_basebackup",
        f"--dbname={primary.url()}",
        "--pgdata=data",
        "--write-recovery-conf",
        "--checkpoint=fast",
        "--no-sync",
    )
    standby.start()
    try:
        yield standby
    finally:
        standby.stop()


async def get_shared_server() -> PostgresServer:
    """The server of this run, with the template of a migrated database."""
    folder = Path(os.environ[FOLDER])
    state_file = folder / "shared.json"
    with (folder / "lock").open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not state_file.exists():
            server = _create_server(folder / "shared", durable=False)
            await server.sql(f"CREATE DATABASE {_TEMPLATE} TEMPLATE template0")
            await migrate(server.url(_TEMPLATE))
            state_file.write_text(json.dumps([server.port, server.password]))
        port, password = json.loads(state_file.read_text())
    return PostgresServer(folder / "shared", port, password)


async def migrate(url: str) -> None:
    lease = timedelta(seconds=15)
    async with open_store(url, owner="the rig", lease=lease, outbox=True, clock=SystemClock()):
        pass
