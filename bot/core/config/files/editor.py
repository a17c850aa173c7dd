"""Read, set and remove one property in the text of a configuration file, and check such a text.

A property is named by its keys with dots between them, however the file nests them: `spring.datasource.url`,
`servers[0].host`, `mysqld.port` or `[mysqld]port`. `document` is the number or the profile of one of several documents.

What a new value becomes:

- Text stays text: `true` in the place of `info` is written as `"true"`.
- A number stays a number, and a boolean a boolean. In the place of `true` or `false`, `yes` and `on` mean `true`.
- Elsewhere (a new property, another type, `${PORT}`) it is a number, a boolean or null if it cannot be meant otherwise:
  `8080` and `true` are, while `1.10`, `007` and `no` become text.
- In properties, environment and INI files everything is text.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Final

from bot.core.config.files.changes import LineChange, diff_lines
from bot.core.config.files.entries import (
    BYTE_ORDER_MARK,
    COLLECTIONS,
    MAX_FILE_SIZE,
    FileEntry,
    FileProblem,
    Format,
    Malformed,
    Splice,
    UnsupportedEdit,
    ValueKind,
    normalize_name,
)
from bot.core.config.files.formats import find_checker
from bot.core.config.files.parsed_file import AmbiguousDocument, ParsedFile, Property, explain_malformed
from bot.core.errors import NotFound, Refused

_CERTAIN: Final = re.compile(r"true|false|null|-?(?:0|[1-9]\d{0,14})(?:\.(?:0|\d{0,14}[1-9]))?", re.ASCII)
_REFERENCE: Final = re.compile(r"\$[{(].*[})]")
_BOOLEANS: Final = {"true": "true", "yes": "true", "on": "true", "false": "false", "no": "false", "off": "false"}
_MOST_PROBLEMS: Final = 50
_ALIAS: Final = re.compile(r"\.?<<(?:\[\d+\])?$")


@dataclass(frozen=True, slots=True)
class PropertyEdit:
    """A changed text, its property before and after (None: it is not there), and the lines that changed."""

    text: str
    before: Property | None
    after: Property | None
    lines: tuple[LineChange, ...]


def list_properties(name: str, text: str) -> tuple[Property, ...]:
    """Return all properties from top to bottom. Raises Refused if the file cannot be read."""
    file = ParsedFile(name, text)
    return tuple(
        each for entry in file.entries if entry.kind not in COLLECTIONS and (each := file.build_property([entry]))
    )


def find_property(name: str, text: str, key: str, document: str = "") -> Property | None:
    """Return a property, or None if it is not there. Raises Refused, NotFound and WhichDocument."""
    file = ParsedFile(name, text)
    _, entries = file.find(key, document)
    for entry in () if entries else file.entries:
        parent_name = _ALIAS.sub("", entry.name)
        if entry.kind is ValueKind.ALIAS and (not parent_name or key.startswith(f"{parent_name}.")):
            message = f"`{key}` may come from the alias on line {file.line_at(entry.at)} of {name}."
            raise Refused(message, hint="Look at the whole file.")
    return file.build_property(entries)


def set_property(name: str, text: str, key: str, value: str, document: str = "") -> PropertyEdit:
    """Write a value, and leave every other byte as it is. Raises Refused, NotFound and WhichDocument."""
    file = ParsedFile(name, text)
    number, entries = file.find(key, document)
    if not number:
        raise AmbiguousDocument(f"`{key}` is new, and {name} has several documents.", file.list_documents())
    old = entries[-1] if entries else None
    value, kind = _coerce_value(file.format, value, old)
    if old and (old.value, old.kind) == (value, kind):
        return PropertyEdit(text, file.build_property(entries), file.build_property(entries), ())
    try:
        for splice in _propose_splices(file, number, old, key, value, kind):
            changed = _parse_if_safe(file, splice.apply(file.text), key, number)
            now = changed.find_entries(key, number) if changed else []
            if changed and now and (now[-1].value, now[-1].kind) == (value, kind):
                return _build_edit(file, changed, entries, now)
    except UnsupportedEdit as error:
        raise _build_refusal(file, key, error) from error
    raise _build_refusal(file, key, UnsupportedEdit("This value cannot be written there."))


def unset_property(name: str, text: str, key: str, document: str = "") -> PropertyEdit:
    """Remove a property with its lines, all of them if its key is repeated. Raises as `set_property` does."""
    file = ParsedFile(name, text)
    number, entries = file.find(key, document)
    if not entries:
        raise NotFound(f"{name} has no property `{key}`.")
    if entries[0].name.endswith("]"):
        raise _build_refusal(file, key, UnsupportedEdit("The items after it would get other numbers."))
    remaining = file.text
    try:
        for entry in reversed(entries):
            remaining = file.format.remove(remaining, file.entries, entry).apply(remaining)
    except UnsupportedEdit as error:
        raise _build_refusal(file, key, error) from error
    changed = _parse_if_safe(file, remaining, key, number)
    if changed is None or changed.find_entries(key, number):
        raise _build_refusal(file, key, UnsupportedEdit("Other properties would change too."))
    return _build_edit(file, changed, entries, [])


def check_file(name: str, text: str) -> tuple[FileProblem, ...]:
    """Return what programs would reject in a file, at most 50 problems by line; none for an unknown format."""
    text = text.removeprefix(BYTE_ORDER_MARK)
    if len(text) > MAX_FILE_SIZE:
        return (
            FileProblem(
                1, "The file is larger than a ConfigMap can be.", f"Keep it under {MAX_FILE_SIZE:,} characters."
            ),
        )
    checker = find_checker(name, text)
    try:
        return tuple(sorted(islice(checker(text), _MOST_PROBLEMS))) if checker else ()
    except Malformed as error:
        return (explain_malformed(text, error),)


def _coerce_value(format_: Format, value: str, old: FileEntry | None) -> tuple[str, ValueKind]:
    """The value to write and what it is to be, by the rules at the top."""
    if old and old.kind is ValueKind.TEXT and (old.quote or old.tag or not _REFERENCE.search(old.value)):
        return value, ValueKind.TEXT
    if old and old.value in ("true", "false"):
        value = _BOOLEANS.get(value.lower(), value)
    kind = format_.infer_kind(value)
    return value, kind if (old and old.kind is kind) or _CERTAIN.fullmatch(value) else ValueKind.TEXT


def _propose_splices(
    file: ParsedFile, document: int, old: FileEntry | None, key: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    if old is None:
        yield from file.format.add(file.text, file.entries, document, key, value, kind)
    else:
        for source in file.format.spell_value(file.text, file.entries, old, value, kind):
            yield Splice(old.start, old.end, source)


def _parse_if_safe(file: ParsedFile, text: str, key: str, document: int) -> ParsedFile | None:
    """The changed text, if it can be read, has no new problem, and every other property is as before."""
    try:
        changed = ParsedFile(file.name, text)
    except Refused:
        return None
    if (problems := check_file(file.name, text)) and len(problems) > len(check_file(file.name, file.text)):
        return None
    return changed if _list_other_values(changed, key, document) == _list_other_values(file, key, document) else None


def _list_other_values(file: ParsedFile, key: str, document: int) -> list[tuple[str, str, ValueKind, int]]:
    """All values but that of a property. A key with nothing after it may become a mapping that holds the property."""
    key = normalize_name(key)
    return [
        (entry.name, entry.value, entry.kind, entry.document)
        for entry in file.entries
        if entry.kind not in COLLECTIONS
        and (entry.name, entry.document) != (key, document)
        and (entry.value or entry.kind is not ValueKind.NOTHING or not f"{key}.".startswith(f"{entry.name}."))
    ]


def _build_edit(
    file: ParsedFile, changed: ParsedFile, before: Sequence[FileEntry], after: Sequence[FileEntry]
) -> PropertyEdit:
    lines = diff_lines(file.name, file.text, changed.text)
    return PropertyEdit(file.mark + changed.text, file.build_property(before), changed.build_property(after), lines)


def _build_refusal(file: ParsedFile, key: str, error: UnsupportedEdit) -> Refused:
    return Refused(f"`{key}` in {file.name} cannot be changed. {error.message}", hint=error.hint)
