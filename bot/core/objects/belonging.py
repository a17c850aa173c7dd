"""Which workloads an object belongs to: those that read it, mount it, or that it selects, scales or poses as; pure."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.apps import APP_LABELS
from bot.core.json_values import Json, JsonValue, items, mapping, pick, text, words

# The fields of a pod's spec that name another object, with the kind of that object.
_REFERENCES: Final = {
    "configMap": "ConfigMap",
    "configMapRef": "ConfigMap",
    "configMapKeyRef": "ConfigMap",
    "secret": "Secret",  # pragma: allowlist secret
    "secretRef": "Secret",  # pragma: allowlist secret
    "secretKeyRef": "Secret",  # pragma: allowlist secret
    "nodePublishSecretRef": "Secret",  # pragma: allowlist secret
    "imagePullSecrets": "Secret",  # pragma: allowlist secret
    "persistentVolumeClaim": "PersistentVolumeClaim",
}
_POD_SELECTORS: Final = {"PodDisruptionBudget": "spec.selector", "NetworkPolicy": "spec.podSelector"}


def find_template(manifest: Json) -> Json:
    """Return the template of the pods that an object makes, for a pod itself; empty for other objects."""
    if manifest.get("kind") == "Pod":
        return manifest
    return mapping(manifest, "spec.template") or mapping(manifest, "spec.jobTemplate.spec.template")


def read_pod_labels(manifest: Json) -> Json:
    return mapping(find_template(manifest), "metadata.labels")


def select_app_labels(labels: Json) -> dict[str, str]:
    return {label: text(labels[label]) for label in APP_LABELS if labels.get(label)}


def list_app_names(manifest: Json) -> tuple[str, ...]:
    """Return the apps that the labels of an object and of its pods name, then its own name and those of its owners."""
    labels = (mapping(manifest, "metadata.labels"), read_pod_labels(manifest))
    apps = (name for found in labels for name in select_app_labels(found).values())
    owners = (text(owner, "name") for owner in items(manifest, "metadata.ownerReferences"))
    return tuple(dict.fromkeys(filter(None, (*apps, text(manifest, "metadata.name"), *owners))))


def belongs_to(manifest: Json, workload: Json, services: Sequence[Json]) -> bool:
    """Tell whether an object belongs to a workload or CronJob of its namespace. Both have their `kind`."""
    kind, name = text(manifest, "kind"), text(manifest, "metadata.name")
    if find_template(manifest):
        return is_owned_by(manifest, workload) or _poses_as(read_pod_labels(manifest), workload, services)
    backends = set(_list_backends(manifest.get("spec"))) if kind == "Ingress" else set()
    behind = (service for service in services if text(service, "metadata.name") in backends)
    scaled = mapping(manifest, "spec.scaleTargetRef") or mapping(manifest, "spec.targetRef")
    return (
        (kind, name) in set(list_references(mapping(find_template(workload), "spec")))
        or (kind == "PersistentVolumeClaim" and _is_template_claim(name, workload))
        or (text(scaled, "kind"), text(scaled, "name")) == (text(workload, "kind"), text(workload, "metadata.name"))
        or _selects(manifest, read_pod_labels(workload))
        or any(belongs_to(service, workload, ()) for service in behind)
        or _shares_app_labels(mapping(manifest, "metadata.labels"), workload)
        or is_owned_by(manifest, workload)
    )


def is_owned_by(manifest: Json, workload: Json) -> bool:
    """Tell whether a workload made an object, itself or through a Job: that is named after its CronJob."""
    kind, name = text(workload, "kind"), text(workload, "metadata.name")
    owners = [(text(owner, "kind"), text(owner, "name")) for owner in items(manifest, "metadata.ownerReferences")]
    jobs = (owner_name for owner_kind, owner_name in owners if owner_kind == "Job")
    return (kind, name) in owners or (kind == "CronJob" and any(job.startswith(f"{name}-") for job in jobs))


def attribute_pods(running: Json, makers: Sequence[Json]) -> Json:
    """Return the maker of a pod or Job, with what runs in place of its template; without a maker, the pod or Job."""
    owners = items(running, "metadata.ownerReferences")
    replica_sets = (text(owner, "name") for owner in owners if text(owner, "kind") == "ReplicaSet")
    deployments = {("Deployment", name.rpartition("-")[0]) for name in replica_sets}
    for maker in makers:
        if (text(maker, "kind"), text(maker, "metadata.name")) in deployments or is_owned_by(running, maker):
            return {**maker, "spec": {**mapping(maker, "spec"), "template": find_template(running)}}
    return running


def list_references(value: JsonValue) -> Iterator[tuple[str, str]]:
    """Yield the kind and name of each object that a pod's spec, or a part of it, names."""
    for item in items(value):
        yield from list_references(item)
    if not isinstance(value, Mapping):
        return
    for field, inner in value.items():
        if field in _REFERENCES:
            for source in (mapping(inner), *items(inner)):
                yield (
                    _REFERENCES[field],
                    text(source, "name") or text(source, "secretName") or text(source, "claimName"),
                )
        elif field == "serviceAccountName":
            yield "ServiceAccount", text(inner)
        else:
            yield from list_references(inner)


def _poses_as(labels: Json, workload: Json, services: Sequence[Json]) -> bool:
    """Tell whether pods with these labels are taken for the workload's: by itself, by a Service, or by people."""
    theirs = read_pod_labels(workload)
    return (
        _matches(pick(workload, "spec.selector") or None, labels)
        or _shares_app_labels(labels, workload)
        or any(_selects(service, labels) and _selects(service, theirs) for service in services)
    )


def _shares_app_labels(labels: Json, workload: Json) -> bool:
    ours = select_app_labels(labels)
    theirs = (mapping(workload, "metadata.labels"), read_pod_labels(workload))
    return bool(ours) and any(ours.items() <= select_app_labels(found).items() for found in theirs)


def _selects(manifest: Json, labels: Json) -> bool:
    kind = text(manifest, "kind")
    if kind == "Service":
        wanted = mapping(manifest, "spec.selector")
        return bool(wanted) and _matches({"matchLabels": wanted}, labels)
    return kind in _POD_SELECTORS and _matches(pick(manifest, _POD_SELECTORS[kind]), labels)


def _matches(selector: JsonValue, labels: Json) -> bool:
    """Evaluate a label selector. An empty one selects every pod, a missing one none."""
    return (
        selector is not None
        and all(labels.get(key) == value for key, value in mapping(selector, "matchLabels").items())
        and all(_holds(expression, labels) for expression in items(selector, "matchExpressions"))
    )


def _holds(expression: Json, labels: Json) -> bool:
    key, operator = text(expression, "key"), text(expression, "operator")
    found = labels.get(key) in words(expression, "values") if operator in ("In", "NotIn") else key in labels
    return found == (operator in ("In", "Exists"))


def _list_backends(spec: JsonValue) -> Iterator[str]:
    yield text(spec, "defaultBackend.service.name")
    for rule in items(spec, "rules"):
        yield from (text(path, "backend.service.name") for path in items(rule, "http.paths"))


def _is_template_claim(claim: str, workload: Json) -> bool:
    """A StatefulSet names its claims `template-set-ordinal`."""
    name = text(workload, "metadata.name")
    prefixes = (
        f"{text(template, 'metadata.name')}-{name}" for template in items(workload, "spec.volumeClaimTemplates")
    )
    return any(re.fullmatch(rf"{re.escape(prefix)}-\d+", claim) for prefix in prefixes)
