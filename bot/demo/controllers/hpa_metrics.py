"""How many replicas the metrics of a HorizontalPodAutoscaler ask for.

The rules and the sentences are those of pkg/controller/podautoscaler/replica_calculator.go. There is no custom metrics
API: metrics of pods, objects and external systems have no figures, as on a cluster without an adapter.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from math import ceil

from bot.demo.cells import format_selector
from bot.demo.controllers.conditions import get_condition
from bot.demo.controllers.podstate import get_phase, is_terminating
from bot.demo.controllers.usage import Usage
from bot.demo.objects import Json, get_name, parse_time
from bot.demo.quantity import format_bytes, parse_quantity

MeasureUsage = Callable[[Json], Mapping[str, Usage]]
"""What a pod's containers use, by name; empty when there are no figures."""

_CPU_INITIALIZATION_PERIOD = timedelta(minutes=5)  # --horizontal-pod-autoscaler-cpu-initialization-period
_INITIAL_READINESS_DELAY = timedelta(seconds=30)  # --horizontal-pod-autoscaler-initial-readiness-delay
_NO_CUSTOM_METRICS = (
    "unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io) registered"
)


class MetricUnavailable(Exception):
    """A metric gives no count. ``reason`` and the message are those of the condition and of the event."""

    def __init__(self, reason: str, message: str, part: str) -> None:
        super().__init__(message)
        self.reason = reason
        self.summary = f"failed to get {part}: {message}"


@dataclass(frozen=True, slots=True)
class Tolerances:
    """How far use may be below and above the target before the size changes: 0.1 is a tenth."""

    down: float = 0.1
    up: float = 0.1

    def contains(self, ratio: float) -> bool:
        return 1 - self.down <= ratio <= 1 + self.up


@dataclass(frozen=True, slots=True)
class ReplicaProposal:
    """The replicas that one metric asks for, its name in sentences, and its entry of ``currentMetrics``."""

    replicas: int
    name: str
    status: Json


@dataclass(frozen=True, slots=True)
class MetricInputs:
    """What the calculation looks at: the target's replicas and its pods, and how their use is measured."""

    namespace: str
    replicas: int
    pods: Sequence[Json]
    measure_usage: MeasureUsage
    window: timedelta
    now: datetime
    tolerances: Tolerances


def propose_replicas(metric: Json, inputs: MetricInputs) -> ReplicaProposal:
    """Return what a metric of the spec asks for; raises Unmeasured."""
    match metric["type"]:
        case "Resource":
            source = metric["resource"]
            return _propose_for_resource("resource", "Resource", source, "", inputs)
        case "ContainerResource":
            source = metric["containerResource"]
            return _propose_for_resource("containerResource", "ContainerResource", source, source["container"], inputs)
        case "External":
            source = metric["external"]["metric"]
            selector_text = format_selector(source["selector"]) if source.get("selector") else "nil"
            missing = f"the server could not find the requested resource (get {source['name']}.external.metrics.k8s.io)"
            location = f"unable to get external metric {inputs.namespace}/{source['name']}/{selector_text}"
            message = f"{location}: unable to fetch metrics from external metrics API: {missing}"
            value = f"{source['name']} external metric"
            raise MetricUnavailable("FailedGetExternalMetric", message, f"{value} value: failed to get {value}")
        case "Object":
            name, described = metric["object"]["metric"]["name"], metric["object"]["describedObject"]
            message = (
                f"unable to get metric {name}: "
                f"{described['kind']} on {inputs.namespace} {described['name']}/{_NO_CUSTOM_METRICS}"
            )
            raise MetricUnavailable(
                "FailedGetObjectMetric", message, f"object metric value: failed to get {name} object metric"
            )
        case _:
            message = f"unable to get metric {metric['pods']['metric']['name']}: {_NO_CUSTOM_METRICS}"
            raise MetricUnavailable("FailedGetPodsMetric", message, "pods metric value")


def _propose_for_resource(field: str, kind: str, source: Json, container: str, inputs: MetricInputs) -> ReplicaProposal:
    name, target = source["name"], source["target"]
    percent = target.get("averageUtilization")
    try:
        desired = percent if percent is not None else int(parse_quantity(target["averageValue"]) * 1000)
        replicas, used, average = _Calculation(name, container, desired, percent is not None, inputs).compute()
    except LookupError as missing:
        message = f"failed to get {name} {'usage' if percent is None else 'utilization'}: {missing.args[0]}"
        part = f"{container} container metric value" if container else f"{name} resource metric value"
        raise MetricUnavailable(f"FailedGet{kind}Metric", message, part) from None
    current: Json = {"averageValue": format_bytes(average) if name == "memory" else f"{average}m" if average else "0"}
    if percent is not None:
        current["averageUtilization"] = used
    status = {"name": name, **({"container": container} if container else {}), "current": current}
    by = "container resource" if container and percent is not None else "resource"
    description = f"{name} {by}" + ("" if percent is None else " utilization (percentage of request)")
    return ReplicaProposal(replicas, description, {"type": kind, field: status})


class _Calculation:
    """One resource of one target. Amounts are in thousandths, as the original counts them."""

    def __init__(self, name: str, container: str, target: int, is_percent: bool, inputs: MetricInputs) -> None:
        self._name = name
        self._container = container
        self._target = target
        self._is_percent = is_percent
        self._inputs = inputs
        self._requests: dict[str, int] = {}

    def compute(self) -> tuple[int, int, int]:
        """Return the replicas asked for, the use (in percent of the requests, if so asked) and the average use.

        Raises LookupError with the reason why there is none.
        """
        inputs = self._inputs
        used = {get_name(pod): amount for pod in inputs.pods if (amount := self._measure_pod(pod)) is not None}
        if not used:
            raise LookupError(
                f"unable to get metrics for resource {self._name}: no metrics returned from resource metrics API"
            )
        ready, unready, missing = self._group_pods(used)
        values = {name: used[name] for name in ready}
        if not values:
            raise LookupError("did not receive metrics for targeted pods (pods might be unready)")
        if self._is_percent:
            self._requests = {get_name(pod): self._sum_requests(pod) for pod in inputs.pods}
        ratio, percent, average = self._compute_ratio(values)
        if not (unready and ratio > 1) and not missing:
            if inputs.tolerances.contains(ratio):
                return inputs.replicas, percent, average
            return ceil(ratio * len(ready)), percent, average
        # Pods without figures count against the change: as busy when it goes down, as idle when it goes up.
        if ratio < 1:
            values |= {name: self._assume_busy_usage(name) for name in missing}
        elif ratio > 1:
            values |= dict.fromkeys((*missing, *unready), 0)
        adjusted_ratio, _, _ = self._compute_ratio(values)
        desired = ceil(adjusted_ratio * len(values))
        changes_direction = (ratio < 1 < adjusted_ratio) or (adjusted_ratio < 1 < ratio)
        if (
            inputs.tolerances.contains(adjusted_ratio)
            or changes_direction
            or (adjusted_ratio < 1 and desired > inputs.replicas)
            or (adjusted_ratio > 1 and desired < inputs.replicas)
        ):
            desired = inputs.replicas
        return desired, percent, average

    def _measure_pod(self, pod: Json) -> int | None:
        used = self._inputs.measure_usage(pod)
        if self._container:
            used = {name: usage for name, usage in used.items() if name == self._container}
        if not used:
            return None
        # A metrics server tells memory in whole Ki.
        return sum(usage.cpu if self._name == "cpu" else usage.memory // 1024 * 1024 * 1000 for usage in used.values())

    def _group_pods(self, used: Mapping[str, int]) -> tuple[list[str], list[str], list[str]]:
        """Return the names of the pods that count, of those not ready yet, and of those without figures."""
        ready, unready, missing = [], [], []
        for pod in self._inputs.pods:
            if is_terminating(pod) or get_phase(pod) == "Failed":
                continue
            if get_phase(pod) == "Pending":
                unready.append(get_name(pod))
            elif get_name(pod) not in used:
                missing.append(get_name(pod))
            elif self._name == "cpu" and self._is_unready(pod):
                unready.append(get_name(pod))
            else:
                ready.append(get_name(pod))
        return ready, unready, missing

    def _is_unready(self, pod: Json) -> bool:
        """Whether a pod's processor time says nothing yet: it starts, or it has never been ready."""
        ready_condition, started = get_condition(pod, "Ready"), pod["status"].get("startTime")
        if ready_condition is None or started is None:
            return True
        transition_time, begun = parse_time(ready_condition["lastTransitionTime"]), parse_time(started)
        if begun + _CPU_INITIALIZATION_PERIOD > self._inputs.now:
            return ready_condition["status"] == "False" or self._inputs.now < transition_time + self._inputs.window
        return ready_condition["status"] == "False" and begun + _INITIAL_READINESS_DELAY > transition_time

    def _sum_requests(self, pod: Json) -> int:
        sidecars = [
            container
            for container in pod["spec"].get("initContainers") or ()
            if container.get("restartPolicy") == "Always"
        ]
        total = 0
        for container in (*pod["spec"]["containers"], *sidecars):
            if self._container in {"", container["name"]}:
                requested = ((container.get("resources") or {}).get("requests") or {}).get(self._name)
                if requested is None:
                    location = f"container {container['name']} of Pod {get_name(pod)}"
                    raise LookupError(f"missing request for {self._name} in {location}")
                total += int(parse_quantity(requested) * 1000)
        return total

    def _compute_ratio(self, values: Mapping[str, int]) -> tuple[float, int, int]:
        """Return use by target, the use that was compared, and the average use."""
        total = sum(values.values())
        average = total // len(values)
        if not self._is_percent:
            return average / self._target, average, average
        requested = sum(self._requests[name] for name in values)
        if not requested:
            raise LookupError("no metrics returned matched known pods")
        percent = total * 100 // requested
        return percent / self._target, percent, average

    def _assume_busy_usage(self, name: str) -> int:
        return self._requests[name] * max(100, self._target) // 100 if self._is_percent else self._target
