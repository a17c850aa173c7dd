"""Whether a value is a secret, given its name: references, placeholders, switches and paths are none."""

import re
from itertools import pairwise
from typing import Final

from bot.core.masking.names import NameClass, classify_name

_MAX_CHECKED_LENGTH: Final = 512  # characters of a value that are looked at
_SHORTEST_PIN: Final = 3
_SHORTEST_NUMERIC_TOKEN: Final = 6
_CHANGES: Final = 3  # between letters and digits, in a generated value

_DEFAULT: Final = re.compile(r"\$\{[A-Za-z_][\w.-]*:[-=]?(?P<default>[^?${}][^{}]*)\}")
_REFERENCE: Final = re.compile(
    r"\$\((?:[\w.-]+|[a-z<][\w-]* [^()]*)(?:\)|$)|\$\{\??[\w.-]+(?:[:#][^{}]*)?\}|\$?\{\{[^{}]*\}\}|^\{\{ .*"
    r"|[#%]\{[\w.'\"\[\]]+\}|%\(\w+\)s|%env\([\w:.-]+\)%|%[a-z_]+(?:\.[a-z_]+)+%|<%[= ].*|\$__\w+\{[^{}]*\}"
    r"|(?<![\w$])\${1,2}(?:[A-Z_][A-Z0-9_]*|[a-z_][a-z_.-]*|\d|[a-z]+[-_.:][\w.:-]+)(?![\w!#%*])"
    r"|^(?:%\w+%|@[\w.]+@|__\w+__|\{[A-Za-z_.]*\}|`[a-z]+ [^`]*`|\$[A-Za-z]+)$"
)
_AROUND_REFERENCE: Final = re.compile(
    r"[\w .:/@=,;&?\"'\\)}-]*"
)  # what may stand beside a reference, unlike `!`, `#` or `^`
_EXTERNAL_REFERENCE: Final = re.compile(
    r"(?:vault|env|file|secret|secretref|ssm|sm|classpath|arn|ref\+\w+):\S|![A-Za-z]+ |ENC[\[(]|projects/[^/]+/secrets/"
    r"|(?:os|process|var|local|self|this|config|settings|secrets|env|args)\.[A-Za-z_]"
    r"|[A-Za-z_][\w.]*(?:\(\)|[(\[]\s*[\"'][\w./ -]+(?:[\"']|$))|[A-Za-z_]+(?:\.\w+)+[(\[]"
)
_PLACEHOLDER: Final = re.compile(
    r"<[\w .:/|'-]*>|\[[A-Za-z _-]*\]|[*x.#_-]+|\*\*\*\d*\W*|[\[{(|>]|\{\}|%[sv]|\?"
    r"|(?:your|insert|replace|enter|put)(?:[ _-][a-z _-]*|[a-z]*(?:password|secret|token|key)(?:here)?)"
    r"|(?:change|replace|fill)[ _-]?(?:me|this)|[a-z _-]*[ _-]here|todo|tbd|placeholder|redacted",
    re.IGNORECASE,
)
_CONSTANT: Final = re.compile(
    r"true|false|yes|no|on|off|null|nil|none|~|undefined|unset|enabled?|disabled?|required|optional|auto|always|never"
    r"|-\d+|\d{1,3}\.\d{1,3}|(?:\d{1,5} ?(?:ms|s|m|h|d|w|(?:sec|second|min|minute|hour|day)s?))+",
    re.IGNORECASE,
)
_VARIABLE: Final = re.compile(r"[A-Z]+(?:_[A-Z]+)+")
_SECRET_WORD: Final = re.compile("PASSWORD|SECRET|TOKEN|KEY")
_URL: Final = re.compile(r"(?:jdbc:)?[a-z][a-z0-9+.-]*://\S*", re.IGNORECASE)
_PATH: Final = re.compile(r"(?:~|\.{1,2})?/[\w.@/-]*|[\w./-]+\.(?:json|pem|key|crt|txt|ya?ml|p12|jks)")
_OBJECT_NAME: Final = re.compile(r"[a-z0-9][a-z0-9./-]*")
_LOGIN: Final = re.compile(r"(?:\w+:|neo4j/)(?!\d{1,5}$|latest$|v?\d+\.)[^\s/:]{4,}")
_SENTENCE: Final = re.compile(r"[A-Za-z']+[,:]? [A-Za-z']+\b.*")
_UUID: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
_RUN: Final = re.compile(r"[A-Za-z0-9+]{10,}")
_PIECE: Final = re.compile(r"\d+|[A-Z]?[a-z]+|[A-Z]+(?![a-z])")


def is_secret(name: str, value: str) -> bool:
    """Return whether a setting's whole value is a secret. `contains_secret` also looks inside the value."""
    name_class = classify_name(name)
    if name_class is NameClass.NOTHING:
        return False
    value = value.strip()[:_MAX_CHECKED_LENGTH]
    if "\n" in value:  # a file is a secret as a whole only if its name leaves no doubt
        return name_class in (NameClass.TOKEN, NameClass.PASSWORD)
    if default := _DEFAULT.fullmatch(value):
        value = default["default"]
    if is_placeholder(value) or _CONSTANT.fullmatch(value) or _URL.fullmatch(value) or _is_path(value):
        return False
    match name_class:
        case NameClass.PASSWORD:
            return not value.isdecimal() or len(value) >= _SHORTEST_PIN
        case NameClass.TOKEN if value.isdecimal():
            return len(value) >= _SHORTEST_NUMERIC_TOKEN
        case NameClass.TOKEN:
            return not _SENTENCE.fullmatch(value) or looks_generated(value) or "secret" in name.lower()
        case NameClass.OBJECT:
            return not _OBJECT_NAME.fullmatch(value) or looks_generated(value, shortest=16)
        case _:
            login = name.lower().endswith("auth") and _LOGIN.fullmatch(value) is not None
            return login or (" " not in value.replace(", ", ",") and looks_generated(value))


def is_placeholder(value: str) -> bool:
    """Return whether a value is empty, or a reference or placeholder that stands for a secret."""
    if not value or _PLACEHOLDER.fullmatch(value) or _EXTERNAL_REFERENCE.match(value):
        return True
    if _VARIABLE.fullmatch(value) and _SECRET_WORD.search(value):
        return True
    rest, references = _REFERENCE.subn(" ", value)
    return (
        references > 0 and not looks_generated(rest) and (" " in value or _AROUND_REFERENCE.fullmatch(rest) is not None)
    )


def looks_generated(value: str, shortest: int = 10) -> bool:
    """Return whether a value has a part that is random characters rather than words."""
    if len(value) < shortest:
        return False
    return _UUID.search(value) is not None or any(map(_is_random, _RUN.findall(value[:_MAX_CHECKED_LENGTH])))


def _is_random(run: str) -> bool:
    pieces = _PIECE.findall(run)
    changes = sum(left.isdigit() != right.isdigit() for left, right in pairwise(pieces))
    words = sum(len(piece) for piece in pieces if len(piece) > _CHANGES and piece[1:].islower() and not _is_hex(piece))
    return (changes >= _CHANGES or len(pieces) * _CHANGES > len(run)) and words * 2 <= len(run)


def _is_hex(piece: str) -> bool:
    return not piece.strip("abcdef")


def _is_path(value: str) -> bool:
    """Tell a path from base64 that begins with a slash."""
    return _PATH.fullmatch(value) is not None and ("." in value or value.islower() or not looks_generated(value))
