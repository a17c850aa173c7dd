"""The service behind a front end: requests reach the pipeline through the inbox, and replies leave by the outbox.

Any number of these processes can share one PostgreSQL and resume each other's unfinished work.
"""

from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Final

import structlog

from bot.alerts import watch_for_alerts
from bot.app import SystemClock, beside, clusters_on, new_uid, pipeline_with, report_bug
from bot.core.audit.checkpoints import Checkpointer
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound, SteersmanError, StoreUnavailable
from bot.core.ledger import Ledger
from bot.core.masking import redact_line
from bot.core.message import Outbox
from bot.core.people import Directory
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.reply import SECRET_FORM, Button
from bot.core.request import Inbox, Request
from bot.core.requests.inbox_worker import InboxWorker
from bot.core.requests.outbox_worker import OutboxWorker, Poster
from bot.core.requests.pipeline import Pipeline
from bot.core.requests.rate_limit import RateLimit
from bot.core.requests.typed_secrets import cut_unjudged
from bot.digests import ChannelCheck, Digests, no_objection
from bot.kube.credentials import Source
from bot.monitor import Monitor
from bot.policyfile.reloader import PolicySource
from bot.schedule.wakeups import Job, repeating
from bot.settings import Settings
from bot.signing import signer
from bot.store.engine import Store, open_store

_REQUESTS_AT_ONCE: Final = 64
_LOOKS_A_LEASE: Final = 5
_KEPT: Final = timedelta(days=90)
"""How long what was answered, posted or pressed is remembered; actions and the audit stay for good."""
_PRUNED_EVERY: Final = timedelta(hours=6)
_POSTED_EVERY: Final = timedelta(minutes=1)
_LOOKED_EVERY: Final = timedelta(seconds=5)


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
    _limit: Callable[[Request], None]
    _inbox: Inbox
    _outbox: Outbox
    _worker: InboxWorker

    async def accept(self, *requests: Request) -> tuple[Request, ...]:
        """Record what came in, before it is acknowledged; returns those that are new.

        A text with a secret is not recorded: this process answers it from memory. Raises StoreUnavailable, Refused for
        a line with the value of a Secret, and TooManyRequests for a person who has typed too many commands.
        """
        for request in requests:
            self._limit(request)
            self.pipeline.screen(request)
        secret = [request for request in requests if await self._holds_secret(request)]
        new = await self._inbox.accept([request for request in requests if request not in secret])
        self._worker.call()
        for request in secret:
            if await self._inbox.accept_claimed(request):
                self._worker.begin(request)
                new += (request,)
        return new

    async def _holds_secret(self, request: Request) -> bool:
        if request.button and request.text:
            try:
                button = await self.button(request.button)
            except NotFound:
                return True  # the answer to an unknown form may be one
            if button.form == SECRET_FORM or button.draft is not None:  # a draft is checked while its form is open
                return button.form == SECRET_FORM
        return cut_unjudged(redact_line(request.text)) != request.text

    async def button(self, button_id: str) -> Button:
        """Return the button stored under an id. Raises NotFound, StoreUnavailable."""
        return await self.ledger.button(button_id)

    async def apps(self, actor_id: str, channel: str) -> tuple[str, ...]:
        """Return the apps that a person may see in a channel's default place; none if that takes over a second."""
        return await self.pipeline.complete(actor_id, channel, "why ")

    async def about(self, channel: str, thread: str) -> str:
        """Return the key of our message that a thread belongs to, "" for other messages. Raises StoreUnavailable."""
        return await self._outbox.key(channel, thread)

    async def drain(self, within: float) -> None:
        """Stop taking requests, and give running ones this many seconds to finish."""
        await self._worker.drain(within)


@asynccontextmanager
async def serving(
    settings: Settings,
    registry: CommandRegistry,
    sources: Mapping[str, Source],
    policy_file: Path,
    poster: Callable[[Store], Poster],
    *,
    emit: Callable[[str], None],
    people: Callable[[PolicyDirectory], Directory] = lambda known: known,
    objection: ChannelCheck = no_objection,
) -> AsyncIterator[Service]:
    """Serve during the block; `emit` takes the signed checkpoints.

    `poster` builds the front end's sender from the store, `people` builds the Slack directory for the policy, and
    `objection` returns why a channel must not be posted to.

    Raises BadPolicy, StoreUnavailable, and Forbidden where the bot's own login may do too much.
    """
    clock, log, monitor = SystemClock(), structlog.get_logger(), Monitor()
    lease, limit = timedelta(seconds=settings.lease_seconds), RateLimit(settings.commands_per_minute)
    async with AsyncExitStack() as stack:

        def adopt(policy: Policy) -> None:
            directory.adopt(policy)
            log.warning("policy changed", policy=policy.version)

        source = await PolicySource.opened(
            policy_file,
            registry,
            clock,
            changed=adopt,
            refused=lambda error: log.warning("policy refused, the old one stays in force", problems=error.message),
        )
        database = settings.database_url.get_secret_value()
        store = await stack.enter_async_context(
            open_store(database, owner=new_uid(), lease=lease, outbox=True, clock=clock, notice=monitor.notice)
        )
        directory = PolicyDirectory(source.policy)
        known = people(directory)
        clusters = await stack.enter_async_context(clusters_on(settings, sources, directory.policy))
        monitor.begin(clusters)
        pipeline = await stack.enter_async_context(
            pipeline_with(settings, registry, clusters, lambda: directory.policy, known, store.services)
        )

        def unposted(error: SteersmanError) -> None:
            log.warning("messages cannot be posted now", why=error.message, cure=error.hint)

        sender = OutboxWorker(store.outbox, poster(store), clock, report_bug, trouble=unposted, lease=lease)
        worker = InboxWorker(
            store.inbox,
            store.outbox,
            pipeline,
            clock,
            at_once=_REQUESTS_AT_ONCE,
            keep_every=settings.lease_seconds / _LOOKS_A_LEASE,
            said=sender.call,
            report=report_bug,
        )
        if settings.checkpoint_key is None:
            log.warning("no STEERSMAN_CHECKPOINT_KEY: the audit is chained, but its length is not signed")
        else:
            checkpointer = Checkpointer(store.audit.head, signer(settings.checkpoint_key), emit, clock, report_bug)
            await stack.enter_async_context(checkpointer.at_work())
        await stack.enter_async_context(beside(sender.run))
        await stack.enter_async_context(beside(worker.run))
        await stack.enter_async_context(beside(source.watch))
        digests = Digests(
            store,
            registry,
            clusters,
            known,
            lambda: directory.policy,
            clock,
            said=sender.call,
            objection=objection,
            notice=monitor.notice,
        )
        jobs = [
            Job("pruning", _PRUNED_EVERY, partial(_prune, store)),
            Job("digests", _POSTED_EVERY, digests.post_due),
            Job("monitor", _LOOKED_EVERY, partial(monitor.look, store, clusters)),
        ]
        await stack.enter_async_context(repeating(jobs, report_bug))
        await stack.enter_async_context(beside(partial(digests.sample, lease)))
        watch = partial(watch_for_alerts, store, registry, clusters, known, lambda: directory.policy, clock)
        watch = partial(watch, lease=lease, said=sender.call, objection=objection, notice=monitor.notice)
        await stack.enter_async_context(beside(watch))
        yield Service(
            pipeline,
            store.ledger,
            known,
            lambda: directory.policy,
            store.database,
            monitor,
            lambda request: limit.check(request, clock.now()),
            store.inbox,
            store.outbox,
            worker,
        )


async def _prune(store: Store) -> None:
    with suppress(StoreUnavailable):  # the next run deletes it
        if gone := await store.prune(_KEPT):
            structlog.get_logger().info("old data deleted", rows=gone)
