r"""Bodies in Kubernetes' protobuf, which kubectl sends for objects that it makes itself.

An envelope ``k8s\0`` + runtime.Unknown holds the kind and the message; the schema knows every field's number.
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from functools import cache
from typing import Any, assert_never

import msgspec

from bot.demo.objects import Json
from bot.demo.schema import ListOf, MapOf, Scalar, Shape, Struct, load_types
from bot.demo.status import BadRequest

_MAGIC = b"k8s\x00"
_Tree = dict[int, "tuple[str, Shape] | _Tree"]


def decode(body: bytes) -> Json:
    """Return the object in an envelope; raises BadRequest for anything that is none."""
    if not body.startswith(_MAGIC):
        raise BadRequest("provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]")
    try:
        envelope = dict(_iter_fields(memoryview(body)[len(_MAGIC) :]))
        meta = dict(_iter_fields(_expect_bytes(envelope[1])))
        api_version, kind = bytes(_expect_bytes(meta[1])).decode(), bytes(_expect_bytes(meta[2])).decode()
        return {"apiVersion": api_version, "kind": kind, **_decode_struct(kind, _expect_bytes(envelope[2]))}
    except (KeyError, IndexError, UnicodeDecodeError, OverflowError) as error:
        raise BadRequest(f"unable to decode the protobuf body: {error!r}") from None


def _iter_fields(data: memoryview) -> Iterator[tuple[int, int | memoryview]]:
    """Yield (number, value) of a message; raises IndexError when it is cut off."""
    at = 0
    while at < len(data):
        key, at = _read_varint(data, at)
        match key & 7:
            case 0:
                value, at = _read_varint(data, at)
                yield key >> 3, value
                continue
            case 1:
                size = 8
            case 2:
                size, at = _read_varint(data, at)
            case 5:
                size = 4
            case other:
                raise IndexError(f"wire type {other}")
        if at + size > len(data):
            raise IndexError("the message is cut off")
        yield key >> 3, data[at : at + size]
        at += size


def _read_varint(data: memoryview, at: int) -> tuple[int, int]:
    value = shift = 0
    while True:
        byte = data[at]
        at += 1
        value |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            return (value - (1 << 64) if value >= 1 << 63 else value), at


def _expect_bytes(value: int | memoryview) -> memoryview:
    if isinstance(value, int):
        raise IndexError("a number where a message belongs")
    return value


@cache
def _build_field_tree(name: str) -> _Tree:
    """Return a type's fields by number; an inlined message's below its own number."""
    schema_type, tree = load_types()[name], _Tree()
    for field, numbers in schema_type.numbers.items():
        node: Any = tree
        for number in numbers[:-1]:
            node = node.setdefault(number, {})
        node[numbers[-1]] = (field, schema_type.fields[field])
    return tree


def _decode_struct(name: str, data: memoryview) -> Json:
    result: Json = {}
    _read_fields(_build_field_tree(name), data, result)
    return result


def _read_fields(tree: Mapping[int, Any], data: memoryview, result: Json) -> None:
    for number, value in _iter_fields(data):
        node = tree.get(number)
        if isinstance(node, dict):
            _read_fields(node, _expect_bytes(value), result)
        elif node is not None:
            field, shape = node
            _add_field(result, field, shape, value)


def _add_field(result: Json, field: str, shape: Shape, value: int | memoryview) -> None:
    match shape:
        case ListOf():
            result.setdefault(field, []).append(_decode_value(shape.item, value))
        case MapOf():
            entry = dict(_iter_fields(_expect_bytes(value)))
            key = bytes(_expect_bytes(entry.get(1, memoryview(b"")))).decode()
            result.setdefault(field, {})[key] = _decode_value(shape.value, entry.get(2, memoryview(b"")))
        case Struct() | Scalar():
            result[field] = _decode_value(shape, value)
        case _:
            assert_never(shape)


def _decode_value(shape: Shape, value: int | memoryview) -> Any:
    match shape:
        case Struct():
            return _decode_struct(shape.name, _expect_bytes(value))
        case Scalar():
            return value if isinstance(value, int) and shape.kind != "bool" else _decode_scalar(shape.kind, value)
        case ListOf() | MapOf():
            raise IndexError("nested lists have no protobuf form")
        case _:
            assert_never(shape)


def _decode_scalar(kind: str, value: int | memoryview) -> Any:
    if kind == "bool":
        return bool(value)
    data = _expect_bytes(value)
    match kind:
        case "bytes":
            return b64encode(data).decode()
        case "quantity":
            return bytes(_expect_bytes(dict(_iter_fields(data)).get(1, memoryview(b"0")))).decode()
        case "intstr":
            parts = dict(_iter_fields(data))
            return bytes(_expect_bytes(parts[3])).decode() if parts.get(1) else parts.get(2, 0)
        case "time" | "microtime":
            parts = dict(_iter_fields(data))
            seconds = parts.get(1, 0)
            if not isinstance(seconds, int) or not seconds:
                return None
            time = datetime(1970, 1, 1, tzinfo=UTC) + timedelta(seconds=seconds)
            return time.strftime("%Y-%m-%dT%H:%M:%SZ")
        case "any":
            raw = dict(_iter_fields(data)).get(1)
            return None if raw is None else msgspec.json.decode(_expect_bytes(raw))
        case _:
            return bytes(data).decode()
