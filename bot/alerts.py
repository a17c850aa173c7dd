"""Run alerting: one replica checks the clusters, and any replica may post the messages."""

from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from typing import Final

import structlog

from bot.app import report_bug
from bot.core.alerts.timing import Timing
from bot.core.clock import Clock
from bot.core.cluster import Reach
from bot.core.command import CommandRegistry
from bot.core.errors import SteersmanError, StoreUnavailable
from bot.core.health.alerting.access import ChannelCheck, RouteAccess
from bot.core.health.alerting.declared import declare
from bot.core.health.alerting.observer import AlertObserver
from bot.core.health.alerting.writer import AlertWriter
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.rules import THE_OBSERVER
from bot.core.schedules.leases import run_as_only_one
from bot.kube.clusters import KubeClusters
from bot.schedule.wakeups import Job, repeating
from bot.store.database import Event
from bot.store.engine import Store

_DECLARED_EVERY: Final = timedelta(minutes=1)


async def watch_for_alerts(
    store: Store,
    registry: CommandRegistry,
    clusters: KubeClusters,
    directory: Directory,
    policy: Callable[[], Policy],
    clock: Clock,
    *,
    lease: timedelta,
    said: Callable[[], None],
    objection: ChannelCheck,
    notice: Callable[[Event], None] = lambda _: None,
    observer: Identity = THE_OBSERVER,
    timing: Timing | None = None,
) -> None:
    """Check the clusters until cancelled, unless another replica does, and put alert messages into the outbox.

    `said` is called when messages wait there, and `notice` when something fails; `observer` is the identity that reads
    the clusters.
    """
    access = RouteAccess(policy, directory, clusters, registry, objection, observer)
    writer = AlertWriter(store.ledger, lambda group: policy().mention(group, "please look at this."))

    def failed(what: str, error: Exception) -> None:
        notice(Event("alert", "failed", {"about": what}))
        _log(what, error)

    watching = AlertObserver(
        clusters=clusters,
        alerts=store.alerts,
        ledger=store.ledger,
        outbox=store.outbox,
        access=access,
        writer=writer,
        clock=clock,
        said=said,
        report=failed,
        follow=lambda cluster: clusters.pod_watch(cluster, observer, Reach(("*",))),
        timing=timing or Timing(),
    )

    async def declared() -> None:
        with suppress(StoreUnavailable):
            await declare(policy(), store.alerts, clock.now())

    async def run() -> None:
        await declared()
        async with repeating([Job("alerts of the policy", _DECLARED_EVERY, declared)], report_bug):
            await watching.run()

    await run_as_only_one(store.leases, "alerts", lease, clock, run)


def _log(what: str, error: Exception) -> None:
    if isinstance(error, SteersmanError):
        structlog.get_logger().warning("trouble with alerts", about=what, why=error.message, cure=error.hint)
    else:
        report_bug(what, error)
