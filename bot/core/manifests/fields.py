"""Find the fields in which two states of an object differ, with their real values, and patch them back.

What people read is made by `objects/diff.py`, which hides secrets and so cannot restore anything.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.json_values import Json, JsonValue, items, mapping, pick, split_path, text
from bot.core.masking import copies
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.plan import FieldChange, Same, same

REPLICAS: Final = "spec.replicas"
_NO_CONTENT: Final = frozenset({"apiVersion", "kind", "metadata", "status"})
BOOKKEEPING: Final = frozenset(
    {ACTION_ANNOTATION, "deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation"}
)
_MAPS: Final = ("metadata.labels", "metadata.annotations")


def changed_fields(before: Json, after: Json) -> tuple[FieldChange, ...]:
    """Return the fields that differ, without the status and what the server keeps for itself."""
    return tuple(_walk("", _content(before), _content(after)))


def unchanged(live: Json, body: Json, *more: str) -> Same:
    """Return the precondition of an apply. An autoscaler may change replicas that the manifest does not name."""
    paths = {key for key in (*live, *body) if key not in _NO_CONTENT and key != "spec"}
    paths |= {f"spec.{key}" for key in mapping(live, "spec")} - {REPLICAS}
    for parent in ("spec", "metadata.annotations"):
        paths |= {_below(parent, key) for key in mapping(body, parent)}
    return same(text(live, "metadata.uid"), live, "metadata.labels", *sorted(paths), *more)


def json_patch(live: Json, fields: Sequence[FieldChange]) -> Json | None:
    """Return the body of a JSON patch that writes each field's `after`; None if a list item in a path is gone."""
    operations: list[JsonValue] = []
    created: set[str] = set()
    for field in fields:
        pointer = ""
        value: JsonValue = live
        for step in split_path(field.path):
            if value is None and pointer not in created:
                operations.append({"op": "add", "path": pointer, "value": {}})
                created.add(pointer)
            if isinstance(step, str):
                pointer += "/" + step.replace("~", "~0").replace("/", "~1")  # RFC 6901 §3
                value = mapping(value).get(step)
            elif step[1] in (names := _names(value)):
                pointer += f"/{names.index(step[1])}"
                value = items(value)[names.index(step[1])]
            else:
                return None
        write: Json = {"op": "remove"} if field.after is None else {"op": "add", "value": field.after}
        operations.append({**write, "path": pointer})
    return {"operations": operations}


def still_holds(live: Json, field: FieldChange) -> bool:
    """Tell whether a field has the value that a dry run gave it. The real write allocates other node ports."""
    return field.path.endswith("odePort") or _without_node_ports(pick(live, field.path)) == _without_node_ports(
        field.after
    )


def _without_node_ports(value: JsonValue) -> JsonValue:
    return [{key: one[key] for key in one if key != "nodePort"} for one in items(value)] or value


def _content(manifest: Json) -> Json:
    annotations = mapping(manifest, "metadata.annotations")
    kept = {key: value for key, value in annotations.items() if key not in BOOKKEEPING and not copies(key)}
    rest = {key: value for key, value in manifest.items() if key not in _NO_CONTENT}
    return {"data": {}, **rest, "metadata": {"labels": mapping(manifest, "metadata.labels"), "annotations": kept}}


def _walk(path: str, before: JsonValue, after: JsonValue) -> Iterator[FieldChange]:
    if path.endswith(_MAPS):
        before, after = before or {}, after or {}
    if before == after:
        return
    if isinstance(before, Mapping) and isinstance(after, Mapping):
        for key in sorted({*before, *after}):
            yield from _walk(_below(path, key), before.get(key), after.get(key))
    elif (names := _names(before)) and names == _names(after):
        for name, old, new in zip(names, items(before), items(after), strict=True):
            yield from _walk(f"{path}[name={name}]", old, new)
    else:
        yield FieldChange(path, before, after)


def _names(value: JsonValue) -> list[str]:
    """Return the names of a list's items; none unless each has its own that can stand in a path."""
    names = [text(item, "name") for item in items(value)]
    return names if all(name and "]" not in name for name in names) and len(set(names)) == len(names) else []


def _below(path: str, key: str) -> str:
    step = key if key.isalnum() else f'"{key}"'
    return f"{path}.{step}" if path else step
