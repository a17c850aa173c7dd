"""What Slack accepts as tables and charts: `table`, `data_table`, `data_visualization`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from rigs.slack.checking import Validator
from rigs.slack.rich_text import check_rich_text
from rigs.slack.workspace import Json

_MAX_ROWS: Final = 100
_MAX_COLUMNS: Final = 20
_MAX_TEXT: Final = 10_000
_XY: Final = ("line", "bar", "area")


def check_table(check: Validator, at: str, block: Json) -> None:
    _check_rows(check, at, block, least=1, most=_MAX_ROWS)
    if "column_settings" in block:
        columns = check.items(f"{at}/column_settings", block["column_settings"], _MAX_COLUMNS, 0)
        for number, setting in enumerate(columns):
            if setting is not None:
                here = f"{at}/column_settings/{number}"
                shaped = check.check_object(here, setting, "", "align is_wrapped")
                check.check_choice(f"{here}/align", shaped.get("align"), ("left", "center", "right"))


def check_data_table(check: Validator, at: str, block: Json) -> None:
    rows = _check_rows(check, at, block, least=2, most=_MAX_ROWS + 1)  # the header, and one to a hundred
    if rows and any(isinstance(cell, dict) and cell.get("type") == "rich_text" for cell in rows[0]):
        check.add_error(f"{at}/rows/0", "unsupported type in the header: rich_text")
    check.string(f"{at}/caption", block.get("caption"), _MAX_TEXT)
    check.number(f"{at}/page_size", block.get("page_size"), 1, 100)
    check.number(f"{at}/row_header_column_index", block.get("row_header_column_index"), 0, _MAX_COLUMNS - 1)


def _check_rows(check: Validator, at: str, block: Json, *, least: int, most: int) -> list[list[object]]:
    rows: list[list[object]] = []
    for number, row in enumerate(check.items(f"{at}/rows", block.get("rows"), most, least)):
        cells = check.items(f"{at}/rows/{number}", row, _MAX_COLUMNS)
        rows.append(list(cells))
        for place, cell in enumerate(cells):
            _check_cell(check, f"{at}/rows/{number}/{place}", cell)
    if len({len(row) for row in rows}) > 1:
        check.add_error(f"{at}/rows", "all rows must have the same number of cells")
    return rows


def _check_cell(check: Validator, at: str, cell: object) -> None:
    match cell:
        case {"type": "raw_text"}:
            check.string(f"{at}/text", check.check_object(at, cell, "text").get("text"), _MAX_TEXT)
        case {"type": "raw_number"}:
            shaped = check.check_object(at, cell, "value", "text")
            check.number(f"{at}/value", shaped.get("value"), float("-inf"), float("inf"))
        case {"type": "rich_text"}:
            check_rich_text(check, at, cell)
        case _:
            check.add_error(at, "unsupported type of cell")


def iter_cell_texts(block: Json) -> Iterator[str]:
    """What counts against the characters that all tables of a message may hold."""
    for row in block.get("rows") or ():
        for cell in row if isinstance(row, list) else ():
            if isinstance(cell, dict):
                yield str(cell.get("text") or cell.get("value") or cell.get("elements") or "")


def check_chart(check: Validator, at: str, block: Json) -> None:
    check.string(f"{at}/title", block.get("title"), 50)
    chart = block.get("chart")
    match chart:
        case {"type": "pie"}:
            pie = check.check_object(f"{at}/chart", chart, "segments")
            _check_points(check, f"{at}/chart/segments", pie.get("segments"), 6)
        case {"type": kind} if kind in _XY:
            _check_series(check, f"{at}/chart", chart)
        case _:
            check.add_error(f"{at}/chart", "unsupported type of chart")


def _check_series(check: Validator, at: str, chart: object) -> None:
    shaped = check.check_object(at, chart, "series axis_config")
    axis = check.check_object(f"{at}/axis_config", shaped.get("axis_config"), "categories", "x_label y_label")
    categories = check.items(f"{at}/axis_config/categories", axis.get("categories"), 20)
    for number, category in enumerate(categories):
        check.string(f"{at}/axis_config/categories/{number}", category, 20)
    names: list[object] = []
    for number, value in enumerate(check.items(f"{at}/series", shaped.get("series"), 6)):
        here = f"{at}/series/{number}"
        series = check.check_object(here, value, "name data")
        check.string(f"{here}/name", series.get("name"), 20)
        names.append(series.get("name"))
        labels = _check_points(check, f"{here}/data", series.get("data"), 20)
        if labels != list(categories):
            check.add_error(f"{here}/data", "labels must be the categories of the axis")
    if len(set(map(str, names))) != len(names):
        check.add_error(f"{at}/series", "names must be unique")


def _check_points(check: Validator, at: str, value: object, most: int) -> list[object]:
    labels: list[object] = []
    for number, point in enumerate(check.items(at, value, most)):
        shaped = check.check_object(f"{at}/{number}", point, "label value")
        check.string(f"{at}/{number}/label", shaped.get("label"), 20)
        check.number(f"{at}/{number}/value", shaped.get("value"), float("-inf"), float("inf"))
        labels.append(shaped.get("label"))
    return labels
