"""Find the fields in which two states of an object differ, with their real values, and patch them back.

What people read is made by `objects/diff.py`, which hides secrets and so cannot restore anything.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_path, get_text, split_path
from bot.core.masking import is_object_copy
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.plan import FieldChange, Unchanged, expect_unchanged

REPLICAS: Final = "spec.replicas"
_NO_CONTENT: Final = frozenset({"apiVersion", "kind", "metadata", "status"})
BOOKKEEPING: Final = frozenset(
    {ACTION_ANNOTATION, "deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation"}
)
_MAPS: Final = ("metadata.labels", "metadata.annotations")


def diff_fields(before: Json, after: Json) -> tuple[FieldChange, ...]:
    """Return the fields that differ, without the status and what the server keeps for itself."""
    return tuple(_diff_values("", _extract_content(before), _extract_content(after)))


def build_precondition(live: Json, body: Json, *more: str) -> Unchanged:
    """Return the precondition of an apply. An autoscaler may change replicas that the manifest does not name."""
    paths = {key for key in (*live, *body) if key not in _NO_CONTENT and key != "spec"}
    paths |= {f"spec.{key}" for key in get_mapping(live, "spec")} - {REPLICAS}
    for parent in ("spec", "metadata.annotations"):
        paths |= {_join_path(parent, key) for key in get_mapping(body, parent)}
    return expect_unchanged(get_text(live, "metadata.uid"), live, "metadata.labels", *sorted(paths), *more)


def build_json_patch(live: Json, fields: Sequence[FieldChange]) -> Json | None:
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
                value = get_mapping(value).get(step)
            elif step[1] in (names := _list_item_names(value)):
                pointer += f"/{names.index(step[1])}"
                value = get_items(value)[names.index(step[1])]
            else:
                return None
        write: Json = {"op": "remove"} if field.after is None else {"op": "add", "value": field.after}
        operations.append({**write, "path": pointer})
    return {"operations": operations}


def has_expected_value(live: Json, field: FieldChange) -> bool:
    """Tell whether a field has the value that a dry run gave it. The real write allocates other node ports."""
    return field.path.endswith("odePort") or _strip_node_ports(get_path(live, field.path)) == _strip_node_ports(
        field.after
    )


def _strip_node_ports(value: JsonValue) -> JsonValue:
    return [{key: port[key] for key in port if key != "nodePort"} for port in get_items(value)] or value


def _extract_content(manifest: Json) -> Json:
    annotations = get_mapping(manifest, "metadata.annotations")
    user_annotations = {
        key: value for key, value in annotations.items() if key not in BOOKKEEPING and not is_object_copy(key)
    }
    rest = {key: value for key, value in manifest.items() if key not in _NO_CONTENT}
    return {
        "data": {},
        **rest,
        "metadata": {"labels": get_mapping(manifest, "metadata.labels"), "annotations": user_annotations},
    }


def _diff_values(path: str, before: JsonValue, after: JsonValue) -> Iterator[FieldChange]:
    if path.endswith(_MAPS):
        before, after = before or {}, after or {}
    if before == after:
        return
    if isinstance(before, Mapping) and isinstance(after, Mapping):
        for key in sorted({*before, *after}):
            yield from _diff_values(_join_path(path, key), before.get(key), after.get(key))
    elif (names := _list_item_names(before)) and names == _list_item_names(after):
        for name, old, new in zip(names, get_items(before), get_items(after), strict=True):
            yield from _diff_values(f"{path}[name={name}]", old, new)
    else:
        yield FieldChange(path, before, after)


def _list_item_names(value: JsonValue) -> list[str]:
    """Return the names of a list's items; none unless each has its own that can stand in a path."""
    names = [get_text(item, "name") for item in get_items(value)]
    return names if all(name and "]" not in name for name in names) and len(set(names)) == len(names) else []


def _join_path(path: str, key: str) -> str:
    step = key if key.isalnum() else f'"{key}"'
    return f"{path}.{step}" if path else step
