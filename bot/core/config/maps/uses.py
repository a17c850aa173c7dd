"""Which ConfigMaps a workload reads, how, and whether a change reaches it without a restart; pure."""

from collections.abc import Iterator
from dataclasses import dataclass
from posixpath import normpath
from typing import Final, Literal

from bot.core.json_values import Json, JsonValue, get_items, get_path, get_text
from bot.core.workload import Workload

VARIABLES: Final = "environment variables"


@dataclass(frozen=True, slots=True)
class ConfigUse:
    """One way in which a container of a workload reads a ConfigMap.

    `keys` are the only ones that it names, () for all. `mounted` are those of them that a `subPath` leaves (None: all),
    and `covered` are hidden under another mount. Files of a volume follow a change within about a minute; environment
    variables, files that are mounted by `subPath` and those that an init container reads do so only in new pods.
    """

    config_map: str
    method: str
    keys: tuple[str, ...] = ()
    updates_live: bool = False
    optional: bool = False
    container: str = ""
    mounted: tuple[str, ...] | None = None
    covered: tuple[str, ...] = ()

    def reads_key(self, key: str) -> bool:
        included = not self.keys or key in self.keys
        return included and (self.mounted is None or key in self.mounted) and key not in self.covered

    def needs_key(self, key: str) -> bool:
        """Return whether new pods cannot start without the key."""
        return key in self.keys and not self.optional and bool(self.container)


def list_config_uses(workload: Workload, kind: Literal["configMap", "secret"] = "configMap") -> tuple[ConfigUse, ...]:
    """Return all ways in which the pods of a workload read ConfigMaps, or Secrets."""
    containers = list_containers(workload)
    volumes = get_items(workload.manifest, "spec.template.spec.volumes")
    return (
        *(use for container in containers for use in _list_env_uses(container, kind)),
        *(use for volume in volumes for use in _list_volume_uses(volume, workload, kind)),
    )


def list_containers(workload: Workload) -> tuple[Json, ...]:
    """Return the containers of a workload's pod template, then its init containers."""
    spec = get_path(workload.manifest, "spec.template.spec")
    return (*get_items(spec, "containers"), *get_items(spec, "initContainers"))


def list_config_map_names(workload: Workload) -> tuple[str, ...]:
    """Return the names of the ConfigMaps that the pods of a workload read."""
    return tuple(dict.fromkeys(use.config_map for use in list_config_uses(workload)))


def build_repoint_patch(workload: Workload, old: str, new: str) -> Json:
    """Return the strategic patch of a pod template that lets it read another ConfigMap wherever it reads `old`."""
    spec = get_path(workload.manifest, "spec.template.spec")
    changed: dict[str, JsonValue] = {}
    for field in ("containers", "initContainers"):
        patches = [_repoint_container(container, old, new) for container in get_items(spec, field)]
        if changed_containers := [container for container in patches if len(container) > 1]:
            changed[field] = changed_containers
    volumes: list[JsonValue] = []
    for volume in get_items(spec, "volumes"):
        if get_text(volume, "configMap.name") == old:
            volumes.append({"name": get_text(volume, "name"), "configMap": {"name": new}})
        sources = get_items(volume, "projected.sources")
        if any(get_text(source, "configMap.name") == old for source in sources):
            renamed = [_rename_reference(source, "configMap", old, new) for source in sources]
            volumes.append({"name": get_text(volume, "name"), "projected": {"sources": renamed}})
    return {**changed, **({"volumes": volumes} if volumes else {})}


def _repoint_container(container: Json, old: str, new: str) -> Json:
    """A container's name, and what changes in it. `envFrom` has no keys to merge by: it is given in full."""
    sources = get_items(container, "envFrom")
    variables: list[JsonValue] = [
        {"name": get_text(variable, "name"), "valueFrom": {"configMapKeyRef": {"name": new, "key": key}}}
        for variable in get_items(container, "env")
        if get_text(variable, "valueFrom.configMapKeyRef.name") == old
        for key in [get_text(variable, "valueFrom.configMapKeyRef.key")]
    ]
    container_patch: dict[str, JsonValue] = {"name": get_text(container, "name")}
    if any(get_text(source, "configMapRef.name") == old for source in sources):
        container_patch["envFrom"] = [_rename_reference(source, "configMapRef", old, new) for source in sources]
    return {**container_patch, **({"env": variables} if variables else {})}


def _rename_reference(source: Json, field: str, old: str, new: str) -> Json:
    reference = source.get(field)
    if not isinstance(reference, dict) or reference.get("name") != old:
        return source
    return {**source, field: {**reference, "name": new}}


def _list_env_uses(container: Json, kind: str) -> Iterator[ConfigUse]:
    reader = get_text(container, "name")
    for source in get_items(container, "envFrom"):
        if name := get_text(source, f"{kind}Ref.name"):
            yield ConfigUse(name, VARIABLES, container=reader)
    for variable in get_items(container, "env"):
        reference = get_path(variable, f"valueFrom.{kind}KeyRef")
        if name := get_text(reference, "name"):
            optional = get_path(reference, "optional") is True
            yield ConfigUse(name, VARIABLES, (get_text(reference, "key"),), optional=optional, container=reader)


def _list_volume_uses(volume: Json, workload: Workload, kind: str) -> Iterator[ConfigUse]:
    for source in (volume.get(kind), *(source.get(kind) for source in get_items(volume, "projected.sources"))):
        if name := get_text(source, "name") or get_text(source, "secretName"):
            mounts = [
                (container, mount)
                for container in list_containers(workload)
                for mount in get_items(container, "volumeMounts")
                if mount.get("name") == volume.get("name")
            ]
            yield from (_read_mount(name, source, workload, container, mount) for container, mount in mounts)
            if not mounts:
                yield ConfigUse(name, "a volume that no container mounts", updates_live=True, mounted=())


def _read_mount(name: str, source: JsonValue, workload: Workload, container: Json, mount: Json) -> ConfigUse:
    """Return which keys of a volume's source one mount shows, and when it sees a change."""
    paths = [(get_text(item, "key"), normpath(get_text(item, "path"))) for item in get_items(source, "items")]
    keys = tuple(key for key, _ in paths)
    fixed = bool(mount.get("subPath") or mount.get("subPathExpr"))
    part = normpath(get_text(mount, "subPath"))
    mounted = None
    if part != "." and not part.startswith("..data"):
        mounted = tuple(key for key, path in paths or [(part, part)] if f"{path}/".startswith(f"{part}/"))
    folder = f"{normpath(get_text(mount, 'mountPath')).rstrip('/')}/"
    others = [normpath(get_text(other, "mountPath")) for other in get_items(container, "volumeMounts")]
    inside = [path.removeprefix(folder) for path in others if path.startswith(folder) and not fixed]
    covered = {key for key, path in paths if path in inside} - {key for key, path in paths if path not in inside}
    reader = get_text(container, "name")
    # An init container has ended before the files change, unless it is a sidecar.
    once = container.get("restartPolicy") != "Always" and any(
        candidate.init for candidate in workload.containers if candidate.name == reader
    )
    return ConfigUse(
        name,
        "files (subPath)" if fixed else "files (in an init container)" if once else "files",
        keys,
        updates_live=not fixed and not once,
        optional=get_path(source, "optional") is True,
        container=reader,
        mounted=mounted,
        covered=tuple(sorted(covered) if paths else inside),
    )
