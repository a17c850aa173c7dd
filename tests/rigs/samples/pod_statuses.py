"""Pods in many states, and what `kubectl get pods` shows of each: data for the demo's printer and for a real server."""

from dataclasses import dataclass
from typing import Any, TypeAlias

Json: TypeAlias = dict[str, Any]

RUNNING: Json = {"running": {"startedAt": "2026-01-01T00:00:00Z"}}
DONE: Json = {"terminated": {"exitCode": 0, "reason": "Completed"}}
FAILED: Json = {"terminated": {"exitCode": 1, "reason": "Error"}}


def make_waiting_state(reason: str) -> Json:
    return {"waiting": {"reason": reason}}


def make_container_status(
    name: str, state: Json, *, ready: bool = False, started: bool | None = None, restarts: int = 0
) -> Json:
    """A container's status; `started` is said of those that run."""
    return {
        "name": name,
        "image": f"{name}:1",
        "imageID": "",
        "ready": ready,
        "started": "running" in state if started is None else started,
        "restartCount": restarts,
        "state": state,
    }


@dataclass(frozen=True)
class PodCase:
    """A pod: the names of its `sidecars`, init containers and containers, its status, and its cells."""

    title: str
    cells: tuple[str, str, str]
    """Ready, status, restarts."""
    main: tuple[Json, ...] = ()
    inits: tuple[Json, ...] = ()
    sidecars: tuple[str, ...] = ()
    phase: str = "Running"
    reason: str = ""
    true_conditions: tuple[str, ...] = ()
    gated: bool = False

    def manifest(self, name: str, namespace: str) -> Json:
        """The pod as it is created. No scheduler looks after it."""
        spec: Json = {
            "schedulerName": "none-here",
            "containers": [{"name": container["name"], "image": container["image"]} for container in self.main]
            or [_DEFAULT_CONTAINER],
            "initContainers": [
                {"name": container["name"], "image": container["image"]}
                | ({"restartPolicy": "Always"} if container["name"] in self.sidecars else {})
                for container in self.inits
            ],
        }
        if self.gated:
            spec["schedulingGates"] = [{"name": "example.com/queue"}]
        meta = {"name": name, "namespace": namespace}
        return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec}

    @property
    def status(self) -> Json:
        conditions = [{"type": kind, "status": "True"} for kind in self.true_conditions]
        if self.gated:
            conditions.append({"type": "PodScheduled", "status": "False", "reason": "SchedulingGated"})
        return {
            "phase": self.phase,
            "conditions": conditions,
            "containerStatuses": list(self.main),
            "initContainerStatuses": list(self.inits),
            **({"reason": self.reason} if self.reason else {}),
        }


_DEFAULT_CONTAINER: Json = {"name": "app", "image": "app:1"}
_WAITING = make_container_status("app", make_waiting_state("PodInitializing"))
_UP = make_container_status("app", RUNNING, ready=True)
_INITIALIZED = ("Initialized", "Ready")

PODS = (
    PodCase(
        "a healthy sidecar counts as a container",
        ("2/2", "Running", "0"),
        main=(_UP,),
        inits=(make_container_status("proxy", RUNNING, ready=True),),
        sidecars=("proxy",),
        true_conditions=_INITIALIZED,
    ),
    PodCase(
        "restarts of a sidecar count, those of an init container that is done do not",
        ("2/2", "Running", "5"),
        main=(make_container_status("app", RUNNING, ready=True, restarts=2),),
        inits=(
            make_container_status("setup", DONE, ready=True, restarts=7),
            make_container_status("proxy", RUNNING, ready=True, restarts=3),
        ),
        sidecars=("proxy",),
        true_conditions=_INITIALIZED,
    ),
    PodCase(
        "a sidecar that is not ready",
        ("1/2", "Running", "0"),
        main=(_UP,),
        inits=(make_container_status("proxy", RUNNING),),
        sidecars=("proxy",),
        true_conditions=("Initialized",),
    ),
    PodCase(
        "a sidecar that has not passed its startup probe keeps the others waiting",
        ("0/2", "Init:0/1", "0"),
        main=(_WAITING,),
        inits=(make_container_status("proxy", RUNNING, started=False),),
        sidecars=("proxy",),
        phase="Pending",
    ),
    PodCase(
        "an init container that fails behind a healthy sidecar",
        ("1/2", "Init:CrashLoopBackOff", "4"),
        main=(_WAITING,),
        inits=(
            make_container_status("proxy", RUNNING, ready=True),
            make_container_status("migrate", make_waiting_state("CrashLoopBackOff"), restarts=4),
        ),
        sidecars=("proxy",),
        phase="Pending",
    ),
    PodCase(
        "a sidecar that crashes while the app runs",
        ("1/2", "Init:CrashLoopBackOff", "6"),
        main=(_UP,),
        inits=(make_container_status("proxy", make_waiting_state("CrashLoopBackOff"), restarts=6),),
        sidecars=("proxy",),
        true_conditions=("Initialized",),
    ),
    PodCase(
        "an init container at work",
        ("0/1", "Init:1/2", "0"),
        main=(_WAITING,),
        inits=(make_container_status("setup", DONE, ready=True), make_container_status("migrate", RUNNING)),
        phase="Pending",
    ),
    PodCase("a pod behind a scheduling gate", ("0/1", "SchedulingGated", "0"), phase="Pending", gated=True),
    PodCase("an evicted pod", ("0/1", "Evicted", "0"), phase="Failed", reason="Evicted"),
    PodCase(
        "the container that failed is told, not the one that completed",
        ("0/2", "Error", "0"),
        main=(make_container_status("app", DONE), make_container_status("helper", FAILED)),
        phase="Failed",
    ),
    PodCase(
        "one container has completed, the other runs",
        ("1/2", "NotReady", "0"),
        main=(make_container_status("app", DONE), make_container_status("helper", RUNNING, ready=True)),
    ),
    PodCase(
        "the first container in trouble is told",
        ("0/2", "ErrImagePull", "0"),
        main=(
            make_container_status("app", make_waiting_state("ErrImagePull")),
            make_container_status("helper", make_waiting_state("CrashLoopBackOff")),
        ),
        phase="Pending",
    ),
)
