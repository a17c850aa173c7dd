"""What a person writes for any object that a cluster serves: a kind, a name, `kind/name`, a label selector."""

import re
from dataclasses import dataclass
from typing import Annotated, Final, Self

from pydantic import AfterValidator, BeforeValidator, GetCoreSchemaHandler, model_validator
from pydantic_core import CoreSchema, core_schema

from bot.core.args import KIND_WORDS, AppRef, Arg, PlaceArgs, parse_owner

_KIND: Final = re.compile(r"[A-Za-z][A-Za-z0-9]*(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*", re.ASCII)
# A path segment, the loosest rule for object names. Roles have colons (`system:node`).
_NAME: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9._:-]*", re.ASCII)
_SELECTOR: Final = re.compile(r"[A-Za-z0-9._/=!,() -]+", re.ASCII)
_MAX_NAME_LENGTH: Final = 253
POD_WORDS: Final = frozenset({"pod", "pods", "po"})
JOB_WORDS: Final = frozenset({"job", "jobs", "jobs.batch", "job.batch"})


def _validate_kind(text: str) -> str:
    if len(text) > _MAX_NAME_LENGTH or not _KIND.fullmatch(text):
        raise ValueError("is not a kind such as `pods`, `ingress` or `certificates.cert-manager.io`")
    return text


def _validate_name(text: str) -> str:
    if len(text) > _MAX_NAME_LENGTH or not _NAME.fullmatch(text):
        raise ValueError("must be letters, digits, dashes, dots and colons, with a letter or digit first")
    return text


def _validate_selector(text: str) -> str:
    if not _SELECTOR.fullmatch(text) or not text.strip(" ,"):
        raise ValueError("is not a label selector such as `app=web,tier!=cache`")
    return text


def _validate_kinds(text: str) -> str:
    for kind in text.split(","):
        _validate_kind(kind)
    return text


KindWords = Annotated[str, AfterValidator(_validate_kinds)]
"""Kinds as kubectl takes them: plural, singular, short name, Kind or `plural.group`, several with commas between."""
ObjectName = Annotated[str, AfterValidator(_validate_name)]
"""The name of an object of any kind. Never empty: an empty one would address the whole collection."""
Selector = Annotated[str, AfterValidator(_validate_selector)]
"""A label selector; its grammar is judged by the API server."""


@dataclass(frozen=True, slots=True)
class KindAndName:
    """`kind/name` for any kind: `ingress/web`, `pod/web-7f9c`. Workloads use `AppRef` instead."""

    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind}/{self.name}"

    @classmethod
    def parse(cls, text: str) -> Self:
        """Raises ValueError with a sentence."""
        kind, slash, name = text.partition("/")
        if not slash:
            raise ValueError("must be an app, or a kind and a name such as `ingress/web`")
        ref = cls(_validate_kind(kind), _validate_name(name))
        if kind.lower() in KIND_WORDS:
            raise ValueError("must be the name of a workload, in small letters, digits and dashes")
        return ref

    @classmethod
    def __get_pydantic_core_schema__(cls, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.union_schema(
            [
                core_schema.is_instance_schema(cls),
                core_schema.no_info_after_validator_function(cls.parse, core_schema.str_schema()),
            ],
            mode="left_to_right",
            serialization=core_schema.to_string_ser_schema(),
        )


class PodRef(KindAndName):
    """`pod/web-7f9c` or `job/nightly-1219`, where a command takes an app, one pod or the pods of a Job."""

    __slots__ = ()

    @classmethod
    def parse(cls, text: str) -> Self:
        """Raises ValueError with a sentence."""
        kind, _, name = text.partition("/")
        if kind.lower() in JOB_WORDS:
            return cls("job", _validate_name(name))
        if kind.lower() not in POD_WORDS:
            raise ValueError("must be an app, or one of deploy/…, sts/…, ds/…, pod/…, job/…")
        return cls("pod", _validate_name(name))


def _parse_other_owner(text: object) -> object:
    return text if str(text).lower().partition("/")[0] in POD_WORDS | JOB_WORDS else parse_owner(text)


OTHER_OWNER: Final = BeforeValidator(_parse_other_owner)
"""As `ANY_OWNER`, for an argument that takes pods and Jobs as a `PodRef`."""


class ObjectArgs(PlaceArgs):
    """One object of any kind: `kind/name`, `kind name`, or an app."""

    app: Annotated[KindAndName | AppRef, Arg(help="kind/name, a kind followed by a name, or an app", metavar="what")]
    name: Annotated[ObjectName | None, Arg(help="the name, if you gave only a kind")] = None

    @model_validator(mode="before")
    @classmethod
    def _join_kind_and_name(cls, values: object) -> object:
        """`ingress web` is `ingress/web` in two words."""
        if isinstance(values, dict) and "/" in str(values.get("app", "")) and values.get("name"):
            raise ValueError(f"takes one object, and `{values['name']}` is one word too many")
        if isinstance(values, dict) and isinstance(kind := values.get("app"), str) and "/" not in kind:
            name = values.get("name")
            return {**values, "app": f"{kind}/{name}", "name": None} if isinstance(name, str) and name else values
        return values
