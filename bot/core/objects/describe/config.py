"""ConfigMap (keys, sizes, short contents) and Secret (keys and sizes, never a value) in words."""

import binascii
from base64 import b64decode
from collections.abc import Iterator, Mapping
from datetime import datetime
from itertools import islice

from bot.core.json_values import Json, get_mapping, get_text
from bot.core.masking import redact_value
from bot.core.objects.describe.metadata import describe_metadata
from bot.core.reply import Code, Note, Part, Table, Text, fields

_KEYS = 200
_LINES = 20
_CHARACTERS = 800
_ALL_CHARACTERS = 6000


def describe_config_map(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Keys and sizes, then the contents, long ones cut. What looks like a password is hidden."""
    data = {key: get_text(value) for key, value in get_mapping(manifest, "data").items()}
    binary = get_mapping(manifest, "binaryData")
    rows = (
        *((key, format_bytes(len(value.encode())), str(len(value.splitlines()))) for key, value in data.items()),
        *((key, format_bytes(_count_decoded_bytes(get_text(value))), "binary") for key, value in binary.items()),
    )
    table = Table(("Key", "Size", "Lines"), rows[:_KEYS], len(rows)) if rows else Text("It holds no keys.")
    return (
        *_note_immutable(manifest),
        table,
        *preview_contents(dict(islice(data.items(), _KEYS))),
        describe_metadata(manifest, now),
    )


def describe_secret(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Type, keys and sizes. Annotations are named only: a copy of the applied object holds the values."""
    data = get_mapping(manifest, "data")
    rows = tuple((key, format_bytes(_count_decoded_bytes(get_text(value)))) for key, value in data.items())
    table = Table(("Key", "Size"), rows[:_KEYS], len(rows)) if rows else Text("It holds no keys.")
    return (
        fields([("Type", get_text(manifest, "type"))]),
        *_note_immutable(manifest),
        table,
        Note("Values of Secrets are never shown here."),
        describe_metadata(manifest, now, annotation_values=False),
    )


def format_bytes(count: int) -> str:
    """Bytes in words: `512 B`, `1.5 KiB`."""
    if count < 1024:
        return f"{count} B"
    amount, unit = (count / 1024, "KiB") if count < 1024 * 1024 else (count / (1024 * 1024), "MiB")
    return f"{amount:.1f} {unit}"


def preview_contents(data: Mapping[str, str]) -> Iterator[Part]:
    """Yield the texts of a ConfigMap, long ones cut, and what looks like a password hidden."""
    remaining = _ALL_CHARACTERS
    for key, value in data.items():
        start = "".join(value[: min(_CHARACTERS, remaining)].splitlines(keepends=True)[:_LINES])
        if not start:
            continue
        excerpt = "\n".join(start.splitlines())
        remaining -= len(excerpt)
        complete = len(start) >= len(value.rstrip("\r\n"))
        count = len(start.rstrip("\r\n").encode())
        cut = "" if complete else f"The first {format_bytes(count)} of {format_bytes(len(value.encode()))}."
        yield Code(redact_value(key, excerpt), title=key, cut=cut)


def _note_immutable(manifest: Json) -> tuple[Part, ...]:
    return (Note("It is immutable: to change it, make a new one."),) if manifest.get("immutable") is True else ()


def _count_decoded_bytes(value: str) -> int:
    try:
        return len(b64decode(value, validate=True))
    except (binascii.Error, ValueError):
        return len(value)
