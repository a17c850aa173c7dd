"""Redact the secrets in JSON values and command lines, and collect them."""

import base64
import binascii
import json
import re
from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise
from typing import Final

from bot.core.json_values import Json, JsonValue
from bot.core.masking.forms import find_secret_patterns
from bot.core.masking.names import NameClass, classify_name
from bot.core.masking.text import MASK, lower_ascii, redact_and_collect
from bot.core.masking.values import is_secret

# Copies of the whole object as it was applied, Secret values included.
_COPIES: Final = re.compile(r"last-applied|last-handled|objectset\.rio\.cattle\.io/applied")
# A password such as `postgres` is redacted in its field only: removing it from all text would garble messages.
_WORD: Final = re.compile(r"[a-z]{0,10}|.{0,4}|\*+", re.DOTALL)


def redact_command(words: Sequence[str]) -> str:
    """A command line in one line, with `--password=x` and `--password x` hidden."""
    return " ".join(_redact_words(words, set()))


def redact_json(value: JsonValue) -> JsonValue:
    """A JSON value with everything hidden that looks like a secret, and without copies of applied objects."""
    return _redact_json(value, set())


def redact_object(value: Json) -> dict[str, JsonValue]:
    """Redact an object, including pairs such as `{name: DB_PASSWORD, value: …}` and all of `stringData`."""
    return _redact_object(value, set())


def has_secrets(value: JsonValue) -> bool:
    """Whether `redact_json` would hide anything of a value."""
    return json.dumps(redact_json(value)) != json.dumps(value, default=list)


def collect_secrets(*objects: JsonValue) -> frozenset[str]:
    """Return the values that `redact_json` hides in these objects, and those of Secrets, except for ordinary words."""
    secrets: set[str] = set()
    for value in objects:
        if isinstance(value, Mapping) and isinstance(metadata := value.get("metadata"), Mapping):
            # managedFields are half of an object, and hold only the names of fields.
            _redact_json({**value, "metadata": {**metadata, "managedFields": None}}, secrets)
        else:
            _redact_json(value, secrets)
    return frozenset(stripped for secret in secrets if not _WORD.fullmatch(stripped := secret.strip()))


def is_object_copy(annotation: str) -> bool:
    """Whether an annotation holds a copy of the whole object."""
    return _COPIES.search(annotation) is not None


def _redact_json(value: JsonValue, secrets: set[str]) -> JsonValue:
    if isinstance(value, str):
        return redact_and_collect(value, secrets)
    if isinstance(value, Mapping):
        return _redact_object(value, secrets)
    if isinstance(value, Sequence):
        if value and all(isinstance(item, str) for item in value):
            return _redact_words([str(item) for item in value], secrets)
        return [_redact_json(item, secrets) for item in value]
    return value


def _redact_object(value: Json, secrets: set[str]) -> dict[str, JsonValue]:
    name = value.get("name")
    of_secret = value.get("kind") == "Secret"
    return {
        key: _redact_item(name if key == "value" and isinstance(name, str) else key, item, secrets, of_secret=of_secret)
        for key, item in value.items()
        if not is_object_copy(key)
    }


def _redact_item(key: str, item: JsonValue, secrets: set[str], *, of_secret: bool) -> JsonValue:
    if isinstance(item, str | int) and is_secret(key, str(item)):
        return _mask_value(item, secrets)
    if (key == "stringData" or (of_secret and key == "data")) and isinstance(item, Mapping):
        return {
            name: _mask_value(_decode_base64(each) if key == "data" else each, secrets) for name, each in item.items()
        }
    if isinstance(item, Mapping) and isinstance(inner := item.get("value"), str) and is_secret(key, inner):
        return _redact_json({**item, "value": _mask_value(inner, secrets)}, secrets)
    if isinstance(item, list | tuple) and classify_name(key) is not NameClass.NOTHING:
        item = [
            _mask_value(entry, secrets) if isinstance(entry, str) and is_secret(key, entry) else entry for entry in item
        ]
    return _redact_json(item, secrets)


def _mask_value(value: JsonValue, secrets: set[str]) -> str:
    if isinstance(value, str):
        secrets.add(value)
    return MASK


def _decode_base64(value: JsonValue) -> JsonValue:
    """Decode a Secret's value. Binary data stays in base64."""
    try:
        return base64.b64decode(str(value), validate=True).decode()
    except (binascii.Error, UnicodeDecodeError):
        return value


def _redact_words(words: Sequence[str], secrets: set[str]) -> list[str]:
    """Redact the words of a command line, including the whole word after a flag such as `--password`."""
    redacted = [_redact_word(before, word, secrets) for before, word in pairwise(("", *words))]
    line = " ".join(redacted)  # `redis-cli`, `-a`, `…` are three words
    starts = sorted(start for start, _ in find_secret_patterns(line, lower_ascii(line)))
    for index, end in enumerate(accumulate(len(word) + 1 for word in tuple(redacted))):
        while starts and starts[0] < end:
            starts.pop(0)
            redacted[index] = _mask_value(words[index], secrets)
    return redacted


def _redact_word(before: str, word: str, secrets: set[str]) -> str:
    if before.startswith("-") and "=" not in before and not word.startswith("--") and is_secret(before, word):
        return _mask_value(word, secrets)
    flag, _, value = word.partition("=")
    if flag.startswith("-") and " " not in flag and is_secret(flag, value):
        return f"{flag}={_mask_value(value, secrets)}"
    return redact_and_collect(word, secrets)
