"""What a change of a ConfigMap keeps for its undo: of a file the replaced lines only, of a key its former value."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from bot.core.config.files import editor
from bot.core.config.files.changes import LineChange, diff_lines, restore
from bot.core.config.files.lines import BREAK
from bot.core.errors import Refused
from bot.core.json_values import Json, JsonValue, split_path
from bot.core.masking import is_secret, is_secret_name, redact
from bot.core.plan import FieldChange


def build_data_path(key: str) -> str:
    """Return the path of a key, as `get_path` reads it."""
    return f'data."{key}"'


def build_undo_fields(key: str, before: str | None, after: str | None) -> tuple[FieldChange, ...]:
    """Return the data that `restore_texts` needs to undo a change."""
    if before is None or after is None or not (_is_file(before) or _is_file(after)):
        return (FieldChange(build_data_path(key), before, after),)
    return tuple(_encode_change(key, change) for change in diff_lines(key, before, after))


def would_store_secret(key: str, before: str | None, after: str | None) -> bool:
    """Return whether `build_undo_fields` would store a secret, also one known only by its place in the file."""
    if any(is_secret(key, text) for text in (before, after) if text):
        return True
    if before is None or after is None:
        return any(_has_secret_lines(key, text, None) for text in (before, after) if text)
    changes = diff_lines(key, before, after)
    old = [line for change in changes for line in range(change.old_line, change.old_line + len(change.old_lines))]
    new = [line for change in changes for line in range(change.new_line, change.new_line + len(change.new_lines))]
    return _has_secret_lines(key, before, old) or _has_secret_lines(key, after, new)


def restore_texts(fields: Sequence[FieldChange], data: Mapping[str, str]) -> Iterator[tuple[str, str | None]]:
    """Yield each key with its former text. Raises Refused, and ChangedSince for lines that were changed again."""
    for path, changes in groupby(fields, key=lambda field: field.path):
        key = str(split_path(path)[-1])
        first, *more = changes
        if isinstance(first.after, Mapping):
            if key not in data:
                raise Refused(f"{key} was removed since.", hint="Nothing was changed.")
            yield key, restore(key, data[key], [_decode_change(change) for change in (first, *more)])
            continue
        current = data.get(key)
        if current != first.after:
            raise Refused(
                f"{key} was changed again since. It was {_describe_value(key, first.after)}, "
                f"and is {_describe_value(key, current)} now.",
                hint="Nothing was changed.",
            )
        yield key, None if first.before is None else str(first.before)


def _is_file(text: str) -> bool:
    return "\n" in text or "\r" in text


def _encode_change(key: str, change: LineChange) -> FieldChange:
    old: Json = {"line": change.old_line, "text": change.old}
    new: Json = {
        "line": change.new_line,
        "text": change.new,
        "near": change.near,
        "document": change.document,
        "below": change.below,
        "total": change.total,
    }
    return FieldChange(build_data_path(key), old, new)


def _decode_change(change: FieldChange) -> LineChange:
    old, new = change.before, change.after
    if not isinstance(old, Mapping) or not isinstance(new, Mapping):
        raise TypeError("the changed lines of one file are stored alike")
    return LineChange(
        old_line=_require_int(old["line"]),
        old=str(old["text"]),
        new_line=_require_int(new["line"]),
        new=str(new["text"]),
        near=str(new["near"]),
        document=_require_int(new["document"]),
        below=_require_int(new["below"]),
        total=_require_int(new["total"]),
    )


def _require_int(value: JsonValue) -> int:
    if not isinstance(value, int):
        raise TypeError("lines are counted")
    return value


def _has_secret_lines(key: str, text: str, lines: Sequence[int] | None) -> bool:
    """Return whether any of these lines (None for all) holds a secret, by its form or by its property's full name."""
    if redact(text) == text and not any(map(is_secret_name, text.split())):
        return False
    try:
        file_properties = editor.list_properties(key, text)
    except Refused:
        file_properties = ()
    within = None if lines is None else frozenset(lines)
    if any(
        file_property.value
        and is_secret(file_property.name, file_property.value)
        and (within is None or file_property.line in within)
        for file_property in file_properties
    ):
        return True
    rows, redacted = BREAK.split(text), BREAK.split(redact(text))
    if within is None or len(redacted) != len(rows):
        return redact(text) != text
    return any(rows[at - 1] != redacted[at - 1] for at in within if at <= len(rows))


def _describe_value(key: str, value: JsonValue) -> str:
    return "not there" if value is None else "hidden" if is_secret(key, str(value)) else f"`{redact(str(value))}`"
