"""Parse untrusted YAML safely into plain values with line numbers.

Of YAML it takes what a person writes by hand: mappings, lists and scalars. Anchors, aliases, tags and merges are
refused, so that a small text cannot become a large value (billion laughs); size, depth and count are bounded while it
is read, before anything is built.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, TypeAlias

import yaml

from bot.core.json_values import JsonValue

Path: TypeAlias = tuple[str | int, ...]

_MAX_QUOTED_LENGTH: Final = 40  # characters of a key or tag that an error repeats


@dataclass(frozen=True, slots=True)
class YamlLimits:
    """The largest text that is read: `size` in bytes, `depth` in nested collections, `nodes` in keys and values."""

    size: int
    depth: int
    nodes: int


class BadYaml(Exception):
    """What is wrong, and on which line: 0 where it is the whole text. It never repeats a value."""

    def __init__(self, line: int, message: str) -> None:
        super().__init__(message)
        self.line = line
        self.message = message


@dataclass(frozen=True, slots=True)
class YamlDocument:
    """A value, the line on which it begins, and the line of each part of it by its path."""

    value: JsonValue
    lines: Mapping[Path, int]
    start: int = 1

    def find_line(self, path: Path) -> int:
        """The line of a part, or of the nearest thing around it that the text has."""
        while path and path not in self.lines:
            path = path[:-1]
        return self.lines.get(path, 1)


def parse_documents(raw: bytes, limits: YamlLimits, parse_scalar: Callable[[str], JsonValue]) -> Iterator[YamlDocument]:
    """Yield each document. `parse_scalar` returns the value of a word without quotes. Raises BadYaml."""
    if len(raw) > limits.size:
        raise BadYaml(0, f"the file is larger than {limits.size // 1024} KiB")
    try:
        text = raw.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        raise BadYaml(raw.count(b"\n", 0, error.start) + 1, "this is not UTF-8 text") from error
    builder = _Builder(yaml.parse(text, Loader=yaml.CSafeLoader), limits, parse_scalar)
    try:
        yield from builder.read_documents()
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise BadYaml(mark.line + 1 if mark else 0, f"this is not YAML: {error.problem or error.context}") from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise BadYaml(line, f"there is a character that YAML does not allow (U+{error.character:04X})") from error


@dataclass(slots=True)
class _Builder:
    """Values from YAML's events. Each collection is entered at most so deep, so recursion is bounded."""

    events: Iterator[yaml.Event]
    limits: YamlLimits
    parse_scalar: Callable[[str], JsonValue]
    _lines: dict[Path, int] = field(default_factory=dict)
    _nodes: int = 0

    def read_documents(self) -> Iterator[YamlDocument]:
        next(self.events)  # the stream begins
        while not isinstance(start := next(self.events), yaml.StreamEndEvent):
            self._lines = {}
            value = self._read_value(next(self.events), ())
            next(self.events)  # the document ends
            yield YamlDocument(value, self._lines, _get_line(start))

    def _read_value(self, event: yaml.Event, path: Path) -> JsonValue:
        self._check_limits(event, path)
        self._lines.setdefault(path, _get_line(event))
        match event:
            case yaml.MappingStartEvent():
                return self._read_mapping(path)
            case yaml.SequenceStartEvent():
                return self._read_sequence(path)
            case yaml.ScalarEvent():
                return self.parse_scalar(event.value) if event.implicit[0] else event.value  # quoted, or a block
            case _:
                raise BadYaml(_get_line(event), "this YAML is not supported")

    def _read_mapping(self, path: Path) -> JsonValue:
        values: dict[str, JsonValue] = {}
        while not isinstance(event := next(self.events), yaml.MappingEndEvent):
            self._check_limits(event, path)
            if not isinstance(event, yaml.ScalarEvent):
                raise BadYaml(_get_line(event), "a key must be a word")
            key = event.value
            if key == "<<":
                raise BadYaml(_get_line(event), "`<<` merges are not supported; write the keys out")
            if key in values:
                first = self._lines[*path, key]
                raise BadYaml(_get_line(event), f"`{_truncate(key)}` appears twice; first on line {first}")
            self._lines[*path, key] = _get_line(event)
            values[key] = self._read_value(next(self.events), (*path, key))
        return values

    def _read_sequence(self, path: Path) -> JsonValue:
        values: list[JsonValue] = []
        while not isinstance(event := next(self.events), yaml.SequenceEndEvent):
            values.append(self._read_value(event, (*path, len(values))))
        return values

    def _check_limits(self, event: yaml.Event, path: Path) -> None:
        self._nodes += 1
        if self._nodes > self.limits.nodes:
            raise BadYaml(_get_line(event), f"the file holds more than {self.limits.nodes} things")
        if len(path) > self.limits.depth:
            raise BadYaml(_get_line(event), f"this is nested more than {self.limits.depth} deep")
        if isinstance(event, yaml.AliasEvent) or getattr(event, "anchor", None) is not None:
            raise BadYaml(
                _get_line(event), "anchors (&) and aliases (*) are not supported; put a literal `*` in quotes"
            )
        if (tag := getattr(event, "tag", None)) is not None:
            raise BadYaml(_get_line(event), f"the tag {_truncate(tag)} is not supported")


def _get_line(event: yaml.Event) -> int:
    return event.start_mark.line + 1 if event.start_mark else 0


def _truncate(text: str) -> str:
    return text if len(text) <= _MAX_QUOTED_LENGTH else f"{text[: _MAX_QUOTED_LENGTH - 1]}…"
