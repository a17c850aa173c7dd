"""Which commands usually make the change of an object, so that their gates apply whichever command makes it; pure."""

from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.json_values import Json, items, mapping, number, pick, text
from bot.core.objects.belonging import find_template, list_references, read_pod_labels, select_app_labels
from bot.core.workload import WORKLOAD_API_VERSIONS

_REPLICAS: Final = "spec.replicas"
# Commands that make the same kind of change. One of them meets the gates of those before it, other commands of all.
_VARIABLES: Final = ("env set", "env unset")
_OF_KINDS: Final = {
    "ConfigMap": ("config set", "config unset", "config edit"),
    "Secret": ("secret set", "secret unset"),
    "HorizontalPodAutoscaler": ("scale", "autoscale"),
}
_OF_CONTAINERS: Final = {
    "image": ("deploy",),
    "env": _VARIABLES,
    "envFrom": _VARIABLES,
    "resources": ("resources",),
}
# A field, the command that switches it on, and the one that switches it off.
_SWITCHES: Final = (
    ("spec.paused", "rollout pause", "rollout resume"),
    ("spec.suspend", "job suspend", "job resume"),
    ("spec.unschedulable", "cordon", "uncordon"),
)


def list_gates(command: str, before: Json, after: Json, users: Sequence[Json]) -> tuple[str, ...]:
    """Return the commands whose gates `command` meets with this change. `users` are the object's workloads."""
    kinds = _list_changes(before, after, users)
    names = (name for kind in kinds for name in (kind[: kind.index(command)] if command in kind else kind))
    return tuple(dict.fromkeys(names))


def stops_workload(before: Json, after: Json) -> bool:
    """Tell whether a change takes all pods of a workload away, or deletes a volume claim."""
    if not after:
        return text(before, "apiVersion") in WORKLOAD_API_VERSIONS or text(before, "kind") == "PersistentVolumeClaim"
    return number(before, _REPLICAS) > 0 and number(after, _REPLICAS) == 0


def _list_changes(before: Json, after: Json, users: Sequence[Json]) -> Iterator[tuple[str, ...]]:
    kind, name = text(after or before, "kind"), text(after or before, "metadata.name")
    yield _OF_KINDS.get(kind, ())
    if any((kind, name) in _list_variable_sources(user) for user in users):
        yield ("env set",)
    if pick(before, _REPLICAS) != pick(after, _REPLICAS):
        yield ("scale",)
    if not after:
        yield ("delete",)
        if kind == "Pod" and items(before, "metadata.ownerReferences"):
            yield ("rollout restart",)
        return
    if kind == "PersistentVolumeClaim":
        yield ("expand",)
    for path, switches_on, switches_off in _SWITCHES:
        if bool(pick(before, path)) != bool(pick(after, path)):
            yield (switches_on if pick(after, path) else switches_off,)
    if _read_exemptions(before) != _read_exemptions(after):
        yield ("check exempt", "check unexempt")
    if kind == "Job":
        yield ("job run",)
        # A run of a CronJob starts nothing that the CronJob would not.
        if any(_read_pod(user) == _read_pod(after) for user in users if text(user, "kind") == "CronJob"):
            return
    if find_template(after):
        yield from _list_pod_changes(before, after)


def _list_pod_changes(before: Json, after: Json) -> Iterator[tuple[str, ...]]:
    old, new = _read_pod(before), _read_pod(after)
    found = [names for field, names in _OF_CONTAINERS.items() if _read_field(old, field) != _read_field(new, field)]
    # Under another app's name, the next change of the image would pass other gates.
    if _read_apps(before) != _read_apps(after) or _list_mounted_images(old) != _list_mounted_images(new):
        found.append(("deploy",))
    if (
        not found
        and text(after, "apiVersion") in WORKLOAD_API_VERSIONS
        and find_template(before) != find_template(after)
    ):
        found.append(("rollout restart",))
    yield from found


def _read_pod(manifest: Json) -> Json:
    return mapping(find_template(manifest), "spec")


def _read_apps(manifest: Json) -> list[dict[str, str]]:
    return [select_app_labels(labels) for labels in (mapping(manifest, "metadata.labels"), read_pod_labels(manifest))]


def _read_exemptions(manifest: Json) -> Json:
    annotations = mapping(manifest, "metadata.annotations")
    return {key: value for key, value in annotations.items() if key.startswith("exempt.steersman.dev/")}


def _read_field(pod: Json, field: str) -> Json:
    """Return one field of all containers that set it, by their names."""
    containers = (*items(pod, "containers"), *items(pod, "initContainers"))
    return {text(container, "name"): container[field] for container in containers if container.get(field)}


def _list_variable_sources(workload: Json) -> set[tuple[str, str]]:
    pod = _read_pod(workload)
    fields = (value for field in ("env", "envFrom") for value in _read_field(pod, field).values())
    return {reference for value in fields for reference in list_references(value)}


def _list_mounted_images(pod: Json) -> set[str]:
    return {text(volume, "image.reference") for volume in items(pod, "volumes")} - {""}
