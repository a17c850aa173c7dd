"""Server-side tables without the objects: for 5,000 pods, 0.8 MB instead of 60 MB."""

from functools import cache
from typing import Any, Final

import msgspec

from bot.core.cluster import ServerTable, TableColumn
from bot.core.errors import Expired
from bot.core.masking import redact
from bot.core.text.sanitize import to_one_line
from bot.kube.meta import ListMeta, Meta
from bot.kube.read_client import PAGE_SIZE, ReadClient
from bot.kube.request import JSON, Query, ResourceAddress

_ACCEPT: Final = f"{JSON};as=Table;v=v1;g=meta.k8s.io,{JSON}"
_LONGEST_CELL: Final = 400


class _Column(msgspec.Struct, gc=False):
    name: str = ""
    format: str = ""
    priority: int = 0


class _Row(msgspec.Struct, gc=False):
    cells: list[bool | int | float | str | list[Any] | dict[str, Any] | None] | None = None


class _Object(msgspec.Struct, gc=False):
    metadata: Meta = msgspec.field(default_factory=Meta)


class _Answer(msgspec.Struct, rename="camel", gc=False):
    """A Table; or a list or an object from an API that prints no tables (some aggregated ones)."""

    kind: str = ""
    metadata: ListMeta = msgspec.field(default_factory=ListMeta)
    column_definitions: list[_Column] | None = None
    rows: list[_Row] | None = None
    items: list[_Object] | None = None


async def read_table(client: ReadClient, address: ResourceAddress, *, name: str = "", query: Query = ()) -> ServerTable:
    """The table of a collection (page by page), or of one object where `name` is given."""
    table_query: Query = (*query, ("includeObject", "None"))
    if name:
        return _convert_table(
            await client.read(address.build_request("get", name, query=table_query, accept=_ACCEPT), _Answer)
        )
    pages: list[ServerTable] = []
    token = ""
    while True:
        step = (("limit", PAGE_SIZE), ("continue", token)) if token else (("limit", PAGE_SIZE),)
        try:
            page = await client.read(
                address.build_request("list", query=(*table_query, *step), accept=_ACCEPT), _Answer
            )
        except Expired:
            if not token:
                raise
            return _convert_table(
                await client.read(address.build_request("list", query=table_query, accept=_ACCEPT), _Answer)
            )
        pages.append(_convert_table(page))
        token = page.metadata.next
        if not token:
            return ServerTable(pages[0].columns, tuple(row for page in pages for row in page.rows))


def _convert_table(page: _Answer) -> ServerTable:
    if page.kind != "Table":
        rows = [(item.metadata.name, _format_created(item)) for item in page.items or []]
        return ServerTable((TableColumn("Name", wide=False), TableColumn("Created", wide=False)), tuple(rows))
    columns = tuple(TableColumn(column.name, wide=column.priority > 0) for column in page.column_definitions or [])
    text = cache(_format_cell)  # apart from the names, a table repeats a few words
    cells = (
        [text(cell) if isinstance(cell, str) else _format_cell(cell) for cell in row.cells or []]
        for row in page.rows or []
    )
    return ServerTable(columns, tuple(map(tuple, cells)))


def _format_created(item: _Object) -> str:
    created = item.metadata.creation_timestamp
    return created.isoformat() if created else ""


def _format_cell(cell: object) -> str:
    match cell:
        case None:
            return ""
        case bool():
            return "true" if cell else "false"
        case str():
            return to_one_line(redact(cell), _LONGEST_CELL)
        case int():
            return str(cell)
        case float():
            return f"{cell:g}"
        case _:
            return to_one_line(redact(msgspec.json.encode(cell).decode()), _LONGEST_CELL)
