"""What keeps pods from being placed, set up, or counted as ready, outside their containers. Pure."""

import re
from collections.abc import Iterator
from datetime import datetime
from typing import Final

from bot.core.diagnosis.faults import MISSING_OBJECT, Fault, label_container, select_pod_events, trim_message
from bot.core.diagnosis.node_groups import NO_SCALE_UP_REASON, SCALE_UP_REASONS, describe_scale_decision
from bot.core.pod import STARTING_REASONS, ContainerState, Event, LogRequest, Pod

# An autoscaler may add a node; one that said so takes a few minutes.
_NODE_GRACE_SECONDS: Final = 60
_SCALE_UP_GRACE_SECONDS: Final = 300
# Volumes are detached from the old node first, a sandbox waits for its network: both are slow in good health too.
_SET_UP_GRACE_SECONDS: Final = 120
_MISSING_GRACE_SECONDS: Final = 10
_PROBE_GRACE_SECONDS: Final = 10
_INIT_GRACE_SECONDS: Final = 30
_VOLUME: Final = ("volume cannot be mounted", "Check the volume claim and where its volume is attached.")
_NETWORK: Final = "Look at the node and its network."
# The kubelet's events (kubernetes, pkg/kubelet/events) while a pod is set up: a title, and what to do next.
_SET_UP: Final = {
    "FailedMount": _VOLUME,
    "FailedAttachVolume": _VOLUME,
    "FailedMapVolume": _VOLUME,
    "FailedCreatePodSandBox": ("pod sandbox cannot be made", _NETWORK),
    "NetworkNotReady": ("network of the node is not ready", _NETWORK),
    "FailedPrepareDynamicResources": (
        "devices cannot be prepared",
        "Check the resource claims and the driver on the node.",
    ),
}
# What the scheduler lacks is its first sentence. What follows is what its plugins could not do about it (FitError in
# kubernetes, pkg/scheduler/framework/types.go): preempt other pods, free claims of devices.
_SCHEDULER_SUMMARY: Final = re.compile(r"\d+/\d+ nodes are available: .*?(?=\. |\.?$)", re.DOTALL)
_LOG_LINES: Final = 8


def find_pod_faults(pod: Pod, events: tuple[Event, ...], now: datetime) -> Iterator[Fault]:
    """What keeps one pod from being placed, set up, or ready."""
    age_seconds = (now - pod.created).total_seconds()
    if pod.phase == "Failed" and pod.reason:
        yield _diagnose_failed_pod(pod)
    elif pod.unschedulable:
        yield _diagnose_unschedulable(pod, events, now)
    elif pod.scheduling_gates and not pod.node:
        yield _diagnose_scheduling_gate(pod)
    elif pod.readiness_gates:
        yield _diagnose_readiness_gate(pod)
    elif not pod.ready:
        yield from _diagnose_setup(pod, events, now)
        if age_seconds >= _PROBE_GRACE_SECONDS:
            yield from _diagnose_probes(pod, events)
        if age_seconds >= _INIT_GRACE_SECONDS:
            yield from _diagnose_slow_init(pod)


def _diagnose_failed_pod(pod: Pod) -> Fault:
    detail = f": {trim_message(pod.message).rstrip('.')}" if pod.message else ""
    sequel = " Its controller creates another." if pod.owner else ""
    return Fault(
        reason=pod.reason,
        title="pod was evicted" if pod.reason == "Evicted" else "pod failed",
        explanation=f"Pod {pod.name} ended ({pod.reason}{detail}).{sequel}",
        hint="If it happens again, look at its node.",
        certain=False,
        fields=("resources",),
        pod=pod.name,
    )


def _diagnose_unschedulable(pod: Pod, events: tuple[Event, ...], now: datetime) -> Fault:
    summary = _SCHEDULER_SUMMARY.match(pod.unschedulable)
    reason = trim_message(summary[0] if summary else pod.unschedulable).rstrip(".")
    pod_events = select_pod_events(pod, events, *SCALE_UP_REASONS, NO_SCALE_UP_REASON)
    growing = bool(pod_events) and pod_events[-1].reason in SCALE_UP_REASONS
    grace = _SCALE_UP_GRACE_SECONDS if growing else _NODE_GRACE_SECONDS
    certain = (now - pod.created).total_seconds() >= grace
    volume = "persistentvolumeclaim" in reason.lower()
    autoscaler_note = f"; {describe_scale_decision(pod_events)}" if pod_events and not (growing and certain) else ""
    return Fault(
        reason="Unschedulable",
        title="waiting for a volume" if volume else "no node takes the pod" if certain else "waiting for a node",
        explanation=f"Pod {pod.name} waits for a node{autoscaler_note}: {reason}.",
        hint="Check the volume claim and its storage class." if volume else _suggest_scheduling_fix(reason),
        certain=certain,
        fields=(
            "resources",
            "nodeSelector",
            "affinity",
            "tolerations",
            "topologySpreadConstraints",
            "volumes",
            "replicas",
        ),
        pod=pod.name,
    )


def _suggest_scheduling_fix(reason: str) -> str:
    """What helps a pod that no node takes, by the scheduler's reasons."""
    if "anti-affinity" in reason and "Insufficient" not in reason:
        return "Add a node or run fewer pods: these pods may not share a node."
    return "Ask for less, free or add a node, or undo."


def _diagnose_scheduling_gate(pod: Pod) -> Fault:
    several = len(pod.scheduling_gates) > 1
    gates = ", ".join(f"`{gate}`" for gate in pod.scheduling_gates)
    return Fault(
        reason="SchedulingGated",
        title="held back by a scheduling gate",
        explanation=f"Pod {pod.name} is not scheduled yet: the scheduling gate{'s' if several else ''} {gates} "
        f"{'hold' if several else 'holds'} it back.",
        hint="The tool that set the gate removes it, a job queue for example. Look at its state.",
        certain=False,
        fields=("schedulingGates",),
        pod=pod.name,
    )


def _diagnose_readiness_gate(pod: Pod) -> Fault:
    return Fault(
        reason="ReadinessGatesNotReady",
        title="a readiness gate is not met",
        explanation=f"All containers of pod {pod.name} are ready, but the pod is not: "
        f"{trim_message(pod.readiness_gates).rstrip('.')}.",
        hint="The controller behind the gate sets it, a load balancer's for example. Look at its log.",
        certain=False,
        fields=("readinessGates", "readinessProbe", "ports"),
        pod=pod.name,
    )


def _diagnose_setup(pod: Pod, events: tuple[Event, ...], now: datetime) -> Iterator[Fault]:
    # Once a container was made the set-up is over, and its events tell of the past.
    if not all(
        container.waiting is not None and container.waiting.reason in STARTING_REASONS for container in pod.containers
    ):
        return
    pod_events = select_pod_events(pod, events, *_SET_UP)
    if not pod_events:
        return
    newest = pod_events[-1]
    missing = MISSING_OBJECT.search(newest.message) is not None
    lasted = (now - max(newest.first or pod.created, pod.created)).total_seconds()
    title, hint = _SET_UP[newest.reason]
    yield Fault(
        reason=newest.reason,
        title=title,
        explanation=f"Pod {pod.name} waits: {trim_message(newest.message).rstrip('.')}.",
        hint="Create what is missing, or undo." if missing else hint,
        certain=lasted >= (_MISSING_GRACE_SECONDS if missing else _SET_UP_GRACE_SECONDS),
        fields=("volumes", "volumeMounts") if (title, hint) == _VOLUME else (),
        pod=pod.name,
        evidence=trim_message(newest.message),
    )


def _diagnose_probes(pod: Pod, events: tuple[Event, ...]) -> Iterator[Fault]:
    """Failing probes of containers that run; a probe that kills is told with the crash."""
    unhealthy = select_pod_events(pod, events, "Unhealthy")
    for container in pod.containers:
        if container.ready or not _is_running(container) or (container.init and not container.sidecar):
            continue
        pod_events = [event for event in unhealthy if f"{{{container.name}}}" in event.field]
        if not pod_events:
            continue
        probe, _, rest = pod_events[-1].message.partition(" probe ")
        probe = probe.lower()
        answer = trim_message(rest.partition(": ")[2] or rest).rstrip(".")
        yield Fault(
            reason="Unhealthy",
            title=f"{probe} probe fails",
            explanation=f"{label_container(container)} runs, but its {probe} probe fails: {answer}.",
            hint="Check its logs, and the probe's path, port and timing.",
            certain=False,
            fields=(f"{probe}Probe", "ports", "image", "env", "envFrom", "args", "command"),
            pod=pod.name,
            container=container.name,
            evidence=trim_message(pod_events[-1].message),
            log=LogRequest(pod.name, container.name, tail=_LOG_LINES),
        )


def _diagnose_slow_init(pod: Pod) -> Iterator[Fault]:
    """The init container that the others wait for; a sidecar only until it has started."""
    for container in pod.containers:
        if container.init and _is_running(container) and not (container.ready or container.initialised):
            yield Fault(
                reason="PodInitializing",
                title="a sidecar is still starting" if container.sidecar else "an init container is still at work",
                explanation=f"{label_container(container)} of {pod.name} has not "
                f"{'started' if container.sidecar else 'ended'} yet.",
                hint="Its log tells what it waits for.",
                certain=False,
                fields=("initContainers",),
                pod=pod.name,
                container=container.name,
                log=LogRequest(pod.name, container.name, tail=_LOG_LINES),
            )


def _is_running(container: ContainerState) -> bool:
    return container.waiting is None and container.terminated is None
