"""Diagnose a stuck rollout: pick the main fault of the new pods, and the changed field that caused it.

Pure. Faults of containers are in `container_faults.py`, those around them in `pod_faults.py`, of pods that cannot be
created in `creation_faults.py`. The values of variables are never repeated: one of them may be a password.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final, Self

from bot.core.diagnosis.container_faults import find_container_faults
from bot.core.diagnosis.creation_faults import find_creation_fault
from bot.core.diagnosis.faults import Fault, trim_message
from bot.core.diagnosis.pod_faults import find_pod_faults
from bot.core.json_values import JsonValue, get_path, split_path
from bot.core.plan import FieldChange
from bot.core.pod import Event, Pod
from bot.core.rollouts.tracked_write import is_restart
from bot.core.workload import Revision, Workload


@dataclass(frozen=True, slots=True)
class Cause:
    """The fault to tell.

    `similar_pods` is how many more pods have the same; `blame` a clause about the changed field, or "".

    `output` are the last lines of the log that `fault.log` names, "" until they are read. `inherited`: the
    pod is of an older revision and only in the way, which says nothing against the new one.
    """

    fault: Fault
    similar_pods: int = 0
    blame: str = ""
    output: str = ""
    inherited: bool = False

    @property
    def certain(self) -> bool:
        """Whether the rollout is stuck on it; otherwise it is a hint that may pass."""
        return self.fault.certain

    def is_same_as(self, other: Self | None) -> bool:
        """Return whether this is still the same cause, so that its log need not be read again."""
        return other is not None and (self.fault.pod, self.fault.explanation) == (
            other.fault.pod,
            other.fault.explanation,
        )


def diagnose_rollout(
    workload: Workload,
    revision: Revision,
    pods: Sequence[Pod],
    events: Sequence[Event],
    *,
    now: datetime,
    since: datetime,
    changes: Sequence[FieldChange] = (),
) -> Cause | None:
    """The gravest fault of a revision, certain ones before hints; None where nothing is wrong.

    `pods` are those of this revision alone; `events` may be about anything, oldest first. `since` is when the rollout
    began: what was refused before is forgotten. `changes` are the fields that the write changed.
    """
    all_events = tuple(events)
    present = sorted((pod for pod in pods if not pod.deleting), key=lambda pod: pod.name)
    faults: list[Fault] = []
    for pod in present:
        faults.extend(find_container_faults(workload.manifest, pod, all_events, now))
        faults.extend(find_pod_faults(pod, all_events, now))
    if (refused := find_creation_fault(workload, revision.name, len(present), all_events, since=since)) is not None:
        faults.append(refused)
    worst = next((fault for fault in faults if fault.certain), faults[0] if faults else None)
    if worst is None:
        return None
    others = {fault.pod for fault in faults if fault.title == worst.title} - {worst.pod}
    return Cause(worst, similar_pods=len(others), blame=describe_suspect_changes(worst, changes))


def find_blocking_pod(
    workload: Workload, old: Sequence[Pod], events: Sequence[Event], *, now: datetime
) -> Cause | None:
    """The broken pod of an older revision that keeps a StatefulSet from going on; None where there is none.

    One that goes in order replaces no pod before all are ready, not even the broken one (kubernetes/kubernetes#67250).
    """
    if not workload.kind.ordered or get_path(workload.manifest, "spec.podManagementPolicy") == "Parallel":
        return None
    all_events = tuple(events)
    for pod in sorted(old, key=lambda pod: pod.name):
        faults = (
            *find_container_faults(workload.manifest, pod, all_events, now),
            *find_pod_faults(pod, all_events, now),
        )
        worst = next((fault for fault in faults if fault.certain and not pod.ready), None)
        if worst is not None:
            delete = f"kubectl delete pod {pod.name} -n {workload.place.namespace}"
            hint = f"Run `{delete}`: it comes back with the new version."
            if worst.reason == "Unschedulable":  # its replacement would have the same problem
                hint = f"{worst.hint} Deleting the pod helps only if the new version fits on a node."
            fault = replace(
                worst,
                title=f"pod {pod.name} of an older revision is broken and stands in the way",
                explanation=f"{worst.explanation} A StatefulSet that goes in order replaces no pod before all "
                "are ready.",
                hint=hint,
            )
            return Cause(fault, inherited=True)
    return None


_CONTAINERS: Final = ("containers", "initContainers")
_MOST: Final = 3
_PLURALS: Final = ("args", "resources")
_NOUNS: Final = {
    "image": "the image",
    "command": "the command",
    "args": "the arguments",
    "replicas": "the number of replicas",
    "readinessProbe": "the readiness probe",
    "livenessProbe": "the liveness probe",
    "startupProbe": "the startup probe",
    "resources": "the resources",
    "envFrom": "where the variables come from",
    "volumes": "a volume",
    "volumeMounts": "a mount",
    "securityContext": "the security context",
    "nodeSelector": "the node selector",
    "serviceAccountName": "the service account",
}


def describe_suspect_changes(fault: Fault, changes: Sequence[FieldChange]) -> str:
    """Describe the changed fields that may have caused the fault, as a clause; "" if there are none.

    If the change was only a restart, say that the cause is outside the object, unless pod creation was refused.
    """
    if is_restart(changes):
        if not fault.pod:
            return ""
        return "nothing but a restart, so look outside it: the registry, the configuration, the nodes"
    ranked = [
        (fault.fields.index(field), order, field, change)
        for order, change in enumerate(changes)
        if (field := _find_suspect_field(change, fault)) is not None
    ]
    suspects = sorted(ranked, key=lambda suspect: suspect[:2])
    return ", and ".join(dict.fromkeys(_describe_change(field, change) for _, _, field, change in suspects[:_MOST]))


def _find_suspect_field(change: FieldChange, fault: Fault) -> str | None:
    """The first of the fault's fields that lies on the change's path, if the change concerns the fault's container."""
    steps = split_path(change.path)
    for at, step in enumerate(steps[:-1]):
        following = steps[at + 1]
        if step in _CONTAINERS and isinstance(following, tuple) and fault.container not in ("", following[1]):
            return None
    if "volumes" in steps:  # the image of a volume is not the container's
        return "volumes" if "volumes" in fault.fields else None
    return next((step for step in steps if isinstance(step, str) and step in fault.fields), None)


def _describe_change(field: str, change: FieldChange) -> str:
    steps = split_path(change.path)
    if field == "env":
        name = next((step[1] for step in steps[steps.index("env") :] if isinstance(step, tuple)), "")
        return (
            f"the variable `{name}` {_choose_verb(change)}" if name else f"the variables {_choose_verb(change, 'were')}"
        )
    below = [step if isinstance(step, str) else step[1] for step in steps[steps.index(field) + 1 :]]
    noun = _NOUNS.get(field, f"`{field}`")
    if below:
        noun = f"{noun} (`{'.'.join(below)}`)"
    if _is_scalar(change.before) and _is_scalar(change.after):
        return f"{noun} changed from {_format_value(change.before)} to {_format_value(change.after)}"
    return f"{noun} {_choose_verb(change, 'were' if field in _PLURALS else 'was')}"


def _choose_verb(change: FieldChange, be: str = "was") -> str:
    if change.before is None:
        return f"{be} added"
    return f"{be} removed" if change.after is None else "changed"


def _is_scalar(value: JsonValue) -> bool:
    return isinstance(value, str | int | float | bool)


def _format_value(value: JsonValue) -> str:
    return f"`{trim_message(str(value), 120)}`"
