"""Which objects of its namespace an object needs in order to work; pure."""

from collections.abc import Iterator
from typing import Final

from bot.core.json_values import Json, JsonValue, items, pick, text
from bot.core.workload import WORKLOAD_KINDS

_POD_MAKERS: Final = ("ReplicaSet", "StatefulSet", "DaemonSet", "Job")


def list_references(kind: str, manifest: Json) -> frozenset[tuple[str, str]]:
    """Return the kind and name of each. What has finished needs nothing; a workload or Job speaks for its pods."""
    return frozenset((target, name) for target, name in _find_references(kind, manifest) if name)


def _find_references(kind: str, manifest: Json) -> Iterator[tuple[str, str]]:
    if kind == "Ingress":
        paths = (path for rule in items(manifest, "spec.rules") for path in items(rule, "http.paths"))
        backends = (pick(manifest, "spec.defaultBackend"), *(path.get("backend") for path in paths))
        yield from (("Service", text(backend, "service.name")) for backend in backends)
    elif kind == "HorizontalPodAutoscaler":
        yield text(manifest, "spec.scaleTargetRef.kind"), text(manifest, "spec.scaleTargetRef.name")
    elif kind == "CronJob":
        yield from _find_in_pod(pick(manifest, "spec.jobTemplate.spec.template.spec"))
    elif kind in WORKLOAD_KINDS or (kind == "Job" and not _has_job_ended(manifest)):
        yield from _find_in_pod(pick(manifest, "spec.template.spec"))
    elif kind == "Pod" and text(manifest, "status.phase") not in ("Succeeded", "Failed"):
        owners = items(manifest, "metadata.ownerReferences")
        if not any(owner.get("controller") and owner.get("kind") in _POD_MAKERS for owner in owners):
            yield from _find_in_pod(pick(manifest, "spec"))


def _has_job_ended(job: Json) -> bool:
    conditions = items(job, "status.conditions")
    return any(item.get("type") in ("Complete", "Failed") and item.get("status") == "True" for item in conditions)


def _find_in_pod(spec: JsonValue) -> Iterator[tuple[str, str]]:
    for container in (*items(spec, "containers"), *items(spec, "initContainers")):
        yield from (("ConfigMap", text(source, "configMapRef.name")) for source in items(container, "envFrom"))
        yield from (("ConfigMap", text(entry, "valueFrom.configMapKeyRef.name")) for entry in items(container, "env"))
    for volume in items(spec, "volumes"):
        yield "PersistentVolumeClaim", text(volume, "persistentVolumeClaim.claimName")
        for source in (volume, *items(volume, "projected.sources")):
            yield "ConfigMap", text(source, "configMap.name")
