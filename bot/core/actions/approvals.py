"""Who has agreed to an action that waits, and whether that is enough: the pure part of an approval.

People are compared across their accounts (`Policy.same_person`), so nobody can approve their own request or vote twice.
The current policy applies, not the one at the time of the request.
"""

from dataclasses import replace
from datetime import datetime

from bot.core.actions.action_request import ActionRequest
from bot.core.command import Action
from bot.core.errors import Forbidden, Judge, Stale
from bot.core.ledger import ActionRecord, Record, State, Vote
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Ask, Policy, PolicyDecision
from bot.core.policy.rules import Consent, widen_place
from bot.core.policy.usual_effects import find_needed
from bot.core.reply import Mention
from bot.core.text.suggest import listed


def judged(record: ActionRecord, command: Action, policy: Policy) -> PolicyDecision:
    """Return what the policy says now to an action as it was shown."""
    return policy.decide(
        record.actor,
        command,
        record.place,
        record.risk,
        names=record.names,
        restores=record.restores,
        makes=record.makes,
        effects=record.effects,
    )


def check_scope(call: ActionRequest, policy: Policy, makes: str = "") -> None:
    """Raise Forbidden, before the cluster is asked, unless the requester has a grant for all of the place.

    With `makes`, the grant is that of the command whose change the plan makes.
    """
    place = call.context.place
    if denial := policy.check_grant(call.context.actor, find_needed(call.action, makes), widen_place(place)):
        raise Forbidden(denial.reason, judge=Judge.POLICY, hint=denial.way_out, at=(place.cluster, place.namespace))


def closed_to_break_glass(record: ActionRecord, policy: Policy) -> Place | None:
    """Return a place of the action where its requester may not use break-glass; None if they may in all."""
    places = (record.place, *(effect.place for effect in record.effects))
    return next((place for place in places if not policy.may_break_glass(record.actor, place)), None)


def add_vote(record: ActionRecord, by: Actor, ask: Ask, policy: Policy, at: datetime) -> ActionRecord:
    """The action with one more vote.

    Raises Stale where it is decided already or this person agreed before, Forbidden where they may not.
    """
    still_pending(record)
    may_approve(record, by, ask, policy)
    if any(policy.same_person(vote.actor.id, by.id) for vote in record.votes):
        left = missing(record, ask, policy)
        raise Stale("You approved this already.", hint=f"It still needs {left} more." if left else "")
    return replace(record, votes=(*record.votes, Vote(by, at)))


def may_approve(record: ActionRecord, by: Actor, ask: Ask, policy: Policy) -> None:
    """Raises Forbidden where this person may not agree to this action."""
    if policy.same_person(by.id, record.actor.id):
        raise Forbidden(
            "You requested this, so another person has to approve it.", judge=Judge.POLICY, hint=f"Ask {ask.approvers}."
        )
    if not any(_counts(by, consent, record, policy) for consent in ask.consents):
        raise Forbidden(
            "You are not among those who may approve this.", judge=Judge.POLICY, hint=f"Ask {ask.approvers}."
        )


def may_review(record: ActionRecord, by: Actor, command: Action, policy: Policy) -> None:
    """Raise Forbidden if this person may not review a break-glass change.

    The approvers may; if there are none, other people who may run the same command.
    """
    ask = judged(replace(record, restores=False), command, policy)
    people = ask.people if isinstance(ask, Ask) else [one.id for one, _ in policy.holders(command, record.place)]
    if by.id not in people or policy.same_person(by.id, record.actor.id):
        names = [
            f"@{one.name}"
            for one in map(policy.find, people)
            if one and not policy.same_person(one.id, record.actor.id)
        ]
        hint = f"Ask {listed(names, 'or')}." if names else ""
        raise Forbidden("Another person has to review this.", judge=Judge.POLICY, hint=hint)


def approver_mention(ask: Ask, requester: Actor, policy: Policy, text: str = "please decide.") -> Mention:
    """Return the approvers to notify, as user groups where the policy names those.

    Each appears once, and the requester is left out.
    """
    found = (policy.find(one) for one in ask.people if not policy.same_person(one, requester.id))
    told = [Actor(person.id, person.name) for person in found if person is not None]
    groups = {group.name: group for group in policy.user_groups if group.name in ask.groups}
    members = {one for group in groups.values() for one in group.members}
    return Mention(
        people=tuple(one for one in told if one.id not in members),
        groups=tuple(groups[name].id if name in groups else name for name in ask.groups),
        text=text,
        members=tuple(one for one in told if one.id in members),
    )


def missing(record: ActionRecord, ask: Ask, policy: Policy) -> int:
    """How many more must agree at least; 0 where it is enough."""
    return max(max(0, consent.quorum - _voices(record, consent, policy)) for consent in ask.consents)


def counted(record: ActionRecord, ask: Ask, policy: Policy) -> ActionRecord:
    """Return the action without the votes of people who are no longer approvers."""
    votes = (
        vote for vote in record.votes if any(_counts(vote.actor, consent, record, policy) for consent in ask.consents)
    )
    return replace(record, votes=tuple(votes))


def still_pending(record: ActionRecord) -> None:
    """Raise Stale, with the outcome, if the action no longer waits for approval."""
    if record.state is not State.PENDING:
        raise decided(record)


def decided(record: ActionRecord) -> Stale:
    """Return the answer to a decision that comes too late."""
    voters = ", ".join(f"@{vote.actor.name}" for vote in record.votes)
    by = f" It was approved by {voters}." if voters and not record.state.undecided else ""
    result = f" ({record.result})" if record.result else ""
    state = "under way" if record.state.held else record.state.value
    return Stale(f"{record.summary}: this is {state} already{result}.{by}", hint="Nothing was changed now.")


def decision_record(action: ActionRecord, kind: str, by: Actor, detail: str, policy: Policy, at: datetime) -> Record:
    """Return the audit record of a decision on an action."""
    return Record(at, kind, action.id, by, "", action.line, action.place, detail, policy=policy.version)


def _voices(record: ActionRecord, consent: Consent, policy: Policy) -> int:
    """Count the distinct people among a consent's approvers who approved."""
    counted: list[Actor] = []
    for vote in record.votes:
        if _counts(vote.actor, consent, record, policy) and not any(
            policy.same_person(vote.actor.id, other.id) for other in counted
        ):
            counted.append(vote.actor)
    return len(counted)


def _counts(by: Actor, consent: Consent, record: ActionRecord, policy: Policy) -> bool:
    return by.id in consent.approvers and not policy.same_person(by.id, record.actor.id)
