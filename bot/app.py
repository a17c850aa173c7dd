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
from bot.core.masking import hidden
from bot.core.people import Directory
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.requests.pipeline import Limits, Pipeline
from bot.core.rollouts.watcher import Limits as FollowLimits
from bot.core.services import WritableServices
from bot.kube.clusters import KubeClusters, Options, connect
from bot.kube.credentials import Source
from bot.kube.kubeconfig import contexts
from bot.kube.transport import AT_ONCE
from bot.policyfile.load import load
from bot.policyfile.problem import BadPolicy, Problem
from bot.rbac.selfaudit import ask_again, named_namespaces, refuse_overprivileged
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
async def clusters_on(
    settings: Settings, sources: Mapping[str, Source], guarded: Policy | None, *, at_once: int = AT_ONCE
) -> AsyncIterator[KubeClusters]:
    """Open these clusters. If none can be opened, raise the first one's error.

    With a policy (`guarded`), ask each cluster first whether the bot's own login may do too much, and raise Forbidden
    then; one that cannot be asked is barred until it answers.
    """
    async with AsyncExitStack() as stack:
        clusters = await open_clusters(settings, sources, at_once=at_once)
        stack.push_async_callback(clusters.close)
        if guarded is not None:
            await stack.enter_async_context(_guarded(settings, clusters, guarded))
        yield clusters


@asynccontextmanager
async def pipeline_with(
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
        limits=Limits(follow=FollowLimits(total=timedelta(seconds=settings.follow_limit_seconds))),
    )
    try:
        yield pipeline
    finally:
        await pipeline.close()


async def open_clusters(settings: Settings, sources: Mapping[str, Source], *, at_once: int = AT_ONCE) -> KubeClusters:
    """Open these clusters; the caller must close them. If none can be opened, raise the first one's error."""
    clusters = await connect(
        sources,
        Options(
            clock=SystemClock(),
            random=random.random,
            agent=f"steersman/{metadata.version('steersman')}",
            manager=settings.field_manager,
            deadline=settings.request_timeout_seconds,
            at_once=at_once,
        ),
    )
    if len(clusters.failures) == len(sources):
        await clusters.close()
        raise next(iter(clusters.failures.values()))
    return clusters


@asynccontextmanager
async def _guarded(settings: Settings, clusters: KubeClusters, policy: Policy) -> AsyncIterator[None]:
    log = structlog.get_logger()

    def told(cluster: str, error: SteersmanError) -> None:
        log.warning(
            "the check of the bot's own permissions failed", cluster=cluster, why=error.message, cure=error.hint
        )

    clock, namespaces = SystemClock(), named_namespaces(policy)
    barred = await refuse_overprivileged(clusters, namespaces, allowed=settings.allow_overprivileged, told=told)
    async with beside(lambda: ask_again(clusters, barred, namespaces, clock=clock, told=told)):
        yield


def kubeconfig_path(settings: Settings) -> str:
    """The kubeconfig that is meant, found as kubectl finds it."""
    return str(settings.kubeconfig or os.environ.get("KUBECONFIG") or Path("~/.kube/config").expanduser())


def context_place(path: str, context: str | None) -> Place:
    """The cluster (called as its context) and the namespace of a context, else of the kubeconfig's current one.

    Raises NotFound where neither is there.
    """
    chosen = next((one for one in contexts(path) if one.name == context or (context is None and one.current)), None)
    if chosen is None and context is None:
        raise NotFound("The kubeconfig has no current context.", hint="Name one with --context.")
    return Place(chosen.name if chosen else str(context), (chosen.namespace if chosen else "") or "default")


@asynccontextmanager
async def beside(run: Callable[[], Awaitable[None]]) -> AsyncIterator[None]:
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
    return CommandRegistry.of(commands)


def read_policy(path: Path, registry: CommandRegistry) -> Policy:
    """The policy of a file. Raises BadPolicy with every problem and its line."""
    try:
        raw = path.read_bytes()
    except OSError as error:
        raise BadPolicy([Problem(0, f"{path} cannot be read: {error.strerror}")]) from error
    return load(raw, registry)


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
        _without_secrets,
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


def log_end(message: str, hint: str, bug: Exception | None) -> None:
    """Log as JSON why the bot ended, also where the log has not been set up yet."""
    log_to_stderr(Settings.model_construct(log_format=LogFormat.JSON))
    structlog.get_logger().critical(message, cure=hint, exc_info=bug)


def spoken(settings: Settings, say: Callable[[str], None]) -> Callable[[str], None]:
    """Wrap `say` so that each line becomes a JSON object if the log format is JSON."""
    if settings.log_format is not LogFormat.JSON:
        return say
    return lambda line: say(json.dumps({"event": line.strip(), "level": "info"}, ensure_ascii=False))


def _without_secrets(_logger: object, _method: str, event: EventDict) -> EventDict:
    """Redact anything that looks like a secret from a log line, including tracebacks."""
    return {key: hidden(value) if isinstance(value, str) else value for key, value in event.items()}
