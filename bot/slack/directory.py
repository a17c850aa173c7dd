"""The people as Slack knows them now. People outside the workspace are refused, whatever the policy says.

Also fills the policy with the current members of its user groups, and with the member ids of its e-mail addresses.
"""

import asyncio
import re
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.errors import Forbidden, TimedOut, TooManyRequests, Unavailable
from bot.core.json_values import Json, JsonValue, get_path
from bot.core.people import Actor, Identity, NotAdmitted
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.rules import WORKSPACE, Admission, Person
from bot.core.policy.user_groups import build_unlisted_person, choose_name
from bot.slack.addresses import build_address_error, fetch_address_owner, get_address, is_confirmed
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.render.escape import is_person
from bot.slack.ttl_cache import TtlCache

_CACHE_TTL: Final = timedelta(seconds=60)
_NO_CACHE: Final = timedelta(0)
_FRESH_GROUPS_TTL: Final = timedelta(seconds=2)  # for lookups in a row; Slack allows 20 group calls a minute
_ADMITTING_GROUPS_TTL: Final = timedelta(seconds=10)
_NEWCOMER_READS: Final = 6  # a minute; each is a group call for a person who would be refused otherwise
_APPROVER_TTL: Final = timedelta(minutes=10)  # for naming and notifying them; a click looks them up again
_APPROVER_LOOKUPS: Final = 40  # a minute: Slack allows 50 lookups by address, and 100 by id
_APPROVER_TIMEOUT: Final = 2.0
_ALL_GROUPS_KEY: Final = ""
_UNKNOWN_USER_CODES: Final = frozenset({"user_not_found", "user_not_visible", "users_not_found"})
_NO_GROUPS_CODES: Final = frozenset({"plan_upgrade_required", "missing_scope"})
_ASK_MEMBER_HINT: Final = "A member of the workspace can ask me instead."


@dataclass(frozen=True, slots=True)
class Organisation:
    """Whose members may use the bot: this workspace's, and this enterprise's unless that is ""."""

    workspace: str
    enterprise: str = ""


@dataclass(slots=True)
class _MinuteBudget:
    """Counts calls that are optional, so that they leave Slack's rate limit to those that are not."""

    limit: int
    _times: deque[datetime] = field(default_factory=deque)

    def take_call(self, now: datetime) -> bool:
        while self._times and now - self._times[0] >= timedelta(minutes=1):
            self._times.popleft()
        if len(self._times) >= self.limit:
            return False
        self._times.append(now)
        return True


class SlackDirectory:
    """`bot.core.people.Directory`: those whom the policy lists or admits, each looked up in Slack by their member id.

    Lookups are cached for a minute. If Slack does not answer, the request is refused. So are guests, bots, deactivated
    users, members of other organisations, and users with incomplete data.
    """

    def __init__(self, api: SlackApi, people: PolicyDirectory, organisation: Organisation, clock: Clock) -> None:
        self._api = api
        self._people = people
        self._organisation = organisation
        self._users = TtlCache(self._fetch_user, clock, _CACHE_TTL)
        self._groups = TtlCache(self._fill_groups, clock, _CACHE_TTL)
        self._group_reads = 0
        self._applied_group_read = 0
        self._clock = clock
        self._newcomer_budget = _MinuteBudget(_NEWCOMER_READS)
        self._approver_budget = _MinuteBudget(_APPROVER_LOOKUPS)
        self._approvers = TtlCache(self._look_up_approver, clock, _CACHE_TTL)
        self._approvers_due: dict[str, datetime] = {}

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        """Look up a person by member id. `fresh` reads the user again, and groups that are over two seconds old.

        Raises Forbidden, or Unavailable if Slack does not answer.
        """
        return await self._admit_person(actor_id, _FRESH_GROUPS_TTL if fresh else None)

    async def get_decider(self, actor_id: str) -> Actor:
        return await self._admit_person(actor_id, _NO_CACHE)

    async def _admit_person(self, actor_id: str, max_group_age: timedelta | None) -> Actor:
        """Without `max_group_age`, the usual caches of users and groups apply."""
        policy = self._people.policy
        if policy.admission == Admission() and not policy.owner:  # the owner is named to members only
            await self._people.get_person(actor_id)
        if not is_person(actor_id):
            raise self._build_forbidden_error(
                Actor(actor_id, actor_id), "has no valid Slack member id", "The policy must name people by it (U…)."
            )
        await self._people.read_pins()
        user_ttl = None if max_group_age is None else _NO_CACHE
        user_info = await self._look_up_member(actor_id, user_ttl)
        await self._check_address(actor_id, user_info)
        if policy.admission.unlisted:
            listed_id = self._find_listed_id(user_info)
            if not listed_id and self._build_person(user_info) is None:
                raise self._build_forbidden_error(
                    self._name_account(actor_id, user_info),
                    "belongs to another workspace of this organisation",
                    f"Members of other workspaces must be listed. {policy.owner_phrase} can add you under `people`.",
                )
            actor_id = listed_id or actor_id
        await self._look_up_other_accounts(actor_id, str(user_info.get("id")), user_ttl)
        members = await self._read_groups(actor_id, max_group_age)
        await self._people.get_person(actor_id)
        await self._look_up_approvers(members)
        return await self._people.get_person(actor_id)

    async def pin_addresses(self) -> None:
        """Find the ids of the policy's addresses without a request, so that an alert can notify those people."""
        with suppress(Unavailable):  # the next call tries again
            await self._people.read_pins()
            await self._look_up_approvers({})

    async def match_address(self, address: str) -> str:
        """Return the id of the full member with exactly this confirmed address. Raises Forbidden, or Unavailable."""
        user_info = await fetch_address_owner(self._api, address)
        self._check_membership(str(user_info.get("id")), user_info)
        return str(user_info.get("id"))

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        return await self._people.get_identity(actor, cluster)

    async def get_time_zone(self, actor: Actor) -> str:
        try:
            user_info = await self._users.get(actor.id)
        except Unavailable:
            return ""
        return str(get_path(user_info or {}, "tz") or "")

    async def _look_up_member(self, member_id: str, ttl: timedelta | None) -> Json:
        """Return what Slack says of a full member, and tell the policy. Raises Forbidden for all others."""
        user_info, person, is_refused = await self._users.get(member_id, ttl), None, True
        try:
            if user_info is None:
                raise self._build_forbidden_error(
                    self._name_account(member_id), "is unknown to Slack", "The policy may hold an old member id."
                )
            self._check_membership(member_id, user_info)
            person, is_refused = self._build_person(user_info), False
            return user_info
        finally:
            self._people.set_refused(member_id, is_refused)
            if self._people.policy.admission.unlisted:
                self._people.set_member(member_id, person)

    async def _look_up_other_accounts(self, actor_id: str, known_id: str, ttl: timedelta | None) -> None:
        """A person has the user groups of all their accounts, but only of those that are full members."""
        policy = self._people.policy
        person = policy.find_person(actor_id)
        if person and person.listed and person.accounts and any(group.id != WORKSPACE for group in policy.user_groups):
            for account in filter(is_person, (person.id, *person.accounts)):
                if account != known_id:
                    with suppress(Forbidden):
                        await self._look_up_member(account, ttl)

    def _build_person(self, user_info: Json) -> Person | None:
        """None for a member of another workspace of the enterprise, who counts only if listed."""
        teams = get_path(user_info, "enterprise_user.teams")
        if self._organisation.workspace not in (user_info.get("team_id"), *(teams if isinstance(teams, list) else ())):
            return None
        member_id, name = str(user_info.get("id")), _get_own_name(user_info)
        return build_unlisted_person(member_id, name, str(get_path(user_info, "enterprise_user.id") or ""))

    def _find_listed_id(self, user_info: Json) -> str:
        """In an enterprise a person has two ids. Under the one that is not listed, they are no second person."""
        ids = (str(user_info.get("id")), str(get_path(user_info, "enterprise_user.id")))
        return next((person.id for person in map(self._people.policy.find_person, ids) if person and person.listed), "")

    async def _check_address(self, member_id: str, user_info: Json) -> None:
        """Pin this member's address if the policy lists it. Raises Forbidden if it differs from a pin."""
        address, policy = get_address(user_info), self._people.policy
        if not address or not policy.admission.addresses:
            return
        actor, ids = self._name_account(member_id, user_info), (member_id, user_info.get("id"))
        for pinned_address, pinned_id in self._people.pinned_ids.items():
            if pinned_id in ids and pinned_address != address:
                raise build_address_error(actor, pinned_address, f"no longer has the address {pinned_address}", policy)
        if address not in policy.admission.addresses:
            return
        if address not in self._people.pinned_ids:
            if not is_confirmed(user_info):
                self._users.forget(member_id)  # they may confirm it now, and try again
                raise build_address_error(actor, address, f"has not confirmed the address {address} in Slack", policy)
            if (owner_id := await self.match_address(address)) not in ids:
                raise build_address_error(actor, address, f"shares the address {address} with another account", policy)
            await self._people.pin_address(address, owner_id)
        if self._people.pinned_ids.get(address) not in ids and not self._find_listed_id(user_info):
            raise build_address_error(actor, address, f"has the address {address}, which was another account's", policy)

    async def _read_groups(self, actor_id: str, max_age: timedelta | None) -> Mapping[str, frozenset[str]]:
        """Fill the policy's user groups. A person who is in none may have just joined one, so Slack is asked again."""
        policy = self._people.policy
        if all(group.id == WORKSPACE for group in policy.user_groups):
            return {}
        if max_age is not None or not policy.admission.unlisted:
            return await self._groups.get(_ALL_GROUPS_KEY, max_age)
        may_have_joined = policy.find_person(actor_id) is None and self._newcomer_budget.take_call(self._clock.now())
        try:
            return await self._groups.get(_ALL_GROUPS_KEY, _NO_CACHE if may_have_joined else _ADMITTING_GROUPS_TTL)
        except TooManyRequests:
            return await self._groups.get(_ALL_GROUPS_KEY)

    async def _fill_groups(self, _key: str) -> Mapping[str, frozenset[str]]:
        """Read the groups into the policy. A slow answer never replaces a later one: it may hold a former member."""
        self._group_reads = read_number = self._group_reads + 1
        members = await fetch_user_groups(self._api)
        if read_number > self._applied_group_read:
            self._applied_group_read = read_number
            self._people.set_group_members(members)
        return members

    async def _look_up_approvers(self, members: Mapping[str, frozenset[str]]) -> None:
        """Look up those whom cards and alerts notify, and the other addresses. One that fails is tried again later."""
        policy, now = self._people.policy, self._clock.now()
        if policy.admission == Admission():
            return
        approvers = {key for gate in policy.gates if gate.approval_rule for key in gate.approval_rule.approvers}
        addresses = set(policy.admission.addresses) - self._people.pinned_ids.keys()
        trusted = {key for group in policy.admission.trusted_groups for key in members.get(group, ())}
        due = sorted(
            (key for key in (*trusted, *addresses) if self._approvers_due.get(key, now) <= now),
            key=lambda key: (key in self._approvers_due, key in addresses and key not in approvers, key),
        )
        chosen = [key for key in due if self._approver_budget.take_call(now)]
        with suppress(TimeoutError):
            async with asyncio.timeout(_APPROVER_TIMEOUT):
                await asyncio.gather(*(self._approvers.get(key) for key in chosen))

    async def _look_up_approver(self, key: str) -> None:
        ttl = _APPROVER_TTL
        try:
            if is_person(key):
                await self._look_up_member(key, None)
            else:
                await self._people.pin_address(key, await self.match_address(key))
        except Forbidden:
            pass
        except Unavailable:
            ttl = _CACHE_TTL
        self._approvers_due[key] = self._clock.now() + ttl

    def _check_membership(self, actor_id: str, user_info: Json) -> None:
        """Raise Forbidden unless Slack confirms that this person belongs here. A missing fact counts against them.

        `is_stranger` is false for external users who share a channel with us, so the workspace is checked too.
        """
        in_workspace = get_path(user_info, "team_id") == self._organisation.workspace
        enterprise = get_path(user_info, "enterprise_user.enterprise_id")
        if not in_workspace and not (self._organisation.enterprise and enterprise == self._organisation.enterprise):
            raise self._build_forbidden_error(
                self._name_account(actor_id), "belongs to another organisation", _ASK_MEMBER_HINT
            )
        actor = self._name_account(actor_id, user_info)
        if user_info.get("deleted") is not False:
            raise self._build_forbidden_error(
                actor, "is deactivated in Slack", "An admin of the workspace can change that."
            )
        if user_info.get("is_bot") is not False:
            raise self._build_forbidden_error(actor, "is a bot", _ASK_MEMBER_HINT)
        if user_info.get("is_restricted") is not False or user_info.get("is_ultra_restricted") is not False:
            raise self._build_forbidden_error(actor, "is a guest here, as far as Slack tells", _ASK_MEMBER_HINT)
        if user_info.get("is_stranger", False) is not False:
            raise self._build_forbidden_error(actor, "is not a member of this workspace", _ASK_MEMBER_HINT)

    def _build_forbidden_error(self, actor: Actor, reason: str, hint: str) -> NotAdmitted:
        person = self._people.policy.find_person(actor.id)
        has_others = person is not None and person.listed and person.accounts
        subject = f"the account {actor.id} of @{actor.name}, which" if has_others else f"@{actor.name}, who"
        return NotAdmitted(actor, f"I cannot accept commands from {subject} {reason}.", hint=hint)

    def _name_account(self, member_id: str, user_info: Json | None = None) -> Actor:
        """Pass `user_info` only for our own organisation: an outsider may have the name of any member."""
        own_name = _get_own_name(user_info) if user_info else member_id
        return Actor(member_id, choose_name(self._people.policy, member_id, own_name))

    async def _fetch_user(self, actor_id: str) -> Json | None:
        """None where Slack knows nobody of this id."""
        try:
            response = await self._api.call("users.info", user=actor_id)
        except (SlackRefusal, Unavailable) as error:
            if isinstance(error, SlackRefusal) and error.code in _UNKNOWN_USER_CODES:
                return None
            raise _build_unavailable_error("find out who you are", error) from error
        user_info = response.get("user")
        if not isinstance(user_info, dict) or user_info.get("id") not in (
            actor_id,
            get_path(user_info, "enterprise_user.id"),
        ):
            raise Unavailable("Slack does not say who you are.", hint="Nothing was done. Try again in a moment.")
        return user_info


async def fetch_user_groups(api: SlackApi) -> Mapping[str, frozenset[str]]:
    """The member ids of each user group of the workspace, by its id; none where there are none for us.

    Some members may be deactivated people. Raises Unavailable.
    """
    try:
        response = await api.call("usergroups.list", include_users=True)
    except (SlackRefusal, Unavailable) as error:
        if isinstance(error, SlackRefusal) and error.code in _NO_GROUPS_CODES:
            return {}
        raise _build_unavailable_error("check the user groups", error) from error
    groups = response.get("usergroups")
    if not isinstance(groups, list):
        raise Unavailable(
            "Slack does not say who is in the user groups.", hint="Nothing was done. Try again in a moment."
        )
    return {str(get_path(group, "id")): _parse_member_ids(get_path(group, "users")) for group in groups}


def _parse_member_ids(users: JsonValue) -> frozenset[str]:
    return frozenset(map(str, users)) if isinstance(users, list) else frozenset()


def _get_own_name(user_info: Json) -> str:
    return re.sub(r"[^-\w.]", "", str(user_info.get("name") or "").lower())[:40] or str(user_info.get("id"))


def _build_unavailable_error(task: str, error: SlackRefusal | Unavailable) -> Unavailable:
    """Say what cannot be done without Slack. A rate limit stays one."""
    message = f"I cannot {task} now: {'Slack does not answer.' if isinstance(error, TimedOut) else error.message}"
    hint = "Nothing was changed. Try again in a moment."
    if isinstance(error, TooManyRequests):
        return TooManyRequests(message, retry_after=error.retry_after, hint=hint)
    return Unavailable(message, hint=hint)
