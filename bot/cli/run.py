"""`steersman run`: the service with its connection to Slack: check the tokens, connect all parts, report what works.

Startup fails early, with one sentence. Shutdown loses nothing: stop receiving, finish or release the acknowledged
requests, then close the connections.
"""

import asyncio
import logging
import random
import signal
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from importlib import metadata
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

import structlog
from prometheus_client import CollectorRegistry

from bot.app import SystemClock, load_registry, log_to_stderr, read_policy, report_bug, spoken
from bot.backend import Service, serving
from bot.cli.metrics import BotCollector
from bot.cli.start_checks import Keys, find_clusters, find_missing, read_keys
from bot.core.errors import SteersmanError
from bot.core.people import Directory
from bot.core.policy.directory import PolicyDirectory
from bot.kube.credentials import Source
from bot.probes import Readiness, probes
from bot.settings import Settings, SlackMode
from bot.slack.api_client import web
from bot.slack.channel_check import channel_objection
from bot.slack.directory import Organisation, SlackDirectory
from bot.slack.home_tab import HomeTab
from bot.slack.metrics import SendCollector, SlackMetrics
from bot.slack.receive.http import SignedRequests, listening
from bot.slack.receive.listeners import Listeners
from bot.slack.receive.receiver import SlackReceiver
from bot.slack.receive.signature import Verifier
from bot.slack.receive.socket_mode import Sockets
from bot.slack.receive.workspace_check import WorkspaceCheck
from bot.slack.send.counters import SendCounters
from bot.slack.send.immediate import ImmediateReplies
from bot.slack.send.poster import Memory, SlackPoster, slack_poster
from bot.slack.token_check import Granted, check_granted, fetch_installation, socket_urls
from bot.store.engine import Store

_DRAINS: Final = 15.0  # seconds; with all else that is closed it stays below the thirty that Kubernetes gives
_STILL_SENT_HERE: Final = 5.0  # seconds that a load balancer may keep sending to a process that is not ready


@dataclass(frozen=True, slots=True)
class RunningBot:
    """What runs; `slack_at` is where Slack's requests come in, "" with sockets."""

    service: Service
    probes_at: str
    slack_at: str
    readiness: Readiness

    async def leave(self) -> None:
        """Stop receiving. Sockets simply close; HTTP needs a grace period, because Slack does not retry commands."""
        self.readiness.hindered = "stopping"
        if self.slack_at:
            await asyncio.sleep(_STILL_SENT_HERE)


def run_bot(settings: Settings, policy: Path, say: Callable[[str], None], emit: Callable[[str], None]) -> int:
    """Serve until SIGTERM or SIGINT, and return the exit code. `say` gets status lines, `emit` audit checkpoints.

    Raises SteersmanError for whatever is wrong at the start.
    """
    logging.captureWarnings(capture=True)
    return asyncio.run(_run(settings, policy, spoken(settings, say), emit))


async def _run(settings: Settings, policy: Path, say: Callable[[str], None], emit: Callable[[str], None]) -> int:
    stop = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    log_to_stderr(settings)
    async with running(settings, policy, say, emit) as standing:
        await stop.wait()
        say("Stopping: no new requests are accepted; running ones are finished or handed over.")
        await standing.leave()
    return 0


@asynccontextmanager
async def running(
    settings: Settings, policy_file: Path, say: Callable[[str], None], emit: Callable[[str], None]
) -> AsyncIterator[RunningBot]:
    """Run the whole bot during the block. Raises SteersmanError if it cannot start."""
    keys, commands = read_keys(settings), load_registry()
    sources, unknown = find_clusters(settings, read_policy(policy_file, commands))
    found = await fetch_installation(keys.bot_token, settings.slack_api_url)
    check_granted(found, workspace=settings.slack_workspace, app=settings.slack_app)
    clock, registry, tally = SystemClock(), CollectorRegistry(), SendCounters()
    figures, readiness = SlackMetrics(registry), Readiness()
    registry.register(SendCollector(tally))
    lease = timedelta(seconds=settings.lease_seconds)

    def poster(store: Store) -> SlackPoster:
        memory, name = Memory(store.inbox.route, store.outbox.handle), f"@{found.installed.bot_name}"
        return slack_poster(line, memory, clock, tally, report_bug, lease=lease, name=name, home=show_home)

    home: HomeTab | None = None

    async def show_home(person: str) -> None:
        if home is not None:
            await home.publish(person)

    def people(known: PolicyDirectory) -> Directory:
        return SlackDirectory(line, known, Organisation(found.installed.workspace, found.installed.enterprise), clock)

    def lost() -> None:
        readiness.hindered = "the app was taken out of the workspace"
        structlog.get_logger().error("the app was taken out of the workspace, or its tokens were revoked")

    async with AsyncExitStack() as stack:
        enter = stack.enter_async_context
        probes_at = await enter(probes(settings.listen_host, settings.health_port, readiness, registry))
        replies = {_origin(settings.slack_api_url), "https://hooks.slack.com"}
        line = await enter(
            web(keys.bot_token, within=lease / 3, base_url=settings.slack_api_url, reply_origins=replies)
        )
        objection = partial(channel_objection, line)
        service = await enter(
            serving(settings, commands, sources, policy_file, poster, emit=emit, people=people, objection=objection)
        )
        registry.register(BotCollector(service.monitor))
        readiness.lacking = lambda: service.monitor.unreachable
        asides = ImmediateReplies(line)
        home = HomeTab(line, service.directory, service.ledger, service.policy, commands, clock, settings.command)
        gate = WorkspaceCheck(found.installed, asides.shared, clock)
        door = SlackReceiver(
            gate,
            service,
            asides,
            figures,
            prefix=settings.command,
            home=show_home,
            lost=lost,
            report=report_bug,
        )
        listeners = Listeners(door, found.installed, report_bug)
        stack.push_async_callback(service.drain, _DRAINS)
        stack.push_async_callback(door.settle)
        checks = {"database": service.monitor.writes, "clusters": service.monitor.reaches}
        slack_at = ""
        if settings.slack_mode is SlackMode.HTTP:
            requests = SignedRequests(listeners, Verifier(keys.signing_secret), clock, figures)
            slack_at = await enter(listening(requests, settings.listen_host, settings.http_port))
            readiness.checks = checks
        else:
            sockets = await enter(_open_sockets(settings, keys, listeners, found, figures))
            readiness.checks = {**checks, "Slack": sockets.connected}
        standing = RunningBot(service, probes_at, slack_at, readiness)
        missing = await find_missing(settings, found, unknown, line, service.policy())
        for told in _told(settings, found, sources, missing, standing):
            say(told)
        readiness.hindered = ""
        try:
            yield standing
        finally:
            readiness.hindered = "stopping"


@asynccontextmanager
async def _open_sockets(
    settings: Settings, keys: Keys, listeners: Listeners, found: Granted, figures: SlackMetrics
) -> AsyncIterator[Sockets]:
    log = structlog.get_logger()

    def trouble(error: SteersmanError) -> None:
        log.warning("no socket to Slack", why=error.message, cure=error.hint)

    sockets = Sockets(
        listeners,
        socket_urls(keys.app_token, settings.slack_api_url),
        found.installed.app,
        SystemClock(),
        figures,
        count=settings.slack_sockets,
        trouble=trouble,
        report=report_bug,
        random=random.random,
    )
    await sockets.open()
    try:
        yield sockets
    finally:
        await sockets.close()


def _told(
    settings: Settings, found: Granted, sources: Mapping[str, Source], missing: Sequence[str], standing: RunningBot
) -> list[str]:
    """Return one screen: what the bot is connected to, and what is missing, each with its fix."""
    ours, version = found.installed, metadata.version("steersman")
    way = f"HTTP, at {standing.slack_at}" if standing.slack_at else f"Socket Mode, {settings.slack_sockets} sockets"
    return [
        f"Steersman {version} serves {ours.workspace_name} ({ours.workspace}) as @{ours.bot_name}.",
        f"  Slack      {way}; people type {settings.command}",
        f"  clusters   {', '.join(sources)}",
        f"  database   {standing.service.database}",
        f"  probes     {standing.probes_at}/healthz, /readyz, /metrics",
        *(f"  missing    {one}" for one in missing),
    ]


def _origin(url: str) -> str:
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc}"
