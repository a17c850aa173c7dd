"""What is wrong with one pod, which rule it falls under, and since when. The words are those of a failed rollout."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.health.problem import Rule, Subject
from bot.core.health.rules import owners
from bot.core.health.rules.containers import crashing_since, out_of_memory
from bot.core.health.snapshots.cluster import Facts
from bot.core.pod import CRASH_LOOP_BACK_OFF, ContainerState, Pod
from bot.core.rollouts.container_faults import container_faults
from bot.core.rollouts.faults import Fault
from bot.core.rollouts.pod_faults import pod_faults

_HOLD: Final = {
    Rule.IMAGE_PULL: timedelta(minutes=2),
    Rule.CANNOT_START: timedelta(minutes=1),
    Rule.OUT_OF_MEMORY: timedelta(),
    Rule.CRASH_LOOP: timedelta(minutes=2),
    Rule.UNSCHEDULABLE: timedelta(minutes=5),
    Rule.STUCK_STARTING: timedelta(minutes=10),
    Rule.NOT_READY: timedelta(minutes=15),
}
_HOLD_WHILE_A_NODE_COMES: Final = timedelta(minutes=10)
_HOLD_WHILE_HALF_DOWN: Final = timedelta(minutes=5)
_YOUNG: Final = timedelta(minutes=2)  # a new pod may fail briefly while it gets its image, volumes and network
_MANY_RESTARTS: Final = 10  # this many restarts count as a crash loop without waiting

_PULLED: Final = frozenset({"ErrImagePull", "ImagePullBackOff"})
_OWN_FAULT: Final = ("not found", "manifest unknown", "no match")  # the registry answers well: the image is wrong
_KINDS: Final = {"secret": "Secret", "configmap": "ConfigMap"}  # pragma: allowlist secret
_MISSING: Final = re.compile(r'(secret|configmap) "([^"]+)" not found', re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Trouble:
    """One thing that is wrong with one pod. `since`, `values` and `shared` are those of the problem."""

    rule: Rule
    pod: Pod
    title: str
    sentence: str
    since: datetime
    hold: timedelta
    values: tuple[tuple[str, str], ...] = ()
    shared: Subject | None = None

    @property
    def due(self) -> datetime:
        """From when on it counts."""
        return max(self.since + self.hold, self.pod.created + _YOUNG)


def troubles(facts: Facts, pod: Pod) -> Iterator[Trouble]:
    """Yield a pod's container problems or, if there are none, its pod-level problems."""
    found = [trouble for one in pod.containers if (trouble := _of_container(facts, pod, one)) is not None]
    yield from found
    if not found and not pod.ready and (trouble := _around(facts, pod)) is not None:
        yield trouble


def _of_container(facts: Facts, pod: Pod, container: ContainerState) -> Trouble | None:
    """Return the trouble of a container that waits in vain, crashes again and again, or was killed for its memory."""
    if container.waiting is None and not container.restarts:
        return None
    fault = _fault(facts, pod, container)
    if fault is None:
        return None
    crashing = crashing_since(container, facts.now)
    since: datetime | None
    if container.waiting is not None and container.waiting.reason == fault.reason != CRASH_LOOP_BACK_OFF:
        # Secrets are needed to pull an image and for nothing else.
        rule = Rule.IMAGE_PULL if "imagePullSecrets" in fault.fields else Rule.CANNOT_START
        since = container.last.finished if container.last else pod.placed
    elif killed := out_of_memory(container, facts.now):
        rule, since = Rule.OUT_OF_MEMORY, crashing or killed.finished
    elif crashing:
        rule, since = Rule.CRASH_LOOP, crashing
    else:
        return None
    settled = rule is Rule.CRASH_LOOP and container.restarts >= _MANY_RESTARTS
    return Trouble(
        rule=rule,
        pod=pod,
        title=fault.title,
        sentence=fault.sentence,
        since=max(since or pod.created, pod.created),
        hold=timedelta() if settled else _HOLD[rule],
        values=(("container", container.name), ("restarts", str(container.restarts)), ("reason", fault.reason)),
        shared=_shared(facts, pod, container, fault),
    )


def _around(facts: Facts, pod: Pod) -> Trouble | None:
    """Return what keeps a pod from its node, from its start, or from being ready."""
    owner = facts.owner(pod)
    events = facts.events_of("Pod", pod.namespace, pod.name)
    hold = None
    if pod.unschedulable:
        rule, since, title, state = Rule.UNSCHEDULABLE, pod.placed, "no node takes the pod", "waits for a node"
        if any(event.reason == "TriggeredScaleUp" for event in events):
            hold = _HOLD_WHILE_A_NODE_COMES
    elif pod.node and pod.phase == "Pending":
        rule, since, title, state = Rule.STUCK_STARTING, pod.placed, "pod does not start", "has not started yet"
    elif pod.node and not owners.moves(facts, owner):
        rule, since, title, state = Rule.NOT_READY, pod.turned, "pod is not ready", "runs, but is not ready"
        hold = None if owners.half_ready(facts, owner) else _HOLD_WHILE_HALF_DOWN
    else:
        return None
    fault = next(pod_faults(pod, tuple(events), facts.now), None)
    refused = next((event.message for event in reversed(events) if event.reason == "NotTriggerScaleUp"), "")
    return Trouble(
        rule=rule,
        pod=pod,
        title=fault.title if fault else title,
        sentence=fault.sentence if fault else f"Pod {pod.name} {state}.",
        since=since or pod.created,
        hold=hold or _HOLD[rule],
        values=(("cluster autoscaler", refused),) if refused and rule is Rule.UNSCHEDULABLE else (),
    )


def _fault(facts: Facts, pod: Pod, container: ContainerState) -> Fault | None:
    """Describe a container's last termination, even if it is ready again between crashes."""
    item = facts.workload(facts.owner(pod))
    manifest = item.workload.manifest if item else {}
    alone = replace(pod, containers=(replace(container, ready=False),))
    events = tuple(facts.events_of("Pod", pod.namespace, pod.name))
    ended = container.terminated or container.last
    return next(container_faults(manifest, alone, events, (ended and ended.finished) or facts.now), None)


def _shared(facts: Facts, pod: Pod, container: ContainerState, fault: Fault) -> Subject | None:
    """Return what other workloads may fail on too: a registry that gives no answer, a missing Secret or ConfigMap."""
    if container.waiting is None:
        return None
    if container.waiting.reason in _PULLED:
        if any(mark in fault.evidence.lower() for mark in _OWN_FAULT):
            return None
        host, slash, _ = container.image.partition("/")
        named = slash and ("." in host or ":" in host or host == "localhost")
        return facts.subject("registry", "", host if named else "docker.io")
    missing = _MISSING.search(container.waiting.message)
    return facts.subject(_KINDS[missing[1].lower()], pod.namespace, missing[2]) if missing else None
