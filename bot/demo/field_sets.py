"""Sets of fields: FieldsV1 paths, the fields that an object sets, and the entries of managedFields.

A field is a path of FieldsV1 elements (``f:spec``, ``k:{"name":"web"}``, ``v:"x"``); a set of fields is a frozenset of
such paths. Which values have parts and which are owned as one piece is told by the schema.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

import msgspec

from bot.demo.objects import Json
from bot.demo.schema import ANY, ListOf, Shape, Struct, get_member_shape, is_atomic

FieldPath = tuple[str, ...]
FieldSet = frozenset[FieldPath]

# What no manager owns (structuredmerge stripMeta) and what the server itself writes.
_UNOWNED_META = frozenset(
    {"name", "namespace", "uid", "resourceVersion", "creationTimestamp", "generation", "managedFields", "selfLink"}
    | {"deletionTimestamp", "deletionGracePeriodSeconds", "generateName"}
)


@dataclass(frozen=True, slots=True)
class FieldManager:
    """One entry of managedFields: who, by which operation (Apply or Update), through which subresource."""

    name: str
    operation: str
    api_version: str
    subresource: str = ""
    time: str = ""
    fields: FieldSet = frozenset()

    def is_same(self, other: FieldManager) -> bool:
        return (self.name, self.operation, self.api_version, self.subresource) == (
            other.name,
            other.operation,
            other.api_version,
            other.subresource,
        )


def encode_value(value: Any) -> str:
    """Write a value as it appears in a path: JSON with sorted keys."""
    return msgspec.json.encode(value, order="sorted").decode()


def make_item_step(shape: ListOf, item: Any) -> str:
    """Return the path element of a list's item: by its keys, or by its value in a set."""
    if shape.keys:
        # A key with a default (a port's protocol) counts with its default when it is not said.
        keys = {
            key: item.get(key, "TCP" if key == "protocol" else None) for key in shape.keys if isinstance(item, dict)
        }
        return "k:" + encode_value({key: value for key, value in keys.items() if value is not None})
    return "v:" + encode_value(item)


def _iter_children(shape: Shape, value: Any) -> Iterable[tuple[str, Shape, Any]]:
    """Yield (step, shape, value) of what is inside a value that is not owned as one piece."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield f"f:{key}", get_member_shape(shape, key) or ANY, item
    elif isinstance(shape, ListOf):
        for item in value:
            yield make_item_step(shape, item), shape.item, item


def is_leaf(shape: Shape, value: Any) -> bool:
    """Whether a value is owned as one piece."""
    return is_atomic(shape) or not isinstance(value, dict | list)


HAS_PARTS = object()
"""Stands for a value that has parts of its own: only whether it is there can differ."""


@dataclass(frozen=True, slots=True)
class FieldValues:
    """The fields that an object or applied configuration sets: those that can be owned, and every value by path."""

    fields: FieldSet
    values: Mapping[FieldPath, Any]

    def find_differing(self, other: FieldValues) -> FieldSet:
        """Return the fields whose value is another one here, or missing there."""
        return frozenset(path for path in self.fields if self.values[path] != other.values.get(path, _ABSENT))

    def find_changed(self, other: FieldValues) -> FieldSet:
        """Return what an update has changed: of what is new, the structures that hold the fields as well."""
        return frozenset(path for path, value in self.values.items() if value != other.values.get(path, _ABSENT))


_ABSENT = object()


def collect_field_values(kind: str, obj: Json) -> FieldValues:
    fields: set[FieldPath] = set()
    values: dict[FieldPath, Any] = {}
    for key, value in obj.items():
        if key in {"apiVersion", "kind"}:
            continue
        ownable = (
            {name: item for name, item in value.items() if name not in _UNOWNED_META} if key == "metadata" else value
        )
        _collect_fields(get_member_shape(Struct(kind), key) or ANY, ownable, (f"f:{key}",), fields, values)
    return FieldValues(frozenset(fields), values)


def _collect_fields(
    shape: Shape, value: Any, path: FieldPath, fields: set[FieldPath], values: dict[FieldPath, Any]
) -> None:
    if is_leaf(shape, value):
        fields.add(path)
        values.setdefault(path, value)  # of two items with the same key the first one counts
        return
    values.setdefault(path, HAS_PARTS)
    if value in ({}, []) and len(path) > 1:
        fields.add(path)
    for step, inner, item in _iter_children(shape, value):
        if isinstance(shape, ListOf):
            fields.add((*path, step))
        _collect_fields(inner, item, (*path, step), fields, values)


def to_tree(fields: FieldSet) -> Json:
    """Write a set as FieldsV1: nested maps, ``.`` for a path that is itself owned above others."""
    tree: Json = {}
    for path in sorted(fields):
        node = tree
        for step in path:
            node = node.setdefault(step, {})
        node["."] = {}
    return _drop_leaf_markers(tree)


def _drop_leaf_markers(tree: Json) -> Json:
    if set(tree) == {"."}:
        return {}
    return {key: value if key == "." else _drop_leaf_markers(value) for key, value in tree.items()}


def from_tree(tree: Json) -> FieldSet:
    paths: set[FieldPath] = set()

    def collect_paths(node: Json, path: FieldPath) -> None:
        if path and (not node or "." in node):
            paths.add(path)
        for step, inner in node.items():
            if step != ".":
                collect_paths(inner, (*path, step))

    collect_paths(tree, ())
    return frozenset(paths)


def parse_managers(obj: Json) -> list[FieldManager]:
    return [
        FieldManager(
            entry.get("manager", ""),
            entry.get("operation", "Update"),
            entry.get("apiVersion", ""),
            entry.get("subresource", ""),
            entry.get("time", ""),
            from_tree(entry.get("fieldsV1") or {}),
        )
        for entry in obj.get("metadata", {}).get("managedFields") or ()
    ]


def with_managers(obj: Json, managers: Iterable[FieldManager]) -> Json:
    entries = []
    for manager in managers:
        if not manager.fields:
            continue
        entry: Json = {
            "manager": manager.name,
            "operation": manager.operation,
            "apiVersion": manager.api_version,
            "time": manager.time,
            "fieldsType": "FieldsV1",
            "fieldsV1": to_tree(manager.fields),
        }
        entries.append({**entry, "subresource": manager.subresource} if manager.subresource else entry)
    meta = {key: value for key, value in obj["metadata"].items() if key != "managedFields"}
    return {**obj, "metadata": {**meta, "managedFields": entries} if entries else meta}
