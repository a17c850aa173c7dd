"""Slack's encoding of typed text: `&lt;`, links and mentions. Every line that is parsed is in this encoding."""

import re
from typing import Final

_ENTITY: Final = re.compile(r"<(?P<target>[@#!][^<>|\s]+|[a-z][a-z0-9+.-]*:[^<>|]+)(?:\|(?P<label>[^<>]*))?>", re.I)
_ESCAPED: Final = re.compile(r"&(lt|gt|amp);")
_UNESCAPED: Final = {"lt": "<", "gt": ">", "amp": "&"}

MARK_START: Final = re.compile(r"&(?=(?:lt|gt|amp);)|<(?=[@#!]|[a-z][a-z0-9+.-]*:)", re.I)
"""The first character of anything that `decode_text` may replace."""


def decode_text(text: str, mention_mark: str = "") -> str:
    """Return the text as it was typed. A person or a channel becomes its id, after `mention_mark`."""
    unlinked = _ENTITY.sub(lambda match: _decode_entity(match["target"], match["label"] or "", mention_mark), text)
    return _ESCAPED.sub(lambda match: _UNESCAPED[match[1]], unlinked)


def encode_text(text: str) -> str:
    """Encode text that did not come through Slack, so that `decode_text` returns it unchanged."""
    return MARK_START.sub(lambda match: "&amp;" if match[0] == "&" else "&lt;", text)


def _decode_entity(target: str, label: str, mention_mark: str) -> str:
    if target[0] in "@#":
        return mention_mark + target
    if target[0] == "!":
        return label or f"@{target[1:]}"
    # Slack adds the scheme to `example.com`, and shortens the label of a long address.
    scheme, _, address = target.partition(":")
    typed = label.lower() == address.removeprefix("//").lower() or scheme == "tel"
    return label if label and typed else target
