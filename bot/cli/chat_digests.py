"""Digests and alerts in a chat at a terminal: they are posted there for as long as it is open."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Final

from bot.core.alerts.timing import AlertTiming
from bot.core.clock import sleep_or_wake
from bot.core.command import CommandRegistry
from bot.core.errors import StoreUnavailable
from bot.core.inbox import Conversation
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.rules import OBSERVER_IDENTITY
from bot.kube.clusters import KubeClusters
from bot.runtime.alert_loop import watch_for_alerts
from bot.runtime.digest_loop import Digests, allow_all_channels
from bot.runtime.timers import Job, run_periodically
from bot.runtime.wiring import SystemClock, report_bug, run_in_background
from bot.store.engine import Store

LEASE: Final = timedelta(seconds=15)
"""Of several chats on one database one posts what is due; another takes over after this time."""
_POLL_INTERVAL: Final = timedelta(minutes=1)
_BATCH_SIZE: Final = 20


@dataclass(frozen=True, slots=True)
class ChatDigests:
    """The digests of a chat. `observer` is the identity that reads the clusters for them."""

    store: Store
    registry: CommandRegistry
    clusters: KubeClusters
    directory: Directory
    policy: Callable[[], Policy]
    observer: Identity = OBSERVER_IDENTITY
    timing: AlertTiming = field(default_factory=AlertTiming)

    @asynccontextmanager
    async def post_to(self, conversation: Conversation) -> AsyncIterator[None]:
        """Post to the chat what is due and what breaks, while the block runs."""
        clock, outbox_ready = SystemClock(), asyncio.Event()
        common = (self.store, self.registry, self.clusters, self.directory, self.policy, clock)
        digests = Digests(
            *common, wake_outbox=outbox_ready.set, check_channel=allow_all_channels, observer=self.observer
        )
        watch = watch_for_alerts(
            *common,
            lease=LEASE,
            wake_outbox=outbox_ready.set,
            check_channel=allow_all_channels,
            observer=self.observer,
            timing=self.timing,
        )

        async def post_due_messages() -> None:
            while True:
                with suppress(StoreUnavailable):
                    while due := await self.store.outbox.claim_due(_BATCH_SIZE):  # a post may make others due
                        for outgoing in due:
                            await conversation.post(outgoing.message)
                            await self.store.outbox.mark_posted(outgoing, "shown")
                await sleep_or_wake(clock, _POLL_INTERVAL.total_seconds(), outbox_ready)

        async with (
            run_periodically([Job("digests", _POLL_INTERVAL, digests.post_due)], report_bug),
            run_in_background(lambda: watch),
            run_in_background(post_due_messages),
        ):
            yield
