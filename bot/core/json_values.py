"""JSON values as the API server sends them: their types, one field by its path, and a short hash.

`get_path` returns what is there. The functions named after a type return a value of that type whatever is there.
"""

import hashlib
import json
from collections.abc import Mapping, Sequence
from datetime import datetime
from functools import lru_cache
from types import MappingProxyType
from typing import Final, TypeAlias

Json: TypeAlias = Mapping[str, "JsonValue"]
JsonValue: TypeAlias = bool | int | float | str | Sequence["JsonValue"] | Json | None

_OBJECT: Final = (dict, Mapping)  # nearly all are dicts, and that check is several times as fast

ADDED: Final = MappingProxyType({"added": True})
"""Metadata of a dataclass field that came after values had been stored.

At its default it is not written: stored text stays the same, and an older program reads it.
"""


def stored_as(name: str) -> Mapping[str, object]:
    """Return the metadata of a dataclass field that was renamed: it is still written and read under `name`."""
    return {"stored_as": name}


def compute_digest(value: object) -> str:
    """A short stable hash of a JSON-like value (sorted keys, no spaces)."""
    text = json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False, default=str)
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def get_path(value: JsonValue, path: str) -> JsonValue:
    """The value at a path such as `spec.template.spec.containers[name=web].image`; None where nothing stands.

    A key that holds dots is written in double quotes: `metadata.annotations."kubernetes.io/change-cause"`.
    """
    for step in split_path(path):
        if isinstance(step, str):
            value = value.get(step) if isinstance(value, _OBJECT) else None
        elif isinstance(value, Sequence) and not isinstance(value, str):
            key, expected = step
            value = next((item for item in value if isinstance(item, _OBJECT) and item.get(key) == expected), None)
        else:
            return None
    return value


def get_mapping(value: JsonValue, path: str = "") -> Json:
    """Return the object at a path (as `get_path` reads it); an empty one where there is none."""
    field_value = get_path(value, path)
    return field_value if isinstance(field_value, _OBJECT) else {}


def get_items(value: JsonValue, path: str = "") -> tuple[Json, ...]:
    """Return the objects of the list at a path; others are left out."""
    field_value = get_path(value, path)
    if not isinstance(field_value, Sequence) or isinstance(field_value, str):
        return ()
    return tuple(item for item in field_value if isinstance(item, _OBJECT))


def get_strings(value: JsonValue, path: str = "") -> tuple[str, ...]:
    """Return the scalars of the list at a path, as text."""
    field_value = get_path(value, path)
    if not isinstance(field_value, Sequence) or isinstance(field_value, str):
        return ()
    return tuple(get_text(item) for item in field_value if not isinstance(item, Mapping))


def get_text(value: JsonValue, path: str = "") -> str:
    """Return the scalar at a path as Kubernetes writes it (`true`, `8080`); empty for nothing, objects and lists."""
    match get_path(value, path):
        case bool() as flag:
            return "true" if flag else "false"
        case str() | int() | float() as scalar:
            return str(scalar)
        case _:
            return ""


def get_int(value: JsonValue, path: str = "") -> int:
    """Return the whole number at a path; 0 where there is none: the API leaves zero counters out."""
    field_value = get_path(value, path)
    return field_value if isinstance(field_value, int) else 0


def get_time(value: JsonValue, path: str = "") -> datetime | None:
    """Return the timestamp at a path (RFC 3339, always with a zone in this API)."""
    try:
        return datetime.fromisoformat(get_text(value, path))
    except ValueError:
        return None


@lru_cache(maxsize=4096)
def split_path(path: str) -> tuple[str | tuple[str, str], ...]:
    """The steps of a path: keys, and (key, value) selectors of list items. Lists of pods ask for the same few paths."""
    steps: list[str | tuple[str, str]] = []
    rest = path
    while rest:
        if rest.startswith('"'):
            key, _, rest = rest[1:].partition('"')
            steps.append(key)
        elif rest.startswith("["):
            inner, _, rest = rest[1:].partition("]")
            key, _, expected = inner.partition("=")
            steps.append((key, expected))
        else:
            end = min((at for mark in '.["' if (at := rest.find(mark)) >= 0), default=len(rest))
            steps.append(rest[:end])
            rest = rest[end:]
        rest = rest.removeprefix(".")
    return tuple(steps)
