"""What a namespace sets for its pods: its annotations, its quotas, its disruption budgets."""

from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction
from typing import ClassVar

from bot.core.health.snapshots.objects import ObjectSnapshot, find_deprecated_api, parse_common_fields, parse_conditions
from bot.core.json_values import Json, get_int, get_mapping, get_text
from bot.core.objects.label_selectors import Requirement, parse_requirements
from bot.core.objects.quantity import parse_quantity
from bot.core.workload import Condition


@dataclass(frozen=True, slots=True, kw_only=True)
class NamespaceSnapshot(ObjectSnapshot):
    """A namespace: nothing but its annotation and its deletion is read."""

    kind: ClassVar[str] = "Namespace"


@dataclass(frozen=True, slots=True)
class QuotaUsage:
    """One resource of a quota, as the cluster writes it; `share` is how much of it is used, 1 for all.

    What is in use although the quota forbids it has a share above 1.
    """

    resource: str
    used: str
    hard: str
    share: Fraction


@dataclass(frozen=True, slots=True, kw_only=True)
class QuotaSnapshot(ObjectSnapshot):
    """A ResourceQuota without what it forbids and nothing uses."""

    kind: ClassVar[str] = "ResourceQuota"

    usages: tuple[QuotaUsage, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class BudgetSnapshot(ObjectSnapshot):
    """A PodDisruptionBudget. `expected` pods exist, `healthy` of them are; `desired_healthy` have to be."""

    kind: ClassVar[str] = "PodDisruptionBudget"

    selector: tuple[Requirement, ...]
    expected: int
    healthy: int
    desired_healthy: int
    disruptions_allowed: int
    conditions: tuple[Condition, ...]

    def selects(self, labels: Mapping[str, str]) -> bool:
        """Tell whether it protects pods with these labels."""
        return all(requirement.matches(labels) for requirement in self.selector)


def parse_namespace_snapshot(manifest: Json) -> NamespaceSnapshot:
    """Return a Namespace of the API as a snapshot."""
    return NamespaceSnapshot(**parse_common_fields(manifest))


def parse_quota_snapshot(manifest: Json) -> QuotaSnapshot:
    """Return a ResourceQuota of the API as a snapshot."""
    used = get_mapping(manifest, "status.used")
    usages = (
        _parse_quota_usage(name, get_text(used.get(name)), get_text(hard))
        for name, hard in _get_hard_limits(manifest).items()
    )
    return QuotaSnapshot(**parse_common_fields(manifest), usages=tuple(usage for usage in usages if usage is not None))


def parse_budget_snapshot(manifest: Json) -> BudgetSnapshot:
    """Return a PodDisruptionBudget of the API as a snapshot."""
    return BudgetSnapshot(
        **parse_common_fields(manifest),
        deprecated_api=find_deprecated_api(manifest),
        selector=parse_requirements(get_mapping(manifest, "spec.selector")),
        expected=get_int(manifest, "status.expectedPods"),
        healthy=get_int(manifest, "status.currentHealthy"),
        desired_healthy=get_int(manifest, "status.desiredHealthy"),
        disruptions_allowed=get_int(manifest, "status.disruptionsAllowed"),
        conditions=parse_conditions(manifest),
    )


def _get_hard_limits(manifest: Json) -> Json:
    """Return the limits that the quota's controller has counted by."""
    return get_mapping(manifest, "status.hard")


def _parse_quota_usage(name: str, used: str, hard: str) -> QuotaUsage | None:
    try:
        limit, amount = parse_quantity(hard), parse_quantity(used or "0")
    except ValueError:
        return None
    if limit <= 0:
        return QuotaUsage(name, used, hard, 1 + amount) if amount > 0 else None
    return QuotaUsage(name, used or "0", hard, amount / limit)
