"""INI files and their relatives: `[section]`, then `key = value`, `key: value` or, as Redis has it, `key value`.

Programs disagree about these files. A line that is indented deeper than its key continues the value, as in Python. A
`;` or `#` after a space begins a comment. A key that is there twice is never changed: some programs take both.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from bot.core.config_files.entries import Entry, Impossible, Kind, Problem, Splice, bound, plain_name
from bot.core.config_files.lines import (
    below_relatives,
    line_numbers,
    line_start,
    new_line,
    next_line,
    pasted_spaces,
    without_lines,
)

_LINE: Final = re.compile(
    r"(?P<indent>[ \t]*+)(?:[#;][^\r\n]*+|\[(?P<section>[^\]\r\n]*+)\][^\r\n]*+|(?P<content>[^\r\n]*+))"
    r"(?:\r\n|\r|\n|\Z)"
)
_HAS_SEPARATORS: Final = re.compile(r"(?:\A|[\r\n])[ \t]*+[\w.-]++[ \t]*+(?:=|:[ \t])")
_SEPARATED: Final = re.compile(
    r"""(?P<key>[^=:\r\n]*+)(?:[=:][ \t]*+)?(?P<value>"""
    r""""[^"\r\n]*+"(?=[ \t]*+(?:[#;\r\n]|\Z))|'[^'\r\n]*+'(?=[ \t]*+(?:[#;\r\n]|\Z))|(?=[#;](?:\s|\Z))|"""
    r"""[^ \t\r\n]*+(?:[ \t]++(?![#;\r\n]|\Z)[^ \t\r\n]++)*+)"""
)
_SPACE_SEPARATED: Final = re.compile(r"(?P<key>[^ \t\r\n]++)[ \t]*+(?P<value>[^\r\n]*+)")
_QUOTED: Final = re.compile(r"""(['"]).*\1""")
_IN_SECTION: Final = re.compile(r"\[([^\[\]]+)\][ .]?([^\[\]]+)")


def read(text: str) -> Sequence[Entry]:
    """Return sections and keys; the name of a key begins with that of its section."""
    entries: list[Entry] = []
    pattern = _SEPARATED if _HAS_SEPARATORS.search(text) else _SPACE_SEPARATED
    section, deepest = -1, -1  # deeper indentation than the last key's continues its value
    for line in _LINE.finditer(text):
        if line["section"] is not None:
            section, deepest = len(entries), -1
            end = line.end("section") + 1
            entries.append(Entry(line["section"], Kind.MAPPING, "", line.end("indent"), end, end))
        elif not line["content"]:
            continue
        elif pattern is _SEPARATED and 0 <= deepest < len(line["indent"]):
            entries[-1] = _continued(text, entries[-1], line.start("content") + len(line["content"].rstrip()))
        elif found := pattern.match(text, line.start("content")):
            deepest = len(line["indent"])
            bound(found["key"], found.start("key"), len(entries), 0)
            entries.append(_key(found, entries[section].name if section >= 0 else "", section))
    return entries


def kind(value: str) -> Kind:
    """Return the text kind: this format has no other types."""
    return Kind.TEXT


def spellings(text: str, entries: Sequence[Entry], entry: Entry, value: str, kind: Kind) -> Iterator[str]:
    """Yield the value in the quotes of the present one; with a separator where the key has none yet."""
    if re.search(r"[\r\n][ \t]*+[#;]", text[entry.start : entry.end]):
        raise Impossible(f"There are comments between the lines of `{entry.name}`.")
    if entry.quote and (entry.quote in value or value.endswith("\\")):
        raise Impossible(
            "The value would end the quotes around it, and programs disagree about escapes in this format."
        )
    yield from (f"{entry.quote}{value}{entry.quote}", f"={value}")


def add(text: str, entries: Sequence[Entry], document: int, name: str, value: str, kind: Kind) -> Iterator[Splice]:
    """Write a new line at the end of its section. A new section needs the name `[section]key`."""
    explicit = _IN_SECTION.fullmatch(name)
    name = plain_name(name)
    sections = {index: entry.name for index, entry in enumerate(entries) if entry.kind is Kind.MAPPING}
    at, separator = below_relatives(text, [entry for entry in entries if entry.kind is Kind.TEXT], name)
    homes = [index for index, section in sections.items() if name.startswith(f"{section}.")]
    if homes:
        home = max(homes, key=lambda index: len(sections[index]))
        if list(sections.values()).count(sections[home]) > 1:
            raise Impossible(f"There are several sections `[{sections[home]}]`.")
        last = next((entry for entry in reversed(entries) if entry.parent == home), entries[home])
        line = f"{name.removeprefix(sections[home])[1:]}{separator}{value}"
        yield new_line(text, next_line(text, last.end), text[line_start(text, last.at) : last.at] + line)
    elif explicit:
        gap = "\n" if text.strip() else ""
        yield new_line(text, len(text), f"{gap}[{explicit[1]}]\n{explicit[2]}{separator}{value}")
    elif sections:
        raise Impossible("A new key needs a section.", f"Name it, such as `[{next(iter(sections.values()))}]{name}`.")
    else:
        yield new_line(text, at, f"{name}{separator}{value}")


def remove(text: str, entries: Sequence[Entry], entry: Entry) -> Splice:
    """Remove the lines of a key."""
    return without_lines(text, entry.at, entry.end)


def problems(text: str) -> Iterator[Problem]:
    """Yield each section whose bracket is not closed."""
    yield from pasted_spaces(text)
    line = line_numbers(text)
    for found in _LINE.finditer(text):
        if (found["content"] or "").startswith("["):
            yield Problem(line(found.start("content")), "The name of this section has no end.", "Write `]` after it.")


def _key(found: re.Match[str], section: str, parent: int) -> Entry:
    key, value = found["key"].rstrip(), found["value"].rstrip()
    quote = value[0] if _QUOTED.fullmatch(value) else ""
    start = found.start("value")
    return Entry(
        name=f"{section}.{key}" if parent >= 0 else key,
        kind=Kind.TEXT,
        value=value[1:-1] if quote else value,
        at=found.start("key"),
        start=start,
        end=start + len(value),
        parent=parent,
        quote=quote,
    )


def _continued(text: str, entry: Entry, end: int) -> Entry:
    lines = (line.strip() for line in text[entry.start : end].splitlines())
    return replace(entry, value="\n".join(line for line in lines if line[:1] not in ("#", ";")), end=end, quote="")
