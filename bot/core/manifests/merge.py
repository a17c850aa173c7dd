"""Merge a manifest into an object, as server-side apply does, and remove what the manifest before it had set."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_text

# The lists that are merged item by item, with their keys (`+listMapKey` in k8s.io/api). Other lists are replaced.
_LIST_KEYS: Final[Mapping[str, tuple[str, ...]]] = {
    **dict.fromkeys(("containers", "initContainers", "env", "volumes", "imagePullSecrets"), ("name",)),
    **dict.fromkeys(("resourceClaims", "claims", "schedulingGates"), ("name",)),
    "ports": ("containerPort", "port", "protocol"),
    "volumeMounts": ("mountPath",),
    "volumeDevices": ("devicePath",),
    "hostAliases": ("ip",),
    "topologySpreadConstraints": ("topologyKey", "whenUnsatisfiable"),
}
_REPLACED: Final = ("selector", "Selector", "KeyRef", "ieldRef")
"""How the names of the mappings end that are replaced as a whole (`+mapType=atomic`)."""
_UNIONS: Final = frozenset({"strategy", "updateStrategy"})
"""With another `type`, the defaults of the old one are invalid."""
_SHARED: Final = frozenset({"metadata", "labels", "annotations", "data", "binaryData", *_LIST_KEYS})
"""What several writers add to: a manifest that leaves it out removes only its own part."""


def merge_manifest(live: Json, manifest: Json, previous: Json, foreign_fields: Sequence[Json]) -> Json:
    """Return `live` with the values of `manifest`, and without the fields that only the `previous` manifest has.

    `foreign_fields` are the `fieldsV1` of other managers: their fields are not removed.
    """
    merged = dict(live)
    for key in dict.fromkeys((*manifest, *previous)):
        value = _merge_field(
            key, live.get(key), manifest.get(key), previous.get(key), _descend(foreign_fields, f"f:{key}")
        )
        if value is None:
            merged.pop(key, None)
        else:
            merged[key] = value
    return merged


def has_duplicates(manifest: Json) -> bool:
    """Tell whether a list that is merged by keys names an item twice. Server-side apply refuses that."""
    for key, value in manifest.items():
        steps = [_name_item(key, item) for item in get_items(value)] if key in _LIST_KEYS else []
        if len(set(steps)) < len(steps) or any(
            map(has_duplicates, get_items(value) or [get_mapping(value)] if value else ())
        ):
            return True
    return False


def list_leftovers(manifest: Json, result: Json) -> Iterator[str]:
    """Yield the keys of a ConfigMap and the list items that an object has beyond its manifest: `env DEBUG of web`."""
    for key, value in result.items():
        if key in ("data", "binaryData"):
            yield from (f"{key}.{name}" for name in get_mapping(value) if name not in get_mapping(manifest, key))
        elif key in _LIST_KEYS and isinstance(value, list):
            desired = {_name_item(key, item): item for item in get_items(manifest, key)}
            for item in get_items(value):
                name = next((get_text(item, field) for field in _LIST_KEYS[key] if field in item), "")
                if (counterpart := desired.get(_name_item(key, item))) is None:
                    yield f"{key.removesuffix('s')} {name}"
                else:
                    yield from (f"{inner} of {name}" for inner in list_leftovers(counterpart, item))
        elif key in ("spec", "template", "jobTemplate"):
            yield from list_leftovers(get_mapping(manifest, key), get_mapping(value))


def _merge_field(
    key: str, live: JsonValue, desired: JsonValue, previous: JsonValue, foreign_fields: Sequence[Json]
) -> JsonValue:
    if live is None or (desired is None and previous is None):
        return live if desired is None else desired
    if desired is None and not foreign_fields and key not in _SHARED:
        return None
    if key in _LIST_KEYS and get_items(live) and isinstance(desired, list | None):
        return _merge_items(key, get_items(live), get_items(desired), get_items(previous), foreign_fields) or desired
    if not isinstance(live, Mapping) or not isinstance(desired, Mapping | None) or key.endswith(_REPLACED):
        return live if desired is None else desired
    if key in _UNIONS and get_text(desired, "type") not in ("", get_text(live, "type")):
        return desired
    return merge_manifest(live, desired or {}, get_mapping(previous), foreign_fields)


def _merge_items(
    key: str, live: Sequence[Json], desired: Sequence[Json], previous: Sequence[Json], foreign_fields: Sequence[Json]
) -> list[Json]:
    """Return the wanted items in their order; the items of others keep their place between them."""
    existing, earlier = ({_name_item(key, item): item for item in side} for side in (live, previous))
    waiting = {}
    for item in desired:
        step = _name_item(key, item)
        waiting[step] = merge_manifest(
            existing.get(step, {}), item, earlier.get(step, {}), _descend(foreign_fields, step)
        )
    named = set(waiting)
    merged = []
    for item in live:
        step = _name_item(key, item)
        if step not in named:
            # An item goes with its owner, also where another manager has changed a part of it.
            if step not in earlier or any(not fields or "." in fields for fields in _descend(foreign_fields, step)):
                merged.append(item)
        elif step == next((name for name in waiting if name in existing), None):
            merged += [waiting.pop(name) for name in list(waiting)[: list(waiting).index(step) + 1]]
    return [*merged, *waiting.values()]


def _name_item(key: str, item: Json) -> str:
    """Return an item's step in `fieldsV1`, such as `k:{"name":"web"}`."""
    values = {field: item.get(field) or ("TCP" if field == "protocol" else None) for field in _LIST_KEYS[key]}
    present = {field: value for field, value in values.items() if value is not None}
    return "k:" + json.dumps(present, sort_keys=True, separators=(",", ":"))


def _descend(trees: Sequence[Json], step: str) -> list[Json]:
    return [get_mapping(tree[step]) for tree in trees if step in tree]
