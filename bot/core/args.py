"""The arguments of a command: one frozen pydantic model each, and the types that its fields may have.

A field marked `Arg()` is positional; `Opt("-n")` adds a short or second spelling to an option; without a mark a field
without a default is positional and one with a default is an option (`bool` = flag, tuple = repeatable).
The model is the only source: the grammar reads it, help reads it, and a form asks for what is missing.

Each ValueError in here finishes a sentence that begins with "it".
"""

import re
from dataclasses import dataclass
from datetime import date, timedelta
from typing import Annotated, ClassVar, Final, Self

import durationpy
from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    GetCoreSchemaHandler,
    ValidationInfo,
    field_validator,
)
from pydantic_core import CoreSchema, core_schema

from bot.core.text.characters import find_invisible
from bot.core.workload import WorkloadKind

_INTEGER: Final = re.compile(r"-?[0-9]+", re.ASCII)
_LABEL: Final = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?", re.ASCII)
_SUBDOMAIN: Final = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*", re.ASCII)
_KEY: Final = re.compile(r"[-._A-Za-z0-9]{1,253}")
_CLUSTER: Final = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9_.:/@]*[A-Za-z0-9])?", re.ASCII)


@dataclass(frozen=True, slots=True)
class Arg:
    """A positional argument. `metavar` is how usage shows it; `ge` and `le` bound a number, both inclusive."""

    help: str = ""
    metavar: str = ""
    ge: int | None = None
    le: int | None = None

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        """Apply the bounds; without any, the type is as it was."""
        schema = handler(source)
        if self.ge is None and self.le is None:
            return schema
        return core_schema.no_info_after_validator_function(self._check_bounds, schema)

    def _check_bounds(self, value: object) -> object:
        """Check that a number is within the bounds. None passes, for optional numbers."""
        if isinstance(value, int) and not (
            (self.ge is None or value >= self.ge) and (self.le is None or value <= self.le)
        ):
            raise ValueError(
                f"must be from {self.ge} to {self.le}"
                if self.ge is not None and self.le is not None
                else f"must be {self.ge} or more"
                if self.ge is not None
                else f"must be {self.le} or less"
            )
        return value


@dataclass(frozen=True, slots=True, init=False)
class Opt(Arg):
    """An option. `names` are spellings besides `--field-name`; `excludes` are fields that must not be given with it.

    Without `in_form` the command's form leaves it out: for an option that only buttons set.
    """

    names: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    in_form: bool = True

    def __init__(
        self,
        *names: str,
        help: str = "",  # noqa: A002 - reads as click's does
        metavar: str = "",
        ge: int | None = None,
        le: int | None = None,
        excludes: tuple[str, ...] = (),
        in_form: bool = True,
    ) -> None:
        Arg.__init__(self, help, metavar, ge, le)
        object.__setattr__(self, "names", names)
        object.__setattr__(self, "excludes", excludes)
        object.__setattr__(self, "in_form", in_form)


def label(text: str) -> str:
    """Check an RFC 1123 label. Raises ValueError."""
    if len(text) > 63 or not _LABEL.fullmatch(text):
        raise ValueError(
            "must be lower-case letters, digits and dashes (63 at most), with a letter or digit at both ends"
        )
    return text


def _check_subdomain(text: str) -> str:
    if len(text) > 253 or not _SUBDOMAIN.fullmatch(text):
        raise ValueError("must be lower-case letters, digits, dashes and dots, with a letter or digit at both ends")
    return text


def _check_data_key(text: str) -> str:
    if not _KEY.fullmatch(text) or text == "." or text.startswith(".."):
        raise ValueError("must be letters, digits, dashes, underscores and dots")
    return text


def cluster_name(text: str) -> str:
    """Check the name of a cluster: contexts may be ARNs and `user@host`. Raises ValueError."""
    if len(text) > 253 or not _CLUSTER.fullmatch(text):
        raise ValueError("is not the name of a cluster")
    return text


def name_cluster(context: str) -> str:
    """Return the cluster name for a kubeconfig context, which may be any text: `My Dev` becomes `My-Dev`."""
    return re.sub(r"[^-A-Za-z0-9_.:/@]+", "-", context)[:253].strip("-_.:/@") or "cluster"


def _parse_duration(value: object) -> object:
    if not isinstance(value, str):
        return value
    try:
        duration = durationpy.from_str(re.sub(r"(?<=\d)min", "m", value))  # replies write `min`
    except (durationpy.DurationError, OverflowError) as error:
        raise ValueError("must be a time such as 30s, 15m, 2h or 1d") from error
    if duration <= timedelta():
        raise ValueError("must be more than 0")
    return duration


def _parse_day(value: object) -> object:
    if not isinstance(value, str):
        return value
    try:
        return date.fromisoformat(value)
    except ValueError as error:
        raise ValueError("must be a day such as 2027-01-31") from error


Label = Annotated[str, AfterValidator(label)]
"""An RFC 1123 label: what namespaces and containers are named by. Never empty."""
Name = Annotated[str, AfterValidator(_check_subdomain)]
"""An RFC 1123 subdomain: what most objects are named by. Never empty."""
DataKey = Annotated[str, AfterValidator(_check_data_key)]
"""The name of a key in a Secret."""
Amount = Annotated[str, AfterValidator(lambda word: word.rstrip(".,;!?…") or word)]
"""A word such as `cpu=1`. No amount ends with a mark, so one after it belongs to the sentence."""
ClusterName = Annotated[str, AfterValidator(cluster_name)]
"""The name of a cluster in the policy, or of a kubeconfig context."""
Duration = Annotated[timedelta, BeforeValidator(_parse_duration)]
"""A time such as `90s`, `1h30m`, `2d`, above zero; bare numbers are refused."""

Day = Annotated[date, BeforeValidator(_parse_day)]
"""A day of the calendar, such as `2027-01-31`."""


@dataclass(frozen=True, slots=True)
class AppRef:
    """What a person writes for an app or one workload: `myapp`, `deploy/web`, `sts/db`.

    `other_kind` is any other kind that owns pods (`cronjob/backup`), where an argument is marked `ANY_OWNER`.
    """

    name: str
    kind: WorkloadKind | None = None
    other_kind: str = ""

    def __str__(self) -> str:
        word = self.kind.short if self.kind else self.other_kind
        return f"{word}/{self.name}" if word else self.name

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse a reference, in lower case because phones capitalise words. Raises ValueError."""
        word, slash, rest = text.lower().partition("/")
        if not slash:
            return cls(_check_subdomain(word))
        if (kind := KIND_WORDS.get(word)) is None:
            raise ValueError("must be an app, or a workload as deploy/web, sts/db, ds/agent")
        return cls(_check_subdomain(rest), kind)

    @classmethod
    def __get_pydantic_core_schema__(cls, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        """Take an AppRef as it is, and text by `parse`."""
        return core_schema.union_schema(
            [
                core_schema.is_instance_schema(cls),
                core_schema.no_info_after_validator_function(cls.parse, core_schema.str_schema()),
            ],
            mode="left_to_right",
            serialization=core_schema.to_string_ser_schema(),
        )


KIND_WORDS: Final = {
    word: kind
    for kind in WorkloadKind
    for word in (kind.short, kind.resource, kind.kind.lower(), kind.full_name, f"{kind.kind.lower()}.{kind.group}")
}
"""Every word that kubectl too takes for a workload kind, lower-case."""
_OWNER_WORDS: Final = {
    **dict.fromkeys(("po", "pods"), "pod"),
    **dict.fromkeys(("jobs", "job.batch", "jobs.batch"), "job"),
    **dict.fromkeys(("cj", "cronjobs", "cronjob.batch", "cronjobs.batch"), "cronjob"),
    **dict.fromkeys(("rs", "replicasets"), "replicaset"),
}


def parse_owner(text: object) -> object:
    """Return `kind/name` as a reference if the kind is none that `AppRef.parse` takes; anything else as it is."""
    word, slash, name = text.lower().partition("/") if isinstance(text, str) else ("", "", "")
    if not slash or word in KIND_WORDS:
        return text
    return AppRef(_check_subdomain(name), other_kind=_OWNER_WORDS.get(word) or _check_subdomain(word))


ANY_OWNER: Final = BeforeValidator(parse_owner)
"""Marks an `AppRef` that may also be the kind and name of any other owner of pods."""


@dataclass(frozen=True, slots=True)
class TypedPlace:
    """The place as typed, not yet resolved.

    `cluster` and `namespace` come from options; `words` from `to prod`, `in shop`, `on prod`, `myapp@prod` and
    `in prod/shop`: each may be a cluster, a namespace or `cluster/namespace`.
    """

    cluster: str = ""
    namespace: str = ""
    words: tuple[str, ...] = ()
    everywhere: bool = False

    def __bool__(self) -> bool:
        return bool(self.cluster or self.namespace or self.words or self.everywhere)


class Args(BaseModel):
    """The base of all argument models. The first line of the docstring is the command's summary."""

    model_config = ConfigDict(frozen=True, extra="forbid", arbitrary_types_allowed=True, defer_build=True)

    takes_namespace: ClassVar[bool] = False
    takes_cluster: ClassVar[bool] = False
    takes_everywhere: ClassVar[bool] = False
    cluster_is_whole: ClassVar[bool] = False
    """Whether a cluster that is named without a namespace (`on prod`) means all of it."""
    names_config_map: ClassVar[bool] = False
    """Whether its `app` may also be the name of a ConfigMap, which means the workloads that read it."""
    names_owner: ClassVar[bool] = False
    """Whether its `app` may also be any other owner of pods, which the command finds in `Context.owners`."""
    names_incident: ClassVar[bool] = False
    """Whether its `app` may also be the id of an incident, which is found wherever it is."""
    takes_schedule: ClassVar[bool] = False
    """Whether `on monday at 9:00` among the words is a time, and no place."""

    def list_asked_words(self) -> tuple[str, ...]:
        """Return the words of the command that a question is about. The place is read as that command reads it."""
        return ()

    @field_validator("*", mode="before")
    @classmethod
    def _check_visible_text(cls, value: object, info: ValidationInfo) -> object:
        """Reject empty text, invisible characters, and number formats that only Python accepts."""
        number = cls.model_fields[info.field_name or ""].annotation in (int, int | None)
        if number and isinstance(value, str) and not _INTEGER.fullmatch(value):  # `+2` and `1_0` would be 2 and 10
            raise ValueError("must be a whole number")
        for text in value if isinstance(value, tuple | list) else (value,):
            if isinstance(text, str) and (not text.strip() or find_invisible(text)):
                raise ValueError("cannot be empty" if not text.strip() else "contains invisible characters")
        return value


class ClusterArgs(Args):
    """For commands about one cluster: `--cluster`, `on prod`."""

    takes_cluster: ClassVar[bool] = True

    where: TypedPlace = TypedPlace()


class PlaceArgs(ClusterArgs):
    """For commands about one namespace: `-n`, `--cluster`, `in shop`, `on prod`."""

    takes_namespace: ClassVar[bool] = True


class WidePlaceArgs(PlaceArgs):
    """For commands about one namespace or, with `-A`, all within reach."""

    takes_everywhere: ClassVar[bool] = True


class ChangeArgs(Args):
    """For commands that change something: what its approvers and the audit may want to know."""

    reason: Annotated[str, Opt(help="why; the approvers read it, and the audit keeps it")] = ""
    break_glass: Annotated[
        str,
        Opt(
            help="act without approval in an emergency, with the reason; recorded, announced, and reviewed afterwards",
            metavar="why",
        ),
    ] = ""
    dry_run: Annotated[bool, Opt(help="only show what would change")] = False


class AppArgs(PlaceArgs):
    """For commands about one app or workload, found before the command runs: `ctx.app`."""

    app: Annotated[AppRef, Arg(help="app, or deploy/…, sts/…, ds/…", metavar="app")]


# Former names, which command files may import.
Where = TypedPlace
