"""Run alerting: one replica checks the clusters, and any replica may post the messages."""

from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from typing import Final

import structlog

from bot.core.alerts.channel_access import RouteAccess
from bot.core.alerts.message_writer import AlertWriter
from bot.core.alerts.observer import AlertObserver
from bot.core.alerts.policy_routes import sync_policy_routes
from bot.core.alerts.timing import AlertTiming
from bot.core.clock import Clock
from bot.core.cluster import NamespaceScope
from bot.core.command import CommandRegistry
from bot.core.errors import SteersmanError, StoreUnavailable
from bot.core.outbox import ChannelCheck
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.rules import OBSERVER_IDENTITY
from bot.core.schedules.leases import run_as_leader
from bot.kube.clusters import KubeClusters
from bot.runtime.timers import Job, run_periodically
from bot.runtime.wiring import report_bug
from bot.store.database import CommitEvent
from bot.store.engine import Store

_ROUTE_SYNC_INTERVAL: Final = timedelta(minutes=1)


async def watch_for_alerts(
    store: Store,
    registry: CommandRegistry,
    clusters: KubeClusters,
    directory: Directory,
    policy: Callable[[], Policy],
    clock: Clock,
    *,
    lease: timedelta,
    wake_outbox: Callable[[], None],
    check_channel: ChannelCheck,
    record_event: Callable[[CommitEvent], None] = lambda _: None,
    observer: Identity = OBSERVER_IDENTITY,
    timing: AlertTiming | None = None,
) -> None:
    """Check the clusters until cancelled, unless another replica does, and put alert messages into the outbox.

    `wake_outbox` is called when messages wait there, and `record_event` when something fails; `observer` is the
    identity that reads the clusters.
    """
    access = RouteAccess(policy, directory, clusters, registry, check_channel, observer)
    writer = AlertWriter(store.ledger, lambda group: policy().build_group_mention(group, "please look at this."))

    def report_failure(subject: str, error: Exception) -> None:
        record_event(CommitEvent("alert", "failed", {"about": subject}))
        _log_alert_error(subject, error)

    alert_observer = AlertObserver(
        clusters=clusters,
        alerts=store.alerts,
        ledger=store.ledger,
        outbox=store.outbox,
        access=access,
        writer=writer,
        clock=clock,
        wake_outbox=wake_outbox,
        report_error=report_failure,
        follow_pods=lambda cluster: clusters.create_pod_watch(cluster, observer, NamespaceScope(("*",))),
        timing=timing or AlertTiming(),
    )

    async def sync_routes() -> None:
        with suppress(StoreUnavailable):
            await sync_policy_routes(policy(), store.alerts, clock.now())

    async def run() -> None:
        await sync_routes()
        async with run_periodically([Job("alerts of the policy", _ROUTE_SYNC_INTERVAL, sync_routes)], report_bug):
            await alert_observer.run()

    await run_as_leader(store.leases, "alerts", lease, clock, run)


def _log_alert_error(subject: str, error: Exception) -> None:
    if isinstance(error, SteersmanError):
        structlog.get_logger().warning("trouble with alerts", about=subject, why=error.message, cure=error.hint)
    else:
        report_bug(subject, error)
