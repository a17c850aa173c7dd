"""The digests of a running bot: samples are taken by one replica, and each slot is posted by one."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta

import structlog

from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.command import CommandRegistry
from bot.core.digests.policy_digests import sync_policy_digests
from bot.core.digests.renderer import DigestRenderer
from bot.core.digests.sampler import Sampler
from bot.core.errors import SteersmanError, StoreUnavailable
from bot.core.outbox import ChannelCheck
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.rules import OBSERVER_IDENTITY
from bot.core.samples import SAMPLE_INTERVAL
from bot.core.schedules.leases import run_as_leader
from bot.core.schedules.slot_poster import SlotOutcome, SlotPoster
from bot.core.schedules.subscriptions import Slot
from bot.runtime.timers import Job, run_periodically
from bot.runtime.wiring import report_bug
from bot.store.database import CommitEvent
from bot.store.engine import Store


class Digests:
    """Posts the digests that are due, and samples the clusters.

    `wake_outbox` is called when messages wait in the outbox, and `record_event` for each digest that was posted, paused
    or failed; `observer` is the identity that reads the clusters.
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
        wake_outbox: Callable[[], None],
        check_channel: ChannelCheck,
        record_event: Callable[[CommitEvent], None] = lambda _: None,
        observer: Identity = OBSERVER_IDENTITY,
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
            locks=store.locks,
            alerts=store.alerts,
            registry=registry,
            clock=clock,
            check_channel=check_channel,
            observer=observer,
            log=_log_skipped_digest,
        )

        def record_outcome(slot: Slot, outcome: SlotOutcome) -> None:
            record_event(
                CommitEvent("digest", outcome, {"id": slot.subscription.id, "channel": slot.subscription.channel})
            )

        self._poster = SlotPoster(
            store.subscriptions,
            renderer,
            clock,
            wake_outbox=wake_outbox,
            report=_log_post_failure,
            on_outcome=record_outcome,
        )
        self._sampler = Sampler(clusters, store.samples, store.ledger, clock, _log_sample_failure, store.alerts)

    async def post_due(self) -> None:
        """Post what is due now, by the schedules of the chat and of the policy in force."""
        with suppress(StoreUnavailable):
            await sync_policy_digests(self._policy(), self._store.subscriptions, self._clock.now())
        await self._poster.post_due()

    async def sample_forever(self, lease: timedelta) -> None:
        """Take samples for ever, as long as no other replica does."""

        async def sample_periodically() -> None:
            async with run_periodically([Job("samples", SAMPLE_INTERVAL, self._sampler.sample_all)], report_bug):
                await asyncio.Event().wait()

        await run_as_leader(self._store.leases, "samples", lease, self._clock, sample_periodically)


async def allow_all_channels(channel: str) -> str:
    """Allow digests in every channel: for front ends without external users."""
    return ""


def _log_post_failure(slot: str, error: Exception) -> None:
    if isinstance(error, SteersmanError | TimeoutError):
        structlog.get_logger().warning("digest cannot be posted now", slot=slot, why=str(error))
    else:
        report_bug(slot, error)


def _log_skipped_digest(subscription: str, reason: str) -> None:
    structlog.get_logger().warning("digest of the policy is not posted", subscription=subscription, why=reason)


def _log_sample_failure(cluster: str, error: SteersmanError) -> None:
    structlog.get_logger().warning("no samples of this cluster", cluster=cluster, why=error.message, cure=error.hint)
