"""Audit records as they are shown. What is stored keeps its hash, also where an earlier version let a secret in."""

from dataclasses import replace

from bot.core.ledger import AuditRecord
from bot.core.masking import redact, redact_line


def redact_record(record: AuditRecord) -> AuditRecord:
    """Return a record without the secrets in its line, its result and its diff."""
    diff = "\n".join(record.diff)
    line, detail, redacted_diff = redact(record.line), redact(record.detail), redact(diff)
    if (line, detail, redacted_diff) == (record.line, record.detail, diff):
        return record
    line = line if line == record.line else redact(redact_line(record.line))
    return replace(record, line=line, detail=detail, diff=tuple(redacted_diff.split("\n")) if redacted_diff else ())
