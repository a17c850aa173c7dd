"""The life of a cluster with many apps: rollouts, autoscaling, deleted pods, and faults of which a list is kept."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from random import Random
from typing import Final

from rigs.assessed_health import app
from rigs.observed_cluster import HOUR, Observed
from rigs.virtual_cluster import DEPLOYMENTS

from bot.core.alerts.incident import Incident
from bot.core.alerts.telling import Card
from bot.demo.faults import set_faults

MINUTE: Final = timedelta(minutes=1)
_NODES: Final = 10
_BUSY: Final = 2 * MINUTE  # between two looks after something happened, and while an incident is open
_CALM: Final = 15 * MINUTE  # between two looks otherwise
_FAULTS: Final = {
    # what a version does, and after how many minutes at the latest it has to be told
    "bad": 5,
    "noconfig": 5,
    "oom": 5,
    "crash": 14,
    "noready": 19,
}


@dataclass(frozen=True)
class Fault:
    """Something broken on purpose. `names` are what may be told of it, `due` from when on it has to be."""

    names: frozenset[str]
    since: datetime
    until: datetime
    due: datetime


class Life(Observed):
    """One cluster. `faults` is the list that what was told is compared with."""

    def __init__(self, seed: int, apps: int) -> None:
        super().__init__(nodes=_NODES)
        self.chance = Random(seed)  # noqa: S311 - the same life at every run, nothing secret
        self.apps = [f"app{number}" for number in range(apps)]
        self.faults: list[Fault] = []
        self._version = 1
        for name in self.apps:
            app(self.lab, name, f"{name}:v1", self.chance.choice((1, 2, 2, 3)))
        self.lab.wait(HOUR)
        self.alerts()
        self.look()

    def day(self) -> None:
        """Live through a day, and until what broke late in it is over."""
        midnight = self.lab.now
        plans = sorted(self._plans(midnight), key=lambda plan: plan[0])
        busy = midnight
        for at, what in [*plans, (midnight + timedelta(days=1), "")]:
            while self.lab.now < at:
                pause = _BUSY if self.lab.now < busy or self.open else _CALM
                self.lab.wait(min(pause, at - self.lab.now).total_seconds())
                self.look()
            if what:
                self._happens(what)
                broken = "v-" in what or what.startswith("lose")
                busy = max(busy, self.lab.now + (20 if broken else 8) * MINUTE)

    def _plans(self, midnight: datetime) -> Iterator[tuple[datetime, str]]:
        """Yield what happens when: a command and its words."""

        def sometime(until: float = 22 * 60) -> datetime:
            return midnight + self.chance.uniform(0, until) * MINUTE

        free = self.chance.sample(self.apps, 60)
        for _ in range(25):
            yield sometime(), f"deploy {free.pop()} v"
        for _ in range(10):
            yield sometime(), f"scale {free.pop()} {self.chance.randint(1, 5)}"
        for _ in range(5):
            yield sometime(), f"delete {free.pop()}"
        for kind, told_after in _FAULTS.items():
            name, since = free.pop(), sometime()
            lasts = self.chance.choice((1, told_after + 5, 60, 90))
            until = since + lasts * MINUTE
            self.faults.append(Fault(frozenset({f"deploy/{name}"}), since, until, since + told_after * MINUTE))
            yield since, f"deploy {name} v-{kind}-"
            yield until, f"deploy {name} v"
        node, since = f"lab-worker-{self.chance.randint(1, _NODES)}", sometime(20 * 60)
        until = since + self.chance.choice((2, 20, 45)) * MINUTE
        self.faults.append(Fault(frozenset({f"node/{node}"}), since, until, since + 9 * MINUTE))
        yield since, f"lose {node}"
        yield until, "find"

    def _happens(self, what: str) -> None:
        match what.split():
            case ["deploy", name, version]:
                self._version += 1
                self.lab.image(DEPLOYMENTS, name, f"{name}:{version}{self._version}")
            case ["scale", name, replicas]:
                self.lab.change(DEPLOYMENTS, name, replicas=int(replicas))
            case ["delete", name]:
                pod = next(pod for pod in self.lab.pods() if pod["metadata"]["name"].startswith(f"{name}-"))
                self.lab.delete("pods", pod["metadata"]["name"])
            case ["lose", node]:
                set_faults(self.lab.store, nodes=[node])
            case ["find"]:
                set_faults(self.lab.store)

    # -- what was told, against what was broken ------------------------------------------------------------------------

    def told(self) -> dict[str, Incident]:
        """Return the incidents that the channel read of, by their ids."""
        cards = [one for one in self.tellings if isinstance(one, Card)]
        return {shown.incident.id: shown.incident for card in reversed(cards) for shown in card.incidents}

    def false_alarms(self) -> list[str]:
        """Return what was told though nothing like it was broken."""
        return [
            f"{one.about.label}: {one.main.title} at {one.opened:%H:%M}"
            for one in self.told().values()
            if not any(
                one.about.label in fault.names and fault.since <= one.opened <= fault.until + _BUSY
                for fault in self.faults
            )
        ]

    def missed(self) -> list[Fault]:
        """Return the faults that lasted long enough and were not told."""
        return [
            fault
            for fault in self.faults
            if fault.due < fault.until
            and not any(
                one.about.label in fault.names and fault.since <= one.opened <= fault.until
                for one in self.told().values()
            )
        ]
