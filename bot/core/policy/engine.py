"""Who may do what, where: rules in, a decision out. Pure; nothing is allowed by default.

A decision is one of `Allow`, `Confirm` (by the requester), `Ask` (others must approve) and `Deny`.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields, is_dataclass, replace
from datetime import timedelta
from enum import Enum
from functools import cached_property
from types import MappingProxyType
from typing import Final, TypeAlias, assert_never

from bot.core.cluster import Reach
from bot.core.command import Action, Command
from bot.core.errors import Forbidden, Judge
from bot.core.json_values import digest
from bot.core.people import Actor, Impersonated
from bot.core.plan import EVERY_APP, Effect, Place, Risk
from bot.core.policy.rules import (
    GROUP_PREFIX,
    NOBODY,
    PERSON_KEY,
    AlertRule,
    AppRule,
    ChannelRule,
    ClusterRule,
    Consent,
    DigestRule,
    Environment,
    Gate,
    Glass,
    Grant,
    Group,
    Mode,
    Person,
    Role,
    UserGroup,
    matches,
    widen_place,
)
from bot.core.policy.usual_effects import ALWAYS_MAKES, ALWAYS_NEEDS, find_needed
from bot.core.reply import Mention
from bot.core.rights import changes_cluster

_MOST_NAMED: Final = 6


@dataclass(frozen=True, slots=True)
class Allow:
    """The command is allowed. `by` is the rule that decided."""

    by: Grant | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class Confirm:
    """The requester must confirm first. `by` is the rule that decided."""

    reason: str
    by: Gate | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class Ask:
    """Others must approve: every consent must be met. `approvers` says who, in words. `by` is the first gate's rule."""

    approvers: str
    reason: str
    consents: tuple[Consent, ...]
    by: Gate | None = field(default=None, compare=False)

    @property
    def within(self) -> timedelta:
        return min(consent.within for consent in self.consents)

    @property
    def wants_reason(self) -> bool:
        return any(consent.reason for consent in self.consents)

    @property
    def groups(self) -> tuple[str, ...]:
        """The names of the groups that they were named by."""
        return tuple(dict.fromkeys(group for consent in self.consents for group in consent.groups))

    @property
    def people(self) -> tuple[str, ...]:
        """The ids of all who may approve something of it."""
        return tuple(dict.fromkeys(person for consent in self.consents for person in consent.approvers))


@dataclass(frozen=True, slots=True)
class Deny:
    """The command is denied. `reason` says why; `way_out` names the people or roles that may run it.

    `unmet` means that it is granted but has too few approvers. Plans that need no approval are still permitted.
    """

    reason: str
    way_out: str
    unmet: bool = False


PolicyDecision: TypeAlias = Allow | Confirm | Ask | Deny


@dataclass(frozen=True)
class Policy:
    """All rules of one installation."""

    name: str
    clusters: tuple[ClusterRule, ...]
    people: tuple[Person, ...]
    roles: tuple[Role, ...]
    grants: tuple[Grant, ...]
    gates: tuple[Gate, ...] = ()
    channels: tuple[ChannelRule, ...] = ()
    apps: tuple[AppRule, ...] = ()
    kinds: tuple[str, ...] = ()  # plural.group, what `get` and `show` may show besides Kubernetes' own
    mode: Mode = Mode.PERSON
    glass: tuple[Glass, ...] = ()
    user_groups: tuple[UserGroup, ...] = ()
    # These affect no decision, so `version` leaves them out.
    digests: tuple[DigestRule, ...] = field(default=(), repr=False)
    alerts: tuple[AlertRule, ...] = field(default=(), repr=False)
    groups: tuple[Group, ...] = field(default=(), repr=False)

    @cached_property
    def _by_account(self) -> Mapping[str, Person]:
        return {account: one for one in reversed(self.people) for account in (one.id, *one.accounts)}

    @cached_property
    def version(self) -> str:
        """The policy's name and a short hash of its rules, as recorded in the audit. No decision depends on it."""
        return f"{self.name}@{digest(_list_content(self))[:12]}"

    def decide(
        self,
        actor: Actor,
        command: Command,
        place: Place,
        risk: Risk,
        *,
        names: Iterable[str] = (),
        restores: bool = False,
        makes: str = "",
        effects: Sequence[Effect] = (),
    ) -> PolicyDecision:
        """Decide about one command at one place. A place without a namespace asks for any within the reach.

        `names` are the app's and its workloads', as far as they are known; `restores` tells that the plan goes back to
        the last good revision and no further. `makes` is the command whose change an undo makes: the gates of both
        apply, and for all but a version the right to make such a change is needed too. Each of a plan's `effects`
        needs a grant for all of its place, and meets its own gates. Without a plan, the usual effect is judged.
        """
        granted = self.grants_of(actor.id, place, command)
        if not granted:
            return self._denial(actor, command, place)
        if not isinstance(command, Action):
            return Allow(granted[0])
        needed = find_needed(command, makes or ALWAYS_NEEDS.get(command.name, ""))
        for there in (place, *(widen_place(effect.place) for effect in effects)):
            if denial := self.check_grant(actor, needed, there):
                return denial
        judged = effects or (Effect(place, tuple(names), risk, ALWAYS_MAKES.get(command.name, ())),)
        commands = (command.name, makes or command.name)
        gates = [one for one in self.gates if any(self._stands(one, actor, commands, it, restores) for it in judged)]
        if not gates:
            return Allow(granted[0])
        asks = [(gate, gate.consent) for gate in gates if gate.consent is not None]
        if not asks:
            return Confirm(gates[0].reason, gates[0])
        words = [self._asked(consent, actor) for _, consent in asks]
        reason = " ".join(dict.fromkeys(gate.reason for gate, _ in asks if gate.reason))
        if short := next((consent for _, consent in asks if self._too_few(consent, actor)), None):
            who = f"{short.quorum} others" if short.quorum > 1 else "another person"
            return Deny(
                f"This needs the approval of {who}, and the policy names too few who could give it.",
                "The owner of the policy can name more approvers.",
                unmet=True,
            )
        return Ask(" and ".join(dict.fromkeys(words)), reason, tuple(consent for _, consent in asks), asks[0][0])

    def check_grant(self, actor: Actor, command: Command, place: Place) -> Deny | None:
        """Return the denial if no grant gives this person the command at the place."""
        return None if self.grants_of(actor.id, place, command) else self._denial(actor, command, place)

    def may_break_glass(self, actor: Actor, place: Place) -> bool:
        return any(glass.opens_for(actor.id, place) for glass in self.glass)

    def same_person(self, one: str, other: str) -> bool:
        """Whether two ids are one human being: by their accounts, or by the Kubernetes user that both act as."""
        first, second = self.find(one), self.find(other)
        return one == other or (first is not None and second is not None and first.user == second.user)

    def reach(self, actor: Actor, cluster: str, command: Command | None = None) -> Reach:
        """The namespaces of a cluster in which this person holds a role: one that covers the command, if given."""
        grants = self.grants_of(actor.id, Place(cluster, ""), command)
        return Reach(tuple(dict.fromkeys(pattern for grant in grants for pattern in grant.namespaces)))

    def clusters_of(self, actor: Actor, command: Command | None = None) -> tuple[str, ...]:
        """The clusters on which this person holds a role: one that covers the command, if given."""
        return tuple(rule.name for rule in self.clusters if self.grants_of(actor.id, Place(rule.name, ""), command))

    def holders(self, command: Command, place: Place) -> tuple[tuple[Person, Grant], ...]:
        """Return all people who may run a command at a place, each with the first grant that says so."""
        giving = [grant for grant in self.grants if self._gives(grant, place, command)]
        first = {one: grant for grant in reversed(giving) for one in grant.people}
        also = replace(command, name=ALWAYS_NEEDS[command.name]) if command.name in ALWAYS_NEEDS else None
        people = (person for person in self.people if person.id in first)
        return tuple((one, first[one.id]) for one in people if also is None or self.grants_of(one.id, place, also))

    def production(self, cluster: str) -> bool:
        """Unknown clusters count as production."""
        return self.environment(cluster) is Environment.PRODUCTION

    def environment(self, cluster: str) -> Environment:
        return next((rule.environment for rule in self.clusters if rule.name == cluster), Environment.PRODUCTION)

    def default_place(self, channel: str) -> Place | None:
        return next((rule.place for rule in self.channels if rule.channel == channel), None)

    def home(self, app: str) -> str:
        """The namespace that the policy gives an app; "" where it says nothing."""
        return next((rule.namespace for rule in self.apps if rule.app == app), "")

    def roles_of(self, actor: Actor) -> tuple[tuple[str, str], ...]:
        """(role, where) pairs in words."""
        return tuple((grant.role, grant.where) for grant in self.grants if actor.id in grant.people)

    def called(self, ids: Iterable[str]) -> list[str]:
        """Return the names of the people in the rules: `@bob`, `anyone in sre`. Undefined people are left out."""
        groups = {group.id: f"anyone in {group.name}" for group in self.user_groups}
        found = [(one, self.find(one)) for one in ids]
        return [f"@{person.name}" if person else groups[one] for one, person in found if person or one in groups]

    def find(self, actor_id: str) -> Person | None:
        return self._by_account.get(actor_id)

    def mention(self, group: str, text: str = "") -> Mention:
        """Return a mention of a group that notifies its people, or nobody where there is no such group."""
        members = next((one.members for one in self.groups if one.name == group), ())
        door = next((one for one in self.user_groups if one.id in members), None)
        people = tuple(Actor(one.id, one.name) for one in map(self.find, door.members if door else members) if one)
        if door:
            return Mention((), (door.id,), text, people)
        return Mention(people, (group,) if people else (), text)

    def identity(self, actor: Actor, cluster: str) -> Impersonated:
        """Return the identity of this person on a cluster, with the groups of their roles there."""
        person = self.find(actor.id)
        if person is None:
            raise unknown_person(actor.id)
        granted = {grant.role for grant in self.grants_of(actor.id, Place(cluster, ""))}
        held = [role.name for role in self.roles if role.name in granted]
        groups = tuple(sorted(f"{GROUP_PREFIX}{name}" for name in held))
        match self.mode:
            case Mode.PERSON:
                return Impersonated(person.user, groups)
            case Mode.ROLE:
                extra = MappingProxyType({PERSON_KEY: (person.id,)})
                return Impersonated(f"{GROUP_PREFIX}{held[-1] if held else NOBODY}", groups, extra)
            case _:
                assert_never(self.mode)

    def grants_of(self, actor_id: str, place: Place, command: Command | None = None) -> tuple[Grant, ...]:
        """Return the roles of a person at a place, or anywhere on the cluster where the place has no namespace.

        With a command, only what covers it. To change what belongs to the whole cluster, such as a node, takes a grant
        for all its namespaces.
        """
        return tuple(grant for grant in self.grants if actor_id in grant.people and self._gives(grant, place, command))

    def _gives(self, grant: Grant, place: Place, command: Command | None) -> bool:
        return (
            grant.holds_at(place)
            and (command is None or self._role(grant).covers(command))
            and ("*" in grant.namespaces or command is None or not changes_cluster(command))
        )

    def _role(self, grant: Grant) -> Role:
        """Return a role by name. An undefined role grants nothing."""
        return next((role for role in self.roles if role.name == grant.role), Role(grant.role, reads=False))

    def _stands(self, gate: Gate, actor: Actor, commands: Sequence[str], effect: Effect, restores: bool) -> bool:
        if actor.id in gate.exempt or (restores and gate.consent is not None and actor.id in gate.consent.undo_alone):
            return False
        place = effect.place
        return (
            effect.risk >= gate.from_risk
            and self.environment(place.cluster) in gate.environments
            and matches(gate.clusters, place.cluster)
            and (not place.namespace or matches(gate.namespaces, place.namespace))  # a whole cluster includes them all
            and any(matches(gate.commands, name) for name in (*commands, *effect.gates_of))
            and (
                "*" in gate.apps or EVERY_APP in effect.names or any(matches(gate.apps, name) for name in effect.names)
            )
        )

    def _others(self, consent: Consent, actor: Actor) -> list[str]:
        """Return the ids of the approvers, without the requester."""
        return [one for one in consent.approvers if not self.same_person(one, actor.id)]

    def _too_few(self, consent: Consent, actor: Actor) -> bool:
        """Return whether there are too few approvers. A user group that is not loaded yet is assumed to have enough."""
        others = self._others(consent, actor)
        unknown = any(group.id in others for group in self.user_groups)
        return not unknown and len(self.called(others)) < consent.quorum

    def _asked(self, consent: Consent, actor: Actor) -> str:
        """`@bob or @dave`, `two of @bob, @dave or @erin`."""
        who = some(self.called(self._others(consent, actor))) or "nobody else"
        return f"{consent.quorum} of {who}" if consent.quorum > 1 else who

    def _denial(self, actor: Actor, command: Command, place: Place) -> Deny:
        helpful = [role.name for role in self.roles if role.covers(command)]
        holders = [f"@{person.name}" for person, _ in self.holders(command, place) if person.id != actor.id]
        may_see = isinstance(command, Action) or self.grants_of(actor.id, place)
        reason = f"You may not {f'`{command.name}`' if may_see else 'see anything'} in {place}."
        anywhere = Place(place.cluster, "")
        if place.namespace == "*" and self.grants_of(actor.id, anywhere, command):
            reason = f"You may not `{command.name}` all of {place.cluster}, but only where your role is."
            others = f" For all of it, ask {some(holders)}." if holders else ""
            return Deny(reason, f"Name a namespace: `in shop`.{others}")
        held = self.grants_of(actor.id, anywhere)
        if changes_cluster(command) and any(self._role(grant).covers(command) for grant in held):
            ask = f"Ask {some(holders)}." if holders else "The owner of the policy can give one."
            return Deny(reason, f"It changes the whole cluster, so it takes a grant for all namespaces. {ask}")
        if not holders:
            return Deny(reason, "Nobody in the policy may; its owner can change that.")
        return Deny(reason, f"The role {_or(helpful)} may: ask {some(holders)}.")


def unknown_person(actor_id: str) -> Forbidden:
    return Forbidden(
        f"@{actor_id} is not in the policy yet.",
        judge=Judge.POLICY,
        hint="The owner of the policy can add you to it.",
    )


def some(names: Sequence[str]) -> str:
    """`@bob or @dave`; of many the first, and how many more."""
    if len(names) > _MOST_NAMED:
        names = [*names[: _MOST_NAMED - 1], f"{len(names) - _MOST_NAMED + 1} more"]
    return _or(names) if names else ""


def _or(words: Sequence[str]) -> str:
    return words[0] if len(words) == 1 else f"{', '.join(words[:-1])} or {words[-1]}"


def _list_content(value: object) -> object:
    """Return rules as nested lists of plain values, so that renaming a class or field keeps the policy's version.

    Fields without `compare` (line numbers) or without `repr` (what affects no decision) are left out.
    """
    if is_dataclass(value):
        return [_list_content(getattr(value, field.name)) for field in fields(value) if field.compare and field.repr]
    if isinstance(value, tuple):
        return [_list_content(member) for member in value]
    if isinstance(value, timedelta):
        return value.total_seconds()
    return value.value if isinstance(value, Enum) else value
