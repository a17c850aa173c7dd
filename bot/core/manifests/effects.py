"""Judge how dangerous the change of one applied object is.

The object before is compared with the server's dry run. The manifest alone would not show what it removes.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_text
from bot.core.manifests.fields import REPLICAS
from bot.core.plan import ClusterWrite, FollowTarget, ObjectRef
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
        return bool(self._describe_danger())

    @property
    def notes(self) -> tuple[Note, ...]:
        """What is dangerous about it."""
        danger = self._describe_danger() if self.after else ""
        return (Note(f"{self.ref} {danger}.", Tone.WARN),) if danger else ()

    def _describe_danger(self) -> str:
        before, after = _get_pod_spec(self.before), _get_pod_spec(self.after)
        if not self.after:
            return "is deleted"
        if after and not self.before:
            return "is a new workload"
        changed = [
            name
            for name, of_pod, of_containers in _DANGERS
            if any(before.get(key) != after.get(key) for key in of_pod)
            or any(
                _collect_container_field(before, key) != _collect_container_field(after, key) for key in of_containers
            )
        ]
        if changed:
            return f"changes its {' and '.join(changed)}"
        replicas = get_int(self.after, REPLICAS)
        if replicas >= get_int(self.before, REPLICAS):
            return ""
        if get_path(self.after, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") == "Delete":
            return "deletes the volumes of the pods that it removes"
        return "" if replicas else "stops all its pods"


def list_follow_targets(writes: Sequence[ObjectWrite]) -> tuple[FollowTarget, ...]:
    """Return what is watched to its end: the workloads whose spec changes, or else a single new Job."""
    changed = [write for write in writes if write.after and write.before.get("spec") != write.after.get("spec")]
    workloads = [object_write.ref for object_write in changed if object_write.ref.api_version in WORKLOAD_API_VERSIONS]
    jobs = [object_write.ref for object_write in changed if object_write.ref.kind == "Job" and not object_write.before]
    return tuple(map(FollowTarget, workloads or (jobs if len(jobs) == 1 else ())))


def _get_pod_spec(manifest: Json) -> Json:
    return get_mapping(manifest, "spec.template.spec") or get_mapping(manifest, "spec.jobTemplate.spec.template.spec")


def _collect_container_field(pod: Json, key: str) -> Json:
    """Return one field of all containers that set it, by their names."""
    containers: list[Json] = [
        {**container, "hostPorts": [port["hostPort"] for port in get_items(container, "ports") if "hostPort" in port]}
        for container in (*get_items(pod, "containers"), *get_items(pod, "initContainers"))
    ]
    return {get_text(container, "name"): container[key] for container in containers if container.get(key)}
