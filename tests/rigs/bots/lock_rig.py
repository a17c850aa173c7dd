"""A chat about locks and freezes: three people, two clusters that take no write, and a clock that a test moves."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from rigs.bots.chat import Answer, Bot
from rigs.bots.pipelines import build_pipeline, build_services
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.clock import FakeClock
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.planning import NOW
from rigs.fakes.process_ledger import ProcessLedger
from rigs.fakes.reading import FakeCluster, FakeClusters, make_app_workload

from bot.core.ledger import Ledger
from bot.core.locks import ChangeLock, LockStore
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


class TimedLedger(ProcessLedger):
    """Its database shows the test's hour."""

    def __init__(self, clock: FakeClock) -> None:
        super().__init__()
        self._clock = clock

    async def now(self) -> datetime:
        return self._clock.now()


class LockRig:
    """The chat, and what stands behind it. A bug fails the test.

    Where they are not given, the ledger and the holds are in memory and go by the test's hour.
    """

    def __init__(
        self, locks: LockStore | None = None, ledger: Ledger | None = None, gates: Sequence[Gate] = POLICY.gates
    ) -> None:
        people = PolicyDirectory(replace(POLICY, gates=tuple(gates)))
        self.clock = FakeClock(NOW)
        self.locks = locks or MemoryLockStore(self.clock.now)
        self.ledger = ledger or TimedLedger(self.clock)
        self.alerts = MemoryAlerts()
        self.dev = FakeCluster(
            "dev", [make_app_workload("myapp"), make_app_workload("cart-web"), make_app_workload("cart-worker")]
        )
        prod = FakeCluster("prod", [make_app_workload("myapp", place=Place("prod", "shop"))])
        services = build_services(self.ledger, self.locks, self.alerts)
        self.pipeline = build_pipeline(people, FakeClusters({"dev": self.dev, "prod": prod}), self.clock, services)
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
        [lock] = await self.locks.list_active()
        return lock
