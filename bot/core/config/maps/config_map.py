"""A ConfigMap as a value, and the places in it that a setting's name means."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, Self

from bot.core.config.files import editor
from bot.core.config.files.formats import detect_format
from bot.core.config.files.parsed_file import AmbiguousDocument
from bot.core.errors import Refused
from bot.core.json_values import Json, get_path
from bot.core.plan import ObjectRef, Place

_INDEX: Final = re.compile(r"\[\d+\]$")


@dataclass(frozen=True, slots=True)
class ConfigMap:
    """A ConfigMap as it was read. `data` has its texts; what is binary is not in it."""

    ref: ObjectRef
    uid: str
    data: Mapping[str, str]
    immutable: bool
    manifest: Json

    @classmethod
    def from_manifest(cls, ref: ObjectRef, manifest: Json) -> Self:
        data = get_path(manifest, "data")
        return cls(
            ref,
            str(get_path(manifest, "metadata.uid") or ""),
            {key: str(text) for key, text in data.items()} if isinstance(data, Mapping) else {},
            manifest.get("immutable") is True,
            manifest,
        )

    @property
    def name(self) -> str:
        return self.ref.name

    @property
    def files(self) -> tuple[str, ...]:
        """The keys whose texts have properties that can be read and changed."""
        return tuple(key for key, text in self.data.items() if "." in key and detect_format(key, text))

    @property
    def binary(self) -> tuple[str, ...]:
        """The keys whose values are no text."""
        binary_data = get_path(self.manifest, "binaryData")
        return tuple(binary_data) if isinstance(binary_data, Mapping) else ()

    def list_values(self) -> Iterator[tuple[str, str]]:
        """Yield each setting with its value: properties where a file has any, else the whole text."""
        for key, text in self.data.items():
            try:
                inside = editor.list_properties(key, text) if key in self.files else ()
            except Refused:
                inside = ()
            if inside:
                yield from ((each.name, each.value) for each in inside)
            else:
                yield key, text

    def list_setting_names(self) -> tuple[str, ...]:
        """Return its keys and the properties in its files, as far as they can be read."""
        return tuple(dict.fromkeys([*self.data, *(name for name, _ in self.list_values())]))


@dataclass(frozen=True, slots=True)
class Setting:
    """One setting: a key of a ConfigMap (`file` is empty), or a property in one of its files."""

    config_map: ConfigMap
    key: str
    file: str = ""
    document: str = ""

    @property
    def address(self) -> str:
        """The name that means exactly this one: `myapp-config/application.yaml#2:server.port`."""
        document = f"#{self.document}" if self.document else ""
        return f"{self.config_map.name}/{f'{self.file}{document}:' if self.file else ''}{self.key}"

    @property
    def location(self) -> str:
        """Where it is, for people: `feature-flags.properties of myapp-config`."""
        document = f" (document {self.document})" if self.document else ""
        return f"{self.file}{document} of {self.config_map.name}" if self.file else self.config_map.name

    @property
    def value(self) -> str | None:
        """Its present value; None where it is not there. Raises as `editor.find_property` does."""
        if not self.file:
            return self.config_map.data.get(self.key)
        file_property = editor.find_property(self.file, self.config_map.data[self.file], self.key, self.document)
        return file_property.value if file_property else None


def build_config_map_ref(place: Place, name: str) -> ObjectRef:
    return ObjectRef(place.cluster, "v1", "ConfigMap", "configmaps", place.namespace, name)


def find_settings(config_maps: Sequence[ConfigMap], name: str) -> tuple[Setting, ...]:
    """Return the settings that a name means: several if it is in several places, none if it is nowhere.

    `config-map/` and `file:` before the name choose; what is named in full is returned also if it is not there yet.
    Raises Refused if it may be in a file that cannot be read, and is nowhere else.
    """
    chosen = next((config_map for config_map in config_maps if name.startswith(f"{config_map.name}/")), None)
    if chosen:
        config_maps, name = (chosen,), name.removeprefix(f"{chosen.name}/")
    file, colon, key = name.partition(":")
    file, _, document = file.partition("#")
    if colon and key and (containing := [config_map for config_map in config_maps if file in config_map.files]):
        return tuple(Setting(config_map, key, file, document) for config_map in containing)
    if chosen:
        return (Setting(chosen, name),)
    refused: list[Refused] = []
    matches = [setting for config_map in config_maps for setting in _find_in_config_map(config_map, name, refused)]
    if refused and not matches:
        raise refused[0]
    return tuple(matches)


def _find_in_config_map(config_map: ConfigMap, name: str, refused: list[Refused]) -> Iterator[Setting]:
    if name in config_map.data:
        yield Setting(config_map, name)
    last = _INDEX.sub("", name.rpartition(".")[2])
    for file in config_map.files:
        text = config_map.data[file]
        if last not in text:
            continue
        try:
            if editor.find_property(file, text, name):
                yield Setting(config_map, name, file)
        except AmbiguousDocument as ambiguity:
            for document in ambiguity.documents:
                yield Setting(config_map, name, file, str(document.number))
        except Refused as error:
            refused.append(error)
