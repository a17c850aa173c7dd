"""A simulated cluster that alerting observes over time, and all messages that result."""

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from typing import Final

from rigs.assessed_health import Objects, objects, snapshot
from rigs.virtual_cluster import Lab

from bot.core.alerts.evaluate import evaluate
from bot.core.alerts.incident import AlertState, Change, Incident, Look
from bot.core.alerts.settings import Route, Setting, Silence
from bot.core.alerts.telling import Card, Event, Line, Telling, tell
from bot.core.alerts.timing import Timing
from bot.core.health.alerting.looking import look_at
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.severity import Severity
from bot.demo.controllers.tempo import Tempo
from bot.demo.kinds import stored

ALICE: Final = Actor("U1", "alice")
USUAL: Final = Tempo(back_off=10, back_off_cap=300, node_grace=50, toleration=1)
"""The waits of a real cluster."""
MINUTE: Final = 60.0
HOUR: Final = 3600.0
_LIVELY: Final = timedelta(minutes=12)


class Observed:
    """A lab with alerts.

    `edit` may change what the API lists before each look; `change` is what was changed before each new incident.
    """

    def __init__(self, *, nodes: int = 3, tempo: Tempo = USUAL) -> None:
        self.lab = Lab(tempo, nodes=nodes)
        self.state = AlertState("lab")
        self.settings: list[Setting] = []
        self.timing = Timing()
        self.tellings: list[Telling] = []
        self.edit: Callable[[Objects], object] | None = None
        self.change: Change | None = None
        self.blind = ""
        self._blind_since = self.lab.now

    def alerts(self, channel: str = "ops", namespace: str = "", least: Severity = Severity.WARNING) -> None:
        """Let a channel have the alerts of a place from now on."""
        name = f"{channel}-{namespace}"
        self.settings.append(Route(name, Place("lab", namespace), ALICE, self.lab.now, channel, least))

    def silence(self, label: str, seconds: float) -> None:
        until = self.lab.now + timedelta(seconds=seconds)
        place = Place("lab", "shop")
        self.settings.append(Silence(f"quiet-{label}", place, ALICE, self.lab.now, until, label))

    def live(self, seconds: float, every: float = 15.0) -> None:
        """Let time pass, and look again and again: less often once nothing has happened for a while."""
        begun = self.lab.now
        end = begun + timedelta(seconds=seconds)
        while self.lab.now < end:
            self.lab.wait(every if self.lab.now - begun < _LIVELY else max(every, 2 * MINUTE))
            self.look()

    def look(self) -> None:
        if not self.blind:
            self._blind_since = self.lab.now
            seen = look_at(self.snapshot(), self.lab.now)
        else:
            seen = Look("lab", blind=self.blind, blind_since=self._blind_since)
        state = evaluate(self.state, seen, self.lab.now, self.timing)
        known = {one.id for one in self.state.incidents}
        found = (one if one.id in known else replace(one, change=self.change) for one in state.incidents)
        told = tell(replace(state, incidents=tuple(found)), self.settings, self.lab.now, self.timing)
        self.state = told.state
        self.tellings.extend(told.tellings)

    def snapshot(self) -> ClusterSnapshot:
        store = self.lab.store
        if self.edit is None:
            return snapshot({"certificates": [], **{kind.plural: store.list(kind.resource) for kind in stored()}})
        found = objects(store)
        self.edit(found)
        return snapshot(found)

    # -- what was said -------------------------------------------------------------------------------------------------

    @property
    def messages(self) -> list[Card]:
        """The messages of all channels, each as it was posted first."""
        return [one for one in self.tellings if isinstance(one, Card) and one.new]

    @property
    def lines(self) -> list[Line]:
        return [one for one in self.tellings if isinstance(one, Line)]

    @property
    def events(self) -> list[Event]:
        return [one.event for one in self.lines]

    def newest(self, key: str) -> Card:
        """Return how a message looks now."""
        return [one for one in self.tellings if isinstance(one, Card) and one.key == key][-1]

    @property
    def open(self) -> list[Incident]:
        return [one for one in self.state.incidents if one.resolved is None]
