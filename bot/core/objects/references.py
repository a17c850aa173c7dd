"""Which objects of its namespace an object needs in order to work; pure."""

from collections.abc import Iterator
from typing import Final

from bot.core.json_values import Json, JsonValue, get_items, get_path, get_text
from bot.core.workload import WORKLOAD_KINDS

_POD_MAKERS: Final = ("ReplicaSet", "StatefulSet", "DaemonSet", "Job")


def list_references(kind: str, manifest: Json) -> frozenset[tuple[str, str]]:
    """Return the kind and name of each. What has finished needs nothing; a workload or Job speaks for its pods."""
    return frozenset((target, name) for target, name in _find_references(kind, manifest) if name)


def _find_references(kind: str, manifest: Json) -> Iterator[tuple[str, str]]:
    if kind == "Ingress":
        paths = (path for rule in get_items(manifest, "spec.rules") for path in get_items(rule, "http.paths"))
        backends = (get_path(manifest, "spec.defaultBackend"), *(path.get("backend") for path in paths))
        yield from (("Service", get_text(backend, "service.name")) for backend in backends)
    elif kind == "HorizontalPodAutoscaler":
        yield get_text(manifest, "spec.scaleTargetRef.kind"), get_text(manifest, "spec.scaleTargetRef.name")
    elif kind == "CronJob":
        yield from _find_in_pod(get_path(manifest, "spec.jobTemplate.spec.template.spec"))
    elif kind in WORKLOAD_KINDS or (kind == "Job" and not _has_job_ended(manifest)):
        yield from _find_in_pod(get_path(manifest, "spec.template.spec"))
    elif kind == "Pod" and get_text(manifest, "status.phase") not in ("Succeeded", "Failed"):
        owners = get_items(manifest, "metadata.ownerReferences")
        if not any(owner.get("controller") and owner.get("kind") in _POD_MAKERS for owner in owners):
            yield from _find_in_pod(get_path(manifest, "spec"))


def _has_job_ended(job: Json) -> bool:
    conditions = get_items(job, "status.conditions")
    return any(item.get("type") in ("Complete", "Failed") and item.get("status") == "True" for item in conditions)


def _find_in_pod(spec: JsonValue) -> Iterator[tuple[str, str]]:
    for container in (*get_items(spec, "containers"), *get_items(spec, "initContainers")):
        yield from (("ConfigMap", get_text(source, "configMapRef.name")) for source in get_items(container, "envFrom"))
        yield from (
            ("ConfigMap", get_text(entry, "valueFrom.configMapKeyRef.name")) for entry in get_items(container, "env")
        )
    for volume in get_items(spec, "volumes"):
        yield "PersistentVolumeClaim", get_text(volume, "persistentVolumeClaim.claimName")
        for source in (volume, *get_items(volume, "projected.sources")):
            yield "ConfigMap", get_text(source, "configMap.name")
