"""What a command wants to change, as values: Change, Plan, Preview, and the fingerprint that a consent is bound to.

A command returns a Plan; it holds nothing with which it could write.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from enum import IntEnum, StrEnum
from typing import ClassVar, Final, Self, TypeAlias

from bot.core.json_values import ADDED, stored_as

# Command files import these five names from here.
from bot.core.json_values import Json as Json
from bot.core.json_values import JsonValue as JsonValue
from bot.core.json_values import compute_digest as compute_digest
from bot.core.json_values import get_path as get_path
from bot.core.json_values import split_path as split_path
from bot.core.reply import Mention, Note


@dataclass(frozen=True, slots=True, order=True)
class Place:
    """A namespace on a cluster. Written as people read it: `prod/shop`."""

    cluster: str
    namespace: str

    def __str__(self) -> str:
        return f"{self.cluster}/{self.namespace}" if self.namespace else self.cluster


@dataclass(frozen=True, slots=True, order=True)
class ObjectRef:
    """One object on one cluster. `resource` is the plural in its path ("deployments"); no namespace = cluster-wide."""

    cluster: str
    api_version: str
    kind: str
    resource: str
    namespace: str
    name: str
    subresource: str = ""

    def __post_init__(self) -> None:
        # In the API an empty name addresses the collection: a delete would delete all of it.
        if not self.name:
            raise ValueError("an object reference needs a name")

    @property
    def place(self) -> Place:
        return Place(self.cluster, self.namespace)

    @property
    def is_internal(self) -> bool:
        """Whether the bot stores this object itself, as it does a lock. No cluster has it."""
        return self.api_version == INTERNAL_API_VERSION

    def __str__(self) -> str:
        return f"{self.kind.lower()}/{self.name}"


class Verb(StrEnum):
    """What the API server is asked to do. EVICT is a POST to pods/eviction."""

    PATCH = "patch"
    APPLY = "apply"
    CREATE = "create"
    DELETE = "delete"
    EVICT = "evict"


class PatchType(StrEnum):
    """The content type of a patch. A JSON patch's body is `{"operations": [...]}` inside a plan."""

    STRATEGIC = "application/strategic-merge-patch+json"
    MERGE = "application/merge-patch+json"
    JSON = "application/json-patch+json"
    APPLY = "application/apply-patch+yaml"


@dataclass(frozen=True, slots=True)
class Absent:
    """The object must not exist yet."""


@dataclass(frozen=True, slots=True)
class Unchanged:
    """The object must still be this one (uid), and these fields must still hold what the plan was decided from.

    `fields` are paths as `get_path` reads them. Neither resourceVersion nor generation is among them: an HPA or a
    flapping pod must not stop a plan, another edit of the same fields must.
    """

    STORED_TAG: ClassVar[str] = "Same"

    uid: str
    fields: tuple[str, ...]
    digest: str


Precondition: TypeAlias = Absent | Unchanged


@dataclass(frozen=True, slots=True)
class ClusterWrite:
    """One write the API server will be asked for."""

    target: ObjectRef
    verb: Verb
    body: Json
    patch_type: PatchType | None
    expects: Precondition
    force: bool = field(default=False, metadata=ADDED)
    """Whether a server-side apply takes fields over from other managers."""


@dataclass(frozen=True, slots=True)
class StateWrite:
    """One write to the bot's own state. The owning module interprets the body (`locks.py` for locks and freezes).

    The target's apiVersion is `INTERNAL_API_VERSION`; `expects` is compared with what is kept, in the transaction that
    writes.
    """

    target: ObjectRef
    verb: Verb
    body: Json
    expects: Precondition

    @property
    def patch_type(self) -> None:
        """None: the body is not a patch."""


Change: TypeAlias = ClusterWrite | StateWrite
"""A step of a plan. Each type has a `StepHandler`, which `Executor` chooses."""

THIS_ACTION: Final = "undo"
"""The `undo` of a plan that is taken back by its action's id, and so exactly it."""

ACTION_ID: Final = "{action}"
"""In the `undo` line of a plan, this is replaced by the id of its action."""

INTERNAL_API_VERSION: Final = "steersman.dev/v1"
"""The apiVersion of what the bot itself keeps: no cluster serves it."""

EVERY_APP: Final = "*"
"""Among the names of an effect whose apps could not be found out: the gates and locks of all apps apply."""


class Risk(IntEnum):
    """What the policy matches on, beside the command."""

    LOW = 1
    CHANGE = 2
    DANGER = 3


@dataclass(frozen=True, slots=True)
class FollowTarget:
    """A workload to watch to its verdict, and the version that the person asked for (for the words only)."""

    ref: ObjectRef
    version: str = ""


@dataclass(frozen=True, slots=True)
class FieldChange:
    """One field that a write changes. `path` as `get_path` reads it; None = absent."""

    path: str
    before: JsonValue
    after: JsonValue


@dataclass(frozen=True, slots=True)
class ObjectChange:
    """What a write does to its object: in a preview by the API server's own dry run, in a plan what an undo needs."""

    ref: ObjectRef
    fields: tuple[FieldChange, ...]


@dataclass(frozen=True, slots=True)
class UndoInfo:
    """What an undo takes back.

    `action` is the id of ours that made the change, "" for another tool's. `also_gated_as` is the command whose change
    the undo makes itself: its gates apply. It is empty for the return to the last good version, which has a rule of its
    own. `left` are the names of the revisions that it leaves.
    """

    action: str = ""
    also_gated_as: str = field(default="", metadata=stored_as("makes"))
    left: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Effect:
    """What a plan does at one place, for the policy and the locks. `actions/effects.py` finds them for every plan.

    `names` are the objects' and their apps'. `also_gated_as` are the other commands that make such a change: their
    gates apply too. An effect without a namespace takes a grant for the whole cluster.
    """

    place: Place
    names: tuple[str, ...]
    risk: Risk
    also_gated_as: tuple[str, ...] = field(default=(), metadata=stored_as("gates_of"))


@dataclass(frozen=True, slots=True)
class Drain:
    """A node that is emptied after the plan's steps, whichever pods are on it by then.

    `force` includes pods without a controller, `delete_emptydir_data` those with local data, as in kubectl.
    """

    node: ObjectRef
    force: bool = False
    delete_emptydir_data: bool = False


@dataclass(frozen=True, slots=True)
class Plan:
    """All that an action would do, decided from reads alone.

    `summary` reads as an order without a full stop ("Deploy myapp v2"); `done` as what to say at success
    ("v2 rolled out"). A plan without steps changes nothing and says so in `summary`.
    `undo` is the command line behind the Undo button, empty where there is none. `restores` tells that it goes back to
    the last good revision and no further: to one that we saw healthy. `mentions` are people to notify of its success.

    `previous_values` are the fields that it writes and that no revision keeps (replicas, configuration), with what they
    hold now: they are stored with the action, and its command's `plan_undo` plans from them. An undo sets
    `undoes`. `concerns` are workloads that a change of other objects is about (an autoscaler's): their history tells of
    it.
    """

    summary: str
    steps: tuple[Change, ...]
    risk: Risk
    follow: tuple[FollowTarget, ...] = ()
    notes: tuple[Note, ...] = ()
    done: str = ""
    undo: str = ""
    restores: bool = False
    mentions: tuple[Mention, ...] = field(default=(), metadata=stored_as("told"))
    previous_values: tuple[ObjectChange, ...] = field(default=(), metadata={**ADDED, **stored_as("former")})
    undoes: UndoInfo | None = field(default=None, metadata={**ADDED, **stored_as("takes_back")})
    also_gated_as: str = field(default="", metadata={**ADDED, **stored_as("gates_of")})
    concerns: tuple[ObjectRef, ...] = field(default=(), metadata=ADDED)
    effects: tuple[Effect, ...] = field(default=(), metadata=ADDED)
    secret_key: str = field(default="", metadata=ADDED)
    """The key in the first step's Secret whose value the requester enters last. The step holds a placeholder."""
    drain: Drain | None = field(default=None, metadata=ADDED)
    question: str = field(default="", metadata=ADDED)
    """Why the requester must confirm, even where the policy would run the plan at once."""
    dangerous: tuple[ObjectRef, ...] = field(default=(), metadata=ADDED)
    """The objects that `risk` is about, where it is not about all. The others have the risk of the command."""
    quiet: bool = field(default=False, metadata=ADDED)
    """Another message shows the result. If it runs at once, only the requester gets a reply, without a diff."""

    def gated_by(self, command: str) -> Self:
        """Return the plan as one of another command too: its gates apply, and but for `deploy` its grant is needed."""
        return replace(self, also_gated_as=command)

    @property
    def equivalent_command(self) -> str:
        """The command whose gates apply beside the plan's own; "" for none."""
        return self.also_gated_as or (self.undoes.also_gated_as if self.undoes else "")

    @property
    def fingerprint(self) -> str:
        """A hash of the plan's targets, bodies and preconditions (uid, digest of the fields)."""
        return compute_digest([_canonicalize_step(step) for step in self.steps])


@dataclass(frozen=True, slots=True)
class Preview:
    """What the API server says that the plan would change, and its warnings."""

    changes: tuple[ObjectChange, ...]
    warnings: tuple[str, ...] = ()
    notes: tuple[Note, ...] = field(default=(), metadata=ADDED)
    """What the objects say about other tools that manage them."""


def expect_unchanged(uid: str, manifest: Json, *paths: str) -> Unchanged:
    """The precondition that these fields still hold what they hold in `manifest`."""
    return Unchanged(uid, paths, fields_digest(manifest, paths))


def fields_digest(manifest: Json, paths: Sequence[str]) -> str:
    """Return a hash of an object's values at these paths, to check later that they have not changed."""
    return compute_digest([[path, get_path(manifest, path)] for path in paths])


def _canonicalize_step(step: Change) -> object:
    expects: object = "absent"
    if isinstance(step.expects, Unchanged):
        expects = [step.expects.uid, list(step.expects.fields), step.expects.digest]
    target = step.target
    return [
        [target.cluster, target.api_version, target.kind, target.namespace, target.name, target.subresource],
        step.verb.value,
        step.body,
        step.patch_type.value if step.patch_type else None,
        expects,
    ]


# Former names, which command files may import.
digest = compute_digest
pick = get_path
Same = Unchanged
OURS = INTERNAL_API_VERSION
Followed = FollowTarget
TakenBack = UndoInfo
same = expect_unchanged
