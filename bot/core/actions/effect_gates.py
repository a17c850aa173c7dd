"""Which commands usually make the change of an object, so that their gates apply whichever command makes it; pure."""

from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_text
from bot.core.objects.belonging import find_template, list_references, read_pod_labels, select_app_labels
from bot.core.workload import WORKLOAD_API_VERSIONS

_REPLICAS: Final = "spec.replicas"
# Commands that make the same kind of change. One of them meets the gates of those before it, other commands of all.
_ENV_COMMANDS: Final = ("env set", "env unset")
_COMMANDS_BY_KIND: Final = {
    "ConfigMap": ("config set", "config unset", "config edit"),
    "Secret": ("secret set", "secret unset"),
    "HorizontalPodAutoscaler": ("scale", "autoscale"),
}
_COMMANDS_BY_CONTAINER_FIELD: Final = {
    "image": ("deploy",),
    "env": _ENV_COMMANDS,
    "envFrom": _ENV_COMMANDS,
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
        return (
            get_text(before, "apiVersion") in WORKLOAD_API_VERSIONS
            or get_text(before, "kind") == "PersistentVolumeClaim"
        )
    return get_int(before, _REPLICAS) > 0 and get_int(after, _REPLICAS) == 0


def _list_changes(before: Json, after: Json, users: Sequence[Json]) -> Iterator[tuple[str, ...]]:
    kind, name = get_text(after or before, "kind"), get_text(after or before, "metadata.name")
    yield _COMMANDS_BY_KIND.get(kind, ())
    if any((kind, name) in _list_variable_sources(user) for user in users):
        yield ("env set",)
    if get_path(before, _REPLICAS) != get_path(after, _REPLICAS):
        yield ("scale",)
    if not after:
        yield ("delete",)
        if kind == "Pod" and get_items(before, "metadata.ownerReferences"):
            yield ("rollout restart",)
        return
    if kind == "PersistentVolumeClaim":
        yield ("expand",)
    for path, switches_on, switches_off in _SWITCHES:
        if bool(get_path(before, path)) != bool(get_path(after, path)):
            yield (switches_on if get_path(after, path) else switches_off,)
    if _read_exemptions(before) != _read_exemptions(after):
        yield ("check exempt", "check unexempt")
    if kind == "Job":
        yield ("job run",)
        # A run of a CronJob starts nothing that the CronJob would not.
        if any(_read_pod(user) == _read_pod(after) for user in users if get_text(user, "kind") == "CronJob"):
            return
    if find_template(after):
        yield from _list_pod_changes(before, after)


def _list_pod_changes(before: Json, after: Json) -> Iterator[tuple[str, ...]]:
    old, new = _read_pod(before), _read_pod(after)
    command_groups = [
        names
        for field, names in _COMMANDS_BY_CONTAINER_FIELD.items()
        if _read_field(old, field) != _read_field(new, field)
    ]
    # Under another app's name, the next change of the image would pass other gates.
    if _read_apps(before) != _read_apps(after) or _list_mounted_images(old) != _list_mounted_images(new):
        command_groups.append(("deploy",))
    if (
        not command_groups
        and get_text(after, "apiVersion") in WORKLOAD_API_VERSIONS
        and find_template(before) != find_template(after)
    ):
        command_groups.append(("rollout restart",))
    yield from command_groups


def _read_pod(manifest: Json) -> Json:
    return get_mapping(find_template(manifest), "spec")


def _read_apps(manifest: Json) -> list[dict[str, str]]:
    return [
        select_app_labels(labels) for labels in (get_mapping(manifest, "metadata.labels"), read_pod_labels(manifest))
    ]


def _read_exemptions(manifest: Json) -> Json:
    annotations = get_mapping(manifest, "metadata.annotations")
    return {key: value for key, value in annotations.items() if key.startswith("exempt.steersman.dev/")}


def _read_field(pod: Json, field: str) -> Json:
    """Return one field of all containers that set it, by their names."""
    containers = (*get_items(pod, "containers"), *get_items(pod, "initContainers"))
    return {get_text(container, "name"): container[field] for container in containers if container.get(field)}


def _list_variable_sources(workload: Json) -> set[tuple[str, str]]:
    pod = _read_pod(workload)
    fields = (value for field in ("env", "envFrom") for value in _read_field(pod, field).values())
    return {reference for value in fields for reference in list_references(value)}


def _list_mounted_images(pod: Json) -> set[str]:
    return {get_text(volume, "image.reference") for volume in get_items(pod, "volumes")} - {""}
