"""One replica of the service as a process of its own: it dies or freezes at a named call where it is told to.

Run by `rigs.replicas.fleet`: it listens on the socket given as its argument, and forks a replica for each
connection. Each line is an instruction: `request` submits a request as a front end would, and `strike` arms a crash.
Posts go to a file. Crashes are injected by wrapping the product's methods.
"""

import asyncio
import ctypes
import json
import os
import select
import signal
import socket
import sys
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from pydantic import SecretStr
from rigs.slack.rates import relax_rate_limits
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN

from bot.cli.run import start_bot
from bot.core.errors import StoreUnavailable
from bot.core.inbox import Request
from bot.core.ledger import ActionRecord, ActionState
from bot.core.outbox import OutgoingMessage
from bot.kube.credentials import Kubeconfig
from bot.kube.writer import ClusterWriter
from bot.runtime.backend import Service, open_service
from bot.runtime.wiring import load_registry, log_to_stderr
from bot.settings import LogLevel, Settings
from bot.store.inbox import SqlInbox
from bot.store.ledger import SqlLedger
from bot.store.locks import SqlLockStore
from bot.store.outbox import SqlOutbox

_DIE_WITH_PARENT: Final = 1  # PR_SET_PDEATHSIG: also a frozen one does not outlive the tests


@dataclass(frozen=True)
class ReplicaConfig:
    """What a replica is given. `posts` is the file that all append to, `log` its standard error; times in seconds.

    `slack` is the address of a Web API: with it the whole bot runs behind its Slack front end, and `posts` stays empty.
    """

    database: str
    kubeconfig: str
    clusters: tuple[str, ...]
    policy: str
    posts: str
    log: str
    lease: float
    follow_limit: float
    slack: str = ""


@dataclass(frozen=True)
class Crash:
    """SIGKILL (or another signal) before or after the n-th call of a method."""

    point: str
    after: bool = False
    nth: int = 1
    signal: int = signal.SIGKILL


class FilePoster:
    """The front end's poster: each post is a line that is on the disk before it counts."""

    def __init__(self, path: Path) -> None:
        self._file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        self._handles = 0

    async def post(self, outgoing: OutgoingMessage) -> str:
        self._handles += 1
        handle = outgoing.handle or f"{os.getpid()}.{self._handles}"
        reply = outgoing.message.reply
        line = {
            "key": outgoing.message.key,
            "actor": outgoing.message.actor,
            "channel": outgoing.message.channel,
            "private": outgoing.message.private,
            "version": outgoing.version,
            "handle": handle,
            "anew": not outgoing.handle,
            "pid": os.getpid(),
            "tone": reply.tone.value,
            "headline": reply.headline,
            "buttons": {button.label: button.id for button in reply.buttons()},
        }
        os.write(self._file, json.dumps(line).encode() + b"\n")
        os.fsync(self._file)
        return handle


POINTS: Final[Mapping[str, tuple[type, str]]] = {
    "inbox.accept": (SqlInbox, "accept"),
    "inbox.claim": (SqlInbox, "claim"),
    "ledger.begin": (SqlLedger, "add_action"),
    "ledger.fate": (SqlLedger, "record_revision"),
    "ledger.confirm_lease": (SqlLedger, "confirm_lease"),
    "writer.send": (ClusterWriter, "send"),
    "ledger.advance": (SqlLedger, "advance_action"),
    "outbox.post": (SqlOutbox, "post"),
    "outbox.due": (SqlOutbox, "claim_due"),
    "poster.post": (FilePoster, "post"),
    "outbox.posted": (SqlOutbox, "mark_posted"),
    "inbox.finish": (SqlInbox, "finish"),
}
"""The named crash points, each before and after its call, in the order of a request."""

LOCK_POINTS: Final[Mapping[str, tuple[type, str]]] = {"holds.apply": (SqlLockStore, "apply")}
"""A crash point that only locks and freezes come by."""

REVIEW_POINTS: Final[Mapping[str, tuple[type, str]]] = {"ledger.review": (SqlLedger, "record_review")}
"""A crash point that only the review of a break-glass change passes."""

TRANSITION_POINTS: Final[Mapping[str, tuple[type, str, ActionState]]] = {
    f"ledger.{step} {state.value}": (SqlLedger, {"begin": "add_action", "advance": "advance_action"}[step], state)
    for step, states in {
        "begin": (ActionState.PENDING, ActionState.WAITING, ActionState.EXECUTING),
        "advance": (
            ActionState.PENDING,
            ActionState.EXECUTING,
            ActionState.FOLLOWING,
            ActionState.DONE,
            ActionState.DENIED,
            ActionState.CANCELLED,
            ActionState.EXPIRED,
        ),
    }.items()
    for state in states
}
"""The steps in an action's life by where they lead: a vote is `ledger.advance pending`, the last one `… executing`."""


class CrashInjector:
    """All points, and the strike that is armed."""

    def __init__(self) -> None:
        self._crash: Crash | None = None
        self._left = 0
        for point, (owner, name) in {**POINTS, **LOCK_POINTS, **REVIEW_POINTS}.items():
            setattr(owner, name, self._wrap(point, getattr(owner, name)))
        for point, (owner, name, state) in TRANSITION_POINTS.items():
            setattr(owner, name, self._wrap(point, getattr(owner, name), state))

    def arm(self, crash: Crash) -> None:
        self._crash, self._left = crash, crash.nth

    def _wrap(
        self, point: str, original: Callable[..., Awaitable[Any]], state: ActionState | None = None
    ) -> Callable[..., Awaitable[Any]]:
        async def wrapper(*args: Any, **kwargs: Any) -> Any:
            counts = not kwargs.get("dry_run") and state in (None, _find_target_state(args))
            if counts:
                self._pass_point(point, after=False)
            result = await original(*args, **kwargs)
            # A look that found nothing is no moment of anything.
            if counts and result != ():
                self._pass_point(point, after=True)
            return result

        return wrapper

    def _pass_point(self, point: str, *, after: bool) -> None:
        crash = self._crash
        if crash is None or (crash.point, crash.after) != (point, after):
            return
        self._left -= 1
        if not self._left:
            self._crash = None
            os.kill(os.getpid(), crash.signal)


def _find_target_state(args: Sequence[Any]) -> ActionState | None:
    """Into which state a step of the ledger brings an action: the one that is named, or the one it enters in."""
    named = (arg.state if isinstance(arg, ActionRecord) else arg for arg in reversed(args))
    return next((state for state in named if isinstance(state, ActionState)), None)


class ControlConnection:
    """The connection to the test: a wish a line, an answer a line."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    def say(self, **fields: object) -> None:
        self._writer.write(json.dumps(fields).encode() + b"\n")

    async def serve_instructions(self, service: Service, injector: CrashInjector) -> None:
        """Do what is wished, until nobody is there any more."""
        async with asyncio.TaskGroup() as group:
            async for line in self._reader:
                match json.loads(line):
                    case {"request": request}:
                        group.create_task(self._accept(service, Request(**request)))
                    case {"strike": crash}:
                        injector.arm(Crash(**crash))
                        self.say(armed=crash["point"])

    async def _accept(self, service: Service, request: Request) -> None:
        try:
            await service.accept(request)
        except StoreUnavailable:
            self.say(refused=request.id)
        else:
            self.say(accepted=request.id)


@asynccontextmanager
async def _run_service(config: ReplicaConfig, settings: Settings, poster: FilePoster) -> AsyncIterator[Service]:
    if config.slack:
        with relax_rate_limits():
            async with start_bot(settings, Path(config.policy), print, print) as running_bot:
                yield running_bot.service
        return
    sources = {name: Kubeconfig(config.kubeconfig, name) for name in config.clusters}
    registry = load_registry()
    async with open_service(
        settings, registry, sources, Path(config.policy), lambda _store: poster, emit=print
    ) as service:
        yield service


def _build_slack_settings(config: ReplicaConfig) -> Mapping[str, Any]:
    return {
        "kubeconfig": Path(config.kubeconfig),
        "slack_bot_token": SecretStr(BOT_TOKEN),
        "slack_app_token": SecretStr(APP_TOKEN),
        "slack_api_url": config.slack,
        "http_port": 0,
        "health_port": 0,
    }


async def run_replica(connection: socket.socket) -> None:
    """One replica, from its first line (its `ReplicaConfig`) until the connection ends, or it is stopped."""
    reader, writer = await asyncio.open_unix_connection(sock=connection)
    control = ControlConnection(reader, writer)
    config = ReplicaConfig(**json.loads(await reader.readline()))
    log = os.open(config.log, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    os.dup2(log, sys.stderr.fileno())
    control.say(born=os.getpid())
    injector, poster = CrashInjector(), FilePoster(Path(config.posts))
    settings = Settings.model_construct(
        database_url=SecretStr(config.database),
        lease_seconds=config.lease,
        request_timeout_seconds=5.0,
        follow_limit_seconds=config.follow_limit,
        log_level=LogLevel.WARNING,
        commands_per_minute=1_000_000,  # tests type faster than people
        **(_build_slack_settings(config) if config.slack else {}),
    )
    log_to_stderr(settings)
    async with _run_service(config, settings, poster) as service:
        serving_task = asyncio.create_task(control.serve_instructions(service, injector), name="obey")
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, serving_task.cancel)
        control.say(ready=True)
        await asyncio.gather(serving_task, return_exceptions=True)


def serve_forks(path: str) -> None:
    """Fork a replica for each connection, until standard input ends; the long imports are done once, here."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(path)
        listening.listen()
        while listening in select.select([listening, sys.stdin], [], [])[0]:
            connection, _ = listening.accept()
            if os.fork():
                connection.close()
                continue
            ctypes.CDLL(None).prctl(_DIE_WITH_PARENT, signal.SIGKILL)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            listening.close()
            try:
                asyncio.run(run_replica(connection))
            except BaseException:  # noqa: BLE001 - nothing of the parent's may run in the child
                traceback.print_exc()
            os._exit(0)


if __name__ == "__main__":
    serve_forks(sys.argv[1])
