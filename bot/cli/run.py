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

import structlog
from prometheus_client import CollectorRegistry

from bot.cli.metrics import BotCollector
from bot.cli.start_checks import SlackCredentials, find_clusters, find_missing, read_slack_credentials
from bot.core.errors import SteersmanError
from bot.core.people import Directory
from bot.core.policy.directory import PolicyDirectory
from bot.kube.credentials import ClusterSource
from bot.runtime.backend import Service, open_service
from bot.runtime.probes import Readiness, serve_probes
from bot.runtime.timers import Job, run_periodically
from bot.runtime.wiring import SystemClock, load_registry, log_to_stderr, read_policy, report_bug, wrap_json_printer
from bot.settings import Settings, SlackMode
from bot.slack.api_client import open_slack_api
from bot.slack.channel_check import find_channel_problem
from bot.slack.directory import Organisation, SlackDirectory
from bot.slack.home_tab import HomeTab
from bot.slack.metrics import SendCollector, SlackMetrics
from bot.slack.receive.command_forms import CommandModals
from bot.slack.receive.http import SignedRequestHandler, serve_http
from bot.slack.receive.listeners import Listeners
from bot.slack.receive.receiver import SlackReceiver
from bot.slack.receive.request_preparer import RequestPreparer
from bot.slack.receive.signature import Verifier
from bot.slack.receive.socket_mode import SocketPool
from bot.slack.receive.workspace_check import WorkspaceCheck
from bot.slack.render.level import Level
from bot.slack.send.counters import SendCounters
from bot.slack.send.immediate import SlackImmediateReplies
from bot.slack.send.message_forms import FormLimits, MessageForms
from bot.slack.send.poster import SlackPoster, StoreLookups, build_slack_poster
from bot.slack.token_check import TokenInfo, build_socket_url_fetcher, check_token_info, fetch_installation
from bot.slack.workspace import SlackWorkspace
from bot.store.engine import Store

_ADDRESS_INTERVAL: Final = timedelta(seconds=20)
_DRAIN_SECONDS: Final = 15.0  # seconds; with all else that is closed it stays below the thirty that Kubernetes gives
_LOAD_BALANCER_GRACE_SECONDS: Final = (
    5.0  # seconds that a load balancer may keep sending to a process that is not ready
)


@dataclass(frozen=True, slots=True)
class RunningBot:
    """What runs; `slack_url` is where Slack's requests come in, "" with sockets."""

    service: Service
    probes_url: str
    slack_url: str
    readiness: Readiness

    async def stop_receiving(self) -> None:
        """Stop receiving. Sockets simply close; HTTP needs a grace period, because Slack does not retry commands."""
        self.readiness.not_ready_reason = "stopping"
        if self.slack_url:
            await asyncio.sleep(_LOAD_BALANCER_GRACE_SECONDS)


def run_bot(settings: Settings, policy: Path, print_line: Callable[[str], None], emit: Callable[[str], None]) -> int:
    """Serve until SIGTERM or SIGINT, and return the exit code.

    `print_line` gets status lines, `emit` audit checkpoints.

    Raises SteersmanError for whatever is wrong at the start.
    """
    logging.captureWarnings(capture=True)
    return asyncio.run(_serve_until_signal(settings, policy, wrap_json_printer(settings, print_line), emit))


async def _serve_until_signal(
    settings: Settings, policy: Path, print_line: Callable[[str], None], emit: Callable[[str], None]
) -> int:
    stop = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    log_to_stderr(settings)
    async with start_bot(settings, policy, print_line, emit) as running_bot:
        await stop.wait()
        print_line("Stopping: no new requests are accepted; running ones are finished or handed over.")
        await running_bot.stop_receiving()
    return 0


@asynccontextmanager
async def start_bot(
    settings: Settings, policy_file: Path, print_line: Callable[[str], None], emit: Callable[[str], None]
) -> AsyncIterator[RunningBot]:
    """Run the whole bot during the block. Raises SteersmanError if it cannot start."""
    keys, commands = read_slack_credentials(settings), load_registry()
    sources, missing_contexts = find_clusters(settings, read_policy(policy_file, commands))
    token_info = await fetch_installation(keys.bot_token, settings.slack_api_url)
    check_token_info(token_info, workspace=settings.slack_workspace, app=settings.slack_app)
    clock, registry, counters = SystemClock(), CollectorRegistry(), SendCounters()
    metrics, readiness = SlackMetrics(registry), Readiness()
    registry.register(SendCollector(counters))
    lease = timedelta(seconds=settings.lease_seconds)

    def build_poster(store: Store) -> SlackPoster:
        message_lookup, name = (
            StoreLookups(store.inbox.get_route, store.outbox.get_handle),
            f"@{token_info.installation.bot_name}",
        )
        limits = FormLimits(Level[settings.slack_message_form.name], Level[settings.slack_ephemeral_form.name])
        forms = MessageForms(clock, counters, limits, _log_refused_form)
        return build_slack_poster(
            api,
            message_lookup,
            clock,
            counters,
            report_bug,
            lease=lease,
            name=name,
            publish_home=show_home,
            forms=forms,
        )

    home: HomeTab | None = None

    async def show_home(person: str) -> None:
        if home is not None:
            await home.publish(person)

    jobs: list[Job] = []

    def build_directory(policy_directory: PolicyDirectory) -> Directory:
        organisation = Organisation(token_info.installation.workspace, token_info.installation.enterprise)
        directory = SlackDirectory(api, policy_directory, organisation, clock)
        jobs.append(Job("addresses", _ADDRESS_INTERVAL, directory.pin_addresses))
        return directory

    def report_uninstall() -> None:
        readiness.not_ready_reason = "the app was taken out of the workspace"
        structlog.get_logger().error("the app was taken out of the workspace, or its tokens were revoked")

    async with AsyncExitStack() as stack:
        enter = stack.enter_async_context
        probes_url = await enter(serve_probes(settings.listen_host, settings.health_port, readiness, registry))
        api = await enter(open_slack_api(keys.bot_token, time_limit=lease / 3, base_url=settings.slack_api_url))
        check_channel = partial(find_channel_problem, api)
        immediate_replies = SlackImmediateReplies(api)
        workspace_check = WorkspaceCheck(token_info.installation, immediate_replies.is_channel_shared, clock)
        service = await enter(
            open_service(
                settings,
                commands,
                sources,
                policy_file,
                build_poster,
                emit=emit,
                build_directory=build_directory,
                check_channel=check_channel,
                workspace=SlackWorkspace(api, f"@{token_info.installation.bot_name}"),
                build_handler=lambda pipeline, ledger: RequestPreparer(
                    pipeline, ledger.get_button, workspace_check, immediate_replies
                ),
            )
        )
        for job in jobs:
            await job.run()
        await enter(run_periodically(jobs, report_bug))
        registry.register(BotCollector(service.monitor))
        readiness.list_unreachable = lambda: service.monitor.unreachable
        home = HomeTab(api, service.directory, service.ledger, service.policy, commands, clock, settings.command)
        receiver = SlackReceiver(
            workspace_check,
            service,
            immediate_replies,
            metrics,
            modals=CommandModals(service.pipeline.forms, menus_load=settings.slack_mode is not SlackMode.HTTP),
            prefix=settings.command,
            publish_home=show_home,
            on_uninstalled=report_uninstall,
            can_read_files="files:read" in token_info.scopes,
            report=report_bug,
        )
        listeners = Listeners(receiver, token_info.installation, report_bug)
        stack.push_async_callback(service.drain, _DRAIN_SECONDS)
        stack.push_async_callback(receiver.drain_replies)
        checks = {"database": service.monitor.can_write, "clusters": service.monitor.can_reach_cluster}
        slack_url = ""
        if settings.slack_mode is SlackMode.HTTP:
            requests = SignedRequestHandler(listeners, Verifier(keys.signing_secret), clock, metrics)
            slack_url = await enter(serve_http(requests, settings.listen_host, settings.http_port))
            readiness.checks = checks
        else:
            sockets = await enter(_open_sockets(settings, keys, listeners, token_info, metrics))
            readiness.checks = {**checks, "Slack": sockets.is_connected}
        running_bot = RunningBot(service, probes_url, slack_url, readiness)
        missing = await find_missing(settings, token_info, missing_contexts, api, service.policy())
        for text in _format_start_screen(settings, token_info, sources, missing, running_bot):
            print_line(text)
        readiness.not_ready_reason = ""
        try:
            yield running_bot
        finally:
            readiness.not_ready_reason = "stopping"


@asynccontextmanager
async def _open_sockets(
    settings: Settings, keys: SlackCredentials, listeners: Listeners, token_info: TokenInfo, metrics: SlackMetrics
) -> AsyncIterator[SocketPool]:
    log = structlog.get_logger()

    def log_socket_error(error: SteersmanError) -> None:
        log.warning("no socket to Slack", why=error.message, cure=error.hint)

    sockets = SocketPool(
        listeners,
        build_socket_url_fetcher(keys.app_token, settings.slack_api_url),
        token_info.installation.app,
        SystemClock(),
        metrics,
        count=settings.slack_sockets,
        on_connect_error=log_socket_error,
        report=report_bug,
        random=random.random,
    )
    await sockets.open()
    try:
        yield sockets
    finally:
        await sockets.close()


def _log_refused_form(reason: str) -> None:
    cure = "`steersman doctor --send CHANNEL` names the setting that avoids it."
    structlog.get_logger().warning("Slack refused a message, so a simpler form is sent", why=reason, cure=cure)


def _format_start_screen(
    settings: Settings,
    token_info: TokenInfo,
    sources: Mapping[str, ClusterSource],
    missing: Sequence[str],
    running_bot: RunningBot,
) -> list[str]:
    """Return one screen: what the bot is connected to, and what is missing, each with its fix."""
    installation, version = token_info.installation, metadata.version("steersman")
    transport = (
        f"HTTP, at {running_bot.slack_url}"
        if running_bot.slack_url
        else f"Socket Mode, {settings.slack_sockets} sockets"
    )
    return [
        f"Steersman {version} serves {installation.workspace_name} ({installation.workspace}) as "
        f"@{installation.bot_name}.",
        f"  Slack      {transport}; people type {settings.command}",
        f"  clusters   {', '.join(sources)}",
        f"  database   {running_bot.service.database}",
        f"  probes     {running_bot.probes_url}/healthz, /readyz, /metrics",
        *(f"  missing    {missing_item}" for missing_item in missing),
    ]
