"""Put the reader's filter before every store in a `Context`, so that no command can read past it."""

from collections.abc import Collection
from dataclasses import dataclass, replace
from datetime import datetime

from bot.core.alerts.incident import AlertState, Incident, PastAlert
from bot.core.alerts.settings import Setting
from bot.core.alerts.store import AlertsReader
from bot.core.command import Command, Context
from bot.core.digests.subscriptions import decode_scope
from bot.core.locks import ChangeLock, LockReader
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.visibility import Visibility, find_visibility
from bot.core.requests.visible_ledger import VisibleLedger
from bot.core.samples import SampledHour, SamplesReader
from bot.core.schedules.subscriptions import Subscription, SubscriptionsReader


def restrict_records(context: Context, policy: Policy, command: Command) -> Context:
    """Return the context with only those records that its person may read. Guards read the stores themselves."""
    visibility = find_visibility(policy, context.actor, context.registry, command)
    if visibility.is_unlimited:
        return context
    services = replace(
        context.services,
        ledger=VisibleLedger(context.ledger, visibility, context.permissions),
        locks=_VisibleLocks(context.locks, visibility),
        subscriptions=_VisibleSubscriptions(context.subscriptions, visibility),
        alerts=_VisibleAlerts(context.alerts, visibility),
        samples=_VisibleSamples(context.samples, visibility),
    )
    return replace(context, services=services)


@dataclass(frozen=True, slots=True)
class _VisibleLocks(LockReader):
    locks: LockReader
    visibility: Visibility

    async def list_active(self, clusters: Collection[str] = ()) -> tuple[ChangeLock, ...]:
        return tuple(
            lock
            for lock in await self.locks.list_active(clusters)
            if self.visibility.overlaps(lock.place) or lock.owner.id == self.visibility.actor.id
        )


@dataclass(frozen=True, slots=True)
class _VisibleSubscriptions(SubscriptionsReader):
    subscriptions: SubscriptionsReader
    visibility: Visibility

    async def list_active(self) -> tuple[Subscription, ...]:
        return tuple(filter(self._may_see, await self.subscriptions.list_active()))

    def _may_see(self, subscription: Subscription) -> bool:
        scope = decode_scope(subscription)
        may_read = self.visibility.covers if scope.app else self.visibility.overlaps  # the app may be anywhere in it
        return subscription.owner.id == self.visibility.actor.id or all(map(may_read, scope.places))


@dataclass(frozen=True, slots=True)
class _VisibleAlerts(AlertsReader):
    alerts: AlertsReader
    visibility: Visibility

    async def get_state(self, cluster: str) -> AlertState:
        state, covers = await self.alerts.get_state(cluster), self.visibility.covers
        incidents = tuple(
            replace(incident, affects=tuple(subject for subject in incident.affects if covers(subject.place)))
            for incident in state.incidents
            if self._may_see(incident)
        )
        past = tuple(
            replace(record, affects=tuple(subject for subject in record.affects if covers(subject.place)))
            for record in state.past
            if self._may_see(record)
        )
        return replace(state, incidents=incidents, past=past)

    async def list_settings(self) -> tuple[Setting, ...]:
        return tuple(
            setting
            for setting in await self.alerts.list_settings()
            if self.visibility.overlaps(setting.place) or setting.owner.id == self.visibility.actor.id
        )

    async def count_posted(self, channel: str, since: datetime) -> int:
        return await self.alerts.count_posted(channel, since)

    def _may_see(self, incident: Incident | PastAlert) -> bool:
        """An incident of the whole cluster is visible through what it affects; one that affects nothing, to all."""
        if any(self.visibility.covers(subject.place) for subject in (incident.subject, *incident.affects)):
            return True
        return not incident.affects and self.visibility.overlaps(incident.subject.place)


@dataclass(frozen=True, slots=True)
class _VisibleSamples(SamplesReader):
    samples: SamplesReader
    visibility: Visibility

    async def list_hours(self, cluster: str, since: datetime) -> tuple[SampledHour, ...]:
        hours = await self.samples.list_hours(cluster, since)
        if self.visibility.covers(Place(cluster, "")):
            return hours
        return tuple(map(self._filter_hour, hours)) if self.visibility.overlaps(Place(cluster, "")) else ()

    def _filter_hour(self, hour: SampledHour) -> SampledHour:
        def may_see(key: str) -> bool:
            return self.visibility.overlaps(Place(hour.cluster, key.partition("/")[0]))

        return SampledHour(
            hour.cluster,
            hour.hour,
            hour.at,
            hour.samples,
            namespaces={key: counts for key, counts in hour.namespaces.items() if may_see(key)},
            workloads={key: counts for key, counts in hour.workloads.items() if may_see(key)},
            problems=tuple(problem for problem in hour.problems if may_see(problem.namespace)),
            scores=tuple(score for score in hour.scores if may_see(score.namespace)),
        )
