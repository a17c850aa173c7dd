"""Horizontal pod autoscalers that cannot scale, or may not scale any further."""

import re
from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.autoscalers import AutoscalerSnapshot
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import find_condition

_AT_MAXIMUM_PENDING_FOR: Final = timedelta(minutes=15)
_BROKEN_PENDING_FOR: Final = timedelta(minutes=10)
_WARN_AFTER: Final = timedelta(minutes=60)
_METRICS: Final = re.compile(r"[a-z.]*metrics\.k8s\.io")


def find_maxed_autoscalers(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the autoscalers that want more pods than their maximum."""
    for scaler in _iter_active_autoscalers(index):
        limited = find_condition(scaler.conditions, "ScalingLimited")
        if limited is None or limited.reason != "TooManyReplicas" or scaler.minimum == scaler.maximum:
            continue
        if scaler.current < scaler.maximum:
            continue
        long = limited.since is not None and index.now - limited.since >= _WARN_AFTER
        yield Problem(
            rule=Rule.AUTOSCALER_AT_MAXIMUM,
            severity=Severity.WARNING if long else Severity.INFO,
            subject=_get_subject(index, scaler),
            title=f"autoscaler is at its maximum of {scaler.maximum}",
            sentence=f"Autoscaler {scaler.name} wants more than {scaler.maximum} pods, which is its maximum.",
            command=f"show hpa/{scaler.name}",
            since=limited.since,
            pending_for=_AT_MAXIMUM_PENDING_FOR,
            values=(("replicas", str(scaler.current)), ("maximum", str(scaler.maximum))),
        )


def find_broken_autoscalers(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the autoscalers that get no metrics, or do not find what they scale."""
    for scaler in _iter_active_autoscalers(index):
        inactive = find_condition(scaler.conditions, "ScalingActive", "False")
        broken = find_condition(scaler.conditions, "AbleToScale", "False") or inactive
        if broken is None or broken.reason == "ScalingDisabled":
            continue
        api = _METRICS.search(broken.message)
        yield Problem(
            rule=Rule.AUTOSCALER_BROKEN,
            severity=Severity.WARNING,
            subject=_get_subject(index, scaler),
            title="autoscaler does not work",
            sentence=f"Autoscaler {scaler.name} cannot scale: {broken.message.rstrip('.')}.",
            command=f"show hpa/{scaler.name}",
            since=broken.since,
            pending_for=_BROKEN_PENDING_FOR,
            values=((broken.type, broken.status), ("reason", broken.reason)),
            shared_cause=index.build_subject("APIService", "", api[0].partition(".")[2]) if api else None,
        )


def _iter_active_autoscalers(index: ClusterIndex) -> Iterator[AutoscalerSnapshot]:
    """Yield the autoscalers whose workload is not scaled to zero."""
    for scaler in index.autoscalers:
        item = index.find_workload(index.build_subject(scaler.target_kind, scaler.namespace, scaler.target))
        if item is None or item.workload.replicas > 0:
            yield scaler


def _get_subject(index: ClusterIndex, scaler: AutoscalerSnapshot) -> Subject:
    target = index.build_subject(scaler.target_kind, scaler.namespace, scaler.target)
    if index.find_workload(target):
        return target
    return index.get_subject(scaler)
