"""Which workloads an object belongs to: those that read it, mount it, or that it selects, scales or poses as; pure."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.apps import APP_LABELS
from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_path, get_strings, get_text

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
    return get_mapping(manifest, "spec.template") or get_mapping(manifest, "spec.jobTemplate.spec.template")


def read_pod_labels(manifest: Json) -> Json:
    return get_mapping(find_template(manifest), "metadata.labels")


def select_app_labels(labels: Json) -> dict[str, str]:
    return {label: get_text(labels[label]) for label in APP_LABELS if labels.get(label)}


def list_app_names(manifest: Json) -> tuple[str, ...]:
    """Return the apps that the labels of an object and of its pods name, then its own name and those of its owners."""
    labels = (get_mapping(manifest, "metadata.labels"), read_pod_labels(manifest))
    apps = (name for label_set in labels for name in select_app_labels(label_set).values())
    owners = (get_text(owner, "name") for owner in get_items(manifest, "metadata.ownerReferences"))
    return tuple(dict.fromkeys(filter(None, (*apps, get_text(manifest, "metadata.name"), *owners))))


def belongs_to(manifest: Json, workload: Json, services: Sequence[Json]) -> bool:
    """Tell whether an object belongs to a workload or CronJob of its namespace. Both have their `kind`."""
    kind, name = get_text(manifest, "kind"), get_text(manifest, "metadata.name")
    if find_template(manifest):
        return is_owned_by(manifest, workload) or _resembles_workload(read_pod_labels(manifest), workload, services)
    backends = set(_list_backends(manifest.get("spec"))) if kind == "Ingress" else set()
    backend_services = (service for service in services if get_text(service, "metadata.name") in backends)
    scaled = get_mapping(manifest, "spec.scaleTargetRef") or get_mapping(manifest, "spec.targetRef")
    return (
        (kind, name) in set(list_references(get_mapping(find_template(workload), "spec")))
        or (kind == "PersistentVolumeClaim" and _is_template_claim(name, workload))
        or (get_text(scaled, "kind"), get_text(scaled, "name"))
        == (get_text(workload, "kind"), get_text(workload, "metadata.name"))
        or _selects_labels(manifest, read_pod_labels(workload))
        or any(belongs_to(service, workload, ()) for service in backend_services)
        or _shares_app_labels(get_mapping(manifest, "metadata.labels"), workload)
        or is_owned_by(manifest, workload)
    )


def is_owned_by(manifest: Json, workload: Json) -> bool:
    """Tell whether a workload made an object, itself or through a Job: that is named after its CronJob."""
    kind, name = get_text(workload, "kind"), get_text(workload, "metadata.name")
    owners = [
        (get_text(owner, "kind"), get_text(owner, "name")) for owner in get_items(manifest, "metadata.ownerReferences")
    ]
    jobs = (owner_name for owner_kind, owner_name in owners if owner_kind == "Job")
    return (kind, name) in owners or (kind == "CronJob" and any(job.startswith(f"{name}-") for job in jobs))


def attribute_pods(running: Json, controllers: Sequence[Json]) -> Json:
    """Return the maker of a pod or Job, with what runs in place of its template; without a maker, the pod or Job."""
    owners = get_items(running, "metadata.ownerReferences")
    replica_sets = (get_text(owner, "name") for owner in owners if get_text(owner, "kind") == "ReplicaSet")
    deployments = {("Deployment", name.rpartition("-")[0]) for name in replica_sets}
    for controller in controllers:
        if (get_text(controller, "kind"), get_text(controller, "metadata.name")) in deployments or is_owned_by(
            running, controller
        ):
            return {**controller, "spec": {**get_mapping(controller, "spec"), "template": find_template(running)}}
    return running


def list_references(value: JsonValue) -> Iterator[tuple[str, str]]:
    """Yield the kind and name of each object that a pod's spec, or a part of it, names."""
    for item in get_items(value):
        yield from list_references(item)
    if not isinstance(value, Mapping):
        return
    for field, inner in value.items():
        if field in _REFERENCES:
            for source in (get_mapping(inner), *get_items(inner)):
                yield (
                    _REFERENCES[field],
                    get_text(source, "name") or get_text(source, "secretName") or get_text(source, "claimName"),
                )
        elif field == "serviceAccountName":
            yield "ServiceAccount", get_text(inner)
        else:
            yield from list_references(inner)


def _resembles_workload(labels: Json, workload: Json, services: Sequence[Json]) -> bool:
    """Tell whether pods with these labels are taken for the workload's: by itself, by a Service, or by people."""
    workload_labels = read_pod_labels(workload)
    return (
        _matches_selector(get_path(workload, "spec.selector") or None, labels)
        or _shares_app_labels(labels, workload)
        or any(_selects_labels(service, labels) and _selects_labels(service, workload_labels) for service in services)
    )


def _shares_app_labels(labels: Json, workload: Json) -> bool:
    app_labels = select_app_labels(labels)
    workload_labels = (get_mapping(workload, "metadata.labels"), read_pod_labels(workload))
    return bool(app_labels) and any(
        app_labels.items() <= select_app_labels(label_set).items() for label_set in workload_labels
    )


def _selects_labels(manifest: Json, labels: Json) -> bool:
    kind = get_text(manifest, "kind")
    if kind == "Service":
        selector = get_mapping(manifest, "spec.selector")
        return bool(selector) and _matches_selector({"matchLabels": selector}, labels)
    return kind in _POD_SELECTORS and _matches_selector(get_path(manifest, _POD_SELECTORS[kind]), labels)


def _matches_selector(selector: JsonValue, labels: Json) -> bool:
    """Evaluate a label selector. An empty one selects every pod, a missing one none."""
    return (
        selector is not None
        and all(labels.get(key) == value for key, value in get_mapping(selector, "matchLabels").items())
        and all(_matches_expression(expression, labels) for expression in get_items(selector, "matchExpressions"))
    )


def _matches_expression(expression: Json, labels: Json) -> bool:
    key, operator = get_text(expression, "key"), get_text(expression, "operator")
    present = labels.get(key) in get_strings(expression, "values") if operator in ("In", "NotIn") else key in labels
    return present == (operator in ("In", "Exists"))


def _list_backends(spec: JsonValue) -> Iterator[str]:
    yield get_text(spec, "defaultBackend.service.name")
    for rule in get_items(spec, "rules"):
        yield from (get_text(path, "backend.service.name") for path in get_items(rule, "http.paths"))


def _is_template_claim(claim: str, workload: Json) -> bool:
    """A StatefulSet names its claims `template-set-ordinal`."""
    name = get_text(workload, "metadata.name")
    prefixes = (
        f"{get_text(template, 'metadata.name')}-{name}" for template in get_items(workload, "spec.volumeClaimTemplates")
    )
    return any(re.fullmatch(rf"{re.escape(prefix)}-\d+", claim) for prefix in prefixes)
