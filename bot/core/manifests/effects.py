"""Judge how dangerous the change of one applied object is.

The object before is compared with the server's dry run. The manifest alone would not show what it removes.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.json_values import Json, items, mapping, number, pick, text
from bot.core.manifests.fields import REPLICAS
from bot.core.plan import ClusterWrite, Followed, ObjectRef
from bot.core.reply import Note, Tone
from bot.core.workload import WORKLOAD_API_VERSIONS, Workload

# What makes a change dangerous: its name, the fields of the pod, and those of each container.
_DANGERS: Final = (
    ("service account", ("serviceAccountName", "automountServiceAccountToken"), ()),
    ("volumes", ("volumes",), ("volumeMounts", "volumeDevices")),
    ("security context", ("securityContext", "runtimeClassName", "shareProcessNamespace"), ("securityContext",)),
    ("host access", ("hostNetwork", "hostPID", "hostIPC", "hostUsers", "nodeName"), ("hostPorts",)),
)


@dataclass(frozen=True, slots=True)
class ObjectWrite:
    """A write with its object before and after it; empty where the object does not exist.

    `users` are the workloads that read it.
    """

    write: ClusterWrite
    before: Json
    after: Json
    users: tuple[Workload, ...] = ()

    @property
    def ref(self) -> ObjectRef:
        return self.write.target

    @property
    def dangerous(self) -> bool:
        return bool(self._danger())

    @property
    def notes(self) -> tuple[Note, ...]:
        """What is dangerous about it."""
        danger = self._danger() if self.after else ""
        return (Note(f"{self.ref} {danger}.", Tone.WARN),) if danger else ()

    def _danger(self) -> str:
        before, after = _pod(self.before), _pod(self.after)
        if not self.after:
            return "is deleted"
        if after and not self.before:
            return "is a new workload"
        changed = [
            name
            for name, of_pod, of_containers in _DANGERS
            if any(before.get(key) != after.get(key) for key in of_pod)
            or any(_each(before, key) != _each(after, key) for key in of_containers)
        ]
        if changed:
            return f"changes its {' and '.join(changed)}"
        replicas = number(self.after, REPLICAS)
        if replicas >= number(self.before, REPLICAS):
            return ""
        if pick(self.after, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") == "Delete":
            return "deletes the volumes of the pods that it removes"
        return "" if replicas else "stops all its pods"


def followed(writes: Sequence[ObjectWrite]) -> tuple[Followed, ...]:
    """Return what is watched to its end: the workloads whose spec changes, or else a single new Job."""
    changed = [one for one in writes if one.after and one.before.get("spec") != one.after.get("spec")]
    workloads = [one.ref for one in changed if one.ref.api_version in WORKLOAD_API_VERSIONS]
    jobs = [one.ref for one in changed if one.ref.kind == "Job" and not one.before]
    return tuple(map(Followed, workloads or (jobs if len(jobs) == 1 else ())))


def _pod(manifest: Json) -> Json:
    return mapping(manifest, "spec.template.spec") or mapping(manifest, "spec.jobTemplate.spec.template.spec")


def _each(pod: Json, key: str) -> Json:
    """Return one field of all containers that set it, by their names."""
    containers: list[Json] = [
        {**one, "hostPorts": [port["hostPort"] for port in items(one, "ports") if "hostPort" in port]}
        for one in (*items(pod, "containers"), *items(pod, "initContainers"))
    ]
    return {text(one, "name"): one[key] for one in containers if one.get(key)}
