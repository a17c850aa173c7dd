"""The shape of `policy.yaml`, as pydantic models: keys, types, what each value looks like. The JSON schema is theirs.

References between values, such as an undefined role, are checked in `references.py`. A ValueError in here finishes a
sentence that begins with "it".
"""

import re
from collections.abc import Mapping
from datetime import timedelta
from enum import StrEnum
from typing import Annotated, Final, Literal, Self, TypeVar

from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    PlainValidator,
    ValidatorFunctionWrapHandler,
    WithJsonSchema,
    WrapValidator,
    model_validator,
)

from bot.core.alerts.selection_arguments import LabelSelector, RuleName
from bot.core.args import ClusterName, Duration, Label, Name, label
from bot.core.errors import UsageError
from bot.core.policy.rules import GROUP_PREFIX, NOBODY, OBSERVER, WORKSPACE, Environment, Mode
from bot.core.schedules.parser import parse_schedule
from bot.core.schedules.schedule import Schedule
from bot.core.text.tokenizer import strip_invisible

_RESERVED: Final = ("system:", GROUP_PREFIX)
_NAMESPACES: Final = re.compile(r"[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?", re.ASCII)
_CLUSTERS: Final = re.compile(r"[A-Za-z0-9*]([-A-Za-z0-9_.:/@*]*[A-Za-z0-9*])?", re.ASCII)
_APPS: Final = re.compile(r"[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?", re.ASCII)
_COMMANDS: Final = re.compile(r"[a-z*][-a-z* ]*", re.ASCII)
_USER_GROUP: Final = re.compile(r"S[A-Z0-9]{2,20}", re.ASCII)
_KIND: Final = re.compile(r"[a-z0-9]+(\.[a-z0-9]([-a-z0-9.]*[a-z0-9])?)?", re.ASCII)
_DOMAIN: Final = re.compile(r"([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)+[a-z][-a-z0-9]*[a-z0-9]", re.ASCII)

T = TypeVar("T")


def _require_pattern(pattern: re.Pattern[str], complaint: str, max_length: int = 253) -> AfterValidator:
    def check(text: str) -> str:
        if len(text) > max_length or not pattern.fullmatch(text):
            raise ValueError(complaint)
        return text

    return AfterValidator(check)


def _check_plain_line(text: str) -> str:
    if not text.strip() or text != text.strip() or strip_invisible(text) != text or not text.isprintable():
        raise ValueError("must be one line of visible text, without spaces around it")
    return text


def _check_single_word(text: str) -> str:
    if any(letter.isspace() for letter in _check_plain_line(text)):
        raise ValueError("must be one word")
    return text


def _check_unreserved(text: str) -> str:
    if reserved := next((start for start in _RESERVED if text.lower().startswith(start)), ""):
        owner = "Kubernetes" if reserved == "system:" else "the bot"
        raise ValueError(f"begins with `{reserved}`, which is reserved to {owner}")
    return text


def _check_not_builtin_role(text: str) -> str:
    if text in (OBSERVER, NOBODY):
        raise ValueError("is the name of a role of the bot itself")
    return text


def _check_not_secrets(text: str) -> str:
    if text.partition(".")[0] == "secrets":
        raise ValueError("may not be shown: nobody is given Secrets to read")
    return text


def _check_unique(items: tuple[T, ...]) -> tuple[T, ...]:
    duplicate = next((item for at, item in enumerate(items) if item in items[:at]), None)
    if duplicate is not None:
        raise ValueError(f"names `{duplicate}` twice")
    return items


def is_user_group(member: str) -> bool:
    """Whether this is the id of a user group of Slack, or stands for the whole workspace."""
    return member == WORKSPACE or _USER_GROUP.fullmatch(member) is not None


def _wrap_user_group(value: object, validate: ValidatorFunctionWrapHandler) -> object:
    """Accept a single user group, or `workspace`, in place of a list."""
    if value == "workspace":
        return (WORKSPACE,)
    return validate((value,) if isinstance(value, str) and is_user_group(value) else value)


def _parse_schedule(value: object) -> Schedule:
    try:
        return parse_schedule(value if isinstance(value, str) else "")
    except UsageError as error:
        raise ValueError(f"is not a valid schedule. {error.message} {error.hint}".strip()) from error


def _parse_schedules(value: object) -> tuple[Schedule, ...]:
    """Accept one schedule, or a list of them."""
    schedules = tuple(map(_parse_schedule, value if isinstance(value, list | tuple) else (value,)))
    if len(set(schedules)) < len(schedules):
        raise ValueError("names one schedule twice")
    return schedules


def _wrap_severity(value: object) -> object:
    """Accept a severity in place of a list of routes."""
    if isinstance(value, list | tuple):
        return value
    if value not in ("critical", "warning"):
        raise ValueError("must be 'critical' or 'warning', or a list such as `[{app: myapp}]`")
    return ({"severity": value},)


def _check_hold(length: timedelta) -> timedelta:
    if length > timedelta(days=1):
        raise ValueError("must be 1d at most")
    return length


def _check_approval_timeout(length: timedelta) -> timedelta:
    if not timedelta(minutes=1) <= length <= timedelta(days=7):
        raise ValueError("must be from 1m to 7d")
    return length


_ONCE: Final = (Field(min_length=1), AfterValidator(_check_unique))
_PATTERN: Final = "may hold `*` as a wildcard, and otherwise only what such a name may hold"

Line = Annotated[str, Field(max_length=300), AfterValidator(_check_plain_line)]
PersonId = Annotated[str, Field(max_length=128), AfterValidator(_check_single_word)]
User = Annotated[str, Field(max_length=253), AfterValidator(_check_single_word), AfterValidator(_check_unreserved)]
RoleName = Annotated[
    str,
    Field(max_length=50),
    AfterValidator(_check_unreserved),
    AfterValidator(label),
    AfterValidator(_check_not_builtin_role),
]
Domain = Annotated[str, _require_pattern(_DOMAIN, "must be a domain in lower case, such as `example.com`")]
Namespaces = Annotated[str, _require_pattern(_NAMESPACES, _PATTERN, 63)]
Clusters = Annotated[str, _require_pattern(_CLUSTERS, _PATTERN)]
Apps = Annotated[str, _require_pattern(_APPS, _PATTERN)]
Commands = Annotated[str, _require_pattern(_COMMANDS, _PATTERN)]
KindName = Annotated[
    str, _require_pattern(_KIND, "must be a kind as `certificates.cert-manager.io`"), AfterValidator(_check_not_secrets)
]
_When = Annotated[str, Field(examples=["weekdays 09:00 Europe/Berlin", 'cron "0 9 * * 1-5"'])]
Schedules = Annotated[
    tuple[Schedule, ...], PlainValidator(_parse_schedules, json_schema_input_type=_When | tuple[_When, ...])
]
Within = Annotated[
    Duration, AfterValidator(_check_approval_timeout), WithJsonSchema({"type": "string", "examples": ["30m", "1d"]})
]


_People = Annotated[tuple[PersonId, ...], Field(min_length=1, description="People by their ids or e-mail addresses.")]
_UserGroup = Annotated[str, Field(pattern=f"^{_USER_GROUP.pattern}$", description="A user group of Slack by its id.")]
_Workspace = Annotated[Literal["workspace"], Field(description="All full members of the Slack workspace.")]
Members = Annotated[
    tuple[PersonId, ...],
    Field(strict=False),
    *_ONCE,
    WrapValidator(_wrap_user_group, json_schema_input_type=_People | _UserGroup | _Workspace),
]


class RiskLevel(StrEnum):
    """How much an action may do: `low`, `change` (most of them), or `danger` (takes something out of service)."""

    LOW = "low"
    CHANGE = "change"
    DANGER = "danger"


class _Part(BaseModel):
    """The base of the policy's models: unknown keys are rejected, and types are not coerced."""

    model_config = ConfigDict(frozen=True, extra="forbid", strict=True)


class ClusterPart(_Part):
    """A cluster, under the name that people type and read."""

    environment: Annotated[Environment, Field(strict=False)] = Environment.PRODUCTION
    context: Annotated[
        Line | None, Field(description="Its context in the bot's kubeconfig, if that has another name.")
    ] = None


class PersonPart(_Part):
    """A person, under their member id (U…) or e-mail address: a name to read, and the Kubernetes user they act as."""

    name: Name
    user: User
    accounts: Annotated[
        tuple[PersonId, ...], Field(strict=False, description="Other member ids of the same person."), *_ONCE
    ] = ()


class RolePart(_Part):
    """What a role gives: names of commands, patterns of them, or `reads` for all that change nothing."""

    commands: Annotated[tuple[Commands, ...], Field(strict=False), *_ONCE]


class PeoplePart(_Part):
    """People by their ids, and groups of them; at least one."""

    people: Annotated[tuple[PersonId, ...], Field(strict=False), *_ONCE] = ()
    groups: Annotated[tuple[Label, ...], Field(strict=False), *_ONCE] = ()

    @model_validator(mode="after")
    def _check_not_empty(self) -> Self:
        if not self.people and not self.groups:
            raise ValueError("names no one: add `people` or `groups`")
        return self


class GrantPart(PeoplePart):
    """These people and groups hold this role on these clusters, in these namespaces."""

    role: RoleName
    clusters: Annotated[tuple[Clusters, ...], Field(strict=False), *_ONCE]
    namespaces: Annotated[tuple[Namespaces, ...], Field(strict=False), *_ONCE]


class ApprovalPart(PeoplePart):
    """Who must approve: a quorum of these people. The requester never counts, under any of their accounts."""

    quorum: Annotated[int, Field(ge=1, le=10, description="How many must approve.")] = 1
    within: Annotated[Within, Field(description="How long a request waits, from 1m to 7d; 30m by default.")] = Field(
        default_factory=lambda: timedelta(minutes=30)
    )
    reason: Annotated[Literal["required"] | None, Field(description="The requester must give a --reason.")] = None
    undo_alone: Annotated[
        PeoplePart | None,
        Field(alias="undo-alone", description="Who may go back to the last good revision without approval."),
    ] = None


class GatePart(_Part):
    """A confirmation or approval that a granted action needs if all of the gate's conditions match."""

    reason: Line
    confirm: Literal[True] | None = None
    ask: ApprovalPart | None = None
    clusters: Annotated[tuple[Clusters, ...], Field(strict=False), *_ONCE] = ("*",)
    environments: Annotated[tuple[Annotated[Environment, Field(strict=False)], ...], Field(strict=False), *_ONCE] = (
        tuple(Environment)
    )
    namespaces: Annotated[tuple[Namespaces, ...], Field(strict=False), *_ONCE] = ("*",)
    commands: Annotated[tuple[Commands, ...], Field(strict=False), *_ONCE] = ("*",)
    apps: Annotated[tuple[Apps, ...], Field(strict=False, description="Apps or their workloads, by name."), *_ONCE] = (
        "*",
    )
    risk: Annotated[RiskLevel, Field(strict=False, description="The lowest risk it covers.")] = RiskLevel.LOW
    exempt: Annotated[PeoplePart | None, Field(description="Who is exempt from it.")] = None

    @model_validator(mode="after")
    def _check_one_outcome(self) -> Self:
        if (self.confirm is None) == (self.ask is None):
            raise ValueError("must say either `confirm: true` or `ask`")
        return self


class BreakGlassPart(PeoplePart):
    """These people and groups may act at once here, with --break-glass, where others would have to approve."""

    clusters: Annotated[tuple[Clusters, ...], Field(strict=False), *_ONCE]
    namespaces: Annotated[tuple[Namespaces, ...], Field(strict=False), *_ONCE]


class SelectionPart(_Part):
    """The objects of an app, or those with some labels; without either, all."""

    app: Annotated[Name | None, Field(description="An app or one of its workloads, by name.")] = None
    labels: Annotated[LabelSelector | None, Field(description="A label selector, such as team=payments.")] = None


class RoutePart(SelectionPart):
    """Some alerts that a channel gets."""

    namespace: Annotated[
        Annotated[str, AfterValidator(lambda text: text if text == "*" else label(text))] | None,
        Field(description="The channel's own by default; * for the whole cluster."),
    ] = None
    severity: Annotated[Literal["critical", "warning"], Field(description="The lowest that is posted.")] = "warning"
    mention: Annotated[Label | None, Field(description="The group that critical alerts notify.")] = None


Routes = Annotated[
    tuple[RoutePart, ...],
    Field(strict=False),
    BeforeValidator(_wrap_severity, json_schema_input_type=Literal["critical", "warning"] | tuple[RoutePart, ...]),
]


class HoldPart(SelectionPart):
    """How long a problem must last before it counts, in alerts and digests. The first entry that matches applies."""

    rules: Annotated[tuple[RuleName, ...], Field(strict=False), *_ONCE]
    length: Annotated[
        Duration,
        AfterValidator(_check_hold),
        WithJsonSchema({"type": "string", "examples": ["30s", "15m"]}),
        Field(alias="for"),
    ]
    clusters: Annotated[tuple[Clusters, ...], Field(strict=False), *_ONCE] = ("*",)
    namespaces: Annotated[tuple[Namespaces, ...], Field(strict=False), *_ONCE] = ("*",)


class ChannelPart(_Part):
    """A channel, by its id: its default place, and the digests and alerts that it gets."""

    cluster: ClusterName
    namespace: Label
    digest: Annotated[
        Schedules | None,
        Field(description="When a digest of this place is posted here, or a list; UTC where no time zone is named."),
    ] = None
    alerts: Annotated[
        Routes | None, Field(description="The lowest severity of alerts posted here, or a list by app and labels.")
    ] = None
    mention: Annotated[Label | None, Field(description="The group that critical alerts notify.")] = None

    @model_validator(mode="after")
    def _check_mention(self) -> Self:
        if self.mention and not self.alerts:
            raise ValueError("has a `mention` but no alerts: add `alerts: critical` or `alerts: warning`")
        return self


class AppPart(_Part):
    """In which namespace an app lives, on every cluster that has it."""

    namespace: Label


class PolicyShape(_Part):
    """Who may do what, where. Nothing is allowed that no grant gives."""

    model_config = ConfigDict(title="Steersman's policy")

    version: Literal[1]
    name: Line
    owner: Annotated[
        Line | None, Field(description="Whom people ask for access: a listed person, or a text such as `#platform`.")
    ] = None
    identity: Annotated[Mode, Field(strict=False)] = Mode.PERSON
    members: Annotated[
        Literal["listed", "slack"],
        Field(description="With `slack`, a grant to a group of Slack also counts for members who are not listed."),
    ] = "listed"
    trusted_groups: Annotated[
        tuple[Label, ...],
        Field(
            strict=False,
            alias="trusted-groups",
            description="Groups of Slack whose unlisted members may also approve, use break-glass or be exempt.",
        ),
        *_ONCE,
    ] = ()
    email_domains: Annotated[
        tuple[Domain, ...],
        Field(
            strict=False,
            alias="email-domains",
            description="People may be named by an e-mail address of these domains in place of a member id.",
        ),
        *_ONCE,
    ] = ()
    clusters: Annotated[Mapping[ClusterName, ClusterPart], Field(min_length=1)]
    people: Annotated[Mapping[PersonId, PersonPart], Field(min_length=1)] = {}
    groups: Mapping[Label, Members] = {}
    roles: Annotated[Mapping[RoleName, RolePart], Field(min_length=1)]
    grants: Annotated[tuple[GrantPart, ...], Field(strict=False, min_length=1)]
    gates: Annotated[tuple[GatePart, ...], Field(strict=False)] = ()
    break_glass: Annotated[tuple[BreakGlassPart, ...], Field(strict=False, alias="break-glass")] = ()
    channels: Mapping[PersonId, ChannelPart] = {}
    holds: Annotated[tuple[HoldPart, ...], Field(strict=False)] = ()
    apps: Mapping[Name, AppPart] = {}
    kinds: Annotated[tuple[KindName, ...], Field(strict=False), AfterValidator(_check_unique)] = ()
