"""The last step of `secret set`: ask the requester for the value, and put it into the write, in memory only."""

import base64
from dataclasses import replace
from datetime import timedelta
from typing import Final

from bot.core.actions.proposal import Proposal
from bot.core.actions.resume_state import ResumeState
from bot.core.ledger import ActionRecord
from bot.core.plan import Plan
from bot.core.reply import SECRET_FORM, Button, Buttons, Reply, Style, Text, Tone

VALUE_ENTRY_TIMEOUT: Final = timedelta(minutes=30)


def needs_secret_value(record: ActionRecord) -> bool:
    """Tell whether a waiting action needs the value of a Secret before it runs."""
    try:
        return bool(ResumeState.from_json(record.resume_state).proposal.plan.secret_key)
    except ValueError:
        return False


def build_value_prompt(record: ActionRecord, proposal: Proposal) -> Reply:
    """Return the message with the button that opens the form, for the requester only."""
    requester_id = record.actor.id
    form_text = f"{record.summary} in {record.place}. The value passes through this chat service; I do not store it."
    enter_button = Button(
        "Enter value", f"confirm {record.id}", Style.PRIMARY, form_text, only=requester_id, form=SECRET_FORM
    )
    parts = (
        *proposal.parts,
        Text(f"Nothing has been written yet. Enter the value within {VALUE_ENTRY_TIMEOUT.seconds // 60} minutes."),
        Buttons((enter_button, Button("Cancel", f"cancel {record.id}", only=requester_id))),
    )
    return Reply(f"{record.summary}: waiting for the value", Tone.WAIT, parts, str(record.place))


def with_secret_value(plan: Plan, value: str) -> Plan:
    """Return the plan for the executor, with the value in the place of the placeholder. It must never be stored."""
    if not plan.secret_key:
        return plan
    first, *rest = plan.steps
    data = {plan.secret_key: base64.b64encode(value.encode(errors="replace")).decode()}
    return replace(plan, steps=(replace(first, body={**first.body, "data": data}), *rest))
