"""Workloads as values: Deployment, StatefulSet, DaemonSet, their revisions, containers, owners and autoscalers."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum, Flag, auto
from typing import Final

from bot.core.json_values import Json
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Place, Verb, expect_unchanged


class _Trait(Flag):
    SCALABLE = auto()
    """It has `spec.replicas` and the subresource `scale`."""
    PER_NODE = auto()
    """It runs one pod on each node that it selects."""
    ORDERED = auto()
    """Its pods have ordinals and are replaced in that order, down to a partition."""
    REPLICA_SETS = auto()
    """Its revisions are ReplicaSets, which own the pods. Other kinds have ControllerRevisions and own their pods."""
    PAUSABLE = auto()
    """It has `spec.paused`."""
    DEADLINE = auto()
    """Its controller declares a rollout failed after `spec.progressDeadlineSeconds`."""


class WorkloadKind(Enum):
    """The kinds that roll out, with their facts. `short` is how people type them (`deploy/web`).

    Ask for a fact, not for a member. What no fact expresses is a `match` over all members, which mypy checks.
    """

    DEPLOYMENT = (
        "apps/v1",
        "Deployment",
        "deployments",
        "deploy",
        _Trait.SCALABLE | _Trait.REPLICA_SETS | _Trait.PAUSABLE | _Trait.DEADLINE,
    )
    STATEFUL_SET = ("apps/v1", "StatefulSet", "statefulsets", "sts", _Trait.SCALABLE | _Trait.ORDERED)
    DAEMON_SET = ("apps/v1", "DaemonSet", "daemonsets", "ds", _Trait.PER_NODE)

    def __init__(self, api_version: str, kind: str, resource: str, short: str, traits: _Trait) -> None:
        self.api_version = api_version
        self.group = api_version.rpartition("/")[0]
        self.kind = kind
        self.resource = resource
        self.full_name = f"{resource}.{self.group}"  # `deployments.apps`, as rights name it
        self.short = short
        self.scalable = _Trait.SCALABLE in traits
        self.per_node = _Trait.PER_NODE in traits
        self.ordered = _Trait.ORDERED in traits
        self.has_replica_sets = _Trait.REPLICA_SETS in traits
        self.pausable = _Trait.PAUSABLE in traits
        self.has_deadline = _Trait.DEADLINE in traits

    @classmethod
    def from_api_kind(cls, kind: str) -> "WorkloadKind":
        """By the API's kind, such as "StatefulSet"; raises ValueError for any other."""
        for member in cls:
            if member.kind == kind:
                return member
        raise ValueError(f"{kind} is no workload kind")

    def ref(self, place: Place, name: str, subresource: str = "") -> ObjectRef:
        return ObjectRef(place.cluster, self.api_version, self.kind, self.resource, place.namespace, name, subresource)


WORKLOAD_KINDS: Final = frozenset(kind.kind for kind in WorkloadKind)
WORKLOAD_API_VERSIONS: Final = frozenset(kind.api_version for kind in WorkloadKind)
WORKLOAD_RESOURCES: Final = tuple(kind.full_name for kind in WorkloadKind)


@dataclass(frozen=True, slots=True)
class Container:
    """A container of a pod template. `init` marks an init container."""

    name: str
    image: str
    init: bool = False


@dataclass(frozen=True, slots=True)
class Condition:
    """A status condition; `status` is "True", "False" or "Unknown", since `since`."""

    type: str
    status: str
    reason: str = ""
    message: str = ""
    since: datetime | None = None


@dataclass(frozen=True, slots=True)
class Strategy:
    """How a rollout goes: RollingUpdate, Recreate or OnDelete. `rolling` tells whether rollingUpdate is set at all."""

    type: str = "RollingUpdate"
    partition: int = 0
    rolling: bool = True


@dataclass(frozen=True, slots=True)
class WorkloadStatus:
    """The counters of a workload's status; absent counters are 0.

    For a DaemonSet: replicas = desiredNumberScheduled, updated = updatedNumberScheduled, available = numberAvailable,
    ready = numberReady.
    """

    observed_generation: int = 0
    replicas: int = 0
    updated: int = 0
    ready: int = 0
    available: int = 0
    current_revision: str = ""
    update_revision: str = ""
    conditions: tuple[Condition, ...] = ()

    def find_condition(self, kind: str) -> Condition | None:
        return next((condition for condition in self.conditions if condition.type == kind), None)


class RevertTrigger(Enum):
    """What makes an owner revert other changes of its object."""

    SYNC = "sync"
    """Its next sync from Git."""
    UPGRADE = "upgrade"
    """The next release."""
    DRIFT = "drift"
    """The next release, or a drift check where that is switched on."""
    OPERATOR = "operator"
    """A controller that compares the object with the one that it was made from."""


@dataclass(frozen=True, slots=True)
class Owner:
    """What manages an object: a tool (Argo CD, Flux, Helm), or the object that an operator made it from."""

    tool: str
    name: str
    revert_trigger: RevertTrigger


@dataclass(frozen=True, slots=True)
class Edit:
    """Who last wrote which fields, as managedFields tell it."""

    manager: str
    operation: str
    at: datetime | None


@dataclass(frozen=True, slots=True)
class Workload:
    """A Deployment, StatefulSet or DaemonSet.

    `replicas` is what is wanted (a DaemonSet's is its desiredNumberScheduled); `selector` is a label selector in text
    form; `manifest` is the object as the server sent it: opaque, for preconditions, patches and diffs only.
    """

    kind: WorkloadKind
    ref: ObjectRef
    uid: str
    generation: int
    created: datetime
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    selector: str
    replicas: int
    containers: tuple[Container, ...]
    strategy: Strategy
    status: WorkloadStatus
    paused: bool
    owner: Owner | None
    edits: tuple[Edit, ...]
    manifest: Json = field(repr=False, compare=False)
    progress_deadline: int | None = None
    default_container: str = ""
    """The container that the pod template's annotation names for kubectl; "" for none."""

    @property
    def name(self) -> str:
        return self.ref.name

    @property
    def place(self) -> Place:
        return self.ref.place

    @property
    def label(self) -> str:
        """How a person names it: `deploy/web`."""
        return f"{self.kind.short}/{self.ref.name}"

    def find_container(self, name: str) -> Container | None:
        return next((container for container in self.containers if container.name == name), None)


def patch_workload(workload: Workload, patch: Json, *unchanged_paths: str) -> ClusterWrite:
    """Return the write of a strategic merge patch, which expects the fields at `unchanged_paths` as they are now."""
    expects = expect_unchanged(workload.uid, workload.manifest, *unchanged_paths)
    # A custom resource takes no strategic patch, and as a merge patch the same body would replace all its containers.
    match workload.kind:
        case WorkloadKind.DEPLOYMENT | WorkloadKind.STATEFUL_SET | WorkloadKind.DAEMON_SET:
            return ClusterWrite(workload.ref, Verb.PATCH, patch, PatchType.STRATEGIC, expects)


@dataclass(frozen=True, slots=True)
class Revision:
    """A ReplicaSet of a Deployment, or a ControllerRevision of a StatefulSet or DaemonSet.

    `number` is kubectl's revision; `name` is stable (it carries the template's hash) and survives renumbering.
    `payload` is the ReplicaSet's pod template, or the ControllerRevision's `data`: opaque, for an undo.
    """

    number: int
    name: str
    uid: str
    created: datetime
    containers: tuple[Container, ...]
    change_cause: str
    annotations: Mapping[str, str]
    payload: Json = field(repr=False, compare=False)
    replicas: int = 0
    ready: int = 0


@dataclass(frozen=True, slots=True)
class Autoscaler:
    """An HPA that owns the replicas of a workload."""

    name: str
    minimum: int
    maximum: int
    current: int
    desired: int
    kind: str
    target: str


@dataclass(frozen=True, slots=True)
class App:
    """What a person means by a name: one or several workloads at one place. `workloads` is never empty."""

    name: str
    place: Place
    workloads: tuple[Workload, ...]
