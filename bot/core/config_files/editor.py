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

from bot.core.config_files.changes import LineChange, changed_lines
from bot.core.config_files.entries import (
    BYTE_ORDER_MARK,
    COLLECTIONS,
    LARGEST,
    Entry,
    Format,
    Impossible,
    Kind,
    Malformed,
    Problem,
    Splice,
    plain_name,
)
from bot.core.config_files.formats import checker_of
from bot.core.config_files.opened import Opened, Property, WhichDocument, problem_of
from bot.core.errors import NotFound, Refused

_CERTAIN: Final = re.compile(r"true|false|null|-?(?:0|[1-9]\d{0,14})(?:\.(?:0|\d{0,14}[1-9]))?", re.ASCII)
_REFERENCE: Final = re.compile(r"\$[{(].*[})]")
_BOOLEANS: Final = {"true": "true", "yes": "true", "on": "true", "false": "false", "no": "false", "off": "false"}
_MOST_PROBLEMS: Final = 50
_ALIAS: Final = re.compile(r"\.?<<(?:\[\d+\])?$")


@dataclass(frozen=True, slots=True)
class Edit:
    """A changed text, its property before and after (None: it is not there), and the lines that changed."""

    text: str
    before: Property | None
    after: Property | None
    lines: tuple[LineChange, ...]


def properties(name: str, text: str) -> tuple[Property, ...]:
    """Return all properties from top to bottom. Raises Refused if the file cannot be read."""
    file = Opened(name, text)
    return tuple(each for entry in file.entries if entry.kind not in COLLECTIONS and (each := file.property([entry])))


def find(name: str, text: str, key: str, document: str = "") -> Property | None:
    """Return a property, or None if it is not there. Raises Refused, NotFound and WhichDocument."""
    file = Opened(name, text)
    _, entries = file.find(key, document)
    for entry in () if entries else file.entries:
        around = _ALIAS.sub("", entry.name)
        if entry.kind is Kind.ALIAS and (not around or key.startswith(f"{around}.")):
            message = f"`{key}` may come from the alias on line {file.line(entry.at)} of {name}."
            raise Refused(message, hint="Look at the whole file.")
    return file.property(entries)


def set_property(name: str, text: str, key: str, value: str, document: str = "") -> Edit:
    """Write a value, and leave every other byte as it is. Raises Refused, NotFound and WhichDocument."""
    file = Opened(name, text)
    number, entries = file.find(key, document)
    if not number:
        raise WhichDocument(f"`{key}` is new, and {name} has several documents.", file.documents())
    old = entries[-1] if entries else None
    value, kind = _typed(file.format, value, old)
    if old and (old.value, old.kind) == (value, kind):
        return Edit(text, file.property(entries), file.property(entries), ())
    try:
        for splice in _splices(file, number, old, key, value, kind):
            changed = _reopened(file, splice.on(file.text), key, number)
            now = changed.entries_of(key, number) if changed else []
            if changed and now and (now[-1].value, now[-1].kind) == (value, kind):
                return _edit(file, changed, entries, now)
    except Impossible as error:
        raise _refusal(file, key, error) from error
    raise _refusal(file, key, Impossible("This value cannot be written there."))


def unset_property(name: str, text: str, key: str, document: str = "") -> Edit:
    """Remove a property with its lines, all of them if its key is repeated. Raises as `set_property` does."""
    file = Opened(name, text)
    number, entries = file.find(key, document)
    if not entries:
        raise NotFound(f"{name} has no property `{key}`.")
    if entries[0].name.endswith("]"):
        raise _refusal(file, key, Impossible("The items after it would get other numbers."))
    without = file.text
    try:
        for entry in reversed(entries):
            without = file.format.remove(without, file.entries, entry).on(without)
    except Impossible as error:
        raise _refusal(file, key, error) from error
    changed = _reopened(file, without, key, number)
    if changed is None or changed.entries_of(key, number):
        raise _refusal(file, key, Impossible("Other properties would change too."))
    return _edit(file, changed, entries, [])


def check(name: str, text: str) -> tuple[Problem, ...]:
    """Return what programs would reject in a file, at most 50 problems by line; none for an unknown format."""
    text = text.removeprefix(BYTE_ORDER_MARK)
    if len(text) > LARGEST:
        return (Problem(1, "The file is larger than a ConfigMap can be.", f"Keep it under {LARGEST:,} characters."),)
    problems = checker_of(name, text)
    try:
        return tuple(sorted(islice(problems(text), _MOST_PROBLEMS))) if problems else ()
    except Malformed as error:
        return (problem_of(text, error),)


def _typed(format_: Format, value: str, old: Entry | None) -> tuple[str, Kind]:
    """The value to write and what it is to be, by the rules at the top."""
    if old and old.kind is Kind.TEXT and (old.quote or old.tag or not _REFERENCE.search(old.value)):
        return value, Kind.TEXT
    if old and old.value in ("true", "false"):
        value = _BOOLEANS.get(value.lower(), value)
    kind = format_.kind(value)
    return value, kind if (old and old.kind is kind) or _CERTAIN.fullmatch(value) else Kind.TEXT


def _splices(file: Opened, document: int, old: Entry | None, key: str, value: str, kind: Kind) -> Iterator[Splice]:
    if old is None:
        yield from file.format.add(file.text, file.entries, document, key, value, kind)
    else:
        for source in file.format.spellings(file.text, file.entries, old, value, kind):
            yield Splice(old.start, old.end, source)


def _reopened(file: Opened, text: str, key: str, document: int) -> Opened | None:
    """The changed text, if it can be read, has no new problem, and every other property is as before."""
    try:
        changed = Opened(file.name, text)
    except Refused:
        return None
    if (problems := check(file.name, text)) and len(problems) > len(check(file.name, file.text)):
        return None
    return changed if _others(changed, key, document) == _others(file, key, document) else None


def _others(file: Opened, key: str, document: int) -> list[tuple[str, str, Kind, int]]:
    """All values but that of a property. A key with nothing after it may become a mapping that holds the property."""
    key = plain_name(key)
    return [
        (entry.name, entry.value, entry.kind, entry.document)
        for entry in file.entries
        if entry.kind not in COLLECTIONS
        and (entry.name, entry.document) != (key, document)
        and (entry.value or entry.kind is not Kind.NOTHING or not f"{key}.".startswith(f"{entry.name}."))
    ]


def _edit(file: Opened, changed: Opened, before: Sequence[Entry], after: Sequence[Entry]) -> Edit:
    lines = changed_lines(file.name, file.text, changed.text)
    return Edit(file.mark + changed.text, file.property(before), changed.property(after), lines)


def _refusal(file: Opened, key: str, why: Impossible) -> Refused:
    return Refused(f"`{key}` in {file.name} cannot be changed. {why.message}", hint=why.cure)
