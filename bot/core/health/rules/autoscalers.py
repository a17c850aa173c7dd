"""Horizontal pod autoscalers that cannot scale, or may not scale any further."""

import re
from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.rules import workload_context
from bot.core.health.snapshots.autoscalers import AutoscalerSnapshot
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import find_condition
from bot.core.listing import pluralize

_AT_MAXIMUM_PENDING_FOR: Final = timedelta(minutes=15)
_BROKEN_PENDING_FOR: Final = timedelta(minutes=10)
_MISMATCH_PENDING_FOR: Final = timedelta(minutes=15)
_REPEATS: Final = 10  # the same scaling this often, and still not in force: something sets it back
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
            shared_cause=_find_metrics_api(index, api[0]) if api else None,
        )


def find_mismatched_autoscalers(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the working autoscalers whose workload does not have the replicas that they ask for."""
    for scaler in _iter_active_autoscalers(index):
        subject = _get_subject(index, scaler)
        broken = any(find_condition(scaler.conditions, kind, "False") for kind in ("AbleToScale", "ScalingActive"))
        surges = scaler.current > scaler.desired and (
            index.find_workload(subject) is None or workload_context.is_rollout_progressing(index, subject)
        )
        if scaler.desired in (0, scaler.current) or broken or surges:
            continue
        repeated = [
            event.first or event.last
            for event in index.list_events(scaler.kind, scaler.namespace, scaler.name)
            if event.message.startswith(f"New size: {scaler.desired};")
            and event.count >= _REPEATS
            and event.count * timedelta(minutes=5) > event.last - (event.first or event.last)
        ]
        wanted = pluralize(scaler.desired, "pod")
        hint = " It scales again and again, so another tool may set the replicas back." if repeated else ""
        yield Problem(
            rule=Rule.AUTOSCALER_MISMATCH,
            severity=Severity.WARNING,
            subject=subject,
            title="autoscaler does not get its replicas",
            sentence=f"Autoscaler {scaler.name} wants {wanted} and has {scaler.current}.{hint}",
            command=f"show hpa/{scaler.name}",
            since=min(repeated, default=scaler.scaled or scaler.created),
            pending_for=_MISMATCH_PENDING_FOR,
            values=(("replicas", str(scaler.current)), ("wanted", str(scaler.desired))),
        )


def _find_metrics_api(index: ClusterIndex, resource: str) -> Subject:
    """Return the APIService of a resource such as `pods.metrics.k8s.io`: the one that is down, else its group."""
    group = resource.partition(".")[2]
    down = (api.name for api in index.api_services if api.unavailable and api.name.partition(".")[2] == group)
    return index.build_subject("APIService", "", next(down, group))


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
