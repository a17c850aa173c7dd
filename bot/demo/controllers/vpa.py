"""VerticalPodAutoscalers: what their target's containers should ask for. Recommendations only: no pod is changed.

As kubernetes/autoscaler's recommender: percentiles of the last day's use with a margin, within the allowed range.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import timedelta

from bot.demo.controllers.conditions import turned
from bot.demo.controllers.loop import Key
from bot.demo.controllers.tempo import Tempo
from bot.demo.controllers.traffic import level_of
from bot.demo.controllers.usage import Usage, container_usage, running
from bot.demo.kinds import KINDS
from bot.demo.objects import Json, name_of, namespace_of
from bot.demo.quantity import canonical, value_of
from bot.demo.selectors import LabelSelector
from bot.demo.store import Event, Store

_OWN = "verticalpodautoscalers.autoscaling.k8s.io"
_KINDS = {(kind.api_version, kind.kind): kind for kind in KINDS}
_MARGIN = 1.15  # --recommendation-margin-fraction
_LEAST = Usage(25, 250_000_000)  # --pod-recommendation-min-cpu-millicores, --pod-recommendation-min-memory-mb
_BOUNDS = {"lowerBound": 0.5, "target": 0.9, "upperBound": 0.95}


class RecommendationController:
    def __init__(self, store: Store, tempo: Tempo) -> None:
        self._store = store
        self._every = max(4 * tempo.autoscale, 5.0)  # a minute; a day of use changes slowly at any tempo

    def concerns(self, event: Event) -> Iterable[Key]:
        if event.resource == _OWN and event.type == "ADDED":
            yield namespace_of(event.object), name_of(event.object)

    def reconcile(self, key: Key) -> float | None:
        scaler = self._store.find(_OWN, *key)
        if scaler is None:
            return None
        samples = self._samples(self._pods(scaler))
        known = (scaler.get("status") or {}).get("conditions") or ()
        if samples:
            fresh = turned(known, "RecommendationProvided", "True", self._store.now)
        else:
            why = "No pods match this VPA object"
            fresh = turned(known, "NoPodsMatched", "True", self._store.now, reason="NoPodsMatched", message=why)
        conditions = [{field: value for field, value in one.items() if field != "lastProbeTime"} for one in fresh]
        status: Json = {"conditions": [one for one in conditions if not samples or one["type"] != "NoPodsMatched"]}
        if samples:
            listed = [_recommendation(scaler, name, uses) for name, uses in samples.items()]
            status["recommendation"] = {"containerRecommendations": listed}
        self._store.update(_OWN, {**scaler, "status": status}, subresource="status")
        return self._every

    def _pods(self, scaler: Json) -> Sequence[Json]:
        ref = scaler["spec"]["targetRef"]
        kind = _KINDS.get((ref.get("apiVersion", ""), ref["kind"]))
        target = None if kind is None else self._store.find(kind.resource, namespace_of(scaler), ref["name"])
        if target is None or not target["spec"].get("selector"):
            return ()
        selector = LabelSelector.from_object(target["spec"]["selector"])
        return self._store.list("pods", namespace_of(scaler), selector=selector)

    def _samples(self, pods: Iterable[Json]) -> Mapping[str, list[Usage]]:
        """Return what each container used in every hour of the last day."""
        found: dict[str, list[Usage]] = {}
        for pod in pods:
            level = level_of(self._store, pod)
            for spec in running(pod):
                found.setdefault(spec["name"], []).extend(
                    container_usage(pod, spec, self._store.now - timedelta(hours=hours), level) for hours in range(24)
                )
        return found


def _recommendation(scaler: Json, name: str, uses: Sequence[Usage]) -> Json:
    policies = (scaler["spec"].get("resourcePolicy") or {}).get("containerPolicies") or ()
    policy: Json = next((one for one in policies if one.get("containerName") in {name, "*"}), {})
    found: Json = {"containerName": name}
    for bound, share in _BOUNDS.items():
        cpu = max(_LEAST.cpu, round(_percentile([one.cpu for one in uses], share) * _MARGIN))
        memory = max(_LEAST.memory, round(_percentile([one.memory for one in uses], share) * _MARGIN))
        wanted = {"cpu": canonical(f"{cpu}m"), "memory": canonical(str(memory))}
        found[bound] = {resource: _allowed(policy, resource, amount) for resource, amount in wanted.items()}
        if bound == "target":
            found["uncappedTarget"] = wanted
    return found


def _percentile(amounts: Sequence[int], share: float) -> int:
    return sorted(amounts)[int(share * (len(amounts) - 1))]


def _allowed(policy: Json, resource: str, amount: str) -> str:
    raised = max(amount, str((policy.get("minAllowed") or {}).get(resource, amount)), key=value_of)
    return min(raised, str((policy.get("maxAllowed") or {}).get(resource, raised)), key=value_of)
