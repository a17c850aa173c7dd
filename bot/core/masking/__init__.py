"""The one judge of what is a secret: for refusing input, for redacting what is shown or stored, and for `check`.

`names` and `values` judge one setting. `text` finds secrets in any text, by their `forms` and as `settings`; `objects`
in JSON values; `lines` in typed lines. `known_secrets` removes values that are known already from a text that repeats
them. docs/secrets.md has the rules for people.
"""

from bot.core.masking.known_secrets import remove_secrets
from bot.core.masking.lines import redact_line
from bot.core.masking.names import is_secret_name
from bot.core.masking.objects import (
    collect_secrets,
    has_secrets,
    is_object_copy,
    redact_command,
    redact_json,
    redact_object,
)
from bot.core.masking.text import MASK, contains_secret, find_secret_spans, redact, redact_value
from bot.core.masking.values import is_secret

__all__ = [
    "MASK",
    "collect_secrets",
    "contains_secret",
    "find_secret_spans",
    "has_secrets",
    "is_object_copy",
    "is_secret",
    "is_secret_name",
    "redact",
    "redact_command",
    "redact_json",
    "redact_line",
    "redact_object",
    "redact_value",
    "remove_secrets",
]
