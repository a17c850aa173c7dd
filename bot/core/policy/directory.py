"""The people of a policy as a directory, and the policy that is in force."""

from collections.abc import Mapping
from types import MappingProxyType

from bot.core.people import Actor, Identity
from bot.core.policy.engine import Policy, build_unknown_person_error
from bot.core.policy.user_groups import with_members


class PolicyDirectory:
    """Finds the people of the policy by any of their accounts."""

    def __init__(self, policy: Policy) -> None:
        self._unexpanded_policy = policy
        self._members: Mapping[str, frozenset[str]] = MappingProxyType({})
        self._policy = policy

    @property
    def policy(self) -> Policy:
        """The policy in force, with its user groups as they were last filled."""
        return self._policy

    def set_policy(self, policy: Policy) -> None:
        """Switch to this policy. Running actions use it from their next decision."""
        self._unexpanded_policy = policy
        self._policy = with_members(policy, self._members)

    def set_group_members(self, members: Mapping[str, frozenset[str]]) -> None:
        """Set the current members of each user group, by its id."""
        if members != self._members:
            self._members = members
            self._policy = with_members(self._unexpanded_policy, members)

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        person = self._policy.find_person(actor_id)
        if person is None:
            raise build_unknown_person_error(actor_id)
        return Actor(person.id, person.name)

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        return self._policy.get_identity(actor, cluster)

    async def get_time_zone(self, actor: Actor) -> str:
        return ""
