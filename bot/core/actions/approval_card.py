"""The card of an action that waits: who, what, where, the change, who decides, until when; then what was decided."""

from dataclasses import replace

from bot.core.actions.full_change import offer_full_change
from bot.core.actions.work import Work
from bot.core.ledger import ActionRecord, State
from bot.core.masking import hidden
from bot.core.message import Message
from bot.core.people import Actor
from bot.core.policy.engine import Ask
from bot.core.reply import Button, Buttons, Diff, Mention, Note, Part, Reply, Style, Text, Tone, fields
from bot.core.text.calendar import format_time, zone_named
from bot.core.text.tokenizer import quote

_TONES = {
    State.DONE: Tone.GOOD,
    State.EXECUTING: Tone.PLAIN,
    State.CANCELLED: Tone.PLAIN,
    State.EXPIRED: Tone.PLAIN,
    State.FAILED: Tone.BAD,
    State.DENIED: Tone.BAD,
    State.REFUSED: Tone.BAD,
}


def asking(record: ActionRecord, ask: Ask | None = None, *more: Part) -> Reply:
    """Return the card that asks for approval. `ask` is the policy's decision; `more` appears above the buttons."""
    what = f"{record.summary} in {record.place}"
    mentions = [part for part in more if isinstance(part, Mention)]
    approvers = tuple(one.id for part in mentions for one in (*part.people, *part.members))
    buttons = Buttons(
        (
            Button("Approve", f"approve {record.id}", Style.PRIMARY, ask=f"Approve: {what}?", shown_to=approvers),
            Button("Deny", f"deny {record.id}", Style.DANGER, ask=f"Deny: {what}", form="reason", shown_to=approvers),
            Button("Cancel", f"cancel {record.id}", only=record.actor.id),
        )
    )
    parts: list[Part] = [_facts(record, open_still=True), *_change(record)]
    if ask is not None and ask.reason:
        parts.append(Text(ask.reason))
    parts += [*more, buttons, *offer_full_change(record)]
    return Reply(f"{record.summary} needs approval", Tone.WAIT, tuple(parts), str(record.place))


def already_asked(record: ActionRecord, by: Actor) -> Reply:
    """The card of an action that waits, for a person who requests the same change."""
    who = "You have" if record.actor.id == by.id else f"@{record.actor.name} has"
    return asking(record, None, Note(f"{who} requested this already. That request is still waiting."))


def confirming(record: ActionRecord, reason: str) -> Reply:
    """Return the card that asks the requester to confirm."""
    buttons = Buttons(
        (
            Button("Confirm", f"confirm {record.id}", Style.PRIMARY, only=record.actor.id),
            Button("Cancel", f"cancel {record.id}", only=record.actor.id),
        )
    )
    text = Text(reason or "Nothing has been written yet.")
    parts = (*_change(record), text, buttons, *offer_full_change(record))
    return Reply(record.summary, Tone.WAIT, parts, str(record.place))


def outcome(record: ActionRecord, became: str, state: State) -> Reply:
    """The card once there is nothing to decide any more: its buttons are gone, and it says what became of it."""
    facts = (_facts(record, open_still=False),) if record.approvers else ()
    return Reply(
        f"{record.summary}: {became}", _TONES.get(state, Tone.WARN), (*facts, *_change(record)), str(record.place)
    )


def on_card(record: ActionRecord, result: str, state: State, *cause: Part) -> tuple[Message, ...]:
    """Return the edit that updates an approval card with its change's state; () if there is no separate card.

    The card is in the channel, and the results of clicks go to its thread.
    """
    if not record.card or record.card == record.request:
        return ()
    parts = (_facts(record, open_still=False), *_change(record), *cause)
    shown = Reply(result, _TONES.get(state, Tone.WARN), parts, str(record.place))
    return (Message(record.card, record.channel, record.actor.id, shown),)


def wants_reason(record: ActionRecord, ask: Ask) -> Reply:
    """The reply to a request without the reason that its approvers want to read."""
    return Reply(
        f"{record.summary} needs the approval of {ask.approvers}, who want to know why.",
        Tone.WAIT,
        (
            Text(f"Add the reason: {record.line} --reason {quote('why')}"),
            Buttons((Button("Say why", record.line, form="reason", only=record.actor.id),)),
        ),
        str(record.place),
    )


def _facts(record: ActionRecord, *, open_still: bool) -> Part:
    until = format_time(record.expires, zone_named("UTC"), record.created) if record.expires and open_still else None
    waits = "Waits for" if open_still else "Waited for"
    return fields(
        (
            ("Asked by", f"@{record.actor.name}"),
            ("Reason", record.reason or None),
            ("Approved by", ", ".join(f"@{vote.actor.name}" for vote in record.votes) or None),
            (waits, record.approvers if open_still or not record.votes else None),
            ("Until", until),
        )
    )


def _change(record: ActionRecord) -> tuple[Part, ...]:
    """Return the change and its notes without the preface; nothing if the stored data cannot be read."""
    try:
        parts = replace(Work.read(record.work).offer, preface=()).parts
    except ValueError:
        return ()
    return tuple(_redact_diff(part) if isinstance(part, Diff) else part for part in parts)


def _redact_diff(diff: Diff) -> Diff:
    """Hide what the version that stored a change did not know to be a secret."""
    return replace(diff, lines=tuple((sign, hidden(line)) for sign, line in diff.lines))
