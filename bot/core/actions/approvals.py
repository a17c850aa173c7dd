"""Who has agreed to an action that waits, and whether that is enough: the pure part of an approval.

People are compared across their accounts (`Policy.is_same_person`), so nobody can approve their own request or vote
twice. The current policy applies, not the one at the time of the request.
"""

from dataclasses import replace
from datetime import datetime

from bot.core.actions.action_request import ActionRequest
from bot.core.command import Action
from bot.core.errors import Forbidden, RefusedBy, Stale
from bot.core.ledger import ActionRecord, ActionState, AuditRecord, Vote
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import NeedsApproval, Policy, PolicyDecision
from bot.core.policy.rules import WORKSPACE, ApprovalRule, widen_place
from bot.core.policy.usual_effects import find_required_command
from bot.core.reply import Mention
from bot.core.text.suggest import join_names


def evaluate_policy(record: ActionRecord, command: Action, policy: Policy) -> PolicyDecision:
    """Return what the policy says now to an action as it was shown."""
    return policy.decide(
        record.actor,
        command,
        record.place,
        record.risk,
        names=record.names,
        restores=record.restores,
        equivalent_command=record.equivalent_command,
        effects=record.effects,
    )


def check_scope(request: ActionRequest, policy: Policy, equivalent_command: str = "") -> None:
    """Raise Forbidden, before the cluster is asked, unless the requester has a grant for all of the place.

    With `equivalent_command`, the grant is that of the command whose change the plan makes.
    """
    place = request.context.place
    if denial := policy.check_grant(
        request.context.actor, find_required_command(request.action, equivalent_command), widen_place(place)
    ):
        raise Forbidden(
            denial.reason, refused_by=RefusedBy.POLICY, hint=denial.hint, at=(place.cluster, place.namespace)
        )


def find_place_without_break_glass(record: ActionRecord, policy: Policy) -> Place | None:
    """Return a place of the action where its requester may not use break-glass; None if they may in all."""
    places = (record.place, *(effect.place for effect in record.effects))
    return next((place for place in places if not policy.may_break_glass(record.actor, place)), None)


def add_vote(
    record: ActionRecord, approver: Actor, requirement: NeedsApproval, policy: Policy, at: datetime
) -> ActionRecord:
    """The action with one more vote.

    Raises Stale where it is decided already or this person agreed before, Forbidden where they may not.
    """
    check_pending(record)
    check_may_approve(record, approver, requirement, policy)
    if any(policy.is_same_person(vote.actor.id, approver.id) for vote in record.votes):
        missing_votes = count_missing_votes(record, requirement, policy)
        raise Stale("You approved this already.", hint=f"It still needs {missing_votes} more." if missing_votes else "")
    return replace(record, votes=(*record.votes, Vote(approver, at)))


def check_may_approve(record: ActionRecord, approver: Actor, requirement: NeedsApproval, policy: Policy) -> None:
    """Raises Forbidden where this person may not agree to this action."""
    if policy.is_same_person(approver.id, record.actor.id):
        raise Forbidden(
            "You requested this, so another person has to approve it.",
            refused_by=RefusedBy.POLICY,
            hint=f"Ask {requirement.approvers}.",
        )
    if not any(
        _is_valid_approver(approver, approval_rule, record, policy) for approval_rule in requirement.approval_rules
    ):
        raise Forbidden(
            "You are not among those who may approve this.",
            refused_by=RefusedBy.POLICY,
            hint=f"Ask {requirement.approvers}.",
        )


def check_may_review(record: ActionRecord, reviewer: Actor, command: Action, policy: Policy) -> None:
    """Raise Forbidden if this person may not review a break-glass change.

    The approvers may; if there are none, other listed or trusted people who may run the same command.
    """
    decision = evaluate_policy(replace(record, restores=False), command, policy)
    people = (
        decision.people
        if isinstance(decision, NeedsApproval)
        else [
            person.id for person, _ in policy.list_permitted_people(command, record.place) if policy.is_trusted(person)
        ]
    )
    if reviewer.id not in people or policy.is_same_person(reviewer.id, record.actor.id):
        names = [
            f"@{person.name}"
            for person in map(policy.find_person, people)
            if person and not policy.is_same_person(person.id, record.actor.id)
        ]
        hint = f"Ask {join_names(names, 'or')}." if names else ""
        raise Forbidden("Another person has to review this.", refused_by=RefusedBy.POLICY, hint=hint)


def build_approver_mention(
    requirement: NeedsApproval, requester: Actor, policy: Policy, text: str = "please decide."
) -> Mention:
    """Return the approvers to notify, as user groups where the policy names those.

    Each appears once, and the requester is left out. Of the whole workspace, or of a group that is not
    trusted, only listed people are notified.
    """
    people = (
        policy.find_person(person_id)
        for person_id in requirement.people
        if not policy.is_same_person(person_id, requester.id)
    )
    named_groups = [group for group in policy.user_groups if group.name in requirement.groups]
    groups = {
        group.name: group
        for group in named_groups
        if group.id != WORKSPACE and (group.id in policy.admission.trusted_groups or not policy.admission.unlisted)
    }
    without_approvers = {
        group.name
        for group in named_groups
        if group.name not in groups and set(group.members).isdisjoint(requirement.people)
    }
    members = {member for group in groups.values() for member in group.members}
    approvers = [
        Actor(person.id, person.name) for person in people if person and (person.listed or person.id in members)
    ]
    return Mention(
        people=tuple(approver for approver in approvers if approver.id not in members),
        groups=tuple(
            groups[name].id if name in groups else name for name in requirement.groups if name not in without_approvers
        ),
        text=text,
        members=tuple(approver for approver in approvers if approver.id in members),
    )


def count_missing_votes(record: ActionRecord, requirement: NeedsApproval, policy: Policy) -> int:
    """How many more must agree at least; 0 where it is enough."""
    return max(
        max(0, approval_rule.quorum - _count_approvals(record, approval_rule, policy))
        for approval_rule in requirement.approval_rules
    )


def describe_missing_approvers(record: ActionRecord, requirement: NeedsApproval, policy: Policy) -> str:
    """Return whom an action still waits for: without those who voted, and without the rules that are met."""
    voters = {vote.actor.id for vote in record.votes}
    open_rules = (
        replace(rule, quorum=missing, approvers=tuple(key for key in rule.approvers if key not in voters))
        for rule in requirement.approval_rules
        if (missing := rule.quorum - _count_approvals(record, rule, policy)) > 0
    )
    return " and ".join(dict.fromkeys(policy.describe_approvers(rule, record.actor) for rule in open_rules))


def with_valid_votes(record: ActionRecord, requirement: NeedsApproval, policy: Policy) -> ActionRecord:
    """Return the action without the votes of people who are no longer approvers."""
    votes = (
        vote
        for vote in record.votes
        if any(
            _is_valid_approver(vote.actor, approval_rule, record, policy)
            for approval_rule in requirement.approval_rules
        )
    )
    return replace(record, votes=tuple(votes))


def check_pending(record: ActionRecord) -> None:
    """Raise Stale, with the outcome, if the action no longer waits for approval."""
    if record.state is not ActionState.PENDING:
        raise build_already_decided_error(record)


def build_already_decided_error(record: ActionRecord) -> Stale:
    """Return the answer to a decision that comes too late."""
    voters = ", ".join(f"@{vote.actor.name}" for vote in record.votes)
    approved_by = f" It was approved by {voters}." if voters and not record.state.is_undecided else ""
    result = f" ({record.result})" if record.result else ""
    state = "under way" if record.state.is_running else record.state.value
    return Stale(f"{record.summary}: this is {state} already{result}.{approved_by}", hint="Nothing was changed now.")


def build_decision_record(
    action: ActionRecord, kind: str, actor: Actor, detail: str, policy: Policy, at: datetime
) -> AuditRecord:
    """Return the audit record of a decision on an action."""
    return AuditRecord(at, kind, action.id, actor, "", action.line, action.place, detail, policy=policy.version)


def _count_approvals(record: ActionRecord, approval_rule: ApprovalRule, policy: Policy) -> int:
    """Count the distinct people among a consent's approvers who approved."""
    voters: list[Actor] = []
    for vote in record.votes:
        if _is_valid_approver(vote.actor, approval_rule, record, policy) and not any(
            policy.is_same_person(vote.actor.id, other.id) for other in voters
        ):
            voters.append(vote.actor)
    return len(voters)


def _is_valid_approver(approver: Actor, approval_rule: ApprovalRule, record: ActionRecord, policy: Policy) -> bool:
    return approver.id in approval_rule.approvers and not policy.is_same_person(approver.id, record.actor.id)
