"""Approvals through the whole pipeline, on one object of a fake cluster that answers at once.

`ApprovalRig` is one process; several of them may share a ledger. The object has a field that `change` writes
(`image`), a
field beside it, a status, and a number of replicas; every write that is no dry run is kept in `FakeObject.writes`.
"""

import asyncio
import copy
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Annotated, cast

from rigs.chat import Bot, as_text
from rigs.memory_holds import MemoryHolds
from rigs.pipelines import build_pipeline, build_services
from rigs.planning import Held, workload
from rigs.process_ledger import MemoryLedger
from rigs.rollouts import HeldClock

import commands.approvals
import commands.decide
from bot.core.args import AppArgs, Arg, ChangeArgs
from bot.core.clock import Clock
from bot.core.cluster import Clusters, Reach, Reader, Stamp, Writer, Written
from bot.core.command import Action, CommandRegistry, Context, Decision, Query
from bot.core.errors import Stale, SteersmanError
from bot.core.json_values import Json, JsonValue
from bot.core.ledger import Ledger
from bot.core.locks import Holds
from bot.core.people import Identity
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Place, Plan, Risk, Verb, same
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import (
    ChannelRule,
    ClusterRule,
    Consent,
    Environment,
    Gate,
    Glass,
    Grant,
    Person,
    Role,
)

PROD = Place("prod", "shop")
APPROVERS = ("bob", "dave", "erin")


def approval_policy(
    *gates: Gate, quorum: int = 1, consent: Consent | None = None, glass: Sequence[Glass] = ()
) -> Policy:
    """alice and carol may change the app once some of bob, dave and erin agree; alice has a second account."""
    asked = consent or Consent(APPROVERS, ("sre",), quorum=quorum)
    return Policy(
        name="the law",
        clusters=(ClusterRule("prod", Environment.PRODUCTION),),
        people=(
            Person("alice", "alice", "alice", ("alice-2",)),
            *(Person(name, name, name) for name in (*APPROVERS, "carol")),
        ),
        roles=(Role("deployer", ("*",)),),
        grants=(Grant(("alice", "carol", *APPROVERS), "deployer"),),
        gates=gates or (Gate(consent=asked, reason="It is production."),),
        channels=(ChannelRule("shop", PROD),),
        glass=tuple(glass),
    )


@dataclass(slots=True)
class Sent:
    """One write: what it made of the image, as whom, and for which action."""

    image: str
    identity: str
    action: str


@dataclass
class FakeObject:
    """The object. `fails` is raised by whoever touches it; what is `precious` is dangerous to change."""

    image: str = "myapp:v1"
    note: str = ""
    replicas: int = 3
    ready: int = 3
    uid: str = "uid-1"
    version: int = 1
    precious: bool = False
    fails: SteersmanError | None = None
    writes: list[Sent] = field(default_factory=list)

    @property
    def manifest(self) -> Json:
        return {
            "metadata": {
                "uid": self.uid,
                "name": "myapp",
                "namespace": "shop",
                "resourceVersion": str(self.version),
                "annotations": {"note": self.note},
            },
            "spec": {"image": self.image, "replicas": self.replicas},
            "status": {"ready": self.ready},
        }

    def changes(self, **fields: JsonValue) -> None:
        """Somebody else changes it."""
        for name, value in fields.items():
            setattr(self, name, value)
        self.version += 1


class HurriedClock(HeldClock):
    """A clock on which every sleep is over at once, when the others had their turn."""

    async def sleep(self, seconds: float) -> None:
        self.at += timedelta(seconds=seconds)
        await asyncio.sleep(0)


@dataclass(frozen=True)
class Pen:
    thing: FakeObject
    identity: Identity
    manager = "steersman"

    async def read(self, target: ObjectRef) -> Json:
        await asyncio.sleep(0)
        if self.thing.fails:
            raise self.thing.fails
        return copy.deepcopy(self.thing.manifest)

    async def send(self, write: ClusterWrite, *, resource_version: str, stamp: Stamp | None, dry_run: bool) -> Written:
        await asyncio.sleep(0)
        if resource_version != str(self.thing.version):
            raise Stale("the object was changed")
        spec = cast(Json, write.body["spec"])
        if dry_run:
            return Written(replace_image(self.thing.manifest, str(spec["image"])))
        self.thing.changes(image=spec["image"])
        assert stamp is not None
        self.thing.writes.append(Sent(self.thing.image, str(self.identity), stamp.action))
        return Written(copy.deepcopy(self.thing.manifest))


def replace_image(manifest: Json, image: str) -> Json:
    spec = cast(Json, manifest["spec"])
    return {**manifest, "spec": {**spec, "image": image}}


@dataclass(frozen=True)
class OneThing:
    """The cluster."""

    thing: FakeObject
    names: tuple[str, ...] = ("prod",)

    def reader(self, cluster: str, identity: Identity, reach: Reach) -> Reader:
        return cast(Reader, Held("prod", there=(workload(place=PROD),), fails=self.thing.fails))

    def writer(self, cluster: str, identity: Identity) -> Writer:
        return Pen(self.thing, identity)


class ChangeThingArgs(ChangeArgs, AppArgs):
    """Change the thing."""

    to: Annotated[str, Arg(metavar="version")] = "v2"


def change(thing: FakeObject, *, risk: Risk = Risk.CHANGE, restores: bool = False) -> Action:
    async def plan(ctx: Context, args: ChangeThingArgs) -> Plan:
        if thing.fails:
            raise thing.fails
        manifest, image = thing.manifest, f"myapp:{args.to}"
        if thing.image == image:
            return Plan(f"myapp already runs {args.to}", (), risk)
        target = ObjectRef("prod", "apps/v1", "Deployment", "deployments", "shop", "myapp")
        expects = same(thing.uid, manifest, "spec.image")
        step = ClusterWrite(target, Verb.PATCH, {"spec": {"image": image}}, PatchType.STRATEGIC, expects)
        danger = Risk.DANGER if thing.precious else risk
        return Plan(f"Change myapp to {args.to}", (step,), danger, done=f"myapp is {args.to}", restores=restores)

    return Action("change", ChangeThingArgs, (), ("change myapp",), (), risk, plan)


class ApprovalRig(Bot):
    """A chat of these people in one process."""

    def __init__(
        self,
        thing: FakeObject,
        policy: Policy,
        *,
        ledger: Ledger | None = None,
        holds: Holds | None = None,
        clock: Clock,
        action: Action | None = None,
        name: str = "",
    ) -> None:
        self.ledger = ledger or MemoryLedger()
        self.holds = holds or MemoryHolds()
        self.bugs: list[Exception] = []
        self.directory = PolicyDirectory(policy)
        values = [value for module in (commands.decide, commands.approvals) for value in vars(module).values()]
        said = [value for value in values if isinstance(value, Decision | Query)]
        super().__init__(
            build_pipeline(
                self.directory,
                cast(Clusters, OneThing(thing)),
                clock,
                build_services(self.ledger, self.holds),
                registry=CommandRegistry([action or change(thing), *said]),
                report=lambda reference, error: self.bugs.append(error),
                id_prefix=name,
            ),
            requests=f"{name}r",
        )
        self.thing = thing
        self.name = name

    def rules(self, policy: Policy) -> None:
        """The policy is another from now on."""
        self.directory.adopt(policy)

    async def asked(self, line: str = "change myapp", *, by: str = "alice") -> str:
        """Ask for something that waits; returns its action's id."""
        answer = await self.says(line, by=by)
        button = next(button for button in answer.reply.buttons() if button.label in ("Approve", "Confirm"))
        return button.line.split()[1]

    async def keeps(self) -> None:
        """Look after what is over time, as a process does now and then."""
        await self.pipeline.keep(self.recorder)

    def card(self) -> str:
        """The newest version of the message in which the first thing was asked for."""
        return as_text(self.recorder.messages[f"{self.name}r1"][-1])


def without(policy: Policy, approver: str) -> Policy:
    """The policy after somebody left the group of those who approve."""
    gates = tuple(
        replace(gate, consent=replace(gate.consent, approvers=_others(gate.consent, approver)))
        for gate in policy.gates
        if gate.consent is not None
    )
    return replace(policy, gates=gates)


def _others(consent: Consent, one: str) -> tuple[str, ...]:
    return tuple(person for person in consent.approvers if person != one)
