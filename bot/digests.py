"""The digests of a running bot: samples are taken by one replica, and each slot is posted by one."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta

import structlog

from bot.app import report_bug
from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.command import CommandRegistry
from bot.core.errors import SteersmanError, StoreUnavailable
from bot.core.health.digest.declared import declare
from bot.core.health.digest.posting import ChannelCheck as ChannelCheck
from bot.core.health.digest.posting import DigestRenderer
from bot.core.health.digest.sampler import Sampler
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.rules import THE_OBSERVER
from bot.core.samples import SAMPLED_EVERY
from bot.core.schedules.leases import run_as_only_one
from bot.core.schedules.posting import Outcome, SlotPoster
from bot.core.schedules.subscriptions import Slot
from bot.schedule.wakeups import Job, repeating
from bot.store.database import Event
from bot.store.engine import Store


class Digests:
    """Posts the digests that are due, and samples the clusters.

    `said` is called when messages wait in the outbox, and `notice` for each digest that was posted, paused or failed;
    `observer` is the identity that reads the clusters.
    """

    def __init__(
        self,
        store: Store,
        registry: CommandRegistry,
        clusters: Clusters,
        directory: Directory,
        policy: Callable[[], Policy],
        clock: Clock,
        *,
        said: Callable[[], None],
        objection: ChannelCheck,
        notice: Callable[[Event], None] = lambda _: None,
        observer: Identity = THE_OBSERVER,
    ) -> None:
        self._store = store
        self._policy = policy
        self._clock = clock
        renderer = DigestRenderer(
            policy=policy,
            directory=directory,
            clusters=clusters,
            samples=store.samples,
            ledger=store.ledger,
            holds=store.holds,
            alerts=store.alerts,
            registry=registry,
            clock=clock,
            objection=objection,
            observer=observer,
            log=_not_posted,
        )

        def ended(slot: Slot, outcome: Outcome) -> None:
            notice(Event("digest", outcome, {"id": slot.subscription.id, "channel": slot.subscription.channel}))

        self._poster = SlotPoster(store.subscriptions, renderer, clock, said=said, report=_failed, ended=ended)
        self._sampler = Sampler(clusters, store.samples, store.ledger, clock, _not_sampled)

    async def post_due(self) -> None:
        """Post what is due now, by the schedules of the chat and of the policy in force."""
        with suppress(StoreUnavailable):
            await declare(self._policy(), self._store.subscriptions, self._clock.now())
        await self._poster.post_due()

    async def sample(self, lease: timedelta) -> None:
        """Take samples for ever, as long as no other replica does."""

        async def repeat() -> None:
            async with repeating([Job("samples", SAMPLED_EVERY, self._sampler.sample_all)], report_bug):
                await asyncio.Event().wait()

        await run_as_only_one(self._store.leases, "samples", lease, self._clock, repeat)


async def no_objection(channel: str) -> str:
    """Allow digests in every channel: for front ends without external users."""
    return ""


def _failed(slot: str, error: Exception) -> None:
    if isinstance(error, SteersmanError | TimeoutError):
        structlog.get_logger().warning("digest cannot be posted now", slot=slot, why=str(error))
    else:
        report_bug(slot, error)


def _not_posted(subscription: str, why: str) -> None:
    structlog.get_logger().warning("digest of the policy is not posted", subscription=subscription, why=why)


def _not_sampled(cluster: str, error: SteersmanError) -> None:
    structlog.get_logger().warning("no samples of this cluster", cluster=cluster, why=error.message, cure=error.hint)
