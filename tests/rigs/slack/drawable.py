"""Messages as the local Slack's page can draw them: it knows sections and buttons, and of the rest only the name.

This affects only the page: the record keeps what was really sent.
"""

from __future__ import annotations

import html
from collections.abc import Iterator, Sequence
from typing import Final

from rigs.slack.workspace import Json

_KEPT_SPACE: Final = "\N{NO-BREAK SPACE}"
_NO_BACKTICK: Final = "\N{MODIFIER LETTER GRAVE ACCENT}"
_DRAWN: Final = frozenset({"actions", "context", "divider", "header", "image", "input", "section"})
_TITLED: Final = frozenset({"data_table", "data_visualization"})


def make_drawable(value: object) -> object:
    """The same JSON, with all blocks in it such as the page draws."""
    if isinstance(value, list):
        return [make_drawable(inner) for inner in value]
    if not isinstance(value, dict):
        return value
    result = {name: make_drawable(inner) for name, inner in value.items() if name != "blocks"}
    if isinstance(value.get("blocks"), list):
        result["blocks"] = [drawn for block in value["blocks"] for drawn in _simplify_block(block)]
    if value.get("type") in ("mrkdwn", "message") and isinstance(value.get("text"), str):
        result["text"] = html.unescape(value["text"])  # the page shows entities as they are
    return result


def _simplify_block(block: Json) -> Iterator[object]:
    if block["type"] in _DRAWN:
        yield make_drawable(block)
        return
    if block["type"] == "container":
        yield _make_section([f"*{block['title']['text']}*"])
        for child in block["child_blocks"]:
            yield from _simplify_block(child)
        return
    yield _make_section(list(_render_lines(block)))


def _make_section(lines: Sequence[str]) -> Json:
    return {"type": "section", "text": {"type": "mrkdwn", "text": "\n".join(lines)}}


def _render_lines(block: Json) -> Iterator[str]:
    if block["type"] in _TITLED:
        yield f"*{block.get('caption') or block.get('title')}*"
    match block:
        case {"type": "rich_text", "elements": elements}:
            for element in elements:
                yield from _render_rich_text(element)
        case {"type": "table" | "data_table", "rows": rows}:
            yield from _align_columns([[_render_cell(cell) for cell in row] for row in rows])
        case {"type": "data_visualization", "chart": {"segments": segments}}:
            yield from _align_columns([[point["label"], str(point["value"])] for point in segments])
        case {"type": "data_visualization", "chart": {"series": series}}:
            yield from _align_columns(
                [[line["name"], *(str(point["value"]) for point in line["data"])] for line in series]
            )
        case {"type": "markdown", "text": text}:
            yield text
        case _:
            yield f"_({block['type']})_"


def _render_rich_text(element: Json) -> Iterator[str]:
    inside = element["elements"]
    match element["type"]:
        case "rich_text_list":
            for number, item in enumerate(inside, 1):
                mark = f"{number}." if element["style"] == "ordered" else "•"
                yield f"{mark} {_render_elements(item['elements'])}"
        case "rich_text_preformatted":
            yield from map(_format_code, "".join(part.get("text", "") for part in inside).split("\n"))
        case "rich_text_quote":
            yield from (f"│ {line}" for line in _render_elements(inside).split("\n"))
        case _:
            yield _render_elements(inside)


def _render_elements(elements: Sequence[Json]) -> str:
    return "".join(map(_render_inline, elements))


def _render_inline(element: Json) -> str:
    match element:
        case {"type": "text", "text": text, "style": {"code": True}}:
            return _format_code(text)
        case {"type": "text", "text": text, "style": {"bold": True}}:
            return f"*{text}*" if text.strip() else text
        case {"type": "text", "text": text}:
            return str(text)
        case {"type": "link", "url": url}:
            return f"<{url}|{element.get('text') or url}>"
        case {"type": "user", "user_id": user}:
            return f"<@{user}>"
        case {"type": "usergroup", "usergroup_id": group}:
            return f"@{group}"
        case {"type": "emoji", "name": name}:
            return f":{name}:"
        case _:
            return f"({element['type']})"


def _render_cell(cell: Json) -> str:
    if cell["type"] == "rich_text":
        return " ".join(line for element in cell["elements"] for line in _render_rich_text(element))
    return str(cell.get("text") or cell.get("value", ""))


def _align_columns(rows: Sequence[Sequence[str]]) -> Iterator[str]:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        yield _format_code("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)))


def _format_code(line: str) -> str:
    return f"`{line.replace('`', _NO_BACKTICK).replace(' ', _KEPT_SPACE)}`" if line else ""
