"""The service behind a front end: requests reach the pipeline through the inbox, and replies leave by the outbox.

Any number of these processes can share one PostgreSQL and resume each other's unfinished work.
"""

from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Final

import structlog

from bot.core.audit.checkpoints import Checkpointer
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound, SteersmanError, StoreUnavailable
from bot.core.inbox import Inbox, Request
from bot.core.ledger import Ledger
from bot.core.masking import redact_line
from bot.core.outbox import ChannelCheck, Outbox
from bot.core.parsing.forms import Suggestions
from bot.core.people import Directory
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.pins import Pins
from bot.core.reply import SECRET_FORM, Button
from bot.core.requests.inbox_worker import InboxWorker, RequestHandler
from bot.core.requests.outbox_worker import OutboxWorker, Poster
from bot.core.requests.pipeline import Pipeline
from bot.core.requests.rate_limit import RateLimit
from bot.core.requests.typed_secrets import mask_unnamed_value
from bot.core.services import TERMINAL, Workspace
from bot.kube.credentials import ClusterSource
from bot.policyfile.reloader import PolicySource
from bot.runtime.alert_loop import watch_for_alerts
from bot.runtime.digest_loop import Digests, allow_all_channels
from bot.runtime.monitor import Monitor
from bot.runtime.timers import Job, run_periodically
from bot.runtime.wiring import SystemClock, build_pipeline, connect_clusters, new_uid, report_bug, run_in_background
from bot.settings import Settings
from bot.signing import load_signer
from bot.store.engine import Store, open_store

_MAX_CONCURRENT_REQUESTS: Final = 64
_RENEWALS_PER_LEASE: Final = 5
_RETENTION: Final = timedelta(days=90)
"""How long what was answered, posted or pressed is remembered; actions and the audit stay for good."""
_PRUNE_INTERVAL: Final = timedelta(hours=6)
_DIGEST_INTERVAL: Final = timedelta(minutes=1)
_MONITOR_INTERVAL: Final = timedelta(seconds=5)


@dataclass(frozen=True, slots=True)
class Service:
    """The backend's interface for a front end."""

    pipeline: Pipeline
    ledger: Ledger
    directory: Directory
    policy: Callable[[], Policy]
    database: str
    """Where everything is kept, for the start screen."""
    monitor: Monitor
    _check_rate_limit: Callable[[Request], None]
    _inbox: Inbox
    _outbox: Outbox
    _worker: InboxWorker

    async def accept(self, *requests: Request) -> tuple[Request, ...]:
        """Record what came in, before it is acknowledged; returns those that are new.

        A text with a secret is not recorded: this process answers it from memory. Raises StoreUnavailable, Refused for
        a line with the value of a Secret, and TooManyRequests for a person who has typed too many commands.
        """
        for request in requests:
            self._check_rate_limit(request)
            self.pipeline.reject_typed_secret(request)
        with_secrets = [request for request in requests if await self._contains_secret(request)]
        new = await self._inbox.accept([request for request in requests if request not in with_secrets])
        self._worker.wake()
        for request in with_secrets:
            if await self._inbox.accept_claimed(request):
                self._worker.start_answering(request)
                new += (request,)
        return new

    async def _contains_secret(self, request: Request) -> bool:
        if request.button and request.text:
            try:
                button = await self.get_button(request.button)
            except NotFound:
                return True  # the answer to an unknown form may be one
            if button.form == SECRET_FORM or button.draft is not None:  # a draft is checked while its form is open
                return button.form == SECRET_FORM
        return mask_unnamed_value(redact_line(request.text)) != request.text

    async def get_button(self, button_id: str) -> Button:
        """Return the button stored under an id. Raises NotFound, StoreUnavailable."""
        return await self.ledger.get_button(button_id)

    async def suggest_why_lines(self, actor_id: str, channel: str, message: str) -> Suggestions:
        """Return a `why` line for each of the person's apps that a message names. Slow clusters are left out."""
        return await self.pipeline.forms.suggest_why_lines(actor_id, channel, message)

    async def find_thread_key(self, channel: str, thread: str) -> str:
        """Return the key of our message that a thread belongs to, "" for other messages. Raises StoreUnavailable."""
        return await self._outbox.find_key(channel, thread)

    async def drain(self, time_limit: float) -> None:
        """Stop taking requests, and give running ones this many seconds to finish."""
        await self._worker.drain(time_limit)


@asynccontextmanager
async def open_service(
    settings: Settings,
    registry: CommandRegistry,
    sources: Mapping[str, ClusterSource],
    policy_file: Path,
    build_poster: Callable[[Store], Poster],
    *,
    emit: Callable[[str], None],
    build_directory: Callable[[PolicyDirectory], Directory] = lambda known: known,
    check_channel: ChannelCheck = allow_all_channels,
    workspace: Workspace = TERMINAL,
    build_handler: Callable[[Pipeline, Ledger], RequestHandler] = lambda pipeline, _ledger: pipeline,
) -> AsyncIterator[Service]:
    """Serve during the block; `emit` takes the signed checkpoints.

    `build_poster` builds the front end's sender from the store, `build_directory` builds the Slack directory for the
    policy, and `check_channel` returns why a channel must not be posted to. `build_handler` puts the front end's
    own checks between the inbox and the pipeline.

    Raises BadPolicy, StoreUnavailable, and Forbidden where the bot's own login may do too much.
    """
    clock, log, monitor = SystemClock(), structlog.get_logger(), Monitor()
    lease, limit = timedelta(seconds=settings.lease_seconds), RateLimit(settings.commands_per_minute)
    async with AsyncExitStack() as stack:

        def adopt_policy(policy: Policy) -> None:
            directory.set_policy(policy)
            log.warning("policy changed", policy=policy.version)

        source = await PolicySource.from_file(
            policy_file,
            registry,
            clock,
            on_change=adopt_policy,
            on_error=lambda error: log.warning("policy refused, the old one stays in force", problems=error.message),
        )
        database = settings.database_url.get_secret_value()
        store = await stack.enter_async_context(
            open_store(database, owner=new_uid(), lease=lease, outbox=True, clock=clock, on_commit=monitor.record_event)
        )
        directory = PolicyDirectory(source.policy, Pins(store.ledger, clock))
        front_end_directory = build_directory(directory)
        clusters = await stack.enter_async_context(connect_clusters(settings, sources, directory.policy))
        monitor.register_clusters(clusters)
        services = replace(store.services, workspace=workspace)
        pipeline = await stack.enter_async_context(
            build_pipeline(settings, registry, clusters, lambda: directory.policy, front_end_directory, services)
        )

        def log_post_failure(error: SteersmanError) -> None:
            log.warning("messages cannot be posted now", why=error.message, cure=error.hint)

        sender = OutboxWorker(
            store.outbox, build_poster(store), clock, report_bug, on_temporary_error=log_post_failure, lease=lease
        )
        worker = InboxWorker(
            store.inbox,
            store.outbox,
            build_handler(pipeline, store.ledger),
            clock,
            concurrency=_MAX_CONCURRENT_REQUESTS,
            maintenance_interval=settings.lease_seconds / _RENEWALS_PER_LEASE,
            wake_outbox=sender.wake,
            report=report_bug,
        )
        if settings.checkpoint_key is None:
            log.warning("no STEERSMAN_CHECKPOINT_KEY: the audit is chained, but its length is not signed")
        else:
            checkpointer = Checkpointer(
                store.audit.read_head, load_signer(settings.checkpoint_key), emit, clock, report_bug
            )
            await stack.enter_async_context(checkpointer.run_in_background())
        await stack.enter_async_context(run_in_background(sender.run))
        await stack.enter_async_context(run_in_background(worker.run))
        await stack.enter_async_context(run_in_background(source.watch))
        digests = Digests(
            store,
            registry,
            clusters,
            front_end_directory,
            lambda: directory.policy,
            clock,
            wake_outbox=sender.wake,
            check_channel=check_channel,
            record_event=monitor.record_event,
        )
        jobs = [
            Job("pruning", _PRUNE_INTERVAL, partial(_prune_store, store)),
            Job("digests", _DIGEST_INTERVAL, digests.post_due),
            Job("monitor", _MONITOR_INTERVAL, partial(monitor.poll, store, clusters)),
        ]
        await stack.enter_async_context(run_periodically(jobs, report_bug))
        await stack.enter_async_context(run_in_background(partial(digests.sample_forever, lease)))
        watch = partial(
            watch_for_alerts,
            store,
            registry,
            clusters,
            front_end_directory,
            lambda: directory.policy,
            clock,
            lease=lease,
            wake_outbox=sender.wake,
            check_channel=check_channel,
            record_event=monitor.record_event,
        )
        await stack.enter_async_context(run_in_background(watch))
        yield Service(
            pipeline,
            store.ledger,
            front_end_directory,
            lambda: directory.policy,
            store.database,
            monitor,
            lambda request: limit.check(request, clock.now()),
            store.inbox,
            store.outbox,
            worker,
        )


async def _prune_store(store: Store) -> None:
    with suppress(StoreUnavailable):  # the next run deletes it
        if deleted := await store.prune(_RETENTION):
            structlog.get_logger().info("old data deleted", rows=deleted)
