"""What keeps pods from being placed, set up, or counted as ready, outside their containers. Pure."""

import re
from collections.abc import Iterator
from datetime import datetime
from typing import Final

from bot.core.pod import STARTING_REASONS, ContainerState, Event, LogRequest, Pod
from bot.core.rollouts.faults import Fault, events_of, named, trim
from bot.core.rollouts.node_groups import GROWS, STAYS, newest_word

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
_LACKING: Final = re.compile(r"\d+/\d+ nodes are available: .*?(?=\. |\.?$)", re.DOTALL)
_LOG_LINES: Final = 8


def pod_faults(pod: Pod, events: tuple[Event, ...], now: datetime) -> Iterator[Fault]:
    """What keeps one pod from being placed, set up, or ready."""
    old = (now - pod.created).total_seconds()
    if pod.phase == "Failed" and pod.reason:
        yield _failed(pod)
    elif pod.unschedulable:
        yield _unschedulable(pod, events, now)
    elif pod.scheduling_gates and not pod.node:
        yield _gated(pod)
    elif pod.readiness_gates:
        yield _unconfirmed(pod)
    elif not pod.ready:
        yield from _set_up(pod, events, now)
        if old >= _PROBE_GRACE_SECONDS:
            yield from _probes(pod, events)
        if old >= _INIT_GRACE_SECONDS:
            yield from _long_init(pod)


def _failed(pod: Pod) -> Fault:
    because = f": {trim(pod.message).rstrip('.')}" if pod.message else ""
    return Fault(
        reason=pod.reason,
        title="pod was evicted" if pod.reason == "Evicted" else "pod failed",
        sentence=f"Pod {pod.name} ended ({pod.reason}{because}). Its controller creates another.",
        hint="If it happens again, look at its node.",
        certain=False,
        fields=("resources",),
        pod=pod.name,
    )


def _unschedulable(pod: Pod, events: tuple[Event, ...], now: datetime) -> Fault:
    lacking = _LACKING.match(pod.unschedulable)
    why = trim(lacking[0] if lacking else pod.unschedulable).rstrip(".")
    told = events_of(pod, events, *GROWS, STAYS)
    growing = bool(told) and told[-1].reason in GROWS
    grace = _SCALE_UP_GRACE_SECONDS if growing else _NODE_GRACE_SECONDS
    certain = (now - pod.created).total_seconds() >= grace
    volume = "persistentvolumeclaim" in why.lower()
    coming = f"; {newest_word(told)}" if told and not (growing and certain) else ""
    return Fault(
        reason="Unschedulable",
        title="waiting for a volume" if volume else "no node takes the pod" if certain else "waiting for a node",
        sentence=f"Pod {pod.name} waits for a node{coming}: {why}.",
        hint="Check the volume claim and its storage class." if volume else _room(why),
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


def _room(why: str) -> str:
    """What helps a pod that no node takes, by the scheduler's reasons."""
    if "anti-affinity" in why and "Insufficient" not in why:
        return "Add a node or run fewer pods: these pods may not share a node."
    return "Ask for less, free or add a node, or undo."


def _gated(pod: Pod) -> Fault:
    several = len(pod.scheduling_gates) > 1
    gates = ", ".join(f"`{gate}`" for gate in pod.scheduling_gates)
    return Fault(
        reason="SchedulingGated",
        title="held back by a scheduling gate",
        sentence=f"Pod {pod.name} is not scheduled yet: the scheduling gate{'s' if several else ''} {gates} "
        f"{'hold' if several else 'holds'} it back.",
        hint="The tool that set the gate removes it, a job queue for example. Look at its state.",
        certain=False,
        fields=("schedulingGates",),
        pod=pod.name,
    )


def _unconfirmed(pod: Pod) -> Fault:
    return Fault(
        reason="ReadinessGatesNotReady",
        title="a readiness gate is not met",
        sentence=f"All containers of pod {pod.name} are ready, but the pod is not: "
        f"{trim(pod.readiness_gates).rstrip('.')}.",
        hint="The controller behind the gate sets it, a load balancer's for example. Look at its log.",
        certain=False,
        fields=("readinessGates", "readinessProbe", "ports"),
        pod=pod.name,
    )


def _set_up(pod: Pod, events: tuple[Event, ...], now: datetime) -> Iterator[Fault]:
    # Once a container was made the set-up is over, and its events tell of the past.
    if not all(one.waiting is not None and one.waiting.reason in STARTING_REASONS for one in pod.containers):
        return
    told = events_of(pod, events, *_SET_UP)
    if not told:
        return
    newest = told[-1]
    missing = "not found" in newest.message
    lasted = (now - max(newest.first or pod.created, pod.created)).total_seconds()
    title, hint = _SET_UP[newest.reason]
    yield Fault(
        reason=newest.reason,
        title=title,
        sentence=f"Pod {pod.name} waits: {trim(newest.message).rstrip('.')}.",
        hint="Create what is missing, or undo." if missing else hint,
        certain=lasted >= (_MISSING_GRACE_SECONDS if missing else _SET_UP_GRACE_SECONDS),
        fields=("volumes", "volumeMounts") if (title, hint) == _VOLUME else (),
        pod=pod.name,
        evidence=trim(newest.message),
    )


def _probes(pod: Pod, events: tuple[Event, ...]) -> Iterator[Fault]:
    """Failing probes of containers that run; a probe that kills is told with the crash."""
    unhealthy = events_of(pod, events, "Unhealthy")
    for container in pod.containers:
        if container.ready or not _runs(container) or (container.init and not container.sidecar):
            continue
        told = [event for event in unhealthy if f"{{{container.name}}}" in event.field]
        if not told:
            continue
        probe, _, rest = told[-1].message.partition(" probe ")
        probe = probe.lower()
        answer = trim(rest.partition(": ")[2] or rest).rstrip(".")
        yield Fault(
            reason="Unhealthy",
            title=f"{probe} probe fails",
            sentence=f"{named(container)} runs, but its {probe} probe fails: {answer}.",
            hint="Check its logs, and the probe's path, port and timing.",
            certain=False,
            fields=(f"{probe}Probe", "ports", "image", "env", "envFrom", "args", "command"),
            pod=pod.name,
            container=container.name,
            evidence=trim(told[-1].message),
            log=LogRequest(pod.name, container.name, tail=_LOG_LINES),
        )


def _long_init(pod: Pod) -> Iterator[Fault]:
    """The init container that the others wait for; a sidecar only until it has started."""
    for container in pod.containers:
        if container.init and _runs(container) and not (container.ready or container.initialised):
            yield Fault(
                reason="PodInitializing",
                title="a sidecar is still starting" if container.sidecar else "an init container is still at work",
                sentence=f"{named(container)} of {pod.name} has not {'started' if container.sidecar else 'ended'} yet.",
                hint="Its log tells what it waits for.",
                certain=False,
                fields=("initContainers",),
                pod=pod.name,
                container=container.name,
                log=LogRequest(pod.name, container.name, tail=_LOG_LINES),
            )


def _runs(container: ContainerState) -> bool:
    return container.waiting is None and container.terminated is None
