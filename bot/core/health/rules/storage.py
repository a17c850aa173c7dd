"""Volume claims that get no volume, or do not grow, and volumes that have failed."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import Final, TypeAlias

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import find_condition
from bot.core.health.snapshots.storage import ClaimSnapshot
from bot.core.objects.quantity import parse_quantity
from bot.core.pod import Pod

_PENDING_FOR: Final = timedelta(minutes=5)
_FILE_SYSTEM_PENDING_FOR: Final = timedelta(minutes=15)
_RESIZING_FOR: Final = timedelta(hours=1)
_ERRORS: Final = frozenset({"ControllerResizeError", "NodeResizeError", "ModifyVolumeError"})
_RESIZE_PENDING: Final = "FileSystemResizePending"

_Obstacle: TypeAlias = tuple[str, datetime | None, timedelta]
"""Why a claim does not grow, since when, and how long that may last."""


def find_unbound_claims(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the claims whose volume is lost, and those that pods wait for.

    A claim may wait for its first pod by design, and a pod for a node: both are told apart from a claim in trouble.
    """
    users = _index_pods_by_claim(index)
    for claim in index.claims:
        pods = users[claim.namespace, claim.name]
        failed = [
            event
            for event in index.list_events(claim.kind, claim.namespace, claim.name)
            if event.reason == "ProvisioningFailed"
        ]
        lost = claim.phase == "Lost"
        waiting = [pod for pod in pods if not pod.unschedulable or "volume" in pod.unschedulable.lower()]
        if not lost and (claim.phase != "Pending" or not (failed or waiting)):
            continue
        reason = f": {failed[-1].message.rstrip('.')}" if failed else ""
        yield Problem(
            rule=Rule.CLAIM_UNBOUND,
            severity=Severity.CRITICAL if lost else Severity.WARNING,
            subject=_get_subject(index, claim, pods),
            title="volume is lost" if lost else "volume claim is not bound",
            sentence=f"Volume claim {claim.name} has {'lost its' if lost else 'no'} volume{reason}.",
            command=f"show pvc/{claim.name}",
            since=None if lost else max(claim.created, min((pod.created for pod in pods), default=claim.created)),
            pending_for=timedelta() if lost else _PENDING_FOR,
            values=(("claim", claim.name), ("phase", claim.phase), ("storage class", claim.storage_class or "default")),
            pods=tuple(pod.name for pod in pods),
        )


def find_unfinished_resizes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the claims that were asked to grow and do not."""
    users = _index_pods_by_claim(index)
    for claim in index.claims:
        obstacle = _find_reported_obstacle(claim) or _find_unreported_obstacle(index, claim)
        if obstacle is None:
            continue
        reason, since, pending_for = obstacle
        yield Problem(
            rule=Rule.CLAIM_RESIZE,
            severity=Severity.WARNING,
            subject=_get_subject(index, claim, users[claim.namespace, claim.name]),
            title="volume does not grow",
            sentence=f"Volume claim {claim.name} has {claim.size} instead of {claim.requested_size}: {reason}.",
            command=f"show pvc/{claim.name}",
            since=since,
            pending_for=pending_for,
            values=(("claim", claim.name), ("size", claim.size), ("wanted", claim.requested_size)),
        )


def _find_reported_obstacle(claim: ClaimSnapshot) -> _Obstacle | None:
    """Return what the status of a claim says against its growth."""
    conditions = [
        condition
        for condition in claim.conditions
        if condition.status == "True" and condition.type in (*_ERRORS, _RESIZE_PENDING)
    ]
    if not conditions:
        return ("refused", None, _PENDING_FOR) if claim.infeasible else None
    since = min((condition.since for condition in conditions if condition.since), default=None)
    if not claim.infeasible and all(condition.type == _RESIZE_PENDING for condition in conditions):
        return "it grows when its pod restarts", since, _FILE_SYSTEM_PENDING_FOR
    return conditions[0].message.rstrip("."), since, _PENDING_FOR


def _find_unreported_obstacle(index: ClusterIndex, claim: ClaimSnapshot) -> _Obstacle | None:
    """Return a failure that only events tell of, as with many drivers, or a resize that does not end."""
    if not _is_too_small(claim):
        return None
    events = index.list_events(claim.kind, claim.namespace, claim.name)
    grown = max((event.last for event in events if event.reason.endswith("ResizeSuccessful")), default=claim.created)
    if failures := [event for event in events if event.reason == "VolumeResizeFailed" and event.last >= grown]:
        since = max(grown, min(event.first or event.last for event in failures))
        return failures[-1].message.rstrip("."), since, _PENDING_FOR
    resizing = find_condition(claim.conditions, "Resizing")
    return ("its resize does not end", resizing.since, _RESIZING_FOR) if resizing else None


def _is_too_small(claim: ClaimSnapshot) -> bool:
    try:
        return parse_quantity(claim.size) < parse_quantity(claim.requested_size)
    except ValueError:  # without a volume it has no size
        return False


def find_failed_volumes(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the volumes that could not be reclaimed, and those that never became available."""
    for volume in index.volumes:
        if volume.phase not in ("Failed", "Pending"):
            continue
        state = "has failed" if volume.phase == "Failed" else "does not become available"
        message = volume.message.rstrip(".")
        yield Problem(
            rule=Rule.VOLUME_FAILED,
            severity=Severity.WARNING,
            subject=index.get_subject(volume),
            title=f"volume {state}",
            sentence=f"Volume {volume.name} {state}{f': {message}' if message else ''}.",
            command=f"show pv/{volume.name}",
            since=volume.since or (volume.created if volume.phase == "Pending" else None),
            pending_for=_PENDING_FOR,
            values=(("phase", volume.phase),),
        )


def _index_pods_by_claim(index: ClusterIndex) -> defaultdict[tuple[str, str], list[Pod]]:
    """Return the pods that mount each claim."""
    pods_by_claim: defaultdict[tuple[str, str], list[Pod]] = defaultdict(list)
    for pod in index.pods:
        for claim in pod.claims:
            pods_by_claim[pod.namespace, claim].append(pod)
    return pods_by_claim


def _get_subject(index: ClusterIndex, claim: ClaimSnapshot, pods: Sequence[Pod]) -> Subject:
    """Return the workload whose pods mount a claim, else the claim."""
    if pods:
        return index.get_owner(pods[0])
    return index.get_subject(claim)
