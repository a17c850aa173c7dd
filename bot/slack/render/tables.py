"""Tables in a message: as Slack's own table, as columns of code, or, where they are narrow, as a list of lines."""

from collections.abc import Sequence
from typing import Final

from bot.core.json_values import Json
from bot.core.reply import Table
from bot.slack.render import limits
from bot.slack.render.blocks import (
    build_data_table,
    build_preformatted,
    build_quote,
    build_rich_text,
    build_section,
    build_styled_text,
    build_table,
    build_text_elements,
)
from bot.slack.render.fit import FittedBlocks, shorten_line
from bot.slack.render.level import Level
from bot.slack.render.plain_text import align_columns, describe_row_count

_MAX_CELL: Final = 500  # characters: a cell is a name or a sentence
_MAX_TITLE: Final = 100
_PAGE_SIZE: Final = 20
_MAX_LIST_COLUMNS: Final = 2


def is_list(part: Table) -> bool:
    """Return whether the table reads best as a list of names and values, which also suits phones."""
    return len(part.columns) <= _MAX_LIST_COLUMNS


def render_table(part: Table, level: Level, size: int) -> FittedBlocks:
    """Render a table in about `size` bytes: the most important rows, and a count if some are left out."""
    columns = part.columns[: limits.TABLE_COLUMNS]
    if not columns or not part.rows:
        return FittedBlocks((), complete=not part.rows)
    head = _normalize_row(columns, len(columns), _MAX_TITLE)
    rows: list[list[str]] = []
    remaining = min(size, limits.TABLE_CELLS) - _measure_row(head)
    for source_row in part.rows[:: -1 if part.newest_last else 1][: limits.TABLE_ROWS - 1]:
        row = _normalize_row(source_row, len(columns), _MAX_CELL)
        remaining -= _measure_row(row)
        if remaining < 0:
            break
        rows.append(row)
    if not rows:
        return FittedBlocks((), complete=False)
    if part.newest_last:
        rows.reverse()
    all_columns_fit = len(columns) == len(part.columns) and all(len(row) <= len(columns) for row in part.rows)
    all_cells_fit = all(len(cell) <= _MAX_CELL for row in part.rows for cell in row)
    return FittedBlocks(
        _build_blocks(part, [head, *rows], level),
        complete=all_columns_fit and all_cells_fit and len(rows) == len(part.rows),
    )


def _build_blocks(part: Table, rows: Sequence[Sequence[str]], level: Level) -> Sequence[Json]:
    count = len(rows) - 1
    count_text = describe_row_count(part, count)
    footer = build_quote(build_text_elements(count_text))
    if is_list(part):
        return build_rich_text([*build_section(_render_as_list(rows, styled=level is not Level.TEXT)), *footer])
    match level:
        case Level.NATIVE:
            page = max(count, 1) if part.newest_last else _PAGE_SIZE  # Slack opens a table at its first page
            return (build_data_table(rows, count_text or _build_caption(rows[0]), page),)
        case Level.TABLE:
            return (build_table(rows), *build_rich_text(footer))
        case _:
            return build_rich_text([*build_preformatted(align_columns(rows)), *footer])


def _build_caption(head: Sequence[str]) -> str:
    """Say what a table holds: Slack requires a caption, and screen readers announce it."""
    first, *others = [title for title in head if title] or ["Table"]
    return shorten_line(f"{first}: {', '.join(others).lower()}" if others else first, _MAX_TITLE)


def _render_as_list(rows: Sequence[Sequence[str]], *, styled: bool) -> list[Json]:
    head, *others = rows
    elements = build_text_elements(" · ".join(filter(None, head)), bold=True)
    if not styled:
        return elements + build_text_elements("".join(f"\n{' · '.join(filter(None, row))}" for row in others))
    for row in others:
        values_text = " · ".join(filter(None, row[1:]))
        elements += [
            *build_styled_text("\n"),
            *build_styled_text(row[0] or "-", code=True),
            *build_text_elements(f"  {values_text}" if values_text else ""),
        ]
    return elements


def _normalize_row(cells: Sequence[str], width: int, limit: int) -> list[str]:
    """Return a row of single-line cells, padded to the number of columns."""
    short_cells = [shorten_line(cell, limit) for cell in cells[:width]]
    return [*short_cells, *[""] * (width - len(short_cells))]


def _measure_row(row: Sequence[str]) -> int:
    return sum(max(len(cell.encode()), 3) for cell in row)  # an empty cell shows a dash
