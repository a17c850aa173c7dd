"""Check the stored records: no write happened without its approval, and each button press was answered.

Kept beside `rigs.replicas.records`, which compares what holds for every action.
"""

from collections import Counter
from collections.abc import Iterator

from rigs.replicas.approvers import APPROVERS, QUORUM, Approvers
from rigs.replicas.records import Records

from bot.core.ledger import ActionRecord, ActionState


def find_unapproved(approvers: Approvers, records: Records) -> list[str]:
    """Whatever ran without its quorum, after its time, or was decided otherwise than those who pressed were told."""
    return [
        line
        for action in records.actions
        for line in (*_check_approval(approvers, records, action), *_check_decision_reply(approvers, records, action))
    ]


def summarize(records: Records) -> str:
    """How many requests were answered, and how many actions came to which ending."""
    states = Counter(action.state.value for action in records.actions)
    votes = sum(len(action.votes) for action in records.actions)
    state_counts = ", ".join(f"{count} {state}" for state, count in sorted(states.items()))
    return f"{len(records.inbox)} requests, {votes} votes, {len(records.actions)} actions: {state_counts}"


def _check_approval(approvers: Approvers, records: Records, action: ActionRecord) -> Iterator[str]:
    audit_records = [entry.record for entry in records.entries if entry.record.action == action.id]
    started = next((at for at, record in enumerate(audit_records) if record.kind == "STARTED"), None)
    if started is None:
        return
    label = f"{action.id} ({action.line}, by {action.actor.name})"
    if action.card in approvers.lapsed:
        yield f"{label} began after its time was over"
    if action.break_glass:
        if action.actor.id != "alice":
            yield f"{label} used break-glass"
        return
    eligible = {approver for approver in APPROVERS if approver != action.actor.id}
    needs = max((QUORUM.get(name, 0) for name in action.names), default=0)
    votes = [vote.actor.id for vote in action.votes]
    before = [record.actor.id for record in audit_records[:started] if record.kind == "APPROVED"]
    if len(set(votes) & eligible) < needs or set(votes) - eligible or len(set(votes)) < len(votes):
        yield f"{label} began with the votes of {votes}, and needs {needs}"
    if before != votes:
        yield f"{label} began after the audit had the votes of {before}, and the ledger those of {votes}"
    if action.card and not needs:
        press = approvers.presses.get(action.request)
        if press is None or (press.label, press.by) != ("Confirm", action.actor.id):
            yield f"{label} began by {press}"


def _check_decision_reply(approvers: Approvers, records: Records, action: ActionRecord) -> Iterator[str]:
    """Where an approver said no, one of those who pressed reads that it is so."""
    label = {ActionState.DENIED: "Deny", ActionState.CANCELLED: "Cancel"}.get(action.state)
    if label is None:
        return
    answers = [
        records.messages[key][0].reply.headline
        for key, press in approvers.presses.items()
        if (press.card, press.label) == (action.card, label)
    ]
    prefixes = (f"{action.state.value.capitalize()}: ", f"{action.summary}: this is {action.state.value} already")
    if not any(answer.startswith(prefixes) for answer in answers):
        yield f"{action.id} ({action.line}) is {action.state}, and who pressed {label} reads {answers}"
