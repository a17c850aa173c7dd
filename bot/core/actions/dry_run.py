"""The reply to `--dry-run`: the preview of a change, what it would wait for, and a button that makes it."""

from bot.core.actions.action_request import ActionRequest
from bot.core.actions.proposal import Proposal
from bot.core.errors import Refused
from bot.core.policy.engine import Allow, Confirm, NeedsApproval
from bot.core.reply import Button, Buttons, Note, Part, Reply, Style, Tone


def describe_dry_run(
    request: ActionRequest, proposal: Proposal, decision: Allow | Confirm | NeedsApproval, blocked: Refused | None
) -> Reply:
    """Return the reply to a dry run. `blocked` is the refusal by locks and freezes that the change would get now."""
    parts: list[Part] = list(proposal.describe(proposal.preview))  # with the defaults, as `kubectl diff` shows them
    if isinstance(decision, NeedsApproval):
        parts.append(Note(f"This change needs the approval of {decision.approvers}."))
    if blocked:
        parts.append(Note(blocked.message, Tone.WARN))
    else:
        run = Button("Run it", request.drop_dry_run().line, Style.PRIMARY, only=request.context.actor.id)
        parts.append(Buttons((run,)))
    headline = f"Dry run: {proposal.plan.summary}. Nothing was changed."
    return Reply(headline, Tone.PLAIN, tuple(parts), str(request.context.place))
