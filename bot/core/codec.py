"""Convert frozen dataclasses to JSON and back for storage, guided by their type annotations.

A dataclass is an object of its fields; where a union has several, its class's name is stored under "$". An enum is its
value, a datetime ISO 8601 in UTC, a timedelta whole microseconds, a tuple or frozenset a list. A field that an older
program did not write takes its default; a field that this one does not know is refused. A field that is marked `ADDED`
is left out at its default.

So names are stored data. A renamed field keeps its old name with `stored_as`, a renamed class with `STORED_TAG`.
"""

import dataclasses
import json
import math
import re
import types
from collections.abc import Callable, Mapping, Sequence
from dataclasses import MISSING, dataclass
from datetime import UTC, datetime, timedelta
from enum import Enum
from functools import cache
from typing import Final, TypeVar, Union, cast, get_args, get_origin, get_type_hints

from bot.core.json_values import ADDED, Json, JsonValue

T = TypeVar("T")

_TAG: Final = "$"
_SCALARS: Final = (bool, int, float, str, types.NoneType)
_MICROSECOND: Final = timedelta(microseconds=1)
# A lone surrogate cannot be encoded as UTF-8, so it is written as a JSON escape.
_LONE_SURROGATE: Final = re.compile("[\ud800-\udfff]")


def encode(value: object) -> JsonValue:
    """Convert a value to JSON types. Raises ValueError for an unsupported type."""
    return _get_coder(type(value)).encode(value)


def decode(kind: type[T], value: JsonValue) -> T:
    """Decode a value of this type. Raises ValueError if the data does not match, as with a newer format."""
    return cast(T, _get_coder(kind).decode(value))


def dumps(value: object) -> str:
    """Return the canonical JSON of a value: sorted keys, no spaces."""
    text = json.dumps(encode(value), sort_keys=True, separators=(",", ":"), ensure_ascii=False, allow_nan=False)
    return _LONE_SURROGATE.sub(lambda surrogate: f"\\u{ord(surrogate[0]):04x}", text)


def loads(kind: type[T], text: str) -> T:
    """The value of this type that `dumps` wrote. Raises ValueError."""
    return decode(kind, json.loads(text))


@dataclass(frozen=True, slots=True)
class _Coder:
    """The encoder and decoder for one annotation. `decode` raises ValueError unless the data matches exactly."""

    encode: Callable[[object], JsonValue]
    decode: Callable[[JsonValue], object]


def _get_coder(annotation: object) -> _Coder:
    if annotation in (Json, JsonValue, object):
        return _AS_IS
    return _build_coder(annotation)


@cache
def _build_coder(annotation: object) -> _Coder:
    origin = get_origin(annotation)
    if origin in (Union, types.UnionType):
        return _build_union_coder(get_args(annotation))
    if isinstance(annotation, type) and origin is None:
        return _build_class_coder(annotation)
    arguments = get_args(annotation)
    if not isinstance(origin, type):
        raise _build_unsupported_error(annotation)
    if issubclass(origin, tuple) and arguments[-1:] != (...,):
        return _build_tuple_coder(arguments)
    if issubclass(origin, frozenset):
        return _build_collection_coder(arguments[0], frozenset)
    if issubclass(origin, Mapping):
        return _build_mapping_coder(*arguments)
    if issubclass(origin, Sequence):
        return _build_collection_coder(arguments[0], tuple)
    raise _build_unsupported_error(annotation)


def _build_class_coder(kind: type) -> _Coder:
    if dataclasses.is_dataclass(kind):
        return _build_dataclass_coder(kind)
    if issubclass(kind, Enum):
        return _Coder(lambda value: _require_instance(kind, value).value, kind)
    if issubclass(kind, datetime):
        return _Coder(
            lambda value: _convert_to_utc(_require_instance(datetime, value)).isoformat(),
            lambda value: _convert_to_utc(datetime.fromisoformat(_require_exact_type(str, value))),
        )
    if issubclass(kind, timedelta):
        return _Coder(
            lambda value: _require_instance(timedelta, value) // _MICROSECOND,
            lambda value: _require_exact_type(int, value) * _MICROSECOND,
        )
    if kind is float:
        return _Coder(_require_float, _require_float)
    if kind in _SCALARS:
        # A member of a StrEnum is a str, too, and is kept as one where a str is meant.
        return _Coder(
            lambda value: cast(JsonValue, _require_exact_type(kind, value.value if isinstance(value, Enum) else value)),
            lambda value: _require_exact_type(kind, value),
        )
    if issubclass(kind, Mapping | Sequence | frozenset):  # no item type: JSON, or encoded by each value's type
        return _AS_IS
    raise _build_unsupported_error(kind)


def _build_dataclass_coder(kind: type) -> _Coder:
    hints = {field.name: field.type for field in dataclasses.fields(kind)}
    if any(isinstance(hint, str) for hint in hints.values()):
        hints = get_type_hints(kind)
    keys = {f.name: f.metadata.get("stored_as", f.name) for f in dataclasses.fields(kind)}
    names = {key: name for name, key in keys.items()}
    required = {keys[f.name] for f in dataclasses.fields(kind) if f.default is MISSING and f.default_factory is MISSING}
    added = {f.name: f.default for f in dataclasses.fields(kind) if ADDED.items() <= f.metadata.items()}
    # Resolved at first use, so that a class can be recursive.
    coders: dict[str, _Coder] = {}

    def get_field_coders() -> dict[str, _Coder]:
        if not coders:
            coders.update({name: _get_coder(hint) for name, hint in hints.items()})
        return coders

    def encode(value: object) -> JsonValue:
        value = _require_instance(kind, value)
        values = {name: getattr(value, name) for name in get_field_coders()}
        return {
            keys[name]: get_field_coders()[name].encode(member)
            for name, member in values.items()
            if name not in added or member != added[name]
        }

    def decode(value: JsonValue) -> object:
        stored = _require_exact_type(dict, value)
        if not required <= stored.keys() <= names.keys():
            raise ValueError(f"a {kind.__name__} of another shape: {', '.join(sorted(stored.keys() ^ names.keys()))}")
        return kind(**{names[key]: get_field_coders()[names[key]].decode(member) for key, member in stored.items()})

    return _Coder(encode, decode)


def _get_tag(kind: type) -> str:
    return str(vars(kind).get("STORED_TAG", kind.__name__))


def _build_union_coder(members: Sequence[object]) -> _Coder:
    classes = {
        _get_tag(member): member for member in members if isinstance(member, type) and dataclasses.is_dataclass(member)
    }
    tagged = classes if len(classes) > 1 else {}
    plain = [member for member in members if member not in tagged.values()]

    def encode(value: object) -> JsonValue:
        name = _get_tag(type(value))
        if tagged.get(name) is type(value):
            return {_TAG: name, **cast(Json, _build_coder(type(value)).encode(value))}
        return _try_members(plain, lambda member: _get_coder(member).encode(value))

    def decode(value: JsonValue) -> object:
        if tagged and isinstance(value, dict):
            rest = dict(value)
            kind = tagged.get(str(rest.pop(_TAG, "")))
            if kind is None:
                raise ValueError(f"none of {', '.join(tagged)}")
            return _build_coder(kind).decode(rest)
        return _try_members(plain, lambda member: _get_coder(member).decode(value))

    return _Coder(encode, decode)


def _try_members(members: Sequence[object], attempt: Callable[[object], T]) -> T:
    refusal = ValueError("of another shape")
    for member in members:
        try:
            return attempt(member)
        except ValueError as error:
            refusal = error
    raise refusal


def _build_collection_coder(member: object, container: type[tuple[object, ...]] | type[frozenset[object]]) -> _Coder:
    coder = _get_coder(member)

    def encode(value: object) -> JsonValue:
        # A string is a sequence of strings, and never meant as one.
        if not isinstance(value, Sequence | frozenset) or isinstance(value, str):
            raise _build_type_error(value, "a sequence")
        encoded = [coder.encode(item) for item in value]
        return sorted(encoded, key=dumps) if isinstance(value, frozenset) else encoded

    return _Coder(encode, lambda value: container(coder.decode(item) for item in _require_exact_type(list, value)))


def _build_tuple_coder(members: Sequence[object]) -> _Coder:
    coders = [_get_coder(member) for member in members]

    def encode(value: object) -> JsonValue:
        return [coder.encode(item) for coder, item in zip(coders, _require_instance(tuple, value), strict=True)]

    def decode(value: JsonValue) -> object:
        return tuple(coder.decode(item) for coder, item in zip(coders, _require_exact_type(list, value), strict=True))

    return _Coder(encode, decode)


def _build_mapping_coder(key: object, member: object) -> _Coder:
    keys, members = _get_coder(key), _get_coder(member)

    def encode(value: object) -> JsonValue:
        if not isinstance(value, Mapping):
            raise _build_type_error(value, "a mapping")
        return {_require_exact_type(str, keys.encode(name)): members.encode(item) for name, item in value.items()}

    def decode(value: JsonValue) -> object:
        pairs = _require_exact_type(dict, value).items()
        return types.MappingProxyType({keys.decode(name): members.decode(item) for name, item in pairs})

    return _Coder(encode, decode)


def _encode_untyped(value: object) -> JsonValue:
    match value:
        case Enum() | datetime() | timedelta():
            return encode(value)
        case None | bool() | int() | str():
            return value
        case float():
            return _require_float(value)
        case Mapping():
            return {
                _require_exact_type(str, _encode_untyped(name)): _encode_untyped(item) for name, item in value.items()
            }
        case frozenset():
            return sorted((_encode_untyped(item) for item in value), key=dumps)
        case Sequence() if not isinstance(value, bytes | bytearray):
            return [_encode_untyped(item) for item in value]
        case _ if dataclasses.is_dataclass(value):
            return encode(value)
    raise _build_unsupported_error(type(value))


_AS_IS: Final = _Coder(_encode_untyped, lambda value: value)


def _convert_to_utc(moment: datetime) -> datetime:
    if moment.tzinfo is None:
        raise ValueError("a time without its zone")
    return moment.astimezone(UTC)


def _require_float(value: object) -> float:
    """A float; JSON may have written it as a whole number."""
    number = (
        float(value) if isinstance(value, int) and not isinstance(value, bool) else _require_exact_type(float, value)
    )
    if not math.isfinite(number):
        raise ValueError(f"{number} is no number in JSON")
    return number


def _require_exact_type(kind: type[T], value: object) -> T:
    """The value, if it is of this very type: a bool is no int here."""
    if type(value) is not kind:
        raise _build_type_error(value, kind.__name__)
    return value


def _require_instance(kind: type[T], value: object) -> T:
    if not isinstance(value, kind):
        raise _build_type_error(value, kind.__name__)
    return value


def _build_type_error(value: object, expected: str) -> ValueError:
    return ValueError(f"{type(value).__name__} instead of {expected}")


def _build_unsupported_error(annotation: object) -> ValueError:
    return ValueError(f"{annotation} cannot be kept as JSON")
