"""The one judge of what is a secret: for refusing input, for redacting what is shown or stored, and for `check`.

`names` and `values` judge one setting. `text` finds secrets in any text, by their `forms` and as `settings`; `objects`
in JSON values; `lines` in typed lines. `known` removes values that are known already from a text that repeats them.
docs/secrets.md has the rules for people.
"""

from bot.core.masking.known import without
from bot.core.masking.lines import redact_line
from bot.core.masking.names import secretive
from bot.core.masking.objects import copies, discloses, hidden_words, masked, masked_object, secrets_in
from bot.core.masking.text import MASK, hidden, hidden_value, holds_secret, secret_parts
from bot.core.masking.values import is_secret

__all__ = [
    "MASK",
    "copies",
    "discloses",
    "hidden",
    "hidden_value",
    "hidden_words",
    "holds_secret",
    "is_secret",
    "masked",
    "masked_object",
    "redact_line",
    "secret_parts",
    "secretive",
    "secrets_in",
    "without",
]
