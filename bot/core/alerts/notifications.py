"""Decide which alert messages each channel gets: one per incident, edited in place, with updates in its thread.

A new message and a line that is `is_broadcast` notify people, an edit notifies nobody.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum
from typing import Final, TypeAlias

from bot.core.alerts.incident import AlertState, Incident, IncidentPost, Storm
from bot.core.alerts.settings import Acknowledgement, AlertRoute, IncidentView, Setting, Silence, list_visible_subjects
from bot.core.alerts.timing import AlertTiming
from bot.core.json_values import compute_digest
from bot.core.plan import Place
from bot.core.severity import Severity

_MAX_SEPARATE_OLD_INCIDENTS: Final = 1  # if more incidents than this predate a subscription, they share one message


@dataclass(frozen=True, slots=True)
class IncidentCard:
    """The one message of an incident in a channel: posted, or edited if `key` was posted before.

    With `summary` it tells of several. `places` are what the channel may read of; `mentions` are groups to notify.
    """

    channel: str
    key: str
    incidents: tuple[IncidentView, ...]
    places: tuple[Place, ...]
    mentions: tuple[str, ...] = ()
    summary: bool = False
    new: bool = False


class ThreadEvent(StrEnum):
    """Why there is a line in the thread of a message."""

    WORSE = "worse"
    RETURNED = "returned"
    REMINDER = "reminder"
    RESOLVED = "resolved"


@dataclass(frozen=True, slots=True)
class ThreadUpdate:
    """A line in the thread of the message `key`; a `is_broadcast` one is shown in the channel too."""

    channel: str
    key: str
    event: ThreadEvent
    incident: Incident
    places: tuple[Place, ...]
    number: int = 0
    mentions: tuple[str, ...] = ()

    @property
    def is_broadcast(self) -> bool:
        """Whether the line also appears in the channel, as when a resolved critical incident returns."""
        critical_returned = self.event is ThreadEvent.RETURNED and self.incident.severity is Severity.CRITICAL
        return critical_returned or self.event in (ThreadEvent.WORSE, ThreadEvent.REMINDER)


Notification: TypeAlias = IncidentCard | ThreadUpdate


@dataclass(frozen=True, slots=True)
class NotificationPlan:
    """The updated state, and the messages to send."""

    state: AlertState
    notifications: tuple[Notification, ...]


def plan_notifications(
    state: AlertState, settings: Sequence[Setting], now: datetime, timing: AlertTiming
) -> NotificationPlan:
    """Return what is new for each channel since it was last told."""
    cluster_settings = [setting for setting in settings if setting.place.cluster == state.cluster]
    silences = [setting for setting in cluster_settings if isinstance(setting, Silence)]
    acknowledgements = {setting.id: setting for setting in cluster_settings if isinstance(setting, Acknowledgement)}
    routes_by_channel: defaultdict[str, list[AlertRoute]] = defaultdict(list)
    for route in cluster_settings:
        if isinstance(route, AlertRoute) and not route.paused:
            routes_by_channel[route.channel].append(route)
    notifications: list[Notification] = []
    for channel, routes in routes_by_channel.items():
        state, planned = _ChannelPlanner(channel, routes, silences, acknowledgements, now, timing).plan_channel(state)
        notifications += planned
    return NotificationPlan(state, tuple(notifications))


@dataclass(frozen=True, slots=True)
class _ChannelPlanner:
    """Computes the messages for one channel."""

    channel: str
    routes: Sequence[AlertRoute]
    silences: Sequence[Silence]
    acknowledgements: Mapping[str, Acknowledgement]
    now: datetime
    timing: AlertTiming

    def plan_channel(self, state: AlertState) -> tuple[AlertState, list[Notification]]:
        lines: list[Notification] = []
        incidents: dict[str, Incident] = {}
        for incident in state.incidents:
            post = incident.find_post(self.channel)
            if post is not None:
                post, planned = self._plan_thread_updates(incident, post)
                lines += planned
                incidents[incident.id] = _with_post(incident, post)
            else:
                incidents[incident.id] = incident
        storm = next((storm for storm in state.storms if storm.channel == self.channel), None)
        storm = self._assign_messages(state, incidents, storm)
        cards = list(self._plan_cards(incidents))
        others = [storm for storm in state.storms if storm.channel != self.channel]
        storms = (*others, *((storm,) if storm else ()))
        return replace(state, incidents=tuple(incidents.values()), storms=storms), [*cards, *lines]

    def _assign_messages(self, state: AlertState, incidents: dict[str, Incident], storm: Storm | None) -> Storm | None:
        """Assign a message to each incident that is new to the channel. Return the current storm, if any."""
        new = [incident for incident in incidents.values() if self._is_new(incident)]
        if not new:
            return storm
        subscribed_since = max(
            [route.since for route in self.routes] + ([state.first_observed] if state.first_observed else [])
        )
        old = [incident for incident in new if incident.began <= subscribed_since]
        if len(old) > _MAX_SEPARATE_OLD_INCIDENTS:
            self._share_message(incidents, old, f"before-{self._build_shared_key(old)}")
            new = [incident for incident in new if incident not in old]
        recent = [
            post
            for incident in incidents.values()
            if (post := incident.find_post(self.channel))
            and not post.summary
            and self.now - post.at < self.timing.storm_window
        ]
        storm_is_active = storm is not None and self.now - storm.last < self.timing.storm_window
        if new and (storm_is_active or len(recent) + len(new) > self.timing.storm_threshold):
            key = storm.key if storm and storm_is_active else f"storm-{self._build_shared_key(new)}"
            self._share_message(incidents, new, key)
            return Storm(self.channel, key, self.now)
        for incident in new:
            incidents[incident.id] = _with_post(
                incident, IncidentPost(self.channel, self._build_own_key(incident), self.now, incident.severity)
            )
        return storm

    def _build_own_key(self, incident: Incident) -> str:
        """Return the key for an incident's own message: in the preceding change's thread, if in this channel."""
        change = incident.change
        if change and change.key and change.channel == self.channel:
            return f"{change.key}~alert-{incident.id}"
        return f"alert-{incident.id}@{self.channel}"

    def _is_new(self, incident: Incident) -> bool:
        quiet = (
            incident.resolved or incident.caused_by or self._find_silence(incident) or incident.find_post(self.channel)
        )
        return not quiet and any(route.matches(incident) for route in self.routes)

    def _share_message(self, incidents: dict[str, Incident], members: Sequence[Incident], key: str) -> None:
        """Let these incidents share one message."""
        for member in members:
            incidents[member.id] = _with_post(
                member, IncidentPost(self.channel, key, self.now, member.severity, summary=True)
            )

    def _plan_thread_updates(self, incident: Incident, post: IncidentPost) -> tuple[IncidentPost, list[Notification]]:
        """Return the lines that people have to read besides the edited message."""
        if post.summary or self._find_silence(incident) or incident.caused_by:
            return post, []
        events: list[tuple[ThreadEvent, int]] = []
        if incident.resolved == self.now:
            events.append((ThreadEvent.RESOLVED, len(incident.returned)))
        if incident.returned[-1:] == (self.now,):
            events.append((ThreadEvent.RETURNED, len(incident.returned)))
            post = replace(post, reminders=0)
        if incident.resolved is None and incident.severity > post.notified:
            events.append((ThreadEvent.WORSE, len(incident.returned)))
            post = replace(post, notified=incident.severity)
        due = self._count_due_reminders(incident)
        if due > post.reminders:
            events.append((ThreadEvent.REMINDER, 10 * len(incident.returned) + due))
            post = replace(post, reminders=due)
        places = self._places
        return post, [
            ThreadUpdate(self.channel, post.key, event, incident, places, number, self._list_mentions([incident]))
            for event, number in events
        ]

    def _count_due_reminders(self, incident: Incident) -> int:
        """Return how many reminders are due. Only unacknowledged critical incidents get any."""
        if incident.severity < Severity.CRITICAL or incident.resolved or incident.id in self.acknowledgements:
            return 0
        lasted = self.now - incident.began
        return sum(lasted >= after for after in self.timing.reminders)

    def _plan_cards(self, incidents: dict[str, Incident]) -> Iterator[IncidentCard]:
        """Yield the messages whose content has changed, and remember what they show now."""
        incidents_by_key: defaultdict[str, list[Incident]] = defaultdict(list)
        for incident in incidents.values():
            if post := incident.find_post(self.channel):
                incidents_by_key[post.key].append(incident)
        for key, members in incidents_by_key.items():
            views = tuple(self._build_view(member) for member in members)
            content_hash = compute_digest([_list_displayed_values(view, self._places) for view in views])
            posts = [post for member in members if (post := member.find_post(self.channel))]
            if all(post.content_hash == content_hash for post in posts):
                continue
            for member, post in zip(members, posts, strict=True):
                incidents[member.id] = _with_post(member, replace(post, content_hash=content_hash))
            summary = posts[0].summary
            new = not any(post.content_hash for post in posts)
            yield IncidentCard(self.channel, key, views, self._places, self._list_mentions(members), summary, new)

    def _build_view(self, incident: Incident) -> IncidentView:
        return IncidentView(incident, self.acknowledgements.get(incident.id), self._find_silence(incident))

    def _find_silence(self, incident: Incident) -> Silence | None:
        """Return the silence that covers everything this channel sees of an incident, if any."""
        silences = [
            next((silence for silence in self.silences if silence.covers(subject, self.now)), None)
            for subject in list_visible_subjects(incident, self._places) or (incident.subject,)
        ]
        return silences[0] if all(silences) else None

    def _list_mentions(self, incidents: Collection[Incident]) -> tuple[str, ...]:
        critical = [
            incident for incident in incidents if incident.severity is Severity.CRITICAL and incident.resolved is None
        ]
        groups = (route.mention for route in self.routes if any(route.matches(incident) for incident in critical))
        return tuple(dict.fromkeys(group for group in groups if group))

    @property
    def _places(self) -> tuple[Place, ...]:
        return tuple(dict.fromkeys(route.place for route in self.routes))

    def _build_shared_key(self, incidents: Sequence[Incident]) -> str:
        return f"{compute_digest([incident.id for incident in incidents])[:8]}@{self.channel}"


def _with_post(incident: Incident, post: IncidentPost) -> Incident:
    others = (other_post for other_post in incident.posts if other_post.channel != post.channel)
    return replace(incident, posts=(*others, post))


def _list_displayed_values(view: IncidentView, places: Sequence[Place]) -> list[object]:
    """Return what a message shows of an incident: it is edited when this changes."""
    incident = view.incident
    return [
        incident.id,
        incident.severity,
        [finding.rule for finding in incident.findings],
        [str(subject) for subject in list_visible_subjects(incident, places)],
        incident.resolved,
        incident.caused_by,
        len(incident.returned),
        view.acknowledged and view.acknowledged.owner.id,
        view.silence and [view.silence.id, view.silence.until],
    ]
