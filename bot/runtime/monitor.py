"""Monitor the running bot: database writes, cluster reachability, and pending work."""

import asyncio
from collections import Counter
from dataclasses import dataclass, field
from typing import Final

import structlog

from bot.core.cluster import NamespaceScope, Right
from bot.core.errors import SteersmanError, StoreUnavailable, TimedOut
from bot.core.people import KubeconfigUser
from bot.kube.clusters import KubeClusters
from bot.store.database import CommitEvent
from bot.store.engine import Store
from bot.store.health_check import Backlog

_CLUSTER_TIMEOUT_SECONDS: Final = 4.0  # seconds for one cluster
_DATABASE: Final = "the database"
_PROBE_RIGHT: Final = Right("get", "", "namespaces")


@dataclass(slots=True)
class Monitor:
    """The state behind the probes and metrics. Logs each failure and each recovery.

    `failing` has the reason for each cluster that does not answer, and for the database. `events` counts what this
    process committed, by kind and result.
    """

    failing: dict[str, str] = field(default_factory=dict)
    backlog: Backlog = field(default_factory=Backlog)
    clusters: tuple[str, ...] = ()
    events: Counter[tuple[str, str]] = field(default_factory=Counter)

    def record_event(self, event: CommitEvent) -> None:
        """Count what was committed, and write it to the log: one line for each action."""
        self.events[event.kind, event.result] += 1
        structlog.get_logger().info(event.kind, result=event.result, **event.details)

    def register_clusters(self, clusters: KubeClusters) -> None:
        """Note the clusters that are barred at the start, so that a replica that serves none is never ready."""
        self.clusters = clusters.names
        for name in clusters.names:
            self._record_health(name, clusters.get_block_reason(name))

    async def poll(self, store: Store, clusters: KubeClusters) -> None:
        """Look at the database and at all clusters at once."""
        await asyncio.gather(self._poll_store(store), *(self._poll_cluster(clusters, name) for name in clusters.names))

    @property
    def unreachable(self) -> tuple[str, ...]:
        """The clusters that do not answer."""
        return tuple(name for name in self.clusters if name in self.failing)

    @property
    def writable(self) -> bool:
        """Whether the database can be written."""
        return _DATABASE not in self.failing

    async def can_write(self) -> bool:
        """`writable`, as a probe asks for it."""
        return self.writable

    async def can_reach_cluster(self) -> bool:
        """Return whether at least one cluster answers, or none is configured."""
        return not self.clusters or len(self.unreachable) < len(self.clusters)

    async def _poll_store(self, store: Store) -> None:
        try:
            self.backlog = await store.check_health()
            self._record_health(_DATABASE, None)
        except StoreUnavailable as error:
            self._record_health(_DATABASE, error)

    async def _poll_cluster(self, clusters: KubeClusters, name: str) -> None:
        try:
            async with asyncio.timeout(_CLUSTER_TIMEOUT_SECONDS):
                await clusters.get_reader(name, KubeconfigUser(), NamespaceScope(("*",))).review_access(
                    _PROBE_RIGHT, ""
                )
            self._record_health(name, clusters.get_block_reason(name))
        except SteersmanError as error:
            self._record_health(name, error)
        except TimeoutError:
            self._record_health(name, TimedOut(f"{name} did not answer within {_CLUSTER_TIMEOUT_SECONDS:g} seconds."))

    def _record_health(self, component: str, error: SteersmanError | None) -> None:
        """Log a failure or a recovery once, when the state changes."""
        log = structlog.get_logger()
        if error is None:
            if self.failing.pop(component, ""):
                log.warning("works again", what=component)
        elif component not in self.failing:
            self.failing[component] = error.message
            log.error("does not work", what=component, why=error.message, cure=error.hint)
