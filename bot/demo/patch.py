"""The three patches that need no ownership: JSON merge (RFC 7386), JSON (RFC 6902) and strategic merge.

Strategic merge follows k8s.io/apimachinery/pkg/util/strategicpatch: lists merge by the key that their type names, and
the directives ``$patch``, ``$retainKeys``, ``$setElementOrder/x`` and ``$deleteFromPrimitiveList/x`` are obeyed.
All return a new value and leave their arguments alone.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from typing import Any

from bot.demo.objects import Json, deep_copy
from bot.demo.schema import ANY, ListOf, Shape, Struct, get_member_shape
from bot.demo.status import BadRequest, Invalid

_BRANCHES = (dict, list)
_ORDER = "$setElementOrder/"
_DELETE = "$deleteFromPrimitiveList/"


def apply_merge_patch(original: Any, patch: Any) -> Any:
    """Apply a JSON merge patch: maps merge, null deletes, everything else replaces."""
    if not isinstance(patch, dict):
        return deep_copy(patch)
    merged = deep_copy(original) if isinstance(original, dict) else {}
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        else:
            merged[key] = apply_merge_patch(merged.get(key), value)
    return merged


# -- JSON patch ------------------------------------------------------------------------------------------------------


class _CannotApply(Exception):
    """A path that leads nowhere or a test that failed: the server says the same sentence for both."""


def apply_json_patch(original: Json, operations: object) -> Json:
    """Apply RFC 6902 operations; raises BadRequest for a malformed one, Invalid (422) when it cannot be done."""
    if not isinstance(operations, list) or not all(isinstance(operation, dict) for operation in operations):
        raise BadRequest("error decoding patch: json: cannot unmarshal object into Go value of type jsonpatch.Patch")
    document: Any = deep_copy(original)
    try:
        for operation in operations:
            document = _apply_operation(document, operation)
    except _CannotApply:
        raise Invalid("the server rejected our request due to an error in our request") from None
    if not isinstance(document, dict):
        raise BadRequest("the patched document is not an object")
    return document


def _apply_operation(document: Any, operation: Json) -> Any:
    path = _parse_pointer(operation.get("path"))
    match operation.get("op"):
        case "test":
            if _read_path(document, path, missing=None) != operation.get("value"):
                raise _CannotApply
            return document
        case "add":
            return _write_path(document, path, deep_copy(operation.get("value")), insert=True)
        case "replace":
            _read_path(document, path)
            return _write_path(document, path, deep_copy(operation.get("value")), insert=False)
        case "remove":
            return _remove_path(document, path)
        case "move":
            source = _parse_pointer(operation.get("from"))
            value = _read_path(document, source)
            return _write_path(_remove_path(document, source), path, value, insert=True)
        case "copy":
            return _write_path(
                document, path, deep_copy(_read_path(document, _parse_pointer(operation.get("from")))), insert=True
            )
        case other:
            raise BadRequest(f"Unexpected kind: {other}")


def _parse_pointer(text: object) -> list[str]:
    if not isinstance(text, str) or (text and not text.startswith("/")):
        raise BadRequest(f"error decoding patch: invalid path {text!r}")
    return [step.replace("~1", "/").replace("~0", "~") for step in text.split("/")[1:]]


_REQUIRED = object()


def _read_path(document: Any, path: Sequence[str], *, missing: object = _REQUIRED) -> Any:
    for step in path:
        if isinstance(document, dict) and step in document:
            document = document[step]
        elif isinstance(document, list) and step.isdecimal() and int(step) < len(document):
            document = document[int(step)]
        elif missing is _REQUIRED:
            raise _CannotApply
        else:
            return missing
    return document


def _write_path(document: Any, path: Sequence[str], value: Any, *, insert: bool) -> Any:
    if not path:
        return value
    parent, last = _read_path(document, path[:-1]), path[-1]
    if isinstance(parent, dict):
        parent[last] = value
    elif isinstance(parent, list) and last == "-":
        parent.append(value)
    elif isinstance(parent, list) and last.isdecimal() and int(last) <= len(parent):
        parent[int(last) : int(last) + (0 if insert else 1)] = [value]
    else:
        raise _CannotApply
    return document


def _remove_path(document: Any, path: Sequence[str]) -> Any:
    _read_path(document, path)
    parent, last = _read_path(document, path[:-1]), path[-1]
    if isinstance(parent, dict):
        del parent[last]
    else:
        del parent[int(last)]
    return document


# -- strategic merge -------------------------------------------------------------------------------------------------


def apply_strategic_patch(kind: str, original: Json, patch: Json) -> Json:
    """Apply a strategic merge patch to an object of a kind; raises BadRequest for a directive that makes no sense."""
    return _merge_map(Struct(kind), original, patch)


def _merge_map(shape: Shape, original: Json, patch: Json) -> Json:
    merged: Json
    match patch.get("$patch"):
        case "replace":
            return {key: deep_copy(value) for key, value in patch.items() if key != "$patch"}
        case "delete":
            return {}
        case None | "merge":
            pass
        case other:
            raise BadRequest(f"Unknown patch type: {other}")
    merged = deep_copy(original)
    if (retained_keys := patch.get("$retainKeys")) is not None:
        merged = {key: value for key, value in merged.items() if key in retained_keys}
    for key, value in patch.items():
        if key.startswith(_DELETE):
            target = key.removeprefix(_DELETE)
            merged[target] = [item for item in merged.get(target) or () if item not in value]
        elif value is None:
            merged.pop(key, None)
        elif not key.startswith("$"):
            order = patch.get(_ORDER + key)
            merged[key] = _merge_value(get_member_shape(shape, key) or ANY, merged.get(key), value, order)
    for key, order in patch.items():
        name = key.removeprefix(_ORDER)
        if key.startswith(_ORDER) and name not in patch and isinstance(merged.get(name), list):
            merged[name] = _merge_value(get_member_shape(shape, name) or ANY, merged[name], [], order)
    return merged


def _merge_value(shape: Shape, original: Any, patch: Any, order: list[Any] | None) -> Any:
    if isinstance(patch, dict):
        return _merge_map(shape, original if isinstance(original, dict) else {}, patch)
    if isinstance(patch, list) and isinstance(shape, ListOf) and shape.merge_key is not None:
        return _merge_list(shape, shape.merge_key, original if isinstance(original, list) else [], patch, order)
    return deep_copy(patch)


def _merge_list(shape: ListOf, key: str, original: list[Any], patch: list[Any], order: list[Any] | None) -> list[Any]:
    if any(isinstance(item, dict) and item.get("$patch") == "replace" for item in patch):
        return [deep_copy(item) for item in patch if not (isinstance(item, dict) and item.get("$patch") == "replace")]
    plain = [item for item in patch if _is_plain(item)]
    deleted = {
        _get_item_identity(item, key, needs_key=True)
        for item in patch
        if not _is_plain(item) and item["$patch"] == "delete"
    }
    merged = [deep_copy(item) for item in original if _get_item_identity(item, key) not in deleted]
    positions = _index_items(merged, key)
    for item in plain:
        identity = _get_item_identity(item, key, needs_key=True)
        if identity not in positions:
            positions[identity] = len(merged)
            merged.append(_merge_map(shape.item, {}, item) if isinstance(item, dict) else item)
        elif isinstance(item, dict):
            merged[positions[identity]] = _merge_map(shape.item, merged[positions[identity]], item)
    return _order_items(merged, plain if order is None else order, original, key)


def _is_plain(item: Any) -> bool:
    return not (isinstance(item, dict) and "$patch" in item)


def _order_items(merged: list[Any], patch_order: list[Any], server: list[Any], key: str) -> list[Any]:
    """Put the items that the patch knows into its order, with the server's own woven between them in theirs."""
    patch_positions, before = _index_items(patch_order, key, needs_key=True), _index_items(server, key)
    patched = deque(
        sorted(
            (item for item in merged if _get_item_identity(item, key) in patch_positions),
            key=lambda item: patch_positions[_get_item_identity(item, key)],
        )
    )
    unpatched = deque(item for item in merged if _get_item_identity(item, key) not in patch_positions)
    result: list[Any] = []
    while patched and unpatched:
        left, right = before.get(_get_item_identity(unpatched[0], key)), before.get(_get_item_identity(patched[0], key))
        # A new item of the patch has no place in the server's order: it goes before what is there.
        is_unpatched_first = left is not None and right is not None and left < right
        result.append(unpatched.popleft() if is_unpatched_first else patched.popleft())
    return [*result, *patched, *unpatched]


def _index_items(items: list[Any], key: str, *, needs_key: bool = False) -> dict[Any, int]:
    """Return the place of each item by its mark: the first one counts."""
    return {
        _get_item_identity(item, key, needs_key=needs_key): position for position, item in reversed([*enumerate(items)])
    }


def _get_item_identity(item: Any, key: str, *, needs_key: bool = False) -> Any:
    """Return what makes two items the same: their merge key, or the plain value itself.

    An item of a patch (``needs_key``) must have its key; raises BadRequest.
    """
    if key and isinstance(item, dict):
        if needs_key and key not in item:
            raise BadRequest(f"map: {item} does not contain declared merge key: {key}")
        item = item.get(key)
    return repr(item) if isinstance(item, _BRANCHES) else item
