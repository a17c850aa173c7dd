"""Actions as they are shown, also where an earlier version let a secret in."""

from dataclasses import replace

from bot.core.ledger import ActionRecord
from bot.core.masking import collect_secrets, redact, redact_line, remove_secrets


def redact_action(action: ActionRecord) -> ActionRecord:
    """Return an action without the secrets in its words. It is for showing: its line can no longer be planned."""
    line, summary, result = action.line, action.summary, action.result
    if redact(line) != line and (redacted_line := redact_line(line)) != line:
        secrets = collect_secrets(line)  # a summary cuts long values, which can take away what gives them away
        line, summary, result = redact(redacted_line), remove_secrets(summary, secrets), remove_secrets(result, secrets)
    return replace(action, line=line, summary=redact(summary), result=redact(result))
