"""Where the environment variables of a container come from; pure.

As in the kubelet (`makeEnvironmentVariables`): first each `envFrom`, then each `env`, and the last one wins.
A `$(NAME)` sees only what came before it.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Final, Literal, TypeAlias

from bot.core.json_values import Json, items, pick, text, words

_KINDS: Final[tuple[Literal["configMap", "secret"], ...]] = ("configMap", "secret")
_REFERENCE: Final = re.compile(r"\$\$|\$\(([^)]*)\)")  # `$$` is an escaped `$`


@dataclass(frozen=True, slots=True)
class Source:
    """A ConfigMap or a Secret that a container reads."""

    kind: Literal["configMap", "secret"]
    name: str

    def __str__(self) -> str:
        return f"{'Secret' if self.kind == 'secret' else 'ConfigMap'} {self.name}"


KnownKeys: TypeAlias = Mapping[Source, Collection[str]]
"""The keys of the sources that could be read. Any other source may have any key."""


@dataclass(frozen=True, slots=True)
class Trace:
    """What becomes of one key in the environment of a container.

    `variables` hold its value in the end. `overridden_by` is the later source or `env` entry that replaced it, and
    `unread` are later sources that may.
    """

    variables: tuple[str, ...]
    overridden_by: Source | Json | None
    unread: tuple[Source, ...]


def list_sources(container: Json) -> Iterator[tuple[Source, str]]:
    """Yield each `envFrom` with its prefix."""
    for entry in items(container, "envFrom"):
        for kind in _KINDS:
            if name := text(entry, f"{kind}Ref.name"):
                yield Source(kind, name), text(entry, "prefix")


def read_key_reference(variable: Json) -> tuple[Source, str, bool] | None:
    """Return the source and the key that an `env` entry names, and whether they are optional."""
    for kind in _KINDS:
        if reference := pick(variable, f"valueFrom.{kind}KeyRef"):
            return Source(kind, text(reference, "name")), text(reference, "key"), pick(reference, "optional") is True
    return None


def find_providers(container: Json, name: str, known: KnownKeys) -> tuple[Source | None, tuple[Source, ...]]:
    """Return the last `envFrom` that is known to set a variable, and the unread ones that may set it."""
    sources = [(source, prefix) for source, prefix in list_sources(container) if name.startswith(prefix)]
    providers = [source for source, prefix in sources if name.removeprefix(prefix) in known.get(source, ())]
    return providers[-1] if providers else None, tuple(source for source, _ in sources if source not in known)


def find_open_references(container: Json) -> Iterator[tuple[str, str]]:
    """Yield each `$(NAME)` that no earlier `env` entry defines: its variable ("" in the command line), and NAME."""
    defined: set[str] = set()
    variables = [(text(variable, "name"), text(variable, "value")) for variable in items(container, "env")]
    arguments = [("", word) for word in (*words(container, "command"), *words(container, "args"))]
    for holder, value in (*variables, *arguments):
        yield from ((holder, name) for name in _find_references(value) if name not in defined)
        defined.add(holder)


def trace_key(container: Json, source: Source, key: str, known: KnownKeys) -> Trace:
    """Follow a key of a source through the environment of a container."""
    carriers: dict[str, tuple[Source, ...]] = {}  # the variables that hold it, each with the sources that may win
    overridden_by: Source | Json | None = None
    for later, prefix in list_sources(container):
        for name in [name for name in carriers if name.startswith(prefix) and later != source]:
            if later not in known:
                carriers[name] += (later,)
            elif name.removeprefix(prefix) in known[later]:
                del carriers[name]
                overridden_by = later
        if later == source:
            carriers[prefix + key] = ()
    for variable in items(container, "env"):
        name = text(variable, "name")
        other, other_key, optional = read_key_reference(variable) or (None, "", False)
        expanded = [carrier for carrier in _find_references(text(variable, "value")) if carrier in carriers]
        if (other, other_key) == (source, key):
            carriers[name] = ()
        elif expanded:
            carriers[name] = carriers[expanded[0]]
        elif name in carriers and other and optional and other_key not in known.get(other, ()):
            carriers[name] += () if other in known else (other,)
        elif name in carriers:
            del carriers[name]
            overridden_by = variable
    if key in carriers:  # set again after it was overridden
        overridden_by = None
    unread = dict.fromkeys(later for sources in carriers.values() for later in sources)
    return Trace(tuple(carriers), overridden_by, tuple(unread) if all(carriers.values()) else ())


def _find_references(value: str) -> list[str]:
    return [name for name in _REFERENCE.findall(value) if name]
