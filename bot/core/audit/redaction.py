"""Audit records as they are shown. What is stored keeps its hash, also where an earlier version let a secret in."""

from dataclasses import replace

from bot.core.ledger import Record
from bot.core.masking import hidden, redact_line


def redact_record(record: Record) -> Record:
    """Return a record without the secrets in its line, its result and its diff."""
    diff = "\n".join(record.diff)
    line, detail, shown = hidden(record.line), hidden(record.detail), hidden(diff)
    if (line, detail, shown) == (record.line, record.detail, diff):
        return record
    line = line if line == record.line else hidden(redact_line(record.line))
    return replace(record, line=line, detail=detail, diff=tuple(shown.split("\n")) if shown else ())
