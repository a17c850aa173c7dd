"""One container's life on a node: pulled, started, ready, crashed, backed off.

A small state machine over time; it has no side effects, and returns events as notices. Reasons and messages are the
kubelet's and containerd's.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import Enum, auto
from hashlib import sha256
from typing import assert_never

from bot.demo.controllers.behaviour import Behaviour, ContainerExit, find_behaviour, qualify_image
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventKind
from bot.demo.objects import Json, get_name, get_namespace


class ContainerStage(Enum):
    WAITING = auto()  # its turn has not come
    PULLING = auto()
    PULL_FAILED = auto()
    PULL_BACK_OFF = auto()
    MISCONFIGURED = auto()
    RUNNING = auto()
    CRASHED = auto()
    CRASH_BACK_OFF = auto()
    DONE = auto()


@dataclass(frozen=True, slots=True)
class ContainerEvent:
    kind: EventKind
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class ContainerRun:
    """One run of the container, from its start to its end (None: it still runs)."""

    number: int
    started: datetime
    finished: datetime | None = None
    termination: ContainerExit | None = None


class SimulatedContainer:
    """The life of one container of one pod. ``find_missing_config`` says which configuration is missing, if any."""

    def __init__(
        self,
        spec: Json,
        pod: Json,
        *,
        ip: str,
        delays: Delays,
        find_missing_config: Callable[[Json], str | None],
        is_present: Callable[[str], bool],
        is_pullable: Callable[[str], bool],
        is_init: bool,
        restarts: int = 0,
    ) -> None:
        self.spec = spec
        self.name: str = spec["name"]
        self.image: str = spec["image"]
        self.is_init = is_init
        self.is_sidecar = is_init and spec.get("restartPolicy") == "Always"
        self.restarts = restarts
        self.run: ContainerRun | None = None
        self.previous: ContainerRun | None = None
        self.ready = False
        self.due: datetime | None = None
        self.stage = ContainerStage.WAITING
        self.pod_uid: str = pod["metadata"]["uid"]
        self._pod_identity = f"{get_name(pod)}_{get_namespace(pod)}({self.pod_uid})"
        self._ip = ip
        self.behaviour: Behaviour = find_behaviour(self.image)
        self._delays = delays
        self._find_missing_config = find_missing_config
        self._is_present = is_present
        self._is_pullable = is_pullable
        self._failures = 0
        self.message = ""
        self._restart_policy = "Always" if self.is_sidecar else pod["spec"].get("restartPolicy", "Always")

    # -- what others ask -----------------------------------------------------------------------------------------------

    @property
    def is_finished(self) -> bool:
        """It has ended and will not be started again."""
        return self.stage is ContainerStage.DONE

    @property
    def has_succeeded(self) -> bool:
        return (
            self.is_finished
            and self.run is not None
            and self.run.termination is not None
            and self.run.termination.code == 0
        )

    @property
    def lets_others_start(self) -> bool:
        """Whether, as an init container, it has done its part."""
        return self.has_succeeded or (self.is_sidecar and self.stage is ContainerStage.RUNNING)

    # -- time passes ---------------------------------------------------------------------------------------------------

    def begin(self, now: datetime) -> list[ContainerEvent]:
        """Start pulling: its turn has come."""
        if self.stage is not ContainerStage.WAITING:
            return []
        return self._pull_image(now)

    def stop(self, now: datetime) -> None:
        """End a sidecar: the containers that it served have ended."""
        if self.run is not None and not self.is_finished:
            self.ready = False
            self.run = ContainerRun(self.run.number, self.run.started, now, ContainerExit(0, "Completed"))
            self._enter_stage(ContainerStage.DONE, now, None)

    def advance(self, now: datetime) -> list[ContainerEvent]:
        """Do what is due by now."""
        if self.due is None or self.due > now:
            return []
        match self.stage:
            case ContainerStage.WAITING | ContainerStage.DONE:
                return []
            case ContainerStage.PULLING:
                return self._finish_pull(now)
            case ContainerStage.PULL_FAILED:
                return self._back_off_pull(now)
            case ContainerStage.PULL_BACK_OFF:
                return [self._build_pulling_event(), *self._finish_pull(now)]
            case ContainerStage.MISCONFIGURED:
                return self._start(now)
            case ContainerStage.RUNNING:
                return self._advance_running(now)
            case ContainerStage.CRASHED:
                return self._restart(now) if self._failures == 1 else self._back_off_crash(now)
            case ContainerStage.CRASH_BACK_OFF:
                return self._restart(now)
            case _:
                assert_never(self.stage)

    def _enter_stage(self, stage: ContainerStage, now: datetime, seconds: float | None) -> None:
        self.stage = stage
        self.due = None if seconds is None else now + timedelta(seconds=seconds)

    def _pull_image(self, now: datetime) -> list[ContainerEvent]:
        if self._is_present(self.image) and self.spec.get("imagePullPolicy") != "Always":
            present = ContainerEvent("Normal", "Pulled", f'Container image "{self.image}" already present on machine')
            return [present, *self._start(now)]
        self._enter_stage(ContainerStage.PULLING, now, self._delays.pull)
        return [self._build_pulling_event()]

    def _build_pulling_event(self) -> ContainerEvent:
        return ContainerEvent("Normal", "Pulling", f'Pulling image "{self.image}"')

    def _finish_pull(self, now: datetime) -> list[ContainerEvent]:
        if not self.behaviour.pullable or not self._is_pullable(self.image):
            return self._fail_pull(now)
        took, size = f"{self._delays.pull * 1000:.0f}ms", 20_000_000 + int(make_digest(self.image)[:6], 16)
        message = (
            f'Successfully pulled image "{self.image}" in {took} ({took} including waiting). Image size: {size} bytes.'
        )
        return [ContainerEvent("Normal", "Pulled", message), *self._start(now)]

    def _fail_pull(self, now: datetime) -> list[ContainerEvent]:
        name = qualify_image(self.image)
        reason = (
            f'rpc error: code = NotFound desc = failed to pull and unpack image "{name}": '
            f'failed to resolve reference "{name}": {name}: not found'
        )
        self._failures += 1
        self.message = reason
        self._enter_stage(ContainerStage.PULL_FAILED, now, self._delays.pull)
        return [
            ContainerEvent("Warning", "Failed", f'Failed to pull image "{self.image}": {reason}'),
            ContainerEvent("Warning", "Failed", "Error: ErrImagePull"),
        ]

    def _back_off_pull(self, now: datetime) -> list[ContainerEvent]:
        self._enter_stage(ContainerStage.PULL_BACK_OFF, now, self._compute_back_off())
        return [
            ContainerEvent("Normal", "BackOff", f'Back-off pulling image "{self.image}"'),
            ContainerEvent("Warning", "Failed", "Error: ImagePullBackOff"),
        ]

    def _start(self, now: datetime) -> list[ContainerEvent]:
        missing = self._find_missing_config(self.spec)
        if missing is None and not self.behaviour.configured:
            missing = f'configmap "{self.name}-settings" not found'
        if missing is not None:
            self.message = missing
            self._enter_stage(ContainerStage.MISCONFIGURED, now, self._delays.retry)
            return [ContainerEvent("Warning", "Failed", f"Error: {missing}")]
        self.run = ContainerRun(self.restarts, now)
        self._enter_stage(ContainerStage.RUNNING, now, self._choose_first_delay())
        return [
            ContainerEvent("Normal", "Created", f"Created container: {self.name}"),
            ContainerEvent("Normal", "Started", f"Started container {self.name}"),
        ]

    def _choose_first_delay(self) -> float:
        if self.behaviour.termination is not None:
            return self._delays.crash
        if self.is_init:
            return self._delays.init
        return self._delays.slow if self.behaviour.slow else self._delays.ready

    def _advance_running(self, now: datetime) -> list[ContainerEvent]:
        """Apply a running container's due transition: it becomes ready, exits, or fails its probe again.

        A container that is not always restarted exits by itself, as in a job.
        """
        if self.behaviour.termination is not None:
            return self._end_run(now, self.behaviour.termination)
        if self.is_init and not self.is_sidecar:
            return self._end_run(now, ContainerExit(0, "Completed"))
        if self.behaviour.passes_probe:
            if self.ready:
                return self._end_run(now, ContainerExit(0, "Completed"))
            self.ready = True
            self.due = None if self._restart_policy == "Always" else now + timedelta(seconds=self._delays.job_run)
            return []
        self._enter_stage(ContainerStage.RUNNING, now, self._delays.probe)
        return [ContainerEvent("Warning", "Unhealthy", f"Readiness probe failed: {self._describe_probe_failure()}")]

    def _describe_probe_failure(self) -> str:
        probe = self.spec.get("readinessProbe") or {}
        port = (self.spec.get("ports") or [{}])[0].get("containerPort", 8080)
        if "exec" in probe:
            return "command exited with code 1"
        if "tcpSocket" in probe:
            return f"dial tcp {self._ip}:{port}: connect: connection refused"
        return "HTTP probe failed with statuscode: 503"

    def _end_run(self, now: datetime, container_exit: ContainerExit) -> list[ContainerEvent]:
        if self.run is None:
            return []
        self.ready = False
        self.run = ContainerRun(self.run.number, self.run.started, now, container_exit)
        always_restarts = self._restart_policy == "Always" and not (self.is_init and container_exit.code == 0)
        if not always_restarts and not (self._restart_policy == "OnFailure" and container_exit.code):
            self._enter_stage(ContainerStage.DONE, now, None)
            return []
        self._failures += 1
        self._enter_stage(ContainerStage.CRASHED, now, self._delays.crash)
        return []

    def _back_off_crash(self, now: datetime) -> list[ContainerEvent]:
        # The kubelet's own figures (10 s, doubling, five minutes at most), whatever the tempo of this cluster is.
        seconds = min(300, 10 * 2 ** min(self._failures - 2, 5))
        duration_text = (
            "5m0s" if seconds == 300 else f"{seconds // 60}m{seconds % 60}s" if seconds >= 60 else f"{seconds}s"
        )
        self.message = f"back-off {duration_text} restarting failed container={self.name} pod={self._pod_identity}"
        self._enter_stage(ContainerStage.CRASH_BACK_OFF, now, self._compute_back_off(2))
        return [
            ContainerEvent(
                "Warning", "BackOff", f"Back-off restarting failed container {self.name} in pod {self._pod_identity}"
            )
        ]

    def _restart(self, now: datetime) -> list[ContainerEvent]:
        self.previous = self.run
        self.restarts += 1
        if not self._is_present(self.image):
            return self._pull_image(now)
        present = ContainerEvent("Normal", "Pulled", f'Container image "{self.image}" already present on machine')
        return [present, *self._start(now)]

    def _compute_back_off(self, since: int = 1) -> float:
        doubled: float = self._delays.back_off * 2.0 ** min(max(0, self._failures - since), 10)
        return min(self._delays.back_off_cap, doubled)


def make_digest(*parts: str) -> str:
    """Return a made-up but stable hash for an image or a container."""
    return sha256("/".join(parts).encode()).hexdigest()
