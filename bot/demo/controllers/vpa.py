"""VerticalPodAutoscalers: what their target's containers should ask for. Recommendations only: no pod is changed.

As kubernetes/autoscaler's recommender: percentiles of the last day's use with a margin, within the allowed range.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import timedelta

from bot.demo.controllers.conditions import set_condition_in_place
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.loop import Key
from bot.demo.controllers.traffic import compute_load_level
from bot.demo.controllers.usage import Usage, compute_container_usage, list_running_containers
from bot.demo.kinds import KINDS
from bot.demo.objects import Json, get_name, get_namespace
from bot.demo.quantity import canonicalize_quantity, parse_quantity
from bot.demo.selectors import LabelSelector
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "verticalpodautoscalers.autoscaling.k8s.io"
_KINDS = {(kind.api_version, kind.kind): kind for kind in KINDS}
_MARGIN = 1.15  # --recommendation-margin-fraction
_MIN_USAGE = Usage(25, 250_000_000)  # --pod-recommendation-min-cpu-millicores, --pod-recommendation-min-memory-mb
_BOUNDS = {"lowerBound": 0.5, "target": 0.9, "upperBound": 0.95}


class RecommendationController:
    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._interval = max(4 * delays.autoscale, 5.0)  # a minute; a day of use changes slowly at any tempo

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _RESOURCE and event.type == "ADDED":
            yield get_namespace(event.object), get_name(event.object)

    def reconcile(self, key: Key) -> float | None:
        scaler = self._store.find(_RESOURCE, *key)
        if scaler is None:
            return None
        samples = self._sample_usage(self._list_target_pods(scaler))
        existing = (scaler.get("status") or {}).get("conditions") or ()
        if samples:
            updated = set_condition_in_place(existing, "RecommendationProvided", "True", self._store.now)
        else:
            message = "No pods match this VPA object"
            updated = set_condition_in_place(
                existing, "NoPodsMatched", "True", self._store.now, reason="NoPodsMatched", message=message
            )
        conditions = [{field: value for field, value in entry.items() if field != "lastProbeTime"} for entry in updated]
        status: Json = {
            "conditions": [entry for entry in conditions if not samples or entry["type"] != "NoPodsMatched"]
        }
        if samples:
            recommendations = [_build_recommendation(scaler, name, usages) for name, usages in samples.items()]
            status["recommendation"] = {"containerRecommendations": recommendations}
        self._store.update(_RESOURCE, {**scaler, "status": status}, subresource="status")
        return self._interval

    def _list_target_pods(self, scaler: Json) -> Sequence[Json]:
        ref = scaler["spec"]["targetRef"]
        kind = _KINDS.get((ref.get("apiVersion", ""), ref["kind"]))
        target = None if kind is None else self._store.find(kind.resource, get_namespace(scaler), ref["name"])
        if target is None or not target["spec"].get("selector"):
            return ()
        selector = LabelSelector.from_object(target["spec"]["selector"])
        return self._store.list("pods", get_namespace(scaler), selector=selector)

    def _sample_usage(self, pods: Iterable[Json]) -> Mapping[str, list[Usage]]:
        """Return what each container used in every hour of the last day."""
        samples: dict[str, list[Usage]] = {}
        for pod in pods:
            level = compute_load_level(self._store, pod)
            for spec in list_running_containers(pod):
                samples.setdefault(spec["name"], []).extend(
                    compute_container_usage(pod, spec, self._store.now - timedelta(hours=hours), level)
                    for hours in range(24)
                )
        return samples


def _build_recommendation(scaler: Json, name: str, usages: Sequence[Usage]) -> Json:
    policies = (scaler["spec"].get("resourcePolicy") or {}).get("containerPolicies") or ()
    policy: Json = next((entry for entry in policies if entry.get("containerName") in {name, "*"}), {})
    recommendation: Json = {"containerName": name}
    for bound, share in _BOUNDS.items():
        cpu = max(_MIN_USAGE.cpu, round(_compute_percentile([entry.cpu for entry in usages], share) * _MARGIN))
        memory = max(_MIN_USAGE.memory, round(_compute_percentile([entry.memory for entry in usages], share) * _MARGIN))
        uncapped = {"cpu": canonicalize_quantity(f"{cpu}m"), "memory": canonicalize_quantity(str(memory))}
        recommendation[bound] = {
            resource: _clamp_to_policy(policy, resource, amount) for resource, amount in uncapped.items()
        }
        if bound == "target":
            recommendation["uncappedTarget"] = uncapped
    return recommendation


def _compute_percentile(amounts: Sequence[int], share: float) -> int:
    return sorted(amounts)[int(share * (len(amounts) - 1))]


def _clamp_to_policy(policy: Json, resource: str, amount: str) -> str:
    raised = max(amount, str((policy.get("minAllowed") or {}).get(resource, amount)), key=parse_quantity)
    return min(raised, str((policy.get("maxAllowed") or {}).get(resource, raised)), key=parse_quantity)
