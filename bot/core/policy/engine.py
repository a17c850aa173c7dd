"""Who may do what, where: rules in, a decision out. Pure; nothing is allowed by default.

A decision is one of `Allow`, `Confirm` (by the requester), `NeedsApproval` (others must approve) and `Deny`.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields, is_dataclass, replace
from datetime import timedelta
from enum import Enum
from functools import cached_property
from types import MappingProxyType
from typing import Final, TypeAlias, assert_never

from bot.core.alerts.selection import HoldRule
from bot.core.cluster import NamespaceScope
from bot.core.command import Action, Command
from bot.core.json_values import compute_digest
from bot.core.people import Actor, Impersonated, NotAdmitted
from bot.core.plan import EVERY_APP, Effect, Place, Risk
from bot.core.policy.rules import (
    GROUP_PREFIX,
    NOBODY,
    PERSON_KEY,
    WORKSPACE,
    Admission,
    AlertRule,
    ApprovalRule,
    AppRule,
    BreakGlassRule,
    ChannelRule,
    ClusterRule,
    DigestRule,
    Environment,
    Gate,
    Grant,
    Group,
    Mode,
    Person,
    Role,
    UserGroup,
    matches_any,
    widen_place,
)
from bot.core.policy.usual_effects import ALWAYS_GATED_AS, ALWAYS_NEEDS, find_required_command
from bot.core.reply import Mention
from bot.core.rights import changes_cluster

_MAX_NAMES: Final = 6


@dataclass(frozen=True, slots=True)
class Allow:
    """The command is allowed. `grant` is the rule that decided."""

    grant: Grant | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class Confirm:
    """The requester must confirm first. `gate` is the rule that decided."""

    reason: str
    gate: Gate | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class NeedsApproval:
    """Others must approve: every consent must be met.

    `approvers` says who, in words. `gate` is the first gate's rule.
    """

    approvers: str
    reason: str
    approval_rules: tuple[ApprovalRule, ...]
    gate: Gate | None = field(default=None, compare=False)
    accounts: tuple[str, ...] = field(default=(), compare=False)  # the further ids of the listed approvers

    @property
    def timeout(self) -> timedelta:
        return min(approval_rule.within for approval_rule in self.approval_rules)

    @property
    def needs_reason(self) -> bool:
        return any(approval_rule.reason for approval_rule in self.approval_rules)

    @property
    def groups(self) -> tuple[str, ...]:
        """The names of the groups that they were named by."""
        return tuple(dict.fromkeys(group for approval_rule in self.approval_rules for group in approval_rule.groups))

    @property
    def people(self) -> tuple[str, ...]:
        """The ids of all who may approve something of it."""
        return tuple(
            dict.fromkeys(person for approval_rule in self.approval_rules for person in approval_rule.approvers)
        )


@dataclass(frozen=True, slots=True)
class Deny:
    """The command is denied. `reason` says why; `hint` names the people or roles that may run it.

    `lacks_approvers` means that it is granted but has too few approvers. Plans that need no approval are still
    permitted.
    """

    reason: str
    hint: str
    lacks_approvers: bool = False


PolicyDecision: TypeAlias = Allow | Confirm | NeedsApproval | Deny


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
    break_glass: tuple[BreakGlassRule, ...] = ()
    user_groups: tuple[UserGroup, ...] = ()
    # These affect no decision, so `version` leaves them out.
    digests: tuple[DigestRule, ...] = field(default=(), repr=False)
    alerts: tuple[AlertRule, ...] = field(default=(), repr=False)
    groups: tuple[Group, ...] = field(default=(), repr=False)
    owner: str = field(default="", repr=False)
    # This counts towards `version` only where it is used, so that older policies keep theirs.
    admission: Admission = field(default=Admission(), repr=False)
    # The version before unlisted people and pins were filled in: each replica knows other ones.
    file_version: str = field(default="", repr=False)
    holds: tuple[HoldRule, ...] = field(default=(), repr=False)

    @cached_property
    def _people_by_account(self) -> Mapping[str, Person]:
        return {account: person for person in reversed(self.people) for account in (person.id, *person.accounts)}

    @cached_property
    def version(self) -> str:
        """The policy's name and a short hash of its rules, as recorded in the audit. No decision depends on it."""
        if self.file_version:
            return self.file_version
        content = _list_content(self if self.admission == Admission() else (self, self.admission))
        return f"{self.name}@{compute_digest(content)[:12]}"

    @property
    def owner_phrase(self) -> str:
        """Whom to ask, as the subject of a sentence."""
        return f"The owner of the policy ({self.owner})" if self.owner else "The owner of the policy"

    def decide(
        self,
        actor: Actor,
        command: Command,
        place: Place,
        risk: Risk,
        *,
        names: Iterable[str] = (),
        restores: bool = False,
        equivalent_command: str = "",
        effects: Sequence[Effect] = (),
    ) -> PolicyDecision:
        """Decide about one command at one place. A place without a namespace asks for any within the reach.

        `names` are the app's and its workloads', as far as they are known; `restores` tells that the plan goes back to
        the last good revision and no further. `equivalent_command` is the command whose change an undo makes: the gates
        of both apply, and for all but a version the right to make such a change is needed too. Each of a plan's
        `effects` needs a grant for all of its place, and meets its own gates. Without a plan, the usual effect is
        judged.
        """
        grants = self.list_grants(actor.id, place, command)
        if not grants:
            return self._build_denial(actor, command, place)
        if not isinstance(command, Action):
            return Allow(grants[0])
        needed = find_required_command(command, equivalent_command or ALWAYS_NEEDS.get(command.name, ""))
        for checked_place in (place, *(widen_place(effect.place) for effect in effects)):
            if denial := self.check_grant(actor, needed, checked_place):
                return denial
        checked_effects = effects or (Effect(place, tuple(names), risk, ALWAYS_GATED_AS.get(command.name, ())),)
        commands = (command.name, equivalent_command or command.name)
        gates = [
            gate
            for gate in self.gates
            if any(self._gate_applies(gate, actor, commands, effect, restores) for effect in checked_effects)
        ]
        if not gates:
            return Allow(grants[0])
        approval_gates = [(gate, gate.approval_rule) for gate in gates if gate.approval_rule is not None]
        if not approval_gates:
            return Confirm(gates[0].reason, gates[0])
        approver_texts = [self.describe_approvers(approval_rule, actor) for _, approval_rule in approval_gates]
        reason = " ".join(dict.fromkeys(gate.reason for gate, _ in approval_gates if gate.reason))
        if unmet_rule := next(
            (approval_rule for _, approval_rule in approval_gates if self._has_too_few_approvers(approval_rule, actor)),
            None,
        ):
            approvers_text = f"{unmet_rule.quorum} others" if unmet_rule.quorum > 1 else "another person"
            return Deny(
                f"This needs the approval of {approvers_text}, and the policy names too few who could give it.",
                f"{self.owner_phrase} can name more approvers.",
                lacks_approvers=True,
            )
        approvers = {key for _, rule in approval_gates for key in self._list_other_approvers(rule, actor)}
        return NeedsApproval(
            " and ".join(dict.fromkeys(approver_texts)),
            reason,
            tuple(approval_rule for _, approval_rule in approval_gates),
            approval_gates[0][0],
            tuple(key for person in self.people if person.listed and person.id in approvers for key in person.accounts),
        )

    def check_grant(self, actor: Actor, command: Command, place: Place) -> Deny | None:
        """Return the denial if no grant gives this person the command at the place."""
        return None if self.list_grants(actor.id, place, command) else self._build_denial(actor, command, place)

    def may_break_glass(self, actor: Actor, place: Place) -> bool:
        return any(rule.allows(actor.id, place) for rule in self.break_glass)

    def is_same_person(self, first_id: str, second_id: str) -> bool:
        """Whether two ids are one human being: by their accounts, or by the Kubernetes user that both act as."""
        first, second = self.find_person(first_id), self.find_person(second_id)
        return first_id == second_id or (first is not None and second is not None and first.user == second.user)

    def find_visible_namespaces(self, actor: Actor, cluster: str, command: Command | None = None) -> NamespaceScope:
        """The namespaces of a cluster in which this person holds a role: one that covers the command, if given."""
        grants = self.list_grants(actor.id, Place(cluster, ""), command)
        return NamespaceScope(tuple(dict.fromkeys(pattern for grant in grants for pattern in grant.namespaces)))

    def list_clusters(self, actor: Actor, command: Command | None = None) -> tuple[str, ...]:
        """The clusters on which this person holds a role: one that covers the command, if given."""
        return tuple(rule.name for rule in self.clusters if self.list_grants(actor.id, Place(rule.name, ""), command))

    def list_permitted_people(self, command: Command, place: Place) -> tuple[tuple[Person, Grant], ...]:
        """Return the known people who may run a command at a place, each with the first grant that says so."""
        grants = self._find_first_grants(command, place, [person.id for person in self.people])
        return tuple((person, grants[person.id]) for person in self.people if person.id in grants)

    def list_permitted_groups(self, command: Command, place: Place) -> tuple[tuple[UserGroup, Grant], ...]:
        """Return the user groups whose unlisted members may run a command at a place, each with its first grant."""
        groups = self.user_groups if self.admission.unlisted else ()
        grants = self._find_first_grants(command, place, [group.id for group in groups])
        return tuple(
            (group, grants[group.id]) for group in groups if group.id in grants and group.id in grants[group.id].people
        )

    def format_permitted(self, command: Command, place: Place, except_id: str) -> list[str]:
        """Return who may run a command at a place: `@bob` for listed people, `anyone in sre` for the others."""
        people = (person for person, _ in self.list_permitted_people(command, place))
        return [
            *(describe_members(group) for group, _ in self.list_permitted_groups(command, place)),
            *(f"@{person.name}" for person in people if person.listed and person.id != except_id),
        ]

    def is_trusted(self, person: Person) -> bool:
        """Whether a person may be relied on as a second one: listed, or in a trusted group."""
        trusted_groups = (group for group in self.user_groups if group.id in self.admission.trusted_groups)
        return person.listed or any(person.id in group.members for group in trusted_groups)

    def is_production(self, cluster: str) -> bool:
        """Unknown clusters count as production."""
        return self.get_environment(cluster) is Environment.PRODUCTION

    def get_environment(self, cluster: str) -> Environment:
        return next((rule.environment for rule in self.clusters if rule.name == cluster), Environment.PRODUCTION)

    def get_context(self, cluster: str) -> str:
        """The name of a cluster's context in the kubeconfig."""
        return next((rule.context_name for rule in self.clusters if rule.name == cluster), cluster)

    def find_default_place(self, channel: str) -> Place | None:
        return next((rule.place for rule in self.channels if rule.channel == channel), None)

    def find_app_namespace(self, app: str) -> str:
        """The namespace that the policy gives an app; "" where it says nothing."""
        return next((rule.namespace for rule in self.apps if rule.app == app), "")

    def list_roles(self, actor: Actor) -> tuple[tuple[str, str], ...]:
        """(role, where) pairs in words."""
        groups = [group for group in self.user_groups if actor.id in group.members]

        def describe_scope(grant: Grant) -> str:
            names = ", ".join(group.name for group in groups if group.id in grant.people)
            return f"{grant.scope_text} (group {names})" if names else grant.scope_text

        return tuple((grant.role, describe_scope(grant)) for grant in self.grants if is_holder(actor.id, grant))

    def format_names(self, ids: Iterable[str]) -> list[str]:
        """Return the names of the people in the rules: `@bob`, `anyone in sre`. Undefined people are left out."""
        people = {person_id: self.find_person(person_id) for person_id in ids}
        groups = {group.id: group for group in self.user_groups if group.id in people}
        covered = {member_id for group in groups.values() for member_id in group.members}
        untrusted = groups.keys() - self.admission.trusted_groups if self.admission.unlisted else set()
        return [
            f"@{person.name}" if person else describe_members(groups[key], only_listed=key in untrusted)
            for key, person in people.items()
            if (person and key not in covered) or key in groups
        ]

    def find_person(self, actor_id: str) -> Person | None:
        return self._people_by_account.get(actor_id)

    def build_group_mention(self, group: str, text: str = "") -> Mention:
        """Return a mention of a group that notifies its people, or nobody where there is no such group."""
        members = next((candidate.members for candidate in self.groups if candidate.name == group), ())
        user_group = next((group for group in self.user_groups if group.id in members), None)
        people = tuple(
            Actor(person.id, person.name)
            for person in map(self.find_person, user_group.members if user_group else members)
            if person and (person.listed or (WORKSPACE not in members and self.is_trusted(person)))
        )
        if user_group and user_group.id != WORKSPACE:
            return Mention((), (user_group.id,), text, people)
        return Mention(people, (group,) if people else (), text)

    def get_identity(self, actor: Actor, cluster: str) -> Impersonated:
        """Return the identity of this person on a cluster, with the groups of their roles there."""
        person = self.find_person(actor.id)
        if person is None:
            raise self.build_unknown_person_error(actor)
        granted_roles = {grant.role for grant in self.list_grants(actor.id, Place(cluster, ""))}
        role_names = [role.name for role in self.roles if role.name in granted_roles]
        groups = tuple(sorted(f"{GROUP_PREFIX}{name}" for name in role_names))
        match self.mode:
            case Mode.PERSON:
                return Impersonated(person.user, groups)
            case Mode.ROLE:
                extra = MappingProxyType({PERSON_KEY: (person.id,)})
                return Impersonated(f"{GROUP_PREFIX}{role_names[-1] if role_names else NOBODY}", groups, extra)
            case _:
                assert_never(self.mode)

    def list_grants(self, actor_id: str, place: Place, command: Command | None = None) -> tuple[Grant, ...]:
        """Return the roles of a person at a place, or anywhere on the cluster where the place has no namespace.

        With a command, only what covers it. To change what belongs to the whole cluster, such as a node, takes a grant
        for all its namespaces.
        """
        return tuple(
            grant for grant in self.grants if is_holder(actor_id, grant) and self._grant_allows(grant, place, command)
        )

    def build_unknown_person_error(self, actor: Actor, unread_groups: Sequence[str] = ()) -> NotAdmitted:
        """`unread_groups` are the names of groups with a role whose members the front end does not show."""
        if unread_groups:
            groups = _join_with_or(unread_groups)
            text = f"I cannot see who is in the Slack group {groups}, and @{actor.name} has no other role."
            cure = "can find the cause with `steersman doctor`"
        elif self.admission.unlisted:
            text, cure = f"@{actor.name} is in no Slack group that has a role in the policy.", "can give you access"
        else:
            text, cure = f"@{actor.name} is not in the policy yet.", "can add you to it"
        return NotAdmitted(actor, text, hint=f"{self.owner_phrase} {cure}.")

    def _find_first_grants(self, command: Command, place: Place, ids: Sequence[str]) -> Mapping[str, Grant]:
        allowing_grants = [grant for grant in self.grants if self._grant_allows(grant, place, command)]
        first = {
            key: grant
            for grant in reversed(allowing_grants)
            for key in (ids if WORKSPACE in grant.people else grant.people)
        }
        required_command = replace(command, name=ALWAYS_NEEDS[command.name]) if command.name in ALWAYS_NEEDS else None
        return {
            key: first[key]
            for key in ids
            if key in first and (required_command is None or self.list_grants(key, place, required_command))
        }

    def _grant_allows(self, grant: Grant, place: Place, command: Command | None) -> bool:
        return (
            grant.covers_place(place)
            and (command is None or self._get_role(grant).covers(command))
            and ("*" in grant.namespaces or command is None or not changes_cluster(command))
        )

    def _get_role(self, grant: Grant) -> Role:
        """Return a role by name. An undefined role grants nothing."""
        return next((role for role in self.roles if role.name == grant.role), Role(grant.role, reads=False))

    def _gate_applies(self, gate: Gate, actor: Actor, commands: Sequence[str], effect: Effect, restores: bool) -> bool:
        if actor.id in gate.exempt or (
            restores and gate.approval_rule is not None and actor.id in gate.approval_rule.undo_alone
        ):
            return False
        place = effect.place
        return (
            effect.risk >= gate.from_risk
            and self.get_environment(place.cluster) in gate.environments
            and matches_any(gate.clusters, place.cluster)
            and (
                not place.namespace or matches_any(gate.namespaces, place.namespace)
            )  # a whole cluster includes them all
            and any(matches_any(gate.commands, name) for name in (*commands, *effect.also_gated_as))
            and (
                "*" in gate.apps
                or EVERY_APP in effect.names
                or any(matches_any(gate.apps, name) for name in effect.names)
            )
        )

    def _list_other_approvers(self, approval_rule: ApprovalRule, actor: Actor) -> list[str]:
        """Return the ids of the approvers, without the requester."""
        return [approver for approver in approval_rule.approvers if not self.is_same_person(approver, actor.id)]

    def _has_too_few_approvers(self, approval_rule: ApprovalRule, actor: Actor) -> bool:
        """Return whether there are too few approvers. A user group that is not loaded yet is assumed to have enough."""
        others = self._list_other_approvers(approval_rule, actor)
        unknown = any(group.id in others for group in self.user_groups)
        return not unknown and len(self.format_names(others)) < approval_rule.quorum

    def describe_approvers(self, approval_rule: ApprovalRule, actor: Actor) -> str:
        """`@bob or @dave`, `two of @bob, @dave or @erin`."""
        approvers_text = (
            join_first_names(self.format_names(self._list_other_approvers(approval_rule, actor))) or "nobody else"
        )
        return f"{approval_rule.quorum} of {approvers_text}" if approval_rule.quorum > 1 else approvers_text

    def _build_denial(self, actor: Actor, command: Command, place: Place) -> Deny:
        permitted_names = self.format_permitted(command, place, actor.id)
        may_see = isinstance(command, Action) or self.list_grants(actor.id, place)
        reason = f"You may not {f'`{command.name}`' if may_see else 'see anything'} in {place}."
        whole_cluster = Place(place.cluster, "")
        if place.namespace == "*" and self.list_grants(actor.id, whole_cluster, command):
            reason = f"You may not `{command.name}` all of {place.cluster}, but only where your role is."
            others = f" For all of it, ask {join_first_names(permitted_names)}." if permitted_names else ""
            return Deny(reason, f"Name a namespace: `in shop`.{others}")
        cluster_grants = self.list_grants(actor.id, whole_cluster)
        if changes_cluster(command) and any(self._get_role(grant).covers(command) for grant in cluster_grants):
            hint = (
                f"Ask {join_first_names(permitted_names)}." if permitted_names else f"{self.owner_phrase} can give one."
            )
            return Deny(reason, f"It changes the whole cluster, so it takes a grant for all namespaces. {hint}")
        if not permitted_names:
            owner = f"its owner ({self.owner})" if self.owner else "its owner"
            return Deny(reason, f"Nobody in the policy may; {owner} can change that.")
        # A role that they have elsewhere, and that nobody has here, is not what they lack.
        roles_here = {grant.role for grant in self.grants if grant.covers_place(place)}
        misleading_roles = {grant.role for grant in self.grants if is_holder(actor.id, grant)} - roles_here
        covering_roles = [
            role.name for role in self.roles if role.covers(command) and role.name not in misleading_roles
        ]
        return Deny(reason, f"The role {_join_with_or(covering_roles)} may: ask {join_first_names(permitted_names)}.")


def is_holder(actor_id: str, grant: Grant) -> bool:
    """Whether a grant is this person's. Who is a full member of the workspace is checked by the directory."""
    return actor_id in grant.people or (bool(actor_id) and WORKSPACE in grant.people)


def describe_members(group: UserGroup, *, only_listed: bool = False) -> str:
    """`anyone in sre`, `anyone listed in sre`, `anyone in the workspace`."""
    name = "the workspace" if group.id == WORKSPACE else group.name
    return f"anyone listed in {name}" if only_listed else f"anyone in {name}"


def join_first_names(names: Sequence[str]) -> str:
    """`@bob or @dave`; of many the first, and how many more."""
    if len(names) > _MAX_NAMES:
        names = [*names[: _MAX_NAMES - 1], f"{len(names) - _MAX_NAMES + 1} more"]
    return _join_with_or(names) if names else ""


def _join_with_or(words: Sequence[str]) -> str:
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
