"""Gather what a digest tells of one place: its state now, its samples, its changes, and what waits or is locked."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from itertools import chain
from types import MappingProxyType
from typing import Final, TypeAlias

from bot.core.alerts.settings import IncidentView, Setting, build_incident_view, list_visible_subjects
from bot.core.alerts.store import AlertsReader
from bot.core.args import AppRef
from bot.core.checks.history import ScoreTrend, compute_score_trend
from bot.core.cluster import Reader
from bot.core.digests.trends import Trends, compute_trends
from bot.core.errors import Forbidden, Unavailable
from bot.core.health.app_subjects import list_app_subjects
from bot.core.health.assess import Assessment
from bot.core.health.counting import count_workloads
from bot.core.health.problem import Subject
from bot.core.health.reading import read_snapshot
from bot.core.health.snapshots.cluster import ClusterIndex, ClusterSnapshot
from bot.core.health.tuning import IgnoredProblem, assess_with_settings
from bot.core.ledger import ActionRecord, ActionState, AuditQuery, AuditRecord, LedgerReader
from bot.core.locks import ChangeLock, LockReader
from bot.core.objects.managed_fields import name_tool
from bot.core.plan import INTERNAL_API_VERSION, Place
from bot.core.samples import DAY as DAY
from bot.core.samples import HOUR, SamplesReader, Score
from bot.core.text.tokenizer import tokenize
from bot.core.unread import collect_unread

WEEK: Final = timedelta(days=7)

_MAX_RECORDS: Final = 2_000
_MAX_CHANGES: Final = 30
_MAX_WAITING: Final = 100

_ScopeFilter: TypeAlias = Callable[[Place, Collection[str]], bool]
"""Tells whether something at a place, about apps and workloads of these names, belongs into a report."""


@dataclass(frozen=True, slots=True)
class ReportedChange:
    """A change: when, who made it, and what in a few words."""

    at: datetime
    author: str
    summary: str
    failed: bool = False


@dataclass(frozen=True, slots=True)
class DeployCounts:
    """How often an app was deployed, and how often that failed."""

    total: int = 0
    failed: int = 0


@dataclass(frozen=True, slots=True)
class PlaceHealth:
    """A place's current health. `ready` of its `workloads` have all of their replicas. `ignored` do not count."""

    assessment: Assessment
    workloads: int
    ready: int
    ignored: tuple[IgnoredProblem, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class DigestReport:
    """All that a digest tells of one place, or of an app there, and of the time from `since` to `now`.

    Without `health`, `read_error` says why; `denied` tells that rights are missing. With it, `left_out` says what
    the cluster refused to list.

    `history_start` is when the history begins, None where there is none. `changes` are the newest, oldest first;
    `deploys` are all, by app. `alerts` are the open ones, and `alert_message_count` counts the messages that the
    channel got. `truncated` tells that the time has more audit records than were read.
    """

    place: Place
    now: datetime
    since: datetime
    health: PlaceHealth | None
    app: AppRef | None = None
    read_error: str = ""
    denied: bool = False
    left_out: str = ""
    trends: Trends | None = None
    history_start: datetime | None = None
    changes: Sequence[ReportedChange] = ()
    deploys: Mapping[str, DeployCounts] = field(default_factory=lambda: MappingProxyType({}))
    waiting: Sequence[ActionRecord] = ()
    locks: Sequence[ChangeLock] = ()
    alerts: Sequence[IncidentView] = ()
    alert_message_count: int = 0
    score_trend: ScoreTrend | None = None
    truncated: bool = False


@dataclass(frozen=True, slots=True)
class ReportSources:
    """Where a report comes from, and the channel that reads it. The reader decides what may be seen of the cluster."""

    reader: Reader
    samples: SamplesReader
    ledger: LedgerReader
    locks: LockReader
    alerts: AlertsReader
    channel: str


async def gather_report(
    sources: ReportSources, place: Place, since: datetime, now: datetime, app: AppRef | None = None
) -> DigestReport:
    """Return the report of a place; without a namespace, of all namespaces that the reader may see.

    A cluster that does not answer is reported as such. Raises StoreUnavailable.
    """
    hours, locks, waiting, records, settings = await asyncio.gather(
        sources.samples.list_hours(place.cluster, since - (now - since) - HOUR),
        sources.locks.list_active((place.cluster,)),
        sources.ledger.list_pending(_MAX_WAITING),
        sources.ledger.list_records(AuditQuery(since, places=(place,), limit=_MAX_RECORDS)),
        sources.alerts.list_settings(),
    )
    try:
        with collect_unread() as left_out:
            snapshot = await read_snapshot(sources.reader, place.namespace or None)
        visible = {place.namespace} if place.namespace else set(await sources.reader.list_namespaces())
    except (Unavailable, Forbidden) as error:
        denied = isinstance(error, Forbidden)
        return DigestReport(
            place=place, now=now, since=since, health=None, app=app, read_error=error.message, denied=denied
        )

    subjects = None if app is None else list_app_subjects(ClusterIndex(snapshot, now), app)
    objects = None if subjects is None else {(subject.place.namespace, subject.label) for subject in subjects}
    names = {str(app and app.name), *(subject.name for subject in subjects or ())}

    def is_visible(namespace: str, label: str) -> bool:
        if objects is not None:
            return (namespace, label) in objects
        return namespace in visible or (not namespace and snapshot.nodes is not None)

    unreadable_namespaces = left_out.namespaces - {""}

    def is_comparable(namespace: str, label: str) -> bool:
        """What could not be read must not seem to have recovered."""
        return is_visible(namespace, label) and namespace not in unreadable_namespaces

    def is_in_scope(other: Place, related: Collection[str]) -> bool:
        inside = other.cluster == place.cluster and (not other.namespace or other.namespace in visible)
        return inside and (app is None or not names.isdisjoint(related))

    def is_score_in_scope(score: Score) -> bool:
        """The score of a cluster leaves out the namespaces of Kubernetes itself."""
        system = not place.namespace and score.namespace.startswith("kube-")
        return score.namespace in visible and score.app == str(app or "") and not system

    def with_visible_subject(alert: IncidentView) -> Iterator[IncidentView]:
        """Name an alert by a subject that the reader may see: without the nodes, by a workload that ran on one."""
        incident = alert.incident
        related = [
            alert_subject
            for alert_subject in list_visible_subjects(incident, [place])
            if is_visible(alert_subject.place.namespace, alert_subject.label)
        ]
        if related:
            sees_cause = not incident.subject.place.namespace and snapshot.nodes is not None
            yield alert if sees_cause else replace(alert, incident=replace(incident, subject=related[0]))

    return DigestReport(
        place=place,
        now=now,
        since=since,
        health=compute_health(snapshot, now, visible, subjects, settings),
        app=app,
        left_out=left_out.describe(),
        trends=compute_trends(hours, since, now, is_comparable),
        score_trend=compute_score_trend(hours, since, now, is_score_in_scope),
        history_start=hours[0].hour if hours else None,
        changes=_take_newest(
            await _list_bot_changes(sources.ledger, records, is_in_scope),
            _list_external_changes(snapshot, place, since, is_in_scope),
        ),
        deploys=_count_deploys(records, is_in_scope),
        truncated=len(records) >= _MAX_RECORDS,
        waiting=[action for action in waiting if is_in_scope(action.place, action.names)],
        alerts=[
            incident_view
            for alert in await _list_open_alerts(sources.alerts, place, settings, now)
            for incident_view in with_visible_subject(alert)
        ],
        alert_message_count=await sources.alerts.count_posted(sources.channel, since),
        locks=[lock for lock in locks if is_in_scope(lock.place, (lock.name, *lock.workloads) if lock.name else names)],
    )


async def _list_open_alerts(
    alerts: AlertsReader, place: Place, settings: Sequence[Setting], now: datetime
) -> Sequence[IncidentView]:
    """Return the open alerts of a cluster, the oldest first, with who takes care of them or silenced them."""
    state = await alerts.get_state(place.cluster)
    open_incidents = sorted(
        (incident for incident in state.incidents if incident.resolved is None), key=lambda incident: incident.since
    )
    return [build_incident_view(incident, settings, now, [place]) for incident in open_incidents]


def compute_health(
    snapshot: ClusterSnapshot,
    now: datetime,
    visible: Collection[str],
    subjects: Collection[Subject] | None = None,
    settings: Sequence[Setting] = (),
) -> PlaceHealth:
    """Return the health of these namespaces, or of only these objects in them, from a snapshot."""
    tuned = assess_with_settings(snapshot, now, settings)
    ignored = tuple(
        entry
        for entry in tuned.ignored
        if entry.problem.subject.place.namespace in ("", *visible)
        and (subjects is None or entry.problem.subject in subjects)
    )
    assessment = tuned.assessment.filter_by_namespaces(visible)
    if subjects is not None:
        assessment = assessment.filter_by_subjects(subjects)
    workloads, ready = count_workloads(
        ClusterIndex(snapshot, now), assessment.problems, lambda subject: subjects is None or subject in subjects
    )
    return PlaceHealth(assessment, workloads, ready, ignored)


async def _list_bot_changes(
    ledger: LedgerReader, records: Sequence[AuditRecord], is_in_scope: _ScopeFilter
) -> Sequence[ReportedChange]:
    """Return the newest of what was changed through the bot."""
    changes: list[ReportedChange] = []
    for name in dict.fromkeys(record.action for record in reversed(records) if record.kind == "STARTED"):
        action = await ledger.get_action(name)
        if is_in_scope(action.place, action.names) and any(
            target.api_version != INTERNAL_API_VERSION for target in action.targets
        ):
            failed = action.state is ActionState.FAILED
            changes.append(
                ReportedChange(action.began or action.created, f"@{action.actor.name}", action.summary, failed)
            )
        if len(changes) == _MAX_CHANGES:
            break
    return changes


def _list_external_changes(
    snapshot: ClusterSnapshot, place: Place, since: datetime, is_in_scope: _ScopeFilter
) -> Iterator[ReportedChange]:
    """Yield the last change that each other tool made to a workload."""
    for item in snapshot.workloads or ():
        workload = item.workload
        place_text = "" if place.namespace else f" in {workload.place.namespace}"
        if is_in_scope(workload.place, (workload.name,)):
            yield from (
                ReportedChange(edit.at, name_tool(edit.manager), f"changed {workload.label}{place_text}")
                for edit in workload.edits
                if edit.at and edit.at >= since
            )


def _take_newest(*changes: Iterable[ReportedChange]) -> Sequence[ReportedChange]:
    return sorted(chain(*changes), key=lambda reported_change: reported_change.at)[-_MAX_CHANGES:]


def _count_deploys(records: Iterable[AuditRecord], is_in_scope: _ScopeFilter) -> Mapping[str, DeployCounts]:
    """Count the deploys of each app."""
    counts: defaultdict[str, DeployCounts] = defaultdict(DeployCounts)
    for record in records:
        match [word.text for word in tokenize(record.line)]:
            case ["deploy", app, *_] if is_in_scope(record.place, (app,)):
                began, failed = (int(record.kind == kind) for kind in ("STARTED", "FAILED"))
                counts[app] = DeployCounts(counts[app].total + began, counts[app].failed + failed)
    return counts
