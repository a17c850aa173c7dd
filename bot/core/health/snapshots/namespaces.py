"""What a namespace sets for its pods: its annotations, its quotas, its disruption budgets."""

from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction
from typing import ClassVar

from bot.core.health.snapshots.objects import ObjectSnapshot, conditions, identity, old_api
from bot.core.json_values import Json, mapping, number, text
from bot.core.objects.label_selectors import Requirement, requirements
from bot.core.objects.quantity import quantity
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class NamespaceSnapshot(ObjectSnapshot):
    """A namespace: nothing but its annotation is read."""

    kind: ClassVar[str] = "Namespace"


@dataclass(frozen=True, slots=True)
class Allowance:
    """One resource of a quota, as the cluster writes it; `share` is how much of it is used, 1 for all."""

    resource: str
    used: str
    hard: str
    share: Fraction


@dataclass(frozen=True, slots=True, kw_only=True)
class QuotaSnapshot(ObjectSnapshot):
    """A ResourceQuota without what it forbids altogether."""

    kind: ClassVar[str] = "ResourceQuota"

    allowances: tuple[Allowance, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class BudgetSnapshot(ObjectSnapshot):
    """A PodDisruptionBudget. `expected` pods exist, `healthy` of them are; `wanted` have to be."""

    kind: ClassVar[str] = "PodDisruptionBudget"

    selector: tuple[Requirement, ...]
    expected: int
    healthy: int
    wanted: int
    allowed: int
    conditions: tuple[Condition, ...]

    def selects(self, labels: Mapping[str, str]) -> bool:
        """Tell whether it protects pods with these labels."""
        return all(requirement.holds(labels) for requirement in self.selector)


def namespace_snapshot(manifest: Json) -> NamespaceSnapshot:
    """Return a Namespace of the API as a snapshot."""
    return NamespaceSnapshot(**identity(manifest))


def quota_snapshot(manifest: Json) -> QuotaSnapshot:
    """Return a ResourceQuota of the API as a snapshot."""
    used = mapping(manifest, "status.used")
    found = (_allowance(name, text(used.get(name)), text(hard)) for name, hard in _hard(manifest).items())
    return QuotaSnapshot(**identity(manifest), allowances=tuple(one for one in found if one is not None))


def budget_snapshot(manifest: Json) -> BudgetSnapshot:
    """Return a PodDisruptionBudget of the API as a snapshot."""
    return BudgetSnapshot(
        **identity(manifest),
        old_api=old_api(manifest),
        selector=requirements(mapping(manifest, "spec.selector")),
        expected=number(manifest, "status.expectedPods"),
        healthy=number(manifest, "status.currentHealthy"),
        wanted=number(manifest, "status.desiredHealthy"),
        allowed=number(manifest, "status.disruptionsAllowed"),
        conditions=conditions(manifest),
    )


def _hard(manifest: Json) -> Json:
    """Return the limits that the quota's controller has counted by."""
    return mapping(manifest, "status.hard")


def _allowance(name: str, used: str, hard: str) -> Allowance | None:
    try:
        limit, amount = quantity(hard), quantity(used or "0")
    except ValueError:
        return None
    return Allowance(name, used or "0", hard, amount / limit) if limit > 0 else None
