"""The checks of `steersman doctor` that compare a policy's people and groups with Slack. They pin no address."""

from collections.abc import AsyncIterator, Iterator, Mapping
from dataclasses import replace
from datetime import timedelta
from typing import Final, TypeAlias

from bot.core.clock import Clock
from bot.core.errors import Refused, SteersmanError, StoreUnavailable, TooManyRequests, Unavailable
from bot.core.listing import pluralize
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.pins import Pins
from bot.core.policy.rules import WORKSPACE, Admission
from bot.core.policy.user_groups import with_members, with_pins
from bot.slack.api_client import SlackApi
from bot.slack.directory import Organisation, SlackDirectory, fetch_user_groups
from bot.store.engine import find_sqlite_path, open_store

_MAX_PEOPLE: Final = 100  # Slack answers about so many people a minute
_TRUST: Final = " Only full members are trusted to approve or skip approvals: no guests, bots or deactivated people."

Finding: TypeAlias = tuple[bool, str]
"""Whether it is in order, and what was found."""


async def check_people(
    api: SlackApi, organisation: Organisation, policy: Policy, database_url: str, clock: Clock
) -> AsyncIterator[Finding]:
    """Check each listed person, then the groups whose members need not be listed."""
    directory = SlackDirectory(api, PolicyDirectory(replace(policy, admission=Admission())), organisation, clock)
    pins = await _read_pins(policy, database_url, clock)
    ids: dict[str, str] = {}
    for person in policy.people[:_MAX_PEOPLE]:
        try:
            if person.id in policy.admission.addresses:
                ids[person.id] = await _match_address(directory, person.id, pins.get(person.id, ""))
            else:
                ids[person.id] = (await directory.get_person(person.id)).id
            for account in person.accounts:
                await directory.get_person(account)
        except TooManyRequests:
            break
        except SteersmanError as error:
            yield False, f"{person.name}: {error.message} {error.hint}"
    if policy.people:
        yield True, f"Slack knows {len(ids)} of {len(policy.people)} as members who may use the bot."
    if policy.admission.unlisted:
        has_user_groups = any(group.id != WORKSPACE for group in policy.user_groups)
        try:
            members = await fetch_user_groups(api) if has_user_groups else {}
        except Unavailable as error:
            yield False, error.message
            return
        for finding in _check_groups(with_pins(policy, ids), members):
            yield finding


async def _match_address(directory: SlackDirectory, address: str, pinned_id: str) -> str:
    member_id = await directory.match_address(address)
    if pinned_id not in ("", member_id):
        raise Refused(
            f"{address} is pinned to {pinned_id}, but now belongs to {member_id}, who is refused.",
            hint="Replace the address in the policy by the right member id, and list that id under `people`.",
        )
    return member_id


async def _read_pins(policy: Policy, url: str, clock: Clock) -> Mapping[str, str]:
    """None before the first start. A database that cannot be read is reported by its own check."""
    path = find_sqlite_path(url)
    if not policy.admission.addresses or (path is not None and not path.exists()):
        return {}
    try:
        async with open_store(url, owner="check", lease=timedelta(), outbox=False, clock=clock, readonly=True) as store:
            pins = Pins(store.ledger, clock)
            return {address: await pins.read_id(address) for address in policy.admission.addresses}
    except StoreUnavailable:
        return {}


def _check_groups(policy: Policy, members: Mapping[str, frozenset[str]]) -> Iterator[Finding]:
    for group in policy.user_groups:
        trust = _TRUST if group.id in policy.admission.trusted_groups else ""
        if group.id == WORKSPACE:
            yield True, f"{group.name}: all full members of the workspace count.{trust}"
        elif group.id in members:
            yield True, f"{group.name}: Slack has {pluralize(len(members[group.id]), 'member')} in it.{trust}"
        else:
            cure = "Check the id, the scope usergroups:read, and that the plan has user groups."
            yield False, f"{group.name}: Slack shows no user group {group.id}, so it admits nobody. {cure}"
    for gate in with_members(policy, members).gates:
        rule = gate.approval_rule
        is_open = rule and any(group.id in rule.approvers for group in policy.user_groups)
        if rule and not is_open and len(rule.approvers) < rule.quorum:
            cure = "List the approvers under `people`, or put their group under `trusted-groups`."
            yield False, f"The gate in line {gate.line} has too few approvers who count. {cure}"
