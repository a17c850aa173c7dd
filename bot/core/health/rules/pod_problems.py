"""What is wrong with one pod, which rule it falls under, and since when. The words are those of a failed rollout."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.diagnosis.container_faults import NEVER_STARTED, find_container_faults, find_killing_probe
from bot.core.diagnosis.faults import CLOCK_SKEW, Fault, select_pod_events
from bot.core.diagnosis.node_groups import NO_SCALE_UP_REASON, SCALE_UP_REASONS
from bot.core.diagnosis.pod_faults import find_pod_faults
from bot.core.health.problem import Rule, Subject
from bot.core.health.rules import workload_context
from bot.core.health.rules.containers import MANY_RESTARTS, estimate_crash_start, find_oom_kill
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
_GATE_PENDING_FOR: Final = timedelta(minutes=10)
_HALF_DOWN_PENDING_FOR: Final = timedelta(minutes=5)
_RUN_QUEUE_PENDING_FOR: Final = timedelta(minutes=15)  # runs commonly queue for room
_FIRST_REPORT: Final = timedelta(seconds=10) + CLOCK_SKEW  # a kubelet marks a new pod as not ready within this time
_MAX_STARTUP: Final = timedelta(hours=2)  # some startup probes allow days
_RECOVERED_AFTER: Final = timedelta(minutes=15)
_STARTUP_GRACE: Final = timedelta(minutes=2)  # a new pod may fail briefly while it gets its image, volumes and network

_PULL_ERRORS: Final = frozenset({"ErrImagePull", "ImagePullBackOff"})
_KINDS: Final = {"secret": "Secret", "configmap": "ConfigMap"}  # pragma: allowlist secret
_MISSING: Final = re.compile(r'(secret|configmap) "([^"]+)" not found', re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class PodProblem:
    """One thing that is wrong with one pod. `since`, `values` and `shared_cause` are those of the problem.

    It `is_over` if it happened a while ago and the container has worked since.
    """

    rule: Rule
    pod: Pod
    title: str
    sentence: str
    since: datetime
    pending_for: timedelta
    values: tuple[tuple[str, str], ...] = ()
    shared_cause: Subject | None = None
    is_over: bool = False

    @property
    def due(self) -> datetime:
        """From when on it counts."""
        return max(self.since + self.pending_for, self.pod.created + _STARTUP_GRACE)


def diagnose_pod(index: ClusterIndex, pod: Pod) -> Iterator[PodProblem]:
    """Yield a pod's container problems or, if there are none, its pod-level problems.

    What the containers of a node that is down last reported is out of date.
    """
    problems = [
        problem
        for container in (() if index.find_down_node(pod.node) and not pod.ready else pod.containers)
        if (problem := _find_container_problem(index, pod, container)) is not None
    ]
    yield from problems
    if not problems and not pod.ready and (problem := _find_pod_level_problem(index, pod)) is not None:
        yield problem


def find_start_allowance(index: ClusterIndex, pod: Pod) -> timedelta:
    """Return how long a pod may take to get ready for the first time; no time if it has a fault or was ready before."""
    was_ready = pod.node and (pod.ready_changed_at or pod.created) > (pod.scheduled_at or pod.created) + _FIRST_REPORT
    events = tuple(index.list_events("Pod", pod.namespace, pod.name))
    if pod.unschedulable:
        return _SCALE_UP_PENDING_FOR if _is_node_coming(index, pod) else timedelta()
    faults = (*find_container_faults({}, pod, events, index.now), *find_pod_faults(pod, events, index.now))
    if was_ready or pod.restarts or index.find_down_node(pod.node) or any(fault.certain for fault in faults):
        return timedelta()
    starting = pod.phase == "Pending" or not all(
        container.started for container in pod.containers if not container.init
    )
    return _PENDING_FOR[Rule.STUCK_STARTING] if starting else _HALF_DOWN_PENDING_FOR


def find_startup_deadline(index: ClusterIndex, pod: Pod) -> datetime | None:
    """Return until when the startup probes of a pod let it work on its first start, None if it is not doing so."""
    if pod.restarts or index.find_down_node(pod.node):
        return None
    deadlines = (
        container.running_since + min(timedelta(seconds=container.startup_seconds), _MAX_STARTUP)
        for container in pod.containers
        if container.startup_seconds and container.running_since and not container.started
    )
    return max(deadlines, default=None)


def _is_node_coming(index: ClusterIndex, pod: Pod) -> bool:
    events = tuple(index.list_events("Pod", pod.namespace, pod.name))
    decisions = select_pod_events(pod, events, *SCALE_UP_REASONS, NO_SCALE_UP_REASON)
    return bool(decisions) and decisions[-1].reason in SCALE_UP_REASONS


def _find_container_problem(index: ClusterIndex, pod: Pod, container: ContainerState) -> PodProblem | None:
    """Return the trouble of a container that waits in vain, crashes again and again, or was killed for its memory."""
    if container.waiting is None and not container.restarts:
        return None
    if pod.is_run and container.terminated and container.terminated.exit_code == 0:
        return None
    fault = _find_container_fault(index, pod, container)
    if fault is None:
        return None
    probe = find_killing_probe(pod, container, tuple(index.list_events("Pod", pod.namespace, pod.name)))
    crashing = estimate_crash_start(container, index.now, killed_by_probe=bool(probe))
    is_over = False
    since: datetime | None
    if container.waiting is not None and container.waiting.reason == fault.reason != CRASH_LOOP_BACK_OFF:
        # Secrets are needed to pull an image and for nothing else.
        rule = Rule.IMAGE_PULL if "imagePullSecrets" in fault.fields else Rule.CANNOT_START
        since = crashing or (container.last_termination.finished if container.last_termination else pod.scheduled_at)
    elif killed := find_oom_kill(container, index.now):
        rule, since = Rule.OUT_OF_MEMORY, crashing or killed.finished
        is_over = not crashing and container.ready and index.now - (killed.finished or index.now) >= _RECOVERED_AFTER
    elif crashing:
        rule, since = Rule.CANNOT_START if fault.reason in NEVER_STARTED else Rule.CRASH_LOOP, crashing
    else:
        return None
    skip_pending = rule is Rule.CRASH_LOOP and container.restarts >= MANY_RESTARTS
    return PodProblem(
        rule=rule,
        pod=pod,
        title=fault.title,
        sentence=fault.explanation,
        since=max(since or pod.created, pod.created),
        pending_for=timedelta() if skip_pending else _PENDING_FOR[rule],
        values=(("container", container.name), ("restarts", str(container.restarts)), ("reason", fault.reason)),
        shared_cause=_find_shared_cause(index, pod, container, fault),
        is_over=is_over,
    )


def _find_pod_level_problem(index: ClusterIndex, pod: Pod) -> PodProblem | None:
    """Return what keeps a pod from its node, from its start, or from being ready."""
    owner = index.get_owner(pod)
    events = index.list_events("Pod", pod.namespace, pod.name)
    pending_for = None
    if pod.unschedulable:
        rule, since, title, state = Rule.UNSCHEDULABLE, pod.scheduled_at, "no node takes the pod", "waits for a node"
        if pod.is_run or _is_node_coming(index, pod):
            pending_for = _RUN_QUEUE_PENDING_FOR if pod.is_run else _SCALE_UP_PENDING_FOR
    elif not pod.node and index.now - pod.created >= _STARTUP_GRACE:
        rule, since, title = Rule.UNSCHEDULABLE, pod.created, "no scheduler takes the pod"
        state = "has not been looked at by a scheduler. Check its `schedulerName`, and that the scheduler runs"
        pending_for = _RUN_QUEUE_PENDING_FOR if pod.is_run else _GATE_PENDING_FOR if pod.scheduling_gates else None
    elif _is_run_at_work(pod):
        return None
    elif pod.node and pod.phase == "Pending":
        rule, since, title, state = Rule.STUCK_STARTING, pod.scheduled_at, "pod does not start", "has not started yet"
    elif pod.node and not workload_context.is_rolling_out(index, pod):
        rule, since, title, state = Rule.NOT_READY, pod.ready_changed_at, "pod is not ready", "runs, but is not ready"
        pending_for = None if workload_context.is_half_ready(index, owner) else _HALF_DOWN_PENDING_FOR
    else:
        return None
    fault = next(find_pod_faults(pod, tuple(events), index.now), None)
    if index.find_down_node(pod.node):
        fault, title, state = None, "its node is not ready", f"is on node {pod.node}, which is not ready"
    since = since or pod.created
    startup = (find_startup_deadline(index, pod) or since) - since
    refused = next((event.message for event in reversed(events) if event.reason == NO_SCALE_UP_REASON), "")
    return PodProblem(
        rule=rule,
        pod=pod,
        title=fault.title if fault else title,
        sentence=fault.explanation if fault else f"Pod {pod.name} {state}.",
        since=since,
        pending_for=max(pending_for or _PENDING_FOR[rule], startup),
        values=(("cluster autoscaler", refused),) if refused and rule is Rule.UNSCHEDULABLE else (),
    )


def _is_run_at_work(pod: Pod) -> bool:
    """Tell whether a pod that is meant to end has begun its work. It is not ready once its first step has ended."""
    if pod.is_run:
        working = (container.running_since for container in pod.containers if not container.sidecar)
        return pod.phase == "Running" or any(working)
    ends = (container.terminated for container in pod.containers if not (container.init or container.restarts))
    return any(end is not None and end.exit_code == 0 for end in ends)


def _find_container_fault(index: ClusterIndex, pod: Pod, container: ContainerState) -> Fault | None:
    """Describe a container's last termination, even if it is ready again between crashes."""
    single_container_pod = replace(pod, containers=(replace(container, ready=False),))
    events = tuple(index.list_events("Pod", pod.namespace, pod.name))
    ended = container.terminated or container.last_termination
    return next(find_container_faults({}, single_container_pod, events, (ended and ended.finished) or index.now), None)


def _find_shared_cause(index: ClusterIndex, pod: Pod, container: ContainerState, fault: Fault) -> Subject | None:
    """Return what other workloads may fail on too: a registry that gives no answer, a missing Secret or ConfigMap."""
    if container.waiting is None:
        return None
    if container.waiting.reason in _PULL_ERRORS:
        if fault.own_image:
            return None
        host, slash, _ = container.image.partition("/")
        has_registry = slash and ("." in host or ":" in host or host == "localhost")
        return index.build_subject("registry", "", host if has_registry else "docker.io")
    missing = _MISSING.search(container.waiting.message)
    return index.build_subject(_KINDS[missing[1].lower()], pod.namespace, missing[2]) if missing else None
