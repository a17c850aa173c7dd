"""Whether a pod may go to a node: selectors, affinity, taints, room. The sentences are the scheduler's own.

The rules are those of the scheduler's filter plugins (pkg/scheduler/framework/plugins); DaemonSets use the same ones.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction

from bot.demo.objects import Json, get_labels, get_name
from bot.demo.quantity import parse_quantity
from bot.demo.selectors import LabelSelector

_UNSCHEDULABLE: Json = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


@dataclass(frozen=True, slots=True)
class Capacity:
    """An amount of what nodes have: cores, bytes and places for pods."""

    cpu: Fraction = Fraction(0)
    memory: Fraction = Fraction(0)
    pods: int = 0

    def __add__(self, other: Capacity) -> Capacity:
        return Capacity(self.cpu + other.cpu, self.memory + other.memory, self.pods + other.pods)

    def __sub__(self, other: Capacity) -> Capacity:
        return Capacity(self.cpu - other.cpu, self.memory - other.memory, self.pods - other.pods)


def get_allocatable(node: Json) -> Capacity:
    amounts = node.get("status", {}).get("allocatable") or {}
    return Capacity(_get_amount(amounts, "cpu"), _get_amount(amounts, "memory"), int(_get_amount(amounts, "pods")))


def compute_pod_requests(pod: Json) -> Capacity:
    """Return what a pod asks for: the sum of its containers, or its largest init container if that is more."""
    together = _sum_requests(pod["spec"].get("containers") or ())
    init_requests = [_sum_requests([item]) for item in pod["spec"].get("initContainers") or ()]
    cpu = max([together.cpu, *(item.cpu for item in init_requests)])
    return Capacity(cpu, max([together.memory, *(item.memory for item in init_requests)]), 1)


def _sum_requests(containers: Sequence[Json]) -> Capacity:
    requests = [(item.get("resources") or {}).get("requests") or {} for item in containers]
    total = Capacity()
    for item in requests:
        total += Capacity(_get_amount(item, "cpu"), _get_amount(item, "memory"))
    return total


def _get_amount(amounts: Mapping[str, str], name: str) -> Fraction:
    return parse_quantity(str(amounts.get(name, "0")))


def explain_mismatch(pod: Json, node: Json) -> str | None:
    """Return why a pod can never run on a node as both are now (room aside), or None when it can."""
    if not _is_tolerated(pod, [_UNSCHEDULABLE]) and node["spec"].get("unschedulable"):
        return "node(s) were unschedulable"
    if not _is_selected(pod, node):
        return "node(s) didn't match Pod's node affinity/selector"
    for taint in node["spec"].get("taints") or ():
        if taint["effect"] in {"NoSchedule", "NoExecute"} and not _is_tolerated(pod, [taint]):
            return f"node(s) had untolerated taint {{{taint['key']}: {taint.get('value', '')}}}"
    return None


def list_shortages(requests: Capacity, free: Capacity) -> list[str]:
    """Return what a node has too little of."""
    short = {
        "Too many pods": requests.pods > free.pods,
        "Insufficient cpu": requests.cpu > max(free.cpu, Fraction(0)),
        "Insufficient memory": requests.memory > max(free.memory, Fraction(0)),
    }
    return [reason for reason, is_short in short.items() if is_short]


def _is_tolerated(pod: Json, taints: Sequence[Json]) -> bool:
    tolerations = pod["spec"].get("tolerations") or ()
    return all(any(tolerates(toleration, taint) for toleration in tolerations) for taint in taints)


def tolerates(toleration: Json, taint: Json) -> bool:
    """Whether a toleration of a pod covers a taint of a node."""
    if toleration.get("effect") and toleration["effect"] != taint["effect"]:
        return False
    if toleration.get("operator", "Equal") == "Exists":
        return toleration.get("key") in {None, "", taint["key"]}
    return (toleration.get("key"), toleration.get("value", "")) == (taint["key"], taint.get("value", ""))


def _is_selected(pod: Json, node: Json) -> bool:
    labels = get_labels(node)
    if not LabelSelector.from_labels(pod["spec"].get("nodeSelector") or {}).matches(labels):
        return False
    affinity = (pod["spec"].get("affinity") or {}).get("nodeAffinity") or {}
    required = affinity.get("requiredDuringSchedulingIgnoredDuringExecution")
    if not required:
        return True
    return any(_is_term_met(term, node) for term in required.get("nodeSelectorTerms") or ())


def _is_term_met(term: Json, node: Json) -> bool:
    fields = LabelSelector.from_object({"matchExpressions": term.get("matchFields")})
    labels = LabelSelector.from_object({"matchExpressions": term.get("matchExpressions")})
    return fields.matches({"metadata.name": get_name(node)}) and labels.matches(get_labels(node))
