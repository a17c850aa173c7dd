"""The types behind the kinds: which fields there are, what they hold, and how their lists merge.

The table is ``schema.txt`` (and ``schema_custom.txt`` for custom resources), one type a line: a name and its fields
as ``name:shape``. A shape is a scalar (``str int long bool num quantity intstr time microtime bytes any``), a type's
name, ``[shape]`` or ``{shape}``, and then marks: ``#a,b`` a list keyed by a and b, ``*`` a set (structured merge:
KEP-555), ``@key`` a list that a strategic patch merges by key (``@`` alone: of plain values), ``~`` retainKeys, ``^``
atomic; then ``=5`` the protobuf number (``=2.5`` inside an inlined message), ``%`` for a zero that is not written
(Go's omitempty without a pointer), ``!`` required.
"""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from importlib import resources
from typing import Any, assert_never

from bot.demo.objects import Json, parse_time
from bot.demo.quantity import canonicalize_quantity
from bot.demo.status import BadRequest


@dataclass(frozen=True, slots=True)
class Scalar:
    kind: str


@dataclass(frozen=True, slots=True)
class Struct:
    name: str
    atomic: bool = False


@dataclass(frozen=True, slots=True)
class MapOf:
    value: Shape
    atomic: bool = False


@dataclass(frozen=True, slots=True)
class ListOf:
    """``keys`` and ``is_set`` rule apply, ``merge_key`` rules strategic patches (None: the list is replaced)."""

    item: Shape
    keys: tuple[str, ...] = ()
    is_set: bool = False
    merge_key: str | None = None


Shape = Scalar | Struct | MapOf | ListOf

_SCALARS = frozenset({"str", "int", "long", "bool", "num", "quantity", "intstr", "time", "microtime", "bytes", "any"})
_SHAPE = re.compile(
    r"(?P<body>\[.*\]|\{.*\}|[\w.]+)(?:#(?P<keys>[\w,]+))?(?P<set>\*)?(?P<retain>~)?(?:@(?P<merge>\w*))?(?P<atomic>\^)?"
)
_FIELD = re.compile(r"(?P<name>[^:]+):(?P<shape>.+?)(?:=(?P<number>[\d.]+)(?P<omits>%)?)?(?P<required>!)?")
ANY = Scalar("any")


@dataclass(frozen=True, slots=True)
class SchemaType:
    fields: dict[str, Shape]
    required: frozenset[str]
    omits_zero: frozenset[str]
    numbers: dict[str, tuple[int, ...]]  # of protobuf
    atomic: bool = False


@cache
def load_types() -> dict[str, SchemaType]:
    """Return the table (read once, on first use)."""
    folder = resources.files("bot.demo")
    text = [folder.joinpath(name).read_text(encoding="utf-8") for name in ("schema.txt", "schema_custom.txt")]
    by_name = {}
    for line in "".join(text).splitlines():
        if line.startswith("#"):
            continue
        name, *described = line.split(" ")
        fields = [_FIELD.fullmatch(item) for item in described if item]
        parsed = [field for field in fields if field is not None]
        if len(parsed) != len(fields):
            raise ValueError(f"schema.txt: cannot read the fields of {name}")
        by_name[name.lstrip("^")] = SchemaType(
            {field["name"]: _parse_shape(field["shape"]) for field in parsed},
            frozenset(field["name"] for field in parsed if field["required"]),
            frozenset(field["name"] for field in parsed if field["omits"]),
            {field["name"]: tuple(map(int, field["number"].split("."))) for field in parsed if field["number"]},
            name.startswith("^"),
        )
    return by_name


@cache
def _parse_shape(text: str) -> Shape:
    matched = _SHAPE.fullmatch(text)
    if matched is None:
        raise ValueError(f"schema.txt: cannot read the shape {text!r}")
    body, atomic = matched["body"], matched["atomic"] is not None
    if body.startswith("["):
        keys = tuple(matched["keys"].split(",")) if matched["keys"] else ()
        return ListOf(_parse_shape(body[1:-1]), keys, matched["set"] is not None, matched["merge"])
    if body.startswith("{"):
        return MapOf(_parse_shape(body[1:-1]), atomic)
    return Scalar(body) if body in _SCALARS else Struct(body, atomic)


def get_member_shape(shape: Shape, key: str) -> Shape | None:
    """Return the shape of a field or map entry; None when the type has no such field."""
    match shape:
        case Struct():
            return load_types()[shape.name].fields.get(key)
        case MapOf():
            return shape.value
        case Scalar("any"):
            return ANY
        case Scalar() | ListOf():
            return None
        case _:
            assert_never(shape)


@cache
def build_empty_object(name: str) -> Mapping[str, Any]:
    """Return what Go writes of a new, empty object of a type: structures that are no pointers, and required lists."""
    schema_type = load_types()[name]
    result: dict[str, Any] = {}
    for key, shape in schema_type.fields.items():
        if isinstance(shape, Struct) and key in schema_type.omits_zero | schema_type.required:
            result[key] = build_empty_object(shape.name)
        elif isinstance(shape, ListOf) and key in schema_type.required - schema_type.omits_zero:
            result[key] = []
    return result


def is_atomic(shape: Shape) -> bool:
    """Whether apply owns the value as one piece."""
    match shape:
        case Struct():
            return shape.atomic or load_types()[shape.name].atomic
        case MapOf():
            return shape.atomic
        case ListOf():
            return not shape.keys and not shape.is_set
        case Scalar():
            return True
        case _:
            assert_never(shape)


_FieldLocation = tuple[str, str]  # a type and the path of a field in it: only an error needs them as one text

# What Go's decoder calls the type that it wanted.
_GO = {"str": "string", "int": "int32", "long": "int64", "bool": "bool", "num": "float64", "bytes": "[]uint8"}
_GO_JSON_TYPES = {str: "string", int: "number", float: "number", bool: "bool", list: "array", dict: "object"}


@dataclass(slots=True)
class Conformed:
    """An object reduced to what its type knows; ``unknown`` are the paths of the fields that went."""

    obj: Json
    unknown: list[str] = field(default_factory=list)


def conform_to_schema(kind: str, obj: Json) -> Conformed:
    """Drop unknown fields and nulls and write quantities canonically, as decoding into the Go type does.

    Raises BadRequest in the words of Go's decoder when a value has the wrong type.
    """
    result = Conformed({})
    decoded = _decode(Struct(kind), obj, "", kind, result.unknown)
    result.obj = decoded
    return result


def _decode(shape: Shape, value: Any, path: str, owner: str, unknown: list[str]) -> Any:
    match shape:
        case Struct():
            _expect_type(isinstance(value, dict), value, (owner, path), "v1." + shape.name)
            schema_type = load_types()[shape.name]
            fields = schema_type.fields
            result = {}
            for key, item in value.items():
                if key not in fields:
                    unknown.append(f"{path}{key}")
                elif item is not None:
                    decoded = _decode(fields[key], item, f"{path}{key}.", shape.name, unknown)
                    if not (key in schema_type.omits_zero and _is_zero(fields[key], decoded)):
                        result[key] = decoded
            return result
        case MapOf():
            _expect_type(isinstance(value, dict), value, (owner, path), "map[string]string")
            return {
                key: _decode(shape.value, "" if item is None else item, f"{path}{key}.", owner, unknown)
                for key, item in value.items()
            }
        case ListOf():
            _expect_type(isinstance(value, list), value, (owner, path), "[]" + _name_item_type(shape.item))
            stem = path.rstrip(".")
            return [_decode(shape.item, item, f"{stem}[{index}].", owner, unknown) for index, item in enumerate(value)]
        case Scalar():
            return _decode_scalar(shape.kind, value, (owner, path))
        case _:
            assert_never(shape)


def _is_zero(shape: Shape, value: Any) -> bool:
    match shape:
        case Struct():
            return False  # Go never leaves a structure out
        case Scalar("time" | "microtime" | "quantity" | "intstr"):
            return False
        case MapOf() | ListOf() | Scalar():
            return not value
        case _:
            assert_never(shape)


def _name_item_type(shape: Shape) -> str:
    match shape:
        case Struct():
            return "v1." + shape.name
        case Scalar():
            return _GO.get(shape.kind, shape.kind)
        case MapOf() | ListOf():
            return "interface {}"
        case _:
            assert_never(shape)


def _decode_scalar(kind: str, value: Any, location: _FieldLocation) -> Any:
    match kind:
        case "any":
            return value
        case "int" | "long":
            is_integer = isinstance(value, int) and not isinstance(value, bool)
            is_integer = is_integer or (isinstance(value, float) and value.is_integer())
            _expect_type(is_integer, value, location, _GO[kind])
            bits = 31 if kind == "int" else 63
            if not -(2**bits) <= value < 2**bits:
                raise BadRequest(
                    f"json: cannot unmarshal number {value} into Go struct field {_format_go_field(location)} of "
                    f"type {_GO[kind]}"
                )
            return int(value)
        case "bool":
            _expect_type(isinstance(value, bool), value, location, "bool")
        case "num":
            _expect_type(isinstance(value, int | float) and not isinstance(value, bool), value, location, "float64")
        case "intstr":
            _expect_type(
                isinstance(value, int | str) and not isinstance(value, bool), value, location, "intstr.IntOrString"
            )
        case "quantity":
            _expect_type(isinstance(value, int | float | str), value, location, "resource.Quantity")
            try:
                return canonicalize_quantity(str(value))
            except ValueError:
                raise BadRequest(
                    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
                ) from None
        case "bytes":
            _expect_type(isinstance(value, str), value, location, _GO[kind])
            try:
                b64decode(value, validate=True)
            except ValueError:
                raise BadRequest("error decoding from json: illegal base64 data at input byte 0") from None
        case "time" | "microtime":
            if not isinstance(value, str) or not _is_time(value):
                raise BadRequest(f'parsing time "{value}" as "2006-01-02T15:04:05Z07:00": cannot parse it')
        case _:
            _expect_type(isinstance(value, str), value, location, _GO.get(kind, "string"))
    return value


def _is_time(text: str) -> bool:
    try:
        return parse_time(text).tzinfo is not None
    except ValueError:
        return False


def _expect_type(is_valid: bool, value: Any, location: _FieldLocation, expected: str) -> None:
    if not is_valid:
        actual = _GO_JSON_TYPES.get(type(value), "null")
        raise BadRequest(
            f"json: cannot unmarshal {actual} into Go struct field {_format_go_field(location)} of type {expected}"
        )


def _format_go_field(location: _FieldLocation) -> str:
    """Name a field as Go's decoder does: the type that holds it, then the way to it without list positions."""
    owner, path = location
    field_path = re.sub(r"\[\d+\]", "", path).rstrip(".")
    return f"{owner}.{field_path}"


def find_missing_fields(kind: str, obj: Json) -> list[str]:
    """Return the paths of required fields that are absent or empty strings; the status is not looked at."""
    paths: list[str] = []
    _collect_missing(Struct(kind), {key: value for key, value in obj.items() if key != "status"}, "", paths)
    return paths


def _collect_missing(shape: Shape, value: Any, path: str, paths: list[str]) -> None:
    match shape:
        case Struct(name) if isinstance(value, dict):
            schema_type = load_types()[name]
            paths.extend(f"{path}{key}" for key in sorted(schema_type.required) if value.get(key) in (None, ""))
            for key, item in value.items():
                if key in schema_type.fields:
                    _collect_missing(schema_type.fields[key], item, f"{path}{key}.", paths)
        case MapOf(inner) if isinstance(value, dict):
            for key, item in value.items():
                _collect_missing(inner, item, f"{path.rstrip('.')}[{key}].", paths)
        case ListOf(inner) if isinstance(value, list):
            for index, item in enumerate(value):
                _collect_missing(inner, item, f"{path.rstrip('.')}[{index}].", paths)
        case _:
            return
