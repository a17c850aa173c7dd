"""Quotas that leave no room for pods, and disruption budgets that are broken or can never be met."""

import re
from collections.abc import Iterator, Mapping
from datetime import timedelta
from fractions import Fraction
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.namespaces import BudgetSnapshot
from bot.core.health.snapshots.objects import find_condition
from bot.core.pod import Event

_PENDING_FOR: Final = timedelta(minutes=15)
_NEARLY_FULL: Final = Fraction(9, 10)
_EXCEEDED: Final = re.compile(r"exceeded quota: ([^,\s]+)")


def find_full_quotas(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the quotas that are at least 90 % used. They matter once they refuse pods or are exceeded."""
    refused = _index_quota_refusals(index)
    for quota in index.quotas:
        full = [usage for usage in quota.usages if usage.share >= _NEARLY_FULL]
        if not full:
            continue
        event = refused.get((quota.namespace, quota.name))
        since = (event.first or event.last) if event else None
        used = ", ".join(f"{quota_usage.used} of {quota_usage.hard} {quota_usage.resource}" for quota_usage in full)
        if since:
            rule, state = Rule.QUOTA_FULL, "is full"
        elif any(usage.share > 1 for usage in full):
            rule, state = Rule.QUOTA_EXCEEDED, "is exceeded"
        else:
            rule, state = (
                Rule.QUOTA_NEARLY_FULL,
                "is used up" if any(usage.share == 1 for usage in full) else "is nearly full",
            )
        effect = " and refuses new pods" if since else " and allows no more" if rule is Rule.QUOTA_EXCEEDED else ""
        yield Problem(
            rule=rule,
            severity=Severity.INFO if rule is Rule.QUOTA_NEARLY_FULL else Severity.WARNING,
            subject=_find_refused_workload(index, event) or index.get_subject(quota),
            title=f"quota {state}",
            sentence=f"Quota {quota.name} has {used} in use{effect}.",
            command=f"show quota/{quota.name}",
            since=since,
            pending_for=_PENDING_FOR if since else timedelta(),
            values=tuple((quota_usage.resource, f"{quota_usage.used} of {quota_usage.hard}") for quota_usage in full),
        )


def find_unhealthy_budgets(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the disruption budgets that have fewer healthy pods than they ask for, or that cannot be computed."""
    for budget in index.budgets:
        allowed = find_condition(budget.conditions, "DisruptionAllowed", "False")
        sync_failed = allowed is not None and allowed.reason == "SyncFailed"
        if not sync_failed and (budget.expected == 0 or budget.healthy >= budget.desired_healthy):
            continue
        yield Problem(
            rule=Rule.BUDGET_UNHEALTHY,
            severity=Severity.WARNING,
            subject=_find_protected_workload(index, budget),
            title=f"disruption budget {'cannot count its pods' if sync_failed else 'is not met'}",
            sentence=(
                f"Disruption budget {budget.name} cannot count its pods, and so blocks drains: "
                f"{allowed.message.rstrip('.')}."
                if sync_failed and allowed
                else f"Disruption budget {budget.name} wants {budget.desired_healthy} healthy pods and has "
                f"{budget.healthy}."
            ),
            command=f"show pdb/{budget.name}",
            since=allowed.since if allowed else None,
            pending_for=_PENDING_FOR,
            values=(("healthy", str(budget.healthy)), ("wanted", str(budget.desired_healthy))),
        )


def find_blocking_budgets(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the disruption budgets that allow no eviction although every pod is healthy: no node can be drained."""
    for budget in index.budgets:
        if (
            budget.disruptions_allowed == 0
            and 0 < budget.expected <= budget.healthy
            and budget.desired_healthy >= budget.expected
        ):
            yield Problem(
                rule=Rule.BUDGET_BLOCKS_DRAINS,
                severity=Severity.INFO,
                subject=_find_protected_workload(index, budget),
                title="disruption budget blocks drains",
                sentence=(
                    f"Disruption budget {budget.name} wants {budget.desired_healthy} of {budget.expected} pods "
                    "at all times, "
                    "so their nodes cannot be drained."
                ),
                command=f"show pdb/{budget.name}",
                since=None,
                values=(("healthy", str(budget.healthy)), ("wanted", str(budget.desired_healthy))),
            )


def parse_exceeded_quota(message: str) -> str:
    """Return the name of the quota that a refusal mentions, "" for none."""
    match = _EXCEEDED.search(message)
    return match[1] if match else ""


def _index_quota_refusals(index: ClusterIndex) -> Mapping[tuple[str, str], Event]:
    """Return the newest refusal of each quota, as far as events tell."""
    failed = (event for event in index.events if event.reason == "FailedCreate")
    return {(event.namespace, quota): event for event in failed if (quota := parse_exceeded_quota(event.message))}


def _find_refused_workload(index: ClusterIndex, event: Event | None) -> Subject | None:
    """Return the workload whose pod was refused. A ReplicaSet bears its Deployment's name, and a hash."""
    if event is None:
        return None
    is_replica_set = event.kind == "ReplicaSet"
    kind, name = ("Deployment", event.name.rpartition("-")[0]) if is_replica_set else (event.kind, event.name)
    subject = index.build_subject(kind, event.namespace, name)
    return subject if index.find_workload(subject) else None


def _find_protected_workload(index: ClusterIndex, budget: BudgetSnapshot) -> Subject:
    """Return the workload that a budget protects; the budget itself where it is none or several."""
    subjects = [
        index.get_workload_subject(item)
        for item in index.workloads
        if item.workload.place.namespace == budget.namespace and budget.selects(item.pod_labels)
    ]
    pods = (pod for pod in index.pods if pod.namespace == budget.namespace and budget.selects(pod.labels))
    subjects = subjects or list({index.get_owner(pod) for pod in pods if pod.app_kind and not pod.is_run})
    return subjects[0] if len(subjects) == 1 else index.get_subject(budget)
