"""What all snapshots share: identity, age, conditions with their times, and the ignore annotation."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import ClassVar, Final, TypedDict

from bot.core.diagnosis.faults import trim_message
from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_path, get_strings, get_text, get_time
from bot.core.masking import redact
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER, name_tool
from bot.core.pod import IGNORE_ANNOTATION, OwnerReference, share_labels
from bot.core.workload import Condition

LONG_AGO: Final = datetime.min.replace(tzinfo=UTC)
"""Stands where an object carries no time."""


@dataclass(frozen=True, slots=True)
class Deletion:
    """A deletion that has not finished. `message` is what a namespace says of its remaining content."""

    at: datetime
    finalizers: tuple[str, ...]
    message: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ObjectSnapshot:
    """One object.

    `ignores` is its annotation `IGNORE_ANNOTATION`; `deprecated_api` is what `deprecated_api()` says, for some kinds.
    """

    kind: ClassVar[str]

    namespace: str
    name: str
    created: datetime
    ignores: str
    labels: Mapping[str, str] = field(default_factory=dict, compare=False)
    owner: OwnerReference | None = None
    deprecated_api: tuple[str, str] | None = None
    deletion: Deletion | None = None


class CommonFields(TypedDict):
    """The fields of `ObjectSnapshot`, to be passed on."""

    namespace: str
    name: str
    created: datetime
    ignores: str
    labels: Mapping[str, str]
    owner: OwnerReference | None
    deletion: Deletion | None


def parse_common_fields(manifest: Json) -> CommonFields:
    """Return the name of an object, and what else every snapshot has."""
    return {
        "namespace": get_text(manifest, "metadata.namespace"),
        "name": get_text(manifest, "metadata.name"),
        "created": get_time(manifest, "metadata.creationTimestamp") or LONG_AGO,
        "ignores": get_text(manifest, f'metadata.annotations."{IGNORE_ANNOTATION}"'),
        "labels": share_labels({key: get_text(text) for key, text in get_mapping(manifest, "metadata.labels").items()}),
        "owner": _find_owner(manifest),
        "deletion": _find_deletion(manifest),
    }


def _find_deletion(manifest: Json) -> Deletion | None:
    deleted_at = get_time(manifest, "metadata.deletionTimestamp")
    if deleted_at is None:
        return None
    conditions = parse_conditions(manifest)
    obstacles = (item.message for item in conditions if item.type.startswith("Namespace") and item.status == "True")
    return Deletion(deleted_at, get_strings(manifest, "metadata.finalizers"), next(obstacles, ""))


def _find_owner(manifest: Json) -> OwnerReference | None:
    """Return the controlling owner, else a custom one: not all operators mark their object as the controller."""
    for entry in sorted(
        get_items(manifest, "metadata.ownerReferences"), key=lambda entry: not get_path(entry, "controller")
    ):
        owner = OwnerReference(get_text(entry, "apiVersion"), get_text(entry, "kind"), get_text(entry, "name"))
        if get_path(entry, "controller") or owner.is_custom:
            return owner
    return None


def find_deprecated_api(manifest: Json) -> tuple[str, str] | None:
    """Return the tool that wrote an object last and its API version, if that is an alpha or a beta one.

    The server converts what it returns, so only managedFields tell.
    """
    entries = get_items(manifest, "metadata.managedFields")
    spec_entries = [
        entry
        for entry in entries
        if "f:spec" in get_mapping(entry, "fieldsV1") and get_text(entry, "manager") != OWN_FIELD_MANAGER
    ]
    last = max(spec_entries, key=lambda entry: get_text(entry, "time"), default=None)
    version = get_text(last, "apiVersion")
    return (name_tool(get_text(last, "manager")), version) if "alpha" in version or "beta" in version else None


def parse_conditions(manifest: Json) -> tuple[Condition, ...]:
    """Return the conditions of an object's status, each with the time when its status turned."""
    return tuple(
        Condition(
            get_text(item, "type"),
            get_text(item, "status"),
            get_text(item, "reason"),
            read_redacted_message(item, "message"),
            get_time(item, "lastTransitionTime"),
        )
        for item in get_items(manifest, "status.conditions")
    )


def find_condition(conditions: Iterable[Condition], kind: str, status: str = "True") -> Condition | None:
    """Return the condition of this type, if it has this status."""
    return next((condition for condition in conditions if condition.type == kind and condition.status == status), None)


def read_redacted_message(value: JsonValue, path: str) -> str:
    """Return a sentence of the cluster on one line, cut to size and without secrets."""
    message = get_text(value, path)
    return redact(trim_message(message)) if message else ""
