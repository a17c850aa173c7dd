"""Fill a policy with what only the front end knows: who is in its user groups, and whose its addresses are. Pure."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from types import MappingProxyType
from typing import TypeAlias

from bot.core.policy.engine import Policy
from bot.core.policy.rules import WORKSPACE, ApprovalRule, Person, UserGroup

Ids: TypeAlias = tuple[str, ...]


def with_members(
    policy: Policy,
    members: Mapping[str, frozenset[str]],
    looked_up: Mapping[str, Person | None] = MappingProxyType({}),
) -> Policy:
    """The policy with these members in its user groups, by their ids. A group that is not given counts as empty.

    Unlisted members count only if the policy admits them. `looked_up` has the unlisted people that the front end was
    asked about, and None for an account that never counts.
    """
    admission = policy.admission
    unlisted = _list_unlisted_people(policy, looked_up)
    groups = {
        group.id: replace(
            group, members=tuple(person.id for person in (*policy.people, *unlisted) if _is_in(person, group, members))
        )
        for group in policy.user_groups
    }

    def list_unknown(group: UserGroup) -> list[str]:
        ids = members.get(group.id, frozenset()) - looked_up.keys()
        return sorted(member_id for member_id in ids if policy.find_person(member_id) is None)

    def list_listed(group: UserGroup) -> Ids:
        return tuple(member_id for member_id in group.members if policy.find_person(member_id))

    def list_holders(group: UserGroup) -> Ids:
        # Another replica may have taken the request of a member who is unknown here. Nobody acts before a lookup.
        return (group.id, *group.members, *list_unknown(group)) if admission.unlisted else group.members

    def list_exempt(group: UserGroup) -> Ids:
        return (group.id, *group.members) if group.id in admission.trusted_groups else list_listed(group)

    def list_approvers(group: UserGroup) -> Ids:
        if group.id not in admission.trusted_groups:
            return list_listed(group)
        return (group.id, *group.members) if group.id == WORKSPACE or list_unknown(group) else group.members

    def expand_with(list_ids: Callable[[UserGroup], Ids]) -> Callable[[Ids], Ids]:
        expanded = {group.id: list_ids(group) for group in groups.values()}
        return lambda ids: tuple(dict.fromkeys(person for key in ids for person in expanded.get(key, (key,))))

    admitting = {*admission.trusted_groups, *(key for grant in policy.grants for key in grant.people)} & groups.keys()
    admitted = {member_id for key in admitting for member_id in groups[key].members}
    return replace(
        _map_rules(policy, expand_with(list_holders), expand_with(list_exempt), expand_with(list_approvers)),
        people=(*policy.people, *(person for person in unlisted if person.id in admitted)),
        user_groups=tuple(groups.values()),
        file_version=policy.version if admission.unlisted else policy.file_version,
    )


def with_pins(policy: Policy, pins: Mapping[str, str]) -> Policy:
    """The policy with member ids in place of its pinned addresses. An id that is listed as well stays one person."""
    if not policy.admission.addresses:
        return policy
    ids = {address: pins[address] for address in policy.admission.addresses if address in pins}
    listed = {address: person.id for address, member_id in ids.items() if (person := policy.find_person(member_id))}

    def map_ids(keys: Ids) -> Ids:
        return tuple(dict.fromkeys(listed.get(key) or ids.get(key, key) for key in keys))

    people = (replace(person, id=ids.get(person.id, person.id)) for person in policy.people if person.id not in listed)
    return replace(
        map_people(policy, map_ids),
        people=tuple(people),
        groups=tuple(replace(group, members=map_ids(group.members)) for group in policy.groups),
        file_version=policy.version,
    )


def with_everyone_in_groups(policy: Policy, count: int = 1) -> Policy:
    """Return the policy as if every person were in every user group, so that rights suffice for later members too.

    Where it admits unlisted people, each group also has `count` of those, named after it: `sre`, `sre-2`.
    """
    everybody = frozenset(person.id for person in policy.people)
    suffixes = ("", *(f"-{number}" for number in range(2, count + 1)))
    names = {group.id: [f"{group.name}{suffix}" for suffix in suffixes] for group in policy.user_groups}
    samples = {f"a {name}": build_unlisted_person(f"a {name}", name) for group in names.values() for name in group}
    members = {key: everybody | {f"a {name}" for name in group} for key, group in names.items()}
    return with_members(policy, members, samples)


def with_sample_member(policy: Policy, group: UserGroup) -> tuple[Policy, Person]:
    """Return the policy with one unlisted member of a group, and that member. Other members remain unknown."""
    person = build_unlisted_person(f"a member of {group.name}", group.name)
    trusted = {group.id, WORKSPACE}.intersection(policy.admission.trusted_groups)

    def add_to_grant(ids: Ids) -> Ids:
        return (*ids, person.id) if group.id in ids else ids

    def add_if_trusted(ids: Ids) -> Ids:
        return (*ids, person.id) if trusted.intersection(ids) else ids

    with_person = replace(policy, people=(*policy.people, person))
    return _map_rules(with_person, add_to_grant, add_if_trusted, lambda ids: ids), person


def build_unlisted_person(member_id: str, name: str, global_id: str = "") -> Person:
    """`global_id` is the same for all accounts of one person in an enterprise. No cluster sees the `user`."""
    accounts = (global_id,) if global_id not in ("", member_id) else ()
    return Person(member_id, name, f"unlisted {global_id or member_id}", accounts, listed=False)


def choose_name(policy: Policy, member_id: str, own_name: str) -> str:
    """Return what an account is called. People choose their own names, so that of a listed person gets the id added."""
    if person := policy.find_person(member_id):
        return person.name
    is_taken = any(person.listed and person.name == own_name for person in policy.people)
    return f"{own_name}.{member_id.lower().replace(' ', '-')}" if is_taken else own_name


def map_people(policy: Policy, map_ids: Callable[[Ids], Ids]) -> Policy:
    """Return the policy with `map_ids` applied to every list of ids in its rules."""
    return _map_rules(policy, map_ids, map_ids, map_ids)


def _list_unlisted_people(policy: Policy, looked_up: Mapping[str, Person | None]) -> list[Person]:
    people = {person.id: person for person in looked_up.values() if person and policy.admission.unlisted}
    return [
        replace(person, name=choose_name(policy, person.id, person.name))
        for person in people.values()
        if not any(map(policy.find_person, (person.id, *person.accounts)))
    ]


def _is_in(person: Person, group: UserGroup, members: Mapping[str, frozenset[str]]) -> bool:
    return group.id == WORKSPACE or not members.get(group.id, frozenset()).isdisjoint((person.id, *person.accounts))


def _map_rules(
    policy: Policy,
    map_holders: Callable[[Ids], Ids],
    map_exempt: Callable[[Ids], Ids],
    map_approvers: Callable[[Ids], Ids],
) -> Policy:
    """`map_exempt` is for all who may act without an approval: by `exempt`, `undo-alone` or break-glass."""

    def map_approval_rule(rule: ApprovalRule) -> ApprovalRule:
        return replace(rule, approvers=map_approvers(rule.approvers), undo_alone=map_exempt(rule.undo_alone))

    return replace(
        policy,
        grants=tuple(replace(grant, people=map_holders(grant.people)) for grant in policy.grants),
        gates=tuple(
            replace(
                gate,
                exempt=map_exempt(gate.exempt),
                approval_rule=map_approval_rule(gate.approval_rule) if gate.approval_rule else None,
            )
            for gate in policy.gates
        ),
        break_glass=tuple(replace(rule, people=map_exempt(rule.people)) for rule in policy.break_glass),
    )
