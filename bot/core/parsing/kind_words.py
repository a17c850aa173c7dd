"""Arguments that name an object of one kind. People write `name`, `kind/name` or `kind name`, as with kubectl."""

from dataclasses import dataclass
from typing import Annotated, get_args

from pydantic import GetCoreSchemaHandler
from pydantic.fields import FieldInfo
from pydantic_core import CoreSchema, core_schema

from bot.core.parsing.object_args import JOB_WORDS, POD_WORDS, ObjectName, PodRef


@dataclass(frozen=True, slots=True)
class KindPrefix:
    """Marks an argument that may begin with one of these `words` for its kind. The command gets the name alone.

    With `allows_other_kinds`, the argument's type judges another kind; without, it is refused.
    """

    noun: str
    words: tuple[str, ...]
    allows_other_kinds: bool = False

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        """Remove the kind before the argument's type reads it."""
        return core_schema.no_info_before_validator_function(self._remove_kind, handler(source))

    def _remove_kind(self, value: object) -> object:
        if not isinstance(value, str) or "/" not in value:
            return value
        kind, _, name = value.partition("/")
        if kind.lower() in self.words:
            return name
        if self.allows_other_kinds:
            return value
        raise ValueError(f"must be a {self.noun}, written as `name` or `{self.words[0]}/name`")


ClaimName = Annotated[
    ObjectName, KindPrefix("volume claim", ("pvc", "pvcs", "persistentvolumeclaim", "persistentvolumeclaims"))
]
CronJobName = Annotated[
    ObjectName, KindPrefix("CronJob", ("cronjob", "cronjobs", "cj", "cronjob.batch", "cronjobs.batch"))
]
NodeName = Annotated[ObjectName, KindPrefix("node", ("node", "nodes", "no"))]
SecretName = Annotated[ObjectName, KindPrefix("Secret", ("secret", "secrets"))]


def list_kind_words(field: FieldInfo) -> tuple[str, ...]:
    """Return the words for a kind that may stand before this argument as a word of their own."""
    if PodRef in get_args(field.annotation):
        return (*POD_WORDS, *JOB_WORDS)
    return next((mark.words for mark in field.metadata if isinstance(mark, KindPrefix)), ())
