"""Decide which alert messages each channel gets: one per incident, edited in place, with updates in its thread.

A new message and a line that is `is_broadcast` notify people, an edit notifies nobody. People are notified when an
incident begins, gets worse or gets a new cause.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum
from typing import Final, TypeAlias

from bot.core.alerts.incident import (
    OUTAGE,
    AlertState,
    AlertSubject,
    Episode,
    Incident,
    IncidentPost,
    Resolution,
    Storm,
)
from bot.core.alerts.settings import (
    Acknowledgement,
    AlertRoute,
    IncidentView,
    Setting,
    Silence,
    find_acknowledgement,
    find_silence,
    list_visible_subjects,
)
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

    BEGAN = "began"
    """It began, but its message does not notify the channel: that is shared with others, or is in a thread."""
    RETURNED = "returned"
    WORSE = "worse"
    NEW_CAUSE = "cause"
    SPREAD = "spread"
    """It took down another workload."""
    REMINDER = "reminder"
    MILDER = "milder"
    RESOLVED = "resolved"


@dataclass(frozen=True, slots=True)
class IncidentNews:
    """What a channel is told of one incident. `causes` are the titles of the causes that are new to it.

    `down` are the affected workloads whose outage is new to it.
    """

    event: ThreadEvent
    incident: Incident
    causes: tuple[str, ...] = ()
    down: tuple[AlertSubject, ...] = ()

    @property
    def is_broadcast(self) -> bool:
        """Whether it also appears in the channel. Good news does not, nor a warning that returns as it was."""
        if self.event is ThreadEvent.RETURNED:
            return self.incident.severity is Severity.CRITICAL or bool(self.causes)
        return self.event not in (ThreadEvent.MILDER, ThreadEvent.RESOLVED)


@dataclass(frozen=True, slots=True)
class ThreadUpdate:
    """A line in the thread of the message `key`. Under a shared message it has the same `news` of several incidents."""

    channel: str
    key: str
    news: tuple[IncidentNews, ...]
    places: tuple[Place, ...]
    mentions: tuple[str, ...] = ()

    @property
    def event(self) -> ThreadEvent:
        return self.news[0].event

    @property
    def incident(self) -> Incident:
        """The first of its incidents."""
        return self.news[0].incident

    @property
    def is_broadcast(self) -> bool:
        """Whether the line also appears in the channel."""
        return any(news.is_broadcast for news in self.news)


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
    acknowledgements = [setting for setting in cluster_settings if isinstance(setting, Acknowledgement)]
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
    acknowledgements: Sequence[Acknowledgement]
    now: datetime
    timing: AlertTiming

    def plan_channel(self, state: AlertState) -> tuple[AlertState, list[Notification]]:
        incidents = {incident.id: incident for incident in state.incidents}
        storm = next((storm for storm in state.storms if storm.channel == self.channel), None)
        storm = self._assign_messages(state, incidents, storm)
        lines = list(self._plan_thread_updates(incidents, storm))
        if storm and any(line.key == storm.key and line.event is ThreadEvent.BEGAN for line in lines):
            storm = replace(storm, told=self.now)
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
            self._add_posts(incidents, old, f"before-{self._build_shared_key(old)}", summary=True)
            new = [incident for incident in new if incident not in old]
        recent = [
            post
            for incident in incidents.values()
            if (post := incident.find_post(self.channel))
            and not post.summary
            and self.now - post.at < self.timing.storm_window
        ]
        if new and storm and self.now - storm.last < self.timing.storm_window:
            self._add_posts(incidents, new, storm.key, summary=True, notifies=False)
            return replace(storm, last=self.now)
        if new and len(recent) + len(new) > self.timing.storm_threshold:
            key = f"storm-{self._build_shared_key(new)}"
            self._add_posts(incidents, new, key, summary=True)
            return Storm(self.channel, key, self.now, told=self.now)
        for incident in new:
            key = self._build_own_key(incident)
            is_hidden_outage = "~" in key and incident.severity is Severity.CRITICAL
            self._add_posts(incidents, [incident], key, notifies=not is_hidden_outage)
        return storm

    def _build_own_key(self, incident: Incident) -> str:
        """Return the key for an incident's own message: in the preceding change's thread, if in this channel."""
        change = incident.change
        if change and change.key and change.channel == self.channel:
            return f"{change.key}~alert-{incident.id}"
        return f"alert-{incident.id}@{self.channel}"

    def _is_new(self, incident: Incident) -> bool:
        return incident.find_post(self.channel) is None and self._may_notify(incident)

    def _may_notify(self, incident: Incident) -> bool:
        """Tell whether an incident is wrong now, in its own right, and this channel wants to hear of it."""
        is_absent = incident.episodes and all(episode.absent_since for episode in incident.episodes)
        quiet = incident.resolved or is_absent or incident.caused_by or self._find_silence(incident)
        return not quiet and any(route.matches(incident) for route in self.routes)

    def _add_posts(
        self,
        incidents: dict[str, Incident],
        members: Sequence[Incident],
        key: str,
        *,
        summary: bool = False,
        notifies: bool = True,
    ) -> None:
        """Show these incidents in the message `key`. Unless that `notifies`, a line in its thread will."""
        for member in members:
            post = IncidentPost(self.channel, key, self.now, Severity.INFO, summary=summary)
            incidents[member.id] = _with_post(member, self._mark_told(member, post) if notifies else post)

    def _plan_thread_updates(self, incidents: dict[str, Incident], storm: Storm | None) -> Iterator[ThreadUpdate]:
        """Yield the lines that people have to read besides the edited messages, and remember that they were told."""
        pausing_key = storm.key if storm and storm.told and self.now - storm.told < self.timing.storm_pause else ""
        posts = [(incident, post) for incident in incidents.values() if (post := incident.find_post(self.channel))]
        reminded_keys = {post.key for incident, post in posts if self._is_reminder_due(incident, post, self.now)}
        news_by_line: defaultdict[tuple[str, ThreadEvent], list[IncidentNews]] = defaultdict(list)
        known_down = {incident.subject for incident, post in posts if post.notified is Severity.CRITICAL}
        for incident, post in posts:
            if post.key == pausing_key and post.notified is Severity.INFO:
                continue
            # One reminder under a shared message takes along those that would follow shortly.
            remind_until = self.now + self.timing.storm_window if post.key in reminded_keys else self.now
            post, news = self._find_news(incident, post, remind_until, known_down)
            incidents[incident.id] = _with_post(incident, post)
            if news:
                news_by_line[post.key, news.event].append(news)
        for (key, _), all_news in news_by_line.items():
            members = [news.incident for news in all_news]
            # A new message has the mentions itself.
            was_posted = any(post.content_hash for _, post in posts if post.key == key)
            mentions = self._list_mentions(members) if was_posted else ()
            yield ThreadUpdate(self.channel, key, tuple(all_news), self._places, mentions)

    def _find_news(
        self, incident: Incident, post: IncidentPost, remind_until: datetime, known_down: Collection[AlertSubject]
    ) -> tuple[IncidentPost, IncidentNews | None]:
        """Return the most important thing that the channel does not know yet, and the post once it does.

        Bad news waits for the end of a silence. The `known_down` have told of their outage in an alert of their own.
        """
        if incident.resolved:
            has_ended = post.notified > Severity.INFO and bool(post.told)
            news = self._tell_good_news(ThreadEvent.RESOLVED, incident, post) if has_ended else None
            # Only what had recovered comes back as it was. Anything else is news to the channel again.
            told = post.told if incident.resolution is Resolution.RECOVERED else ()
            return replace(post, notified=Severity.INFO, told=told), news
        if self._may_notify(incident) and (news := _find_bad_news(incident, post)):
            return self._mark_told(incident, post), news
        if self._may_notify(incident) and (untold := self._list_untold_outages(incident, post)):
            post = self._mark_told(incident, post)
            if down := tuple(subject for subject in untold if subject not in known_down):
                return post, IncidentNews(ThreadEvent.SPREAD, incident, down=down)
        if post.notified is Severity.CRITICAL and incident.severity < Severity.CRITICAL and not incident.outage:
            return replace(post, notified=incident.severity), self._tell_good_news(ThreadEvent.MILDER, incident, post)
        if self._is_reminder_due(incident, post, remind_until):
            reminded = replace(post, reminders=self._count_due_reminders(incident, post, remind_until))
            return reminded, IncidentNews(ThreadEvent.REMINDER, incident)
        return post, None

    def _list_untold_outages(self, incident: Incident, post: IncidentPost) -> dict[AlertSubject, Episode]:
        """Return the outages of affected workloads that this channel wants to hear of and does not know yet."""
        untold = {
            outage.name: outage
            for outage in incident.outages
            if not outage.absent_since and outage.key not in post.told
        }
        return {
            subject: untold[str(subject)]
            for route in (self.routes if untold else ())
            for subject in route.list_subjects(incident)
            if str(subject) in untold and not any(silence.covers(subject, self.now) for silence in self.silences)
        }

    def _tell_good_news(self, event: ThreadEvent, incident: Incident, post: IncidentPost) -> IncidentNews | None:
        """A shared message shows good news by its edit alone."""
        is_selected = any(route.list_subjects(incident) for route in self.routes)
        quiet = post.summary or self._find_silence(incident) or not is_selected
        return None if quiet else IncidentNews(event, incident)

    def _mark_told(self, incident: Incident, post: IncidentPost) -> IncidentPost:
        """Return the post once its readers know what is wrong now. Reminders start again with each outage."""
        told = tuple(
            episode.key for episode in incident.episodes if episode.absent_since is None or episode.key in post.told
        )
        untold = self._list_untold_outages(incident, post).values()
        told += tuple(outage.key for outage in incident.outages if outage.key in post.told or outage in untold)
        knows_outage = incident.outage is not None and incident.outage.key in told
        if post.notified is Severity.INFO or _has_untold_outage(incident, post):
            post = replace(post, reminders=0, outage_told=self.now)
        return replace(post, notified=Severity.CRITICAL if knows_outage else incident.severity, told=told)

    def _is_reminder_due(self, incident: Incident, post: IncidentPost, at: datetime) -> bool:
        """Only critical incidents that no one has acknowledged get reminders."""
        return (
            incident.severity is post.notified is Severity.CRITICAL
            and self._count_due_reminders(incident, post, at) > post.reminders
            and find_acknowledgement(incident, self.acknowledgements) is None
            and self._may_notify(incident)
        )

    def _count_due_reminders(self, incident: Incident, post: IncidentPost, at: datetime) -> int:
        lasted = at - (post.outage_told or incident.began)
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
        return IncidentView(
            incident, find_acknowledgement(incident, self.acknowledgements), self._find_silence(incident)
        )

    def _find_silence(self, incident: Incident) -> Silence | None:
        followed = (subject for route in self.routes for subject in route.list_subjects(incident))
        return find_silence(incident, followed, self.silences, self.now)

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
        return f"{compute_digest([self.now.isoformat(), *(incident.id for incident in incidents)])[:8]}@{self.channel}"


def _find_bad_news(incident: Incident, post: IncidentPost) -> IncidentNews | None:
    """Return whether an incident began, returned, got worse or got a new cause since the channel was last told."""
    causes = [
        episode
        for episode in incident.episodes
        if episode.name != OUTAGE and not episode.is_symptom and episode.absent_since is None
    ]
    if post.notified is Severity.INFO:
        if post.at >= incident.began:
            return IncidentNews(ThreadEvent.BEGAN, incident)
        former_rules = {name for name, _ in post.told}
        titles = tuple(cause.title for cause in causes if cause.name not in former_rules)
        return IncidentNews(ThreadEvent.RETURNED, incident, titles)
    titles = tuple(cause.title for cause in causes if cause.key not in post.told)
    if _has_untold_outage(incident, post):
        return IncidentNews(ThreadEvent.WORSE, incident, titles)
    return IncidentNews(ThreadEvent.NEW_CAUSE, incident, titles) if titles else None


def _has_untold_outage(incident: Incident, post: IncidentPost) -> bool:
    outage = incident.outage
    return outage is not None and outage.absent_since is None and outage.key not in post.told


def _with_post(incident: Incident, post: IncidentPost) -> Incident:
    if post in incident.posts:
        return incident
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
        *([incident.reworded] if incident.reworded else []),
    ]
