"""Pods, their containers' states, logs, events and usage, as values."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
from sys import intern
from typing import Final

STARTING_REASONS: Final = frozenset({"", "ContainerCreating", "PodInitializing", "RestartingAllContainers"})
"""Why a container waits that is about to start. Any other reason of the kubelet's is a fault."""
CRASH_LOOP_BACK_OFF: Final = "CrashLoopBackOff"
IGNORE_ANNOTATION: Final = "steersman.dev/ignore"
"""The annotation that switches rules off for an object or a namespace: `"crash-loop, not-ready"`, or `"*"` for all."""
_BUILT_IN_OWNERS: Final = frozenset({"Pod", "ReplicaSet", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"})


@dataclass(frozen=True, slots=True)
class OwnerReference:
    """The object that another one belongs to, as `metadata.ownerReferences` names it."""

    api_version: str
    kind: str
    name: str

    @property
    def group(self) -> str:
        return self.api_version.rpartition("/")[0]

    @property
    def is_custom(self) -> bool:
        """Whether it is a custom resource: their groups have a dot, those of the built-in owners have none."""
        return "." in self.group

    @property
    def unique_kind(self) -> str:
        """The kind, with its group where a custom kind has the name of a built-in one: `Job.batch.volcano.sh`."""
        return f"{self.kind}.{self.group}" if self.is_custom and self.kind in _BUILT_IN_OWNERS else self.kind


@dataclass(frozen=True, slots=True)
class Waiting:
    """A container that does not start; `reason` is the kubelet's (ImagePullBackOff, CreateContainerConfigError …)."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class Terminated:
    """A container that ended. `reason` is Error, OOMKilled, or Completed."""

    reason: str
    exit_code: int
    message: str
    finished: datetime | None
    started: datetime | None = None


@dataclass(frozen=True, slots=True)
class ContainerState:
    """One container of a pod: at most one of `waiting` and `terminated` is set, neither while it runs.

    `last_termination` is the termination before the current state; `image_id` names what was pulled, "" before that.
    `running_since` is since when it runs. A `sidecar` is an init container that runs as long as its pod; `started`
    tells that it lets the others start. `volumes` are the images that it mounts as volumes: the kubelet reports their
    troubles as its own. `memory_limit` is "" where it has none. `startup_seconds` is how long its startup probe may
    fail.
    """

    name: str
    image: str
    ready: bool
    restarts: int
    waiting: Waiting | None
    terminated: Terminated | None
    last_termination: Terminated | None
    init: bool = False
    image_id: str = ""
    running_since: datetime | None = None
    sidecar: bool = False
    started: bool = False
    volumes: tuple[str, ...] = ()
    memory_limit: str = ""
    startup_seconds: int = 0

    @property
    def initialised(self) -> bool:
        """Whether an init container lets the next one start."""
        return self.started if self.sidecar else self.terminated is not None and self.terminated.exit_code == 0


@dataclass(frozen=True, slots=True)
class Pod:
    """A pod. `owner` is the name of its controller (a ReplicaSet's name, a StatefulSet's …), "" for a bare pod.

    `unschedulable` is the scheduler's message while no node takes it, else "". `scheduling_gates` keep it from the
    scheduler. `readiness_gates` says which conditions it lacks once all its containers are ready, else "". `reason` and
    `message` tell why it failed. `default_container` is the one that its annotation names for kubectl, "" for none.

    `app_kind` and `app` name what the pod belongs to: the Deployment instead of its ReplicaSet, else the controller;
    "" for a pod of its own. `scheduled_at` is when the scheduler last decided on it, `ready_changed_at` when it became
    ready or ceased to be. `deletion_deadline` is when a deleted pod should be gone. `disruption_reason` is why
    something ends it on purpose (EvictionByEvictionAPI, PreemptionByScheduler …). `claims` are the volume claims that
    it mounts.

    `controller` is its controlling owner, else its first one; a static pod's is its Node. It `is_run` if it is meant to
    end, as the pods of Jobs and CI runs are. `ignores` is its annotation `IGNORE_ANNOTATION`. `cpu_request` (in
    millicores) and `memory_request` (in bytes) are the sums over its containers and sidecars.

    A compact pod, of which health keeps thousands, shares its labels with its like, and its messages are cut to one
    short line.
    """

    name: str
    namespace: str
    uid: str
    created: datetime
    phase: str
    node: str
    owner: str
    labels: Mapping[str, str]
    containers: tuple[ContainerState, ...]
    ready: bool
    deleting: bool
    unschedulable: str
    reason: str = ""
    message: str = ""
    scheduling_gates: tuple[str, ...] = ()
    readiness_gates: str = ""
    default_container: str = ""
    app_kind: str = ""
    app: str = ""
    scheduled_at: datetime | None = None
    ready_changed_at: datetime | None = None
    deletion_deadline: datetime | None = None
    disruption_reason: str = ""
    claims: tuple[str, ...] = ()
    controller: OwnerReference | None = None
    is_run: bool = False
    priority: int = 0
    ignores: str = ""
    cpu_request: int = 0
    memory_request: int = 0

    @property
    def has_ended(self) -> bool:
        return self.phase in ("Succeeded", "Failed")

    @property
    def waits_on_purpose(self) -> bool:
        """Whether a scheduling gate holds it back, or it has a negative priority and so only takes spare room."""
        return not self.node and (bool(self.scheduling_gates) or self.priority < 0)

    @property
    def restarts(self) -> int:
        return sum(container.restarts for container in self.containers)


@dataclass(frozen=True, slots=True)
class PodOwner:
    """The top owner of pods that a person names: an operator's object, a CronJob, a bare pod.

    `label` is its name in alerts (`kafka/main`). A reader with fewer rights may know it by one of `lower_labels`.
    """

    label: str
    pods: tuple[Pod, ...]
    lower_labels: tuple[str, ...] = ()


def share_labels(labels: Mapping[str, str]) -> Mapping[str, str]:
    """Return the labels as one object for all that have the same, so that thousands of pods take little memory."""
    return _build_shared_labels(tuple(labels.items()))


@lru_cache(maxsize=1024)
def _build_shared_labels(labels: tuple[tuple[str, str], ...]) -> Mapping[str, str]:
    return {intern(key): intern(text) for key, text in labels}


@dataclass(frozen=True, slots=True)
class LogRequest:
    """Which lines of which container. `tail` in lines; `since` in seconds; `limit` in characters."""

    pod: str
    container: str
    previous: bool = False
    tail: int = 100
    since: int | None = None
    limit: int = 64 * 1024
    timestamps: bool = False


@dataclass(frozen=True, slots=True)
class Event:
    """A Kubernetes event; `last` is series.lastObservedTime, lastTimestamp or eventTime (as `kubectl events`).

    `combined`: `message` is the newest of several similar ones, and `count` is of them all.
    """

    kind: str
    name: str
    type: str
    reason: str
    message: str
    first: datetime | None
    last: datetime
    count: int
    field: str = ""
    namespace: str = ""
    combined: bool = False

    @property
    def is_warning(self) -> bool:
        return self.type == "Warning"


@dataclass(frozen=True, slots=True)
class Usage:
    """What a pod or node uses: CPU in millicores (rounded up), memory in MiB (rounded down), as `kubectl top` prints.

    For nodes `cpu_percent` and `memory_percent` are of the allocatable; None for pods.
    """

    name: str
    namespace: str
    cpu_millicores: int
    memory_mib: int
    cpu_percent: int | None = None
    memory_percent: int | None = None
