"""Rollouts without a cluster: states of a workload as values, a Reader that plays them back, and a clock held still."""

import itertools
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import TypeVar, cast

from rigs.fakes.clock import START, SimulatedClock

from bot.core.cluster import Gone, Reader
from bot.core.errors import SteersmanError
from bot.core.following.follower import Follower, run_phases
from bot.core.following.progress import FollowResult, ProgressUpdate
from bot.core.following.rollout_follower import RolloutFollower
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.json_values import Json, JsonValue
from bot.core.ledger import RevisionOutcome
from bot.core.plan import FieldChange, FollowTarget, ObjectRef, Place
from bot.core.pod import ContainerState, Event, LogRequest, Pod, Terminated, Waiting
from bot.core.rollouts.status import hash_template
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.workload import Condition, Container, Edit, Revision, Strategy, Workload, WorkloadKind, WorkloadStatus

T = TypeVar("T")
BEGAN = START
SHOP = Place("dev", "shop")
IMAGE_PATH = "spec.template.spec.containers[name=web].image"
CRASHED = Terminated("Error", 1, "", BEGAN)


def make_template(image: str, memory: str = "128Mi") -> dict[str, JsonValue]:
    limits: Json = {"limits": {"memory": memory}}
    return {"spec": {"containers": [{"name": "web", "image": image, "resources": limits}]}}


def make_workload(
    image: str = "myapp:v2",
    *,
    kind: WorkloadKind = WorkloadKind.DEPLOYMENT,
    name: str = "myapp",
    generation: int = 2,
    observed: int | None = None,
    replicas: int = 3,
    status: WorkloadStatus | None = None,
    conditions: Sequence[Condition] = (),
    paused: bool = False,
    strategy: Strategy | None = None,
    edits: tuple[Edit, ...] = (),
    uid: str = "u1",
    deadline: int | None = 600,
    spec: Mapping[str, JsonValue] | None = None,
) -> Workload:
    """A workload that has rolled out, unless `status` says otherwise; observed unless `observed` says otherwise."""
    counters = status or WorkloadStatus(replicas=replicas, updated=replicas, ready=replicas, available=replicas)
    observed_generation = generation if observed is None else observed
    full_status = replace(
        counters, observed_generation=observed_generation, conditions=(*counters.conditions, *conditions)
    )
    return Workload(
        kind=kind,
        ref=kind.ref(SHOP, name),
        uid=uid,
        generation=generation,
        created=BEGAN - timedelta(days=3),
        labels={},
        annotations={},
        selector=f"app={name}",
        replicas=replicas,
        containers=(Container("web", image),),
        strategy=strategy or Strategy(),
        status=full_status,
        paused=paused,
        owner=None,
        edits=edits,
        manifest={"spec": {"template": make_template(image), **(spec or {})}},
        progress_deadline=deadline if kind is WorkloadKind.DEPLOYMENT else None,
    )


def make_revision(
    number: int, image: str, *, name: str = "", replicas: int = 0, kind: WorkloadKind = WorkloadKind.DEPLOYMENT
) -> Revision:
    """Revision `number` of myapp; its name ends with its number unless it is given."""
    marked: Json = {**make_template(image), "metadata": {"labels": {"pod-template-hash": f"{number}"}}}
    wrapped: Json = {"spec": {"template": {**make_template(image), "$patch": "replace"}}}
    return Revision(
        number=number,
        name=name or f"myapp-{number}",
        uid=f"r{number}",
        created=BEGAN - timedelta(days=3 - number),
        containers=(Container("web", image),),
        change_cause="",
        annotations={},
        payload=marked if kind is WorkloadKind.DEPLOYMENT else wrapped,
        replicas=replicas,
    )


def make_container(
    image: str = "myapp:v2",
    *,
    name: str = "web",
    ready: bool = False,
    restarts: int = 0,
    waiting: tuple[str, str] | None = None,
    terminated: Terminated | None = None,
    last: Terminated | None = None,
    init: bool = False,
    sidecar: bool = False,
    started: bool = False,
    volumes: tuple[str, ...] = (),
) -> ContainerState:
    """A container that runs, unless it is `waiting` or `terminated`; a sidecar is an init container, too."""
    stuck = Waiting(*waiting) if waiting else None
    return ContainerState(
        name,
        image,
        ready,
        restarts,
        stuck,
        terminated,
        last,
        init or sidecar,
        sidecar=sidecar,
        started=started,
        volumes=volumes,
    )


def make_pod(
    name: str,
    *containers: ContainerState,
    owner: str = "",
    ready: bool = False,
    created: datetime = BEGAN,
    phase: str = "Running",
    labels: Mapping[str, str] | None = None,
    unschedulable: str = "",
    reason: str = "",
    message: str = "",
    deleting: bool = False,
    node: str = "node-1",
    scheduling_gates: tuple[str, ...] = (),
    readiness_gates: str = "",
) -> Pod:
    """A pod; `owner` is read from its name (`myapp-2-a` belongs to `myapp-2`) unless it is given."""
    return Pod(
        name=name,
        namespace="shop",
        uid=f"uid-{name}",
        created=created,
        phase=phase,
        node=node,
        owner=owner or name.rpartition("-")[0],
        labels=labels or {},
        containers=containers or (make_container(ready=ready),),
        ready=ready,
        deleting=deleting,
        unschedulable=unschedulable,
        reason=reason,
        message=message,
        scheduling_gates=scheduling_gates,
        readiness_gates=readiness_gates,
    )


def make_event(
    name: str,
    reason: str,
    message: str,
    *,
    kind: str = "Pod",
    at: float = 1,
    first: float | None = None,
    container: str = "web",
) -> Event:
    """A warning, `at` seconds after the rollout began."""
    last = BEGAN + timedelta(seconds=at)
    began = last if first is None else BEGAN + timedelta(seconds=first)
    field_path = f"spec.containers{{{container}}}" if kind == "Pod" else ""
    return Event(kind, name, "Warning", reason, message, began, last, 1, field_path, "shop")


@dataclass
class Frame:
    """What the cluster looks like from a second on. An error in a field is raised when it is read."""

    state: Workload | Gone | SteersmanError
    revisions: Sequence[Revision] = ()
    pods: Sequence[Pod] | SteersmanError = ()
    events: Sequence[Event] | SteersmanError = ()
    log: str | SteersmanError = ""
    get: SteersmanError | None = None


@dataclass
class PlaybackReader:
    """A Reader that shows its frames in turn; the last one stays. `other_readers` holds other workloads' by name."""

    clock: SimulatedClock
    frames: Mapping[float, Frame]
    other_readers: Mapping[str, "PlaybackReader"] = field(default_factory=dict)
    logs_read: list[LogRequest] = field(default_factory=list)
    last_yielded: Workload | Gone | None = None  # the newest state that a watch has handed out
    cluster: str = "dev"

    def of(self, name: str) -> "PlaybackReader":
        return self.other_readers.get(name, self)

    @property
    def frame(self) -> Frame:
        passed = (self.clock.now() - BEGAN).total_seconds()
        return self.frames[max(at for at in self.frames if at <= passed)]

    @property
    def reader(self) -> Reader:
        return cast(Reader, self)

    @property
    def workloads(self) -> "PlaybackReader":
        return self

    @property
    def pods(self) -> "_PlaybackPods":
        return _PlaybackPods(self)

    @property
    def events(self) -> "_PlaybackEvents":
        return _PlaybackEvents(self)

    async def get(self, kind: WorkloadKind, namespace: str, name: str) -> Workload:
        frame = self.of(name).frame
        if frame.get is not None:
            raise frame.get
        assert isinstance(frame.state, Workload)
        return frame.state

    async def list_revisions(self, workload: Workload) -> tuple[Revision, ...]:
        return tuple(self.of(workload.name).frame.revisions)

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Workload | Gone]:
        previous: Workload | Gone | None = None
        frames = self.of(ref.name).frames
        for at in sorted(frames):
            wait = at - (self.clock.now() - BEGAN).total_seconds()
            if wait > 0:
                await self.clock.sleep(wait)
            frame_state = frames[at].state
            if isinstance(frame_state, SteersmanError):
                raise frame_state
            if frame_state is not previous:
                previous = self.last_yielded = frame_state
                yield frame_state
            if isinstance(frame_state, Gone):
                return
        while True:
            await self.clock.sleep(3600)


@dataclass
class _PlaybackPods:
    play: PlaybackReader

    async def list(self, namespace: str, selector: str = "") -> tuple[Pod, ...]:
        return tuple(_get_or_raise(self.play.of(selector.removeprefix("app=")).frame.pods))

    async def read_logs(self, namespace: str, request: LogRequest) -> str:
        self.play.logs_read.append(request)
        return "".join(_get_or_raise(self.play.frame.log))


@dataclass
class _PlaybackEvents:
    play: PlaybackReader

    async def list(
        self, namespace: str | None, subjects: Sequence[tuple[str, str]] = (), *, skip_reasons: Sequence[str] = ()
    ) -> tuple[Event, ...]:
        events = _get_or_raise(self.play.of(subjects[0][1]).frame.events)
        return tuple(
            event for event in events if (event.kind, event.name) in subjects and event.reason not in skip_reasons
        )


def _get_or_raise(value: Sequence[T] | SteersmanError) -> Sequence[T]:
    if isinstance(value, SteersmanError):
        raise value
    return value


def make_tracked_write(
    workload: Workload, *, version: str = "v2", before: str = "myapp:v1", undo: str = "undo myapp"
) -> TrackedWrite:
    """The pin of a deploy that has just written this workload."""
    changes = (FieldChange(IMAGE_PATH, before, workload.containers[0].image),)
    target = FollowTarget(workload.ref, version)
    digest = hash_template(workload.manifest)
    return TrackedWrite(target, workload.uid, workload.generation, BEGAN, changes, undo, digest)


@dataclass
class FollowRecord:
    """What one follow said, remembered and ended with; `times` are the seconds at which it said each update."""

    updates: list[ProgressUpdate]
    times: list[float]
    outcomes: list[tuple[str, RevisionOutcome]]
    results: tuple[FollowResult, ...]
    play: PlaybackReader

    @property
    def last(self) -> ProgressUpdate:
        return self.updates[-1]

    @property
    def only(self) -> FollowResult:
        (result,) = self.results
        return result

    @property
    def phases(self) -> list[str]:
        """Without repetitions."""
        return [phase for phase, _ in itertools.groupby(update.phase.value for update in self.updates)]


async def play_frames(
    frames: Mapping[float, Frame],
    *tracked_writes: TrackedWrite,
    limits: FollowLimits | None = None,
    done: str = "",
    changed_by: str = "",
    other_frames: Mapping[str, Mapping[float, Frame]] | None = None,
    before: Sequence[Follower] = (),
    after: Sequence[Follower] = (),
) -> FollowRecord:
    """Follow the pins through the frames, to their endings. `before` and `after` are further phases."""
    clock = SimulatedClock()
    play = PlaybackReader(
        clock, frames, {name: PlaybackReader(clock, others) for name, others in (other_frames or {}).items()}
    )
    updates: list[ProgressUpdate] = []
    times: list[float] = []
    outcomes: list[tuple[str, RevisionOutcome]] = []

    async def on_update(update: ProgressUpdate) -> None:
        updates.append(update)
        times.append((clock.now() - BEGAN).total_seconds())

    async def remember(tracked_write: TrackedWrite, revision: str, outcome: RevisionOutcome, _number: int) -> None:
        outcomes.append((revision, outcome))

    async def find_author(_: Workload) -> str:
        return changed_by

    rollout = RolloutFollower(play.reader, clock, limits or FollowLimits(), remember, find_author, done)
    results = await clock.run(run_phases((*before, rollout, *after), tracked_writes, on_update, remember))
    return FollowRecord(updates, times, outcomes, results, play)
