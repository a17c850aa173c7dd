"""Digests and alerts in a chat at a terminal: they are posted there for as long as it is open."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Final

from bot.alerts import watch_for_alerts
from bot.app import SystemClock, beside, report_bug
from bot.core.alerts.timing import Timing
from bot.core.clock import sleep_or_wake
from bot.core.command import CommandRegistry
from bot.core.errors import StoreUnavailable
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.rules import THE_OBSERVER
from bot.core.request import Conversation
from bot.digests import Digests, no_objection
from bot.kube.clusters import KubeClusters
from bot.schedule.wakeups import Job, repeating
from bot.store.engine import Store

LEASE: Final = timedelta(seconds=15)
"""Of several chats on one database one looks after what is due; another takes over after this time."""
_LOOKS: Final = timedelta(minutes=1)
_AT_ONCE: Final = 20


@dataclass(frozen=True, slots=True)
class ChatDigests:
    """The digests of a chat. `observer` is the identity that reads the clusters for them."""

    store: Store
    registry: CommandRegistry
    clusters: KubeClusters
    people: Directory
    policy: Callable[[], Policy]
    observer: Identity = THE_OBSERVER
    timing: Timing = field(default_factory=Timing)

    @asynccontextmanager
    async def posted_to(self, board: Conversation) -> AsyncIterator[None]:
        """Post to the chat what is due and what breaks, while the block runs."""
        clock, news = SystemClock(), asyncio.Event()
        common = (self.store, self.registry, self.clusters, self.people, self.policy, clock)
        digests = Digests(*common, said=news.set, objection=no_objection, observer=self.observer)
        watch = watch_for_alerts(
            *common, lease=LEASE, said=news.set, objection=no_objection, observer=self.observer, timing=self.timing
        )

        async def post() -> None:
            while True:
                with suppress(StoreUnavailable):
                    while due := await self.store.outbox.due(_AT_ONCE):  # a post may make others due
                        for outgoing in due:
                            await board.post(outgoing.message)
                            await self.store.outbox.posted(outgoing, "shown")
                await sleep_or_wake(clock, _LOOKS.total_seconds(), news)

        async with (
            repeating([Job("digests", _LOOKS, digests.post_due)], report_bug),
            beside(lambda: watch),
            beside(post),
        ):
            yield
