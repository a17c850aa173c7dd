"""Where the values of a YAML text are, from the events of the parser.

Events leave aliases alone, so a small file cannot become a large value, and reading stops where a limit is passed.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

import yaml

from bot.core.config.files.entries import FileEntry, Malformed, ValueKind, check_limits
from bot.core.config.files.lines import find_line_start

STANDARD_TAG_PREFIX: Final = "tag:yaml.org,2002:"
TAGS: Final = {
    f"{STANDARD_TAG_PREFIX}str": ValueKind.TEXT,
    f"{STANDARD_TAG_PREFIX}int": ValueKind.NUMBER,
    f"{STANDARD_TAG_PREFIX}float": ValueKind.NUMBER,
    f"{STANDARD_TAG_PREFIX}bool": ValueKind.BOOLEAN,
    f"{STANDARD_TAG_PREFIX}null": ValueKind.NOTHING,
    f"{STANDARD_TAG_PREFIX}timestamp": ValueKind.DATE,
}
"""The tags whose values are read as they are written. Under any other, the program decides what a value means."""

# Words and numbers of YAML 1.1 and of 1.2: programs read one or the other.
_WORDS: Final = {
    **dict.fromkeys(("true", "false", "yes", "no", "on", "off", "y", "n"), ValueKind.BOOLEAN),
    **dict.fromkeys(("null", "~", ""), ValueKind.NOTHING),
}
_NUMBER: Final = re.compile(
    r"[+-]?(?:0b[01_]+|0o?[0-7_]+|0x[\da-fA-F_]+|\d[\d_]*(?::[0-5]?\d)*(?:\.[\d_]*)?(?:[eE][+-]?\d+)?|"
    r"\.\d[\d_]*(?:[eE][+-]?\d+)?|\.(?:inf|Inf|INF))|\.(?:nan|NaN|NAN)",
    re.ASCII,
)
_DATE: Final = re.compile(r"\d{4}-\d\d?-\d\d?(?:(?:[Tt]|[ \t]+)\d\d?:\d\d\S*(?:[ \t]*(?:[+-]\d\S*|Z))?)?", re.ASCII)
_PREFIXES: Final = re.compile(
    r"(?:(?:!<[^\s>]*+>|[&!][^\s,\[\]{}]*+)(?:\s++|#[^\r\n]*+)++)*+"
)  # `&name` and `!tag` before a value
_UNPRINTABLE: Final = re.compile(r"[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")


def read(text: str) -> Sequence[FileEntry]:
    """Return all entries of all documents. Raises Malformed."""
    if match := _UNPRINTABLE.search(text):
        raise Malformed(match.start(), "YAML does not allow this control character.", "Remove it.")
    try:
        return _Reader(text, yaml.parse(text, Loader=yaml.CSafeLoader)).read()
    except yaml.MarkedYAMLError as error:
        raise _translate_error(text, error) from error


def infer_kind(value: str) -> ValueKind:
    """Return what a value is without quotes."""
    if word := _WORDS.get(value.lower()):
        return word
    if _NUMBER.fullmatch(value):
        return ValueKind.NUMBER
    return ValueKind.DATE if _DATE.fullmatch(value) else ValueKind.TEXT


@dataclass(slots=True)
class _Reader:
    text: str
    events: Iterator[yaml.Event]
    entries: list[FileEntry] = field(default_factory=list)
    _document: int = 0
    _anchors: set[str] = field(default_factory=set)

    def read(self) -> Sequence[FileEntry]:
        for event in self.events:
            if isinstance(event, yaml.DocumentStartEvent):
                self._document += 1
                self._anchors.clear()
                root = next(self.events)
                self._read_value(root, "", _get_offset(root.start_mark), -1, 0)
        return self.entries

    def _read_value(self, event: yaml.Event, name: str, at: int, parent: int, depth: int) -> None:
        check_limits(name, at, len(self.entries), depth)
        anchor = getattr(event, "anchor", None) or ""
        start, end = _get_offset(event.start_mark), _get_offset(event.end_mark)
        tag = getattr(event, "tag", None) or ""
        if not isinstance(event, yaml.AliasEvent) and (anchor or tag):
            self._anchors.add(anchor)
            prefixes = _PREFIXES.match(self.text, start)
            start = prefixes.end() if prefixes else start
            if isinstance(event, yaml.ScalarEvent) and not event.value and not event.style:
                start = end
        entry = FileEntry(name, ValueKind.TEXT, "", at, start, end, parent, self._document, anchor=anchor, tag=tag)
        match event:
            case yaml.AliasEvent():
                self.entries.append(self._read_alias(entry))
            case yaml.ScalarEvent():
                self.entries.append(_read_scalar(self.text, entry, event))
            case _:
                self._read_collection(entry, event, depth)

    def _read_alias(self, entry: FileEntry) -> FileEntry:
        if entry.anchor not in self._anchors:
            hint = "Put the value in quotes if it begins with `*`."
            raise Malformed(entry.start, "This alias repeats nothing: its `&name` is not above.", hint)
        return replace(entry, kind=ValueKind.ALIAS, value=f"*{entry.anchor}", anchor="")

    def _read_collection(self, entry: FileEntry, event: yaml.Event, depth: int) -> None:
        """Read a mapping or a list. Without brackets it ends with its last entry; its end event is further down."""
        index = len(self.entries)
        quote = self.text[entry.start] if getattr(event, "flow_style", False) else ""
        value_kind = ValueKind.MAPPING if isinstance(event, yaml.MappingStartEvent) else ValueKind.LIST
        self.entries.append(replace(entry, kind=value_kind, quote=quote))
        count = 0
        while not isinstance(event := next(self.events), yaml.CollectionEndEvent):
            at = _get_offset(event.start_mark)
            if value_kind is ValueKind.LIST:
                self._read_value(event, f"{entry.name}[{count}]", at, index, depth + 1)
            elif isinstance(event, yaml.ScalarEvent):
                name = f"{entry.name}.{event.value}" if entry.name else event.value
                self._read_value(next(self.events), name, at, index, depth + 1)
            else:
                raise Malformed(at, "This key is not a plain word.", "Write a word as the key.")
            count += 1
        end = _get_offset(event.end_mark) if quote else self.entries[-1].end
        self.entries[index] = replace(self.entries[index], end=end)


def _read_scalar(text: str, entry: FileEntry, event: yaml.ScalarEvent) -> FileEntry:
    quote = event.style or ""
    end = _find_block_end(text, entry) if quote in ("|", ">") else entry.end
    value_kind = infer_kind(event.value) if event.implicit[0] else TAGS.get(entry.tag, ValueKind.TEXT)
    return replace(entry, kind=value_kind, value=event.value, end=end, quote=quote)


def _find_block_end(text: str, entry: FileEntry) -> int:
    """The end of the last line of a `|` or `>` text. The blank lines after it belong to it only after a `+`."""
    source = text[entry.start : entry.end]
    trimmed = re.sub(r"(?:\r\n|\r|\n)\Z", "", source) if "+" in source[:3] else source.rstrip()
    return entry.start + len(trimmed)


def _get_offset(mark: object) -> int:
    return int(getattr(mark, "index", 0))


def _translate_error(text: str, error: yaml.MarkedYAMLError) -> Malformed:
    """Say in plain words what the parser found, and never repeat a value."""
    problem = error.problem or ""
    at = _get_offset(error.problem_mark or error.context_mark)
    context_start = _get_offset(error.context_mark or error.problem_mark)
    match problem:
        case "could not find expected ':'":
            return Malformed(context_start, "This line has no colon.", "Write `key: value`.")
        case "mapping values are not allowed in this context":
            hint = "Align the keys, write a space after each colon, and put a value with `: ` in it in quotes."
            return Malformed(at, "A colon is not expected here.", hint)
        case "found unexpected end of stream":
            return Malformed(context_start, "A quote is not closed.", "Write it at the end of the value.")
        case "did not find expected ',' or ']'" | "did not find expected ',' or '}'":
            return Malformed(context_start, "A bracket is not closed.", f"Write `{problem[-2]}` at its end.")
        case "did not find expected key" if not text[find_line_start(text, at) : at].strip():
            return Malformed(at, "This line is not indented like the others.", "Align it with the keys beside it.")
        case "did not find expected key":
            return Malformed(at, "Something follows the value.", "Put the whole value in quotes.")
        case "found unknown escape character":
            hint = r"Write `\\`, or put the text in single quotes."
            return Malformed(at, r"A `\` in this text is not a valid escape.", hint)
    character = text[at : at + 1]
    if character == "\t":
        return Malformed(at, "A tab indents this line.", "Use spaces.")
    if character and character in "@`%*&!":
        return Malformed(at, f"A value cannot begin with `{character}`.", "Put it in quotes.")
    return Malformed(at, f"This is not YAML: {problem}.", "Correct this line.")
