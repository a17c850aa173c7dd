"""Redact the secrets in JSON values and command lines, and collect them."""

import base64
import binascii
import json
import re
from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise
from typing import Final

from bot.core.json_values import Json, JsonValue
from bot.core.masking.forms import find_forms
from bot.core.masking.names import Promise, judge_name
from bot.core.masking.text import MASK, lower_ascii, redact_text
from bot.core.masking.values import is_secret

# Copies of the whole object as it was applied, Secret values included.
_COPIES: Final = re.compile(r"last-applied|last-handled|objectset\.rio\.cattle\.io/applied")
# A password such as `postgres` is redacted in its field only: removing it from all text would garble messages.
_WORD: Final = re.compile(r"[a-z]{0,10}|.{0,4}|\*+", re.DOTALL)


def hidden_words(words: Sequence[str]) -> str:
    """A command line in one line, with `--password=x` and `--password x` hidden."""
    return " ".join(_hidden_words(words, set()))


def masked(value: JsonValue) -> JsonValue:
    """A JSON value with everything hidden that looks like a secret, and without copies of applied objects."""
    return _masked(value, set())


def masked_object(value: Json) -> dict[str, JsonValue]:
    """Redact an object, including pairs such as `{name: DB_PASSWORD, value: …}` and all of `stringData`."""
    return _masked_object(value, set())


def discloses(value: JsonValue) -> bool:
    """Whether `masked` would hide anything of a value."""
    return json.dumps(masked(value)) != json.dumps(value, default=list)


def secrets_in(*objects: JsonValue) -> frozenset[str]:
    """Return the values that `masked` hides in these objects, and those of Secrets, except for ordinary words."""
    found: set[str] = set()
    for value in objects:
        if isinstance(value, Mapping) and isinstance(metadata := value.get("metadata"), Mapping):
            # managedFields are half of an object, and hold only the names of fields.
            _masked({**value, "metadata": {**metadata, "managedFields": None}}, found)
        else:
            _masked(value, found)
    return frozenset(one for secret in found if not _WORD.fullmatch(one := secret.strip()))


def copies(annotation: str) -> bool:
    """Whether an annotation holds a copy of the whole object."""
    return _COPIES.search(annotation) is not None


def _masked(value: JsonValue, found: set[str]) -> JsonValue:
    if isinstance(value, str):
        return redact_text(value, found)
    if isinstance(value, Mapping):
        return _masked_object(value, found)
    if isinstance(value, Sequence):
        if value and all(isinstance(item, str) for item in value):
            return _hidden_words([str(item) for item in value], found)
        return [_masked(item, found) for item in value]
    return value


def _masked_object(value: Json, found: set[str]) -> dict[str, JsonValue]:
    name = value.get("name")
    of_secret = value.get("kind") == "Secret"
    return {
        key: _masked_item(name if key == "value" and isinstance(name, str) else key, item, found, of_secret=of_secret)
        for key, item in value.items()
        if not copies(key)
    }


def _masked_item(key: str, item: JsonValue, found: set[str], *, of_secret: bool) -> JsonValue:
    if isinstance(item, str | int) and is_secret(key, str(item)):
        return _hide(item, found)
    if (key == "stringData" or (of_secret and key == "data")) and isinstance(item, Mapping):
        return {name: _hide(_decoded(each) if key == "data" else each, found) for name, each in item.items()}
    if isinstance(item, Mapping) and isinstance(inner := item.get("value"), str) and is_secret(key, inner):
        return _masked({**item, "value": _hide(inner, found)}, found)
    if isinstance(item, list | tuple) and judge_name(key) is not Promise.NOTHING:
        item = [_hide(entry, found) if isinstance(entry, str) and is_secret(key, entry) else entry for entry in item]
    return _masked(item, found)


def _hide(value: JsonValue, found: set[str]) -> str:
    if isinstance(value, str):
        found.add(value)
    return MASK


def _decoded(value: JsonValue) -> JsonValue:
    """Decode a Secret's value. Binary data stays in base64."""
    try:
        return base64.b64decode(str(value), validate=True).decode()
    except (binascii.Error, UnicodeDecodeError):
        return value


def _hidden_words(words: Sequence[str], found: set[str]) -> list[str]:
    """Redact the words of a command line, including the whole word after a flag such as `--password`."""
    shown = [_redact_word(before, word, found) for before, word in pairwise(("", *words))]
    line = " ".join(shown)  # `redis-cli`, `-a`, `…` are three words
    starts = sorted(start for start, _ in find_forms(line, lower_ascii(line)))
    for index, end in enumerate(accumulate(len(word) + 1 for word in tuple(shown))):
        while starts and starts[0] < end:
            starts.pop(0)
            shown[index] = _hide(words[index], found)
    return shown


def _redact_word(before: str, word: str, found: set[str]) -> str:
    if before.startswith("-") and "=" not in before and not word.startswith("--") and is_secret(before, word):
        return _hide(word, found)
    flag, _, value = word.partition("=")
    if flag.startswith("-") and " " not in flag and is_secret(flag, value):
        return f"{flag}={_hide(value, found)}"
    return redact_text(word, found)
