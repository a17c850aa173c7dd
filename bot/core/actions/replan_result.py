"""The result of planning an action again before it runs: it is ready, or it ends."""

from dataclasses import dataclass

from bot.core.actions.action_request import ActionRequest
from bot.core.actions.approvals import count_missing_votes, find_place_without_break_glass
from bot.core.actions.proposal import Proposal
from bot.core.ledger import ActionRecord, ActionState
from bot.core.policy.engine import Deny, NeedsApproval, Policy, PolicyDecision
from bot.core.reply import Part, Text


@dataclass(frozen=True, slots=True)
class ReplanReady:
    """Planned again, and the plan still equals what was shown."""

    request: ActionRequest
    proposal: Proposal


@dataclass(frozen=True, slots=True)
class ReplanClosed:
    """The action can no longer run as previewed: its final state, the reason, and details to show."""

    state: ActionState
    reason: str
    parts: tuple[Part, ...] = ()


def build_policy_refusal(record: ActionRecord, reason: str, hint: str) -> ReplanClosed:
    return ReplanClosed(
        ActionState.REFUSED, f"this is no longer permitted to @{record.actor.name}. {reason}", (Text(hint),)
    )


def find_confirmation_refusal(record: ActionRecord, decision: PolicyDecision, policy: Policy) -> ReplanClosed | None:
    """Return why the requester may no longer start a waiting action; None if they may.

    An action that waits for the value of a Secret may have approvals or break-glass behind it. They must still count.
    """
    if record.break_glass and (place := find_place_without_break_glass(record, policy)):
        return build_policy_refusal(
            record, f"You may not use break-glass in {place}.", "Run it without `--break-glass`."
        )
    match decision:
        case Deny(reason, hint, unmet) if not (unmet and record.break_glass):
            return build_policy_refusal(record, reason, hint)
        case NeedsApproval(approvers) if count_missing_votes(record, decision, policy) and not record.break_glass:
            return ReplanClosed(ActionState.REFUSED, f"your confirmation is no longer enough: it needs {approvers} now")
        case _:
            return None
