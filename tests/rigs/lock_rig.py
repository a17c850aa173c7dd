"""A chat about locks and freezes: three people, two clusters that take no write, and a clock that a test moves."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from rigs.chat import Answer, Bot
from rigs.memory_alerts import MemoryAlerts
from rigs.memory_holds import MemoryHolds
from rigs.pipelines import build_pipeline, build_services
from rigs.planning import NOW
from rigs.process_ledger import MemoryLedger
from rigs.reading import Shelf, Shelves, app_workload

from bot.core.ledger import Ledger
from bot.core.locks import ChangeLock, Holds
from bot.core.plan import Place, Risk
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ChannelRule, ClusterRule, Environment, Gate, Grant, Person, Role

POLICY = Policy(
    "the test's",
    clusters=(ClusterRule("dev", Environment.DEVELOPMENT), ClusterRule("prod", Environment.PRODUCTION)),
    people=tuple(Person(name, name, name) for name in ("alice", "bob", "carol", "dave", "eve")),
    roles=(Role("keeper", ("*",)), Role("locker", ("lock", "unlock", "freeze", "unfreeze")), Role("viewer")),
    grants=(
        Grant(("alice", "bob", "carol"), "keeper", ("dev", "prod")),
        Grant(("dave",), "locker", ("dev",), ("shop",)),
        Grant(("eve",), "viewer", ("dev",)),
    ),
    gates=(Gate(from_risk=Risk.DANGER, reason="Somebody else counts on this."),),
    channels=(ChannelRule("shop", Place("dev", "shop")),),
)


@dataclass
class Hour:
    """A clock that a test moves."""

    at: datetime = NOW

    def now(self) -> datetime:
        return self.at

    def passes(self, **parts: float) -> None:
        self.at += timedelta(**parts)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(0)


class TimedLedger(MemoryLedger):
    """Its database shows the test's hour."""

    def __init__(self, hour: Hour) -> None:
        super().__init__()
        self._hour = hour

    async def now(self) -> datetime:
        return self._hour.now()


class Holding:
    """The chat, and what stands behind it. A bug fails the test.

    Where they are not given, the ledger and the holds are in memory and go by the test's hour.
    """

    def __init__(
        self, holds: Holds | None = None, ledger: Ledger | None = None, gates: Sequence[Gate] = POLICY.gates
    ) -> None:
        people = PolicyDirectory(replace(POLICY, gates=tuple(gates)))
        self.hour = Hour()
        self.holds = holds or MemoryHolds(self.hour.now)
        self.ledger = ledger or TimedLedger(self.hour)
        self.alerts = MemoryAlerts()
        self.dev = Shelf("dev", [app_workload("myapp"), app_workload("cart-web"), app_workload("cart-worker")])
        prod = Shelf("prod", [app_workload("myapp", place=Place("prod", "shop"))])
        services = build_services(self.ledger, self.holds, self.alerts)
        self.pipeline = build_pipeline(people, Shelves({"dev": self.dev, "prod": prod}), self.hour, services)
        self.bot = Bot(self.pipeline)

    async def says(self, text: str, by: str = "alice") -> str:
        """All that was said to a line."""
        return (await self.answer(text, by)).all_text

    async def answer(self, text: str, by: str = "alice") -> Answer:
        return await self.bot.says(text, by=by)

    async def clicks(self, label: str, by: str = "alice", filled: str = "") -> str:
        return (await self.bot.clicks(label, by=by, filled=filled)).all_text

    async def only(self) -> ChangeLock:
        """The one hold that stands."""
        [hold] = await self.holds.standing()
        return hold
