"""Redact the secrets in a line as it was typed, with its quotes and Slack's marks."""

from typing import Final

from bot.core.errors import UsageError
from bot.core.masking.text import MASK, redact, redact_value
from bot.core.text.tokenizer import Token, normalize_text, quote, tokenize

_PLACE_WORDS: Final = frozenset({"in", "on", "to"})


def redact_line(line: str) -> str:
    """Return a typed line with its secrets redacted; the very same text if it has none."""
    try:
        tokens = tokenize(line)
    except UsageError:
        return _cut_at_secret(line)
    redacted: list[str] = []
    has_secret = after_secret = False
    for token in tokens:
        text = _redact_word(token)
        if text != token.text:
            has_secret = after_secret = True
            name, equals, _ = token.text.partition("=")
            redacted.append(f"{name}={MASK}" if equals and text.startswith(f"{name}=") and " " not in name else MASK)
        elif not after_secret or token.is_value or text.startswith("-") or text in _PLACE_WORDS:
            after_secret = False  # other words after a secret may be the rest of it, typed without quotes
            redacted.append(quote(text) if token.quoted else text)
    # Some secrets take two words: `--password x`. A value in quotes or after `=` was judged already.
    if has_secret:
        return redact(" ".join(redacted))
    blanked = " ".join(_blank_value(token) for token in tokens)
    return line if redact(blanked) == blanked else _cut_at_secret(blanked)


def _redact_word(token: Token) -> str:
    name, equals, value = token.text.partition("=")
    if equals and not any(mark in name for mark in " ?@"):
        return f"{redact(name)}={redact_value(name, value)}"
    return redact(token.text)


def _blank_value(token: Token) -> str:
    name, equals, _ = token.text.partition("=")
    return f"{name}=''" if equals and name and not name.endswith(("=", " ")) else token.text


def _cut_at_secret(line: str) -> str:
    """Return a line whose words are not clear up to its first secret, or all of it if it has none."""
    text = normalize_text(line)
    redacted = redact(text)
    return line if redacted == text else redacted[: redacted.index(MASK) + len(MASK)]
