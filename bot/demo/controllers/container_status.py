"""Build a pod's containerStatuses, with the kubelet's wording."""

from __future__ import annotations

from typing import assert_never

from bot.demo.controllers.behaviour import qualify_image
from bot.demo.controllers.container import ContainerRun, ContainerStage, SimulatedContainer, make_digest
from bot.demo.objects import Json, format_time


def build_container_status(container: SimulatedContainer, *, initializing: bool) -> Json:
    """Return the entry of a container; ``initializing``: the pod's init containers are not done."""
    status: Json = {
        "name": container.name,
        "image": container.image if container.run is None else qualify_image(container.image),
        "imageID": "" if container.run is None else _make_image_id(container),
        "ready": container.ready or (container.is_init and container.has_succeeded),
        "started": container.stage is ContainerStage.RUNNING and (container.ready or not container.behaviour.slow),
        "restartCount": container.restarts,
        "state": _build_state(container, initializing),
        "lastState": {},
    }
    last_run = container.run if container.stage is ContainerStage.CRASH_BACK_OFF else container.previous
    if last_run is not None and not container.is_finished:
        status["lastState"] = {"terminated": _build_terminated_state(container, last_run)}
    if container.run is not None:
        status["containerID"] = _make_container_id(container, container.run)
    return status


def _build_state(container: SimulatedContainer, initializing: bool) -> Json:
    match container.stage:
        case ContainerStage.WAITING | ContainerStage.PULLING:
            reason = "PodInitializing" if initializing else "ContainerCreating"
            return {"waiting": {"reason": reason}}
        case ContainerStage.PULL_FAILED:
            return {"waiting": {"reason": "ErrImagePull", "message": container.message}}
        case ContainerStage.PULL_BACK_OFF:
            message = f'Back-off pulling image "{container.image}": ErrImagePull: {container.message}'
            return {"waiting": {"reason": "ImagePullBackOff", "message": message}}
        case ContainerStage.MISCONFIGURED:
            return {"waiting": {"reason": "CreateContainerConfigError", "message": container.message}}
        case ContainerStage.CRASH_BACK_OFF:
            return {"waiting": {"reason": "CrashLoopBackOff", "message": container.message}}
        case ContainerStage.RUNNING:
            return {"running": {"startedAt": format_time(container.run.started)}} if container.run is not None else {}
        case ContainerStage.CRASHED | ContainerStage.DONE:
            return (
                {"terminated": _build_terminated_state(container, container.run)} if container.run is not None else {}
            )
        case _:
            assert_never(container.stage)


def _build_terminated_state(container: SimulatedContainer, run: ContainerRun) -> Json:
    if run.termination is None or run.finished is None:
        return {}
    return {
        "containerID": _make_container_id(container, run),
        "exitCode": run.termination.code,
        "reason": run.termination.reason,
        "startedAt": format_time(run.started),
        "finishedAt": format_time(run.finished),
    }


def _make_container_id(container: SimulatedContainer, run: ContainerRun) -> str:
    return f"containerd://{make_digest(container.pod_uid, container.name, str(run.number))}"


def _make_image_id(container: SimulatedContainer) -> str:
    name = qualify_image(container.image)
    return name if "@" in container.image else f"{name.rpartition(':')[0]}@sha256:{make_digest(name)}"
