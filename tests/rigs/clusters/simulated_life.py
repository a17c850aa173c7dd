"""The life of a cluster with many apps: rollouts, autoscaling, deleted pods, and faults of which a list is kept."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from random import Random
from typing import Final

from rigs.clusters.health import create_app
from rigs.clusters.observed_cluster import HOUR, ObservedCluster
from rigs.clusters.virtual_cluster import DEPLOYMENTS

from bot.core.alerts.incident import Incident
from bot.core.alerts.notifications import IncidentCard
from bot.demo.faults import set_faults

MINUTE: Final = timedelta(minutes=1)
_NODES: Final = 10
_BUSY_INTERVAL: Final = 2 * MINUTE  # between two looks after something happened, and while an incident is open
_IDLE_INTERVAL: Final = 15 * MINUTE  # between two looks otherwise
_FAULTS: Final = {
    # what a version does, and after how many minutes at the latest it has to be told
    "bad": 5,
    "noconfig": 5,
    "oom": 5,
    "crash": 14,
    "noready": 19,
}


@dataclass(frozen=True)
class InjectedFault:
    """Something broken on purpose. `names` are what may be told of it, `due` from when on it has to be."""

    names: frozenset[str]
    since: datetime
    until: datetime
    due: datetime


class SimulatedLife(ObservedCluster):
    """One cluster. `faults` is the list that what was told is compared with."""

    def __init__(self, seed: int, apps: int) -> None:
        super().__init__(nodes=_NODES)
        self.rng = Random(seed)  # noqa: S311 - the same life at every run, nothing secret
        self.apps = [f"app{number}" for number in range(apps)]
        self.faults: list[InjectedFault] = []
        self._version = 1
        for name in self.apps:
            create_app(self.cluster, name, f"{name}:v1", self.rng.choice((1, 2, 2, 3)))
        self.cluster.wait(HOUR)
        self.alerts()
        self.observe()

    def simulate_day(self) -> None:
        """Live through a day, and until what broke late in it is over."""
        midnight = self.cluster.now
        plans = sorted(self._plan_day(midnight), key=lambda plan: plan[0])
        busy = midnight
        for at, step in [*plans, (midnight + timedelta(days=1), "")]:
            while self.cluster.now < at:
                pause = _BUSY_INTERVAL if self.cluster.now < busy or self.open else _IDLE_INTERVAL
                self.cluster.wait(min(pause, at - self.cluster.now).total_seconds())
                self.observe()
            if step:
                self._apply_step(step)
                is_faulty = "v-" in step or step.startswith("lose")
                busy = max(busy, self.cluster.now + (20 if is_faulty else 8) * MINUTE)

    def _plan_day(self, midnight: datetime) -> Iterator[tuple[datetime, str]]:
        """Yield what happens when: a command and its words."""

        def pick_time(until: float = 22 * 60) -> datetime:
            return midnight + self.rng.uniform(0, until) * MINUTE

        free = self.rng.sample(self.apps, 60)
        for _ in range(25):
            yield pick_time(), f"deploy {free.pop()} v"
        for _ in range(10):
            yield pick_time(), f"scale {free.pop()} {self.rng.randint(1, 5)}"
        for _ in range(5):
            yield pick_time(), f"delete {free.pop()}"
        for kind, due_minutes in _FAULTS.items():
            name, since = free.pop(), pick_time()
            lasts = self.rng.choice((1, due_minutes + 5, 60, 90))
            until = since + lasts * MINUTE
            self.faults.append(InjectedFault(frozenset({f"deploy/{name}"}), since, until, since + due_minutes * MINUTE))
            yield since, f"deploy {name} v-{kind}-"
            yield until, f"deploy {name} v"
        node, since = f"lab-worker-{self.rng.randint(1, _NODES)}", pick_time(20 * 60)
        until = since + self.rng.choice((2, 20, 45)) * MINUTE
        self.faults.append(InjectedFault(frozenset({f"node/{node}"}), since, until, since + 9 * MINUTE))
        yield since, f"lose {node}"
        yield until, "find"

    def _apply_step(self, step: str) -> None:
        match step.split():
            case ["deploy", name, version]:
                self._version += 1
                self.cluster.image(DEPLOYMENTS, name, f"{name}:{version}{self._version}")
            case ["scale", name, replicas]:
                self.cluster.change(DEPLOYMENTS, name, replicas=int(replicas))
            case ["delete", name]:
                pod = next(pod for pod in self.cluster.pods() if pod["metadata"]["name"].startswith(f"{name}-"))
                self.cluster.delete("pods", pod["metadata"]["name"])
            case ["lose", node]:
                set_faults(self.cluster.store, nodes=[node])
            case ["find"]:
                set_faults(self.cluster.store)

    # -- what was told, against what was broken ------------------------------------------------------------------------

    def get_notified_incidents(self) -> dict[str, Incident]:
        """Return the incidents that the channel read of, by their ids."""
        cards = [notification for notification in self.notifications if isinstance(notification, IncidentCard)]
        return {view.incident.id: view.incident for card in reversed(cards) for view in card.incidents}

    def find_false_alarms(self) -> list[str]:
        """Return what was told though nothing like it was broken."""
        return [
            f"{incident.subject.label}: {incident.main.title} at {incident.opened:%H:%M}"
            for incident in self.get_notified_incidents().values()
            if not any(
                incident.subject.label in fault.names and fault.since <= incident.opened <= fault.until + _BUSY_INTERVAL
                for fault in self.faults
            )
        ]

    def find_missed_faults(self) -> list[InjectedFault]:
        """Return the faults that lasted long enough and were not told."""
        return [
            fault
            for fault in self.faults
            if fault.due < fault.until
            and not any(
                incident.subject.label in fault.names and fault.since <= incident.opened <= fault.until
                for incident in self.get_notified_incidents().values()
            )
        ]
