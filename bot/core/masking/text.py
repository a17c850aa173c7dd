"""Find and redact the secrets in a text: a file, a log, a message or the value of a setting."""

import string
from collections.abc import Iterator
from typing import Final

from bot.core.masking.forms import TextSpan, find_secret_patterns
from bot.core.masking.settings import find_settings
from bot.core.masking.values import is_secret

MASK: Final = "***"

_SHORTEST: Final = 5  # `pw=ab`
_LOWER: Final = str.maketrans(string.ascii_uppercase, string.ascii_lowercase)


def redact(text: str) -> str:
    """Redact the secrets in a text: `password=…`, credentials in URLs, tokens, private keys."""
    return redact_and_collect(text, set())


def redact_value(name: str, value: str) -> str:
    """Redact a setting's value: all of it if it is a secret, else the secrets in it."""
    return MASK if is_secret(name, value) else redact(value)


def contains_secret(name: str, value: str) -> bool:
    """Return whether a setting's value is a secret or has one in it."""
    return redact_value(name, value) != value


def find_secret_spans(text: str) -> Iterator[TextSpan]:
    """Yield where the secrets of a text are, in order and without overlaps."""
    if len(text) < _SHORTEST:
        return
    lowered = lower_ascii(text)
    spans = sorted((*find_secret_patterns(text, lowered), *find_settings(text, lowered)))
    if not spans:
        return
    start, end = spans[0]
    for next_start, next_end in spans:
        if next_start > end:
            yield start, end
            start = next_start
        end = max(end, next_end)
    yield start, end


def redact_and_collect(text: str, secrets: set[str]) -> str:
    """Redact the secrets in a text, and add them to `secrets`."""
    pieces, done = [], 0
    for start, end in find_secret_spans(text):
        secrets.add(text[start:end].rstrip(",; ").strip("\"'\\"))
        pieces += [text[done:start], MASK]
        done = end
    return "".join(pieces) + text[done:]


def lower_ascii(text: str) -> str:
    """Return a text in lower case with every character at its position, which `lower` does not promise."""
    lowered = text.lower()
    return lowered if len(lowered) == len(text) else text.translate(_LOWER)
