"""Which ConfigMaps a workload reads, how, and whether a change reaches it without a restart; pure."""

from collections.abc import Iterator
from dataclasses import dataclass
from posixpath import normpath
from typing import Final, Literal

from bot.core.json_values import Json, JsonValue, items, pick, text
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
    how: str
    keys: tuple[str, ...] = ()
    follows: bool = False
    optional: bool = False
    container: str = ""
    mounted: tuple[str, ...] | None = None
    covered: tuple[str, ...] = ()

    def reads(self, key: str) -> bool:
        named = not self.keys or key in self.keys
        return named and (self.mounted is None or key in self.mounted) and key not in self.covered

    def needs(self, key: str) -> bool:
        """Return whether new pods cannot start without the key."""
        return key in self.keys and not self.optional and bool(self.container)


def config_uses(workload: Workload, kind: Literal["configMap", "secret"] = "configMap") -> tuple[ConfigUse, ...]:
    """Return all ways in which the pods of a workload read ConfigMaps, or Secrets."""
    containers = list_containers(workload)
    volumes = items(workload.manifest, "spec.template.spec.volumes")
    return (
        *(use for container in containers for use in _environment(container, kind)),
        *(use for volume in volumes for use in _volume(volume, workload, kind)),
    )


def list_containers(workload: Workload) -> tuple[Json, ...]:
    """Return the containers of a workload's pod template, then its init containers."""
    spec = pick(workload.manifest, "spec.template.spec")
    return (*items(spec, "containers"), *items(spec, "initContainers"))


def config_maps_of(workload: Workload) -> tuple[str, ...]:
    """Return the names of the ConfigMaps that the pods of a workload read."""
    return tuple(dict.fromkeys(use.config_map for use in config_uses(workload)))


def pointed_to(workload: Workload, old: str, new: str) -> Json:
    """Return the strategic patch of a pod template that lets it read another ConfigMap wherever it reads `old`."""
    spec = pick(workload.manifest, "spec.template.spec")
    changed: dict[str, JsonValue] = {}
    for field in ("containers", "initContainers"):
        found = [_pointed(container, old, new) for container in items(spec, field)]
        if some := [container for container in found if len(container) > 1]:
            changed[field] = some
    volumes: list[JsonValue] = []
    for volume in items(spec, "volumes"):
        if text(volume, "configMap.name") == old:
            volumes.append({"name": text(volume, "name"), "configMap": {"name": new}})
        sources = items(volume, "projected.sources")
        if any(text(source, "configMap.name") == old for source in sources):
            renamed = [_renamed(source, "configMap", old, new) for source in sources]
            volumes.append({"name": text(volume, "name"), "projected": {"sources": renamed}})
    return {**changed, **({"volumes": volumes} if volumes else {})}


def _pointed(container: Json, old: str, new: str) -> Json:
    """A container's name, and what changes in it. `envFrom` has no keys to merge by: it is given in full."""
    sources = items(container, "envFrom")
    variables: list[JsonValue] = [
        {"name": text(one, "name"), "valueFrom": {"configMapKeyRef": {"name": new, "key": key}}}
        for one in items(container, "env")
        if text(one, "valueFrom.configMapKeyRef.name") == old
        for key in [text(one, "valueFrom.configMapKeyRef.key")]
    ]
    found: dict[str, JsonValue] = {"name": text(container, "name")}
    if any(text(source, "configMapRef.name") == old for source in sources):
        found["envFrom"] = [_renamed(source, "configMapRef", old, new) for source in sources]
    return {**found, **({"env": variables} if variables else {})}


def _renamed(source: Json, field: str, old: str, new: str) -> Json:
    reference = source.get(field)
    if not isinstance(reference, dict) or reference.get("name") != old:
        return source
    return {**source, field: {**reference, "name": new}}


def _environment(container: Json, kind: str) -> Iterator[ConfigUse]:
    reader = text(container, "name")
    for source in items(container, "envFrom"):
        if name := text(source, f"{kind}Ref.name"):
            yield ConfigUse(name, VARIABLES, container=reader)
    for variable in items(container, "env"):
        reference = pick(variable, f"valueFrom.{kind}KeyRef")
        if name := text(reference, "name"):
            optional = pick(reference, "optional") is True
            yield ConfigUse(name, VARIABLES, (text(reference, "key"),), optional=optional, container=reader)


def _volume(volume: Json, workload: Workload, kind: str) -> Iterator[ConfigUse]:
    for source in (volume.get(kind), *(source.get(kind) for source in items(volume, "projected.sources"))):
        if name := text(source, "name") or text(source, "secretName"):
            mounts = [
                (container, mount)
                for container in list_containers(workload)
                for mount in items(container, "volumeMounts")
                if mount.get("name") == volume.get("name")
            ]
            yield from (_read_mount(name, source, workload, container, mount) for container, mount in mounts)
            if not mounts:
                yield ConfigUse(name, "a volume that no container mounts", follows=True, mounted=())


def _read_mount(name: str, source: JsonValue, workload: Workload, container: Json, mount: Json) -> ConfigUse:
    """Return which keys of a volume's source one mount shows, and when it sees a change."""
    paths = [(text(item, "key"), normpath(text(item, "path"))) for item in items(source, "items")]
    keys = tuple(key for key, _ in paths)
    fixed = bool(mount.get("subPath") or mount.get("subPathExpr"))
    part = normpath(text(mount, "subPath"))
    mounted = None
    if part != "." and not part.startswith("..data"):
        mounted = tuple(key for key, path in paths or [(part, part)] if f"{path}/".startswith(f"{part}/"))
    folder = f"{normpath(text(mount, 'mountPath')).rstrip('/')}/"
    others = [normpath(text(other, "mountPath")) for other in items(container, "volumeMounts")]
    inside = [path.removeprefix(folder) for path in others if path.startswith(folder) and not fixed]
    covered = {key for key, path in paths if path in inside} - {key for key, path in paths if path not in inside}
    reader = text(container, "name")
    # An init container has ended before the files change, unless it is a sidecar.
    once = container.get("restartPolicy") != "Always" and any(
        candidate.init for candidate in workload.containers if candidate.name == reader
    )
    return ConfigUse(
        name,
        "files (subPath)" if fixed else "files (in an init container)" if once else "files",
        keys,
        follows=not fixed and not once,
        optional=pick(source, "optional") is True,
        container=reader,
        mounted=mounted,
        covered=tuple(sorted(covered) if paths else inside),
    )
