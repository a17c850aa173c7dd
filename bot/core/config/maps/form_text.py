"""The text of a ConfigMap's file as a form shows it, without its secrets, and what was typed written back into it."""

import re
from collections.abc import Iterator
from typing import Final

from bot.core.config.files import editor
from bot.core.config.files.changes import ChangedSince, diff_lines, find_differences, restore
from bot.core.config.files.entries import BYTE_ORDER_MARK, COLLECTIONS
from bot.core.config.files.formats import read_entries
from bot.core.config.files.lines import BREAK, build_line_lookup
from bot.core.config.maps.edits import refuse_malformed
from bot.core.errors import Refused
from bot.core.masking import MASK, find_secret_spans, is_secret
from bot.core.reply import Draft

_PLACEHOLDER: Final = re.compile(rf"{re.escape(MASK)}\d+")


def redact_for_form(name: str, text: str) -> str:
    """Return the text with a numbered placeholder for each secret, and without line breaks at its end.

    Raises Refused if the whole text is a secret.
    """
    if is_secret(name, text):
        raise Refused(f"{name} looks like a secret, so no form shows it.", hint="Keep it in a Secret.")
    return "\n".join(_redact_lines(name, _strip_text(text)))


def clean_typed_text(draft: Draft, text: str) -> str:
    """Return the text that was typed for a draft, with plain line breaks.

    Raises Refused for a secret, a placeholder that is in another line than it was, and what programs would reject.
    """
    typed = "\n".join(BREAK.split(_strip_text(text)))
    original_lines = frozenset(draft.original.split("\n"))
    new = {number: line for number, line in enumerate(typed.split("\n"), 1) if line not in original_lines}
    placeholders = frozenset(_PLACEHOLDER.findall(draft.original))
    for number, line in new.items():
        if moved := next(
            (placeholder for placeholder in _PLACEHOLDER.findall(line) if placeholder in placeholders), ""
        ):
            raise Refused(
                f"Line {number} has {moved}, which stands for a hidden value.",
                hint="Leave that line as it was, or delete it.",
            )
    line_at = build_line_lookup(typed)
    for start, end in _find_secret_spans(draft.name, typed):
        if secret := sorted(new.keys() & range(line_at(start), line_at(end - 1) + 1)):
            raise Refused(
                f"Line {secret[0]} looks like a secret, and a ConfigMap is no place for one.",
                hint="Keep it in a Secret.",
            )
    if not editor.check_file(draft.name, _PLACEHOLDER.sub("0", draft.original)):  # existing errors do not block an edit
        refuse_malformed(draft.name, _PLACEHOLDER.sub("0", typed))
    return typed


def apply_form_text(name: str, text: str, typed: str) -> str:
    """Return the file with the typed text in the place of the shown one. Lines that are the same keep every byte."""
    body = _strip_text(text)
    mark, _, end = text.partition(body) if body else ("", "", text)
    redacted, lines, breaks = _redact_lines(name, body), BREAK.split(body), BREAK.findall(text)
    newline = breaks[0] if breaks else "\n"
    real = [before + line for before, line in zip([newline, *breaks], lines, strict=False)]
    secrets = dict(zip(redacted, lines, strict=True))
    new = typed.split("\n")
    result: list[str] = []
    done = 0
    for old_from, old_to, new_from, new_to in find_differences(redacted, new):
        result += real[done:old_from] + [newline + secrets.get(line, line) for line in new[new_from:new_to]]
        done = old_to
    return mark + "".join(result + real[done:]).removeprefix(newline) + end


def merge_draft(draft: Draft, current: str) -> str | None:
    """Return the present text with the draft's changes, or None where both changed the same lines."""
    try:
        return restore(draft.name, current, diff_lines(draft.name, draft.text, draft.original))
    except ChangedSince:
        return None


def _strip_text(text: str) -> str:
    return text.removeprefix(BYTE_ORDER_MARK).rstrip("\r\n")


def _redact_lines(name: str, body: str) -> list[str]:
    """Return the lines, each part that is secret replaced by a placeholder that the text has nowhere else."""
    lines = BREAK.split(body)
    starts = [0, *(match.end() for match in BREAK.finditer(body))]
    line_at = build_line_lookup(body)
    parts: dict[int, tuple[int, int]] = {}
    for start, end in _find_secret_spans(name, body):
        for row in range(line_at(start) - 1, line_at(end - 1)):
            indent = len(lines[row]) - len(lines[row].lstrip())
            first, last = max(start - starts[row], indent), min(end - starts[row], len(lines[row]))
            others = parts.get(row, (first, last))
            parts[row] = min(first, others[0]), max(last, others[1])
    number = 0
    for row, (first, last) in sorted(parts.items()):
        if first < last:
            number += 1
            while f"{MASK}{number}" in body:
                number += 1
            lines[row] = f"{lines[row][:first]}{MASK}{number}{lines[row][last:]}"
    return lines


def _find_secret_spans(name: str, text: str) -> Iterator[tuple[int, int]]:
    """Yield the positions of values that look secret, by their property's full name or by their pattern."""
    done = 0
    for entry in read_entries(name, text):
        if entry.value and entry.kind not in COLLECTIONS and is_secret(entry.name, entry.value):
            yield entry.start, entry.end
            yield from _shift_spans(find_secret_spans(text[done : entry.start]), done)
            done = entry.end
    yield from _shift_spans(find_secret_spans(text[done:]), done)


def _shift_spans(parts: Iterator[tuple[int, int]], offset: int) -> Iterator[tuple[int, int]]:
    return ((start + offset, end + offset) for start, end in parts)
