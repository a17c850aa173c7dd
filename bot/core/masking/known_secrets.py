"""Remove values that are known to be secret from a text that repeats them, such as a cluster's error message."""

import base64
import json
from collections.abc import Collection, Iterator
from functools import lru_cache
from typing import Final
from urllib.parse import quote, quote_plus

from bot.core.masking.text import MASK

_FRAGMENT: Final = 8  # this many consecutive characters of a secret count as a leak
_SHORTEST: Final = 5
_LONGEST: Final = 4096
# Separators inside a value that was wrapped, escaped or concatenated.
_SEPARATORS: Final = frozenset("\\\"'+|>")


def remove_secrets(text: str, secrets: Collection[str]) -> str:
    """Text without these values, in whatever form it repeats them, and without fragments of eight characters of them.

    The forms are: plain, escaped for JSON, URL-encoded, base64, hexadecimal, each also broken over lines.
    """
    if not secrets or not text:
        return text
    for short_secret in (secret for secret in secrets if len(_normalize(secret)) < _SHORTEST):  # hardly a letter in it
        text = text.replace(short_secret, MASK)
    places = [at for at, char in enumerate(text) if not _is_separator(char)]
    normalized = _normalize(text)
    pieces = []
    done = 0
    for start, end in _find_fragment_spans(normalized, _build_fragments(frozenset(secrets))):
        pieces += [text[done : places[start]], MASK]
        done = places[end - 1] + 1
    return "".join(pieces) + text[done:]


def _find_fragment_spans(normalized: str, fragments: frozenset[str]) -> Iterator[tuple[int, int]]:
    """Find the spans of these fragments in a text, merging adjacent ones."""
    sizes = sorted({len(fragment) for fragment in fragments}, reverse=True)
    start = end = -1
    for at in range(len(normalized)):
        piece = next((piece for size in sizes if (piece := normalized[at : at + size]) in fragments), "")
        if not piece:
            continue
        if at > end and end >= 0:
            yield start, end
        start, end = at if at > end else start, max(end, at + len(piece))
    if end >= 0:
        yield start, end


@lru_cache(maxsize=16)
def _build_fragments(secrets: frozenset[str]) -> frozenset[str]:
    """Return the fragments of every encoding of these values. A short value is a single fragment."""
    fragments: set[str] = set()
    for form in {_normalize(form) for secret in secrets for form in _list_encodings(secret[:_LONGEST])}:
        if len(form) >= _SHORTEST:
            fragments.update(form[at : at + _FRAGMENT] for at in range(max(1, len(form) - _FRAGMENT + 1)))
    return frozenset(fragments)


def _list_encodings(secret: str) -> Iterator[str]:
    raw = secret.encode(errors="replace")
    encoded = base64.b64encode(raw).decode().rstrip("=")
    yield from (secret, quote(secret, safe=""), quote(secret), quote_plus(secret), json.dumps(secret)[1:-1])
    yield from (encoded, encoded.replace("+", "-").replace("/", "_"), raw.hex())


def _normalize(text: str) -> str:
    return "".join(_fold_case(char) for char in text if not _is_separator(char))


def _is_separator(char: str) -> bool:
    return char.isspace() or char in _SEPARATORS


def _fold_case(char: str) -> str:
    small = char.lower()
    return small if len(small) == 1 else char
