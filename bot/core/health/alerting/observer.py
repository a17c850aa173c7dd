"""Check clusters continuously, store their incidents, and queue the alert messages."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping, Sequence
from contextlib import aclosing, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final, Protocol

from bot.core.alerts.evaluate import evaluate
from bot.core.alerts.incident import AlertState, Look
from bot.core.alerts.settings import Route, Setting, put
from bot.core.alerts.store import Alerts
from bot.core.alerts.telling import Card, Telling, Told, tell
from bot.core.alerts.timing import Timing
from bot.core.clock import Clock, sleep_or_wake
from bot.core.cluster import Clusters, Reach, Reader
from bot.core.errors import Forbidden, Stale, SteersmanError, StoreUnavailable, Superseded, Unavailable
from bot.core.health.alerting.access import RouteAccess
from bot.core.health.alerting.details import change_before, details, stopped_by
from bot.core.health.alerting.looking import look_at
from bot.core.health.alerting.writer import AlertWriter
from bot.core.health.reading import read_snapshot
from bot.core.json_values import digest
from bot.core.ledger import LedgerReader
from bot.core.message import Outbox
from bot.core.pod import Pod

_PAUSE: Final = 0.5  # seconds between two looks, at least
_REST: Final = 2  # minimum pause, as a multiple of the last check's duration
_READ_WITHIN: Final = 5.0  # seconds, for the details of one incident


class PodNews(Protocol):
    """What became of a pod."""

    @property
    def is_bad(self) -> bool:
        """Whether it got into trouble."""
        ...


class FollowedPods(Protocol):
    """All pods of a cluster, kept up to date while `news` is iterated.

    They are complete once `synced`, and may be old while there is `trouble`.
    """

    @property
    def pods(self) -> Mapping[str, Pod]: ...
    @property
    def synced(self) -> bool: ...
    @property
    def trouble(self) -> SteersmanError | None: ...

    def news(self) -> AsyncGenerator[PodNews, None]: ...


@dataclass(frozen=True, slots=True)
class AlertObserver:
    """Finds incidents and tells channels of them. One of all replicas runs it.

    `said` is called when messages wait in the outbox. `report` gets a cluster's errors. `follow` watches its pods.
    """

    clusters: Clusters
    alerts: Alerts
    ledger: LedgerReader
    outbox: Outbox
    access: RouteAccess
    writer: AlertWriter
    clock: Clock
    said: Callable[[], None]
    report: Callable[[str, Exception], None]
    follow: Callable[[str], FollowedPods]
    timing: Timing = field(default_factory=Timing)
    _blind: dict[str, datetime] = field(default_factory=dict)
    _refused: set[str] = field(default_factory=set)
    _reading: set[asyncio.Task[None]] = field(default_factory=set)

    async def run(self) -> None:
        """Look at all clusters for ever. One that fails holds up no other."""
        try:
            async with asyncio.TaskGroup() as group:
                for cluster in self.clusters.names:
                    pods, news = self.follow(cluster), asyncio.Event()
                    group.create_task(self._listen(cluster, pods, news), name=f"pods of {cluster}")
                    group.create_task(self._watch(cluster, pods, news), name=f"alerts of {cluster}")
        finally:
            for task in self._reading:
                task.cancel()
            await asyncio.gather(*self._reading, return_exceptions=True)

    async def _listen(self, cluster: str, pods: FollowedPods, news: asyncio.Event) -> None:
        """Keep the pods of a cluster up to date, and tell when one of them gets into trouble."""
        try:
            async with aclosing(pods.news()) as changes:
                async for change in changes:
                    if change.is_bad:
                        news.set()
        except SteersmanError as error:  # without the right to watch them they are listed at each look
            self.report(f"watch of the pods of {cluster}", error)

    async def _watch(self, cluster: str, pods: FollowedPods, news: asyncio.Event) -> None:
        while True:
            due, began = None, self.clock.now()
            try:
                due = await self.look(cluster, pods)
            except (StoreUnavailable, Superseded):
                pass  # the next look finds the same, here or in another process
            except Exception as error:  # noqa: BLE001 - one bad look must not end the others
                self.report(f"alerts of {cluster}", error)
            now = self.clock.now()
            # A cluster that takes long to read is read less often.
            await self.clock.sleep(max(_PAUSE, _REST * (now - began).total_seconds()))
            next_look = min(now + self.timing.every, due or now + self.timing.every)
            if (left := (next_look - self.clock.now()).total_seconds()) > 0:
                await sleep_or_wake(self.clock, left, news)

    async def look(self, cluster: str, pods: FollowedPods | None = None) -> datetime | None:
        """Look at a cluster once. Return when the next finding begins to count, if one does.

        Raises StoreUnavailable, and Superseded where another process does the same.
        """
        seen = await self._look(cluster, pods)
        now = self.clock.now()
        known, settings = await asyncio.gather(self.alerts.state(cluster), self.alerts.settings())
        state = await self._with_changes(known, evaluate(known, seen, now, self.timing))
        told, readers = await self._permitted(state, settings, now, blind=bool(seen.blind))
        if told.state != known:
            messages = [await self.writer.message(one, now) for one in told.tellings]
            await self.alerts.advance(told.state, messages)
            if messages:
                self.said()
            if not seen.blind:
                self._tell_more(told.tellings, readers, now)
        return seen.due

    async def _look(self, cluster: str, pods: FollowedPods | None) -> Look:
        reader = self.clusters.reader(cluster, self.access.observer, Reach(("*",)))
        known = tuple(pods.pods.values()) if pods and pods.synced and not pods.trouble else None
        try:
            snapshot = await read_snapshot(reader, None, known)
        except (Unavailable, Forbidden) as error:
            since = self._blind.setdefault(cluster, self.clock.now())
            return Look(cluster, blind=error.message, blind_since=since)
        self._blind.pop(cluster, None)
        # With thousands of pods it takes longer than the people who type commands should wait.
        return await asyncio.to_thread(look_at, snapshot, self.clock.now(), self.timing.pace)

    async def _with_changes(self, known: AlertState, state: AlertState) -> AlertState:
        """Add the preceding change to new incidents, and who stopped the workload to stopped ones."""
        there = {incident.id: incident for incident in known.incidents}
        incidents = []
        for one in state.incidents:
            if one.id not in there:
                one = replace(one, change=await change_before(one, self.ledger))
            elif one.ended_by != there[one.id].ended_by:
                one = replace(one, ended_by=await stopped_by(one, self.ledger))
            incidents.append(one)
        return replace(state, incidents=tuple(incidents))

    async def _permitted(
        self, state: AlertState, settings: Sequence[Setting], now: datetime, *, blind: bool
    ) -> tuple[Told, Mapping[Route, Reader]]:
        """Return the messages that may be sent now, with a reader for each route's owner.

        Routes that are no longer permitted are ignored.
        """
        readers: dict[Route, Reader] = {}
        while True:
            told = tell(state, settings, now, self.timing)
            spoken = {one.channel for one in told.tellings}
            routes = [one for one in settings if isinstance(one, Route) and one.place.cluster == state.cluster]
            unsure = [one for one in routes if one.channel in spoken and not one.paused and one not in readers]
            if not unsure:
                return told, readers
            for route in unsure:
                try:
                    readers[route] = await self.access.reader(route, blind=blind)
                except (Forbidden, Unavailable) as error:
                    settings = [one for one in settings if one != route]
                    if isinstance(error, Forbidden):
                        await self._pause(route, error, now)

    async def _pause(self, route: Route, why: Forbidden, now: datetime) -> None:
        """Pause a channel's alerts and tell the owner why. Routes from the policy file are retried at each check."""
        if route.declared:
            if route.id not in self._refused:
                self.report(f"alerts of {route.place} in {route.channel}", why)
            self._refused.add(route.id)
            return
        with suppress(Stale):  # it was changed meanwhile
            paused = put(replace(route, paused=why.message), route)
            await self.alerts.apply(paused, digest([route.id, now.isoformat()]))
            await self.outbox.post(self.writer.paused(route, why.message, now))
            self.said()

    def _tell_more(self, tellings: Sequence[Telling], readers: Mapping[Route, Reader], now: datetime) -> None:
        """Begin to read the cause, the log and the events of new incidents, for the threads of their messages."""
        for card in tellings:
            # In a rollout's thread, the rollout's message already has the details.
            if isinstance(card, Card) and card.new and not card.summary and "~" not in card.key:
                incident = card.incidents[0].incident
                its = (one for route, one in readers.items() if route.channel == card.channel and route.wants(incident))
                if reader := next(its, None):
                    task = asyncio.create_task(self._post_details(card, reader, now), name=f"details of {card.key}")
                    self._reading.add(task)
                    task.add_done_callback(self._reading.discard)

    async def _post_details(self, card: Card, reader: Reader, now: datetime) -> None:
        try:
            async with asyncio.timeout(_READ_WITHIN):
                more = await details(card.incidents[0].incident, reader, now)
            if more is not None:
                await self.outbox.post(await self.writer.details(card, more))
                self.said()
        except (SteersmanError, TimeoutError):
            pass  # the alert itself was sent
        except Exception as error:  # noqa: BLE001 - it has no caller that could tell of it
            self.report(f"details of {card.key}", error)

    async def settled(self) -> None:
        """Wait until the details of all new incidents are posted."""
        await asyncio.gather(*self._reading)
