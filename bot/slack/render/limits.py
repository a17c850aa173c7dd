"""What Slack accepts of a message or a view: every number, and the validator that holds blocks against them.

Numbers without a comment are those of docs.slack.dev/reference/block-kit (November 2026).
"""

import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, TypeAlias

from bot.core.json_values import Json, JsonValue
from bot.slack.render.escape import is_message_url

MESSAGE_BLOCKS: Final = 50
VIEW_BLOCKS: Final = 100
# Not in the reference: `msg_blocks_too_long` was met at 13,297 characters of text alone, and at 11,341 where many small
# elements held them (bolt-js issues 2509 and 2867). So the blocks count as they are written, in bytes, with a margin.
MESSAGE: Final = 12_000
TEXT: Final = 4_000  # recommended; cut by Slack only at 40,000

BUTTONS: Final = 25
BUTTON_LABEL: Final = 75
BUTTON_VALUE: Final = 2_000
CONFIRM_TITLE: Final = 100
CONFIRM_TEXT: Final = 300
CONFIRM_BUTTON: Final = 30
ID: Final = 255

TABLE_ROWS: Final = 100  # of a `table` all, of a `data_table` those below the header
TABLE_COLUMNS: Final = 20
TABLE_CELLS: Final = 10_000  # characters in all cells of all tables of a message

CHARTS: Final = 2
CHART_TITLE: Final = 50
CHART_LABEL: Final = 20
CHART_POINTS: Final = 20
CHART_SERIES: Final = 6

VIEW_TITLE: Final = 24
VIEW_METADATA: Final = 3_000
INPUT_LABEL: Final = 2_000
INPUT: Final = 3_000

_SECTIONS: Final = frozenset({"rich_text_section", "rich_text_quote", "rich_text_preformatted"})
_INLINE: Final = frozenset({"text", "emoji", "link", "user", "usergroup"})
_LANGUAGE: Final = re.compile(r"[a-z]{1,20}")
_TABLES: Final = ("table", "data_table")
_ENCODER: Final = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), check_circular=False)
_Violations: TypeAlias = Iterator[str]


def measure_block(block: Json) -> int:
    """What a block counts against `MESSAGE`, in bytes: as it is written; of a table its cells' text alone."""
    if block.get("type") in _TABLES:
        return len("".join(_list_cell_texts(block)).encode()) + 100
    return measure_json(block)


def measure_json(value: JsonValue) -> int:
    """Bytes of a value as JSON."""
    return len(_ENCODER.encode(value).encode())


def find_violations(blocks: Sequence[Json]) -> tuple[str, ...]:
    """What Slack would refuse of a message of these blocks, in words; () where it takes them."""
    return tuple(_check_message(blocks))


def _check_message(blocks: Sequence[Json]) -> _Violations:
    if len(blocks) > MESSAGE_BLOCKS:
        yield f"{len(blocks)} blocks"
    if (total := sum(map(measure_block, blocks))) > MESSAGE:
        yield f"{total} bytes in all"
    tables = [block for block in blocks if block.get("type") in _TABLES]
    if len(tables) > 1:
        yield f"{len(tables)} tables"
    if (charts := sum(block.get("type") == "data_visualization" for block in blocks)) > CHARTS:
        yield f"{charts} charts"
    for block in blocks:
        yield from _check_block(block)
    ids = Counter(str(element.get("action_id", "")) for block in blocks for element in _get_objects(block, "elements"))
    yield from (f"action_id {name} {count} times" for name, count in ids.items() if name and count > 1)


def _check_block(block: Json) -> _Violations:
    match block.get("type"):
        case "rich_text":
            yield from _check_item_count(block, "elements", MESSAGE_BLOCKS)
            for element in _get_objects(block, "elements"):
                yield from _check_rich_text(element)
        case "actions":
            yield from _check_item_count(block, "elements", BUTTONS)
            for element in _get_objects(block, "elements"):
                yield from _check_button(element)
        case "table":
            yield from _check_table(block, TABLE_ROWS)
        case "data_table":
            yield from _check_table(block, TABLE_ROWS + 1)
            yield from _check_string(block, "caption", MESSAGE)
            yield from _check_number(block, "page_size", 1, 100)
        case "data_visualization":
            yield from _check_string(block, "title", CHART_TITLE)
            yield from _check_chart(_get_object(block, "chart"))
        case other:
            yield f"a block of type {other}"


def _check_rich_text(element: Json) -> _Violations:
    kind = element.get("type")
    if kind == "rich_text_list":
        yield from _check_item_count(element, "elements", MESSAGE)
        for item in _get_objects(element, "elements"):
            yield from _check_rich_text(item)
        return
    if kind not in _SECTIONS:
        yield f"a rich text of type {kind}"
    yield from _check_item_count(element, "elements", MESSAGE)
    language = element.get("language", "none")
    if not isinstance(language, str) or not _LANGUAGE.fullmatch(language):
        yield f"language {language}"
    for inline in _get_objects(element, "elements"):
        if inline.get("type") not in _INLINE or (kind == "rich_text_preformatted" and inline.get("type") != "text"):
            yield f"{inline.get('type')} in a {kind}"
        if inline.get("type") == "link" and not is_message_url(str(inline.get("url"))):
            yield f"link in a {kind} that does not lead to a message"
        if inline.get("type") in ("text", "link"):
            yield from _check_string(inline, "text", MESSAGE)


def _check_button(element: Json) -> _Violations:
    if element.get("type") != "button":
        yield f"a {element.get('type')} among the buttons"
    yield from _check_plain_text(element.get("text"), BUTTON_LABEL)
    yield from _check_string(element, "action_id", ID)
    yield from _check_string(element, "value", BUTTON_VALUE)
    if element.get("style", "primary") not in ("primary", "danger"):
        yield f"style {element.get('style')}"
    if confirm := _get_object(element, "confirm"):
        yield from _check_plain_text(confirm.get("title"), CONFIRM_TITLE)
        yield from _check_plain_text(confirm.get("text"), CONFIRM_TEXT)
        yield from _check_plain_text(confirm.get("confirm"), CONFIRM_BUTTON)
        yield from _check_plain_text(confirm.get("deny"), CONFIRM_BUTTON)


def _check_table(block: Json, maximum: int) -> _Violations:
    rows = block.get("rows")
    if not isinstance(rows, Sequence) or isinstance(rows, str) or not 2 <= len(rows) <= maximum:
        yield "a table with too few or too many rows"
        return
    widths = {len(row) if isinstance(row, Sequence) else 0 for row in rows}
    if len(widths) != 1 or not 1 <= max(widths) <= TABLE_COLUMNS:
        yield f"a table with rows of {sorted(widths)} cells"
    cells = _list_cell_texts(block)
    if (total := sum(map(len, cells))) > TABLE_CELLS:
        yield f"{total} characters in the cells of a table"
    if not all(cells):
        yield "an empty cell"


def _check_chart(chart: Json) -> _Violations:
    yield from _check_item_count(chart, "series", CHART_SERIES)
    names = [str(series.get("name")) for series in _get_objects(chart, "series")]
    if len(set(names)) < len(names):
        yield "two series of one name"
    for series in _get_objects(chart, "series"):
        yield from _check_string(series, "name", CHART_LABEL)
        yield from _check_item_count(series, "data", CHART_POINTS)
        for point in _get_objects(series, "data"):
            yield from _check_string(point, "label", CHART_LABEL)


def _list_cell_texts(table: Json) -> list[str]:
    rows = table.get("rows")
    return [
        str(cell.get("text", "")) if isinstance(cell, dict) else ""
        for row in (rows if isinstance(rows, Sequence) else ())
        for cell in (row if isinstance(row, Sequence) else ())
    ]


def _check_plain_text(value: JsonValue, limit: int) -> _Violations:
    if not isinstance(value, Mapping) or value.get("type") != "plain_text":
        yield f"no plain text: {value}"
        return
    yield from _check_string(value, "text", limit)


def _check_string(owner: Json, name: str, limit: int) -> _Violations:
    value = owner.get(name)
    if not isinstance(value, str) or not 1 <= len(value) <= limit:
        yield f"{name} of {len(value) if isinstance(value, str) else 'no'} characters"


def _check_number(owner: Json, name: str, minimum: int, maximum: int) -> _Violations:
    value = owner.get(name, minimum)
    if not isinstance(value, int) or not minimum <= value <= maximum:
        yield f"{name} is {value}"


def _check_item_count(owner: Json, name: str, maximum: int) -> _Violations:
    if not 1 <= (count := len(_get_objects(owner, name))) <= maximum:
        yield f"{count} {name} in a {owner.get('type')}"


def _get_objects(owner: Json, name: str) -> tuple[Json, ...]:
    value = owner.get(name)
    if not isinstance(value, Sequence) or isinstance(value, str):
        return ()
    return tuple(each for each in value if isinstance(each, Mapping))


def _get_object(owner: Json, name: str) -> Json:
    value = owner.get(name)
    return value if isinstance(value, Mapping) else {}
