"""The composition root: build, wire, start and stop the adapters."""

import asyncio
import json
import logging
import os
import random
import secrets
import sys
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from datetime import UTC, datetime, timedelta
from functools import cache
from importlib import metadata
from pathlib import Path
from typing import Final

import structlog
from structlog.typing import EventDict

import commands
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound, SteersmanError
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.masking import redact
from bot.core.people import Directory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.requests.pipeline import Pipeline, PipelineLimits
from bot.core.services import WritableServices
from bot.former_names import install_former_names
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import ClusterSource
from bot.kube.kubeconfig import list_contexts
from bot.kube.transport import AT_ONCE
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy, PolicyProblem
from bot.rbac.selfaudit import list_named_namespaces, recheck_blocked, refuse_overprivileged
from bot.settings import LogFormat, Settings

# Letters and digits that are not mistaken for one another when read aloud at night.
_ALPHABET: Final = "23456789abcdefghjkmnpqrstvwxyz"  # pragma: allowlist secret


class SystemClock:
    """The real clock."""

    def now(self) -> datetime:
        return datetime.now(UTC)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


@asynccontextmanager
async def connect_clusters(
    settings: Settings, sources: Mapping[str, ClusterSource], guard_policy: Policy | None, *, concurrency: int = AT_ONCE
) -> AsyncIterator[KubeClusters]:
    """Open these clusters. If none can be opened, raise the first one's error.

    With a policy (`guard_policy`), ask each cluster first whether the bot's own login may do too much, and raise
    Forbidden then; one that cannot be asked is barred until it answers.
    """
    async with AsyncExitStack() as stack:
        clusters = await open_clusters(settings, sources, concurrency=concurrency)
        stack.push_async_callback(clusters.close)
        if guard_policy is not None:
            await stack.enter_async_context(_guard_privileges(settings, clusters, guard_policy))
        yield clusters


@asynccontextmanager
async def build_pipeline(
    settings: Settings,
    registry: CommandRegistry,
    clusters: KubeClusters,
    policy: Callable[[], Policy],
    directory: Directory,
    services: WritableServices,
) -> AsyncIterator[Pipeline]:
    """Make the pipeline on open clusters."""
    pipeline = Pipeline(
        registry=registry,
        policy=policy,
        directory=directory,
        clusters=clusters,
        services=services,
        clock=SystemClock(),
        new_id=new_id,
        new_audit_id=new_uid,
        report=report_bug,
        prefix=settings.command,
        limits=PipelineLimits(follow=FollowLimits(total=timedelta(seconds=settings.follow_limit_seconds))),
    )
    try:
        yield pipeline
    finally:
        await pipeline.close()


async def open_clusters(
    settings: Settings, sources: Mapping[str, ClusterSource], *, concurrency: int = AT_ONCE
) -> KubeClusters:
    """Open these clusters; the caller must close them. If none can be opened, raise the first one's error."""
    clusters = await connect(
        sources,
        ConnectionOptions(
            clock=SystemClock(),
            random=random.random,
            agent=f"steersman/{metadata.version('steersman')}",
            manager=settings.field_manager,
            deadline=settings.request_timeout_seconds,
            at_once=concurrency,
        ),
    )
    if len(clusters.failures) == len(sources):
        await clusters.close()
        raise next(iter(clusters.failures.values()))
    return clusters


@asynccontextmanager
async def _guard_privileges(settings: Settings, clusters: KubeClusters, policy: Policy) -> AsyncIterator[None]:
    log = structlog.get_logger()

    def log_failure(cluster: str, error: SteersmanError) -> None:
        log.warning(
            "the check of the bot's own permissions failed", cluster=cluster, why=error.message, cure=error.hint
        )

    clock, namespaces = SystemClock(), list_named_namespaces(policy)
    blocked_clusters = await refuse_overprivileged(
        clusters, namespaces, allowed=settings.allow_overprivileged, on_finding=log_failure
    )
    async with run_in_background(
        lambda: recheck_blocked(clusters, blocked_clusters, namespaces, clock=clock, on_finding=log_failure)
    ):
        yield


def find_kubeconfig(settings: Settings) -> str:
    """The kubeconfig that is meant, found as kubectl finds it."""
    return str(settings.kubeconfig or os.environ.get("KUBECONFIG") or Path("~/.kube/config").expanduser())


def find_context_place(path: str, context: str | None) -> Place:
    """The cluster (called as its context) and the namespace of a context, else of the kubeconfig's current one.

    Raises NotFound where neither is there.
    """
    chosen = next(
        (
            kube_context
            for kube_context in list_contexts(path)
            if kube_context.name == context or (context is None and kube_context.current)
        ),
        None,
    )
    if chosen is None and context is None:
        raise NotFound("The kubeconfig has no current context.", hint="Name one with --context.")
    return Place(chosen.name if chosen else str(context), (chosen.namespace if chosen else "") or "default")


@asynccontextmanager
async def run_in_background(run: Callable[[], Awaitable[None]]) -> AsyncIterator[None]:
    """Run a background task until the block exits."""
    task = asyncio.ensure_future(run())
    try:
        yield
    finally:
        task.cancel()
        with suppress(asyncio.CancelledError):
            await task


@cache
def load_registry() -> CommandRegistry:
    """Import the command files, once in a process. Each entry point calls this and passes the registry down."""
    install_former_names()  # also where the whole folder is an earlier release's
    return CommandRegistry.of(commands)


def read_policy(path: Path, registry: CommandRegistry) -> Policy:
    """The policy of a file. Raises BadPolicy with every problem and its line."""
    try:
        raw = path.read_bytes()
    except OSError as error:
        raise BadPolicy([PolicyProblem(0, f"{path} cannot be read: {error.strerror}")]) from error
    return load_policy(raw, registry)


def new_id() -> str:
    """Eight letters and digits: short enough to be typed, and never the same twice in the life of a database."""
    return "".join(secrets.choice(_ALPHABET) for _ in range(8))


def new_uid() -> str:
    return str(uuid.uuid4())


def report_bug(reference: str, error: Exception) -> None:
    """Log a bug under the reference that the person was given."""
    structlog.get_logger().error("bug", reference=reference, exc_info=error)


def log_to_stderr(settings: Settings) -> None:
    """Write the log as the settings say, also the lines of libraries: of those only warnings.

    At lower levels libraries log statements with their parameters, and so what people typed.
    """
    level = logging.getLevelNamesMapping()[settings.log_level.upper()]
    processors: list[structlog.typing.Processor] = [
        structlog.processors.add_log_level,
        structlog.processors.TimeStamper(fmt="iso"),
        structlog.processors.format_exc_info,
        _redact_log_event,
        structlog.processors.JSONRenderer()
        if settings.log_format is LogFormat.JSON
        else structlog.dev.ConsoleRenderer(colors=False),
    ]
    structlog.configure(
        processors=processors,
        wrapper_class=structlog.make_filtering_bound_logger(level),
        logger_factory=structlog.PrintLoggerFactory(sys.stderr),
    )
    handler = logging.StreamHandler(sys.stderr)
    plain = structlog.stdlib.ProcessorFormatter.remove_processors_meta
    handler.setFormatter(structlog.stdlib.ProcessorFormatter(processors=[plain, *processors]))
    logging.basicConfig(level=max(level, logging.WARNING), handlers=[handler])


def log_exit(message: str, hint: str, bug: Exception | None) -> None:
    """Log as JSON why the bot ended, also where the log has not been set up yet."""
    log_to_stderr(Settings.model_construct(log_format=LogFormat.JSON))
    structlog.get_logger().critical(message, cure=hint, exc_info=bug)


def wrap_json_printer(settings: Settings, print_line: Callable[[str], None]) -> Callable[[str], None]:
    """Wrap `print_line` so that each line becomes a JSON object if the log format is JSON."""
    if settings.log_format is not LogFormat.JSON:
        return print_line
    return lambda line: print_line(json.dumps({"event": line.strip(), "level": "info"}, ensure_ascii=False))


def _redact_log_event(_logger: object, _method: str, event: EventDict) -> EventDict:
    """Redact anything that looks like a secret from a log line, including tracebacks."""
    return {key: redact(value) if isinstance(value, str) else value for key, value in event.items()}
