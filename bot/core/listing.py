"""Lists for people: rows cut to what one message holds, and the server's own tables in that form."""

from collections.abc import Sequence
from typing import Final

from bot.core.cluster import ServedKind, ServerTable
from bot.core.reply import Note, Part, Table

ROWS: Final = 50
"""Rows of one message: more is not read in a chat, and a Slack message ends soon after."""

PODS: Final = ServedKind("v1", "Pod", "pods", "pod", ("po",), True, ("get", "list", "watch"))
NODES: Final = ServedKind("v1", "Node", "nodes", "node", ("no",), False, ("get", "list", "watch"))
SLICES: Final = ServedKind(
    "discovery.k8s.io/v1", "EndpointSlice", "endpointslices", "endpointslice", (), True, ("get", "list", "watch")
)
"""Kinds that every cluster serves in these versions: no discovery is needed to ask for them."""

_NOTHING: Final = frozenset({"", "<none>"})


def listing(columns: Sequence[str], rows: Sequence[Sequence[str]], narrow: str, *, total: int = 0) -> tuple[Part, ...]:
    """Return a table of the first rows. If rows are left out, add the hint `narrow` on how to filter them.

    `total` is the number of all rows, where only the first are given.
    """
    total = total or len(rows)
    table = Table(tuple(columns), tuple(tuple(row) for row in rows[:ROWS]), total)
    if total <= ROWS:
        return (table,)
    return (table, Note(f"The first {ROWS} of {total}. {narrow}"))


def visible_columns(table: ServerTable, *, wide: bool) -> tuple[tuple[str, ...], tuple[tuple[str, ...], ...]]:
    """Return the columns and rows of a server's table. With `wide`, include the wide columns that have values."""
    indexes = [
        index
        for index, column in enumerate(table.columns)
        if not column.wide or (wide and any(row[index] not in _NOTHING for row in table.rows))
    ]
    columns = tuple(table.columns[index].name for index in indexes)
    return columns, tuple(tuple([row[index] for index in indexes]) for row in table.rows)


def column(columns: Sequence[str], row: Sequence[str], name: str) -> str:
    """A cell by its column's name, any case; empty where the table has no such column."""
    return next((cell for title, cell in zip(columns, row, strict=True) if title.lower() == name.lower()), "")


def cells(columns: Sequence[str], rows: Sequence[Sequence[str]], name: str) -> list[str]:
    """Return `column` of every row."""
    index = next((index for index, title in enumerate(columns) if title.lower() == name.lower()), None)
    return ["" if index is None else row[index] for row in rows]


def qualified_name(kind: ServedKind) -> str:
    """Return the kind's unambiguous name, `plural.group`: two groups may serve the same plural."""
    group, slash, _ = kind.api_version.partition("/")
    return f"{kind.resource}.{group}" if slash else kind.resource


def pluralize(count: int, noun: str, plural: str = "") -> str:
    """`1 pod`, `3 pods`, `2 ingresses`."""
    return f"{count} {noun if count == 1 else plural or f'{noun}s'}"


# Former names, which command files may import.
shown = visible_columns
spoken = qualified_name
counted = pluralize
