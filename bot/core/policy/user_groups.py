"""Expand the user groups in a policy's rules to their members. Pure."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import TypeAlias

from bot.core.policy.engine import Policy
from bot.core.policy.rules import ApprovalRule

Ids: TypeAlias = tuple[str, ...]


def with_members(policy: Policy, members: Mapping[str, frozenset[str]]) -> Policy:
    """The policy with these members in its user groups, by their ids, as far as they are people of the policy.

    A group that is not given counts as empty, so it grants nothing.
    """
    groups = tuple(
        replace(
            group,
            members=tuple(
                person.id
                for person in policy.people
                if not members.get(group.id, frozenset()).isdisjoint((person.id, *person.accounts))
            ),
        )
        for group in policy.user_groups
    )
    members_by_group = {group.id: group.members for group in groups}

    def expand_groups(ids: Ids) -> Ids:
        return tuple(
            dict.fromkeys(person for member_id in ids for person in members_by_group.get(member_id, (member_id,)))
        )

    return replace(map_people(policy, expand_groups), user_groups=groups)


def with_everyone_in_groups(policy: Policy) -> Policy:
    """Return the policy as if every person were in every user group, so that rights suffice for later members too."""
    everybody = frozenset(person.id for person in policy.people)
    return with_members(policy, {group.id: everybody for group in policy.user_groups})


def map_people(policy: Policy, map_ids: Callable[[Ids], Ids]) -> Policy:
    """Return the policy with `map_ids` applied to every list of ids in its rules."""

    def map_approval_rule(rule: ApprovalRule) -> ApprovalRule:
        return replace(rule, approvers=map_ids(rule.approvers), undo_alone=map_ids(rule.undo_alone))

    return replace(
        policy,
        grants=tuple(replace(grant, people=map_ids(grant.people)) for grant in policy.grants),
        gates=tuple(
            replace(
                gate,
                exempt=map_ids(gate.exempt),
                approval_rule=map_approval_rule(gate.approval_rule) if gate.approval_rule else None,
            )
            for gate in policy.gates
        ),
        break_glass=tuple(replace(rule, people=map_ids(rule.people)) for rule in policy.break_glass),
    )
