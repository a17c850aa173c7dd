"""Who owns which field after a write, and server-side apply built on it (KEP-555)."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from typing import Any

import msgspec

from bot.demo.field_sets import FieldManager as FieldManager  # a writer names itself to both functions here
from bot.demo.field_sets import (
    FieldPath,
    FieldSet,
    collect_field_values,
    encode_value,
    is_leaf,
    make_item_step,
    parse_managers,
    to_tree,
    with_managers,
)
from bot.demo.objects import Json, deep_copy, get_name, get_namespace
from bot.demo.schema import ANY, ListOf, MapOf, Scalar, Shape, Struct, build_empty_object, get_member_shape, load_types
from bot.demo.status import BadRequest, Conflict, StatusCause, Unexplained

_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def record_update(kind: str, old: Json | None, new: Json, writer: FieldManager) -> Json:
    """Return ``new`` with the fields that differ from ``old`` owned by ``writer`` and by nobody else."""
    new_values = collect_field_values(kind, new)
    present = frozenset(new_values.values)
    changed = new_values.find_changed(
        collect_field_values(kind, {"metadata": {}, **build_empty_object(kind)} if old is None else old)
    )
    managers = parse_managers(new if old is None else old)
    own_entry = next((manager for manager in managers if manager.is_same(writer)), None)
    others = [
        replace(manager, fields=(manager.fields - changed) & present)
        for manager in managers
        if not manager.is_same(writer)
    ]
    retained = frozenset() if own_entry is None else own_entry.fields & present
    time = writer.time if own_entry is None or changed else own_entry.time
    return with_managers(new, [*others, replace(writer, fields=retained | changed, time=time)])


def apply(kind: str, resource: str, live: Json | None, config: Json, writer: FieldManager, *, force: bool) -> Json:
    """Return the object after a server-side apply, managedFields included.

    Raises Conflict (409) with a cause for each field that another manager owns with another value, unless ``force``.
    """
    recorded = _read_last_applied(live) if writer.name == "kubectl" else None
    applied = collect_field_values(kind, config)
    applied_fields = applied.fields
    managers = [] if live is None else parse_managers(live)
    others = [manager for manager in managers if not manager.is_same(writer)]
    base: Json = {"metadata": {}} if live is None else live
    if live is not None:
        contested = sorted(applied.find_differing(collect_field_values(kind, live)))
        clashes = [(manager, path) for manager in others for path in contested if path in manager.fields]
        if recorded:  # kubectl may change what its client-side apply has set (lastappliedmanager.go)
            last = collect_field_values(kind, recorded)
            intact = last.fields - last.find_differing(collect_field_values(kind, live))
            clashes = [(manager, path) for manager, path in clashes if path not in intact]
        if clashes and not force:
            raise _build_conflict(resource, config, clashes)
        others = [replace(manager, fields=manager.fields - frozenset(contested)) for manager in others]
    own_entry = next((manager for manager in managers if manager.is_same(writer)), None)
    dropped = frozenset() if own_entry is None else own_entry.fields - applied_fields
    merged = _merge(Struct(kind), base, config)
    retained = _find_retained_paths(applied_fields.union(*(manager.fields for manager in others)))
    if removed := (dropped | _find_enclosing_structs(kind, dropped)) - retained:
        merged = _remove_fields(Struct(kind), merged, to_tree(removed))
    if recorded:  # so that a client-side apply still works (lastappliedupdater.go)
        annotations = {**merged["metadata"].get("annotations", {}), _LAST_APPLIED: encode_value(config) + "\n"}
        merged = {**merged, "metadata": {**merged["metadata"], "annotations": annotations}}
    time = writer.time if own_entry is None or own_entry.fields != applied_fields else own_entry.time
    return with_managers(merged, [*others, replace(writer, fields=applied_fields, time=time)])


def _read_last_applied(live: Json | None) -> Json | None:
    try:
        return msgspec.json.decode((live or {})["metadata"]["annotations"][_LAST_APPLIED], type=dict[str, Any])
    except (KeyError, msgspec.DecodeError):
        return None


def _find_retained_paths(owned: FieldSet) -> set[FieldPath]:
    """Return what stays because a manager owns fields of it: these fields, and the fields that hold them.

    An item of a list is no field: it goes with its owner, also when another manager has changed a part of it.
    """
    inside = {path[:length] for path in owned for length in range(1, len(path)) if path[length - 1].startswith("f:")}
    return inside | owned


def _find_enclosing_structs(kind: str, fields: FieldSet) -> set[FieldPath]:
    """Return the structures around these fields. Removing the last owned field also removes the defaults beside it."""
    paths = set()
    for path in fields:
        shape: Shape = Struct(kind)
        for length, step in enumerate(path[:-1], 1):
            inner = get_member_shape(shape, step[2:]) if step.startswith("f:") else None
            if length > 1 and isinstance(shape, Struct) and isinstance(inner, Struct):
                paths.add(path[:length])
            shape = inner or (shape.item if isinstance(shape, ListOf) else ANY)
    return paths


def check_applied(kind: str, config: Json, api_version: str) -> None:
    """Refuse an applied configuration whose fields or types are not those of its kind.

    Raises Unexplained (500) in the words of structured merge, and BadRequest.
    """
    problems = _find_type_problems(Struct(kind), config, "")
    if problems:
        message = problems[0] if len(problems) == 1 else "errors:\n  " + "\n  ".join(problems)
        raise Unexplained(
            f"failed to create typed patch object ({describe_object(config, kind, api_version)}): {message}"
        )
    if config.get("metadata", {}).get("managedFields"):
        raise BadRequest("metadata.managedFields must be nil")


def describe_object(obj: Json, kind: str, api_version: str) -> str:
    """Return how an error of server-side apply names an object."""
    version = api_version if "/" in api_version else f"/{api_version}"
    name = "/".join(filter(None, (get_namespace(obj), get_name(obj))))
    return f"{name}; {version}, Kind={kind}"


_TYPES = {"str": (str, "string"), "bool": (bool, "boolean"), "bytes": (str, "string")}
_GO = {str: "string", bool: "bool", dict: "map", list: "list"}


def _find_type_problems(shape: Shape, value: Any, path: str) -> list[str]:
    match shape:
        case Scalar("int" | "long" | "num"):
            is_number = isinstance(value, int | float) and not isinstance(value, bool)
            return [] if is_number else [f"{path}: expected numeric (int or float), got {_GO.get(type(value), 'nil')}"]
        case Scalar(kind) if kind in _TYPES and value is not None:
            expected_type, name = _TYPES[kind]
            actual = f"value.valueUnstructured{{Value:{value}}}" if name == "string" else f"{{{value}}}"
            return [] if isinstance(value, expected_type) else [f"{path}: expected {name}, got &{actual}"]
        case Struct() | MapOf() if isinstance(value, dict):
            declared = load_types()[shape.name].fields if isinstance(shape, Struct) else None
            problems = []
            for key, item in value.items():
                if declared is not None and key not in declared:
                    problems.append(f"{path}.{key}: field not declared in schema")
                elif item is not None:
                    problems += _find_type_problems(get_member_shape(shape, key) or ANY, item, f"{path}.{key}")
            return problems
        case ListOf() if isinstance(value, list):
            return _find_list_problems(shape, value, path)
        case Struct() | MapOf() | ListOf() if value is not None:
            return [f"{path}: expected {'list' if isinstance(shape, ListOf) else 'map'}, got &{{{value}}}"]
        case _:
            return []


def _find_list_problems(shape: ListOf, value: list[Any], path: str) -> list[str]:
    names = [_format_item_key(shape, item, index) for index, item in enumerate(value)]
    if shape.keys:
        twice = [name for name, count in Counter(names).items() if count > 1]
        if twice:
            return [f"{path}: duplicate entries for key {name}" for name in twice]
    return [
        text
        for item, name in zip(value, names, strict=True)
        for text in _find_type_problems(shape.item, item, path + name)
    ]


def _format_item_key(shape: ListOf, item: Any, index: int) -> str:
    if shape.keys and isinstance(item, dict):
        step = msgspec.json.decode(make_item_step(shape, item)[2:].encode(), type=dict[str, Any])
        return "[" + ",".join(f"{key}={encode_value(value)}" for key, value in step.items()) + "]"
    return f"[{index}]"


def _merge(shape: Shape, live: Any, config: Any) -> Any:
    if is_leaf(shape, config) or type(live) is not type(config):
        return deep_copy(config)
    if isinstance(config, dict):
        merged = dict(live)
        for key, value in config.items():
            merged[key] = (
                _merge(get_member_shape(shape, key) or ANY, live[key], value) if key in live else deep_copy(value)
            )
        return merged
    if not isinstance(shape, ListOf):
        return deep_copy(config)
    live_items = {make_item_step(shape, item): item for item in live}
    applied_items = {make_item_step(shape, item): item for item in config}
    # Applied items come in their applied order; the others keep their place between them (visitListItems).
    waiting = {step: _merge(shape.item, live_items.get(step), item) for step, item in applied_items.items()}
    result = []
    for item in live:
        step = make_item_step(shape, item)
        if step not in applied_items:
            result.append(deep_copy(item))
        elif step == next((name for name in waiting if name in live_items), None):
            result += [waiting.pop(name) for name in list(waiting)[: list(waiting).index(step) + 1]]
    return [*result, *waiting.values()]


def _remove_fields(shape: Shape, value: Any, removed: Json) -> Any:
    """Return the value without the fields of a FieldsV1 tree. A field that is itself listed is removed whole."""
    if isinstance(value, dict):
        result = {}
        for key, item in value.items():
            inner = removed.get(f"f:{key}")
            if inner is None:
                result[key] = item
            elif not _is_fully_listed(inner):
                result[key] = _remove_fields(get_member_shape(shape, key) or ANY, item, inner)
        return result
    if isinstance(shape, ListOf) and isinstance(value, list):
        steps = [removed.get(make_item_step(shape, item)) for item in value]
        return [
            item if inner is None else _remove_fields(shape.item, item, inner)
            for item, inner in zip(value, steps, strict=True)
            if inner is None or not _is_fully_listed(inner)
        ]
    return value


def _is_fully_listed(tree: Json) -> bool:
    return not tree or "." in tree


def _build_conflict(resource: str, config: Json, clashes: list[tuple[FieldManager, FieldPath]]) -> Conflict:
    causes = [
        StatusCause(_format_path(path), "FieldManagerConflict", _describe_conflict(manager))
        for manager, path in clashes
    ]
    if len(causes) == 1:
        message = f"conflict {causes[0].message.removeprefix('conflict ')}: {causes[0].field}"
    else:
        by_manager: dict[str, list[str]] = {}
        for cause in causes:
            by_manager.setdefault(cause.message.removeprefix("conflict "), []).append(cause.field)
        message = "conflicts " + "\nconflicts ".join(
            f"{manager_text}:\n" + "\n".join(f"- {field_path}" for field_path in fields)
            for manager_text, fields in by_manager.items()
        )
    count = f"{len(causes)} conflict{'' if len(causes) == 1 else 's'}"
    return Conflict(
        f"Apply failed with {count}: {message}",
        resource=resource,
        name=config["metadata"].get("name", ""),
        causes=causes,
    )


def _describe_conflict(manager: FieldManager) -> str:
    through = f' with subresource "{manager.subresource}"' if manager.subresource else ""
    using = f" using {manager.api_version}" if manager.operation == "Update" else ""
    return f'conflict with "{manager.name}"{through}{using}'


def _format_path(path: FieldPath) -> str:
    text = ""
    for step in path:
        mark, _, rest = step.partition(":")
        if mark == "f":
            text += f".{rest}"
        elif mark == "k":
            keys = msgspec.json.decode(rest.encode(), type=dict[str, Any])
            text += "[" + ",".join(f"{key}={encode_value(value)}" for key, value in keys.items()) + "]"
        else:
            text += f"[={rest}]"
    return text
