"""The button that shows an action's change with the API server's defaults, and what it shows."""

from collections.abc import Sequence

from bot.core.actions.replies import build_diffs
from bot.core.actions.resume_state import ResumeState
from bot.core.ledger import ActionRecord, AuditRecord
from bot.core.objects.defaults import has_hidden_defaults
from bot.core.objects.diff import parse_diffs
from bot.core.reply import Button, Buttons, Diff


def build_full_change_button(record: ActionRecord) -> tuple[Buttons, ...]:
    """Return the button for an action that has not ended; nothing if its diff is complete already."""
    try:
        proposal = ResumeState.from_json(record.resume_state).proposal
    except ValueError:
        return ()
    if not has_hidden_defaults(proposal.plan, proposal.preview):
        return ()
    return (Buttons((Button("Show defaults", f"approvals {record.id} --full"),)),)


def list_full_diffs(record: ActionRecord, entries: Sequence[AuditRecord]) -> tuple[Diff, ...]:
    """Return the complete diffs of an action. Once it has ended, only its audit `entries` have them."""
    try:
        return build_diffs(ResumeState.from_json(record.resume_state).proposal.preview)
    except ValueError:
        return parse_diffs(next((entry.diff for entry in reversed(entries) if entry.diff), ()))
