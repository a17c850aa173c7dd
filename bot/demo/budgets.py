"""PodDisruptionBudgets: how many evictions they allow, and their status.

The rules are those of pkg/controller/disruption and of the eviction subresource. Everything is counted from the pods
themselves at each question: the real server reads a status that may be behind them.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from bot.demo.controllers.conditions import find_condition
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.owners import get_controller_ref
from bot.demo.controllers.podstate import is_ready, is_terminating
from bot.demo.objects import Json, deep_copy, format_time, get_labels, get_name, get_namespace
from bot.demo.selectors import LabelSelector
from bot.demo.status import ApiError, StatusCause, TooManyRequests
from bot.demo.store import ObjectStore

BUDGETS = "poddisruptionbudgets.policy"
_SCALED = {"Deployment", "ReplicaSet", "ReplicationController", "StatefulSet"}


@dataclass(frozen=True, slots=True)
class Disruptions:
    """How many pods a budget covers, wants healthy and has healthy; ``problem`` is why it lets none go."""

    expected: int
    desired: int
    healthy: int
    problem: str = ""

    @property
    def allowed(self) -> int:
        return 0 if self.problem or not self.expected else max(0, self.healthy - self.desired)


def check_eviction(store: ObjectStore, pod: Json) -> None:
    """Raise TooManyRequests (429) when evicting the pod would break the budget that covers it.

    A pod that is not ready disrupts nothing, so it may go while there are enough others.
    """
    covering = [budget for budget in store.list(BUDGETS, get_namespace(pod)) if _covers_pod(budget, pod)]
    if not covering:
        return
    if len(covering) > 1:
        raise ApiError(
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."
        )
    counts, spec = count_disruptions(store, covering[0]), covering[0]["spec"]
    if not is_ready(pod) and (
        spec.get("unhealthyPodEvictionPolicy") == "AlwaysAllow" or counts.healthy >= counts.desired > 0
    ):
        return
    if counts.allowed:
        return
    message = f"The disruption budget {get_name(covering[0])} "
    if counts.problem:
        message += f"does not allow evicting pods currently because it failed sync: {counts.problem}"
    else:
        message += f"needs {counts.desired} healthy pods and has {counts.healthy} currently"
    refusal = "Cannot evict pod as it would violate the pod's disruption budget."
    raise TooManyRequests(refusal, causes=[StatusCause("", "DisruptionBudget", message)])


def _covers_pod(budget: Json, pod: Json) -> bool:
    selector = budget["spec"].get("selector")
    return selector is not None and LabelSelector.from_object(selector).matches(get_labels(pod))


def count_disruptions(store: ObjectStore, budget: Json) -> Disruptions:
    spec = budget["spec"]
    pods = _list_covered_pods(store, budget)
    healthy = sum(is_ready(pod) and not is_terminating(pod) for pod in pods)
    least, most = spec.get("minAvailable"), spec.get("maxUnavailable")
    if isinstance(least, int):
        return Disruptions(len(pods), least, healthy)
    try:
        expected = _count_expected_pods(store, pods)
    except LookupError as error:
        return Disruptions(0, 0, healthy, str(error.args[0]))
    desired = _resolve_count(least, expected) if most is None else max(0, expected - _resolve_count(most, expected))
    return Disruptions(expected, desired, healthy)


def _list_covered_pods(store: ObjectStore, budget: Json) -> Sequence[Json]:
    selector = budget["spec"].get("selector")
    if selector is None:
        return ()
    return store.list("pods", get_namespace(budget), selector=LabelSelector.from_object(selector))


def _count_expected_pods(store: ObjectStore, pods: Sequence[Json]) -> int:
    """Return how many pods their owners want together; raises LookupError for an owner without replicas."""
    replicas_by_owner: dict[str, int] = {}
    for pod in pods:
        owner = pod
        while (ref := get_controller_ref(owner)) is not None and (parent := store.find_by_uid(ref["uid"])) is not None:
            owner = parent
        if owner is pod:
            continue
        if owner["kind"] not in _SCALED:
            raise LookupError(f'found no controllers for pod "{get_name(pod)}"')
        replicas_by_owner[owner["metadata"]["uid"]] = owner["spec"].get("replicas", 1)
    return sum(replicas_by_owner.values())


def _resolve_count(value: int | str | None, total: int) -> int:
    """Return an int-or-percent as a count; percentages are rounded up, as the disruption controller does."""
    return -(-int(value.rstrip("%")) * total // 100) if isinstance(value, str) else value or 0


def refresh_status(store: ObjectStore, namespace: str) -> None:
    """Write what the budgets of a namespace allow into their status, as the disruption controller does."""
    for budget in store.list(BUDGETS, namespace):
        counts = count_disruptions(store, budget)
        generation = budget["metadata"].get("generation", 1)
        reason = "SyncFailed" if counts.problem else "SufficientPods" if counts.allowed else "InsufficientPods"
        condition_status = "True" if counts.allowed else "False"
        previous = find_condition((budget.get("status") or {}).get("conditions") or (), "DisruptionAllowed")
        transition_time = (
            previous["lastTransitionTime"]
            if previous is not None and previous["status"] == condition_status
            else format_time(store.now)
        )
        updated = deep_copy(budget)
        updated["status"] = {
            "conditions": [
                {
                    "type": "DisruptionAllowed",
                    "status": condition_status,
                    "observedGeneration": generation,
                    "lastTransitionTime": transition_time,
                    "reason": reason,
                    "message": counts.problem,
                }
            ],
            "disruptionsAllowed": counts.allowed,
            "currentHealthy": counts.healthy,
            "desiredHealthy": counts.desired,
            "expectedPods": counts.expected,
            "observedGeneration": generation,
        }
        store.update(BUDGETS, updated, subresource="status")
        if (budget.get("status") or {}).get("expectedPods") != 0 and not _list_covered_pods(store, budget):
            EventRecorder(store, "controllermanager").record(budget, "Normal", "NoPods", "No matching pods found")
