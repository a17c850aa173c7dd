"""What is wrong with one pod, which rule it falls under, and since when. The words are those of a failed rollout."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.container_faults import find_container_faults
from bot.core.diagnosis.faults import Fault
from bot.core.diagnosis.pod_faults import find_pod_faults
from bot.core.health.problem import Rule, Subject
from bot.core.health.rules import workload_context
from bot.core.health.rules.containers import estimate_crash_start, find_oom_kill
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.pod import CRASH_LOOP_BACK_OFF, ContainerState, Pod

_PENDING_FOR: Final = {
    Rule.IMAGE_PULL: timedelta(minutes=2),
    Rule.CANNOT_START: timedelta(minutes=1),
    Rule.OUT_OF_MEMORY: timedelta(),
    Rule.CRASH_LOOP: timedelta(minutes=2),
    Rule.UNSCHEDULABLE: timedelta(minutes=5),
    Rule.STUCK_STARTING: timedelta(minutes=10),
    Rule.NOT_READY: timedelta(minutes=15),
}
_SCALE_UP_PENDING_FOR: Final = timedelta(minutes=10)
_HALF_DOWN_PENDING_FOR: Final = timedelta(minutes=5)
_STARTUP_GRACE: Final = timedelta(minutes=2)  # a new pod may fail briefly while it gets its image, volumes and network
_MANY_RESTARTS: Final = 10  # this many restarts count as a crash loop without waiting

_PULL_ERRORS: Final = frozenset({"ErrImagePull", "ImagePullBackOff"})
_WRONG_IMAGE_MARKERS: Final = (
    "not found",
    "manifest unknown",
    "no match",
)  # the registry answers well: the image is wrong
_KINDS: Final = {"secret": "Secret", "configmap": "ConfigMap"}  # pragma: allowlist secret
_MISSING: Final = re.compile(r'(secret|configmap) "([^"]+)" not found', re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class PodProblem:
    """One thing that is wrong with one pod. `since`, `values` and `shared_cause` are those of the problem."""

    rule: Rule
    pod: Pod
    title: str
    sentence: str
    since: datetime
    pending_for: timedelta
    values: tuple[tuple[str, str], ...] = ()
    shared_cause: Subject | None = None

    @property
    def due(self) -> datetime:
        """From when on it counts."""
        return max(self.since + self.pending_for, self.pod.created + _STARTUP_GRACE)


def diagnose_pod(index: ClusterIndex, pod: Pod) -> Iterator[PodProblem]:
    """Yield a pod's container problems or, if there are none, its pod-level problems."""
    problems = [
        problem
        for container in pod.containers
        if (problem := _find_container_problem(index, pod, container)) is not None
    ]
    yield from problems
    if not problems and not pod.ready and (problem := _find_pod_level_problem(index, pod)) is not None:
        yield problem


def _find_container_problem(index: ClusterIndex, pod: Pod, container: ContainerState) -> PodProblem | None:
    """Return the trouble of a container that waits in vain, crashes again and again, or was killed for its memory."""
    if container.waiting is None and not container.restarts:
        return None
    fault = _find_container_fault(index, pod, container)
    if fault is None:
        return None
    crashing = estimate_crash_start(container, index.now)
    since: datetime | None
    if container.waiting is not None and container.waiting.reason == fault.reason != CRASH_LOOP_BACK_OFF:
        # Secrets are needed to pull an image and for nothing else.
        rule = Rule.IMAGE_PULL if "imagePullSecrets" in fault.fields else Rule.CANNOT_START
        since = container.last_termination.finished if container.last_termination else pod.scheduled_at
    elif killed := find_oom_kill(container, index.now):
        rule, since = Rule.OUT_OF_MEMORY, crashing or killed.finished
    elif crashing:
        rule, since = Rule.CRASH_LOOP, crashing
    else:
        return None
    skip_pending = rule is Rule.CRASH_LOOP and container.restarts >= _MANY_RESTARTS
    return PodProblem(
        rule=rule,
        pod=pod,
        title=fault.title,
        sentence=fault.explanation,
        since=max(since or pod.created, pod.created),
        pending_for=timedelta() if skip_pending else _PENDING_FOR[rule],
        values=(("container", container.name), ("restarts", str(container.restarts)), ("reason", fault.reason)),
        shared_cause=_find_shared_cause(index, pod, container, fault),
    )


def _find_pod_level_problem(index: ClusterIndex, pod: Pod) -> PodProblem | None:
    """Return what keeps a pod from its node, from its start, or from being ready."""
    owner = index.get_owner(pod)
    events = index.list_events("Pod", pod.namespace, pod.name)
    pending_for = None
    if pod.unschedulable:
        rule, since, title, state = Rule.UNSCHEDULABLE, pod.scheduled_at, "no node takes the pod", "waits for a node"
        if any(event.reason == "TriggeredScaleUp" for event in events):
            pending_for = _SCALE_UP_PENDING_FOR
    elif pod.node and pod.phase == "Pending":
        rule, since, title, state = Rule.STUCK_STARTING, pod.scheduled_at, "pod does not start", "has not started yet"
    elif pod.node and not workload_context.is_rollout_progressing(index, owner):
        rule, since, title, state = Rule.NOT_READY, pod.ready_changed_at, "pod is not ready", "runs, but is not ready"
        pending_for = None if workload_context.is_half_ready(index, owner) else _HALF_DOWN_PENDING_FOR
    else:
        return None
    fault = next(find_pod_faults(pod, tuple(events), index.now), None)
    refused = next((event.message for event in reversed(events) if event.reason == "NotTriggerScaleUp"), "")
    return PodProblem(
        rule=rule,
        pod=pod,
        title=fault.title if fault else title,
        sentence=fault.explanation if fault else f"Pod {pod.name} {state}.",
        since=since or pod.created,
        pending_for=pending_for or _PENDING_FOR[rule],
        values=(("cluster autoscaler", refused),) if refused and rule is Rule.UNSCHEDULABLE else (),
    )


def _find_container_fault(index: ClusterIndex, pod: Pod, container: ContainerState) -> Fault | None:
    """Describe a container's last termination, even if it is ready again between crashes."""
    item = index.find_workload(index.get_owner(pod))
    manifest = item.workload.manifest if item else {}
    single_container_pod = replace(pod, containers=(replace(container, ready=False),))
    events = tuple(index.list_events("Pod", pod.namespace, pod.name))
    ended = container.terminated or container.last_termination
    return next(
        find_container_faults(manifest, single_container_pod, events, (ended and ended.finished) or index.now), None
    )


def _find_shared_cause(index: ClusterIndex, pod: Pod, container: ContainerState, fault: Fault) -> Subject | None:
    """Return what other workloads may fail on too: a registry that gives no answer, a missing Secret or ConfigMap."""
    if container.waiting is None:
        return None
    if container.waiting.reason in _PULL_ERRORS:
        if any(mark in fault.evidence.lower() for mark in _WRONG_IMAGE_MARKERS):
            return None
        host, slash, _ = container.image.partition("/")
        has_registry = slash and ("." in host or ":" in host or host == "localhost")
        return index.build_subject("registry", "", host if has_registry else "docker.io")
    missing = _MISSING.search(container.waiting.message)
    return index.build_subject(_KINDS[missing[1].lower()], pod.namespace, missing[2]) if missing else None
