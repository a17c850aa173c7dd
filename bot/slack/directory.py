"""The people as Slack knows them now. People outside the workspace are refused, whatever the policy says.

Also fills the policy's Slack user groups with their current members.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.errors import Forbidden, RefusedBy, Unavailable
from bot.core.json_values import Json, JsonValue, get_path
from bot.core.people import Actor, Identity
from bot.core.policy.directory import PolicyDirectory
from bot.slack.api_client import SlackApi, SlackRefusal
from bot.slack.render.escape import is_person
from bot.slack.ttl_cache import TtlCache

_CACHE_TTL: Final = timedelta(seconds=60)
_NO_CACHE: Final = timedelta(0)
_FRESH_GROUPS_TTL: Final = timedelta(
    seconds=2
)  # a decision looks up several people; Slack allows 20 group calls a minute
_ALL_GROUPS_KEY: Final = ""
_UNKNOWN_USER_CODES: Final = frozenset({"user_not_found", "user_not_visible", "users_not_found"})
_NO_GROUPS_CODES: Final = frozenset({"plan_upgrade_required", "missing_scope"})
_ASK_MEMBER_HINT: Final = "A member of the workspace can ask me instead."


@dataclass(frozen=True, slots=True)
class Organisation:
    """Whose members may use the bot: this workspace's, and this enterprise's unless that is ""."""

    workspace: str
    enterprise: str = ""


class SlackDirectory:
    """`bot.core.people.Directory`: `people` are the policy's, and each is also looked up in Slack by their member id.

    Lookups are cached for a minute. If Slack does not answer, the request is refused. So are guests, bots, deactivated
    users, members of other organisations, and users with incomplete data.
    """

    def __init__(self, api: SlackApi, people: PolicyDirectory, organisation: Organisation, clock: Clock) -> None:
        self._api = api
        self._people = people
        self._organisation = organisation
        self._users = TtlCache(self._fetch_user, clock, _CACHE_TTL)
        self._groups = TtlCache(lambda _: fetch_user_groups(api), clock, _CACHE_TTL)
        self._fresh_groups = TtlCache(lambda _: fetch_user_groups(api), clock, _FRESH_GROUPS_TTL)

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        """Look up a person by member id. `fresh` bypasses the caches of users and groups.

        Raises Forbidden, or Unavailable if Slack does not answer.
        """
        actor = await self._people.get_person(actor_id)
        if not is_person(actor_id):
            raise _build_forbidden_error(
                actor_id, "has no valid Slack member id", "The policy must name people by it (U…)."
            )
        user_info = await self._users.get(actor_id, _NO_CACHE if fresh else None)
        if user_info is None:
            raise _build_forbidden_error(actor_id, "is unknown to Slack", "The policy may hold an old member id.")
        self._check_membership(actor_id, user_info)
        if self._people.policy.user_groups:
            self._people.set_group_members(await (self._fresh_groups if fresh else self._groups).get(_ALL_GROUPS_KEY))
        return actor

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        return await self._people.get_identity(actor, cluster)

    async def get_time_zone(self, actor: Actor) -> str:
        try:
            user_info = await self._users.get(actor.id)
        except Unavailable:
            return ""
        return str(get_path(user_info or {}, "tz") or "")

    def _check_membership(self, actor_id: str, user_info: Json) -> None:
        """Raise Forbidden unless Slack confirms that this person belongs here. A missing fact counts against them.

        `is_stranger` is false for external users who share a channel with us, so the workspace is checked too.
        """
        in_workspace = get_path(user_info, "team_id") == self._organisation.workspace
        enterprise = get_path(user_info, "enterprise_user.enterprise_id")
        if not in_workspace and not (self._organisation.enterprise and enterprise == self._organisation.enterprise):
            raise _build_forbidden_error(actor_id, "belongs to another organisation", _ASK_MEMBER_HINT)
        if user_info.get("deleted") is not False:
            raise _build_forbidden_error(
                actor_id, "is deactivated in Slack", "An admin of the workspace can change that."
            )
        if user_info.get("is_bot") is not False:
            raise _build_forbidden_error(actor_id, "is a bot", _ASK_MEMBER_HINT)
        if user_info.get("is_restricted") is not False or user_info.get("is_ultra_restricted") is not False:
            raise _build_forbidden_error(actor_id, "is a guest here, as far as Slack tells", _ASK_MEMBER_HINT)
        if user_info.get("is_stranger", False) is not False:
            raise _build_forbidden_error(actor_id, "is not a member of this workspace", _ASK_MEMBER_HINT)

    async def _fetch_user(self, actor_id: str) -> Json | None:
        """None where Slack knows nobody of this id."""
        try:
            response = await self._api.call("users.info", user=actor_id)
        except SlackRefusal as refusal:
            if refusal.code in _UNKNOWN_USER_CODES:
                return None
            raise _build_unavailable_error(refusal) from refusal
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
    except SlackRefusal as refusal:
        if refusal.code in _NO_GROUPS_CODES:
            return {}
        raise _build_unavailable_error(refusal) from refusal
    groups = response.get("usergroups")
    if not isinstance(groups, list):
        raise Unavailable(
            "Slack does not say who is in the user groups.", hint="Nothing was done. Try again in a moment."
        )
    return {str(get_path(group, "id")): _parse_member_ids(get_path(group, "users")) for group in groups}


def _parse_member_ids(users: JsonValue) -> frozenset[str]:
    return frozenset(map(str, users)) if isinstance(users, list) else frozenset()


def _build_forbidden_error(actor_id: str, reason: str, hint: str) -> Forbidden:
    return Forbidden(
        f"I cannot accept commands from @{actor_id}, who {reason}.", refused_by=RefusedBy.POLICY, hint=hint
    )


def _build_unavailable_error(refusal: SlackRefusal) -> Unavailable:
    return Unavailable(
        f"I cannot find out now who you are: {refusal.message}", hint="Nothing was done. Try again in a moment."
    )
