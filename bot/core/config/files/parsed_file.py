"""A text opened for reading: its properties, its documents, and the ones that a name means."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.config.files.entries import (
    BYTE_ORDER_MARK,
    COLLECTIONS,
    MAX_FILE_SIZE,
    FileEntry,
    FileProblem,
    Format,
    Malformed,
    ValueKind,
    normalize_name,
)
from bot.core.config.files.formats import LAST_KEY_WINS, detect_format
from bot.core.config.files.lines import build_line_lookup, find_line_end, find_line_start, find_previous_line
from bot.core.errors import Ambiguous, NotFound, Refused

_MOST_NAMED: Final = 3
_PASTED: Final = (
    (re.compile(r"^\s*```", re.MULTILINE), "Remove the line with ```: it marks code in Markdown."),
    (re.compile("[\u201c-\u201f\u2018-\u201b]"), "Replace the curly quotes by `\"` or `'`."),
    (
        re.compile("[\xa0\u2007\u202f\u200b\u2060]"),
        "Replace the invisible character here, or in the line above, by a normal space.",
    ),
)
_PROFILES: Final = ("spring.config.activate.on-profile", "spring.profiles")


@dataclass(frozen=True, slots=True)
class Document:
    """One of a file's documents: `---` separates them in YAML, and `#---` in properties files."""

    number: int
    line: int
    profile: str  # the Spring profile that it is for; empty without

    def __str__(self) -> str:
        return f"{self.number} ({f'profile `{self.profile}`, ' if self.profile else ''}line {self.line})"


@dataclass(frozen=True, slots=True)
class Property:
    """A value in a file. `ignored` are the lines that set the same key without effect, because this one is the last."""

    name: str
    value: str
    kind: ValueKind
    line: int
    document: int
    ignored: tuple[int, ...] = ()


class AmbiguousDocument(Ambiguous):
    """The property is in several documents, or could be."""

    def __init__(self, message: str, documents: Sequence[Document]) -> None:
        choices = ", ".join(map(str, documents))
        super().__init__(message, hint=f"Choose a document by its number or profile: {choices}.")
        self.documents = tuple(documents)


class ParsedFile:
    """The entries of one text. Raises Refused if it cannot be read."""

    def __init__(self, name: str, text: str) -> None:
        self.name = name
        self.mark = BYTE_ORDER_MARK if text.startswith(BYTE_ORDER_MARK) else ""
        self.text = text.removeprefix(self.mark)
        self.format = _require_format(name, self.text)
        self.line_at = build_line_lookup(self.text)
        try:
            self.entries = self.format.read(self.text)
        except Malformed as error:
            problem = explain_malformed(self.text, error)
            raise Refused(
                f"{name} cannot be read. Line {problem.line}: {problem.message}", hint=problem.hint
            ) from error

    def list_documents(self) -> tuple[Document, ...]:
        """Return the documents that hold anything."""
        first: dict[int, FileEntry] = {}
        for entry in self.entries:
            if entry.name:
                first.setdefault(entry.document, entry)
        profiles = {entry.document: entry.value for entry in self.entries if entry.name in _PROFILES}
        return tuple(
            Document(number, self.line_at(entry.at), profiles.get(number, "")) for number, entry in first.items()
        )

    def find(self, name: str, document: str) -> tuple[int, list[FileEntry]]:
        """Return the document that a name means (0: any of several), and the entries there that have it.

        Raises NotFound for an unknown document, WhichDocument, and Refused for a collection or a repeated key.
        """
        documents = self.list_documents()
        chosen = [each for each in documents if document in ("", str(each.number), each.profile)]
        if document and not chosen:
            raise NotFound(
                f"{self.name} has no document `{document}`.", hint=f"There is {', '.join(map(str, documents))}."
            )
        numbers = {each.number for each in chosen}
        matching = [each for each in self.entries if each.name == normalize_name(name) and each.document in numbers]
        values = [entry for entry in matching if entry.kind not in COLLECTIONS]
        if matching and not values:
            raise self._build_collection_error(matching[0])
        containing = [each for each in chosen if each.number in {entry.document for entry in values}]
        if len(containing) > 1:
            raise AmbiguousDocument(f"`{name}` is in {len(containing)} documents of {self.name}.", containing)
        if len(values) > 1 and self.format not in LAST_KEY_WINS:
            lines = " and ".join(str(self.line_at(entry.at)) for entry in values)
            raise Refused(f"`{name}` is in {self.name} several times: lines {lines}.", hint="Edit the file: keep one.")
        if values:
            return values[0].document, values
        return chosen[0].number if len(chosen) == 1 else int(not chosen), []

    def find_entries(self, name: str, document: int) -> list[FileEntry]:
        """Return the values of one name in a document."""
        key = normalize_name(name)
        return [e for e in self.entries if (e.name, e.document) == (key, document) and e.kind not in COLLECTIONS]

    def build_property(self, entries: Sequence[FileEntry]) -> Property | None:
        """Return the property that entries of one name make: the last one counts."""
        if not entries:
            return None
        *ignored, last = entries
        lines = tuple(self.line_at(entry.at) for entry in ignored)
        return Property(last.name, last.value, last.kind, self.line_at(last.at), last.document, lines)

    def _build_collection_error(self, entry: FileEntry) -> Refused:
        inside = [each for each in self.entries if each.parent >= 0 and self.entries[each.parent] is entry]
        names = ", ".join(f"`{each.name}`" for each in inside[:_MOST_NAMED])
        hint = f"Name one of its values, such as {names}." if inside else "Edit the whole file."
        return Refused(f"`{entry.name}` in {self.name} is not a single value.", hint=hint)


def explain_malformed(text: str, error: Malformed) -> FileProblem:
    """Return an error with its line; characters that were pasted with the text are named as the likely cause."""
    at = min(error.at, len(text.rstrip()))
    lines = text[find_previous_line(text, find_line_start(text, at)) : find_line_end(text, at)]
    hints = (hint for pattern, hint in _PASTED if pattern.search(lines))
    return FileProblem(build_line_lookup(text)(at), error.message, next(hints, error.hint))


def _require_format(name: str, text: str) -> Format:
    if len(text) > MAX_FILE_SIZE:
        raise Refused(f"{name} is larger than a ConfigMap can be.", hint=f"The limit is {MAX_FILE_SIZE:,} characters.")
    file_format = detect_format(name, text)
    if file_format is None:
        raise Refused(
            f"Single properties of {name} cannot be read: its format is not known.", hint="Use the whole file."
        )
    return file_format
