"""Rows of pods, as the API server prints them (kubernetes, pkg/printers/internalversion, `printPod`)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from bot.demo.cells import Printer, format_age, format_duration, parse_columns
from bot.demo.objects import Json, get_name, parse_time


@dataclass(frozen=True, slots=True)
class _InitProgress:
    """How far the init containers of a pod are: `reason` is a word about the one that the others wait for, or ""."""

    reason: str = ""
    ready_sidecars: int = 0
    statuses: tuple[Json, ...] = ()


def _print_pod(obj: Json, now: datetime) -> list[object]:
    spec, status = obj.get("spec") or {}, obj.get("status") or {}
    sidecars = {entry["name"] for entry in spec.get("initContainers") or () if entry.get("restartPolicy") == "Always"}
    init_progress = _assess_init_containers(spec, status, sidecars)
    regular: Sequence[Json] = status.get("containerStatuses") or ()
    true_conditions = {item["type"] for item in status.get("conditions") or () if item.get("status") == "True"}
    ready, statuses = init_progress.ready_sidecars, init_progress.statuses
    reason = init_progress.reason
    if not init_progress.reason or "Initialized" in true_conditions:
        ready += sum(_is_serving(entry) for entry in regular)
        statuses = (*(entry for entry in init_progress.statuses if entry["name"] in sidecars), *regular)
        reason = (
            _describe_containers(regular, is_ready="Ready" in true_conditions)
            or init_progress.reason
            or _describe_phase(status)
        )
    gates = spec.get("readinessGates") or ()
    return [
        get_name(obj),
        f"{ready}/{len(spec.get('containers') or ()) + len(sidecars)}",
        _describe_deletion(obj) or reason,
        _format_restarts(statuses, now),
        format_age(obj, now),
        status.get("podIP") or "<none>",
        spec.get("nodeName") or "<none>",
        status.get("nominatedNodeName") or "<none>",
        f"{sum(1 for gate in gates if gate['conditionType'] in true_conditions)}/{len(gates)}" if gates else "<none>",
    ]


def _assess_init_containers(spec: Json, status: Json, sidecars: set[str]) -> _InitProgress:
    """Look at the init containers in their order, up to the first that keeps the others waiting."""
    statuses: Sequence[Json] = status.get("initContainerStatuses") or ()
    ready = 0
    for index, container in enumerate(statuses):
        state = container.get("state") or {}
        terminated, waiting = state.get("terminated"), state.get("waiting") or {}
        if terminated is not None and not terminated.get("exitCode"):
            continue
        if container["name"] in sidecars and container.get("started"):
            ready += bool(container.get("ready"))
            continue
        if terminated is not None:
            reason = _describe_exit(terminated)
        elif waiting.get("reason", "PodInitializing") != "PodInitializing":
            reason = waiting["reason"]
        else:
            reason = f"{index}/{len(spec.get('initContainers') or ())}"
        return _InitProgress(f"Init:{reason}", ready, tuple(statuses[: index + 1]))
    return _InitProgress("", ready, tuple(statuses))


def _describe_phase(status: Json) -> str:
    """Return the word for a pod whose containers say nothing: its phase, or why it is in it."""
    if any(_is_gated(item) for item in status.get("conditions") or ()):
        return "SchedulingGated"
    return str(status.get("reason") or status.get("phase") or "")


def _is_gated(condition: Json) -> bool:
    return condition["type"] == "PodScheduled" and condition.get("reason") == "SchedulingGated"


def _describe_containers(regular: Sequence[Json], *, is_ready: bool) -> str:
    """Return the status of the first container that is not running; "" if all are."""
    words = [(word, container) for container in regular if (word := _get_stopped_reason(container))]
    if not words or words[0][0] != "Completed":
        return words[0][0] if words else ""
    running = any(_is_serving(container) for container in regular)
    if running and is_ready:
        return "Running"
    failed = next((word for word, entry in words if (entry["state"].get("terminated") or {}).get("exitCode")), "")
    return failed or ("NotReady" if running else "Completed")


def _get_stopped_reason(container: Json) -> str:
    state = container.get("state") or {}
    waiting, terminated = state.get("waiting") or {}, state.get("terminated")
    return str(waiting.get("reason") or (_describe_exit(terminated) if terminated is not None else ""))


def _is_serving(container: Json) -> bool:
    return bool(container.get("ready")) and "running" in (container.get("state") or {})


def _describe_exit(terminated: Json) -> str:
    if terminated.get("reason"):
        return str(terminated["reason"])
    return f"Signal:{terminated['signal']}" if terminated.get("signal") else f"ExitCode:{terminated.get('exitCode', 0)}"


def _describe_deletion(obj: Json) -> str:
    status = obj.get("status") or {}
    if not obj["metadata"].get("deletionTimestamp"):
        return ""
    if status.get("reason") == "NodeLost":
        return "Unknown"
    return "" if status.get("phase") in {"Succeeded", "Failed"} else "Terminating"


def _format_restarts(statuses: Sequence[Json], now: datetime) -> str:
    count = sum(container.get("restartCount", 0) for container in statuses)
    last = max(_iter_finish_times(statuses), default=None)
    return (
        f"{count} ({format_duration((now - last).total_seconds())} ago)" if count and last is not None else str(count)
    )


def _iter_finish_times(statuses: Sequence[Json]) -> Iterator[datetime]:
    for container in statuses:
        terminated = (container.get("lastState") or {}).get("terminated") or {}
        if terminated.get("finishedAt"):
            yield parse_time(terminated["finishedAt"])


PODS = Printer(
    parse_columns("Name", "Ready", "Status", "Restarts", "Age", "+IP", "+Node", "+Nominated Node", "+Readiness Gates"),
    _print_pod,
)
