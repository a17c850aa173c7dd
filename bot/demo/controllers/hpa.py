"""HorizontalPodAutoscalers: they set a target's replicas by what its pods use.

A re-wording of pkg/controller/podautoscaler/horizontal.go: the conditions and events are the original's, word for word.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from bot.demo.cells import format_selector
from bot.demo.controllers.conditions import Conditions, set_condition_in_place
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.hpa_limits import ScalingHistory, limit_replicas
from bot.demo.controllers.hpa_metrics import (
    MetricInputs,
    MetricUnavailable,
    ReplicaProposal,
    Tolerances,
    propose_replicas,
)
from bot.demo.controllers.loop import Key
from bot.demo.controllers.traffic import compute_load_level
from bot.demo.controllers.usage import LoadLevel, Usage, compute_container_usage, list_running_containers
from bot.demo.field_sets import FieldManager
from bot.demo.kinds import KINDS
from bot.demo.objects import Json, format_time, get_labels, get_name, get_namespace
from bot.demo.ownership import record_update
from bot.demo.quantity import parse_quantity
from bot.demo.selectors import LabelSelector
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "horizontalpodautoscalers.autoscaling"
_SERVED_KINDS = {(kind.group, kind.kind) for kind in KINDS}
_SCALED = {(kind.group, kind.kind): kind for kind in KINDS if "scale" in kind.subresources}
_WATCHED = {_RESOURCE, "pods", *(kind.resource for kind in _SCALED.values())}
_IDLE = timedelta(seconds=2)  # the shortest time between two looks at a namespace in which nothing has changed


class AutoscalerController:
    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._events = EventRecorder(store, "horizontal-pod-autoscaler")
        self._histories: dict[Key, ScalingHistory] = {}
        self._checked_at: dict[str, dict[str, datetime]] = {}  # by namespace and name, since the namespace last changed

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource in _WATCHED:
            self._checked_at.pop(get_namespace(event.object), None)
        if event.resource == _RESOURCE and event.type == "ADDED":
            yield get_namespace(event.object), get_name(event.object)

    def reconcile(self, key: Key) -> float | None:
        """Look every now and then, as the real one does: not at once when the target changes."""
        scaler = self._store.find(_RESOURCE, *key)
        if scaler is None:
            self._histories.pop(key, None)
            return None
        namespace, name = key
        checked_at = self._checked_at.setdefault(namespace, {})
        if name in checked_at and self._store.now - checked_at[name] < _IDLE:
            return self._delays.autoscale
        checked_at[name] = self._store.now
        target = self._find_target(scaler)
        if isinstance(target, str):
            message = f"the HPA controller was unable to get the target's current scale: {target}"
            self._events.record(scaler, "Warning", "FailedGetScale", target)
            self._write_status(self._set_condition(scaler, "AbleToScale", False, "FailedGetScale", message))
        else:
            self._scale_target(key, scaler, target)
        return self._delays.autoscale

    def _find_target(self, scaler: Json) -> Json | str:
        """Return the target, or why there is none."""
        ref = scaler["spec"]["scaleTargetRef"]
        group = ref.get("apiVersion", "").rpartition("/")[0]
        kind = _SCALED.get((group, ref["kind"]))
        if kind is None and (group, ref["kind"]) in _SERVED_KINDS:
            return "the server could not find the requested resource"  # it has no scale
        if kind is None:
            return f'no matches for kind "{ref["kind"]}" in group "{group}"'
        target = self._store.find(kind.resource, get_namespace(scaler), ref["name"])
        return target if target is not None else f'{kind.resource} "{ref["name"]}" not found'

    # -- one sync ------------------------------------------------------------------------------------------------------

    def _scale_target(self, key: Key, scaler: Json, target: Json) -> None:
        spec, current = scaler["spec"], target["spec"].get("replicas", 1)
        history = self._histories.setdefault(key, ScalingHistory())
        history.record_current_size(self._store.now, current)
        got = "the HPA controller was able to get the target's current scale"
        scaler = self._set_condition(scaler, "AbleToScale", True, "SucceededGetScale", got)
        least, most = spec.get("minReplicas", 1), spec["maxReplicas"]
        metrics: Sequence[Json] = ()
        if current == 0:
            message = "scaling is disabled since the replica count of the target is zero"
            scaler = self._set_condition(scaler, "ScalingActive", False, "ScalingDisabled", message)
            self._write_status(scaler, current=0, desired=0)
            return
        if current > most:
            desired, reason = most, "Current number of replicas above Spec.MaxReplicas"
        elif current < least:
            desired, reason = least, "Current number of replicas below Spec.MinReplicas"
        else:
            scaler, proposal, metrics = self._measure_metrics(scaler, target, current)
            if proposal is None:
                self._write_status(
                    scaler, current=current, desired=scaler["status"].get("desiredReplicas", 0), metrics=metrics
                )
                return
            allowed = limit_replicas(spec, history, current, proposal.replicas, self._store.now)
            scaler = self._set_condition(scaler, "AbleToScale", True, *allowed.able)
            scaler = self._set_condition(scaler, "ScalingLimited", allowed.is_limited, *allowed.limit)
            above = f"{proposal.name} above target"
            desired, reason = allowed.replicas, above if proposal.replicas > current else "All metrics below target"
        history.record_decision(self._store.now, current, desired)
        if desired != current:
            self._write_replicas(target, desired)
            self._events.record(scaler, "Normal", "SuccessfulRescale", f"New size: {desired}; reason: {reason}")
            done = f"the HPA controller was able to update the target scale to {desired}"
            scaler = self._set_condition(scaler, "AbleToScale", True, "SucceededRescale", done)
        self._write_status(scaler, current=current, desired=desired, metrics=metrics, scaled=desired != current)

    def _write_replicas(self, target: Json, desired: int) -> None:
        """Write the replicas as the real controller does, through the scale: managedFields tell who it was."""
        kind = _SCALED[target["apiVersion"].rpartition("/")[0], target["kind"]]
        manager = FieldManager(
            "kube-controller-manager", "Update", kind.api_version, "scale", format_time(self._store.now)
        )
        changed = {**target, "spec": {**target["spec"], "replicas": desired}}
        self._store.update(kind.resource, record_update(kind.kind, target, changed, manager))

    def _measure_metrics(
        self, scaler: Json, target: Json, replicas: int
    ) -> tuple[Json, ReplicaProposal | None, list[Json]]:
        """Return the largest size that a metric asks for (None: no answer) and what all of them measured."""
        selector = LabelSelector.from_object(target["spec"]["selector"])
        pods = self._store.list("pods", get_namespace(target), selector=selector)
        if competitors := self._find_competing_scalers(scaler, pods):
            selector_description = format_selector(target["spec"]["selector"])
            ambiguity_message = (
                f"pods by selector {selector_description} are controlled by multiple HPAs: [{competitors}]"
            )
            self._events.record(scaler, "Warning", "AmbiguousSelector", ambiguity_message)
            self._record_failure(scaler, ambiguity_message)
            return self._set_condition(scaler, "ScalingActive", False, "AmbiguousSelector", ambiguity_message), None, []
        now = self._store.now
        window = timedelta(seconds=self._delays.autoscale)
        inputs = MetricInputs(
            get_namespace(target),
            replicas,
            pods,
            self._measure_usage,
            window,
            now,
            _parse_tolerances(scaler["spec"].get("behavior") or {}),
        )
        metrics, proposals, failures = [], [], []
        for metric in scaler["spec"]["metrics"]:
            try:
                metric_proposal = propose_replicas(metric, inputs)
            except MetricUnavailable as unmeasured:
                self._events.record(scaler, "Warning", unmeasured.reason, str(unmeasured))
                failures.append(unmeasured)
                metrics.append({"type": ""})  # as the original leaves it: the places of the metrics stay the same
            else:
                proposals.append(metric_proposal)
                metrics.append(metric_proposal.status)
        best = max(proposals, key=lambda replica_proposal: replica_proposal.replicas, default=None)
        if failures and (best is None or best.replicas < replicas):
            count = f"invalid metrics ({len(failures)} invalid out of {len(metrics)})"
            self._record_failure(scaler, f"{count}, first error is: {failures[0].summary}")
            message = f"the HPA was unable to compute the replica count: {failures[0]}"
            return self._set_condition(scaler, "ScalingActive", False, failures[0].reason, message), None, metrics
        name = best.name if best is not None else ""
        valid = f"the HPA was able to successfully calculate a replica count from {name}"
        return self._set_condition(scaler, "ScalingActive", True, "ValidMetricFound", valid), best, metrics

    def _record_failure(self, scaler: Json, message: str) -> None:
        self._events.record(scaler, "Warning", "FailedComputeMetricsReplicas", message)

    def _measure_usage(self, pod: Json) -> dict[str, Usage]:
        live, now = list_running_containers(pod), self._store.now
        level = compute_load_level(self._store, pod) if live else LoadLevel()
        return {spec["name"]: compute_container_usage(pod, spec, now, level) for spec in live}

    def _find_competing_scalers(self, scaler: Json, pods: Sequence[Json]) -> str:
        """Return the autoscalers that scale these pods, if there are several."""
        names = []
        for other in self._store.list(_RESOURCE, get_namespace(scaler)):
            target = self._find_target(other)
            if not isinstance(target, str):
                selector = LabelSelector.from_object(target["spec"]["selector"])
                if any(selector.matches(get_labels(pod)) for pod in pods):
                    names.append(f"{get_namespace(other)}/{get_name(other)}")
        return " ".join(names) if len(names) > 1 else ""

    # -- status --------------------------------------------------------------------------------------------------------

    def _set_condition(self, scaler: Json, kind: str, is_true: bool, reason: str, message: str) -> Json:
        """Return the autoscaler with a condition set."""
        status = scaler.get("status") or {}
        existing: Conditions = status.get("conditions") or ()
        fresh = set_condition_in_place(
            existing, kind, "True" if is_true else "False", self._store.now, reason=reason, message=message
        )
        conditions = [{key: value for key, value in entry.items() if key != "lastProbeTime"} for entry in fresh]
        return {**scaler, "status": {**status, "conditions": conditions}}

    def _write_status(
        self,
        scaler: Json,
        *,
        current: int | None = None,
        desired: int = 0,
        metrics: Sequence[Json] = (),
        scaled: bool = False,
    ) -> None:
        """Store the status; without ``current`` only the conditions are new."""
        status = scaler["status"]
        if current is not None:
            last = format_time(self._store.now) if scaled else status.get("lastScaleTime")
            optional_fields = {"currentReplicas": current, "lastScaleTime": last}
            status = {
                "conditions": status["conditions"],
                **{key: value for key, value in optional_fields.items() if value},
            }
            status |= {"desiredReplicas": desired, "currentMetrics": list(metrics) or None}
        status = {"desiredReplicas": 0, "currentMetrics": None, **status}
        self._store.update(_RESOURCE, {**scaler, "status": status}, subresource="status")


def _parse_tolerances(behaviour: Json) -> Tolerances:
    down, up = (
        float(parse_quantity((behaviour.get(direction) or {}).get("tolerance", "0.1")))
        for direction in ("scaleDown", "scaleUp")
    )
    return Tolerances(down, up)
