"""HorizontalPodAutoscalers: they set a target's replicas by what its pods use.

A re-wording of pkg/controller/podautoscaler/horizontal.go: the conditions and events are the original's, word for word.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from bot.demo.cells import selector as selector_text
from bot.demo.controllers.conditions import Conditions, turned
from bot.demo.controllers.events import Recorder
from bot.demo.controllers.hpa_limits import Past, limit
from bot.demo.controllers.hpa_metrics import Proposal, Sight, Tolerances, Unmeasured, propose
from bot.demo.controllers.loop import Key
from bot.demo.controllers.tempo import Tempo
from bot.demo.controllers.traffic import level_of
from bot.demo.controllers.usage import Level, Usage, container_usage, running
from bot.demo.field_sets import Manager
from bot.demo.kinds import KINDS
from bot.demo.objects import Json, labels_of, name_of, namespace_of, stamp
from bot.demo.ownership import record_update
from bot.demo.quantity import value_of
from bot.demo.selectors import LabelSelector
from bot.demo.store import Event, Store

_OWN = "horizontalpodautoscalers.autoscaling"
_KNOWN = {(kind.group, kind.kind) for kind in KINDS}
_SCALED = {(kind.group, kind.kind): kind for kind in KINDS if "scale" in kind.subresources}
_WATCHED = {_OWN, "pods", *(kind.resource for kind in _SCALED.values())}
_IDLE = timedelta(seconds=2)  # the shortest time between two looks at a namespace in which nothing has changed


class AutoscalerController:
    def __init__(self, store: Store, tempo: Tempo) -> None:
        self._store = store
        self._tempo = tempo
        self._events = Recorder(store, "horizontal-pod-autoscaler")
        self._pasts: dict[Key, Past] = {}
        self._looked: dict[str, dict[str, datetime]] = {}  # by namespace and name, since the namespace last changed

    def concerns(self, event: Event) -> Iterable[Key]:
        if event.resource in _WATCHED:
            self._looked.pop(namespace_of(event.object), None)
        if event.resource == _OWN and event.type == "ADDED":
            yield namespace_of(event.object), name_of(event.object)

    def reconcile(self, key: Key) -> float | None:
        """Look every now and then, as the real one does: not at once when the target changes."""
        scaler = self._store.find(_OWN, *key)
        if scaler is None:
            self._pasts.pop(key, None)
            return None
        namespace, name = key
        looked = self._looked.setdefault(namespace, {})
        if name in looked and self._store.now - looked[name] < _IDLE:
            return self._tempo.autoscale
        looked[name] = self._store.now
        target = self._target(scaler)
        if isinstance(target, str):
            why = f"the HPA controller was unable to get the target's current scale: {target}"
            self._events.tell(scaler, "Warning", "FailedGetScale", target)
            self._write(self._set(scaler, "AbleToScale", False, "FailedGetScale", why))
        else:
            self._scale(key, scaler, target)
        return self._tempo.autoscale

    def _target(self, scaler: Json) -> Json | str:
        """Return the target, or why there is none."""
        ref = scaler["spec"]["scaleTargetRef"]
        group = ref.get("apiVersion", "").rpartition("/")[0]
        kind = _SCALED.get((group, ref["kind"]))
        if kind is None and (group, ref["kind"]) in _KNOWN:
            return "the server could not find the requested resource"  # it has no scale
        if kind is None:
            return f'no matches for kind "{ref["kind"]}" in group "{group}"'
        found = self._store.find(kind.resource, namespace_of(scaler), ref["name"])
        return found if found is not None else f'{kind.resource} "{ref["name"]}" not found'

    # -- one look ------------------------------------------------------------------------------------------------------

    def _scale(self, key: Key, scaler: Json, target: Json) -> None:
        spec, now = scaler["spec"], target["spec"].get("replicas", 1)
        past = self._pasts.setdefault(key, Past())
        past.begin(self._store.now, now)
        got = "the HPA controller was able to get the target's current scale"
        scaler = self._set(scaler, "AbleToScale", True, "SucceededGetScale", got)
        least, most = spec.get("minReplicas", 1), spec["maxReplicas"]
        metrics: Sequence[Json] = ()
        if now == 0:
            why = "scaling is disabled since the replica count of the target is zero"
            scaler = self._set(scaler, "ScalingActive", False, "ScalingDisabled", why)
            self._write(scaler, current=0, desired=0)
            return
        if now > most:
            wanted, reason = most, "Current number of replicas above Spec.MaxReplicas"
        elif now < least:
            wanted, reason = least, "Current number of replicas below Spec.MinReplicas"
        else:
            scaler, proposal, metrics = self._measure(scaler, target, now)
            if proposal is None:
                self._write(scaler, current=now, desired=scaler["status"].get("desiredReplicas", 0), metrics=metrics)
                return
            allowed = limit(spec, past, now, proposal.replicas, self._store.now)
            scaler = self._set(scaler, "AbleToScale", True, *allowed.able)
            scaler = self._set(scaler, "ScalingLimited", allowed.is_limited, *allowed.limit)
            above = f"{proposal.name} above target"
            wanted, reason = allowed.replicas, above if proposal.replicas > now else "All metrics below target"
        past.decided(self._store.now, now, wanted)
        if wanted != now:
            self._resize(target, wanted)
            self._events.tell(scaler, "Normal", "SuccessfulRescale", f"New size: {wanted}; reason: {reason}")
            done = f"the HPA controller was able to update the target scale to {wanted}"
            scaler = self._set(scaler, "AbleToScale", True, "SucceededRescale", done)
        self._write(scaler, current=now, desired=wanted, metrics=metrics, scaled=wanted != now)

    def _resize(self, target: Json, wanted: int) -> None:
        """Write the replicas as the real controller does, through the scale: managedFields tell who it was."""
        kind = _SCALED[target["apiVersion"].rpartition("/")[0], target["kind"]]
        by = Manager("kube-controller-manager", "Update", kind.api_version, "scale", stamp(self._store.now))
        changed = {**target, "spec": {**target["spec"], "replicas": wanted}}
        self._store.update(kind.resource, record_update(kind.kind, target, changed, by))

    def _measure(self, scaler: Json, target: Json, replicas: int) -> tuple[Json, Proposal | None, list[Json]]:
        """Return the largest size that a metric asks for (None: no answer) and what all of them measured."""
        selector = LabelSelector.from_object(target["spec"]["selector"])
        pods = self._store.list("pods", namespace_of(target), selector=selector)
        if rivals := self._rivals(scaler, pods):
            chosen = selector_text(target["spec"]["selector"])
            told = f"pods by selector {chosen} are controlled by multiple HPAs: [{rivals}]"
            self._events.tell(scaler, "Warning", "AmbiguousSelector", told)
            self._fail(scaler, told)
            return self._set(scaler, "ScalingActive", False, "AmbiguousSelector", told), None, []
        now = self._store.now
        window = timedelta(seconds=self._tempo.autoscale)
        seen = Sight(
            namespace_of(target),
            replicas,
            pods,
            self._use,
            window,
            now,
            _tolerances(scaler["spec"].get("behavior") or {}),
        )
        metrics, proposals, failures = [], [], []
        for metric in scaler["spec"]["metrics"]:
            try:
                found = propose(metric, seen)
            except Unmeasured as unmeasured:
                self._events.tell(scaler, "Warning", unmeasured.reason, str(unmeasured))
                failures.append(unmeasured)
                metrics.append({"type": ""})  # as the original leaves it: the places of the metrics stay the same
            else:
                proposals.append(found)
                metrics.append(found.status)
        best = max(proposals, key=lambda one: one.replicas, default=None)
        if failures and (best is None or best.replicas < replicas):
            count = f"invalid metrics ({len(failures)} invalid out of {len(metrics)})"
            self._fail(scaler, f"{count}, first error is: {failures[0].summary}")
            why = f"the HPA was unable to compute the replica count: {failures[0]}"
            return self._set(scaler, "ScalingActive", False, failures[0].reason, why), None, metrics
        name = best.name if best is not None else ""
        valid = f"the HPA was able to successfully calculate a replica count from {name}"
        return self._set(scaler, "ScalingActive", True, "ValidMetricFound", valid), best, metrics

    def _fail(self, scaler: Json, why: str) -> None:
        self._events.tell(scaler, "Warning", "FailedComputeMetricsReplicas", why)

    def _use(self, pod: Json) -> dict[str, Usage]:
        live, now = running(pod), self._store.now
        level = level_of(self._store, pod) if live else Level()
        return {spec["name"]: container_usage(pod, spec, now, level) for spec in live}

    def _rivals(self, scaler: Json, pods: Sequence[Json]) -> str:
        """Return the autoscalers that scale these pods, if there are several."""
        found = []
        for one in self._store.list(_OWN, namespace_of(scaler)):
            target = self._target(one)
            if not isinstance(target, str):
                selector = LabelSelector.from_object(target["spec"]["selector"])
                if any(selector.matches(labels_of(pod)) for pod in pods):
                    found.append(f"{namespace_of(one)}/{name_of(one)}")
        return " ".join(found) if len(found) > 1 else ""

    # -- status --------------------------------------------------------------------------------------------------------

    def _set(self, scaler: Json, kind: str, holds: bool, reason: str, message: str) -> Json:
        """Return the autoscaler with a condition set."""
        status = scaler.get("status") or {}
        known: Conditions = status.get("conditions") or ()
        fresh = turned(known, kind, "True" if holds else "False", self._store.now, reason=reason, message=message)
        conditions = [{key: value for key, value in one.items() if key != "lastProbeTime"} for one in fresh]
        return {**scaler, "status": {**status, "conditions": conditions}}

    def _write(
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
            last = stamp(self._store.now) if scaled else status.get("lastScaleTime")
            told = {"currentReplicas": current, "lastScaleTime": last}
            status = {"conditions": status["conditions"], **{key: value for key, value in told.items() if value}}
            status |= {"desiredReplicas": desired, "currentMetrics": list(metrics) or None}
        status = {"desiredReplicas": 0, "currentMetrics": None, **status}
        self._store.update(_OWN, {**scaler, "status": status}, subresource="status")


def _tolerances(behaviour: Json) -> Tolerances:
    down, up = (float(value_of((behaviour.get(way) or {}).get("tolerance", "0.1"))) for way in ("scaleDown", "scaleUp"))
    return Tolerances(down, up)
