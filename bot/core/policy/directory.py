"""The people of a policy as a directory, and the policy that is in force."""

from collections.abc import Mapping

from bot.core.people import Actor, Identity
from bot.core.policy.engine import Policy
from bot.core.policy.pins import Pins
from bot.core.policy.rules import WORKSPACE, Person
from bot.core.policy.user_groups import choose_name, with_members, with_pins


class PolicyDirectory:
    """Finds the people of the policy by any of their accounts. Without `pins`, an e-mail address is nobody."""

    def __init__(self, policy: Policy, pins: Pins | None = None) -> None:
        self._unexpanded_policy = policy
        self._pins = pins
        self._members: Mapping[str, frozenset[str]] | None = None
        self._looked_up: dict[str, Person | None] = {}
        self._refused_accounts: set[str] = set()
        self._pinned_ids: dict[str, str] = {}
        self._read_addresses: set[str] = set()
        self._policy = policy

    @property
    def policy(self) -> Policy:
        """The policy in force, with its user groups and addresses as they were last filled."""
        return self._policy

    @property
    def pinned_ids(self) -> Mapping[str, str]:
        """The member id of each pinned address of the policy."""
        return {key: self._pinned_ids[key] for key in self._policy.admission.addresses if key in self._pinned_ids}

    def set_policy(self, policy: Policy) -> None:
        """Switch to this policy. Running actions use it from their next decision."""
        self._unexpanded_policy = policy
        self._fill_policy()

    def set_group_members(self, members: Mapping[str, frozenset[str]]) -> None:
        """Set the current members of each user group, by its id."""
        if members != self._members:
            self._members = members
            self._fill_policy()

    def set_member(self, member_id: str, person: Person | None) -> None:
        """Set what the front end says of an account: a full member, or None for one that never counts unlisted."""
        if member_id not in self._looked_up or self._looked_up[member_id] != person:
            self._looked_up[member_id] = person
            self._fill_policy()

    def set_refused(self, account: str, is_refused: bool) -> None:
        """Set whether the front end refuses an account. Such a one is in no user group, and so lends none."""
        if is_refused != (account in self._refused_accounts):
            self._refused_accounts ^= {account}
            self._fill_policy()

    async def read_pins(self) -> None:
        """Read the pins of the addresses that are new in the policy. Raises StoreUnavailable."""
        new_addresses = set(self._policy.admission.addresses) - self._read_addresses
        if self._pins and new_addresses:
            ids = {address: await self._pins.read_id(address) for address in new_addresses}
            self._pinned_ids |= {address: member_id for address, member_id in ids.items() if member_id}
            self._read_addresses |= new_addresses
            self._fill_policy()

    async def pin_address(self, address: str, member_id: str) -> None:
        """Pin an address to a member id, unless it is pinned already. Raises StoreUnavailable."""
        if self._pins and (person := self._unexpanded_policy.find_person(address)):
            self._pinned_ids[address] = await self._pins.pin_address(address, Actor(member_id, person.name))
            self._fill_policy()

    async def get_person(self, actor_id: str, *, fresh: bool = False) -> Actor:
        person = self._policy.find_person(actor_id)
        if person is None:
            member = self._looked_up.get(actor_id)
            actor = Actor(actor_id, choose_name(self._policy, actor_id, member.name) if member else actor_id)
            raise self._policy.build_unknown_person_error(actor, self._list_unread_groups() if member else ())
        return Actor(person.id, person.name)

    async def get_decider(self, actor_id: str) -> Actor:
        return await self.get_person(actor_id, fresh=True)

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        return self._policy.get_identity(actor, cluster)

    async def get_time_zone(self, actor: Actor) -> str:
        return ""

    def _list_unread_groups(self) -> list[str]:
        """Return the names of the user groups with a role that the front end left out of its answer."""
        if self._members is None:
            return []
        unread = {key for grant in self._policy.grants for key in grant.people} - {WORKSPACE, *self._members}
        return [group.name for group in self._policy.user_groups if group.id in unread]

    def _fill_policy(self) -> None:
        pinned_policy = with_pins(self._unexpanded_policy, self._pinned_ids)
        members = {group: ids - self._refused_accounts for group, ids in (self._members or {}).items()}
        self._policy = with_members(pinned_policy, members, self._looked_up)
