"""What a command wants to change, as values: Change, Plan, Preview, and the fingerprint that a consent is bound to.

A command returns a Plan; it holds nothing with which it could write.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from enum import IntEnum, StrEnum
from typing import Final, Self, TypeAlias

from bot.core.json_values import ADDED

# Command files import these five names from here.
from bot.core.json_values import Json as Json
from bot.core.json_values import JsonValue as JsonValue
from bot.core.json_values import digest as digest
from bot.core.json_values import pick as pick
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
        return self.api_version == OURS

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
class Same:
    """The object must still be this one (uid), and these fields must still hold what the plan was decided from.

    `fields` are paths as `pick` reads them. Neither resourceVersion nor generation is among them: an HPA or a
    flapping pod must not stop a plan, another edit of the same fields must.
    """

    uid: str
    fields: tuple[str, ...]
    digest: str


Precondition: TypeAlias = Absent | Same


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

    The target's apiVersion is `OURS`; `expects` is compared with what is kept, in the transaction that writes.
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

OURS: Final = "steersman.dev/v1"
"""The apiVersion of what the bot itself keeps: no cluster serves it."""

EVERY_APP: Final = "*"
"""Among the names of an effect whose apps could not be found out: the gates and locks of all apps apply."""


class Risk(IntEnum):
    """What the policy matches on, beside the command."""

    LOW = 1
    CHANGE = 2
    DANGER = 3


@dataclass(frozen=True, slots=True)
class Followed:
    """A workload to watch to its verdict, and the version that the person asked for (for the words only)."""

    ref: ObjectRef
    version: str = ""


@dataclass(frozen=True, slots=True)
class FieldChange:
    """One field that a write changes. `path` as `pick` reads it; None = absent."""

    path: str
    before: JsonValue
    after: JsonValue


@dataclass(frozen=True, slots=True)
class ObjectChange:
    """What a write does to its object: in a preview by the API server's own dry run, in a plan what an undo needs."""

    ref: ObjectRef
    fields: tuple[FieldChange, ...]


@dataclass(frozen=True, slots=True)
class TakenBack:
    """What an undo takes back.

    `action` is the id of ours that made the change, "" for another tool's. `makes` is the command whose change the undo
    makes itself: its gates apply. It is empty for the return to the last good version, which has a rule of its own.
    `left` are the names of the revisions that it leaves.
    """

    action: str = ""
    makes: str = ""
    left: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Effect:
    """What a plan does at one place, for the policy and the locks. `actions/effects.py` finds them for every plan.

    `names` are the objects' and their apps'. `gates_of` are the other commands that make such a change: their gates
    apply too. An effect without a namespace takes a grant for the whole cluster.
    """

    place: Place
    names: tuple[str, ...]
    risk: Risk
    gates_of: tuple[str, ...] = ()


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
    the last good revision and no further: to one that we saw healthy. `told` are people to notify of its success.

    `former` are the fields that it writes and that no revision keeps (replicas, configuration), with what they hold
    now: they are stored with the action, and its command's `take_back` plans from them. An undo sets `takes_back`.
    `concerns` are workloads that a change of other objects is about (an autoscaler's): their history tells of it.
    """

    summary: str
    steps: tuple[Change, ...]
    risk: Risk
    follow: tuple[Followed, ...] = ()
    notes: tuple[Note, ...] = ()
    done: str = ""
    undo: str = ""
    restores: bool = False
    told: tuple[Mention, ...] = ()
    former: tuple[ObjectChange, ...] = field(default=(), metadata=ADDED)
    takes_back: TakenBack | None = field(default=None, metadata=ADDED)
    gates_of: str = field(default="", metadata=ADDED)
    concerns: tuple[ObjectRef, ...] = field(default=(), metadata=ADDED)
    effects: tuple[Effect, ...] = field(default=(), metadata=ADDED)
    secret_key: str = field(default="", metadata=ADDED)
    """The key in the first step's Secret whose value the requester enters last. The step holds a placeholder."""
    drain: Drain | None = field(default=None, metadata=ADDED)
    question: str = field(default="", metadata=ADDED)
    """Why the requester must confirm, even where the policy would run the plan at once."""
    dangerous: tuple[ObjectRef, ...] = field(default=(), metadata=ADDED)
    """The objects that `risk` is about, where it is not about all. The others have the risk of the command."""

    def gated_by(self, command: str) -> Self:
        """Return the plan as one of another command too: its gates apply, and but for `deploy` its grant is needed."""
        return replace(self, gates_of=command)

    @property
    def makes(self) -> str:
        """The command whose gates apply beside the plan's own; "" for none."""
        return self.gates_of or (self.takes_back.makes if self.takes_back else "")

    @property
    def fingerprint(self) -> str:
        """A hash of the plan's targets, bodies and preconditions (uid, digest of the fields)."""
        return digest([_canonical(step) for step in self.steps])


@dataclass(frozen=True, slots=True)
class Preview:
    """What the API server says that the plan would change, and its warnings."""

    changes: tuple[ObjectChange, ...]
    warnings: tuple[str, ...] = ()
    notes: tuple[Note, ...] = field(default=(), metadata=ADDED)
    """What the objects say about other tools that manage them."""


def same(uid: str, manifest: Json, *paths: str) -> Same:
    """The precondition that these fields still hold what they hold in `manifest`."""
    return Same(uid, paths, fields_digest(manifest, paths))


def fields_digest(manifest: Json, paths: Sequence[str]) -> str:
    """Return a hash of an object's values at these paths, to check later that they have not changed."""
    return digest([[path, pick(manifest, path)] for path in paths])


def _canonical(step: Change) -> object:
    expects: object = "absent"
    if isinstance(step.expects, Same):
        expects = [step.expects.uid, list(step.expects.fields), step.expects.digest]
    target = step.target
    return [
        [target.cluster, target.api_version, target.kind, target.namespace, target.name, target.subresource],
        step.verb.value,
        step.body,
        step.patch_type.value if step.patch_type else None,
        expects,
    ]
