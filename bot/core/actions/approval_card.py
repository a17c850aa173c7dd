"""The card of an action that waits: who, what, where, the change, who decides, until when; then what was decided."""

from dataclasses import replace

from bot.core.actions.full_change import build_full_change_button
from bot.core.actions.resume_state import ResumeState
from bot.core.ledger import ActionRecord, ActionState
from bot.core.masking import redact
from bot.core.outbox import Message
from bot.core.people import Actor
from bot.core.policy.engine import NeedsApproval
from bot.core.reply import Button, Buttons, Diff, Mention, Note, Part, Reply, Style, Text, Tone, fields
from bot.core.text.calendar import format_time, parse_zone
from bot.core.text.tokenizer import quote

_TONES = {
    ActionState.DONE: Tone.GOOD,
    ActionState.EXECUTING: Tone.PLAIN,
    ActionState.CANCELLED: Tone.PLAIN,
    ActionState.EXPIRED: Tone.PLAIN,
    ActionState.FAILED: Tone.BAD,
    ActionState.DENIED: Tone.BAD,
    ActionState.REFUSED: Tone.BAD,
}


def build_approval_card(record: ActionRecord, requirement: NeedsApproval | None = None, *extra_parts: Part) -> Reply:
    """Return the card that asks for approval.

    `requirement` is the policy's decision; `extra_parts` appears above the buttons.
    """
    subject = f"{record.summary} in {record.place}"
    mentions = [part for part in extra_parts if isinstance(part, Mention)]
    approvers = tuple(actor.id for part in mentions for actor in (*part.people, *part.members))
    if requirement is not None and not set(requirement.people) <= {*approvers, record.actor.id}:
        approvers = ()  # not all of them are known by name, so all see the buttons
    elif requirement is not None and approvers:
        approvers += requirement.accounts
    buttons = Buttons(
        (
            Button("Approve", f"approve {record.id}", Style.PRIMARY, ask=f"Approve: {subject}?", shown_to=approvers),
            Button(
                "Deny", f"deny {record.id}", Style.DANGER, ask=f"Deny: {subject}", form="reason", shown_to=approvers
            ),
            Button("Cancel", f"cancel {record.id}", only=record.actor.id),
        )
    )
    parts: list[Part] = [_build_fields(record, is_open=True), *_read_change_parts(record)]
    if requirement is not None and requirement.reason:
        parts.append(Text(requirement.reason))
    parts += [*extra_parts, buttons, *build_full_change_button(record)]
    return Reply(f"{record.summary} needs approval", Tone.WAIT, tuple(parts), str(record.place))


def build_duplicate_card(record: ActionRecord, requester: Actor) -> Reply:
    """The card of an action that waits, for a person who requests the same change."""
    subject_phrase = "You have" if record.actor.id == requester.id else f"@{record.actor.name} has"
    return build_approval_card(
        record, None, Note(f"{subject_phrase} requested this already. That request is still waiting.")
    )


def build_confirmation_card(record: ActionRecord, reason: str) -> Reply:
    """Return the card that asks the requester to confirm."""
    buttons = Buttons(
        (
            Button("Confirm", f"confirm {record.id}", Style.PRIMARY, only=record.actor.id),
            Button("Cancel", f"cancel {record.id}", only=record.actor.id),
        )
    )
    text = Text(reason or "Nothing has been written yet.")
    parts = (*_read_change_parts(record), text, buttons, *build_full_change_button(record))
    return Reply(record.summary, Tone.WAIT, parts, str(record.place))


def build_outcome_card(record: ActionRecord, outcome: str, state: ActionState) -> Reply:
    """The card once there is nothing to decide any more: its buttons are gone, and it says what became of it."""
    field_parts = (_build_fields(record, is_open=False),) if record.approvers else ()
    return Reply(
        f"{record.summary}: {outcome}",
        _TONES.get(state, Tone.WARN),
        (*field_parts, *_read_change_parts(record)),
        str(record.place),
    )


def build_card_edit(record: ActionRecord, result: str, state: ActionState, *cause: Part) -> tuple[Message, ...]:
    """Return the edit that updates an approval card with its change's state; () if there is no separate card.

    The card is in the channel, and the results of clicks go to its thread.
    """
    if not record.card or record.card == record.request:
        return ()
    parts = (_build_fields(record, is_open=False), *_read_change_parts(record), *cause)
    reply = Reply(result, _TONES.get(state, Tone.WARN), parts, str(record.place))
    return (Message(record.card, record.channel, record.actor.id, reply),)


def build_reason_prompt(record: ActionRecord, requirement: NeedsApproval) -> Reply:
    """The reply to a request without the reason that its approvers want to read."""
    return Reply(
        f"{record.summary} needs the approval of {requirement.approvers}, who want to know why.",
        Tone.WAIT,
        (
            Text(f"Add the reason: {record.line} --reason {quote('why')}"),
            Buttons((Button("Say why", record.line, form="reason", only=record.actor.id),)),
        ),
        str(record.place),
    )


def _build_fields(record: ActionRecord, *, is_open: bool) -> Part:
    until = format_time(record.expires, parse_zone("UTC"), record.created) if record.expires and is_open else None
    wait_label = "Waits for" if is_open else "Waited for"
    return fields(
        (
            ("Asked by", f"@{record.actor.name}"),
            ("Reason", record.reason or None),
            ("Approved by", ", ".join(f"@{vote.actor.name}" for vote in record.votes) or None),
            (wait_label, record.approvers if is_open or not record.votes else None),
            ("Until", until),
        )
    )


def _read_change_parts(record: ActionRecord) -> tuple[Part, ...]:
    """Return the change and its notes without the preface; nothing if the stored data cannot be read."""
    try:
        parts = replace(ResumeState.from_json(record.resume_state).proposal, preface=()).parts
    except ValueError:
        return ()
    return tuple(_redact_diff(part) if isinstance(part, Diff) else part for part in parts)


def _redact_diff(diff: Diff) -> Diff:
    """Hide what the version that stored a change did not know to be a secret."""
    return replace(diff, lines=tuple((sign, redact(line)) for sign, line in diff.lines))
