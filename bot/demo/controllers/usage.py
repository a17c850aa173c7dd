"""What pods and nodes use: figures that wander slowly, the same for the same pod at the same moment."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from hashlib import sha256

from bot.demo.controllers.behaviour import find_behaviour
from bot.demo.controllers.podstate import get_phase
from bot.demo.objects import Json, get_name
from bot.demo.quantity import parse_quantity

_MI = 1024 * 1024


@dataclass(frozen=True, slots=True)
class Usage:
    """CPU in thousandths of a core, memory in bytes."""

    cpu: int = 0
    memory: int = 0

    def __add__(self, other: Usage) -> Usage:
        return Usage(self.cpu + other.cpu, self.memory + other.memory)


@dataclass(frozen=True, slots=True)
class UsageRange:
    """A share of what a container asks for: the middle, and how far it wanders from there."""

    middle: float
    amplitude: float


@dataclass(frozen=True, slots=True)
class LoadLevel:
    """How much a pod's containers use of what they ask for."""

    cpu: UsageRange = UsageRange(0.425, 0.175)
    memory: UsageRange = UsageRange(0.6, 0.15)


def compute_container_usage(pod: Json, spec: Json, now: datetime, level: LoadLevel) -> Usage:
    """Return what one container uses. A busy one uses twice as much processor time as others, an idle one a tenth."""
    requests = get_requests(spec)
    seed = f"{pod['metadata']['uid']}/{spec['name']}"
    cpu = requests.cpu * _compute_share(level.cpu, f"{seed}/cpu", now, 420.0) * find_behaviour(spec["image"]).cpu_factor
    memory = requests.memory * _compute_share(level.memory, f"{seed}/memory", now, 2700.0)
    return Usage(max(1, round(cpu)), round(memory))


def get_requests(spec: Json) -> Usage:
    """Return what a container asks for, or a small amount where it asks for nothing."""
    requests = (spec.get("resources") or {}).get("requests") or {}
    cpu, memory = (parse_quantity(str(requests.get(name, "0"))) for name in ("cpu", "memory"))
    return Usage(round(cpu * 1000) or 50, round(memory) or 64 * _MI)


def list_running_containers(pod: Json) -> list[Json]:
    """Return the specs of a pod's containers that run now: only these are measured."""
    if get_phase(pod) != "Running":
        return []
    live = {
        status["name"]
        for status in pod["status"].get("containerStatuses") or ()
        if "running" in status.get("state", {})
    }
    return [spec for spec in pod["spec"]["containers"] if spec["name"] in live]


class Measurements:
    """What a metrics server would have measured.

    ``pods`` gives the cluster's pods, for the nodes' sums; ``level`` says how busy a pod is.
    """

    def __init__(
        self,
        clock: Callable[[], datetime],
        pods: Callable[[], Sequence[Json]],
        level: Callable[[Json], LoadLevel] = lambda _: LoadLevel(),
    ) -> None:
        self._clock = clock
        self._pods = pods
        self._level = level

    def measure_pod(self, pod: Json) -> Mapping[str, Usage]:
        """Return the usage by container name; empty when nothing runs."""
        live = list_running_containers(pod)
        level = self._level(pod) if live else LoadLevel()
        return {spec["name"]: compute_container_usage(pod, spec, self._clock(), level) for spec in live}

    def measure_node(self, node: Json) -> Usage:
        """Return what a node's pods use together, and what the system itself takes."""
        total = Usage(150, 600 * _MI)
        for pod in self._pods():
            if pod["spec"].get("nodeName") == get_name(node):
                total = sum(self.measure_pod(pod).values(), total)
        return total


def _compute_share(usage_range: UsageRange, seed: str, now: datetime, period: float) -> float:
    return usage_range.middle + usage_range.amplitude * _compute_wave(seed, now, period)


def _compute_wave(seed: str, now: datetime, period: float) -> float:
    """Return a number between -1 and 1 that moves smoothly with time: two waves that never quite repeat."""
    digest = sha256(seed.encode()).digest()
    first, second = digest[0] / 255 * math.tau, digest[1] / 255 * math.tau
    angle = now.timestamp() / period * math.tau
    return 0.6 * math.sin(angle + first) + 0.4 * math.sin(angle * 0.381966 + second)
