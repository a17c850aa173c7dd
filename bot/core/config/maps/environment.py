"""Where the environment variables of a container come from; pure.

As in the kubelet (`makeEnvironmentVariables`): first each `envFrom`, then each `env`, and the last one wins.
A `$(NAME)` sees only what came before it.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Final, Literal, TypeAlias

from bot.core.json_values import Json, get_items, get_path, get_strings, get_text

_KINDS: Final[tuple[Literal["configMap", "secret"], ...]] = ("configMap", "secret")
_REFERENCE: Final = re.compile(r"\$\$|\$\(([^)]*)\)")  # `$$` is an escaped `$`


@dataclass(frozen=True, slots=True)
class ConfigSource:
    """A ConfigMap or a Secret that a container reads."""

    kind: Literal["configMap", "secret"]
    name: str

    def __str__(self) -> str:
        return f"{'Secret' if self.kind == 'secret' else 'ConfigMap'} {self.name}"


KnownKeys: TypeAlias = Mapping[ConfigSource, Collection[str]]
"""The keys of the sources that could be read. Any other source may have any key."""


@dataclass(frozen=True, slots=True)
class KeyTrace:
    """What becomes of one key in the environment of a container.

    `variables` hold its value in the end. `overridden_by` is the later source or `env` entry that replaced it, and
    `unread` are later sources that may.
    """

    variables: tuple[str, ...]
    overridden_by: ConfigSource | Json | None
    unread: tuple[ConfigSource, ...]


def list_sources(container: Json) -> Iterator[tuple[ConfigSource, str]]:
    """Yield each `envFrom` with its prefix."""
    for entry in get_items(container, "envFrom"):
        for kind in _KINDS:
            if name := get_text(entry, f"{kind}Ref.name"):
                yield ConfigSource(kind, name), get_text(entry, "prefix")


def read_key_reference(variable: Json) -> tuple[ConfigSource, str, bool] | None:
    """Return the source and the key that an `env` entry names, and whether they are optional."""
    for kind in _KINDS:
        if reference := get_path(variable, f"valueFrom.{kind}KeyRef"):
            return (
                ConfigSource(kind, get_text(reference, "name")),
                get_text(reference, "key"),
                get_path(reference, "optional") is True,
            )
    return None


def find_providers(
    container: Json, name: str, known_keys: KnownKeys
) -> tuple[ConfigSource | None, tuple[ConfigSource, ...]]:
    """Return the last `envFrom` that is known to set a variable, and the unread ones that may set it."""
    sources = [(source, prefix) for source, prefix in list_sources(container) if name.startswith(prefix)]
    providers = [source for source, prefix in sources if name.removeprefix(prefix) in known_keys.get(source, ())]
    return providers[-1] if providers else None, tuple(source for source, _ in sources if source not in known_keys)


def find_open_references(container: Json) -> Iterator[tuple[str, str]]:
    """Yield each `$(NAME)` that no earlier `env` entry defines: its variable ("" in the command line), and NAME."""
    defined: set[str] = set()
    variables = [(get_text(variable, "name"), get_text(variable, "value")) for variable in get_items(container, "env")]
    arguments = [("", word) for word in (*get_strings(container, "command"), *get_strings(container, "args"))]
    for holder, value in (*variables, *arguments):
        yield from ((holder, name) for name in _find_references(value) if name not in defined)
        defined.add(holder)


def trace_key(container: Json, source: ConfigSource, key: str, known_keys: KnownKeys) -> KeyTrace:
    """Follow a key of a source through the environment of a container."""
    holders: dict[str, tuple[ConfigSource, ...]] = {}  # the variables that hold it, each with the sources that may win
    overridden_by: ConfigSource | Json | None = None
    for later, prefix in list_sources(container):
        for name in [name for name in holders if name.startswith(prefix) and later != source]:
            if later not in known_keys:
                holders[name] += (later,)
            elif name.removeprefix(prefix) in known_keys[later]:
                del holders[name]
                overridden_by = later
        if later == source:
            holders[prefix + key] = ()
    for variable in get_items(container, "env"):
        name = get_text(variable, "name")
        other, other_key, optional = read_key_reference(variable) or (None, "", False)
        expanded = [reference for reference in _find_references(get_text(variable, "value")) if reference in holders]
        if (other, other_key) == (source, key):
            holders[name] = ()
        elif expanded:
            holders[name] = holders[expanded[0]]
        elif name in holders and other and optional and other_key not in known_keys.get(other, ()):
            holders[name] += () if other in known_keys else (other,)
        elif name in holders:
            del holders[name]
            overridden_by = variable
    if key in holders:  # set again after it was overridden
        overridden_by = None
    unread = dict.fromkeys(later for sources in holders.values() for later in sources)
    return KeyTrace(tuple(holders), overridden_by, tuple(unread) if all(holders.values()) else ())


def _find_references(value: str) -> list[str]:
    return [name for name in _REFERENCE.findall(value) if name]
