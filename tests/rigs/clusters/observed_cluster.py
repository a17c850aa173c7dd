"""A simulated cluster that alerting observes over time, and all messages that result."""

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from typing import Final

from rigs.clusters.health import Objects, build_snapshot, copy_objects
from rigs.clusters.virtual_cluster import VirtualCluster

from bot.core.alerts.evaluate import evaluate_incidents
from bot.core.alerts.incident import AlertState, Incident, Observation, PrecedingChange
from bot.core.alerts.notifications import IncidentCard, Notification, ThreadEvent, ThreadUpdate, plan_notifications
from bot.core.alerts.observation import observe
from bot.core.alerts.settings import AlertRoute, Setting, Silence
from bot.core.alerts.timing import AlertTiming
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.severity import Severity
from bot.demo.controllers.delays import Delays
from bot.demo.kinds import list_stored_kinds

ALICE: Final = Actor("U1", "alice")
REAL_DELAYS: Final = Delays(back_off=10, back_off_cap=300, node_grace=50, toleration=1)
"""The waits of a real cluster."""
MINUTE: Final = 60.0
HOUR: Final = 3600.0
_FREQUENT_POLL_PERIOD: Final = timedelta(minutes=12)


class ObservedCluster:
    """A lab with alerts.

    `edit` may change what the API lists before each look; `change` is what was changed before each new incident.
    """

    def __init__(self, *, nodes: int = 3, delays: Delays = REAL_DELAYS) -> None:
        self.cluster = VirtualCluster(delays, nodes=nodes)
        self.state = AlertState("lab")
        self.settings: list[Setting] = []
        self.timing = AlertTiming()
        self.notifications: list[Notification] = []
        self.edit: Callable[[Objects], object] | None = None
        self.change: PrecedingChange | None = None
        self.read_error = ""
        self._unreadable_since = self.cluster.now

    def alerts(self, channel: str = "ops", namespace: str = "", least: Severity = Severity.WARNING) -> None:
        """Let a channel have the alerts of a place from now on."""
        name = f"{channel}-{namespace}"
        self.settings.append(AlertRoute(name, Place("lab", namespace), ALICE, self.cluster.now, channel, least))

    def silence(self, label: str, seconds: float) -> None:
        until = self.cluster.now + timedelta(seconds=seconds)
        place = Place("lab", "shop")
        self.settings.append(Silence(f"quiet-{label}", place, ALICE, self.cluster.now, until, label))

    def advance(self, seconds: float, every: float = 15.0) -> None:
        """Let time pass, and look again and again: less often once nothing has happened for a while."""
        begun = self.cluster.now
        end = begun + timedelta(seconds=seconds)
        while self.cluster.now < end:
            self.cluster.wait(every if self.cluster.now - begun < _FREQUENT_POLL_PERIOD else max(every, 2 * MINUTE))
            self.observe()

    def observe(self) -> None:
        if not self.read_error:
            self._unreadable_since = self.cluster.now
            observation = observe(self.snapshot(), self.cluster.now)
        else:
            observation = Observation("lab", read_error=self.read_error, unreadable_since=self._unreadable_since)
        state = evaluate_incidents(self.state, observation, self.cluster.now, self.timing)
        known_ids = {incident.id for incident in self.state.incidents}
        incidents = (
            incident if incident.id in known_ids else replace(incident, change=self.change)
            for incident in state.incidents
        )
        planned = plan_notifications(
            replace(state, incidents=tuple(incidents)), self.settings, self.cluster.now, self.timing
        )
        self.state = planned.state
        self.notifications.extend(planned.notifications)

    def snapshot(self) -> ClusterSnapshot:
        store = self.cluster.store
        if self.edit is None:
            return build_snapshot(
                {"certificates": [], **{kind.plural: store.list(kind.resource) for kind in list_stored_kinds()}}
            )
        objects = copy_objects(store)
        self.edit(objects)
        return build_snapshot(objects)

    # -- what was said -------------------------------------------------------------------------------------------------

    @property
    def messages(self) -> list[IncidentCard]:
        """The messages of all channels, each as it was posted first."""
        return [
            notification
            for notification in self.notifications
            if isinstance(notification, IncidentCard) and notification.new
        ]

    @property
    def lines(self) -> list[ThreadUpdate]:
        return [notification for notification in self.notifications if isinstance(notification, ThreadUpdate)]

    @property
    def events(self) -> list[ThreadEvent]:
        return [line.event for line in self.lines]

    def newest(self, key: str) -> IncidentCard:
        """Return how a message looks now."""
        return [
            notification
            for notification in self.notifications
            if isinstance(notification, IncidentCard) and notification.key == key
        ][-1]

    @property
    def open(self) -> list[Incident]:
        return [incident for incident in self.state.incidents if incident.resolved is None]
