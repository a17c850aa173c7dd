"""The rules of a policy, as values: clusters, people, roles, grants, gates, and who may use break-glass. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from enum import StrEnum
from fnmatch import fnmatchcase
from typing import Final, assert_never

from bot.core.alerts.selection import EVERYTHING, Selection
from bot.core.command import Action, Command, Decision, Query
from bot.core.people import Impersonated
from bot.core.plan import Place, Risk
from bot.core.rights import is_secret_command
from bot.core.schedules.schedule import Schedule
from bot.core.severity import Severity

GROUP_PREFIX: Final = "steersman:"
"""Rights are bound to groups that only the bot can assume: no login of the company carries them."""
PERSON_KEY: Final = "steersman/person"
"""Under this key of Impersonate-Extra the audit log of a cluster names the person where the user is a role's.

Constrained impersonation takes keys with a prefix only (`validateExtra` in the API server).
"""
OBSERVER: Final = "observer"
"""The role of the work that has no person behind it."""
OBSERVER_IDENTITY: Final = Impersonated(f"{GROUP_PREFIX}{OBSERVER}", (f"{GROUP_PREFIX}{OBSERVER}",))
"""The identity that reads clusters when no person asks."""
NOBODY: Final = "nobody"
"""The role, in `Mode.ROLE`, of a person without one: no cluster lets the bot impersonate it."""
WORKSPACE: Final = "all members"
"""The id of the user group of all full members of the workspace. No person's id has a space."""


class Mode(StrEnum):
    """Which Kubernetes user a person acts as. In both modes the groups come from their roles.

    `PERSON`: as their own user, so each new colleague is named in the bot's rights. `ROLE`: as the user of the role
    (of several, the one that the policy names last), with the person in Impersonate-Extra.
    """

    PERSON = "person"
    ROLE = "role"


class Environment(StrEnum):
    """What a cluster is used for. Writes never go to production by default."""

    PRODUCTION = "production"
    STAGING = "staging"
    DEVELOPMENT = "development"


@dataclass(frozen=True, slots=True)
class ClusterRule:
    """A cluster that the bot serves. It counts as production unless stated otherwise, as in the policy file.

    `context` is its context in the kubeconfig, "" where that is its name.
    """

    name: str
    environment: Environment = Environment.PRODUCTION
    context: str = field(default="", repr=False)

    @property
    def context_name(self) -> str:
        return self.context or self.name


@dataclass(frozen=True, slots=True)
class Person:
    """A person of the policy: their front end id, a name to read, and the Kubernetes user that they act as.

    `accounts` are further ids of the same person. A person who is not `listed` is known only from the front end.
    """

    id: str
    name: str
    user: str
    accounts: tuple[str, ...] = ()
    listed: bool = field(default=True, repr=False)


@dataclass(frozen=True, slots=True)
class UserGroup:
    """A group in the front end's directory. In rules, its id stands for its current members.

    `name` is what the policy calls it; `members` are ids of the policy's people, () until the directory was asked.
    """

    id: str
    name: str
    members: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Admission:
    """Who counts besides the people that a policy lists by id. By default nobody.

    With `unlisted`, a grant to a user group counts for all its members. They approve, use break-glass or are exempt
    only through the `trusted_groups` (ids). `addresses` are the ids under `people` that are e-mail addresses.
    """

    unlisted: bool = False
    trusted_groups: tuple[str, ...] = ()
    addresses: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Group:
    """A group as the policy describes it: people by their ids, or one user group of the front end."""

    name: str
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Role:
    """What a grant gives: the commands that match, and all that only read where `reads` is set."""

    name: str
    commands: tuple[str, ...] = ()
    reads: bool = True

    def covers(self, command: Command) -> bool:
        if is_secret_command(command):
            return matches_any([pattern for pattern in self.commands if pattern.startswith("secret")], command.name)
        match command:
            case Query():
                return self.reads or command.open_to_all or matches_any(self.commands, command.name)
            case Action():
                return matches_any(self.commands, command.name)
            case Decision():
                return True
            case _:
                assert_never(command)


@dataclass(frozen=True, slots=True)
class Grant:
    """These people hold this role on these clusters and namespaces (names or patterns).

    `line` is where the policy's file says so; 0 where it came from no file.
    """

    people: tuple[str, ...]
    role: str
    clusters: tuple[str, ...] = ("*",)
    namespaces: tuple[str, ...] = ("*",)
    line: int = field(default=0, compare=False)

    @property
    def scope_text(self) -> str:
        """Its clusters and namespaces in words."""
        clusters, namespaces = ", ".join(self.clusters), ", ".join(self.namespaces)
        if "*" in self.namespaces:
            return "everywhere" if "*" in self.clusters else clusters
        return f"{namespaces} on {'every cluster' if '*' in self.clusters else clusters}"

    def covers_place(self, place: Place) -> bool:
        """Return whether it covers a place. For a whole cluster, any one namespace is enough."""
        return matches_any(self.clusters, place.cluster) and (
            not place.namespace or matches_any(self.namespaces, place.namespace)
        )


@dataclass(frozen=True, slots=True)
class ApprovalRule:
    """A required approval: `quorum` of these people (ids), never the requester, `within` a time.

    `groups` are the names of the groups that the people were named by, for reading. `reason` requires that the
    requester says why. `undo_alone` are the people who may go back to the last good revision without approval.
    """

    approvers: tuple[str, ...]
    groups: tuple[str, ...] = ()
    quorum: int = 1
    within: timedelta = timedelta(minutes=30)
    reason: bool = False
    undo_alone: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Gate:
    """A confirmation or approval that a granted action needs if all of the gate's conditions match.

    Without a `approval_rule` the requester confirms. Every gate with a consent that matches must be satisfied. `exempt`
    are the people who are exempt from it. `line` is where the policy's file says so; 0 where it came from no file.
    """

    clusters: tuple[str, ...] = ("*",)
    commands: tuple[str, ...] = ("*",)
    from_risk: Risk = Risk.LOW
    approval_rule: ApprovalRule | None = None
    reason: str = ""
    environments: tuple[Environment, ...] = tuple(Environment)
    namespaces: tuple[str, ...] = ("*",)
    apps: tuple[str, ...] = ("*",)
    exempt: tuple[str, ...] = ()
    line: int = field(default=0, compare=False)


@dataclass(frozen=True, slots=True)
class BreakGlassRule:
    """These people may use break-glass here: act at once where others would have to approve, or where a lock stands."""

    people: tuple[str, ...]
    clusters: tuple[str, ...] = ("*",)
    namespaces: tuple[str, ...] = ("*",)
    line: int = field(default=0, compare=False)

    def allows(self, actor_id: str, place: Place) -> bool:
        return (
            actor_id in self.people
            and matches_any(self.clusters, place.cluster)
            and matches_any(self.namespaces, place.namespace)
        )


@dataclass(frozen=True, slots=True)
class ChannelRule:
    """A channel's default place."""

    channel: str
    place: Place


@dataclass(frozen=True, slots=True)
class DigestRule:
    """A digest that a channel gets by the policy, of its own place."""

    channel: str
    place: Place
    schedule: Schedule


@dataclass(frozen=True, slots=True)
class AlertRule:
    """The alerts that a channel gets by the policy; critical ones notify the group `mention`."""

    channel: str
    place: Place
    min_severity: Severity
    mention: str = ""
    selection: Selection = EVERYTHING


@dataclass(frozen=True, slots=True)
class AppRule:
    """In which namespace an app lives, on every cluster that has it."""

    app: str
    namespace: str


def matches_any(patterns: Sequence[str], name: str) -> bool:
    """Return whether the name matches any of the patterns (`*`, `web-*`)."""
    return "*" in patterns or any(fnmatchcase(name, pattern) for pattern in patterns)


def widen_place(place: Place) -> Place:
    """Return the place that a change needs a grant for: without a namespace, all of them instead of any."""
    return Place(place.cluster, place.namespace or "*")


def get_min_risk(command: Command) -> Risk:
    """The risk of a command before it is planned: its plan may be more dangerous, never less."""
    return command.risk if isinstance(command, Action) else Risk.LOW
