"""Check clusters continuously, store their incidents, and queue the alert messages."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping, Sequence
from contextlib import aclosing, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final, Protocol

from bot.core.alerts.channel_access import ChannelClosed, RouteAccess
from bot.core.alerts.details import find_preceding_change, find_who_stopped, read_incident_details
from bot.core.alerts.episodes import has_other_cause
from bot.core.alerts.evaluate import evaluate_incidents
from bot.core.alerts.incident import AlertState, Incident, Observation
from bot.core.alerts.message_writer import AlertWriter
from bot.core.alerts.notifications import IncidentCard, Notification, NotificationPlan, plan_notifications
from bot.core.alerts.observation import observe
from bot.core.alerts.settings import AlertRoute, Setting, build_put_write, list_visible_subjects
from bot.core.alerts.store import AlertStore
from bot.core.alerts.timing import AlertTiming
from bot.core.clock import Clock, sleep_or_wake
from bot.core.cluster import Clusters, NamespaceScope, Reader
from bot.core.errors import Forbidden, Stale, SteersmanError, StoreUnavailable, Superseded, Unavailable
from bot.core.health.reading import read_snapshot
from bot.core.json_values import compute_digest
from bot.core.ledger import LedgerReader
from bot.core.outbox import Outbox
from bot.core.pod import Pod
from bot.core.schedules.take_over import describe_lost_access
from bot.core.unread import collect_unread
from bot.core.workload import WorkloadKind

_MIN_PAUSE: Final = 0.5  # seconds between two looks, at least
_PAUSE_FACTOR: Final = 2  # minimum pause, as a multiple of the last check's duration
_DETAILS_TIMEOUT: Final = 5.0  # seconds, for the details of one incident


class PodUpdate(Protocol):
    """What became of a pod."""

    @property
    def is_bad(self) -> bool:
        """Whether it got into trouble."""
        ...


class FollowedPods(Protocol):
    """All pods of a cluster, kept up to date while `iter_updates` is iterated.

    They are complete once `synced`, and may be old while there is `error`.
    """

    @property
    def pods(self) -> Mapping[str, Pod]: ...
    @property
    def synced(self) -> bool: ...
    @property
    def error(self) -> SteersmanError | None: ...

    def iter_updates(self) -> AsyncGenerator[PodUpdate, None]: ...


@dataclass(frozen=True, slots=True)
class AlertObserver:
    """Finds incidents and tells channels of them. One of all replicas runs it.

    `wake_outbox` is called when messages wait in the outbox. `report_error` gets a cluster's errors. `follow_pods`
    watches its pods.
    """

    clusters: Clusters
    alerts: AlertStore
    ledger: LedgerReader
    outbox: Outbox
    access: RouteAccess
    writer: AlertWriter
    clock: Clock
    wake_outbox: Callable[[], None]
    report_error: Callable[[str, Exception], None]
    follow_pods: Callable[[str], FollowedPods]
    timing: AlertTiming = field(default_factory=AlertTiming)
    _unreadable_since: dict[str, datetime] = field(default_factory=dict)
    _refused_routes: set[str] = field(default_factory=set)
    _routes_checked: dict[str, datetime] = field(default_factory=dict)
    _detail_tasks: set[asyncio.Task[None]] = field(default_factory=set)

    async def run(self) -> None:
        """Look at all clusters for ever. One that fails holds up no other."""
        try:
            async with asyncio.TaskGroup() as group:
                for cluster in self.clusters.names:
                    pods, pod_failed = self.follow_pods(cluster), asyncio.Event()
                    group.create_task(self._watch_pods(cluster, pods, pod_failed), name=f"pods of {cluster}")
                    group.create_task(self._poll_forever(cluster, pods, pod_failed), name=f"alerts of {cluster}")
        finally:
            for task in self._detail_tasks:
                task.cancel()
            await asyncio.gather(*self._detail_tasks, return_exceptions=True)

    async def _watch_pods(self, cluster: str, pods: FollowedPods, pod_failed: asyncio.Event) -> None:
        """Keep the pods of a cluster up to date, and tell when one of them gets into trouble."""
        try:
            async with aclosing(pods.iter_updates()) as changes:
                async for change in changes:
                    if change.is_bad:
                        pod_failed.set()
        except SteersmanError as error:  # without the right to watch them they are listed at each poll
            self.report_error(f"watch of the pods of {cluster}", error)

    async def _poll_forever(self, cluster: str, pods: FollowedPods, pod_failed: asyncio.Event) -> None:
        while True:
            due, began = None, self.clock.now()
            try:
                due = await self.poll(cluster, pods)
            except (StoreUnavailable, Superseded):
                pass  # the next poll finds the same, here or in another process
            except Exception as error:  # noqa: BLE001 - one bad look must not end the others
                self.report_error(f"alerts of {cluster}", error)
            now = self.clock.now()
            # A cluster that takes long to read is read less often.
            await self.clock.sleep(max(_MIN_PAUSE, _PAUSE_FACTOR * (now - began).total_seconds()))
            next_poll = min(now + self.timing.poll_interval, due or now + self.timing.poll_interval)
            if (seconds_left := (next_poll - self.clock.now()).total_seconds()) > 0:
                await sleep_or_wake(self.clock, seconds_left, pod_failed)

    async def poll(self, cluster: str, pods: FollowedPods | None = None) -> datetime | None:
        """Look at a cluster once. Return when the next finding begins to count, if one does.

        Raises StoreUnavailable, and Superseded where another process does the same.
        """
        observation = await self._observe_cluster(cluster, pods, await self.alerts.list_settings())
        now = self.clock.now()
        # Read again: a silence may have begun while the cluster was read.
        stored_state, settings = await asyncio.gather(self.alerts.get_state(cluster), self.alerts.list_settings())
        state = await self._attach_changes(
            stored_state, evaluate_incidents(stored_state, observation, now, self.timing)
        )
        plan, readers = await self._plan_permitted_notifications(
            state, settings, now, unreadable=bool(observation.read_error)
        )
        if plan.state != stored_state:
            messages = [await self.writer.build_notification(notification, now) for notification in plan.notifications]
            await self.alerts.save_state(plan.state, messages)
            if messages:
                self.wake_outbox()
            if not observation.read_error:
                self._start_detail_tasks(plan.notifications, readers, now)
        return observation.due

    async def _observe_cluster(
        self, cluster: str, pods: FollowedPods | None, settings: Sequence[Setting]
    ) -> Observation:
        reader = self.clusters.get_reader(cluster, self.access.observer, NamespaceScope(("*",)))
        watched_pods = tuple(pods.pods.values()) if pods and pods.synced and not pods.error else None
        try:
            with collect_unread() as unread:
                snapshot = await read_snapshot(reader, None, watched_pods)
        except (Unavailable, Forbidden) as error:
            since = self._unreadable_since.setdefault(cluster, self.clock.now())
            return Observation(cluster, read_error=error.message, unreadable_since=since)
        self._unreadable_since.pop(cluster, None)
        # With thousands of pods it takes longer than the people who type commands should wait.
        observation = await asyncio.to_thread(observe, snapshot, self.clock.now(), self.timing.speedup, settings)
        unlisted = frozenset(
            (kind.short, namespace)
            for kind in WorkloadKind
            for namespace in unread.refused.get((cluster, kind.resource), ())
        )
        return replace(observation, unlisted=unlisted)

    async def _attach_changes(self, stored_state: AlertState, state: AlertState) -> AlertState:
        """Add the preceding change to new incidents and causes, and who stopped the workload to stopped ones."""
        stored_incidents = {incident.id: incident for incident in stored_state.incidents}
        incidents = []
        for incident in state.incidents:
            if incident.id not in stored_incidents or has_other_cause(stored_incidents[incident.id], incident):
                incident = replace(incident, change=await find_preceding_change(incident, self.ledger))
            elif incident.ended_by != stored_incidents[incident.id].ended_by:
                incident = replace(incident, ended_by=await find_who_stopped(incident, self.ledger))
            incidents.append(incident)
        return replace(state, incidents=tuple(incidents))

    async def _plan_permitted_notifications(
        self, state: AlertState, settings: Sequence[Setting], now: datetime, *, unreadable: bool
    ) -> tuple[NotificationPlan, Mapping[AlertRoute, Reader]]:
        """Return the messages that may be sent now, with a reader for each route's owner.

        Routes that are no longer permitted are paused. All are checked from time to time, so that a channel learns of
        it before it misses an alert.
        """
        checks_all = now - self._routes_checked.setdefault(state.cluster, now) >= self.timing.access_interval
        if checks_all:
            self._routes_checked[state.cluster] = now
        readers: dict[AlertRoute, Reader] = {}
        while True:
            plan = plan_notifications(state, settings, now, self.timing)
            channels = {notification.channel for notification in plan.notifications}
            routes = [
                setting
                for setting in settings
                if isinstance(setting, AlertRoute) and setting.place.cluster == state.cluster
            ]
            unchecked_routes = [
                route
                for route in routes
                if (checks_all or route.channel in channels) and not route.paused and route not in readers
            ]
            if not unchecked_routes:
                return plan, readers
            for route in unchecked_routes:
                try:
                    readers[route] = await self.access.authorize_reader(route, unreadable=unreadable)
                except (Forbidden, Unavailable) as error:
                    settings = [setting for setting in settings if setting != route]
                    if isinstance(error, Forbidden):
                        await self._pause_route(route, error, now)

    async def _pause_route(self, route: AlertRoute, error: Forbidden, now: datetime) -> None:
        """Pause a channel's alerts and tell it why, or else their owner. Routes of the policy file are only skipped."""
        if route.declared:
            if route.id not in self._refused_routes:
                self.report_error(f"alerts of {route.place} in {route.channel}", error)
            self._refused_routes.add(route.id)
            return
        if isinstance(error, ChannelClosed):
            reason, notice = error.message, self.writer.build_pause_notice(route, error.message)
        else:
            reason = describe_lost_access(route.owner, route.place)
            notice = await self.writer.build_take_over_notice(route, reason)
        await self.outbox.post(notice)  # first, so that no crash leaves a pause that nobody knows of
        self.wake_outbox()
        with suppress(Stale):  # it was changed meanwhile
            paused = build_put_write(replace(route, paused=reason), route)
            await self.alerts.apply(paused, compute_digest([route.id, now.isoformat()]))

    def _start_detail_tasks(
        self, notifications: Sequence[Notification], readers: Mapping[AlertRoute, Reader], now: datetime
    ) -> None:
        """Begin to read the cause, the log and the events of new incidents and new causes, for their threads."""
        for notification in notifications:
            incident = _find_incident_to_detail(notification)
            route_readers = (
                reader
                for route, reader in readers.items()
                if incident and route.channel == notification.channel and route.matches(incident)
            )
            if incident and (reader := next(route_readers, None)):
                details = self._post_details(notification, incident, reader, now)
                task = asyncio.create_task(details, name=f"details of {notification.key}")
                self._detail_tasks.add(task)
                task.add_done_callback(self._detail_tasks.discard)

    async def _post_details(
        self, notification: Notification, incident: Incident, reader: Reader, now: datetime
    ) -> None:
        try:
            async with asyncio.timeout(_DETAILS_TIMEOUT):
                reply = await read_incident_details(incident, reader, now)
            if reply is not None:
                await self.outbox.post(await self.writer.build_details(notification, reply, now))
                self.wake_outbox()
        except (SteersmanError, TimeoutError):
            pass  # the alert itself was sent
        except Exception as error:  # noqa: BLE001 - it has no caller that could tell of it
            self.report_error(f"details of {notification.key}", error)

    async def wait_for_details(self) -> None:
        """Wait until the details of all new incidents are posted."""
        await asyncio.gather(*self._detail_tasks)


def _find_incident_to_detail(notification: Notification) -> Incident | None:
    """Return the one incident that a notification has new facts about, if its channel may read all of it."""
    if isinstance(notification, IncidentCard):
        incident, has_news = notification.incidents[0].incident, notification.new and not notification.summary
    else:
        news, *others = notification.news
        incident, has_news = news.incident, not others and bool(news.causes)
    return incident if has_news and incident.subject in list_visible_subjects(incident, notification.places) else None
