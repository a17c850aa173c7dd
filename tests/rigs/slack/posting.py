"""The sending path on the local Slack: an outbox in a database, its worker, and the poster.

Rates are those of Slack a hundred times faster, so that a test shows order and budgets without waiting for them.
"""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOT_TOKEN, SHOP

from bot.core.inbox import Request
from bot.core.outbox import Message
from bot.core.reply import Part, Reply
from bot.core.requests.outbox_worker import OutboxWorker
from bot.runtime.wiring import SystemClock
from bot.slack.api_client import open_slack_api
from bot.slack.route import Route, Source
from bot.slack.send.counters import SendCounters
from bot.slack.send.poster import StoreLookups, build_slack_poster
from bot.slack.send.rate_limits import RateLimits
from bot.store.engine import Store, open_store

COMMAND_ROUTE = Route(Source.COMMAND, ALICE.id, SHOP.id)


@dataclass
class PostingRig:
    """`say` as the core says something; `reported` is what could not be shown."""

    slack: SlackRig
    store: Store
    sender: OutboxWorker
    counters: SendCounters
    reported: list[str] = field(default_factory=list)

    async def accept_request(self, key: str, route: Route = COMMAND_ROUTE) -> None:
        """A request came in by this route, and is being answered."""
        await self.store.inbox.accept([Request(key, route.user, route.channel, "x", route=route.to_json())])
        await self.store.inbox.claim(1)

    async def say(
        self,
        key: str,
        headline: str,
        *parts: Part,
        route: Route | None = COMMAND_ROUTE,
        private: bool = False,
    ) -> None:
        """Say something to who asked; a key that was said before is edited."""
        if route is not None:
            await self.accept_request(key, route)
        channel, actor = (route.channel, route.user) if route else (SHOP.id, ALICE.id)
        await self.store.outbox.post(Message(key, channel, actor, Reply(headline, parts=parts), private))
        self.sender.wake()

    async def wait_until_posted(self, keys: Sequence[str], within: float = 30.0) -> None:
        """Wait until all these are out."""
        async with asyncio.timeout(within):
            for key in keys:
                while not await self.store.outbox.get_handle(key):  # noqa: ASYNC110 - a database calls nobody
                    await asyncio.sleep(0.02)


async def ignore_home(_person: str) -> None:
    """No Home tab is looked at here."""


@asynccontextmanager
async def run_posting_rig(
    slack: SlackRig,
    folder: Path,
    *,
    lease: timedelta = timedelta(seconds=15),
    post_every: float = 0.01,
    edit_every: float = 0.012,
) -> AsyncIterator[PostingRig]:
    """The sender at work on what is said, until the end of the block."""
    clock, counters, reported = SystemClock(), SendCounters(), list[str]()

    def report(subject: str, error: Exception) -> None:
        reported.append(f"{subject}: {error!r}")

    async with (
        open_store(f"sqlite:///{folder}/out.db", owner="me", lease=lease, outbox=True, clock=clock) as store,
        open_slack_api(BOT_TOKEN, time_limit=lease / 3, base_url=slack.api_url) as web_client,
    ):
        poster = build_slack_poster(
            web_client,
            StoreLookups(store.inbox.get_route, store.outbox.get_handle),
            clock,
            counters,
            report,
            lease=lease,
            name="@steersman",
            publish_home=ignore_home,
            rates=RateLimits(clock, post_every=post_every, edit_every=edit_every),
        )
        sender = OutboxWorker(store.outbox, poster, clock, report, on_temporary_error=lambda _error: None, lease=lease)
        running = asyncio.create_task(sender.run())
        try:
            yield PostingRig(slack, store, sender, counters, reported)
        finally:
            running.cancel()
            await asyncio.gather(running, return_exceptions=True)
