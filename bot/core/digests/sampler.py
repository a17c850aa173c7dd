"""Take samples of all clusters as the observer, and remember which revisions ran well until they were replaced."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from types import MappingProxyType

from bot.core.alerts.store import AlertsReader
from bot.core.checks.history import compute_scores
from bot.core.clock import Clock
from bot.core.cluster import Clusters, NamespaceScope
from bot.core.digests.hourly_sample import add_sample, find_replaced_healthy_revisions
from bot.core.errors import Forbidden, SteersmanError, StoreUnavailable, Unavailable
from bot.core.health.reading import read_snapshot
from bot.core.ledger import Ledger, RevisionOutcome, RevisionRecord
from bot.core.policy.rules import OBSERVER_IDENTITY
from bot.core.samples import HOUR, SampleStore, floor_to_hour


@dataclass(frozen=True, slots=True)
class Sampler:
    """Samples clusters. `log` is called with the reason when a cluster starts to fail.

    With `alerts`, ignored rules and hold times apply to the problems of a sample.
    """

    clusters: Clusters
    samples: SampleStore
    ledger: Ledger
    clock: Clock
    log: Callable[[str, SteersmanError], None]
    alerts: AlertsReader | None = None
    _failing: set[str] = field(default_factory=set)

    async def sample_all(self) -> None:
        """Add one sample of each cluster. One that cannot be read has a gap then."""
        await asyncio.gather(*(self._try_sample(cluster) for cluster in self.clusters.names))

    async def _try_sample(self, cluster: str) -> None:
        try:
            await self._sample_cluster(cluster)
        except StoreUnavailable:
            return
        except SteersmanError as error:
            if cluster not in self._failing:
                self.log(cluster, error)
            self._failing.add(cluster)
        else:
            self._failing.discard(cluster)

    async def _sample_cluster(self, cluster: str) -> None:
        reader = self.clusters.get_reader(cluster, OBSERVER_IDENTITY, NamespaceScope(("*",)))
        snapshot = await read_snapshot(reader, None)
        now = self.clock.now()
        # Read each time: another replica may have taken samples meanwhile.
        recent_hours = await self.samples.list_hours(cluster, floor_to_hour(now) - HOUR)
        before = recent_hours[-1] if recent_hours else None
        hour = add_sample(before, snapshot, now, await self.alerts.list_settings() if self.alerts else ())
        if hour is None:
            return
        if not hour.scores:
            with suppress(Forbidden, Unavailable):  # the next sample tries again
                hour = replace(hour, scores=await compute_scores(reader, now))
        if before is not None:
            for uid, revision in find_replaced_healthy_revisions(before, snapshot):
                await self.ledger.record_revision(
                    RevisionRecord(uid, revision, RevisionOutcome.HEALTHY_BEFORE, before.at)
                )
        await self.samples.save_hour(hour)
        if before is not None and before.hour != hour.hour:  # only the newest hour is compared with the next sample
            empty: MappingProxyType[str, str] = MappingProxyType({})
            current_scores = set(hour.scores)
            changed = tuple(score for score in before.scores if score not in current_scores)
            await self.samples.save_hour(
                replace(before, restarts=MappingProxyType({}), healthy_revisions=empty, scores=changed)
            )
