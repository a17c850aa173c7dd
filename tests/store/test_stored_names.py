"""The names that stored values are written with never change, whatever their classes and fields are called."""

import dataclasses
from enum import Enum
from pathlib import Path
from types import UnionType
from typing import Union, get_args, get_origin, get_type_hints

from bot.core.actions.resume_state import ResumeState
from bot.core.alerts.incident import AlertState
from bot.core.alerts.settings import SettingEnvelope
from bot.core.inbox import Request
from bot.core.ledger import ActionRecord, AuditRecord, RevisionRecord
from bot.core.locks import ChangeLock, QueueEntry
from bot.core.outbox import Message
from bot.core.reply import Button
from bot.core.samples import SampledHour
from bot.core.schedules.subscriptions import Subscription
from bot.slack.route import Route
from bot.slack.send.posted_copies import PostedCopies

STORED = {
    "action": ActionRecord,
    "alert_setting": SettingEnvelope,
    "alert_state": AlertState,
    "audit": AuditRecord,
    "button": Button,
    "lock": ChangeLock,
    "lock_waiter": QueueEntry,
    "message": Message,
    "posted": PostedCopies,
    "request": Request,
    "resume_state": ResumeState,
    "revision": RevisionRecord,
    "sample": SampledHour,
    "slack_route": Route,
    "subscription": Subscription,
}
NAMES = Path(__file__).with_name("stored_names.txt")


def list_stored_names(path, annotation, visited):
    """Yield each place under `annotation` with the tags, keys or values that are written there; each class once."""
    classes = [member for member in get_args(annotation) if dataclasses.is_dataclass(member)]
    if len(classes) > 1 and get_origin(annotation) in (Union, UnionType):
        tags = {vars(member).get("STORED_TAG", member.__name__): member for member in classes}
        yield path, list(tags)
        for tag, member in tags.items():
            yield from list_stored_names(f"{path}.{tag}", member, visited)
    for member in get_args(annotation):
        yield from list_stored_names(path, member, visited)
    if not isinstance(annotation, type) or annotation in visited:
        return
    visited.add(annotation)
    if issubclass(annotation, Enum):
        yield path, [str(member.value).replace(" ", "+") for member in annotation]
    elif dataclasses.is_dataclass(annotation):
        fields = {field.metadata.get("stored_as", field.name): field for field in dataclasses.fields(annotation)}
        yield path, list(fields)
        for key, field in fields.items():
            hint = get_type_hints(annotation)[field.name] if isinstance(field.type, str) else field.type
            yield from list_stored_names(f"{path}.{key}", hint, visited)


def test_stored_names_are_those_of_the_list() -> None:
    visited = set()
    places = [place for root, kind in STORED.items() for place in list_stored_names(root, kind, visited)]

    lines = [f"{path}: {' '.join(names)}" for path, names in places]

    assert lines == NAMES.read_text().splitlines(), "add new names to the list; rename with `stored_as` or `STORED_TAG`"
