"""Rows as CSV (RFC 4180) for a spreadsheet."""

import csv
import io
from collections.abc import Iterable, Sequence
from typing import Final

from bot.core.text.sanitize import sanitize

_FORMULA: Final = ("=", "+", "-", "@")


def format_csv(columns: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return rows under their columns. No cell begins like a formula, which a spreadsheet would compute."""
    out = io.StringIO()
    writer = csv.writer(out, lineterminator="\n")
    writer.writerow(columns)
    writer.writerows([_escape_cell(text) for text in row] for row in rows)
    return out.getvalue()


def _escape_cell(text: str) -> str:
    sanitized = sanitize(text)  # without invisible characters, as the sheet is shown: its first character counts
    return f"'{sanitized}" if sanitized.lstrip().startswith(_FORMULA) else sanitized
