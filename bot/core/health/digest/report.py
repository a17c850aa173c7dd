"""Gather what a digest tells of one place: its state now, its samples, its changes, and what waits or is locked."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from itertools import chain
from types import MappingProxyType
from typing import Final, TypeAlias

from bot.core.alerts.store import AlertsReader
from bot.core.alerts.telling import Shown, shown_with
from bot.core.args import AppRef
from bot.core.cluster import Reader
from bot.core.errors import Forbidden, Unavailable
from bot.core.health.assess import Assessment, assess
from bot.core.health.checks.history import Standing, standing
from bot.core.health.digest.trends import Trends, trends
from bot.core.health.one_app import subjects_of
from bot.core.health.problem import Subject
from bot.core.health.reading import read_snapshot
from bot.core.health.snapshots.cluster import ClusterSnapshot, Facts
from bot.core.ledger import ActionRecord, LedgerReader, Record, Span, State
from bot.core.locks import ChangeLock, HoldsReader
from bot.core.objects.managed_fields import tool
from bot.core.plan import OURS, Place
from bot.core.samples import DAY as DAY
from bot.core.samples import HOUR, SamplesReader, Score
from bot.core.text.tokenizer import words
from bot.core.unread import collect_unread

WEEK: Final = timedelta(days=7)

_MOST_RECORDS: Final = 2_000
_MOST_CHANGES: Final = 30
_MOST_WAITING: Final = 100

_Here: TypeAlias = Callable[[Place, Collection[str]], bool]
"""Tells whether something at a place, about apps and workloads of these names, belongs into a report."""


@dataclass(frozen=True, slots=True)
class Change:
    """A change: when, who made it, and what in a few words."""

    at: datetime
    who: str
    what: str
    failed: bool = False


@dataclass(frozen=True, slots=True)
class Deploys:
    """How often an app was deployed, and how often that failed."""

    total: int = 0
    failed: int = 0


@dataclass(frozen=True, slots=True)
class Health:
    """A place's current health. `ready` of its `workloads` have all of their replicas."""

    assessment: Assessment
    workloads: int
    ready: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """All that a digest tells of one place, or of an app there, and of the time from `since` to `now`.

    Without `health`, `unread` says why; `denied` tells that rights are missing. With it, `left_out` says what
    the cluster refused to list.

    `begun` is when the history begins, None where there is none. `changes` are the newest, oldest first;
    `deploys` are all, by app. `alerts` are the open ones, and `alerted` counts the messages that the channel got.
    `cut` tells that the time has more audit records than were read.
    """

    place: Place
    now: datetime
    since: datetime
    health: Health | None
    app: AppRef | None = None
    unread: str = ""
    denied: bool = False
    left_out: str = ""
    trends: Trends | None = None
    begun: datetime | None = None
    changes: Sequence[Change] = ()
    deploys: Mapping[str, Deploys] = field(default_factory=lambda: MappingProxyType({}))
    waiting: Sequence[ActionRecord] = ()
    locks: Sequence[ChangeLock] = ()
    alerts: Sequence[Shown] = ()
    alerted: int = 0
    standing: Standing | None = None
    cut: bool = False


@dataclass(frozen=True, slots=True)
class Sources:
    """Where a report comes from, and the channel that reads it. The reader decides what may be seen of the cluster."""

    reader: Reader
    samples: SamplesReader
    ledger: LedgerReader
    holds: HoldsReader
    alerts: AlertsReader
    channel: str


async def gather(sources: Sources, place: Place, since: datetime, now: datetime, app: AppRef | None = None) -> Report:
    """Return the report of a place; without a namespace, of all namespaces that the reader may see.

    A cluster that does not answer is reported as such. Raises StoreUnavailable.
    """
    hours, locks, waiting, records = await asyncio.gather(
        sources.samples.hours(place.cluster, since - (now - since) - HOUR),
        sources.holds.standing((place.cluster,)),
        sources.ledger.pending(_MOST_WAITING),
        sources.ledger.records(Span(since, places=(place,), limit=_MOST_RECORDS)),
    )
    try:
        with collect_unread() as left_out:
            snapshot = await read_snapshot(sources.reader, place.namespace or None)
        visible = {place.namespace} if place.namespace else set(await sources.reader.namespaces())
    except (Unavailable, Forbidden) as error:
        denied = isinstance(error, Forbidden)
        return Report(place=place, now=now, since=since, health=None, app=app, unread=error.message, denied=denied)

    subjects = None if app is None else subjects_of(Facts(snapshot, now), app)
    objects = None if subjects is None else {(one.place.namespace, one.label) for one in subjects}
    names = {str(app and app.name), *(one.name for one in subjects or ())}

    def within(namespace: str, label: str) -> bool:
        if objects is not None:
            return (namespace, label) in objects
        return namespace in visible or (not namespace and snapshot.nodes is not None)

    closed = left_out.namespaces - {""}

    def compared(namespace: str, label: str) -> bool:
        """What could not be read must not seem to have recovered."""
        return within(namespace, label) and namespace not in closed

    def here(other: Place, about: Collection[str]) -> bool:
        inside = other.cluster == place.cluster and (not other.namespace or other.namespace in visible)
        return inside and (app is None or not names.isdisjoint(about))

    def scored(one: Score) -> bool:
        """The score of a cluster leaves out the namespaces of Kubernetes itself."""
        system = not place.namespace and one.namespace.startswith("kube-")
        return one.namespace in visible and one.app == str(app or "") and not system

    def as_seen(alert: Shown) -> Iterator[Shown]:
        """Name an alert by a subject that the reader may see: for a lost node, perhaps a workload that ran on it."""
        incident = alert.incident
        about = [one for one in (incident.about, *incident.affects) if within(one.place.namespace, one.label)]
        if about:
            yield replace(alert, incident=replace(incident, about=about[0]))

    return Report(
        place=place,
        now=now,
        since=since,
        health=health_of(snapshot, now, visible, subjects),
        app=app,
        left_out=left_out.describe(),
        trends=trends(hours, since, now, compared),
        standing=standing(hours, since, now, scored),
        begun=hours[0].hour if hours else None,
        changes=_newest(await _changes(sources.ledger, records, here), _by_other_tools(snapshot, place, since, here)),
        deploys=_deploys(records, here),
        cut=len(records) >= _MOST_RECORDS,
        waiting=[action for action in waiting if here(action.place, action.names)],
        alerts=[one for alert in await _alerts(sources.alerts, place.cluster, now) for one in as_seen(alert)],
        alerted=await sources.alerts.posted(sources.channel, since),
        locks=[lock for lock in locks if here(lock.place, (lock.name, *lock.workloads) if lock.name else names)],
    )


async def _alerts(alerts: AlertsReader, cluster: str, now: datetime) -> Sequence[Shown]:
    """Return the open alerts of a cluster, the oldest first, with who takes care of them or silenced them."""
    state, settings = await asyncio.gather(alerts.state(cluster), alerts.settings())
    still = sorted((one for one in state.incidents if one.resolved is None), key=lambda one: one.since)
    return [shown_with(one, settings, now) for one in still]


def health_of(
    snapshot: ClusterSnapshot, now: datetime, visible: Collection[str], subjects: Collection[Subject] | None = None
) -> Health:
    """Return the health of these namespaces, or of only these objects in them, from a snapshot."""
    found, seen = assess(snapshot, now).within(visible), snapshot.workloads or ()
    if subjects is not None:
        facts = Facts(snapshot, now)
        found, seen = found.about(subjects), [item for item in seen if facts.of_workload(item) in subjects]
    ready = sum(one.workload.status.available >= one.workload.replicas for one in seen)
    return Health(found, len(seen), ready)


async def _changes(ledger: LedgerReader, records: Sequence[Record], here: _Here) -> Sequence[Change]:
    """Return the newest of what was changed through the bot."""
    changes: list[Change] = []
    for name in dict.fromkeys(record.action for record in reversed(records) if record.kind == "STARTED"):
        one = await ledger.action(name)
        if here(one.place, one.names) and any(target.api_version != OURS for target in one.targets):
            failed = one.state is State.FAILED
            changes.append(Change(one.began or one.created, f"@{one.actor.name}", one.summary, failed))
        if len(changes) == _MOST_CHANGES:
            break
    return changes


def _by_other_tools(snapshot: ClusterSnapshot, place: Place, since: datetime, here: _Here) -> Iterator[Change]:
    """Yield the last change that each other tool made to a workload."""
    for item in snapshot.workloads or ():
        one = item.workload
        where = "" if place.namespace else f" in {one.place.namespace}"
        if here(one.place, (one.name,)):
            yield from (
                Change(edit.at, tool(edit.manager), f"changed {one.label}{where}")
                for edit in one.edits
                if edit.at and edit.at >= since
            )


def _newest(*changes: Iterable[Change]) -> Sequence[Change]:
    return sorted(chain(*changes), key=lambda one: one.at)[-_MOST_CHANGES:]


def _deploys(records: Iterable[Record], here: _Here) -> Mapping[str, Deploys]:
    """Count the deploys of each app."""
    found: defaultdict[str, Deploys] = defaultdict(Deploys)
    for record in records:
        match [word.text for word in words(record.line)]:
            case ["deploy", app, *_] if here(record.place, (app,)):
                began, failed = (int(record.kind == kind) for kind in ("STARTED", "FAILED"))
                found[app] = Deploys(found[app].total + began, found[app].failed + failed)
    return found
