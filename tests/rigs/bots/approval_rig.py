"""Approvals through the whole pipeline, on one object of a fake cluster that answers at once.

`ApprovalRig` is one process; several of them may share a ledger. The object has a field that `change` writes
(`image`), a
field beside it, a status, and a number of replicas; every write that is no dry run is kept in `FakeObject.writes`.
"""

import asyncio
import copy
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Annotated, cast

from rigs.bots.chat import Bot, as_text
from rigs.bots.pipelines import build_pipeline, build_services
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.planning import PlanningReader, make_workload
from rigs.fakes.process_ledger import ProcessLedger

import commands.approvals
import commands.decide
from bot.core.args import AppArgs, Arg, ChangeArgs
from bot.core.clock import Clock
from bot.core.cluster import Clusters, NamespaceScope, Reader, WriteIds, Writer, WriteResult
from bot.core.command import Action, CommandRegistry, Context, Decision, Query
from bot.core.errors import Stale, SteersmanError
from bot.core.json_values import Json, JsonValue
from bot.core.ledger import Ledger
from bot.core.locks import LockStore
from bot.core.people import Identity
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Place, Plan, Risk, Verb, expect_unchanged
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import (
    ApprovalRule,
    BreakGlassRule,
    ChannelRule,
    ClusterRule,
    Environment,
    Gate,
    Grant,
    Person,
    Role,
)

PROD = Place("prod", "shop")
APPROVERS = ("bob", "dave", "erin")


def make_approval_policy(
    *gates: Gate, quorum: int = 1, approval_rule: ApprovalRule | None = None, break_glass: Sequence[BreakGlassRule] = ()
) -> Policy:
    """alice and carol may change the app once some of bob, dave and erin agree; alice has a second account."""
    rule = approval_rule or ApprovalRule(APPROVERS, ("sre",), quorum=quorum)
    return Policy(
        name="the law",
        clusters=(ClusterRule("prod", Environment.PRODUCTION),),
        people=(
            Person("alice", "alice", "alice", ("alice-2",)),
            *(Person(name, name, name) for name in (*APPROVERS, "carol")),
        ),
        roles=(Role("deployer", ("*",)),),
        grants=(Grant(("alice", "carol", *APPROVERS), "deployer"),),
        gates=gates or (Gate(approval_rule=rule, reason="It is production."),),
        channels=(ChannelRule("shop", PROD),),
        break_glass=tuple(break_glass),
    )


@dataclass(slots=True)
class SentWrite:
    """One write: what it made of the image, as which user, and for which action."""

    image: str
    identity: str
    action: str


@dataclass
class FakeObject:
    """The object. `fails` is raised on every access; what is `precious` is dangerous to change."""

    image: str = "myapp:v1"
    note: str = ""
    replicas: int = 3
    ready: int = 3
    uid: str = "uid-1"
    version: int = 1
    precious: bool = False
    fails: SteersmanError | None = None
    writes: list[SentWrite] = field(default_factory=list)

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
        """Another writer changes it."""
        for name, value in fields.items():
            setattr(self, name, value)
        self.version += 1


@dataclass(frozen=True)
class FakeWriter:
    fake_object: FakeObject
    identity: Identity
    manager = "steersman"

    async def read(self, target: ObjectRef) -> Json:
        await asyncio.sleep(0)
        if self.fake_object.fails:
            raise self.fake_object.fails
        return copy.deepcopy(self.fake_object.manifest)

    async def send(
        self, write: ClusterWrite, *, resource_version: str, write_ids: WriteIds | None, dry_run: bool
    ) -> WriteResult:
        await asyncio.sleep(0)
        if resource_version != str(self.fake_object.version):
            raise Stale("the object was changed")
        spec = cast(Json, write.body["spec"])
        if dry_run:
            return WriteResult(replace_image(self.fake_object.manifest, str(spec["image"])))
        self.fake_object.changes(image=spec["image"])
        assert write_ids is not None
        self.fake_object.writes.append(SentWrite(self.fake_object.image, str(self.identity), write_ids.action))
        return WriteResult(copy.deepcopy(self.fake_object.manifest))


def replace_image(manifest: Json, image: str) -> Json:
    spec = cast(Json, manifest["spec"])
    return {**manifest, "spec": {**spec, "image": image}}


@dataclass(frozen=True)
class OneObjectClusters:
    """The cluster."""

    fake_object: FakeObject
    names: tuple[str, ...] = ("prod",)

    def get_reader(self, cluster: str, identity: Identity, visible_namespaces: NamespaceScope) -> Reader:
        return cast(
            Reader, PlanningReader("prod", all_workloads=(make_workload(place=PROD),), fails=self.fake_object.fails)
        )

    def get_writer(self, cluster: str, identity: Identity) -> Writer:
        return FakeWriter(self.fake_object, identity)


class ChangeObjectArgs(ChangeArgs, AppArgs):
    """Change the thing."""

    to: Annotated[str, Arg(metavar="version")] = "v2"


def make_change_action(fake_object: FakeObject, *, risk: Risk = Risk.CHANGE, restores: bool = False) -> Action:
    async def plan(ctx: Context, args: ChangeObjectArgs) -> Plan:
        if fake_object.fails:
            raise fake_object.fails
        manifest, image = fake_object.manifest, f"myapp:{args.to}"
        if fake_object.image == image:
            return Plan(f"myapp already runs {args.to}", (), risk)
        target = ObjectRef("prod", "apps/v1", "Deployment", "deployments", "shop", "myapp")
        expects = expect_unchanged(fake_object.uid, manifest, "spec.image")
        step = ClusterWrite(target, Verb.PATCH, {"spec": {"image": image}}, PatchType.STRATEGIC, expects)
        danger = Risk.DANGER if fake_object.precious else risk
        return Plan(f"Change myapp to {args.to}", (step,), danger, done=f"myapp is {args.to}", restores=restores)

    return Action("change", ChangeObjectArgs, (), ("change myapp",), (), risk, plan)


class ApprovalRig(Bot):
    """A chat of these people in one process."""

    def __init__(
        self,
        fake_object: FakeObject,
        policy: Policy,
        *,
        ledger: Ledger | None = None,
        locks: LockStore | None = None,
        clock: Clock,
        action: Action | None = None,
        name: str = "",
    ) -> None:
        self.ledger = ledger or ProcessLedger()
        self.locks = locks or MemoryLockStore()
        self.bugs: list[Exception] = []
        self.directory = PolicyDirectory(policy)
        values = [value for module in (commands.decide, commands.approvals) for value in vars(module).values()]
        other_commands = [value for value in values if isinstance(value, Decision | Query)]
        super().__init__(
            build_pipeline(
                self.directory,
                cast(Clusters, OneObjectClusters(fake_object)),
                clock,
                build_services(self.ledger, self.locks),
                registry=CommandRegistry([action or make_change_action(fake_object), *other_commands]),
                report=lambda reference, error: self.bugs.append(error),
                id_prefix=name,
            ),
            requests=f"{name}r",
        )
        self.fake_object = fake_object
        self.name = name

    def set_policy(self, policy: Policy) -> None:
        """The policy is another from now on."""
        self.directory.set_policy(policy)

    async def request_change(self, line: str = "change myapp", *, by: str = "alice") -> str:
        """Ask for something that waits; returns its action's id."""
        answer = await self.says(line, by=by)
        button = next(button for button in answer.reply.buttons() if button.label in ("Approve", "Confirm"))
        return button.line.split()[1]

    async def run_maintenance(self) -> None:
        """Look after what is over time, as a process does now and then."""
        await self.pipeline.run_maintenance(self.recorder)

    def card(self) -> str:
        """The newest version of the message in which the first thing was asked for."""
        return as_text(self.recorder.messages[f"{self.name}r1"][-1])


def without_approver(policy: Policy, approver: str) -> Policy:
    """The policy after a person left the group of those who approve."""
    gates = tuple(
        replace(
            gate,
            approval_rule=replace(gate.approval_rule, approvers=_list_other_approvers(gate.approval_rule, approver)),
        )
        for gate in policy.gates
        if gate.approval_rule is not None
    )
    return replace(policy, gates=gates)


def _list_other_approvers(approval_rule: ApprovalRule, approver: str) -> tuple[str, ...]:
    return tuple(person for person in approval_rule.approvers if person != approver)
