"""The lines that differ between two texts of one field, such as a file in a ConfigMap, with secrets hidden."""

from collections.abc import Iterator, Sequence

from bot.core.config.files.changes import diff_lines
from bot.core.config.files.lines import BREAK
from bot.core.json_values import JsonValue
from bot.core.masking import redact
from bot.core.plan import FieldChange


def are_multiline_texts(before: JsonValue, after: JsonValue) -> bool:
    """Return whether both values are text (or one is absent), and at least one has several lines."""
    sides = [side for side in (before, after) if side is not None]
    return all(isinstance(side, str) for side in sides) and any(BREAK.search(str(side)) for side in sides)


def diff_text_lines(path: str, before: str | None, after: str | None) -> Iterator[FieldChange]:
    """Yield a change for each group of neighbouring lines. Their texts begin with a line break (`is_line_block`)."""
    if before is None or after is None:
        blocks = [
            None if side is None else _join_line_block(BREAK.split(redact(side).rstrip("\r\n")))
            for side in (before, after)
        ]
        yield FieldChange(path, *blocks)
        return
    rows, redacted = (
        (BREAK.split(before), BREAK.split(after)),
        (BREAK.split(redact(before)), BREAK.split(redact(after))),
    )
    if [len(each) for each in rows] != [len(each) for each in redacted]:  # a private key has become one line
        before, after, rows = redact(before), redact(after), redacted
    if before == after:
        yield FieldChange(path, "\n*** (before)", "\n*** (after)")
        return
    changes = diff_lines("", before, after)
    for change in changes:
        old = redacted[0][change.old_line - 1 : change.old_line - 1 + len(change.old_lines)]
        new = redacted[1][change.new_line - 1 : change.new_line - 1 + len(change.new_lines)]
        if old == new:
            old, new = [f"{line} (before)" for line in old], [f"{line} (after)" for line in new]
        yield FieldChange(path, _join_line_block(old), _join_line_block(new))


def is_line_block(value: JsonValue) -> bool:
    """Return whether a value is a part of a text, as `diff_text_lines` makes it."""
    return isinstance(value, str) and value.startswith("\n")


def split_line_block(value: JsonValue) -> list[str]:
    """Return the lines of such a value; none for None."""
    return value[1:].split("\n") if isinstance(value, str) else []


def _join_line_block(lines: Sequence[str]) -> str | None:
    return "".join(f"\n{line}" for line in lines) or None
