"""Replies on a terminal: each part as a rich renderable. All text is untrusted: no markup, no escapes are honoured."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import Final, assert_never

from rich.cells import cell_len, set_cell_size
from rich.columns import Columns
from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.segment import Segment
from rich.table import Table as Grid
from rich.text import Text as Line

from bot.core.reply import (
    Bullets,
    Button,
    Buttons,
    Chart,
    Code,
    Diff,
    DiffSign,
    Fields,
    Link,
    Mention,
    Note,
    Part,
    Progress,
    Reply,
    Style,
    Table,
    Text,
    Tone,
)
from bot.core.text.sanitize import sanitize

_MARKS: Final[Mapping[Tone, tuple[str, str]]] = {
    Tone.PLAIN: ("", ""),
    Tone.GOOD: ("✓ ", "green"),
    Tone.BAD: ("✗ ", "red"),
    Tone.WARN: ("! ", "yellow"),
    Tone.WAIT: ("… ", "cyan"),
}
_DIFF_STYLES: Final[Mapping[DiffSign, str]] = {
    DiffSign.GONE: "red",
    DiffSign.NEW: "green",
    DiffSign.SAME: "dim",
    DiffSign.WHERE: "dim",
}
_NEW_LINE: Final = Segment.line()
_BAR_WIDTH: Final = 12
_INDENT: Final = 2
_UNBOUNDED: Final = 10_000


def render_message(reply: Reply, numbers: Mapping[str, int]) -> RenderableType:
    """A whole reply. `numbers` are the buttons' numbers by their stored id."""
    return Group(render_headline(reply), *render_parts(reply.parts, numbers))


def render_headline(reply: Reply) -> RenderableType:
    mark, style = _MARKS[reply.tone]
    line = Line()
    if reply.place:
        line.append(f"{sanitize(reply.place)}  ", "bold blue")
    line.append(mark, style)
    line.append(sanitize(reply.headline), "bold" if reply.tone is Tone.PLAIN else style)
    return line


def render_parts(items: tuple[Part, ...], numbers: Mapping[str, int]) -> Iterator[RenderableType]:
    for before, item in zip((None, *items), items, strict=False):
        if isinstance(before, Table) and isinstance(item, Table):
            yield Line()
        yield _Indented(_render_part(item, numbers))


@dataclass(frozen=True, slots=True)
class _Indented:
    """Indents by two columns without trailing spaces, which would wrap when the terminal narrows."""

    renderable: RenderableType

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        width = max(1, options.max_width - _INDENT)
        if isinstance(self.renderable, _Grid) and (lines := self.renderable.align_rows(width, console)):
            yield from _iter_segments(lines, console, " " * _INDENT)
            return
        for line in Segment.split_lines(console.render(self.renderable, options.update(width=width))):
            while line and not line[-1].text.strip():
                line.pop()
            if line:
                line[-1] = Segment(line[-1].text.rstrip(), line[-1].style)
                line[0] = Segment(" " * _INDENT + line[0].text, line[0].style)
                yield from line
            yield _NEW_LINE


@dataclass(frozen=True, slots=True)
class _VerbatimText:
    """Verbatim text. rich's own class takes quadratic time, and also wraps lines that fit."""

    text: str

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        for line in self.text.split("\n"):
            if cell_len(line) > options.max_width:
                yield Line(line)
            else:
                yield from (Segment(line), Segment.line())


def _render_part(part: Part, numbers: Mapping[str, int]) -> RenderableType:
    match part:
        case Text(text):
            return Line(sanitize(text))
        case Note(text, tone):
            mark, style = _MARKS[tone]
            return _render_hanging_indent([(mark.strip() or "·", text, style or "dim")])
        case Fields(items):
            return _render_fields(items)
        case Bullets(title, lines):
            return Group(Line(sanitize(title), "bold"), _render_hanging_indent([("•", line, "") for line in lines]))
        case Table():
            return _render_table(part)
        case Chart(title):
            return Group(Line(sanitize(title), "bold"), _render_table(part.table))
        case Code(text, title, cut):
            return _render_code(text, title, cut)
        case Diff(title, lines):
            return _render_diff(title, lines)
        case Progress(done, total, text):
            return render_progress_bar(done, total, text)
        case Buttons(items):
            return _render_buttons(items, numbers)
        case Mention(people, groups, text):
            words = (*(f"@{actor.name}" for actor in people), *_format_groups(groups), text)
            return Line(sanitize(" ".join(words).strip()), "bold")
        case Link():  # a terminal has no other message to lead to
            return Group()
        case _:
            assert_never(part)


def _format_groups(groups: tuple[str, ...]) -> tuple[str, ...]:
    return (f"({', '.join(groups)})",) if groups else ()


def render_progress_bar(done: int, total: int, text: str) -> Line:
    """`▓▓▓▓▓▓░░░░░░ 2/3 ready · 4 s`."""
    filled = _BAR_WIDTH * min(done, total) // total if total else _BAR_WIDTH
    return Line.assemble(("▓" * filled, "green"), ("░" * (_BAR_WIDTH - filled), "dim"), f" {sanitize(text)}")


def _render_fields(items: tuple[tuple[str, str], ...]) -> RenderableType:
    return _LabelledRows([(sanitize(label), "dim", sanitize(value), "") for label, value in items], gap=2)


@dataclass(frozen=True, slots=True)
class _LabelledRows:
    """Rows of (label, its style, text, its style), with the texts wrapped in one column."""

    rows: Sequence[tuple[str, str, str, str]]
    gap: int

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        widest = max((cell_len(row[0]) for row in self.rows), default=0)
        longest = max((cell_len(line) for row in self.rows for line in row[2].split("\n")), default=0)
        available_width = options.max_width - self.gap
        left = max(1, min(widest, max(available_width // 2, available_width - longest)))
        for label, label_style, text, style in self.rows:
            sides = _wrap_text(label, left, console), _wrap_text(text, max(1, available_width - left), console)
            for before, line in zip_longest(*sides, fillvalue=""):
                yield Segment(set_cell_size(before, left + self.gap), console.get_style(label_style))
                yield from (Segment(line, console.get_style(style)), Segment.line())


def _wrap_text(text: str, width: int, console: Console) -> list[str]:
    """Break a text into lines. Only wide characters, tabs and line breaks need rich, which is much slower."""
    if text.isprintable() and cell_len(text) <= width:
        return [text]
    if text.isprintable() and cell_len(text) == len(text) and max(map(len, text.split(" "))) <= width:
        return re.findall(rf"(.{{1,{width}}})(?: +|$)", text)
    return [line.plain for line in Line(text).wrap(console, width)]


@dataclass(frozen=True, slots=True)
class _Grid:
    """A table that fits the width: first by narrower gaps, then by wrapping, then as a list of rows."""

    table: Table

    def align_rows(self, width: int, console: Console) -> list[list[str]]:
        """Return the lines of each row; nothing if more than the last column would have to wrap."""
        rows = [[_flatten_text(cell) for cell in row] for row in (self.table.columns, *self.table.rows)]
        widths = [max(map(cell_len, column)) for column in zip_longest(*rows, fillvalue="")]
        if not widths:
            return []
        # Where only the last column is too wide, and it stays the widest, only its words wrap.
        longest_word = max(
            map(cell_len, {word for row in rows for cell in row[-1:] for word in cell.split()}), default=0
        )
        for min_width in (widths[-1], max(longest_word, *widths[:-1], 1)):
            for gap in (2, 1):
                left = width - sum(widths[:-1]) - gap * (len(widths) - 1)
                if left >= min_width:
                    return [_format_row(row, [*widths[:-1], left], gap, console) for row in rows]
        return []

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        if not self.table.columns and not any(self.table.rows):
            return
        if lines := self.align_rows(options.max_width, console):
            yield from _iter_segments(lines, console)
            return
        unbounded = options.update(max_width=_UNBOUNDED)
        for gap in (2, 1):
            grid = self._build_grid(gap)
            if console.measure(grid, options=unbounded).minimum <= options.max_width:
                yield grid
                return
        yield from self._as_list()

    def _build_grid(self, gap: int) -> Grid:
        grid = Grid(box=None, padding=(0, gap, 0, 0), pad_edge=False, header_style="dim", show_edge=False)
        for column in self.table.columns:
            grid.add_column(Line(sanitize(column)), overflow="fold")
        for row in self.table.rows:
            grid.add_row(*map(_render_cell, row))
        return grid

    def _as_list(self) -> Iterator[RenderableType]:
        for row in self.table.rows:
            yield _render_cell(row[0])
            rest = zip(self.table.columns[1:], row[1:], strict=False)
            yield _Indented(_render_fields(tuple((label, cell) for label, cell in rest if cell)))


def _format_row(row: list[str], widths: list[int], gap: int, console: Console) -> list[str]:
    """Put a row in columns of these widths, the last one wrapped. Ten times as fast as a Grid."""
    *cells, last = *row, *[""] * (len(widths) - len(row))
    before = "".join([set_cell_size(cell, width + gap) for cell, width in zip(cells, widths, strict=False)])
    first, *more = _wrap_text(last, widths[-1], console)
    return [before + first, *[" " * cell_len(before) + words for words in more]]


def _iter_segments(rows: list[list[str]], console: Console, indent: str = "") -> Iterator[Segment]:
    """Yield the header, then all other rows as one segment: rich's time grows with the number of segments."""
    for section_rows, style in ((rows[:1], console.get_style("dim")), (rows[1:], None)):
        yield Segment("".join([f"{indent}{line}".rstrip() + "\n" for row in section_rows for line in row]), style)


def _render_cell(text: str) -> Line:
    return Line(_flatten_text(text))


def _flatten_text(text: str) -> str:
    return " ".join(sanitize(text).split())


def _render_table(table: Table) -> RenderableType:
    if table.total is None or table.total <= len(table.rows):
        return _Grid(table)
    return Group(_Grid(table), Line(f"{len(table.rows)} of {table.total} shown.", "dim"))


def _render_code(text: str, title: str, cut: str) -> RenderableType:
    body = _Indented(_VerbatimText(sanitize(text).expandtabs(4)))
    title_lines: list[RenderableType] = [Line(sanitize(title), "dim")] if title else []
    return Group(*title_lines, body, *([Line(sanitize(cut), "dim")] if cut else []))


def _render_diff(title: str, lines: tuple[tuple[DiffSign, str], ...]) -> RenderableType:
    return Group(
        Line(sanitize(title), "dim"),
        _render_hanging_indent([(sign.value, text, _DIFF_STYLES[sign]) for sign, text in lines]),
    )


def _render_hanging_indent(lines: Sequence[tuple[str, str, str]]) -> RenderableType:
    """Render (mark, text, style) lines with a hanging indent."""
    return _LabelledRows([(mark, style, sanitize(text), style) for mark, text, style in lines], gap=1)


def _render_buttons(items: tuple[Button, ...], numbers: Mapping[str, int]) -> RenderableType:
    """Lay out buttons in a row, or in columns if that is too wide. A number always stays with its label."""
    labels = []
    for button in items:
        number = numbers.get(button.id)
        label = f"[{number}] {button.label}" if number else f"[{button.label}]"
        labels.append(Line(_flatten_text(label), "bold red" if button.style is Style.DANGER else "bold"))
    return _ButtonRow(labels)


@dataclass(frozen=True, slots=True)
class _ButtonRow:
    items: Sequence[Line]

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        row = Line("  ").join(self.items)
        yield row if 0 < row.cell_len <= options.max_width else Columns(self.items, padding=(0, 2))
