"""The text of a ConfigMap's file as a form shows it, without its secrets, and what was typed written back into it."""

import re
from collections.abc import Iterator
from typing import Final

from bot.core.config_files import editor
from bot.core.config_files.changes import ChangedSince, changed_lines, differences, restore
from bot.core.config_files.entries import BYTE_ORDER_MARK, COLLECTIONS
from bot.core.config_files.formats import entries_of
from bot.core.config_files.lines import BREAK, line_numbers
from bot.core.config_maps.edits import refuse_malformed
from bot.core.errors import Refused
from bot.core.masking import MASK, is_secret, secret_parts
from bot.core.reply import Draft

_PLACEHOLDER: Final = re.compile(rf"{re.escape(MASK)}\d+")


def shown_text(name: str, text: str) -> str:
    """Return the text with a numbered placeholder for each secret, and without line breaks at its end.

    Raises Refused if the whole text is a secret.
    """
    if is_secret(name, text):
        raise Refused(f"{name} looks like a secret, so no form shows it.", hint="Keep it in a Secret.")
    return "\n".join(_shown_lines(name, _body(text)))


def check_typed(draft: Draft, text: str) -> str:
    """Return the text that was typed for a draft, with plain line breaks.

    Raises Refused for a secret, a placeholder that is in another line than it was, and what programs would reject.
    """
    typed = "\n".join(BREAK.split(_body(text)))
    known = frozenset(draft.shown.split("\n"))
    new = {number: line for number, line in enumerate(typed.split("\n"), 1) if line not in known}
    placeholders = frozenset(_PLACEHOLDER.findall(draft.shown))
    for number, line in new.items():
        if moved := next((one for one in _PLACEHOLDER.findall(line) if one in placeholders), ""):
            raise Refused(
                f"Line {number} has {moved}, which stands for a hidden value.",
                hint="Leave that line as it was, or delete it.",
            )
    line_of = line_numbers(typed)
    for start, end in _secrets(draft.name, typed):
        if secret := sorted(new.keys() & range(line_of(start), line_of(end - 1) + 1)):
            raise Refused(
                f"Line {secret[0]} looks like a secret, and a ConfigMap is no place for one.",
                hint="Keep it in a Secret.",
            )
    if not editor.check(draft.name, _PLACEHOLDER.sub("0", draft.shown)):  # existing errors do not block an edit
        refuse_malformed(draft.name, _PLACEHOLDER.sub("0", typed))
    return typed


def written(name: str, text: str, typed: str) -> str:
    """Return the file with the typed text in the place of the shown one. Lines that are the same keep every byte."""
    body = _body(text)
    mark, _, end = text.partition(body) if body else ("", "", text)
    shown, lines, breaks = _shown_lines(name, body), BREAK.split(body), BREAK.findall(text)
    newline = breaks[0] if breaks else "\n"
    real = [before + line for before, line in zip([newline, *breaks], lines, strict=False)]
    secrets = dict(zip(shown, lines, strict=True))
    new = typed.split("\n")
    result: list[str] = []
    done = 0
    for old_from, old_to, new_from, new_to in differences(shown, new):
        result += real[done:old_from] + [newline + secrets.get(line, line) for line in new[new_from:new_to]]
        done = old_to
    return mark + "".join(result + real[done:]).removeprefix(newline) + end


def merged(draft: Draft, now: str) -> str | None:
    """Return the present text with the draft's changes, or None where both changed the same lines."""
    try:
        return restore(draft.name, now, changed_lines(draft.name, draft.text, draft.shown))
    except ChangedSince:
        return None


def _body(text: str) -> str:
    return text.removeprefix(BYTE_ORDER_MARK).rstrip("\r\n")


def _shown_lines(name: str, body: str) -> list[str]:
    """Return the lines, each part that is secret replaced by a placeholder that the text has nowhere else."""
    lines = BREAK.split(body)
    starts = [0, *(found.end() for found in BREAK.finditer(body))]
    line_of = line_numbers(body)
    parts: dict[int, tuple[int, int]] = {}
    for start, end in _secrets(name, body):
        for row in range(line_of(start) - 1, line_of(end - 1)):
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


def _secrets(name: str, text: str) -> Iterator[tuple[int, int]]:
    """Yield the positions of values that look secret, by their property's full name or by their pattern."""
    done = 0
    for entry in entries_of(name, text):
        if entry.value and entry.kind not in COLLECTIONS and is_secret(entry.name, entry.value):
            yield entry.start, entry.end
            yield from _moved(secret_parts(text[done : entry.start]), done)
            done = entry.end
    yield from _moved(secret_parts(text[done:]), done)


def _moved(parts: Iterator[tuple[int, int]], by: int) -> Iterator[tuple[int, int]]:
    return ((start + by, end + by) for start, end in parts)
