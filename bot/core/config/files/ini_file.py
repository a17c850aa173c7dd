"""INI files and their relatives: `[section]`, then `key = value`, `key: value` or, as Redis has it, `key value`.

Programs disagree about these files. A line that is indented deeper than its key continues the value, as in Python. A
`;` or `#` after a space begins a comment. A key that is there twice is never changed: some programs take both.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from bot.core.config.files.entries import (
    FileEntry,
    FileProblem,
    Splice,
    UnsupportedEdit,
    ValueKind,
    check_limits,
    normalize_name,
)
from bot.core.config.files.lines import (
    build_line_lookup,
    find_insertion_point,
    find_line_start,
    find_next_line,
    find_pasted_spaces,
    insert_line,
    remove_lines,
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


def read(text: str) -> Sequence[FileEntry]:
    """Return sections and keys; the name of a key begins with that of its section."""
    entries: list[FileEntry] = []
    pattern = _SEPARATED if _HAS_SEPARATORS.search(text) else _SPACE_SEPARATED
    section, deepest = -1, -1  # deeper indentation than the last key's continues its value
    for line in _LINE.finditer(text):
        if line["section"] is not None:
            section, deepest = len(entries), -1
            end = line.end("section") + 1
            entries.append(FileEntry(line["section"], ValueKind.MAPPING, "", line.end("indent"), end, end))
        elif not line["content"]:
            continue
        elif pattern is _SEPARATED and 0 <= deepest < len(line["indent"]):
            entries[-1] = _extend_entry(text, entries[-1], line.start("content") + len(line["content"].rstrip()))
        elif match := pattern.match(text, line.start("content")):
            deepest = len(line["indent"])
            check_limits(match["key"], match.start("key"), len(entries), 0)
            entries.append(_build_entry(match, entries[section].name if section >= 0 else "", section))
    return entries


def infer_kind(value: str) -> ValueKind:
    """Return the text kind: this format has no other types."""
    return ValueKind.TEXT


def spell_value(
    text: str, entries: Sequence[FileEntry], entry: FileEntry, value: str, kind: ValueKind
) -> Iterator[str]:
    """Yield the value in the quotes of the present one; with a separator where the key has none yet."""
    if re.search(r"[\r\n][ \t]*+[#;]", text[entry.start : entry.end]):
        raise UnsupportedEdit(f"There are comments between the lines of `{entry.name}`.")
    if entry.quote and (entry.quote in value or value.endswith("\\")):
        raise UnsupportedEdit(
            "The value would end the quotes around it, and programs disagree about escapes in this format."
        )
    yield from (f"{entry.quote}{value}{entry.quote}", f"={value}")


def add(
    text: str, entries: Sequence[FileEntry], document: int, name: str, value: str, kind: ValueKind
) -> Iterator[Splice]:
    """Write a new line at the end of its section. A new section needs the name `[section]key`."""
    explicit = _IN_SECTION.fullmatch(name)
    name = normalize_name(name)
    sections = {index: entry.name for index, entry in enumerate(entries) if entry.kind is ValueKind.MAPPING}
    at, separator = find_insertion_point(text, [entry for entry in entries if entry.kind is ValueKind.TEXT], name)
    candidates = [index for index, section in sections.items() if name.startswith(f"{section}.")]
    if candidates:
        section_index = max(candidates, key=lambda index: len(sections[index]))
        if list(sections.values()).count(sections[section_index]) > 1:
            raise UnsupportedEdit(f"There are several sections `[{sections[section_index]}]`.")
        last = next((entry for entry in reversed(entries) if entry.parent == section_index), entries[section_index])
        line = f"{name.removeprefix(sections[section_index])[1:]}{separator}{value}"
        yield insert_line(text, find_next_line(text, last.end), text[find_line_start(text, last.at) : last.at] + line)
    elif explicit:
        gap = "\n" if text.strip() else ""
        yield insert_line(text, len(text), f"{gap}[{explicit[1]}]\n{explicit[2]}{separator}{value}")
    elif sections:
        raise UnsupportedEdit(
            "A new key needs a section.", f"Name it, such as `[{next(iter(sections.values()))}]{name}`."
        )
    else:
        yield insert_line(text, at, f"{name}{separator}{value}")


def remove(text: str, entries: Sequence[FileEntry], entry: FileEntry) -> Splice:
    """Remove the lines of a key."""
    return remove_lines(text, entry.at, entry.end)


def find_problems(text: str) -> Iterator[FileProblem]:
    """Yield each section whose bracket is not closed."""
    yield from find_pasted_spaces(text)
    line = build_line_lookup(text)
    for match in _LINE.finditer(text):
        if (match["content"] or "").startswith("["):
            yield FileProblem(
                line(match.start("content")), "The name of this section has no end.", "Write `]` after it."
            )


def _build_entry(match: re.Match[str], section: str, parent: int) -> FileEntry:
    key, value = match["key"].rstrip(), match["value"].rstrip()
    quote = value[0] if _QUOTED.fullmatch(value) else ""
    start = match.start("value")
    return FileEntry(
        name=f"{section}.{key}" if parent >= 0 else key,
        kind=ValueKind.TEXT,
        value=value[1:-1] if quote else value,
        at=match.start("key"),
        start=start,
        end=start + len(value),
        parent=parent,
        quote=quote,
    )


def _extend_entry(text: str, entry: FileEntry, end: int) -> FileEntry:
    lines = (line.strip() for line in text[entry.start : end].splitlines())
    return replace(entry, value="\n".join(line for line in lines if line[:1] not in ("#", ";")), end=end, quote="")
