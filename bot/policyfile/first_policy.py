"""The text of a first policy, from what `steersman init` asks."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.plan import Place
from bot.core.policy.rules import ClusterRule
from bot.policyfile.models import is_user_group

ROLES: Final[Mapping[str, str]] = {
    "viewer": "[reads]",
    "deployer": '[reads, deploy, promote, scale, undo, "rollout *", lock, unlock, ack, silence, unsilence, '
    '"digest *", "alerts *"]',
    "admin": '[reads, "*"]',
}
"""The commands of each role, from the narrowest to the widest."""
_SECRET_COMMENT: Final = (
    '# No role has the `secret` commands yet: neither `reads` nor "*" covers them. To give them, add "secret *" to a',
    "# role's commands, then apply what `steersman rbac --cluster NAME` prints on each cluster (docs/secrets.md).",
)
EVERYBODY: Final = "workspace"
"""The policy's word for all full members of the workspace."""


@dataclass(frozen=True, slots=True)
class Member:
    """A person (member id or e-mail address) or a group (user group id or `EVERYBODY`), with one of `ROLES`."""

    id: str
    name: str
    role: str

    @property
    def is_group(self) -> bool:
        return self.id == EVERYBODY or is_user_group(self.id)


@dataclass(frozen=True, slots=True)
class Team:
    """What a first policy says. The first member is its owner; `channel` has `place` as its default."""

    clusters: tuple[ClusterRule, ...]
    members: tuple[Member, ...] = ()
    approvers: tuple[Member, ...] = ()
    channel: str = ""
    place: Place | None = None

    @property
    def people(self) -> tuple[Member, ...]:
        return tuple(member for member in self.members if not member.is_group)

    @property
    def has_sole_approver(self) -> bool:
        """Whether the only listed person is the only approver, so that nobody could approve their own changes."""
        return len(self.approvers) == 1 and self.approvers == self.people


def write_first_policy(team: Team) -> str:
    """Write a policy for the team on all namespaces of its clusters, as YAML with comments."""
    sections = {
        "clusters: # under the names that people type": [_format_cluster(cluster) for cluster in team.clusters],
        "people: # by their e-mail address in Slack, or their member id": [
            f"{_quote(person.id)}: {{name: {_quote(person.name)}, user: {_quote(person.name)}}}"
            for person in team.people
        ],
        "groups: # user groups of Slack by their ids; `workspace` is all full members": [
            f"{_quote(member.name)}: {member.id}" for member in team.members if member.is_group
        ],
        "roles:": [*_SECRET_COMMENT, *(f"{role}: {{commands: {commands}}}" for role, commands in ROLES.items())],
        "grants:": [
            f'- {{{_format_members(holders)}, role: {role}, clusters: ["*"], namespaces: ["*"]}}'
            for role in ROLES
            if (holders := [member for member in team.members if member.role == role])
        ],
        "gates:": list(_list_gates(team)),
        "channels: # the place that a line in this channel means if it names none": [
            f"{team.channel}: {{cluster: {_quote(place.cluster)}, namespace: {_quote(place.namespace)}}}"
            for place in filter(None, [team.place])
        ],
    }
    lines = list(_list_header(team))
    for title, entries in sections.items():
        lines += ["", title, *(f"  {entry}" for entry in entries)] if entries else []
    return "\n".join([*lines, ""])


def _list_header(team: Team) -> Iterator[str]:
    yield "# Who may do what, where. `steersman policy check policy.yaml` says what is wrong with it, and"
    yield "# docs/policy.md explains every key. A running bot reads each change at once."
    yield "version: 1"
    yield "name: our policy"
    yield f"owner: {_quote(team.members[0].id)} # people without access are told to ask this person"
    yield "identity: role # the clusters see the role and, in their audit log, the person"
    if domains := sorted({person.id.rpartition("@")[2] for person in team.people if "@" in person.id}):
        yield f"email-domains: {_format_list(domains)}"
    if team.people != team.members:
        yield "members: slack # the members of the groups below need not be listed"
    if trusted := [approver.name for approver in team.approvers if approver.is_group]:
        yield f"trusted-groups: {_format_list(trusted)} # everyone who can join them in Slack can approve"


def _list_gates(team: Team) -> Iterator[str]:
    yield "- {risk: danger, confirm: true, reason: This change is risky.}"
    if not team.approvers:
        return
    yield "- environments: [production]"
    yield "  risk: change"
    yield f"  ask: {{{_format_members(team.approvers)}, within: 30m}}"
    yield "  reason: Changes to production need a second person."
    if team.has_sole_approver:
        yield f"  exempt: {{{_format_members(team.approvers)}}} # remove this line when `ask` has a second approver"
        yield "- {environments: [production], risk: change, confirm: true, reason: This changes production.}"


def _format_cluster(cluster: ClusterRule) -> str:
    context = f", context: {_quote(cluster.context)}" if cluster.context else ""
    return f"{_quote(cluster.name)}: {{environment: {cluster.environment.value}{context}}}"


def _format_members(members: Sequence[Member]) -> str:
    keys = {
        "people": [member.id for member in members if not member.is_group],
        "groups": [member.name for member in members if member.is_group],
    }
    return ", ".join(f"{key}: {_format_list(names)}" for key, names in keys.items() if names)


def _format_list(names: Iterable[str]) -> str:
    return f"[{', '.join(_quote(name) for name in names)}]"


def _quote(text: str) -> str:
    """Quote all but plain words. Helm reads the policy too, and takes `no` or `on` for a boolean."""
    is_plain = re.fullmatch(r"[A-Za-z][-\w.@]*", text, re.ASCII) and text.lower() not in _YAML_WORDS
    return text if is_plain else json.dumps(text)


_YAML_WORDS: Final = frozenset({"y", "n", "yes", "no", "on", "off", "true", "false", "null"})
