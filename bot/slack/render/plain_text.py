"""A reply in plain text, as a file holds it or a message without blocks shows it. No markup, and nothing is escaped."""

from collections.abc import Sequence
from itertools import zip_longest
from typing import Final, assert_never

from bot.core.reply import (
    Bullets,
    Buttons,
    Chart,
    Code,
    Diff,
    Fields,
    Link,
    Mention,
    Note,
    Part,
    Progress,
    Reply,
    Table,
    Text,
)
from bot.core.text.sanitize import sanitize

_BAR_WIDTH: Final = 12
_MAX_COLUMN_WIDTH: Final = 100  # characters: one long cell does not push the columns of all other rows away


def format_reply(reply: Reply) -> str:
    """Render the whole reply as plain text."""
    head = f"{reply.place}  {reply.headline}" if reply.place else reply.headline
    text = "\n\n".join(filter(None, [head, *(format_part(part) for part in reply.parts)]))
    # Line by line: what is printable in itself, nearly all of it, is not looked at character by character.
    return "\n".join(sanitize(line) for line in [*text.split("\n"), ""])


def format_part(part: Part) -> str:
    """One part, without an empty line at its end; "" where it says nothing."""
    match part:
        case Text(text) | Note(text):
            return text
        case Fields(items):
            return "\n".join(f"{label}: {value}" for label, value in items)
        case Bullets(title, lines):
            return "\n".join([title, *(f"• {line}" for line in lines)])
        case Table():
            return "\n".join(
                filter(None, [align_columns((part.columns, *part.rows)), describe_row_count(part, len(part.rows))])
            )
        case Chart(title):
            return f"{title}\n{format_part(part.table)}"
        case Code(text, title, cut):
            return "\n".join(filter(None, [title, text, cut]))
        case Diff(title):
            return "\n".join(filter(None, [title, format_diff(part)]))
        case Progress(done, total, text):
            return f"{format_progress_bar(done, total)} {text}"
        case Buttons(items):
            return "\n".join(f"{button.label}: `{button.line}`" for button in items)
        case Mention(people, groups, text):
            return " ".join(filter(None, [*(f"@{person.name}" for person in people), *groups, text]))
        case Link(text, _, url):
            return f"{text}: {url}" if url else ""
        case _:
            assert_never(part)


def format_progress_bar(done: int, total: int) -> str:
    """`▓▓▓▓▓▓▓▓░░░░`, as long whatever the numbers."""
    filled = _BAR_WIDTH * min(max(done, 0), total) // total if total > 0 else _BAR_WIDTH
    return "▓" * filled + "░" * (_BAR_WIDTH - filled)


def format_diff(diff: Diff) -> str:
    """Render a diff. Continuation lines are indented, so that content cannot fake a sign at the start of a line."""
    return "\n".join(f"{sign.value} {sanitize(text)}".replace("\n", "\n    ") for sign, text in diff.lines)


def align_columns(rows: Sequence[Sequence[str]]) -> str:
    """Rows in columns, a line each."""
    cells = [[collapse_whitespace(cell) for cell in row] for row in rows]
    widths = [min(max(map(len, column)), _MAX_COLUMN_WIDTH) for column in zip_longest(*cells, fillvalue="")]
    lines = ("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=False)) for row in cells)
    return "\n".join(line.rstrip() for line in lines)


def collapse_whitespace(cell: str) -> str:
    return " ".join(sanitize(cell).split())


def describe_row_count(table: Table, visible_rows: int) -> str:
    """`50 of 213 shown.`; "" where all are."""
    total = max(table.total or 0, len(table.rows))
    return f"{visible_rows} of {total} shown." if visible_rows < total else ""
